// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/client/client.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/random.h"
#include "cli/client/curl_line.h"
#include "cli/client/fence.h"
#include "cli/text/json.h"

enum {
    CONNECT_MS = 1000, // connect timeout while other nodes remain
    HOLD_S = 2,        // how long a node without a leader may hold a request, if others remain
    HOLD_MAX_S = 60,
    SLACK_MS = 1000,     // added to that time to get the reply timeout
    SHORT_MIN_MS = 1000, // limits for an attempt of client_hasten
    SHORT_MAX_MS = 10000,
    FENCE_MAX = 512,
    PAUSE_MS = 100,       // between two rounds over all nodes
    LONG_WAIT_MS = 10000, // after this time, LONG_PAUSE_MS applies
    LONG_PAUSE_MS = 1000,
    LIMITED_PAUSE_MS = 250, // after a 429 without Retry-After
    LIMITED_PAUSE_MAX_MS = 30000,
    CHECK_INTERVAL_MS = 20, // interval for checking `stop` during a pause
};

void client_init(struct client *client, const struct settings *settings,
                 const struct client_options *options)
{
    *client = (struct client){
        .settings = settings, .options = *options, .exchange = exchange_new(settings)};
}

void client_deinit(struct client *client)
{
    exchange_free(client->exchange);
    client->exchange = NULL;
    explicit_bzero(client->token, sizeof client->token);
}

static unsigned node_after(const struct client *client, unsigned node)
{
    unsigned stride = client->options.stride != 0 ? client->options.stride : 1;

    return (node + stride) % client->settings->node_count;
}

void client_next_node(struct client *client)
{
    client->at = node_after(client, client->at);
}

static unsigned common_divisor(unsigned a, unsigned b)
{
    return b == 0 ? a : common_divisor(b, a % b);
}

// Only a stride that has no divisor in common with the number of nodes reaches them all.
void client_spread(struct client *client)
{
    unsigned count = client->settings->node_count;

    do
        client->options.stride = 1 + (unsigned)(random_u64() % count);
    while (common_divisor(client->options.stride, count) != 1);
}

static unsigned at_most(uint64_t value, unsigned most)
{
    return value < most ? (unsigned)value : most;
}

void client_hasten(const struct client *client, struct request *request)
{
    unsigned part_ms = at_most(client->options.wait_ms / 10, SHORT_MAX_MS);

    request->short_ms = part_ms > SHORT_MIN_MS ? part_ms : SHORT_MIN_MS;
    request->haste_ms = client->is_direct ? 0 : 6 * part_ms;
}

void client_plan_renewal(struct client *client, const struct request *request, unsigned timeout_ms)
{
    client->options.show_requests = false;
    client->options.retry_connect = true;
    client->options.wait_ms = request->patient ? timeout_ms : timeout_ms / 3;
    client->options.node_ms = request->patient ? 0 : timeout_ms / 6;
}

bool request_changes(const struct request *request)
{
    return strcmp(request->method, "GET") != 0 && strcmp(request->method, "HEAD") != 0;
}

static bool begins(const struct request *request, const char *start)
{
    return strncmp(request->target, start, strlen(start)) == 0;
}

static bool is_about_access(const struct request *request)
{
    return begins(request, "/v1/users") || begins(request, "/v1/tokens");
}

// Returns whether the request gets an Idempotency-Key. Sessions, logins and new users and tokens
// get none: some of their replies contain a secret, which the service would have to store. They are
// simply repeated.
static bool takes_key(const struct request *request)
{
    if (is_about_access(request))
        return strcmp(request->method, "DELETE") == 0;
    return request_changes(request) && !begins(request, "/v1/sessions") &&
           !begins(request, "/v1/login");
}

static bool problem_has(const struct reply *reply, const char *member, const char *value)
{
    struct json_object *problem =
        reply->status >= 400 ? json_read(reply->body.data, reply->body.length) : NULL;
    bool has = strcmp(json_text(problem, member), value) == 0;

    json_object_put(problem);
    return has;
}

// ---- One attempt --------------------------------------------------------------------------------

static const char about_cluster[] = "/v1/cluster"; // marks the request for the cluster's id

static void copy_cluster_id(const struct reply *reply, char id[CLUSTER_ID_MAX])
{
    struct json_object *cluster = json_read(reply->body.data, reply->body.length);

    snprintf(id, CLUSTER_ID_MAX, "%s", json_text(cluster, "cluster_id"));
    json_object_put(cluster);
}

