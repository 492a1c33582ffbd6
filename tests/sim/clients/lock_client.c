// SPDX-License-Identifier: Apache-2.0
// A client reads its stream as a shell script would: the first complete line means that it holds
// the lock.
#include "tests/sim/clients/lock_client.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/resources/locks/entry_stream.h"
#include "base/assert.h"
#include "base/memory.h"
#include "storage/state/lock_entries.h"
#include "tests/sim/node/notifier.h"

enum {
    PIECE_BYTES = 4096,
    TIMEOUT_LEAST_MS = 1000,
    TIMEOUT_MOST_MS = 2000,
    LASTING_TIMEOUT_MS = 4000,              // with `locks_last`
    LONG_MS = LOCK_ENTRY_WAITING_MS + 1000, // applies in full only to a holder of the lock
};

#define READ_NS   (200 * MICROSECOND_NS) // mean time between two reads
#define HOLD_NS   (50 * MILLISECOND_NS)  // mean time that most clients hold the lock
#define LOCK_PATH "/lock"

struct lock_client {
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
    uint64_t granted_ns;
    uint64_t over_ns;  // when its connection ended; 0: never
    uint64_t ended_ns; // when the end of its entry was decided; 0: never
    bool silent;       // the entry expired
    bool was_paused;   // its node was paused after the grant
};

struct lock_clients {
    struct lock_client *all;
    size_t count;
    struct held *held;
    size_t held_count;
    size_t held_capacity;
    uint64_t streams; // number of streams opened so far
};

static void schedule_in(struct lock_client *lock_client, uint64_t delay_ns)
{
    world_schedule(lock_client->world, delay_ns,
                   (struct event){.kind = EVENT_TAKE,
                                  .node = NODE_NONE,
                                  .a = lock_client->index,
                                  .b = lock_client->connection});
}

static void later(struct lock_client *lock_client, uint64_t mean_ns)
{
    schedule_in(lock_client, choose_delay(&lock_client->world->choices, mean_ns));
}

// ---- Connections --------------------------------------------------------------------------------

static void detach(struct lock_client *lock_client)
{
    struct lock_clients *lock_clients = lock_client->world->lock_clients;

    if (lock_client->held > 0) {
        struct held *held = &lock_clients->held[lock_client->held - 1];
        held->over_ns = lock_client->world->now_ns;
        held->was_paused = lock_client->node->paused_until_ns > held->granted_ns;
    }
    lock_client->held = 0;
    lock_client->node = NULL;
    lock_client->connection++;
    lock_client->asleep = false;
    if (lock_client->stream != NULL)
        stream_free(lock_client->stream);
    lock_client->stream = NULL;
    if (!lock_client->done)
        later(lock_client, 10 * MILLISECOND_NS);
}

static void resume(void *context)
{
    struct lock_client *lock_client = context;

    lock_client->asleep = false;
    later(lock_client, READ_NS);
}

// With `locks_last`, the first client holds the lock at the node behind the narrow link.
static struct node *choose_node(const struct lock_client *lock_client)
{
    struct world *world = lock_client->world;
    uint32_t last = (uint32_t)world->swarm.nodes - 1;

    if (world->swarm.locks_last)
        return &world->nodes[lock_client->index == 0 && lock_client->token == 0
                                 ? last
                                 : choose(&world->choices, last)];
    struct node *node = &world->nodes[choose(&world->choices, (uint32_t)world->swarm.nodes)];

    for (size_t i = 0; i < world->swarm.nodes && world->healing; i++) {
        if ((world->healed_nodes >> node->index & 1) != 0)
            break;
        node = &world->nodes[(node->index + 1u) % world->swarm.nodes];
    }
    return node;
}

// ---- Entering the queue -------------------------------------------------------------------------

struct entering {
    struct submission submission;
    struct lock_client *lock_client;
    uint64_t connection;
    struct entry_settings settings;
};

