// SPDX-License-Identifier: Apache-2.0
// See the header. An exchange has at most one connection. It stays open after a complete reply, for
// the next request to the same node.
#include "cli/client/exchange.h"

#include <curl/curl.h>
#include <errno.h>
#include <gnutls/gnutls.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/libcurl.h"
#include "base/memory.h"
#include "cli/client/reply_check.h"
#include "cli/client/route.h"
#include "cli/text/notify.h"
#include "config.h"

enum {
    REPLY_MAX = 64 << 20, // limit for a body in memory; a page of a list is much smaller
    KEEPALIVE_S = 5,      // detects a dead host while a reply is idle
    NOT_ACCEPTABLE = 406,
    LOOKUP_MS = 200,     // an attempt waits for a lookup until that has run this long
    TRUSTED_MS = 1000,   // a connection that is idle for longer may be dead
    IDLE_MAX_MS = 60000, // limit for such a connection, if the attempt has `reused_ms`
};

// How a transfer reaches its node. All but the first are for a node that gets TLS first.
enum way {
    WAY_AS_GIVEN,
    WAY_TLS,
    WAY_TUNNEL, // plain HTTP, but a proxy passes it on unread, as it does TLS
    WAY_PLAIN,  // the node has just shown that it has no TLS
    WAY_KEPT,   // only the open connection of WAY_PLAIN, because the node may have got TLS since
};

struct exchange {
    const struct settings *settings;
    CURL *curl;
    struct route routes[SETTINGS_NODES_MAX];
    const struct route *connected; // where the open connection leads; NULL: do not reuse it
    enum way way;                  // of the last transfer
    bool lacks_socket;             // that transfer has needed a new connection, and got none
    uint64_t idle_ns;              // when the last transfer ended
    bool awaits_name;
    atomic_int socket; // -1: none
    int rival;         // an older socket, while IPv6 and IPv4 race to connect; -1: none
    bool resent;       // the transfer has opened a socket after it sent its request
    char error[CURL_ERROR_SIZE];
};

// Keeps exchange_interrupt from hitting another connection that has got the number of a closed one.
static pthread_mutex_t closing = PTHREAD_MUTEX_INITIALIZER;

// The state that the callbacks of one transfer share.
struct transfer {
    struct exchange *exchange;
    const struct request *request;
    struct reply *reply;
    struct reply_check check;
    uint64_t heard_ns; // time of the last activity
    uint64_t silence_ns;
    uint64_t tcp_ns; // shorter limit while TCP connects; 0: none
    const atomic_bool *stop;
    curl_off_t moved; // bytes sent and received up to heard_ns
};

struct exchange *exchange_new(const struct settings *settings)
{
    struct exchange *exchange = memory_zalloc(sizeof *exchange);

    curl_global_init(CURL_GLOBAL_DEFAULT);
    exchange->settings = settings;
    atomic_init(&exchange->socket, -1);
    exchange->rival = -1;
    for (unsigned i = 0; i < settings->node_count; i++)
        route_init(&exchange->routes[i], settings->nodes[i]);
    return exchange;
}

void exchange_free(struct exchange *exchange)
{
    if (exchange == NULL)
        return;
    curl_easy_cleanup(exchange->curl);
    curl_global_cleanup();
    free(exchange);
}

void reply_deinit(struct reply *reply)
{
    buffer_deinit(&reply->body);
    *reply = (struct reply){0};
}

// ---- Receiving ----------------------------------------------------------------------------------

static bool is_good(CURL *curl)
{
    long status = 0;

    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    return status >= 200 && status < 300;
}

static bool is_own(const struct transfer *transfer)
{
    const struct request *request = transfer->request;

    return reply_check_is_own(&transfer->check, request->method, request->target);
}

// Returns whether the node has not got the request's wish for JSON lines. It then sends a page of a
// list, Server-Sent Events or the bare token of a lock.
static bool has_other_form(const struct transfer *transfer)
{
    const struct reply_check *check = &transfer->check;
    const char *first = transfer->request->headers[0];

    return first != NULL && strcmp(first, ACCEPT_LINES) == 0 && check->head_ended && check->typed &&
           !check->lines && is_own(transfer) && is_good(transfer->exchange->curl);
}

