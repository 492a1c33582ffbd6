// SPDX-License-Identifier: Apache-2.0
// An update of an agent passes a value through the filter, into the file and to the command.
#pragma once

#include "cli/jobs/agent.h"

enum { UPDATE_ERROR_MAX = 64 };

// An optional text. A zeroed memo has none.
struct memo {
    bool known;
    struct buffer text;
};

// Starts zeroed, except for `options`.
struct updater {
    const struct agent_options *options;
    // Why the last update has failed; "": it has not. It never contains a user's text.
    char error[UPDATE_ERROR_MAX];
    bool has_run; // the command has run; the caller clears this

    struct memo done;   // the text that was handled last
    struct memo failed; // the text of the last update, if that has failed
    bool opened;        // this agent has opened the file before
    bool owed;          // the command must run even if the file already has the text
};

enum update_result {
    UPDATE_DONE,
    UPDATE_FAILED,
    UPDATE_FAILED_AGAIN, // the value gives the text that has failed last
    UPDATE_POSTPONED,    // another agent is updating the file
};

// From here on, SIGTERM, SIGINT and SIGHUP end the process. The first one lets an update finish.
void update_catch_signals(void);
// If `value` is NULL, the file stays, but a command that is owed still runs. The text that has
// failed last is tried only if `retries` is set.
enum update_result update_run(struct updater *updater, const struct buffer *value, bool retries);
void updater_deinit(struct updater *updater);
