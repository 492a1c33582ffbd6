// SPDX-License-Identifier: Apache-2.0
// A client reads its stream as a shell script would: the first complete line means that it holds
// the lock.
#include "tests/sim/taker.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/resources/place_stream.h"
#include "base/assert.h"
#include "base/memory.h"
#include "storage/state/places.h"
#include "tests/sim/notifier.h"

enum {
    PIECE_BYTES = 4096,
    TIMEOUT_LEAST_MS = 1000,
    TIMEOUT_MOST_MS = 2000,
    LONG_MS = PLACE_WAITING_MS + 1000, // a timeout that applies only once it holds the lock
};

#define READ_NS (200 * MICROSECOND_NS) // mean time between two reads
#define HOLD_NS (50 * MILLISECOND_NS)  // mean time that most clients hold the lock
#define LINE    "/lock"

struct taker {
    struct world *world;
    uint16_t index;
    struct node *node;      // NULL if not connected
    uint64_t connection;    // number of the current connection
    struct request request; // the request that the stream answers
    struct stream *stream;  // NULL until the lock entry exists
    uint64_t token;         // token of the current entry
    uint64_t before;        // token of the previous entry
    size_t held;            // 1 + index of its grant; 0: it does not hold the lock
    uint64_t leave_ns;      // when it disconnects
    bool asleep;
    bool done; // it has held the lock since the faults ended
};

// One grant of the lock to a client.
struct held {
    uint64_t token;
    uint64_t told_ns;
    uint64_t over_ns;  // when its connection ended; 0: never
    uint64_t ended_ns; // when the end of its entry was decided; 0: never
    bool silent;       // the entry expired
    bool stood_still;  // its node was paused after the grant
};

struct takers {
    struct taker *all;
    size_t count;
    struct held *held;
    size_t held_count;
    size_t held_capacity;
    uint64_t streams; // number of streams opened so far
};

static void look_at(struct taker *taker, uint64_t delay_ns)
{
    world_schedule(
        taker->world, delay_ns,
        (struct event){
            .kind = EVENT_TAKE, .node = NOBODY, .a = taker->index, .b = taker->connection});
}

static void later(struct taker *taker, uint64_t mean_ns)
{
    look_at(taker, choose_delay(&taker->world->choices, mean_ns));
}

// ---- Connections --------------------------------------------------------------------------------

static void detach(struct taker *taker)
{
    struct takers *takers = taker->world->takers;

    if (taker->held > 0) {
        struct held *held = &takers->held[taker->held - 1];
        held->over_ns = taker->world->now_ns;
        held->stood_still = taker->node->paused_until_ns > held->told_ns;
    }
    taker->held = 0;
    taker->node = NULL;
    taker->connection++;
    taker->asleep = false;
    if (taker->stream != NULL)
        stream_unref(taker->stream);
    taker->stream = NULL;
    if (!taker->done)
        later(taker, 10 * MILLISECOND_NS);
}

static void resume(void *context)
{
    struct taker *taker = context;

    taker->asleep = false;
    later(taker, READ_NS);
}

static struct node *choose_node(struct world *world)
{
    struct node *node = &world->nodes[choose(&world->choices, (uint32_t)world->swarm.nodes)];

    for (size_t i = 0; i < world->swarm.nodes && world->healing; i++) {
        if ((world->core >> node->index & 1) != 0)
            break;
        node = &world->nodes[(node->index + 1u) % world->swarm.nodes];
    }
    return node;
}

// ---- Entering the queue -------------------------------------------------------------------------

struct entering {
    struct submission submission;
    struct taker *taker;
    uint64_t connection;
    struct place_settings settings;
};

// If the client has disconnected in the meantime, its entry remains until it expires.
static void entered(struct submission *submission, enum error error, struct blob *result)
{
    struct entering *entering = CONTAINER_OF(submission, struct entering, submission);
    struct taker *taker = entering->taker;
    struct result answer = {.error = (uint8_t)error};

    if (error == ERROR_OK)
        ASSERT(result_decode(result->data, result->length, &answer) == ERROR_OK);
    if (entering->connection == taker->connection && answer.error == ERROR_OK) {
        taker->before = taker->token;
        taker->token = entering->settings.token = answer.zxid;
        place_stream_open(&taker->request, &entering->settings);
        taker->stream = taker->request.reply.stream;
        stream_attach(taker->stream, resume, taker);
        later(taker, READ_NS);
    } else if (entering->connection == taker->connection) {
        detach(taker);
    }
    blob_unref(result);
    blob_unref(submission->command);
    free(entering);
}

static struct blob *encode(const struct op *op, uint64_t token)
{
    struct command command = {
        .op_count = 1, .who.kind = WHO_OPEN, .fence_count = token != 0, .fence = {token}};
    struct buffer encoded = {0};