static size_t take_body(char *data, size_t size, size_t count, void *context)
{
    struct transfer *transfer = context;
    struct reply *reply = transfer->reply;
    size_t length = size * count;

    if (!is_own(transfer))
        return 0; // a foreign page is of no use, and may be endless
    reply_check_body(&transfer->check, data, length);
    if (transfer->request->sink != NULL && is_good(transfer->exchange->curl)) {
        reply->delivered = true;
        return transfer->request->sink(transfer->request->context, data, length) ? length : 0;
    }
    if (reply->body.length + length > REPLY_MAX)
        return 0;
    buffer_append(&reply->body, data, length);
    return length;
}

// Copies the value if the line is the header `name`. That name includes the colon.
static void take_value(const char *line, size_t length, const char *name, char *into, size_t size)
{
    size_t begin = strlen(name);

    if (length <= begin || strncasecmp(line, name, begin) != 0)
        return;
    begin += strspn(line + begin, " ");
    snprintf(into, size, "%.*s", (int)strcspn(line + begin, "\r\n"), line + begin);
}

static size_t take_header(char *line, size_t size, size_t count, void *context)
{
    struct transfer *transfer = context;
    struct reply *reply = transfer->reply;

    transfer->heard_ns = clock_monotonic_ns();
    if (transfer->request->silence_ms != 0)
        transfer->silence_ns = transfer->request->silence_ms * 1000000ull;
    reply_check_header(&transfer->check, line, size * count);
    take_value(line, size * count, "etag:", reply->etag, sizeof reply->etag);
    take_value(line, size * count, "x-zxid:", reply->zxid, sizeof reply->zxid);
    take_value(line, size * count, "curlew-not-kept:", reply->not_kept, sizeof reply->not_kept);
    take_value(line, size * count, "curlew-denied:", reply->denied, sizeof reply->denied);
    return has_other_form(transfer) ? 0 : size * count;
}

// libcurl has one timeout for TCP and TLS, and not all its versions report when TCP has connected.
static bool awaits_tcp(const struct exchange *exchange)
{
    struct sockaddr_storage peer;

    return getpeername(atomic_load(&exchange->socket), (struct sockaddr *)&peer,
                       &(socklen_t){sizeof peer}) != 0 &&
           errno == ENOTCONN;
}

// Enforces the idle timeouts and `stop`. libcurl calls this at least once a second, and
// ends the transfer if it returns nonzero.
static int watch_silence(void *context, curl_off_t down_total, curl_off_t down, curl_off_t up_total,
                         curl_off_t up)
{
    struct transfer *transfer = context;

    (void)down_total, (void)up_total;
    if (down + up != transfer->moved) {
        transfer->moved = down + up;
        transfer->heard_ns = clock_monotonic_ns();
    }
    uint64_t silent_ns = clock_monotonic_ns() - transfer->heard_ns;
    if (transfer->tcp_ns != 0 && silent_ns > transfer->tcp_ns && awaits_tcp(transfer->exchange))
        transfer->silence_ns = transfer->tcp_ns;
    return (transfer->stop != NULL && atomic_load(transfer->stop)) ||
           silent_ns > transfer->silence_ns;
}

// ---- Sending ------------------------------------------------------------------------------------

static struct curl_slist *add_header(struct curl_slist *headers, const char *begin, const char *end)
{
    char *line = memory_format("%s%s", begin, end);

    headers = curl_slist_append(headers, line);
    free(line);
    return headers;
}

static struct curl_slist *make_headers(const struct request *request, const struct attempt *attempt)
{
    struct curl_slist *headers = curl_slist_append(NULL, "Expect:");
    char hold[32];

    snprintf(hold, sizeof hold, "%u, route", attempt->hold_s);
    headers = add_header(headers, "Prefer: wait=", hold);
    if (request->body != NULL)
        headers = curl_slist_append(headers, "Content-Type: application/octet-stream");
    if (attempt->key != NULL)
        headers = add_header(headers, "Idempotency-Key: ", attempt->key);
    if (attempt->token[0] != '\0')
        headers = add_header(headers, "Authorization: Bearer ", attempt->token);
    for (unsigned i = 0; i < REQUEST_HEADERS_MAX && request->headers[i] != NULL; i++)
        headers = curl_slist_append(headers, request->headers[i]);
    return headers;
}

