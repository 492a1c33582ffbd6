// SPDX-License-Identifier: Apache-2.0
// The form is "count=5,bytes=-1=;byteHardLimit=-1;countHardLimit=5", where -1 is no limit. Clients
// before ZooKeeper 3.7 write the first two fields only, and stop reading at the extra "=".
#include "zookeeper/quota_text.h"

#include <inttypes.h>
#include <string.h>

#define NO_LIMIT UINT64_MAX

enum { TEXT_MAX = 200 };
enum field { SOFT_NODES, SOFT_BYTES, HARD_NODES, HARD_BYTES, FIELDS };

static const char *const names[FIELDS] = {"count=", "bytes=", "countHardLimit=", "byteHardLimit="};

void zk_quota_put_limits(struct buffer *into, const struct quota_op *limits)
{
    int64_t nodes = (int64_t)limits->max_nodes, bytes = (int64_t)limits->max_bytes;

    buffer_printf(into,
                  "count=%" PRId64 ",bytes=%" PRId64 "=;byteHardLimit=%" PRId64
                  ";countHardLimit=%" PRId64,
                  nodes, bytes, bytes, nodes);
}

void zk_quota_put_usage(struct buffer *into, const struct quota *quota)
{
    buffer_printf(into, "count=%" PRIu64 ",bytes=%" PRIu64, quota->nodes, quota->bytes);
}

static bool skip(const char **at, const char *text)
{
    bool found = strncmp(*at, text, strlen(text)) == 0;

    *at += found ? strlen(text) : 0;
    return found;
}

static bool take_number(const char **at, uint64_t *number)
{
    const char *start = *at;

    *number = NO_LIMIT;
    if (skip(at, "-1"))
        return true;
    for (*number = 0; **at >= '0' && **at <= '9'; ++*at) {
        uint64_t digit = (uint64_t)(**at - '0');
        if (*number > (INT64_MAX - digit) / 10)
            return false;
        *number = *number * 10 + digit;
    }
    return *at != start;
}

static bool take_fields(const char *at, uint64_t fields[FIELDS])
{
    do {
        size_t field = 0;
        while (field < FIELDS && !skip(&at, names[field]))
            field++;
        if (field == FIELDS || !take_number(&at, &fields[field]))
            return false;
        skip(&at, "=");
    } while (skip(&at, ",") || skip(&at, ";"));
    return *at == '\0';
}

// zkCli.sh reads the text, changes one field and writes it all back, so the changed field wins. If
// both have changed, the hard limit wins, unless it is "no limit".
static uint64_t choose(uint64_t current, uint64_t soft, uint64_t hard)
{
    if (hard != current && hard != NO_LIMIT)
        return hard;
    return soft != current ? soft : hard;
}

bool zk_quota_take_limits(struct jute_bytes text, struct quota_op *limits)
{
    uint64_t fields[FIELDS] = {limits->max_nodes, limits->max_bytes, limits->max_nodes,
                               limits->max_bytes};
    char copy[TEXT_MAX + 1] = "";

    if (text.length == 0 || text.length > TEXT_MAX)
        return false;
    memcpy(copy, text.data, text.length);
    if (strlen(copy) != text.length || !take_fields(copy, fields))
        return false;
    limits->max_nodes = choose(limits->max_nodes, fields[SOFT_NODES], fields[HARD_NODES]);
    limits->max_bytes = choose(limits->max_bytes, fields[SOFT_BYTES], fields[HARD_BYTES]);
    return true;
}
