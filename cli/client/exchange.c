// SPDX-License-Identifier: Apache-2.0
// See the header. The connection stays open for the next request to the same node.
#include "cli/client/exchange.h"

#include <curl/curl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"
#include "cli/client/reply_check.h"
#include "config.h"

enum {
    REPLY_MAX = 64 << 20, // limit for a body in memory; a page of a list is much smaller
    KEEPALIVE_S = 5,      // detects a dead host while a reply is idle
    HEADER_MAX = 2048,
};

struct exchange {
    const struct settings *settings;
    CURL *curl;
    atomic_int socket; // -1: none
    bool resent;       // the transfer has opened a socket after it sent its request
    char error[CURL_ERROR_SIZE];
};

// The state that the callbacks of one transfer share.
struct transfer {
    struct exchange *exchange;
    const struct request *request;
    struct reply *reply;
    struct reply_check check;
    uint64_t heard_ns; // time of the last activity
    uint64_t silence_ns;
    const atomic_bool *stop;
    curl_off_t moved; // bytes sent and received up to heard_ns
};

struct exchange *exchange_new(const struct settings *settings)
{
    struct exchange *exchange = memory_zalloc(sizeof *exchange);

    curl_global_init(CURL_GLOBAL_DEFAULT);
    exchange->settings = settings;
    exchange->curl = curl_easy_init();
    atomic_init(&exchange->socket, -1);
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

static size_t take_body(char *data, size_t size, size_t count, void *context)
{
    struct transfer *transfer = context;
    struct reply *reply = transfer->reply;
    size_t length = size * count;

    if (!transfer->check.own)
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
    return size * count;
}

// Enforces the idle timeout and `stop`. libcurl calls this at least once a second, and ends the
// transfer if it returns nonzero.
static int watch_silence(void *context, curl_off_t down_total, curl_off_t down, curl_off_t up_total,
                         curl_off_t up)
{
    struct transfer *transfer = context;

    (void)down_total, (void)up_total;
    if (down + up != transfer->moved) {
        transfer->moved = down + up;
        transfer->heard_ns = clock_monotonic_ns();
    }
    return (transfer->stop != NULL && atomic_load(transfer->stop)) ||
           clock_monotonic_ns() - transfer->heard_ns > transfer->silence_ns;
}

// ---- Sending ------------------------------------------------------------------------------------

static struct curl_slist *add_header(struct curl_slist *headers, const char *begin, const char *end)
{
    char line[HEADER_MAX];

    snprintf(line, sizeof line, "%s%s", begin, end);
    return curl_slist_append(headers, line);
}

static struct curl_slist *make_headers(const struct request *request, const struct attempt *attempt)
{
    struct curl_slist *headers = curl_slist_append(NULL, "Expect:");
    char hold[32];

    snprintf(hold, sizeof hold, "%u", attempt->hold_s);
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

static void set_limits(CURL *curl, const struct attempt *attempt)
{
    // Without this, libcurl ignores SIGPIPE during a transfer, and commands that start during one
    // inherit that. This program must also end when the reader of its output exits.
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)attempt->connect_ms);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPIDLE, (long)KEEPALIVE_S);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPINTVL, (long)KEEPALIVE_S);
}

static void set_certificates(CURL *curl, const struct settings *settings)
{
    if (settings->authority != NULL) {
        curl_easy_setopt(curl, CURLOPT_CAINFO, settings->authority);
        // Otherwise libcurl also trusts the system's directory of authorities.
        curl_easy_setopt(curl, CURLOPT_CAPATH, (const char *)NULL);
    }
    if (settings->certificate != NULL)
        curl_easy_setopt(curl, CURLOPT_SSLCERT, settings->certificate);
    if (settings->key != NULL)
        curl_easy_setopt(curl, CURLOPT_SSLKEY, settings->key);
}

// Loopback addresses bypass proxies, because a proxy would connect to its own machine.
static bool is_local(const char *url)
{
    const char *host = strstr(url, "://") + 3;

    return strncmp(host, "127.", 4) == 0 || strncmp(host, "[::1]", 5) == 0 ||
           (strcspn(host, ":/") == 9 && strncmp(host, "localhost", 9) == 0);
}

const char *exchange_proxy(const char *url)
{
    static const char *const variables[] = {"http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy",
                                            "ALL_PROXY"};
    bool secure = strncasecmp(url, "https", 5) == 0;

    for (size_t i = 0; i < sizeof variables / sizeof variables[0] && !is_local(url); i++) {
        const char *value = getenv(variables[i]);
        if (value != NULL && value[0] != '\0' && (i > 2 || secure == (i > 0)))
            return variables[i];
    }
    return NULL;
}

