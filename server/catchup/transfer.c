// SPDX-License-Identifier: Apache-2.0
// Every frame names its checkpoint by slot and tag. So stale frames from an earlier transfer, a
// restarted peer or another peer are recognised and ignored.
#include "server/catchup/transfer.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/numbers.h"
#include "server/catchup/transfer_frame.h"
#include "server/room/rules.h"

enum {
    PEERS_MAX = PAXOS_VOTERS_MAX + PAXOS_LEARNERS_MAX,
    LEARN_BYTES = 6 << 20, // limit on the values in one LEARN; the first may exceed it
    IDLE_SECONDS = 5,      // a peer's reader and entries are freed after this
    REPEATS_MAX = 3,       // retries of a range request before the sender is abandoned
    // Time in silence_ns for which pause_offers ignores offers.
    PAUSE_SILENCES = 16,
    // Time in silence_ns to install a checkpoint before a later one is accepted.
    SETTLE_SILENCES = 4,
};

#define IDLE_NS (IDLE_SECONDS * UINT64_C(1000000000))

// The sender's state for one lagging peer.
struct outgoing {
    uint16_t node; // 0: unused
    uint64_t used_ns;
    struct journal_reader *reader; // NULL: none is open
    struct entry *entries; // owned; the last LEARN's, in case the peer could not take them all
    size_t count;
    struct piece piece;
    struct transfer_frame range; // the request that was answered last
    paxos_slot offered;          // the checkpoint that was offered last
    paxos_slot gone;             // a requested checkpoint that no longer exists; 0: none
};

// The checkpoint that is being received.
struct incoming {
    struct checkpoint_part *part; // NULL: none
    uint16_t from;
    struct checkpoint_file file;
    struct ballot ballot;
    uint64_t offset;     // bytes received so far
    uint64_t asked_ns;   // when the next range was last requested
    uint64_t heard_ns;   // when the last range arrived
    uint64_t timeout_ns; // timeout of that request; longer on a slow link
    unsigned repeats;    // retries of that request
};

struct transfer {
    struct transfer_settings settings;
    struct transfer_ports ports;
    uint64_t now_ns; // as passed in the last call
    struct outgoing outgoing[PEERS_MAX];
    struct incoming incoming;
    struct checkpoint_info received; // last passed to ports.install; slot 0: none
    struct ballot received_ballot;
    // Until then no later checkpoint is accepted, unless `received` is installed.
    uint64_t settled_ns;
    uint64_t pause_until_ns; // until then offers up to `paused_slot` are ignored
    paxos_slot paused_slot;
    // The checkpoint whose last range was sent; 0: none. If a peer asks for it again, it could not
    // use the file.
    paxos_slot fully_sent;
    // The journal was unreadable at this slot. A peer that needs it or an earlier one gets a
    // checkpoint.
    paxos_slot damaged;
    uint64_t malformed;
    uint64_t sent_bytes;
    struct buffer frame; // scratch
    uint8_t *range;      // scratch, TRANSFER_RANGE_BYTES
};

struct transfer *transfer_new(const struct transfer_settings *settings,
                              const struct transfer_ports *ports)
{
    struct transfer *transfer = memory_zalloc(sizeof *transfer);

    transfer->settings = *settings;
    transfer->ports = *ports;
    return transfer;
}

// Sends the contents of transfer->frame.
static void send_scratch(struct transfer *transfer, uint16_t to, bool again)
{
    transfer->sent_bytes += transfer->frame.length;
    transfer->ports.send(transfer->ports.context, to, transfer->frame.data, transfer->frame.length,
                         again);
}

static void send_frame(struct transfer *transfer, uint16_t to, const struct transfer_frame *frame)
{
    transfer_frame_encode(&transfer->frame, frame);
    send_scratch(transfer, to, false);
}

// ---- Sending to lagging peers -------------------------------------------------------------------

static void drop_entries(struct outgoing *outgoing)
{
    while (outgoing->count > 0)
        blob_unref(outgoing->entries[--outgoing->count].value);
}

static void close_reader(struct outgoing *outgoing)
{
    journal_reader_close(outgoing->reader);
    outgoing->reader = NULL;
}