// If the client has disconnected in the meantime, its entry remains until it expires.
static void entered(struct submission *submission, enum error error, struct blob *result)
{
    struct entering *entering = CONTAINER_OF(submission, struct entering, submission);
    struct lock_client *lock_client = entering->lock_client;
    struct result answer = {.error = (uint8_t)error};

    if (error == ERROR_OK)
        ASSERT(result_decode(result->data, result->length, &answer) == ERROR_OK);
    if (entering->connection == lock_client->connection && answer.error == ERROR_OK) {
        lock_client->before = lock_client->token;
        lock_client->token = entering->settings.token = answer.zxid;
        entry_stream_open(&lock_client->request, &entering->settings);
        lock_client->stream = lock_client->request.reply.stream;
        stream_attach(lock_client->stream, resume, lock_client);
        later(lock_client, READ_NS);
    } else if (entering->connection == lock_client->connection) {
        detach(lock_client);
    }
    blob_unref(result);
    blob_unref(submission->command);
    free(entering);
}

static struct blob *encode(const struct op *op, uint64_t token)
{
    struct command command = {.op_count = 1,
                              .requester.kind = REQUESTER_OPEN,
                              .fence_count = token != 0,
                              .fence = {token}};
    struct buffer encoded = {0};

    command_encode_begin(&encoded, &command);
    command_encode_op(&encoded, op);
    struct blob *blob = blob_copy(encoded.data, encoded.length);
    buffer_deinit(&encoded);
    return blob;
}

static void enter(struct lock_client *lock_client)
{
    struct world *world = lock_client->world;
    struct entering *entering = memory_zalloc(sizeof *entering);
    struct entry_settings *settings = &entering->settings;
    uint8_t proof[SESSION_PROOF_BYTES] = {0};

    entering->lock_client = lock_client;
    entering->connection = lock_client->connection;
    settings->timeout_ms =
        !world->healing && choose(&world->choices, 8) == 7
            ? LONG_MS
            : (uint32_t)choose_between(&world->choices, TIMEOUT_LEAST_MS, TIMEOUT_MOST_MS);
    if (world->swarm.locks_last)
        settings->timeout_ms = LASTING_TIMEOUT_MS;
    settings->give_up_ns = UINT64_MAX;
    settings->binding = (struct session_binding){
        .node = lock_client->node->id, .boot = 1, .counter = ++world->lock_clients->streams};
    bytes_put_u64(proof, settings->binding.counter);
    struct op op = {.type = OP_ENTER,
                    .kind = ZNODE_EPHEMERAL,
                    .path = LOCK_PATH,
                    .path_length = sizeof LOCK_PATH - 1,
                    .session = {.timeout_ms = settings->timeout_ms,
                                .binding = settings->binding,
                                .proof = proof}};
    entering->submission.command = encode(&op, 0);
    entering->submission.complete = entered;
    notifier_submit(lock_client->node, &entering->submission);
}

static void attach(struct lock_client *lock_client)
{
    static const struct route route = {.pattern = "/v1/locks/{path}", .needs = NEEDS_NOTHING};
    static const struct client_address plain = {0};
    struct world *world = lock_client->world;
    struct node *node = choose_node(lock_client);

    if (!node->up || node->paused_until_ns > world->now_ns) {
        later(lock_client, 10 * MILLISECOND_NS);
        return;
    }
    lock_client->node = node;
    lock_client->request = (struct request){.service = notifier_service(node),
                                            .carrier = &notifier_carrier,
                                            .client = &plain,
                                            .route = &route};
    lock_client->leave_ns =
        world->now_ns + choose_between(&world->choices, 1, world->healing ? 5 : 15) * SECOND_NS;
    schedule_in(lock_client, lock_client->leave_ns - world->now_ns);
    enter(lock_client);
}

// ---- Holding ------------------------------------------------------------------------------------