static void set_request(CURL *curl, const struct request *request)
{
    if (strcmp(request->method, "HEAD") == 0)
        curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
    if (request->body != NULL) {
        curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->length);
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request->body);
    }
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request->method);
}

// Sets the options that are the same for all transfers. These defaults are kept on purpose:
// - No timeout for TCP's retransmissions: watch_silence bounds every wait.
// - No list of protocols: the settings accept only http and https, and no redirect is followed.
// - The versions of TLS that the system allows, its SSLKEYLOGFILE, and the proxy variables of curl.
// - The caches of connections and names: see choose_connection and cli/client/route.h.
static void set_policy(CURL *curl)
{
    static const struct {
        CURLoption option;
        long value;
    } rows[] = {
        // With HTTP/2, a timeout ends only the stream, and the retry uses the same dead connection.
        {CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1},
        {CURLOPT_HTTP09_ALLOWED, 0},           // it would make a reply of any bytes
        {CURLOPT_FOLLOWLOCATION, 0},           // nodes do not redirect; login pages do
        {CURLOPT_NETRC, CURL_NETRC_IGNORED},   // credentials come only from the settings
        {CURLOPT_PATH_AS_IS, 1},               // ".." must not lead to another znode
        {CURLOPT_SUPPRESS_CONNECT_HEADERS, 1}, // a proxy's reply to CONNECT is not the node's
        {CURLOPT_TCP_NODELAY, 1},              // a body follows its headers without a pause
        {CURLOPT_TCP_KEEPALIVE, 1},            // also keeps the state of firewalls
        {CURLOPT_TCP_KEEPIDLE, KEEPALIVE_S},
        {CURLOPT_TCP_KEEPINTVL, KEEPALIVE_S},
        // Otherwise libcurl ignores SIGPIPE during a transfer, and commands that start during one
        // inherit that. This program must also end when the reader of its output exits.
        {CURLOPT_NOSIGNAL, 1},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        curl_easy_setopt(curl, rows[i].option, rows[i].value);
    libcurl_ask_for_plain_bodies(curl);
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "curlew/" PACKAGE_VERSION);
}

static void set_certificates(CURL *curl, const struct settings *settings)
{
    if (settings->authority != NULL)
        libcurl_trust_only(curl, settings->authority);
    if (settings->certificate != NULL)
        curl_easy_setopt(curl, CURLOPT_SSLCERT, settings->certificate);
    if (settings->key != NULL)
        curl_easy_setopt(curl, CURLOPT_SSLKEY, settings->key);
}

const char *exchange_proxy(const char *url)
{
    return route_proxy_variable(url);
}

static curl_socket_t open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct exchange *exchange = context;
    long sent = 0;

    (void)purpose;
    curl_easy_getinfo(exchange->curl, CURLINFO_REQUEST_SIZE, &sent);
    exchange->resent |= sent > 0;
    exchange->lacks_socket = exchange->way == WAY_KEPT;
    if (exchange->lacks_socket)
        return CURL_SOCKET_BAD;
    int opened = socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
    if (opened >= 0)
        exchange->rival = atomic_exchange(&exchange->socket, opened);
    return opened;
}

// Also shuts the connection down for a process that this one has just forked.
static int close_socket(void *context, curl_socket_t opened)
{
    struct exchange *exchange = context;
    int last = opened;

    pthread_mutex_lock(&closing);
    if (atomic_compare_exchange_strong(&exchange->socket, &last, exchange->rival) ||
        opened == exchange->rival)
        exchange->rival = -1;
    pthread_mutex_unlock(&closing);
    shutdown(opened, SHUT_RDWR);
    return close(opened);
}

void exchange_interrupt(struct exchange *exchange)
{
    pthread_mutex_lock(&closing);
    shutdown(atomic_load(&exchange->socket), SHUT_RDWR);
    pthread_mutex_unlock(&closing);
}

static void set_callbacks(CURL *curl, struct transfer *transfer)
{
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, transfer->exchange->error);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, transfer);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, take_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, transfer);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, watch_silence);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, transfer);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, transfer->exchange);
    curl_easy_setopt(curl, CURLOPT_CLOSESOCKETFUNCTION, close_socket);
    curl_easy_setopt(curl, CURLOPT_CLOSESOCKETDATA, transfer->exchange);
}

// ---- Running a transfer -------------------------------------------------------------------------