static void forget_outgoing(struct outgoing *outgoing)
{
    drop_entries(outgoing);
    close_reader(outgoing);
    free(outgoing->entries);
    *outgoing = (struct outgoing){0};
}

// Returns the state for a peer. If the table is full, reuses the least recently used element.
static struct outgoing *outgoing_of(struct transfer *transfer, uint16_t node)
{
    struct outgoing *oldest = &transfer->outgoing[0];

    ASSERT(node != 0); // 0 marks an unused element
    for (size_t i = 0; i < PEERS_MAX; i++) {
        struct outgoing *outgoing = &transfer->outgoing[i];
        if (outgoing->node == node) {
            outgoing->used_ns = transfer->now_ns;
            return outgoing;
        }
        if (oldest->node != 0 && (outgoing->node == 0 || outgoing->used_ns < oldest->used_ns))
            oldest = outgoing;
    }
    forget_outgoing(oldest);
    oldest->node = node;
    oldest->used_ns = transfer->now_ns;
    return oldest;
}

void transfer_note_link(struct transfer *transfer, uint16_t node, struct bulk_link link,
                        uint64_t now_ns)
{
    transfer->now_ns = now_ns;
    piece_note_link(&outgoing_of(transfer, node)->piece, link, now_ns);
}

// Ensures that outgoing->entries holds entries starting at `from`. Sets `*index` to the position of
// `from`.
static enum error load_entries(struct transfer *transfer, struct outgoing *outgoing,
                               paxos_slot from, paxos_slot executed, size_t *index)
{
    enum error error = ERROR_OK;

    *index = 0;
    if (outgoing->count > 0 && from >= outgoing->entries[0].slot &&
        from - outgoing->entries[0].slot < outgoing->count) {
        *index = (size_t)(from - outgoing->entries[0].slot);
        return ERROR_OK;
    }
    drop_entries(outgoing);
    if (outgoing->reader != NULL && journal_reader_slot(outgoing->reader) != from)
        close_reader(outgoing);
    if (outgoing->reader == NULL)
        error = journal_reader_open(transfer->settings.journal, from, &outgoing->reader);
    if (error != ERROR_OK)
        return error;
    if (outgoing->entries == NULL)
        outgoing->entries = memory_alloc(MESSAGE_ENTRIES_MAX * sizeof *outgoing->entries);
    error = journal_reader_next(outgoing->reader, executed, outgoing->entries, MESSAGE_ENTRIES_MAX,
                                LEARN_BYTES, &outgoing->count);
    if (error != ERROR_OK)
        close_reader(outgoing);
    return error;
}

static const struct entry *entry_of(const void *context, paxos_slot slot)
{
    const struct entry *entries = context;

    return &entries[slot - entries[0].slot];
}

// Returns how many of the entries one LEARN may hold: it must not go past the end of an epoch.
static size_t within_epoch(const struct entry *entries, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (entries[i].type == ENTRY_MEMBERS)
            return i + 1;
    }
    return count;
}

// Sends as many of the loaded entries from `index` on as the peer needs.
static void send_learn(struct transfer *transfer, struct outgoing *outgoing, size_t index,
                       struct ballot ballot)
{
    const struct entry *entries = outgoing->entries + index;
    bool again = piece_covers(&outgoing->piece, entries[0].slot);
    size_t count = piece_choose(&outgoing->piece, entries,
                                within_epoch(entries, outgoing->count - index), transfer->now_ns);
    struct paxos_message message = {.type = MESSAGE_LEARN,
                                    .epoch = entries[0].epoch,
                                    .from = transfer->settings.identity->node,
                                    .to = outgoing->node,
                                    .boot = transfer->settings.identity->boot_count,
                                    .ballot = ballot,
                                    .slot = entries[0].slot - 1,
                                    .hash = entries[0].prev_hash,
                                    .entry_count = (uint32_t)count};

    if (count == 0)
        return;
    buffer_clear(&transfer->frame);
    buffer_u8(&transfer->frame, FRAME_PAXOS);
    paxos_message_encode(&transfer->frame, &message, entry_of, entries);
    send_scratch(transfer, outgoing->node, again);
}