// A node with an empty data directory reports an id of zeros until it has joined. That counts as no
// reply, because writes under a lock carry its token only if the ids match.
static void require_cluster_id(struct reply *reply)
{
    char id[CLUSTER_ID_MAX];

    copy_cluster_id(reply, id);
    if (id[strspn(id, "0")] != '\0')
        return;
    reply->status = 0;
    snprintf(reply->trouble, sizeof reply->trouble, "it is not in a cluster yet");
}

// A node says `no-node` of a missing znode. With `not-found` it has been asked for another target,
// which must not pass for "the znode does not exist".
static void require_route(const struct request *request, struct reply *reply)
{
    if (!begins(request, "/v1/znodes/") || !problem_has(reply, "type", "/problems/not-found"))
        return;
    buffer_clear(&reply->body);
    reply->status = 0;
    reply->foreign = 404;
    reply->misconfigured = true;
    snprintf(reply->trouble, sizeof reply->trouble,
             "the node knows no such route, so the path before /v1 may be wrong");
}

static bool is_stopped(const struct client *client)
{
    return client->options.stop != NULL && atomic_load(client->options.stop);
}

static bool is_short(const struct client *client, const struct request *request)
{
    return request->short_ms != 0 && client->settings->node_count == 1 &&
           clock_monotonic_ns() + request->short_ms * NS_PER_MS <= client->haste_ns;
}

// The last node of a round gets all the time that is left. If another node has answered in this
// round, it gets that only once it has accepted the connection. If another node is full, it gets
// half, because that node may soon have room. A cluster that is only slow needs the long attempt.
enum others { OTHERS_LEFT, OTHERS_FULL, OTHERS_ANSWERED, OTHERS_NONE };

// The only address may be a balancer, which chooses a node for each connection, even one whose
// machine is lost. So an attempt leaves time for more, unless little is left. Each gets more than
// the last, because the request or the TLS handshake may be slow. TCP needs no work of the node, so
// its limit grows more slowly. A change without a key must not be repeated without need.
static void limit_at_only_address(const struct client *client, const struct request *request,
                                  uint64_t left_ms, struct attempt *attempt)
{
    uint64_t used_ms = client->options.wait_ms - left_ms;
    unsigned hold_s = at_most(1 + used_ms / 2000, attempt->hold_s);
    unsigned limit_ms = hold_s * 1000 + SLACK_MS;

    attempt->tcp_ms = CONNECT_MS * (unsigned)(1 + used_ms / 4000);
    if (request->patient || (request_changes(request) && attempt->key == NULL) ||
        left_ms < 2 * (uint64_t)limit_ms)
        return;
    attempt->hold_s = hold_s;
    attempt->connect_ms = at_most(attempt->connect_ms, limit_ms);
}

static void attempt_node(struct client *client, const struct request *request, unsigned node,
                         enum others others, uint64_t left_ms, struct reply *reply)
{
    bool others_left = others == OTHERS_LEFT;
    struct attempt attempt = {.node = client->settings->nodes[node],
                              .stop = client->options.stop,
                              .reused_ms = client->options.node_ms,
                              .token = client->token,
                              .key = client->key[0] != '\0' ? client->key : NULL};
    bool misconfigured = reply->misconfigured;
    char reason[TROUBLE_MAX];