static curl_socket_t open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct exchange *exchange = context;
    long sent = 0;

    (void)purpose;
    curl_easy_getinfo(exchange->curl, CURLINFO_REQUEST_SIZE, &sent);
    exchange->resent |= sent > 0;
    int opened = socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
    atomic_store(&exchange->socket, opened);
    return opened;
}

// Also shuts the connection down for processes that have inherited it. Otherwise a lock entry would
// last as long as they do.
static int close_socket(void *context, curl_socket_t opened)
{
    struct exchange *exchange = context;
    int last = opened;

    atomic_compare_exchange_strong(&exchange->socket, &last, -1);
    shutdown(opened, SHUT_RDWR);
    return close(opened);
}

int exchange_socket(const struct exchange *exchange)
{
    return atomic_load(&exchange->socket);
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
    if (status != 0 && !transfer->check.own && transfer->check.head_ended) {
        reply->foreign = status;
        reply->status = reply_check_is_refusal(status) ? status : 0;
        reply->whole = false;
        snprintf(reply->trouble, TROUBLE_MAX,
                 "the reply has HTTP status %ld and is not from Curlew", status);
    } else if (reply->whole && !reply_check_is_whole(&transfer->check, has_body)) {
        reply->status = reply->delivered ? status : 0;
        reply->whole = false;
        snprintf(reply->trouble, TROUBLE_MAX, "the reply is incomplete");
    }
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
    reply->misconfigured = code == CURLE_URL_MALFORMAT || code == CURLE_PEER_FAILED_VERIFICATION ||
                           code == CURLE_SSL_CACERT_BADFILE || code == CURLE_SSL_CERTPROBLEM;
    if (code == CURLE_ABORTED_BY_CALLBACK)
        snprintf(reply->trouble, TROUBLE_MAX, "no answer within %.3g s",
                 (double)transfer->silence_ns / 1e9);
    else if (code == CURLE_COULDNT_CONNECT && cause != 0)
        snprintf(reply->trouble, TROUBLE_MAX, "%s", strerror((int)cause));
    else if (code == CURLE_PEER_FAILED_VERIFICATION && exchange->settings->authority == NULL)
        snprintf(reply->trouble, TROUBLE_MAX,
                 "its certificate is not accepted; for a private CA, set CURLEW_AUTHORITY to its "
                 "PEM file (%s)",
                 exchange->error);
    else if (code != CURLE_OK)
        snprintf(reply->trouble, TROUBLE_MAX, "%s",
                 exchange->error[0] != '\0' ? exchange->error : curl_easy_strerror(code));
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

void exchange_run(struct exchange *exchange, const struct request *request,
                  const struct attempt *attempt, struct reply *reply)
{
    bool usual = request->silence_ms == 0 || request->prompt;
    unsigned silence_ms = usual ? attempt->silence_ms : request->silence_ms;
    struct transfer transfer = {.exchange = exchange,
                                .request = request,
                                .reply = reply,
                                .heard_ns = clock_monotonic_ns(),
                                .stop = attempt->stop,
                                .silence_ns = silence_ms * 1000000ull};
    struct curl_slist *headers = make_headers(request, attempt);
    struct buffer url = {0};

    reply_deinit(reply);
    reply->node = attempt->node;
    exchange->error[0] = '\0';
    exchange->resent = false;
    buffer_printf(&url, "%s%s", settings_full_url(exchange->settings, attempt->node),
                  request->target);
    buffer_u8(&url, '\0');
    curl_easy_reset(exchange->curl);
    curl_easy_setopt(exchange->curl, CURLOPT_URL, (const char *)url.data);
    curl_easy_setopt(exchange->curl, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(exchange->curl, CURLOPT_USERAGENT, "curlew/" PACKAGE_VERSION);
    curl_easy_setopt(exchange->curl, CURLOPT_HTTPHEADER, headers);
    if (is_local(attempt->node))
        curl_easy_setopt(exchange->curl, CURLOPT_NOPROXY, "*");
    set_request(exchange->curl, request);
    set_limits(exchange->curl, attempt);
    set_certificates(exchange->curl, exchange->settings);
    set_callbacks(exchange->curl, &transfer);
    note_end(&transfer, curl_easy_perform(exchange->curl));
    curl_slist_free_all(headers);
    buffer_deinit(&url);
}