    command_encode_begin(&encoded, &command);
    command_encode_op(&encoded, op);
    struct blob *blob = blob_copy(encoded.data, encoded.length);
    buffer_deinit(&encoded);
    return blob;
}

static void enter(struct taker *taker)
{
    struct world *world = taker->world;
    struct entering *entering = memory_zalloc(sizeof *entering);
    struct place_settings *settings = &entering->settings;
    uint8_t proof[SESSION_PROOF_BYTES] = {0};

    entering->taker = taker;
    entering->connection = taker->connection;
    settings->timeout_ms =
        !world->healing && choose(&world->choices, 8) == 7
            ? LONG_MS
            : (uint32_t)choose_between(&world->choices, TIMEOUT_LEAST_MS, TIMEOUT_MOST_MS);
    settings->give_up_ns = UINT64_MAX;
    settings->binding = (struct session_binding){
        .node = taker->node->id, .boot = 1, .counter = ++world->takers->streams};
    bytes_put_u64(proof, settings->binding.counter);
    struct op op = {.type = OP_ENTER,
                    .kind = ZNODE_EPHEMERAL,
                    .path = LINE,
                    .path_length = sizeof LINE - 1,
                    .session = {.timeout_ms = settings->timeout_ms,
                                .binding = settings->binding,
                                .proof = proof}};
    entering->submission.command = encode(&op, 0);
    entering->submission.complete = entered;
    notifier_submit(taker->node, &entering->submission);
}

static void attach(struct taker *taker)
{
    static const struct route route = {.pattern = "/v1/locks/{path}", .needs = NEEDS_NOTHING};
    struct world *world = taker->world;
    struct node *node = choose_node(world);

    if (!node->up || node->paused_until_ns > world->now_ns) {
        later(taker, 10 * MILLISECOND_NS);
        return;
    }
    taker->node = node;
    taker->request = (struct request){.service = notifier_service(node), .route = &route};
    taker->leave_ns =
        world->now_ns + choose_between(&world->choices, 1, world->healing ? 5 : 15) * SECOND_NS;
    look_at(taker, taker->leave_ns - world->now_ns);
    enter(taker);
}

// ---- Holding ------------------------------------------------------------------------------------

static void told(struct taker *taker)
{
    struct world *world = taker->world;
    struct takers *takers = world->takers;

    if (takers->held_count == takers->held_capacity) {
        takers->held_capacity = takers->held_capacity * 2 + 64;
        takers->held = memory_realloc(takers->held, takers->held_capacity * sizeof *takers->held);
    }
    takers->held[takers->held_count++] =
        (struct held){.token = taker->token, .told_ns = world->now_ns};
    taker->held = takers->held_count;
    world_count(world, COUNT_HELD);
    world_log(world, taker->node, "lock client %u holds %" PRIu64, taker->index, taker->token);
    taker->done = world->healing;
    bool stays = !world->healing && choose(&world->choices, 3) == 2;
    taker->leave_ns =
        world->now_ns + choose_delay(&world->choices, stays ? 2 * SECOND_NS : HOLD_NS);
    look_at(taker, taker->leave_ns - world->now_ns);
}

static void forget(struct submission *submission, enum error error, struct blob *result)
{
    (void)error;
    blob_unref(result);
    blob_unref(submission->command);
    free(submission);
}

// Writes with the current token, or with the previous one, whose entry the client has left.
static void write(struct taker *taker)
{
    struct submission *submission = memory_zalloc(sizeof *submission);
    struct op op = {.type = OP_PUT, .path = "/fenced", .path_length = 7, .version = -1};

    if (taker->token % 8 == 0) // moves the queue's counter close to its end
        op = (struct op){.type = OP_SET,
                         .flags = OP_NUMBERED,
                         .path = LINE,
                         .path_length = sizeof LINE - 1,
                         .version = -1,
                         .next_sequence = PLACE_NUMBER_MAX - 2};
    bool late = taker->before != 0 && choose(&taker->world->choices, 2) == 1;

    submission->command = encode(&op, late ? taker->before : taker->token);
    submission->complete = forget;
    notifier_submit(taker->node, submission);
}

static void take_bytes(struct taker *taker, const char *bytes, size_t length)
{
    for (size_t i = 0; i < length && taker->held == 0; i++) {
        if (bytes[i] == '\n')
            told(taker);
    }
}