    snprintf(reason, sizeof reason, "%s", reply->trouble);
    attempt.connect_ms = at_most(left_ms + 1, others != OTHERS_NONE ? CONNECT_MS : UINT32_MAX);
    if (others == OTHERS_FULL)
        left_ms /= 2;
    attempt.hold_s = at_most((left_ms + 999) / 1000, others_left ? HOLD_S : HOLD_MAX_S);
    if (client->settings->node_count == 1 && !others_left)
        limit_at_only_address(client, request, left_ms, &attempt);
    if (request->before_attempt != NULL) { // its caller takes a longer wait for silence
        attempt.hold_s = at_most(attempt.hold_s, 1);
        request->before_attempt(request->context);
        if (is_stopped(client))
            return;
    }
    attempt.silence_ms = attempt.hold_s * 1000 + SLACK_MS;
    if (others_left && client->options.node_ms != 0) {
        attempt.connect_ms = at_most(attempt.connect_ms, client->options.node_ms);
        attempt.silence_ms = at_most(attempt.silence_ms, client->options.node_ms);
    }
    if (is_short(client, request)) {
        attempt.connect_ms = attempt.silence_ms = request->short_ms;
        // Silence is checked only about once a second, but a stream can have no other limit.
        attempt.most_ms = request->sink == NULL ? request->short_ms : 0;
    }
    exchange_run(client->exchange, request, &attempt, reply);
    if (request->target == about_cluster && reply->status == 200) {
        client->is_direct = !reply->proxied;
        require_cluster_id(reply);
    }
    require_route(request, reply);
    // The last attempt may have too little time to find the cause, so report the previous cause.
    // This has no reliable test: it depends on how many milliseconds are left for that attempt.
    bool hurried = attempt.connect_ms < CONNECT_MS && client->settings->node_count == 1;
    if (hurried && reply->status == 0 && !reply->arrived && reason[0] != '\0') {
        snprintf(reply->trouble, sizeof reply->trouble, "%s", reason);
        reply->misconfigured = misconfigured;
    }
}

static void show(const struct client *client, const struct request *request, unsigned node)
{
    if (client->options.show_requests)
        curl_line_print(client->settings, client->exchange, client->settings->nodes[node], request,
                        stderr);
}

static bool is_done(const struct reply *reply)
{
    return reply->status >= 200 && reply->status < 300 && reply->whole;
}

// ---- Tokens and limits --------------------------------------------------------------------------

// Sleeps for `ms`. Returns false if the client was stopped.
static bool pause_for(const struct client *client, unsigned ms)
{
    const struct timespec look = {.tv_nsec = CHECK_INTERVAL_MS * (long)NS_PER_MS};
    uint64_t until_ns = clock_monotonic_ns() + ms * NS_PER_MS;

    while (!is_stopped(client) && clock_monotonic_ns() < until_ns)
        nanosleep(&look, NULL);
    return !is_stopped(client);
}

// Pauses after a 429. Returns false immediately if no time would be left for another attempt. The
// jitter spreads out clients that were refused together.
static bool wait_out_limit(const struct client *client, const struct reply *reply,
                           uint64_t until_ns)
{
    uint64_t asked_ms =
        reply->retry_after_s != 0 ? reply->retry_after_s * 1000ull : LIMITED_PAUSE_MS;
    unsigned ms = at_most(asked_ms, at_most(client->options.wait_ms / 4, LIMITED_PAUSE_MAX_MS));

    ms += (unsigned)(random_u64() % (ms / 2 + 1));
    return clock_monotonic_ns() + (ms + PAUSE_MS) * NS_PER_MS < until_ns && pause_for(client, ms);
}

// Copies the source's newest token. Returns whether it differs from the previous one.
static bool take_token(struct client *client)
{
    char newest[SECRET_MAX_BYTES] = "";

    if (client->settings->source != NULL)
        token_source_copy(client->settings->source, newest);
    bool differs = strcmp(newest, client->token) != 0;
    memcpy(client->token, newest, sizeof newest);
    explicit_bzero(newest, sizeof newest);
    return differs;
}

// Whether the request renews or removes an entry of a lock or group.
static bool names_entry(const struct request *request)
{
    return (begins(request, "/v1/locks/") || begins(request, "/v1/groups/")) &&
           strcmp(request->method, "POST") != 0;
}

// Returns whether retries must keep the current token. Idempotency-Keys are per user, and a new
// token may belong to another user, so a change in doubt could be applied twice. Requests for a
// lock or group entry are exempt. So is the entry's stream, whose reader detects a second entry.
static bool keeps_token(const struct client *client, const struct request *request)
{
    bool is_stream = request->key != NULL && request->sink != NULL;

    return client->in_doubt && takes_key(request) && !is_stream && !names_entry(request);
}

// Rereads the token after a 401. Returns whether the new one differs from the refused one.
static bool renew_token(struct client *client, const struct request *request, uint64_t until_ns)
{
    struct token_source *source = client->settings->source;
    uint64_t refused_ns = clock_monotonic_ns();

    if (source == NULL || keeps_token(client, request))
        return false;
    while (!take_token(client)) { // another thread may have renewed it
        if (token_source_renew(source, refused_ns) || clock_monotonic_ns() >= until_ns ||
            !pause_for(client, CHECK_INTERVAL_MS))
            return take_token(client);
    }
    return true;
}

