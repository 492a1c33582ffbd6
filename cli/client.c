// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/client.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/random.h"
#include "cli/curl_line.h"
#include "cli/json.h"

enum {
    CONNECT_MS = 1000, // while there are others to ask
    HOLD_S = 2,        // likewise, for a node that has no leader
    HOLD_MAX_S = 60,
    SLACK_MS = 1000, // by which a reply may be later than the node was asked for
    FENCE_MAX = 512,
    PAUSE_MS = 100, // between two rounds
};
#define MS_NS 1000000ull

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
}

void client_next_node(struct client *client)
{
    client->at = (client->at + 1) % client->settings->node_count;
}

bool request_changes(const struct request *request)
{
    return strcmp(request->method, "GET") != 0 && strcmp(request->method, "HEAD") != 0;
}

// What answers a secret takes no key, since the secret would have to be kept: it is just asked for again.
static bool takes_key(const struct request *request)
{
    static const char *const keyless[] = {"/v1/sessions", "/v1/users", "/v1/tokens", "/v1/login"};

    for (size_t i = 0; i < sizeof keyless / sizeof keyless[0]; i++) {
        if (strncmp(request->target, keyless[i], strlen(keyless[i])) == 0)
            return false;
    }
    return request_changes(request);
}

// ---- One attempt ---------------------------------------------------------------------------------

static unsigned at_most(uint64_t value, unsigned most)
{
    return value < most ? (unsigned)value : most;
}

static void attempt_node(struct client *client, const struct request *request, unsigned node,
                         bool others_left, uint64_t left_ms, struct reply *reply)
{
    struct attempt attempt = {.node = client->settings->nodes[node],
                              .stop = client->options.stop,
                              .key = client->key[0] != '\0' ? client->key : NULL};
    char reason[TROUBLE_MAX];

    snprintf(reason, sizeof reason, "%s", reply->trouble);
    attempt.connect_ms = at_most(left_ms + 1, others_left ? CONNECT_MS : UINT32_MAX);
    attempt.hold_s = at_most((left_ms + 999) / 1000, others_left ? HOLD_S : HOLD_MAX_S);
    attempt.silence_ms = attempt.hold_s * 1000 + SLACK_MS;
    if (others_left && client->options.node_ms != 0) {
        attempt.connect_ms = at_most(attempt.connect_ms, client->options.node_ms);
        attempt.silence_ms = at_most(attempt.silence_ms, client->options.node_ms);
    }
    exchange_run(client->exchange, request, &attempt, reply);
    // The last attempt may have too little time to find the cause: then report the previous one. No
    // reliable test: it depends on how many milliseconds are left for that attempt.
    bool hurried = attempt.connect_ms < CONNECT_MS && client->settings->node_count == 1;
    if (hurried && reply->status == 0 && !reply->arrived && reason[0] != '\0')
        snprintf(reply->trouble, sizeof reply->trouble, "%s", reason);
}

static void show(const struct client *client, const struct request *request, unsigned node)
{
    if (client->options.show_requests)
        curl_line_print(client->settings, client->settings->nodes[node], request, stderr);
}

static bool is_done(const struct reply *reply)
{
    return reply->status >= 200 && reply->status < 300 && reply->whole;
}

bool client_send_to(struct client *client, unsigned node, const struct request *request,
                    struct reply *reply)
{
    client->key[0] = '\0';
    show(client, request, node);
    attempt_node(client, request, node, true, client->options.wait_ms, reply);
    return is_done(reply);
}

// ---- Until the outcome is known ------------------------------------------------------------------

// Whether the reply tells the outcome of a change of which an earlier attempt is in doubt: the service keeps these.
static bool is_kept(long status)
{
    return status < 300 || status == 400 || status == 404 || status == 409 || status == 412 ||
           status == 413 || status == 422;
}

// 502 is a proxy's word for a node that does not answer. 507 is said of the disk of one node: through others it can be written.
static bool is_settled(const struct client *client, const struct reply *reply)
{
    bool full = reply->status == 507 && client->settings->node_count > 1;

    if (reply->delivered)
        return true;
    if (reply->status == 0 || (reply->status >= 502 && reply->status <= 504) || full)
        return false;
    return !client->in_doubt || is_kept(reply->status);
}