static void read_some(struct taker *taker)
{
    char piece[PIECE_BYTES];

    ssize_t length = stream_read(taker->stream, piece, sizeof piece);
    notifier_look(taker->node);
    if (length < 0) {
        detach(taker);
        return;
    }
    take_bytes(taker, piece, (size_t)length);
    if (choose(&taker->world->choices, 8) == 7)
        write(taker);
    if (length == 0 && stream_sleep(taker->stream))
        taker->asleep = true;
    else
        later(taker, READ_NS);
}

// Most clients close their connection, and the others vanish without notice. During healing all
// close it. Otherwise the queue might never advance, because an abandoned entry blocks it for
// almost as long as the others wait.
static void leave(struct taker *taker)
{
    if (taker->stream != NULL && (taker->world->healing || choose(&taker->world->choices, 4) != 3))
        stream_hang_up(taker->stream, true);
    detach(taker);
}

void takers_on_event(struct world *world, struct event *event)
{
    struct taker *taker = &world->takers->all[event->a];

    if (event->b != taker->connection)
        return;
    if (taker->node == NULL)
        attach(taker);
    else if (taker->node->paused_until_ns > world->now_ns)
        look_at(taker, taker->node->paused_until_ns - world->now_ns);
    else if (world->now_ns >= taker->leave_ns ||
             (world->healing && (world->core >> taker->node->index & 1) == 0))
        leave(taker);
    else if (taker->stream != NULL && !taker->asleep)
        read_some(taker);
}

// ---- All lock clients ---------------------------------------------------------------------------

void takers_make(struct world *world)
{
    struct takers *takers = memory_zalloc(sizeof *takers);

    world->takers = takers;
    takers->count = world->swarm.takers;
    takers->all = memory_zalloc((takers->count + 1) * sizeof *takers->all);
    for (uint16_t i = 0; i < takers->count; i++) {
        takers->all[i].world = world;
        takers->all[i].index = i;
        later(&takers->all[i], 20 * MILLISECOND_NS);
    }
}

void takers_free(struct world *world)
{
    for (size_t i = 0; i < world->takers->count; i++)
        ASSERT(world->takers->all[i].node == NULL);
    free(world->takers->all);
    free(world->takers->held);
    free(world->takers);
}

void takers_node_down(struct node *node)
{
    struct takers *takers = node->world->takers;

    for (size_t i = 0; i < takers->count; i++) {
        if (takers->all[i].node == node)
            detach(&takers->all[i]);
    }
}

void takers_heal(struct world *world)
{
    for (size_t i = 0; i < world->takers->count; i++)
        look_at(&world->takers->all[i], MILLISECOND_NS);
}

bool takers_settled(const struct world *world)
{
    for (size_t i = 0; i < world->takers->count; i++) {
        if (!world->takers->all[i].done || world->takers->all[i].node != NULL)
            return false;
    }
    return true;
}

// ---- Checks -------------------------------------------------------------------------------------

void takers_ended(struct world *world, uint64_t session, uint64_t at_ns, bool silent)
{
    struct takers *takers = world->takers;

    for (size_t i = 0; i < takers->held_count; i++) {
        if (takers->held[i].token != session)
            continue;
        takers->held[i].ended_ns = at_ns;
        takers->held[i].silent = silent;
    }
}

static void check_one(struct world *world, const struct held *held)
{
    if (held->ended_ns != 0 && held->told_ns >= held->ended_ns)
        world_fail(world, SIM_CORRECTNESS, "held",
                   "lock entry %" PRIu64 " was granted at %" PRIu64
                   " us, but had ended at %" PRIu64,
                   held->token, held->told_ns / MICROSECOND_NS, held->ended_ns / MICROSECOND_NS);
    if (held->silent && !held->stood_still &&
        (held->over_ns == 0 || held->over_ns > held->ended_ns))
        world_fail(world, SIM_CORRECTNESS, "cut",
                   "lock entry %" PRIu64 " ended at %" PRIu64
                   " us, and its connection only at %" PRIu64,
                   held->token, held->ended_ns / MICROSECOND_NS, held->over_ns / MICROSECOND_NS);
}

void takers_check(struct world *world)
{
    const struct takers *takers = world->takers;

    for (size_t i = 0; i < takers->held_count; i++) {
        const struct held *held = &takers->held[i];
        check_one(world, held);
        if (i == 0)
            continue;
        if (held[-1].token >= held->token)
            world_fail(world, SIM_CORRECTNESS, "order", "token %" PRIu64 " comes after %" PRIu64,
                       held->token, held[-1].token);
        if (held[-1].ended_ns == 0 || held[-1].ended_ns > held->told_ns)
            world_fail(world, SIM_CORRECTNESS, "exclusion",
                       "lock entry %" PRIu64 " was granted at %" PRIu64 " us, while %" PRIu64
                       " existed",
                       held->token, held->told_ns / MICROSECOND_NS, held[-1].token);
    }
}