bool client_send_to(struct client *client, unsigned node, const struct request *request,
                    struct reply *reply)
{
    uint64_t until_ns = clock_monotonic_ns() + client->options.wait_ms * NS_PER_MS;

    client->key[0] = '\0';
    take_token(client);
    show(client, request, node);
    do
        attempt_node(client, request, node, OTHERS_LEFT, client->options.wait_ms, reply);
    while (reply->status == 429 && wait_out_limit(client, reply, until_ns));
    return is_done(reply);
}

// ---- Until the outcome is known -----------------------------------------------------------------

// Returns whether this reply settles a change whose earlier attempt is in doubt. It does if the
// node has looked for the Idempotency-Key, as before a 2xx, 404, 409 or 412, and before the 422 of
// a delete that is too large. Other refusals may come from a proxy, or from a node with other
// limits, or from one that has not seen a switch of the format yet.
static bool is_stored_outcome(const struct request *request, const struct reply *reply)
{
    long status = reply->status;

    if (status < 300)
        return true;
    struct json_object *problem = json_read(reply->body.data, reply->body.length);
    const char *slug = strrchr(json_text(problem, "type"), '/');
    bool executed = slug != NULL && strcmp(slug, "/upgrade-unfinished") != 0;
    json_object_put(problem);
    return executed && (status == 404 || status == 409 || status == 412 ||
                        (status == 422 && strcmp(request->method, "DELETE") == 0));
}

static bool is_unavailable(const struct reply *reply)
{
    return reply->status == 0 || reply->status == 503 || reply->status == 504;
}

// Returns whether the reply is the outcome. A 507 concerns the disk of one node, so another node
// may accept the write.
static bool is_settled(const struct client *client, const struct request *request,
                       const struct reply *reply)
{
    if (reply->delivered)
        return true;
    if (is_unavailable(reply) || reply->status == 507)
        return false;
    return !client->in_doubt || is_stored_outcome(request, reply);
}

// A node's refusal speaks of one attempt, and a proxy may have made an earlier one. Only a node
// that sees the proxy reports the outcome as unknown.
static void note_doubt(struct client *client, const struct request *request,
                       const struct reply *reply)
{
    long status = reply->status;
    bool silent = reply->status == 0 && reply->arrived;
    bool perhaps_repeated = (reply->proxied || reply->foreign != 0) &&
                            (status == 429 || status == 503 || status == 507);

    if (request_changes(request) &&
        (reply->resent || silent || perhaps_repeated || problem_has(reply, "outcome", "unknown")))
        client->in_doubt = true;
}

enum round {
    ROUND_SETTLED,     // the reply is the outcome
    ROUND_OPEN,        // no node has reported an outcome
    ROUND_UNREACHABLE, // no node accepted a connection, or other servers answered in their place
    ROUND_FULL,        // all nodes have replied with 507
    ROUND_LIMITED,     // the reply is a 429
    ROUND_NO_TOKEN,    // the reply is a 401
};

static void move_reply(struct reply *to, struct reply *from)
{
    reply_deinit(to);
    *to = *from;
    *from = (struct reply){0};
}

// Failures that say more than a later attempt at a node that is down.
struct causes {
    struct reply no_space;     // a 507
    struct reply unready;      // a 503 shortly before the deadline
    const char *misconfigured; // a node whose URL or certificate is wrong; NULL: none
    char trouble[TROUBLE_MAX]; // what is wrong with it
};

// A node's newer reply replaces its older one.
static void note_cause(struct causes *causes, const struct reply *reply)
{
    if (reply->status != 0 && reply->node == causes->no_space.node)
        causes->no_space.status = 0;
    if (reply->misconfigured) {
        causes->misconfigured = reply->node;
        memcpy(causes->trouble, reply->trouble, TROUBLE_MAX);
    } else if (reply->arrived && reply->node == causes->misconfigured) {
        causes->misconfigured = NULL;
    }
}