// Applies the verdict of cli/client/reply_check.h. `status` is what the status line said, or 0.
static void check_reply(const struct transfer *transfer, long status)
{
    struct reply *reply = transfer->reply;
    bool has_body = strcmp(transfer->request->method, "HEAD") != 0;

    reply->proxied = transfer->check.proxied;
    if (status != 0 && !is_own(transfer) && transfer->check.head_ended) {
        reply->foreign = status;
        reply->status = reply_check_is_refusal(status) && !transfer->check.own ? status : 0;
        reply->whole = false;
        if (transfer->check.own)
            snprintf(reply->trouble, TROUBLE_MAX, "the reply is for another request, %s",
                     brief(transfer->check.route).text);
        else
            snprintf(reply->trouble, TROUBLE_MAX,
                     "the reply has HTTP status %ld and is not from Curlew", status);
    } else if (has_other_form(transfer)) {
        reply->foreign = reply->status = NOT_ACCEPTABLE; // as if the proxy had refused it
        snprintf(reply->trouble, TROUBLE_MAX,
                 "the reply is not JSON lines; a proxy must pass on the header Accept");
    } else if (reply->whole && !reply_check_is_whole(&transfer->check, has_body)) {
        reply->status = reply->delivered ? status : 0;
        reply->whole = false;
        snprintf(reply->trouble, TROUBLE_MAX, "the reply is incomplete");
    }
}

// The result is a code of OpenSSL or the flags of GnuTLS, depending on how libcurl was built.
static bool is_refused_for_its_dates(CURL *curl)
{
    enum { OPENSSL_NOT_YET_VALID = 9, OPENSSL_EXPIRED = 10 };
    long result = 0;

    curl_easy_getinfo(curl, CURLINFO_SSL_VERIFYRESULT, &result);
    return result == OPENSSL_NOT_YET_VALID || result == OPENSSL_EXPIRED ||
           (result & (GNUTLS_CERT_NOT_ACTIVATED | GNUTLS_CERT_EXPIRED)) != 0;
}

static void note_end(struct transfer *transfer, CURLcode code)
{
    struct reply *reply = transfer->reply;
    struct exchange *exchange = transfer->exchange;
    long sent = 0, cause = 0;
    curl_off_t retry_after_s = 0;

    curl_easy_getinfo(exchange->curl, CURLINFO_RESPONSE_CODE, &reply->status);
    curl_easy_getinfo(exchange->curl, CURLINFO_REQUEST_SIZE, &sent);
    curl_easy_getinfo(exchange->curl, CURLINFO_OS_ERRNO, &cause);
    curl_easy_getinfo(exchange->curl, CURLINFO_RETRY_AFTER, &retry_after_s);
    if (retry_after_s > 0)
        reply->retry_after_s = retry_after_s < UINT_MAX ? (unsigned)retry_after_s : UINT_MAX;
    reply->arrived = sent > 0;
    reply->resent = exchange->resent;
    reply->whole = code == CURLE_OK;
    reply->timed_out = code == CURLE_ABORTED_BY_CALLBACK || code == CURLE_OPERATION_TIMEDOUT;
    reply->misconfigured = code == CURLE_URL_MALFORMAT || code == CURLE_PEER_FAILED_VERIFICATION ||
                           code == CURLE_SSL_CACERT_BADFILE || code == CURLE_SSL_CERTPROBLEM;
    if (code == CURLE_ABORTED_BY_CALLBACK)
        snprintf(reply->trouble, TROUBLE_MAX, "no answer within %.3g s",
                 (double)transfer->silence_ns / 1e9);
    else if (code == CURLE_COULDNT_CONNECT && cause != 0)
        snprintf(reply->trouble, TROUBLE_MAX, "%s", strerror((int)cause));
    else if (code == CURLE_PEER_FAILED_VERIFICATION && is_refused_for_its_dates(exchange->curl))
        snprintf(reply->trouble, TROUBLE_MAX,
                 "its certificate has expired or is not valid yet; check the clock here and on the "
                 "node (%s)",
                 exchange->error);
    else if (code == CURLE_PEER_FAILED_VERIFICATION && exchange->settings->authority == NULL)
        snprintf(reply->trouble, TROUBLE_MAX,
                 "its certificate is not accepted; for a private CA, set CURLEW_AUTHORITY to its "
                 "PEM file (%s)",
                 exchange->error);
    // With TLS 1.3, the alert arrives after the request was sent.
    else if ((code == CURLE_SSL_CONNECT_ERROR || code == CURLE_RECV_ERROR) &&
             strstr(exchange->error, " alert ") != NULL)
        snprintf(
            reply->trouble, TROUBLE_MAX,
            "it has refused the TLS handshake, and its log says why; for a client certificate, "
            "set CURLEW_CERTIFICATE and CURLEW_KEY (%s)",
            exchange->error);
    else if (code != CURLE_OK)
        snprintf(reply->trouble, TROUBLE_MAX, "%s",
                 exchange->error[0] != '\0' ? libcurl_safe_error(exchange->error)
                                            : curl_easy_strerror(code));
    if (code == CURLE_SSL_CACERT_BADFILE || code == CURLE_SSL_CERTPROBLEM ||
        code == CURLE_SSL_CONNECT_ERROR || code == CURLE_PEER_FAILED_VERIFICATION)
        settings_explain_tls(exchange->settings, reply->trouble, TROUBLE_MAX);
    long status = reply->status;
    if (code != CURLE_OK && !reply->delivered)
        reply->status = 0; // a partial reply counts as no reply
    check_reply(transfer, status);
    if (reply->status == 0)
        buffer_clear(&reply->body);
    *buffer_reserve(&reply->body, 1) = '\0';
}

