// SPDX-License-Identifier: Apache-2.0
// One run of the program, as every word sees it: what was asked for, and the cluster to ask.
#pragma once

#include "cli/arguments.h"
#include "cli/client.h"
#include "cli/json.h"
#include "cli/output.h"
#include "cli/problem.h"
#include "cli/settings.h"

struct call {
    const struct word *word;
    const char *cluster; // that was named with @; NULL: that of the environment
    char **arguments;    // the first one is the program's name
    struct output output;
    struct settings settings; // from call_begin on, like what follows
    struct common common;
    struct operands operands;
    struct client client;
    int after_dashes;      // how many of the operands follow `--`
    uint64_t began_ns;     // the start of the program, or the last answer of a person
    int64_t start_most_ms; // a subcommand's own limit for call_start_left_ms
};

// Takes the word's arguments; see arguments_take. False: return with *status.
bool call_begin(struct call *call, const struct argument *rows, int least, int most,
                enum status *status);
// The two halves of call_begin, for a subcommand that checks its arguments before it waits for a
// token. If call_prepare fails, return STATUS_USAGE.
bool call_parse(struct call *call, const struct argument *rows, int least, int most,
                enum status *status);
bool call_prepare(struct call *call);
void call_end(struct call *call);
// How much longer an agent may wait for its token and its first answer. Without --wait there is no
// limit, unless a person at a terminal wants to hear of the failure.
int64_t call_start_left_ms(const struct call *call);

// Sends the request; if the reply is not a good one, says why and returns another status than STATUS_DONE.
enum status call_send(struct call *call, const struct request *request, struct reply *reply);
// The same for a request without a body whose reply is JSON. The caller releases *answer, which is
// the problem or NULL after a failure.
enum status call_fetch(struct call *call, const char *method, const char *target,
                       struct json_object **answer);
// Says why the last reply is not a good one.
enum status call_fail(const struct call *call, const struct request *request,
                      const struct reply *reply);

// Whether a change may be made that the sentence describes, such as "delete /a". In a dry run it is printed, and nothing more;
// with `ask`, and for clusters that want it, a person at a terminal is asked.
bool call_permits(struct call *call, bool ask, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
// Whether call_permits would say anything at all.
bool call_asks(const struct call *call, bool ask);
// The status of a change that was not permitted.
enum status call_declined(const struct call *call);
