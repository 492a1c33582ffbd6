// SPDX-License-Identifier: Apache-2.0
// Latencies are stored one by one, so that percentiles are exact. Replies beyond SAMPLES_MAX are
// not counted.
#include "bench/figures.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

enum { SAMPLES_MAX = 8 << 20 };

void die(const char *what)
{
    fprintf(stderr, "%s: %s: %s\n", program_invocation_short_name, what, strerror(errno));
    exit(1);
}

uint64_t now_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

void figures_init(struct figures *figures)
{
    *figures = (struct figures){.samples_us10 = malloc(SAMPLES_MAX * sizeof(uint32_t))};
}

void figures_begin_timeline(struct figures *figures)
{
    figures->per_second = calloc(TIMELINE_S, sizeof *figures->per_second);
    figures->began_ns = figures->last_reply_ns = now_ns();
}

static size_t last_second(const struct figures *figures)
{
    size_t second = (figures->last_reply_ns - figures->began_ns) / 1000000000u;

    return second < TIMELINE_S ? second : TIMELINE_S - 1;
}

void figures_add(struct figures *figures, uint64_t sent_ns)
{
    uint64_t now = now_ns();

    if (figures->count < SAMPLES_MAX)
        figures->samples_us10[figures->count++] = (uint32_t)((now - sent_ns) / 100);
    if (figures->per_second == NULL)
        return;
    if (now - figures->last_reply_ns > figures->pause_ns)
        figures->pause_ns = now - figures->last_reply_ns;
    figures->last_reply_ns = now;
    figures->per_second[last_second(figures)]++;
}

static int compare_samples(const void *a, const void *b)
{
    uint32_t left = *(const uint32_t *)a, right = *(const uint32_t *)b;

    return (left > right) - (left < right);
}

static double percentile(const struct figures *figures, double part)
{
    if (figures->count == 0)
        return 0;
    return figures->samples_us10[(size_t)((double)(figures->count - 1) * part)] / 10.0;
}

static void print_timeline(const struct figures *figures)
{
    printf(",\"p999_us\":%.1f,\"pause_us\":%.1f,\"per_second\":[", percentile(figures, 0.999),
           (double)figures->pause_ns / 1e3);
    for (size_t i = 0; i <= last_second(figures); i++)
        printf("%s%u", i > 0 ? "," : "", figures->per_second[i]);
    putchar(']');
}

void figures_print(struct figures *figures, uint64_t started_ns)
{
    double elapsed = (double)(now_ns() - started_ns) / 1e9;
    double load_s = (double)clock() / CLOCKS_PER_SEC * 1e5 / (double)(figures->count + 1);

    qsort(figures->samples_us10, figures->count, sizeof *figures->samples_us10, compare_samples);
    printf(
        "{\"rate\":%.0f,\"requests\":%zu,\"p50_us\":%.1f,\"p99_us\":%.1f,\"max_us\":%.1f,"
        "\"errors\":%zu,\"open_ms\":%.1f,\"load_s\":%.2f,\"servers_s\":%.6f,\"end_ms\":%.3f",
        (double)figures->count / elapsed, figures->count, percentile(figures, 0.5),
        percentile(figures, 0.99), percentile(figures, 1.0), figures->errors, figures->open_ms,
        load_s, figures->servers_s, (double)now_ns() / 1e6);
    if (figures->per_second != NULL)
        print_timeline(figures);
    puts("}");
}

size_t servers_parse(char *list, struct sockaddr_in *servers, size_t most)
{
    size_t count = 0;

    for (char *one = strtok(list, ","); one != NULL; one = strtok(NULL, ",")) {
        char *colon = strchr(one, ':');
        if (colon == NULL || count == most)
            return 0;
        *colon = '\0';
        servers[count] = (struct sockaddr_in){
            .sin_family = AF_INET, .sin_port = htons((uint16_t)strtoul(colon + 1, NULL, 10))};
        if (inet_pton(AF_INET, one, &servers[count++].sin_addr) != 1)
            return 0;
    }
    return count;
}

int connect_to(const struct sockaddr_in *server)
{
    int on = 1, fd = socket(AF_INET, SOCK_STREAM, 0);

    if (connect(fd, (const struct sockaddr *)server, sizeof *server) != 0)
        die("connect");
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return fd;
}

size_t number_from(const char *variable, size_t usual)
{
    const char *text = getenv(variable);

    return text != NULL ? strtoul(text, NULL, 10) : usual;
}