// Offers the newest checkpoint, unless it is later than `executed`. A checkpoint written since the
// core asked may hold entries decided in a later ballot than the one that the offer names.
static void send_offer(struct transfer *transfer, struct outgoing *outgoing, paxos_slot from,
                       struct ballot ballot, paxos_slot executed)
{
    struct transfer_frame frame = {.kind = FRAME_OFFER, .ballot = ballot, .gone = outgoing->gone};
    paxos_slot slot = transfer->ports.newest_checkpoint(transfer->ports.context);

    if (slot < from || slot > executed) // none, no use to the peer, or too new
        return;
    if (outgoing->piece.link.busy) // the offer would only wait in the queue
        return;
    enum error error = checkpoint_find(transfer->settings.disk, slot, &frame.file);
    if (error != ERROR_OK || transfer->fully_sent == slot)
        transfer->ports.renew(transfer->ports.context, slot);
    transfer->fully_sent = 0;
    if (error != ERROR_OK)
        return;
    if (outgoing->offered != slot)
        log_write(LOG_INFO, "a peer is far behind and is offered a checkpoint",
                  "peer=%u from=%" PRIu64 " slot=%" PRIu64 " bytes=%" PRIu64,
                  (unsigned)outgoing->node, from, slot, frame.file.bytes);
    outgoing->offered = slot;
    send_frame(transfer, outgoing->node, &frame);
}

// Replaying very many entries takes longer than loading the resulting state.
static bool is_far_behind(const struct transfer *transfer, paxos_slot from)
{
    uint64_t most = transfer->settings.entries_max;

    return most > 0 && transfer->ports.newest_checkpoint(transfer->ports.context) >= from + most;
}

void transfer_lagging(struct transfer *transfer, uint16_t to, paxos_slot from, struct ballot ballot,
                      paxos_slot executed)
{
    size_t index = 0;

    if (from == 0 || from > executed)
        return;
    struct outgoing *outgoing = outgoing_of(transfer, to);
    enum error error = from <= transfer->damaged || is_far_behind(transfer, from)
                           ? ERROR_MISSING
                           : load_entries(transfer, outgoing, from, executed, &index);
    if (error != ERROR_OK && error != ERROR_MISSING)
        transfer->damaged = from;
    if (from <= transfer->damaged &&
        transfer->ports.newest_checkpoint(transfer->ports.context) < from)
        transfer->ports.renew(transfer->ports.context, from);
    if (error != ERROR_OK) {
        send_offer(transfer, outgoing, from, ballot, executed);
        return;
    }
    ASSERT(index < outgoing->count);
    ASSERT(outgoing->entries[index].slot == from);
    send_learn(transfer, outgoing, index, ballot);
}

static bool is_same_range(const struct transfer_frame *a, const struct transfer_frame *b)
{
    return a->file.slot == b->file.slot && a->file.tag == b->file.tag && a->offset == b->offset;
}

// Sends the range that a peer requests, unless it is still queued. If the file is missing or
// unreadable, the next offer reports it as gone. That offer waits for the core's next request,
// because it must name a ballot in which this node leads.
static void on_want(struct transfer *transfer, uint16_t from, const struct transfer_frame *want)
{
    struct disk *disk = transfer->settings.disk;
    struct transfer_frame range = *want;
    struct checkpoint_file file;
    size_t length = want->length;
    struct outgoing *outgoing = outgoing_of(transfer, from);
    bool again = is_same_range(want, &outgoing->range);

    if (again && outgoing->piece.link.busy)
        return;
    enum error error = checkpoint_find(disk, want->file.slot, &file);
    if (error == ERROR_OK && file.tag != want->file.tag)
        error = ERROR_MISSING;
    if (error == ERROR_OK) {
        if (transfer->range == NULL)
            transfer->range = memory_alloc(TRANSFER_RANGE_BYTES);
        error = checkpoint_read(disk, want->file.slot, want->offset, transfer->range, &length);
    }
    if (error != ERROR_OK) {
        outgoing->gone = want->file.slot;
        if (error != ERROR_MISSING)
            transfer->ports.renew(transfer->ports.context, want->file.slot);
        return;
    }
    if (length == 0)
        return;
    outgoing->range = *want;
    range.kind = FRAME_RANGE;
    range.length = (uint32_t)length;
    range.data = transfer->range;
    transfer_frame_encode(&transfer->frame, &range);
    send_scratch(transfer, from, again);
    if (want->offset + length == file.bytes)
        transfer->fully_sent = want->file.slot;
}