// Corrects what libcurl reports about a proxy.
static void note_proxy(const struct exchange *exchange, struct reply *reply)
{
    long tunnel_status = 0;
    curl_off_t secured_us = 0;

    // CONNECT counts as a request that was sent. But none goes to the node before TLS is set up.
    curl_easy_getinfo(exchange->curl, CURLINFO_HTTP_CONNECTCODE, &tunnel_status);
    curl_easy_getinfo(exchange->curl, CURLINFO_APPCONNECT_TIME_T, &secured_us);
    if (tunnel_status != 0 && secured_us == 0 && !exchange->resent && reply->status == 0)
        reply->arrived = false;
}

// What all transfers of one attempt share.
struct visit {
    struct exchange *exchange;
    const struct attempt *attempt;
    const char *url; // may have "user:password@"
    struct route *route;
    struct curl_slist *addresses;
};

// Closes the open connection unless this attempt can use it, and returns whether it stays. A
// firewall that has lost its state drops the packets of all old connections. So an attempt gets a
// new one after a failure, and after a pause unless it would notice the silence in time.
static bool choose_connection(struct exchange *exchange, const struct route *route,
                              const struct attempt *attempt)
{
    uint64_t idle_ms = (clock_monotonic_ns() - exchange->idle_ns) / 1000000;

    if (exchange->connected == route &&
        idle_ms < (attempt->reused_ms != 0 ? IDLE_MAX_MS : TRUSTED_MS)) {
        curl_easy_reset(exchange->curl);
        return atomic_load(&exchange->socket) >= 0;
    }
    curl_easy_cleanup(exchange->curl);
    exchange->curl = curl_easy_init();
    return false;
}

// All ways to a node use the proxy of its URL, so that they lead to the same server.
static void set_way(const struct visit *visit, const char *target)
{
    const char *url = visit->url;
    CURL *curl = visit->exchange->curl;
    enum way way = visit->exchange->way;
    char *whole = way == WAY_TLS ? memory_format("https%s%s", strstr(url, "://"), target)
                                 : memory_format("%s%s", url, target);

    curl_easy_setopt(curl, CURLOPT_URL, whole);
    curl_easy_setopt(curl, CURLOPT_RESOLVE, visit->addresses);
    if (visit->route->local)
        curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
    if (way == WAY_TLS)
        curl_easy_setopt(curl, CURLOPT_PROXY, visit->route->proxy);
    curl_easy_setopt(curl, CURLOPT_HTTPPROXYTUNNEL, (long)(way == WAY_TUNNEL));
    free(whole);
}

static CURLcode run_transfer(const struct visit *visit, enum way way, const struct request *request,
                             struct reply *reply)
{
    struct exchange *exchange = visit->exchange;
    const struct attempt *attempt = visit->attempt;
    struct transfer transfer = {
        .exchange = exchange, .request = request, .reply = reply, .stop = attempt->stop};
    bool usual = request->silence_ms == 0 || request->prompt;
    unsigned silence_ms = usual ? attempt->silence_ms : request->silence_ms;
    struct curl_slist *headers = make_headers(request, attempt);