static void on_granted(struct lock_client *lock_client)
{
    struct world *world = lock_client->world;
    struct lock_clients *lock_clients = world->lock_clients;

    if (lock_clients->held_count == lock_clients->held_capacity) {
        lock_clients->held_capacity = lock_clients->held_capacity * 2 + 64;
        lock_clients->held = memory_realloc(lock_clients->held, lock_clients->held_capacity *
                                                                    sizeof *lock_clients->held);
    }
    lock_clients->held[lock_clients->held_count++] =
        (struct held){.token = lock_client->token, .granted_ns = world->now_ns};
    lock_client->held = lock_clients->held_count;
    world_count(world, COUNT_HELD);
    world_log(world, lock_client->node, "lock client %u holds %" PRIu64, lock_client->index,
              lock_client->token);
    lock_client->done = world->healing;
    bool stays = !world->healing && choose(&world->choices, 3) == 2;
    lock_client->leave_ns =
        world->now_ns + choose_delay(&world->choices, stays ? 2 * SECOND_NS : HOLD_NS);
    if (world->swarm.locks_last && !world->healing)
        lock_client->leave_ns = world->swarm.faults_ns;
    schedule_in(lock_client, lock_client->leave_ns - world->now_ns);
}

static void forget(struct submission *submission, enum error error, struct blob *result)
{
    (void)error;
    blob_unref(result);
    blob_unref(submission->command);
    free(submission);
}

// Writes with the current token, or with the previous one, whose entry the client has left.
static void write(struct lock_client *lock_client)
{
    struct submission *submission = memory_zalloc(sizeof *submission);
    struct op op = {.type = OP_PUT, .path = "/fenced", .path_length = 7, .version = -1};

    if (lock_client->token % 8 == 0) // moves the queue's counter close to its end
        op = (struct op){.type = OP_SET,
                         .flags = OP_NUMBERED,
                         .path = LOCK_PATH,
                         .path_length = sizeof LOCK_PATH - 1,
                         .version = -1,
                         .next_sequence = LOCK_ENTRY_NUMBER_MAX - 2};
    bool late = lock_client->before != 0 && choose(&lock_client->world->choices, 2) == 1;

    submission->command = encode(&op, late ? lock_client->before : lock_client->token);
    submission->complete = forget;
    notifier_submit(lock_client->node, submission);
}

static void take_bytes(struct lock_client *lock_client, const char *bytes, size_t length)
{
    for (size_t i = 0; i < length && lock_client->held == 0; i++) {
        if (bytes[i] == '\n')
            on_granted(lock_client);
    }
}

static void read_some(struct lock_client *lock_client)
{
    char piece[PIECE_BYTES];

    ssize_t length = stream_read(lock_client->stream, piece, sizeof piece);
    notifier_wake(lock_client->node);
    if (length < 0) {
        if (lock_client->held > 0 && lock_client->world->swarm.locks_last)
            world_fail(lock_client->world, SIM_CORRECTNESS, "holds",
                       "node %u has cut the holder of %" PRIu64 ", although nothing has failed",
                       lock_client->node->id, lock_client->token);
        detach(lock_client);
        return;
    }
    take_bytes(lock_client, piece, (size_t)length);
    if (choose(&lock_client->world->choices, 8) == 7)
        write(lock_client);
    if (length == 0 && stream_sleep(lock_client->stream))
        lock_client->asleep = true;
    else
        later(lock_client, READ_NS);
}

// Most clients close their connection, and the others vanish without notice. During healing all
// close it. Otherwise the queue might never advance, because an abandoned entry blocks it for
// almost as long as the others wait.
static void leave(struct lock_client *lock_client)
{
    if (lock_client->stream != NULL &&
        (lock_client->world->healing || choose(&lock_client->world->choices, 4) != 3))
        stream_hang_up(lock_client->stream, true);
    detach(lock_client);
}

void lock_clients_on_event(struct world *world, struct event *event)
{
    struct lock_client *lock_client = &world->lock_clients->all[event->a];

    if (event->b != lock_client->connection)
        return;
    if (lock_client->node == NULL)
        attach(lock_client);
    else if (lock_client->node->paused_until_ns > world->now_ns)
        schedule_in(lock_client, lock_client->node->paused_until_ns - world->now_ns);
    else if (world->now_ns >= lock_client->leave_ns ||
             (world->healing && (world->healed_nodes >> lock_client->node->index & 1) == 0))
        leave(lock_client);
    else if (lock_client->stream != NULL && !lock_client->asleep)
        read_some(lock_client);
}

