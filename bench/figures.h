// SPDX-License-Identifier: Apache-2.0
// Code shared by the load generators: the list of servers, and the line of results.
#pragma once

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { TIMELINE_S = 3600 };

struct figures {
    uint32_t *samples_us10; // latency in tenths of a microsecond
    size_t count;
    size_t errors;
    double open_ms;   // time taken to open all connections
    double servers_s; // the servers' processor time, if the load generator measures it
    // The timeline is kept only after figures_begin_timeline().
    uint32_t *per_second; // replies in each second
    uint64_t began_ns;
    uint64_t last_reply_ns;
    uint64_t pause_ns; // the longest time without a reply
};

// Prints `what` and the error in errno, and exits.
_Noreturn void die(const char *what);
uint64_t now_ns(void);

void figures_init(struct figures *figures);
// Makes figures_print() also report the replies in each second, and the longest pause.
void figures_begin_timeline(struct figures *figures);
// Records the latency of a reply whose request was sent at `sent_ns`.
void figures_add(struct figures *figures, uint64_t sent_ns);
// Prints one line of JSON: requests per second since `started_ns`, latency percentiles, the load
// generator's own processor time per 100,000 requests, and the monotonic end time.
void figures_print(struct figures *figures, uint64_t started_ns);

// Parses HOST:PORT[,HOST:PORT]... in place. Returns the number of servers, or 0 if the list is
// malformed or has more than `most`.
size_t servers_parse(char *list, struct sockaddr_in *servers, size_t most);
int connect_to(const struct sockaddr_in *server);
size_t number_from(const char *variable, size_t usual);