// A misconfigured node changes only the message, because the others may still come back.
static void take_cause(struct causes *causes, struct reply *reply)
{
    if (causes->no_space.status != 0 && is_unavailable(reply)) {
        move_reply(reply, &causes->no_space);
    } else if (causes->misconfigured != NULL && reply->status == 0 && !reply->arrived) {
        reply->node = causes->misconfigured;
        memcpy(reply->trouble, causes->trouble, TROUBLE_MAX);
    } else if (causes->unready.status != 0 && reply->status == 0 && !reply->arrived) {
        move_reply(reply, &causes->unready);
    }
    reply_deinit(&causes->no_space);
    reply_deinit(&causes->unready);
}

// Tries each node at most once. The last refusal by a proxy moves to `refusal`, because the next
// URL may lead to a node. A 507 moves to `causes` before the next attempt would replace it.
static enum round ask_nodes(struct client *client, const struct request *request, uint64_t until_ns,
                            struct reply *reply, struct reply *refusal, struct causes *causes)
{
    unsigned count = client->settings->node_count, first = client->at;
    enum round round = ROUND_UNREACHABLE;
    enum others before_last = OTHERS_NONE;
    bool full = true;

    for (unsigned i = 0; i < count; i++) {
        uint64_t now = clock_monotonic_ns();
        client->at = i == 0 ? first : node_after(client, client->at);
        if (reply->status == 507)
            move_reply(&causes->no_space, reply);
        else if (reply->status == 503 && now + CONNECT_MS * NS_PER_MS > until_ns)
            move_reply(&causes->unready, reply); // the deadline may cut the next attempt short
        enum others others = i + 1 < count ? OTHERS_LEFT : before_last;
        attempt_node(client, request, client->at, request->patient ? OTHERS_NONE : others,
                     now < until_ns ? (until_ns - now) / NS_PER_MS : 0, reply);
        note_cause(causes, reply);
        if (reply->status == 507)
            before_last = OTHERS_FULL;
        else if (reply->status != 0 && reply->foreign == 0 && before_last == OTHERS_NONE)
            before_last = OTHERS_ANSWERED;
        bool other_server = reply->foreign != 0 && reply->foreign < 500;
        if (reply->status != 0 || (reply->arrived && !other_server) ||
            exchange_awaits_name(client->exchange))
            round = ROUND_OPEN;
        full &= reply->status == 507;
        note_doubt(client, request, reply);
        if (reply->status == 429)
            return ROUND_LIMITED;
        if (reply->foreign != 0 && reply->status != 0) {
            move_reply(refusal, reply);
        } else if (reply->status == 401) {
            return ROUND_NO_TOKEN;
        } else if (is_settled(client, request, reply)) {
            return ROUND_SETTLED;
        }
        if (clock_monotonic_ns() >= until_ns || is_stopped(client)) {
            client_next_node(client); // this node may hang on the next request too
            return round;
        }
    }
    client->at = first;
    return full ? ROUND_FULL : round;
}

// A proxy's refusal is the result of a round in which no node has given one.
static enum round ask_round(struct client *client, const struct request *request, uint64_t until_ns,
                            struct reply *reply, struct causes *causes)
{
    struct reply refusal = {0};

    enum round round = ask_nodes(client, request, until_ns, reply, &refusal, causes);
    if (round != ROUND_OPEN || refusal.status == 0) {
        reply_deinit(&refusal);
        return round;
    }
    move_reply(reply, &refusal);
    if (reply->status == 401)
        return ROUND_NO_TOKEN;
    return client->in_doubt ? ROUND_OPEN : ROUND_SETTLED;
}

// Pauses before the next round. Returns false if there is to be no further round.
static bool wait_for_round(struct client *client, enum round round, const struct reply *reply,
                           uint64_t began_ns, uint64_t round_ns)
{
    uint64_t now = clock_monotonic_ns(), until_ns = began_ns + client->options.wait_ms * NS_PER_MS;

    if (round == ROUND_FULL)
        return false;
    if (reply->timed_out && client->settings->node_count == 1) // see limit_at_only_address
        return now < until_ns && !is_stopped(client);
    if (round == ROUND_LIMITED || round == ROUND_NO_TOKEN)
        client_next_node(client); // each node has its own limits
    bool hopeless =
        client->options.agent && reply->misconfigured && client->settings->node_count == 1;
    if (!client->in_doubt && (client->in_outage || hopeless || round == ROUND_NO_TOKEN))
        return false;
    if (round == ROUND_LIMITED)
        return wait_out_limit(client, reply, until_ns);
    if (now >= until_ns || (round == ROUND_UNREACHABLE && !client->options.retry_connect))
        return false;
    if (round_ns < client->haste_ns && now - round_ns >= PAUSE_MS * NS_PER_MS)
        return !is_stopped(client); // the short attempt was pause enough
    return pause_for(client, now - began_ns < LONG_WAIT_MS * NS_PER_MS ? PAUSE_MS : LONG_PAUSE_MS);
}