static void note_doubt(struct client *client, const struct request *request,
                       const struct reply *reply)
{
    bool silent = reply->status == 0 && reply->arrived;
    bool unknown = reply->status == 500 || reply->status == 502 || reply->status == 504;

    if (request_changes(request) && (silent || unknown))
        client->in_doubt = true;
}

static bool is_stopped(const struct client *client)
{
    return client->options.stop != NULL && atomic_load(client->options.stop);
}

// Asks each node once. `*refused`: none of them could be connected.
static bool ask_round(struct client *client, const struct request *request, uint64_t until_ns,
                      struct reply *reply, bool *refused)
{
    unsigned count = client->settings->node_count, first = client->at;
    bool full = true;

    *refused = true;
    for (unsigned i = 0; i < count; i++) {
        uint64_t now = clock_monotonic_ns();
        client->at = (first + i) % count;
        attempt_node(client, request, client->at, i + 1 < count,
                     now < until_ns ? (until_ns - now) / MS_NS : 0, reply);
        *refused &= reply->status == 0 && !reply->arrived;
        full &= reply->status == 507;
        if (is_settled(client, reply))
            return true;
        note_doubt(client, request, reply);
        if (clock_monotonic_ns() >= until_ns || is_stopped(client)) {
            client_next_node(client); // this one may hang for the next question, too
            return false;
        }
    }
    client->at = first;
    return full && !client->in_doubt; // nobody has room: that is the answer
}

static bool send_until_known(struct client *client, const struct request *request,
                             struct reply *reply)
{
    uint64_t until_ns = clock_monotonic_ns() + client->options.wait_ms * MS_NS;
    const struct timespec pause = {.tv_nsec = PAUSE_MS * (long)MS_NS};
    bool refused;

    client->in_doubt = false;
    client->key[0] = '\0';
    if (request->key != NULL)
        snprintf(client->key, KEY_MAX, "%s", request->key);
    else if (takes_key(request))
        snprintf(client->key, KEY_MAX, "%016" PRIx64 "%016" PRIx64, random_u64(), random_u64());
    show(client, request, client->at);
    while (!ask_round(client, request, until_ns, reply, &refused)) {
        if (clock_monotonic_ns() >= until_ns || is_stopped(client) ||
            (refused && !client->options.patient))
            return false;
        nanosleep(&pause, NULL);
    }
    client->in_doubt = false;
    return is_done(reply);
}

// ---- Below a lock --------------------------------------------------------------------------------

// A place is proven and given back whatever has become of the locks around it.
static bool is_fenced(const struct request *request)
{
    const char *tokens = getenv("CURLEW_FENCE");
    bool own =
        strncmp(request->target, "/v1/locks/", 10) == 0 && strcmp(request->method, "POST") != 0;

    return tokens != NULL && tokens[0] != '\0' && request_changes(request) && !own;
}

// CURLEW_LOCK begins with the cluster's id. False: nobody says which cluster this is.
static bool know_fence(struct client *client, struct reply *reply)
{
    const struct request request = {.method = "GET", .target = "/v1/cluster"};
    const char *lock = getenv("CURLEW_LOCK");

    if (client->fence != FENCE_UNKNOWN)
        return true;
    if (!send_until_known(client, &request, reply))
        return false;
    struct json_object *cluster = json_read(reply->body.data, reply->body.length);
    const char *id = json_text(cluster, "cluster_id");
    bool ours = lock != NULL && id[0] != '\0' && strncmp(lock, id, strlen(id)) == 0;
    client->fence = ours ? FENCE_OURS : FENCE_OTHER;
    json_object_put(cluster);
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
    if (!know_fence(client, reply))
        return false;
    snprintf(header, sizeof header, "Curlew-Lock: %s", getenv("CURLEW_FENCE"));
    if (client->fence == FENCE_OURS)
        add_header(&fenced, header);
    return send_until_known(client, &fenced, reply);
}
