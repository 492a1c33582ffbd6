// SPDX-License-Identifier: Apache-2.0
// Recognises a *remnant*: the znode that an agent watches was deleted, and a write below it has
// created it again, as a member or a lock does. A remnant must not replace the agent's file.
//
// A remnant has no settings, is newer than the last value that had some, and has never been written
// itself. A *setting* is a value that is not empty, and is not that of a lock's or group's entry.
#pragma once

#include "cli/jobs/agent.h"

struct remnant {
    const struct agent_options *options;
    bool is_found;     // the last reply shows a remnant
    bool has_settings; // the value of that reply
    int64_t zxid;      // of that reply

    bool had_value;    // the agent has accepted one
    bool had_settings; // the last value that it has accepted, or else the file
    int64_t last_zxid; // of that value
    int64_t file_ms;   // when the file was written, in Unix time
};

void remnant_init(struct remnant *remnant, const struct agent_options *options);
// Takes the reply to a GET of the value. If it returns true, call remnant_judge.
bool remnant_needs_stat(struct remnant *remnant, const struct reply *reply);
// Takes the stat of the znode, or NULL if that is missing. Returns false if the znode has changed
// since its value was read.
bool remnant_judge(struct remnant *remnant, struct json_object *stat);
// Call this if the agent uses the value of the last reply.
void remnant_accept(struct remnant *remnant);