static bool send_until_known(struct client *client, const struct request *request,
                             struct reply *reply)
{
    uint64_t began_ns = clock_monotonic_ns(),
             until_ns = began_ns + client->options.wait_ms * NS_PER_MS;
    uint64_t round_ns = began_ns;
    struct causes causes = {0};
    bool renewed = false;
    enum round round;

    client->haste_ns = began_ns + request->haste_ms * NS_PER_MS;
    client->in_doubt = false;
    client->key[0] = '\0';
    if (request->key != NULL)
        snprintf(client->key, KEY_MAX, "%s", request->key);
    else if (takes_key(request))
        snprintf(client->key, KEY_MAX, "%016" PRIx64 "%016" PRIx64, random_u64(), random_u64());
    take_token(client);
    show(client, request, client->at);
    reply->status = 0; // it may be the reply to an earlier request
    while ((round = ask_round(client, request, until_ns, reply, &causes)) != ROUND_SETTLED) {
        // A full table of keys must not keep an operator from revoking a token.
        if (is_about_access(request) && problem_has(reply, "type", "/problems/keys-full"))
            client->key[0] = '\0';
        // A second 401 is final, because a token command may print a new, invalid token each time.
        // Only a change in doubt keeps trying.
        bool renews = round == ROUND_NO_TOKEN && (!renewed || client->in_doubt) &&
                      renew_token(client, request, until_ns);
        if ((!renews || renewed) && !wait_for_round(client, round, reply, began_ns, round_ns))
            break;
        round_ns = clock_monotonic_ns();
        renewed |= renews;
    }
    take_cause(&causes, reply);
    if (round != ROUND_SETTLED)
        return false;
    // Without a stored outcome, the retry of a delete cannot tell whether an earlier attempt has
    // done it. Nodes store no outcomes for a user without any write permission.
    client->in_doubt &= (client->key[0] == '\0' || is_about_access(request)) &&
                        reply->status == 404 && strcmp(request->method, "DELETE") == 0;
    return is_done(reply);
}

// ---- Fencing under `curlew lock` ----------------------------------------------------------------

// Returns whether the request must carry the tokens of $CURLEW_FENCE. A lock entry is renewed and
// released even if the enclosing locks are lost.
static bool is_fenced(const struct request *request)
{
    bool own = names_entry(request) && begins(request, "/v1/locks/");

    return fence_tokens() != NULL && request_changes(request) && !own;
}

bool client_read_cluster_id(struct client *client, char id[CLUSTER_ID_MAX], struct reply *reply)
{
    struct request request = {.method = "GET", .target = about_cluster};

    client_hasten(client, &request);
    if (!send_until_known(client, &request, reply))
        return false;
    copy_cluster_id(reply, id);
    return true;
}

// Sets client->fence. Returns false if the request for the cluster's id fails.
static bool resolve_fence(struct client *client, struct reply *reply)
{
    char id[CLUSTER_ID_MAX];

    if (client->fence != FENCE_UNKNOWN)
        return true;
    if (!client_read_cluster_id(client, id, reply))
        return false;
    client->fence =
        fence_applies(client->settings, client->options.cluster, id) ? FENCE_OURS : FENCE_OTHER;
    return true;
}

static void add_header(struct request *request, const char *header)
{
    unsigned count = 0;

    while (request->headers[count] != NULL)
        count++;
    ASSERT(count + 1 < REQUEST_HEADERS_MAX);
    request->headers[count] = header;
}

bool client_send(struct client *client, const struct request *request, struct reply *reply)
{
    struct request fenced = *request;
    char header[FENCE_MAX];

    if (!is_fenced(request))
        return send_until_known(client, request, reply);
    if (!resolve_fence(client, reply))
        return false;
    snprintf(header, sizeof header, "Curlew-Lock: %s", fence_tokens());
    if (client->fence == FENCE_OURS)
        add_header(&fenced, header);
    return send_until_known(client, &fenced, reply);
}