// ---- Receiving a checkpoint ---------------------------------------------------------------------

static uint32_t wanted_length(const struct incoming *incoming)
{
    uint64_t left = incoming->file.bytes - incoming->offset;

    return left < TRANSFER_RANGE_BYTES ? (uint32_t)left : TRANSFER_RANGE_BYTES;
}

static void request_range(struct transfer *transfer)
{
    struct incoming *incoming = &transfer->incoming;

    send_frame(transfer, incoming->from,
               &(struct transfer_frame){.kind = FRAME_WANT,
                                        .file = incoming->file,
                                        .offset = incoming->offset,
                                        .length = wanted_length(incoming)});
    incoming->asked_ns = transfer->now_ns;
}

// Ends the transfer. The partial file stays on disk unless the caller has dropped or finished
// `part`.
static void end_incoming(struct transfer *transfer)
{
    checkpoint_part_close(transfer->incoming.part);
    transfer->incoming = (struct incoming){0};
}

// Ignores offers up to `slot` for a while. Later checkpoints are still accepted, because one may be
// needed next.
static void pause_offers(struct transfer *transfer, paxos_slot slot)
{
    transfer->paused_slot = slot;
    transfer->pause_until_ns = transfer->now_ns + PAUSE_SILENCES * transfer->settings.silence_ns;
}

// Checks for space for the rest of the checkpoint file and for the database that it is loaded into,
// and logs a warning if there is not enough. Once a checkpoint is accepted the journal continues
// after it, so a node whose disk filled up while loading it could never start again.
static enum error has_room(const struct transfer *transfer, paxos_slot slot, uint64_t bytes,
                           uint64_t missing, bool *enough)
{
    struct disk *disk = transfer->settings.disk;
    struct room_need need = room_for_transfer(transfer->settings.reserve_bytes, bytes, missing);
    uint64_t disk_free = 0;
    uint64_t tree_free = 0;

    enum error error = disk->operations->free_bytes(disk, "", &disk_free);
    if (error == ERROR_OK)
        error = transfer->ports.database_space(transfer->ports.context, &tree_free);
    bool disk_short = disk_free < need.disk;
    *enough = !disk_short && tree_free >= need.database;
    if (error == ERROR_OK && !*enough)
        log_write(LOG_WARNING, "not enough space to receive and load the checkpoint of a peer",
                  "slot=%" PRIu64 " bytes=%" PRIu64 " free_bytes=%" PRIu64 " needed_bytes=%" PRIu64,
                  slot, bytes, disk_short ? disk_free : tree_free,
                  disk_short ? need.disk : need.database);
    return error;
}

static enum error abort_for_space(struct transfer *transfer)
{
    struct incoming *incoming = &transfer->incoming;

    log_write(LOG_WARNING, "stopped receiving a checkpoint: not enough disk space",
              "peer=%u slot=%" PRIu64 " bytes=%" PRIu64 " present_bytes=%" PRIu64,
              (unsigned)incoming->from, incoming->file.slot, incoming->file.bytes,
              incoming->offset);
    enum error error = incoming->part != NULL ? checkpoint_part_drop(incoming->part) : ERROR_OK;
    incoming->part = NULL;
    end_incoming(transfer);
    pause_offers(transfer, UINT64_MAX);
    return error;
}

static enum error install(struct transfer *transfer, paxos_slot executed)
{
    const struct checkpoint_info *received = &transfer->received;
    bool enough;

    pause_offers(transfer, received->position.applied);
    if (received->position.applied <= executed)
        return ERROR_OK;
    enum error error = has_room(transfer, received->position.applied, received->bytes, 0, &enough);
    if (error == ERROR_OK && enough)
        transfer->ports.install(transfer->ports.context, received, transfer->received_ballot);
    return error;
}

