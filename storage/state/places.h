// SPDX-License-Identifier: Apache-2.0
// Places: znodes that stand for somebody who holds a lock or waits for it, or who belongs to a group. OP_ENTER makes
// them below the znode of their line.
//
// The token of a place is the zxid that made it, the czxid of its znode; where the place lives with a session, its id as
// well. So tokens grow for ever, and a place exists as long as its znode does.
//
// Who holds: each place has a number, which the line counts up. A writer holds when no lower number is there, a reader
// when no writer's is, one of n slots when fewer than n are. Nobody gets a lower number later, so who holds goes on
// holding until his place ends, and a node that lags behind is late but never wrong.
//
// The counter stops at PLACE_NUMBER_MAX. From there on, format 19 gives each new entry and each
// sequential child one more than the highest number among the children. So a new entry is still the
// last one, also for ZooKeeper's libraries, and the numbers fall back when the newest entries end.
//
// A name is such that the locks of ZooKeeper's libraries find their own part in it, and the first ten digits behind each
// mark are the number. Other children whose names end in ten digits count as well: as readers when "__READ__" or
// "__rlock__" is in the name, else as writers. Members stand in no line.
#pragma once

#include "storage/state/path.h"
#include "storage/state/state.h"

enum {
    PLACE_NAME_MAX = 80, // bytes of a name that OP_ENTER gives, with NUL
    PLACE_WAITING_MS =
        10000, // the longest timeout of a place whose client has not been told that it holds
    PLACE_FOREIGN_MAX = 10000, // children of a line whose names are not ours; above: TOO_MANY_NODES
    PLACE_NUMBER_MAX = INT32_MAX // where the counter of a znode stops
};

struct place_name {
    uint8_t sort;    // enum place_sort
    uint16_t slots;  // of a SLOT
    uint64_t number; // in the line; of a foreign name up to ten digits
};

// Reads the last component of a path. Returns false for a znode that is neither a place nor taken for one.
bool place_name_read(const char *name, size_t length, struct place_name *place);
// Writes the name of a place and returns its length.
size_t place_name_write(char into[PLACE_NAME_MAX], const struct place_name *place);

// Who is in front of a place, of those that keep it from holding.
struct place_ahead {
    uint32_t count;                 // no more than asked for of each sort
    uint64_t number;                // of the nearest one; the rest is its name
    char name[ZNODE_LONG_NAME_MAX]; // not NUL-terminated
    size_t name_length;             // 0: there is none
};
static inline bool place_holds(const struct place_name *place, const struct place_ahead *ahead)
{
    return ahead->count < (place->sort == PLACE_SLOT ? place->slots : 1u);
}

// A place that exists.
struct place_info {
    const char *path; // of its znode; borrowed until the view is closed
    size_t path_length;
    struct znode node; // with data, as by view_get
};

// Errors: LOCK_LOST (no place has this token), CORRUPT.
enum error view_place(struct view *view, uint64_t token, struct place_info *info);
// The places behind the token *after (0: all), in the order of their tokens, until visit returns false or `most` sessions
// and places were looked at. *after becomes the last one, and *more tells whether there may be others behind it: not the
// one that visit has refused, which stands in the next page.
typedef bool (*place_visit)(void *context, const struct place_info *place);
enum error view_places(struct view *view, uint64_t *after, uint32_t most, place_visit visit,
                       void *context, bool *more);
// Who is in front of the place at that path, counted up to `most` of each sort, which must be at least its number of
// slots. Errors: NO_NODE, TOO_MANY_NODES (PLACE_FOREIGN_MAX), CORRUPT.
enum error view_place_ahead(struct view *view, const char *path, size_t length, uint32_t most,
                            struct place_ahead *ahead);
