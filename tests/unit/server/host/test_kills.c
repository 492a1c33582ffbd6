// SPDX-License-Identifier: Apache-2.0
// Which ends of a node count as kills for lack of memory, with fake files of the kernel.
#include "server/host/kills.h"

#include "base/log.h"
#include "tests/unit/server/host/fake_root.h"

static char root[ROOT_PATH_MAX], name[64];

static void set(const char *path, const char *text)
{
    write_file(root, &(struct file){path, text});
}

static void kernel_kills_one(void)
{
    static unsigned count;
    char text[64];

    snprintf(text, sizeof text, "pgfault 7\noom_kill %u\n", ++count);
    set("/proc/vmstat", text);
}

static void reboot(void)
{
    static unsigned count;
    char text[64];

    snprintf(text, sizeof text, "0b5c7c8e-0000-4000-8000-%012u\n", ++count);
    set("/proc/sys/kernel/random/boot_id", text);
}

// Frees `kills`, but leaves its file as it is.
static void die(struct kills *kills)
{
    char text[256] = "";
    FILE *file = fopen(name, "r");

    assert_non_null(file);
    assert_non_null(fgets(text, sizeof text, file));
    fclose(file);
    kills_close(kills);
    set("/" KILLS_FILE, text);
}

static struct kills *load(void)
{
    struct kills *kills = kills_open(root, root);

    assert_false(kills_forbid_memory(kills));
    return kills;
}

static struct kills *serve(void)
{
    struct kills *kills = load();

    kills_note_alive(kills);
    return kills;
}

static void expect_forbidden(void)
{
    struct kills *kills = kills_open(root, root);

    assert_true(kills_forbid_memory(kills));
    kills_note_alive(kills);
    kills_close(kills);
}

static int setup(void **state)
{
    (void)state;
    write_files((const struct file[]){{"/proc/self/cgroup", "0::/\n"}, {0}}, root);
    snprintf(name, sizeof name, "%s/" KILLS_FILE, root);
    reboot();
    kernel_kills_one();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    remove_files(root);
    return 0;
}

static void two_kills_count_until_a_limit_changes(void **state)
{
    (void)state;
    die(serve());
    kernel_kills_one();
    kills_close(serve());
    die(load());
    kernel_kills_one();
    expect_forbidden();
    reboot();
    expect_forbidden();
    set("/sys/fs/cgroup/memory.max", "268435456\n");
    kills_close(serve());
    assert_int_equal(access(name, F_OK), -1);
}

static void other_ends_do_not_count(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        die(load());
        die(load());
        struct kills *kills = serve();
        kernel_kills_one(); // another process
        kills_note_alive(kills);
        die(kills);
        kills_close(serve());
        kernel_kills_one();
        die(serve());
        reboot();
        die(serve());
        reboot();
        kills_close(serve());
    }
    assert_int_equal(access(name, F_OK), -1);
}

static void on_another_machine_each_time_a_load_that_fails_counts(void **state)
{
    (void)state;
    die(serve());
    reboot();
    die(load());
    reboot();
    expect_forbidden();
}

static void without_the_kernels_count_a_load_that_fails_counts(void **state)
{
    (void)state;
    set("/proc/vmstat", "pgfault 7\n");
    die(serve());
    die(serve());
    die(load());
    expect_forbidden();
}

static void a_damaged_file_counts_nothing(void **state)
{
    static const char *const texts[] = {"", "kills=2", "kills=2 doubts=0 limit=", "\xff\xfe\n"};

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        set("/" KILLS_FILE, texts[i]);
        kills_close(serve());
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(two_kills_count_until_a_limit_changes),
        TEST(other_ends_do_not_count),
        TEST(on_another_machine_each_time_a_load_that_fails_counts),
        TEST(without_the_kernels_count_a_load_that_fails_counts),
        TEST(a_damaged_file_counts_nothing),
    };

    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