// Handles an offer of a checkpoint that is here already. The core either refused it earlier or is
// still loading it.
static enum error install_again(struct transfer *transfer, paxos_slot executed)
{
    struct checkpoint_file file;
    enum error error =
        checkpoint_find(transfer->settings.disk, transfer->received.position.applied, &file);

    if (error == ERROR_OK)
        return install(transfer, executed);
    transfer->received =
        (struct checkpoint_info){0}; // removed or damaged: fetch it again on the next offer
    return ERROR_OK;
}

static enum error finish(struct transfer *transfer, paxos_slot executed)
{
    struct incoming *incoming = &transfer->incoming;
    struct failure failure = {{0}};
    struct checkpoint_info info;
    char quoted[LOG_QUOTED_MAX];
    struct ballot ballot = incoming->ballot;

    enum error error =
        checkpoint_part_finish(incoming->part, transfer->settings.identity, &info, &failure);
    incoming->part = NULL;
    end_incoming(transfer);
    if (error == ERROR_MISSING)
        return ERROR_OK; // a newer checkpoint of this node has superseded it
    if (error == ERROR_CORRUPT || error == ERROR_FOREIGN) {
        log_write(LOG_WARNING, "a checkpoint received from a peer was rejected", "reason=%s",
                  log_quote(quoted, failure.text));
        pause_offers(transfer, UINT64_MAX);
        return ERROR_OK;
    }
    if (error != ERROR_OK)
        return error;
    log_write(LOG_INFO, "checkpoint received", "slot=%" PRIu64 " bytes=%" PRIu64,
              info.position.applied, info.bytes);
    transfer->received = info;
    transfer->received_ballot = ballot;
    transfer->settled_ns = transfer->now_ns + SETTLE_SILENCES * transfer->settings.silence_ns;
    return install(transfer, executed);
}

// Requests the next range, or finishes the transfer if the file is complete.
static enum error keep_going(struct transfer *transfer, paxos_slot executed)
{
    struct incoming *incoming = &transfer->incoming;
    uint64_t took_ns = incoming->heard_ns > 0 ? transfer->now_ns - incoming->heard_ns : 0;

    incoming->heard_ns = transfer->now_ns;
    incoming->timeout_ns = larger(transfer->settings.silence_ns, 2 * took_ns);
    incoming->repeats = 0;
    if (incoming->offset == incoming->file.bytes)
        return finish(transfer, executed);
    request_range(transfer);
    return ERROR_OK;
}

static enum error start(struct transfer *transfer, uint16_t from,
                        const struct transfer_frame *offer, paxos_slot executed)
{
    struct incoming *incoming = &transfer->incoming;
    bool enough = true;

    *incoming = (struct incoming){.from = from, .file = offer->file, .ballot = offer->ballot};
    enum error error = checkpoint_part_open(transfer->settings.disk, &offer->file, &incoming->part,
                                            &incoming->offset);
    if (error == ERROR_OK)
        error = has_room(transfer, offer->file.slot, offer->file.bytes,
                         offer->file.bytes - incoming->offset, &enough);
    if (error == ERROR_DISK_FULL || (error == ERROR_OK && !enough))
        return abort_for_space(transfer);
    if (error != ERROR_OK) {
        end_incoming(transfer);
        // The file was removed in the meantime. The next offer starts again.
        return error == ERROR_MISSING ? ERROR_OK : error;
    }
    log_write(LOG_INFO, "receiving a checkpoint",
              "peer=%u slot=%" PRIu64 " bytes=%" PRIu64 " present_bytes=%" PRIu64, (unsigned)from,
              offer->file.slot, offer->file.bytes, incoming->offset);
    return keep_going(transfer, executed);
}

