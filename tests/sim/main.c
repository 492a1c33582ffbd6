// SPDX-License-Identifier: Apache-2.0
// The simulator's command line. Without options it runs a few seeds in each mode. Some seeds run
// twice, to check that runs are deterministic.
#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "storage/command/command.h"
#include "tests/sim/shrink.h"
#include "tests/sim/world.h"

#define SHRUNK_FILE "sim.choices"

enum { BRIEF_SEEDS = 30, TWICE_EVERY = 10 };

struct options {
    uint64_t seed;
    uint64_t count;   // default: 1 with --seed, otherwise BRIEF_SEEDS
    uint64_t seconds; // 0: no time limit
    size_t nodes;     // 0: the seed decides
    int mode;         // -1: every mode
    bool log;
    bool strain;
    bool members;
    bool locks;
    bool distant;
    unsigned shrink_seconds; // 0: failures are not shrunk
    const char *choices;     // file with choices to replay
};

static uint64_t counters[COUNT_COUNT];
static uint64_t effects[OP_LAST + 1];
static char crash_line[256]; // formatted in advance for the signal handler

static const char *const counter_names[COUNT_COUNT] = {
#define COUNTER_NAME(NAME, name) #name,
    SIM_COUNTERS(COUNTER_NAME)
#undef COUNTER_NAME
};

static void on_crash(int signal_number)
{
    (void)signal_number;
    // The process has already crashed, so an unsafe call risks only this report.
    if (world_current != NULL)
        world_end(world_current); // NOLINT(bugprone-signal-handler)
    ssize_t written = write(STDOUT_FILENO, crash_line, strlen(crash_line));
    _exit(written >= 0 ? SIM_CRASH : SIM_CRASH + 1);
}

static void catch_crashes(void)
{
    static const int signals[] = {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};

    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++)
        signal(signals[i], on_crash);
}

static uint64_t run_seed(const struct options *options, enum sim_mode mode, uint64_t seed)
{
    struct world_options world = {.seed = seed,
                                  .mode = mode,
                                  .nodes = options->nodes,
                                  .log = options->log,
                                  .strain = options->strain,
                                  .members = options->members,
                                  .locks = options->locks,
                                  .distant = options->distant,
                                  .counters = counters,
                                  .effects = effects};
    char replay[REPLAY_MAX];

    world_replay_command(&world, replay, sizeof replay);
    snprintf(crash_line, sizeof crash_line,
             "CRASH mode=%s seed=%" PRIu64 " nodes=%zu replay=\"%s\"\n", sim_mode_name(mode), seed,
             options->nodes, replay);
    if (options->shrink_seconds > 0)
        exit(shrink_seed(&world, options->shrink_seconds, SHRUNK_FILE));
    uint32_t *choices = NULL;
    if (options->choices != NULL)
        choices = shrink_read(options->choices, &world.choice_count);
    world.choices = choices;
    uint64_t digest = world_run(&world);
    free(choices);
    return digest;
}

static void run_twice(const struct options *options, enum sim_mode mode, uint64_t seed)
{
    uint64_t first = run_seed(options, mode, seed);
    uint64_t second = run_seed(options, mode, seed);

    if (first == second)
        return;
    printf("FAIL mode=%s seed=%" PRIu64
           " oracle=deterministic reason=\"the same seed gave two runs\"\n",
           sim_mode_name(mode), seed);
    exit(SIM_CORRECTNESS);
}

