// SPDX-License-Identifier: Apache-2.0
// The formats of the replicated state. A format stands for the encodings of commands, results and rows, and for every
// rule by which a command changes the state.
//
// The *active* format is `format` in the state's position. It is 18 in an empty state, and from then on the highest
// number that a batch in the log has named. So every node switches at the same slot. A switch rewrites no rows: each row
// shows its own shape. Code asks `format >= FORMAT_19` where a rule differs. The old branch stays for ever, because an
// old journal must execute to the results that its clients received.
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum {
    FORMAT_18 = 18, // the first release
    // 19 changes these rules:
    FORMAT_19 = 19,

    FORMAT_FIRST = FORMAT_18,
    FORMAT_NEWEST = FORMAT_19, // that this program executes
    // The newest format that never changes again. A cluster switches to a later one only on request.
    FORMAT_FROZEN = FORMAT_18,
};

static inline bool format_is_known(uint32_t format)
{
    return format >= FORMAT_FIRST && format <= FORMAT_NEWEST;
}