// During a transfer, another offer is accepted only if the current sender does not answer or
// reports its checkpoint as gone.
static enum error on_offer(struct transfer *transfer, uint16_t from,
                           const struct transfer_frame *offer, paxos_slot executed)
{
    struct incoming *incoming = &transfer->incoming;

    bool paused = transfer->now_ns < transfer->pause_until_ns;
    if (offer->file.slot <= executed || (paused && offer->file.slot <= transfer->paused_slot))
        return ERROR_OK;
    if (incoming->part != NULL) {
        bool gone = from == incoming->from && offer->gone == incoming->file.slot;
        bool silent = from != incoming->from && incoming->repeats > 0;
        if (!gone && !silent)
            return ERROR_OK;
        end_incoming(transfer);
    }
    if (offer->file.slot <= transfer->received.position.applied)
        return install_again(transfer, executed);
    if (executed < transfer->received.position.applied && transfer->now_ns < transfer->settled_ns)
        return ERROR_OK; // the sender's journal may reach back to `received`
    return start(transfer, from, offer, executed);
}

static enum error on_range(struct transfer *transfer, uint16_t from,
                           const struct transfer_frame *range, paxos_slot executed)
{
    struct incoming *incoming = &transfer->incoming;

    if (incoming->part == NULL || from != incoming->from ||
        range->file.slot != incoming->file.slot || range->file.tag != incoming->file.tag ||
        range->offset != incoming->offset || range->length != wanted_length(incoming))
        return ERROR_OK;
    enum error error = checkpoint_part_write(incoming->part, range->data, range->length);
    if (error == ERROR_DISK_FULL)
        return abort_for_space(transfer);
    if (error != ERROR_OK)
        return error;
    incoming->offset += range->length;
    ASSERT(incoming->offset <= incoming->file.bytes);
    return keep_going(transfer, executed);
}

enum error transfer_receive(struct transfer *transfer, uint16_t from, const void *data,
                            size_t length, paxos_slot executed, uint64_t now_ns)
{
    struct transfer_frame frame;

    transfer->now_ns = now_ns;
    if (transfer_frame_decode(data, length, &frame) != ERROR_OK) {
        transfer->malformed++;
        return ERROR_OK;
    }
    switch (frame.kind) {
    case FRAME_OFFER:
        return on_offer(transfer, from, &frame, executed);
    case FRAME_WANT:
        on_want(transfer, from, &frame);
        return ERROR_OK;
    default:
        return on_range(transfer, from, &frame, executed);
    }
}

// ---- Timeouts -----------------------------------------------------------------------------------

// Repeats a range request that has timed out, or abandons the transfer after REPEATS_MAX retries.
static void retry_range(struct transfer *transfer)
{
    struct incoming *incoming = &transfer->incoming;

    if (incoming->repeats++ < REPEATS_MAX) {
        incoming->timeout_ns *= 2;
        request_range(transfer);
        return;
    }
    log_write(LOG_WARNING, "stopped receiving a checkpoint: the peer does not answer",
              "peer=%u slot=%" PRIu64 " bytes=%" PRIu64 " present_bytes=%" PRIu64,
              (unsigned)incoming->from, incoming->file.slot, incoming->file.bytes,
              incoming->offset);
    end_incoming(transfer);
}

enum error transfer_tick(struct transfer *transfer, uint64_t now_ns)
{
    const struct incoming *incoming = &transfer->incoming;

    transfer->now_ns = now_ns;
    if (incoming->part != NULL && now_ns - incoming->asked_ns >= incoming->timeout_ns)
        retry_range(transfer);
    for (size_t i = 0; i < PEERS_MAX; i++) {
        struct outgoing *outgoing = &transfer->outgoing[i];
        if (outgoing->node != 0 && now_ns - outgoing->used_ns >= IDLE_NS)
            forget_outgoing(outgoing);
    }
    return ERROR_OK;
}

bool transfer_receiving(const struct transfer *transfer, uint64_t *received, uint64_t *total)
{
    *received = transfer->incoming.offset;
    *total = transfer->incoming.file.bytes;
    return transfer->incoming.part != NULL;
}

uint64_t transfer_sent_bytes(const struct transfer *transfer)
{
    return transfer->sent_bytes;
}

uint64_t transfer_malformed(const struct transfer *transfer)
{
    return transfer->malformed;
}

void transfer_free(struct transfer *transfer)
{
    if (transfer == NULL)
        return;
    end_incoming(transfer);
    for (size_t i = 0; i < PEERS_MAX; i++)
        forget_outgoing(&transfer->outgoing[i]);
    buffer_deinit(&transfer->frame);
    free(transfer->range);
    free(transfer);
}