    reply_deinit(reply);
    reply->node = attempt->node;
    bool reused = choose_connection(exchange, visit->route, attempt);
    if (reused && attempt->reused_ms != 0 && attempt->reused_ms < silence_ms)
        silence_ms = attempt->reused_ms;
    transfer.silence_ns = silence_ms * 1000000ull;
    transfer.tcp_ns = attempt->tcp_ms * NS_PER_MS;
    transfer.heard_ns = clock_monotonic_ns();
    exchange->error[0] = '\0';
    exchange->resent = exchange->lacks_socket = false;
    exchange->way = way;
    set_policy(exchange->curl);
    set_way(visit, request->target);
    curl_easy_setopt(exchange->curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(exchange->curl, CURLOPT_CONNECTTIMEOUT_MS, (long)attempt->connect_ms);
    curl_easy_setopt(exchange->curl, CURLOPT_TIMEOUT_MS, (long)attempt->most_ms);
    set_request(exchange->curl, request);
    set_certificates(exchange->curl, exchange->settings);
    set_callbacks(exchange->curl, &transfer);
    CURLcode code = curl_easy_perform(exchange->curl);
    note_end(&transfer, code);
    note_proxy(exchange, reply);
    exchange->connected = code == CURLE_OK ? visit->route : NULL;
    exchange->idle_ns = clock_monotonic_ns();
    curl_slist_free_all(headers);
    return code;
}

// ---- TLS first ----------------------------------------------------------------------------------

static bool is_stopped(const struct attempt *attempt)
{
    return attempt->stop != NULL && atomic_load(attempt->stop);
}

static bool tries_tls(const struct visit *visit)
{
    const struct settings *settings = visit->exchange->settings;

    return settings->authority != NULL &&
           settings->is_bare[visit->route - visit->exchange->routes] &&
           !route_is_on_loopback(visit->route);
}

// Sends a request without credentials on a connection of its own. Returns the status, or 0.
static long probe(const struct visit *visit, enum way way, const struct request *request,
                  bool *is_foreign)
{
    struct attempt attempt = *visit->attempt;
    struct visit anonymous = *visit;
    struct reply reply = {0};

    attempt.token = "";
    attempt.key = NULL;
    attempt.most_ms = attempt.connect_ms;
    anonymous.attempt = &attempt;
    anonymous.url = attempt.node;
    visit->exchange->connected = NULL;
    run_transfer(&anonymous, way, request, &reply);
    visit->exchange->connected = NULL;
    *is_foreign = reply.foreign != 0;
    long status = *is_foreign ? reply.foreign : reply.status;
    reply_deinit(&reply);
    return status;
}

static bool was_tunnel_refused(const struct exchange *exchange)
{
    long status = 0;

    curl_easy_getinfo(exchange->curl, CURLINFO_HTTP_CONNECTCODE, &status);
    return status >= 300;
}

// A failed handshake proves nothing, because a full node with TLS also closes the connection, or
// sends 429 or 503 before it has read anything. So this sends a request whose method is the first
// byte of a handshake. Only a server without TLS reads that as HTTP, and refuses it with a 4xx.
//
// If a proxy allows no tunnel, the node's reply to a usual request decides. With TLS, it is a 403.
static bool lacks_tls(const struct visit *visit)
{
    const struct request like_tls = {.method = "\x16", .target = "/"};
    const struct request usual = {.method = "GET", .target = "/v1/whoami"};
    bool is_foreign;

    long status = probe(visit, WAY_TUNNEL, &like_tls, &is_foreign);
    if (!was_tunnel_refused(visit->exchange))
        return status / 100 == 4 && status != 408 && status != 429;
    status = probe(visit, WAY_AS_GIVEN, &usual, &is_foreign);
    return !is_foreign && (status == 200 || status == 401);
}

static CURLcode run_tls_first(const struct visit *visit, const struct request *request,
                              struct reply *reply)
{
    struct exchange *exchange = visit->exchange;
    bool resent = false;
    CURLcode code;