static double now_s(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void print_statistics(double seconds)
{
    for (size_t i = 0; i < COUNT_COUNT; i++)
        printf("%s=%" PRIu64 "%s", counter_names[i], counters[i], i % 6 == 5 ? "\n" : " ");
    for (size_t i = 1; i <= OP_LAST; i++)
        printf("%sop_%zu=%" PRIu64, i % 10 == 1 ? "\n" : " ", i, effects[i]);
    printf("\nseconds=%.1f events_per_s=%.0f\n", seconds,
           seconds > 0 ? (double)counters[COUNT_EVENTS] / seconds : 0.0);
}

static void run_all(const struct options *options)
{
    double start_s = now_s();

    for (uint64_t i = 0; i < options->count || options->seconds > 0; i++) {
        if (options->seconds > 0 && now_s() - start_s >= (double)options->seconds)
            break;
        for (int mode = 0; mode < MODE_COUNT; mode++) {
            if (options->mode >= 0 && options->mode != mode)
                continue;
            if (i % TWICE_EVERY == 0 && !options->log)
                run_twice(options, (enum sim_mode)mode, options->seed + i);
            else
                run_seed(options, (enum sim_mode)mode, options->seed + i);
        }
    }
    print_statistics(now_s() - start_s);
}

// Fails if a type of operation never had an effect, because differences between nodes would go
// unnoticed for it.
static int check_effects(void)
{
    int status = SIM_OK;

    for (int type = 1; type <= OP_LAST; type++) {
        if (effects[type] > 0)
            continue;
        printf(
            "FAIL oracle=complete reason=\"operation %d of storage/command/op_table.h never had an "
            "effect\"\n",
            type);
        status = SIM_CORRECTNESS;
    }
    return status;
}

static int usage(void)
{
    fputs(
        "Usage: sim [--seed N] [--count M] [--seconds S] [--mode safety|liveness|power|quiet]\n"
        "           [--nodes N] [--strain] [--members] [--locks] [--distant] [--log full]\n"
        "           [--shrink SECONDS] [--choices FILE]\n"
        "--strain gives every seed saturated links or slow disks, instead of a few seeds;\n"
        "--members changes the voters in every seed, instead of half of them;\n"
        "--locks adds lock clients to every seed, instead of one in eight;\n"
        "--distant gives every seed far or throttled nodes, instead of one in eight;\n"
        "--shrink reduces a failing seed to few choices and writes them to ./" SHRUNK_FILE
        ";\n"
        "--choices replays them (with the same other options).\n",
        stderr);
    return SIM_USAGE;
}

static int parse_mode(const char *text)
{
    for (int mode = 0; mode < MODE_COUNT; mode++) {
        if (strcmp(text, sim_mode_name((enum sim_mode)mode)) == 0)
            return mode;
    }
    return MODE_COUNT;
}

static bool parse_option(struct options *options, int option)
{
    switch (option) {
    case 's':
        options->seed = strtoull(optarg, NULL, 10);
        if (options->count == 0)
            options->count = 1;
        return true;
    case 'c':
        options->count = strtoull(optarg, NULL, 10);
        return true;
    case 't':
        options->seconds = strtoull(optarg, NULL, 10);
        return true;
    case 'n':
        options->nodes = strtoull(optarg, NULL, 10);
        return options->nodes <= PAXOS_VOTERS_MAX;
    case 'm':
        options->mode = parse_mode(optarg);
        return options->mode != MODE_COUNT;
    case 'k':
        options->shrink_seconds = (unsigned)strtoul(optarg, NULL, 10);
        return options->shrink_seconds > 0;
    case 'f':
        options->choices = optarg;
        return true;
    case 'x':
        options->strain = true;
        return true;
    case 'e':
        options->members = true;
        return true;
    case 'o':
        options->locks = true;
        return true;
    case 'd':
        options->distant = true;
        return true;
    case 'l':
        options->log = strcmp(optarg, "full") == 0;
        return options->log;
    default:
        return false;
    }
}

int main(int argc, char **argv)
{
    static const struct option names[] = {{"seed", required_argument, NULL, 's'},
                                          {"count", required_argument, NULL, 'c'},
                                          {"seconds", required_argument, NULL, 't'},
                                          {"mode", required_argument, NULL, 'm'},
                                          {"nodes", required_argument, NULL, 'n'},
                                          {"strain", no_argument, NULL, 'x'},
                                          {"members", no_argument, NULL, 'e'},
                                          {"locks", no_argument, NULL, 'o'},
                                          {"log", required_argument, NULL, 'l'},
                                          {"shrink", required_argument, NULL, 'k'},
                                          {"choices", required_argument, NULL, 'f'},
                                          {"distant", no_argument, NULL, 'd'},
                                          {NULL, 0, NULL, 0}};
    struct options options = {.seed = 1, .mode = -1};
    int option;

    while ((option = getopt_long(argc, argv, "", names, NULL)) != -1) {
        if (!parse_option(&options, option))
            return usage();
    }
    if (optind != argc)
        return usage();
    if (options.count == 0)
        options.count = BRIEF_SEEDS;
    catch_crashes();
    run_all(&options);
    return argc == 1 ? check_effects() : SIM_OK;
}
