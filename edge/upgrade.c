// SPDX-License-Identifier: Apache-2.0
// A silent member blocks the switch even if it knew the format at its last report, because it may
// have been downgraded since.
#include "edge/upgrade.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

enum { MINUTE_MS = 60000, HOUR_MS = 60 * MINUTE_MS };

// Formats `text`. Always returns false, so that a caller that refuses can return its result.
static bool write_detail(char text[UPGRADE_DETAIL_MAX], const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static bool write_detail(char text[UPGRADE_DETAIL_MAX], const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, UPGRADE_DETAIL_MAX, format, arguments);
    va_end(arguments);
    return false;
}

// ---- Whether a switch is possible ---------------------------------------------------------------

static bool is_left_out(const struct format_request *wish, uint16_t node)
{
    for (size_t i = 0; i < wish->without_count; i++) {
        if (wish->without[i] == node)
            return true;
    }
    return false;
}

static bool refuse_silent(const struct member_status *member, char why[UPGRADE_DETAIL_MAX])
{
    char silence[48] = "is not responding";

    if (member->silent_ms != UINT64_MAX && member->silent_ms >= 1000)
        snprintf(silence, sizeof silence, "has not responded for %" PRIu64 " s",
                 member->silent_ms / 1000);
    return write_detail(
        why,
        "node %u %s, and may run an older release: start it, remove it, or leave it out "
        "with --without (\"without\" in the API)",
        (unsigned)member->id, silence);
}

static bool is_able(const struct node_status *status, const struct member_status *member,
                    uint32_t format, char why[UPGRADE_DETAIL_MAX])
{
    unsigned node = member->id;

    if (member->silent_ms != 0)
        return refuse_silent(member, why);
    if (member->release.newest < format)
        return write_detail(why, "node %u runs %s, which does not know format %u", node,
                            member->version, format);
    if (member->likeness == LIKENESS_DIFFERENT)
        return write_detail(why, "node %u has a different state than node %u", node,
                            (unsigned)status->node);
    // An empty cluster does not wait for the comparison, because the first write would arrive
    // sooner.
    if (member->likeness == LIKENESS_UNKNOWN && status->zxid != 0)
        return write_detail(
            why, "the states of nodes %u and %u are not compared yet: one is catching up", node,
            (unsigned)status->node);
    return true;
}

bool upgrade_is_possible(const struct node_status *status, const struct format_request *wish,
                         char why[UPGRADE_DETAIL_MAX])
{
    for (size_t i = 0; i < status->member_count; i++) {
        const struct member_status *member = &status->members[i];
        bool excused = member->silent_ms != 0 && is_left_out(wish, member->id);
        if (!excused && !is_able(status, member, wish->format, why))
            return false;
    }
    return true;
}

// ---- The state of an upgrade --------------------------------------------------------------------

// Returns the member that is last to agree to an automatic switch. *wait_ms is the time until it
// does; UINT64_MAX: never.
static uint16_t find_slowest(const struct node_status *status, uint32_t format, uint64_t *wait_ms)
{
    uint16_t slowest = 0;

    *wait_ms = 0;
    for (size_t i = 0; i < status->member_count; i++) {
        const struct release *release = &status->members[i].release;
        uint64_t ms = release->frozen < format ? UINT64_MAX : release->way_back_ms;
        if (ms > *wait_ms) {
            *wait_ms = ms;
            slowest = status->members[i].id;
        }
    }
    return slowest;
}

static void schedule(const struct node_status *status, uint64_t wait_ms, struct upgrade *upgrade)
{
    uint64_t ms = status->zxid == 0 ? 0 : wait_ms;
    bool hours = ms >= 2 * HOUR_MS, minutes = ms >= 2 * MINUTE_MS;
    uint64_t unit_ms = hours ? HOUR_MS : minutes ? MINUTE_MS : 1000;

    upgrade->state = UPGRADE_SCHEDULED;
    upgrade->switch_in_ms = ms;
    write_detail(upgrade->detail,
                 "the cluster switches from format %u to %u in %" PRIu64
                 " %s; until then, a node can go back to %s",
                 status->format, upgrade->next, ms / unit_ms,
                 hours     ? "h"
                 : minutes ? "min"
                           : "s",
                 format_release(status->format));
}