    if (exchange->way != WAY_TLS && visit->route->proxy[0] != '\0')
        exchange->connected = NULL; // a connection to a proxy outlasts a restart of the node
    if (exchange->connected == visit->route && exchange->way != WAY_TLS) {
        code = run_transfer(visit, WAY_KEPT, request, reply);
        if (!exchange->lacks_socket)
            return code;
        resent = reply->resent;
    }
    code = run_transfer(visit, WAY_TLS, request, reply);
    // A newer libcurl has the same code for a proxy that refuses the tunnel.
    bool is_unreachable = code == CURLE_COULDNT_CONNECT && !was_tunnel_refused(exchange);
    bool may_lack_tls = !reply->arrived && code != CURLE_PEER_FAILED_VERIFICATION &&
                        !is_unreachable && code != CURLE_OPERATION_TIMEDOUT &&
                        code != CURLE_ABORTED_BY_CALLBACK && !is_stopped(visit->attempt);
    if (may_lack_tls && lacks_tls(visit) && !is_stopped(visit->attempt))
        code = run_transfer(visit, WAY_PLAIN, request, reply);
    reply->resent |= resent;
    reply->arrived |= resent;
    return code;
}

// ---- Names --------------------------------------------------------------------------------------

// Covers all nodes, so that their addresses are known before they are needed.
static void refresh_names(const struct exchange *exchange)
{
    for (unsigned i = 0; i < exchange->settings->node_count; i++)
        route_refresh(&exchange->routes[i]);
}

void exchange_look_up(const struct exchange *exchange, unsigned most_ms)
{
    refresh_names(exchange);
    for (unsigned i = 0; i < exchange->settings->node_count; i++)
        route_await(&exchange->routes[i], most_ms, NULL);
}

bool exchange_awaits_name(const struct exchange *exchange)
{
    return exchange->awaits_name;
}

static struct route *find_route(struct exchange *exchange, const char *node)
{
    unsigned i = 0;

    while (i < exchange->settings->node_count && strcmp(exchange->settings->nodes[i], node) != 0)
        i++;
    ASSERT(i < exchange->settings->node_count);
    return &exchange->routes[i];
}

// Unless the result is ADDRESSES_FOUND, `trouble` says why. The caller frees `visit->addresses`.
static enum addresses_state begin_visit(struct exchange *exchange, const struct attempt *attempt,
                                        struct visit *visit, char trouble[TROUBLE_MAX])
{
    *visit = (struct visit){.exchange = exchange,
                            .attempt = attempt,
                            .url = settings_full_url(exchange->settings, attempt->node),
                            .route = find_route(exchange, attempt->node)};
    refresh_names(exchange);
    route_await(visit->route, LOOKUP_MS, attempt->stop);
    return route_list(visit->route, &visit->addresses, trouble, TROUBLE_MAX);
}

bool exchange_adds_tls(struct exchange *exchange, const char *node, unsigned most_ms)
{
    const struct attempt attempt = {.node = node, .connect_ms = most_ms, .silence_ms = most_ms};
    char trouble[TROUBLE_MAX];
    struct visit visit;

    if (exchange->settings->authority == NULL)
        return false;
    bool found = begin_visit(exchange, &attempt, &visit, trouble) == ADDRESSES_FOUND;
    bool adds = tries_tls(&visit);
    if (adds && exchange->connected == visit.route)
        adds = exchange->way == WAY_TLS;
    else if (adds && found)
        adds = !lacks_tls(&visit);
    curl_slist_free_all(visit.addresses);
    return adds;
}

void exchange_run(struct exchange *exchange, const struct request *request,
                  const struct attempt *attempt, struct reply *reply)
{
    struct visit visit;

    reply_deinit(reply);
    reply->node = attempt->node;
    enum addresses_state state = begin_visit(exchange, attempt, &visit, reply->trouble);
    bool failed = state == ADDRESSES_MISSING;
    exchange->awaits_name = state == ADDRESSES_PENDING;
    if (state == ADDRESSES_FOUND) {
        CURLcode code = tries_tls(&visit) ? run_tls_first(&visit, request, reply)
                                          : run_transfer(&visit, WAY_AS_GIVEN, request, reply);
        failed = code != CURLE_OK && code != CURLE_WRITE_ERROR && !is_stopped(attempt);
    } else {
        *buffer_reserve(&reply->body, 1) = '\0';
    }
    if (failed)
        route_note_failure(visit.route);
    curl_slist_free_all(visit.addresses);
}