// ---- All lock clients ---------------------------------------------------------------------------

void lock_clients_make(struct world *world)
{
    struct lock_clients *lock_clients = memory_zalloc(sizeof *lock_clients);

    world->lock_clients = lock_clients;
    lock_clients->count = world->swarm.lock_clients;
    lock_clients->all = memory_zalloc((lock_clients->count + 1) * sizeof *lock_clients->all);
    for (uint16_t i = 0; i < lock_clients->count; i++) {
        lock_clients->all[i].world = world;
        lock_clients->all[i].index = i;
        if (world->swarm.locks_last)
            schedule_in(&lock_clients->all[i], world->swarm.large_from_ns - (i == 0) * SECOND_NS);
        else
            later(&lock_clients->all[i], 20 * MILLISECOND_NS);
    }
}

void lock_clients_free(struct world *world)
{
    for (size_t i = 0; i < world->lock_clients->count; i++)
        ASSERT(world->lock_clients->all[i].node == NULL);
    free(world->lock_clients->all);
    free(world->lock_clients->held);
    free(world->lock_clients);
}

void lock_clients_node_down(struct node *node)
{
    struct lock_clients *lock_clients = node->world->lock_clients;

    for (size_t i = 0; i < lock_clients->count; i++) {
        if (lock_clients->all[i].node == node)
            detach(&lock_clients->all[i]);
    }
}

void lock_clients_heal(struct world *world)
{
    for (size_t i = 0; i < world->lock_clients->count; i++)
        schedule_in(&world->lock_clients->all[i], MILLISECOND_NS);
}

bool lock_clients_settled(const struct world *world)
{
    for (size_t i = 0; i < world->lock_clients->count; i++) {
        if (!world->lock_clients->all[i].done || world->lock_clients->all[i].node != NULL)
            return false;
    }
    return true;
}

// ---- Checks -------------------------------------------------------------------------------------

void lock_clients_ended(struct world *world, uint64_t session, uint64_t at_ns, bool silent)
{
    struct lock_clients *lock_clients = world->lock_clients;

    for (size_t i = 0; i < lock_clients->held_count; i++) {
        if (lock_clients->held[i].token != session)
            continue;
        lock_clients->held[i].ended_ns = at_ns;
        lock_clients->held[i].silent = silent;
    }
}

static void check_one(struct world *world, const struct held *held)
{
    if (held->ended_ns != 0 && held->granted_ns >= held->ended_ns)
        world_fail(world, SIM_CORRECTNESS, "held",
                   "lock entry %" PRIu64 " was granted at %" PRIu64
                   " us, but had ended at %" PRIu64,
                   held->token, held->granted_ns / MICROSECOND_NS, held->ended_ns / MICROSECOND_NS);
    if (held->silent && !held->was_paused && (held->over_ns == 0 || held->over_ns > held->ended_ns))
        world_fail(world, SIM_CORRECTNESS, "cut",
                   "lock entry %" PRIu64 " ended at %" PRIu64
                   " us, and its connection only at %" PRIu64,
                   held->token, held->ended_ns / MICROSECOND_NS, held->over_ns / MICROSECOND_NS);
}

void lock_clients_check(struct world *world)
{
    const struct lock_clients *lock_clients = world->lock_clients;

    for (size_t i = 0; i < lock_clients->held_count; i++) {
        const struct held *held = &lock_clients->held[i];
        check_one(world, held);
        if (i == 0)
            continue;
        if (held[-1].token >= held->token)
            world_fail(world, SIM_CORRECTNESS, "order", "token %" PRIu64 " comes after %" PRIu64,
                       held->token, held[-1].token);
        if (held[-1].ended_ns == 0 || held[-1].ended_ns > held->granted_ns)
            world_fail(world, SIM_CORRECTNESS, "exclusion",
                       "lock entry %" PRIu64 " was granted at %" PRIu64 " us, while %" PRIu64
                       " existed",
                       held->token, held->granted_ns / MICROSECOND_NS, held[-1].token);
    }
}
