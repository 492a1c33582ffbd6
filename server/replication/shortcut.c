// SPDX-License-Identifier: Apache-2.0
// An answer states a fact about decided slots. So it needs no ballot and no number, and it serves
// any renewal, however late or often it arrives.
#include "server/replication/shortcut.h"

#include "base/hash_bytes.h"
#include "base/map.h"
#include "edge/submission.h"
#include "server/replication/forward.h"

enum {
    IDS_MAX = 4096, // in one frame; further renewals are in the next question
    // A read is asked about until it has so many answers. One is not enough, because a voter that
    // has just restarted knows less than the others.
    ANSWERS_MAX = 12,
};

static struct read_wait *read_of(struct fifo_link *link)
{
    return CONTAINER_OF(link, struct read_wait, link);
}

static bool needs_answer(const struct read_wait *read)
{
    return read->ids[0] != 0 && read->answers < ANSWERS_MAX;
}

bool shortcut_ask(const struct fifo *reads, struct buffer *frame)
{
    size_t count = 0;

    buffer_clear(frame);
    buffer_u8(frame, FRAME_WHEN_CHANGED);
    for (struct fifo_link *link = reads->head; link != NULL; link = link->next) {
        const struct read_wait *read = read_of(link);
        if (!needs_answer(read) || count + READ_IDS_MAX > IDS_MAX)
            continue;
        for (size_t i = 0; i < READ_IDS_MAX; i++) {
            if (read->ids[i] != 0)
                buffer_u64(frame, read->ids[i]);
        }
        count = frame->length / sizeof(uint64_t);
    }
    buffer_seal(frame);
    return count > 0;
}

static uint64_t read_id(struct reader *reader)
{
    uint64_t id = reader_u64(reader);

    if (id == 0)
        reader_fail(reader);
    return id;
}

bool shortcut_answer(struct recent_changes *changes, const void *question, size_t length,
                     struct buffer *frame)
{
    uint64_t ids[IDS_MAX];
    paxos_slot slots[IDS_MAX];
    struct reader reader;
    size_t count = 0;

    if (!reader_unseal(&reader, question, length))
        return false;
    reader_u8(&reader);
    do
        ids[count++] = read_id(&reader);
    while (count < IDS_MAX && !reader.failed && reader_left(&reader) > 0);
    if (!reader_done(&reader))
        return false;
    struct changes_end end = recent_changes_find(changes, ids, count, slots);
    buffer_clear(frame);
    buffer_u8(frame, FRAME_LAST_CHANGED);
    buffer_u64(frame, end.slot);
    buffer_u64(frame, end.zxid);
    for (size_t i = 0; i < count; i++) {
        buffer_u64(frame, ids[i]);
        buffer_u64(frame, slots[i]);
    }
    buffer_seal(frame);
    return true;
}

// Returns the last slot that changed anything that the renewal reads, or UINT64_MAX if the answer
// does not say.
static paxos_slot last_change(const struct read_wait *read, const struct map *changed)
{
    paxos_slot last = 0;

    for (size_t i = 0; i < READ_IDS_MAX; i++) {
        const paxos_slot *slot = read->ids[i] != 0 ? map_get(changed, read->ids[i]) : &last;
        if (slot == NULL)
            return UINT64_MAX;
        last = *slot > last ? *slot : last;
    }
    return last;
}

// If an earlier answer has lowered the slot, the two ranges without a change overlap there.
static void shorten(struct read_wait *read, const struct map *changed, struct changes_end end)
{
    paxos_slot last = last_change(read, changed);

    if (end.slot < read->slot || last == UINT64_MAX)
        return;
    read->answers++;
    if (last < read->slot) {
        read->slot = last;
        read->zxid = end.zxid > read->zxid ? end.zxid : read->zxid;
    }
}

void shortcut_take(const struct fifo *reads, const void *answer, size_t length)
{
    paxos_slot slots[IDS_MAX];
    struct changes_end end;
    struct map changed = {0};
    struct reader reader;

    if (!reader_unseal(&reader, answer, length))
        return;
    reader_u8(&reader);
    end.slot = reader_u64(&reader);
    end.zxid = reader_u64(&reader);
    for (size_t i = 0; i < IDS_MAX && !reader.failed && reader_left(&reader) > 0; i++) {
        uint64_t id = read_id(&reader);
        slots[i] = reader_u64(&reader);
        if (!reader.failed)
            map_put(&changed, id, &slots[i]);
    }
    for (struct fifo_link *link = reads->head; link != NULL; link = link->next) {
        if (reader_done(&reader) && needs_answer(read_of(link)))
            shorten(read_of(link), &changed, end);
    }
    map_deinit(&changed);
}