static void hold(const struct node_status *status, uint16_t holder, struct upgrade *upgrade)
{
    char reason[64] = "it is a preview, whose data later releases may not open";

    if (holder != 0)
        snprintf(reason, sizeof reason, "node %u holds the switch back", (unsigned)holder);
    upgrade->state = UPGRADE_HELD;
    write_detail(
        upgrade->detail,
        "the cluster uses format %u, so a node can go back to %s; it switches to format %u only on "
        "request, because %s",
        status->format, format_release(status->format), upgrade->next, reason);
}

// Returns the format of the oldest release among the members, if the cluster has not reached it.
// A leader of that release would switch to it too. Otherwise returns `frozen`.
static uint32_t next_format(const struct node_status *status, uint32_t frozen)
{
    uint32_t common = frozen;

    for (size_t i = 0; i < status->member_count; i++) {
        if (status->members[i].release.frozen < common)
            common = status->members[i].release.frozen;
    }
    return common > status->format ? common : frozen;
}

void upgrade_describe(const struct node_status *status, uint32_t frozen, struct upgrade *upgrade)
{
    const struct format_request wish = {.format = next_format(status, frozen)};
    char why[UPGRADE_DETAIL_MAX];
    uint64_t wait_ms;

    *upgrade = (struct upgrade){.state = UPGRADE_FINISHED};
    if (status->format >= frozen) {
        write_detail(upgrade->detail, "the cluster uses format %u, %s", status->format,
                     status->format > frozen ? "a preview, whose data later releases may not open"
                                             : "the newest of this release");
        return;
    }
    upgrade->next = wish.format;
    uint16_t slowest = find_slowest(status, wish.format, &wait_ms);
    if (!upgrade_is_possible(status, &wish, why)) {
        upgrade->state = UPGRADE_WAITING;
        write_detail(upgrade->detail, "the cluster uses format %u and cannot switch to %u yet: %s",
                     status->format, wish.format, why);
    } else if (wait_ms == UINT64_MAX) {
        hold(status, slowest, upgrade);
    } else {
        schedule(status, wait_ms, upgrade);
    }
}

void upgrade_describe_preview(const struct node_status *status, uint32_t preview,
                              struct upgrade *upgrade)
{
    *upgrade = (struct upgrade){.next = preview};
    hold(status, 0, upgrade);
}

void upgrade_describe_unserved(const struct node_status *status, struct upgrade *upgrade)
{
    *upgrade = (struct upgrade){.state = UPGRADE_HELD, .next = format_served()};
    write_detail(upgrade->detail,
                 "the cluster uses format %u; it switches to format %u on request, or as soon as a "
                 "node of this release leads",
                 status->format, upgrade->next);
}

// ---- States that differ -------------------------------------------------------------------------

bool upgrade_find_difference(const struct node_status *status, char text[UPGRADE_DETAIL_MAX])
{
    const struct member_status *other = NULL;
    unsigned same = 0, different = 0; // `same` includes this node

    for (size_t i = 0; i < status->member_count; i++) {
        const struct member_status *member = &status->members[i];
        same += member->likeness == LIKENESS_SAME;
        if (member->likeness == LIKENESS_DIFFERENT && different++ == 0)
            other = member;
    }
    if (other == NULL)
        return false;
    unsigned own = status->node, odd = same > different ? other->id : own;
    char advice[96] = "too few nodes agree to tell which is right";
    if (same > different || (same == 1 && different > 1))
        snprintf(advice, sizeof advice, "node %u differs from most nodes", odd);
    write_detail(text,
                 "node %u has a different state than node %u, since slot %" PRIu64
                 " or before; %s: see docs/troubleshooting.md, The states differ",
                 (unsigned)other->id, own, other->different_slot, advice);
    return true;
}
