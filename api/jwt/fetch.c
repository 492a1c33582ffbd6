// SPDX-License-Identifier: Apache-2.0
// Whoever supplies the keys can log in as any user of the rules. So keys never cross a network
// without TLS, and no redirect is followed.
#include "api/jwt/fetch.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>

#include "base/credentials/secret_text.h"
#include "base/files/small_file.h"
#include "base/host_port.h"
#include "base/libcurl.h"
#include "base/memory.h"
#include "config.h"

enum { BYTES_MAX = 1 << 20, TIMEOUT_MS = 5000 };

struct fetch {
    const struct key_place *place;
    const atomic_bool *cancelled;
    char *token; // owned; NULL: none
    struct problem *problem;
};

// ---- Places -------------------------------------------------------------------------------------

enum url_kind {
    URL_UNSAFE,
    URL_LOOPBACK, // http or https
    URL_REMOTE,   // https
};

// A URL with a user is unsafe, because the log would show its password.
static enum url_kind kind_of(const char *url)
{
    bool has_tls = strncmp(url, "https://", 8) == 0;
    enum url_kind kind = URL_UNSAFE;
    struct host_port address;
    char *host = NULL;

    CURLU *parts = curl_url();
    if (parts == NULL)
        memory_exhausted();
    if ((has_tls || strncmp(url, "http://", 7) == 0) &&
        curl_url_set(parts, CURLUPART_URL, url, CURLU_DISALLOW_USER) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_HOST, &host, 0) == CURLUE_OK) {
        if (host_port_parse(host, strlen(host), 1, &address) && host_is_loopback(address.host))
            kind = URL_LOOPBACK;
        else if (has_tls)
            kind = URL_REMOTE;
    }
    curl_free(host);
    curl_url_cleanup(parts);
    return kind;
}

void fetch_init(void)
{
    curl_global_init(CURL_GLOBAL_DEFAULT);
}

bool fetch_is_from_file(const struct key_place *place)
{
    return place->keys[0] == '/';
}

const char *fetch_check_place(const struct key_place *place)
{
    bool has_url = kind_of(place->keys) != URL_UNSAFE;

    if (place->keys[0] == '\0' && kind_of(place->issuer) == URL_UNSAFE)
        return "needs \"keys\", because its issuer is no https URL, or has a password";
    if (place->keys[0] != '\0' && !has_url && !fetch_is_from_file(place))
        return "needs an absolute path in \"keys\", or an https URL without a password; http works "
               "only on loopback";
    if (place->token_file[0] != '\0' && !has_url)
        return "has \"token_file\", which needs a URL in \"keys\"";
    return NULL;
}

// ---- Documents ----------------------------------------------------------------------------------

static void fail(const struct fetch *fetch, const char *from, const char *reason)
{
    problem_set(fetch->problem, ERROR_IO, "%.200s: %s", from, reason);
}

static struct json_document *parse(const struct fetch *fetch, const char *from, const void *bytes,
                                   size_t length)
{
    struct json_document *document = NULL;
    struct problem wrong;

    if (length == 0)
        fail(fetch, from, "it is empty");
    else if (length > BYTES_MAX)
        fail(fetch, from, "it is larger than 1 MiB");
    else if (memmem(bytes, length, "-----BEGIN ", 11) == bytes)
        fail(fetch, from, "it is PEM, but must be a key set in JSON (JWKS)");
    else if (json_parse(bytes, length, &jwt_json_limits, &document, &wrong) != ERROR_OK)
        fail(fetch, from, wrong.detail);
    return document;
}

static struct json_document *read_file(const struct fetch *fetch, const char *path)
{
    struct small_file file = small_file_read(path);
    struct json_document *document = NULL;

    if (file.problem != NULL)
        fail(fetch, path, file.problem);
    else
        document = parse(fetch, path, file.bytes, file.length);
    small_file_deinit(&file);
    return document;
}

static size_t take_bytes(char *bytes, size_t size, size_t count, void *context)
{
    struct buffer *body = context;

    buffer_append(body, bytes, size * count);
    return body->length <= BYTES_MAX ? size * count : 0;
}

static int is_cancelled(void *context, curl_off_t a, curl_off_t b, curl_off_t c, curl_off_t d)
{
    const struct fetch *fetch = context;

    (void)a, (void)b, (void)c, (void)d;
    return atomic_load(fetch->cancelled);
}

// Remote URLs go through the proxy of the variable https_proxy, if that is set.
static void set_options(CURL *curl, const struct fetch *fetch, const char *url)
{
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "curlewd/" PACKAGE_VERSION);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)TIMEOUT_MS);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, is_cancelled);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, fetch);
    if (kind_of(url) == URL_LOOPBACK)
        curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
    libcurl_ask_for_plain_bodies(curl);
    if (fetch->place->authority[0] != '\0')
        libcurl_trust_only(curl, fetch->place->authority);
    if (fetch->token != NULL) {
        curl_easy_setopt(curl, CURLOPT_HTTPAUTH, (long)CURLAUTH_BEARER);
        curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, fetch->token);
    }
}

static const char *advice_for(long status)
{
    if (status == 401 || status == 403)
        return "; check \"keys\" and \"token_file\"";
    return status / 100 == 3 ? "; no redirect is followed, so put the final URL into \"keys\"" : "";
}

static struct json_document *download(const struct fetch *fetch, const char *url)
{
    struct json_document *document = NULL;
    char reason[CURL_ERROR_SIZE] = "";
    struct buffer body = {0};
    long status = 0;

    CURL *curl = curl_easy_init();
    if (curl == NULL)
        memory_exhausted();
    set_options(curl, fetch, url);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, reason);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_bytes);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, &body);
    CURLcode code = curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_cleanup(curl);
    if (code != CURLE_OK && body.length <= BYTES_MAX)
        fail(fetch, url, reason[0] != '\0' ? libcurl_safe_error(reason) : curl_easy_strerror(code));
    else if (status != 200)
        problem_set(fetch->problem, ERROR_IO, "%.200s: it replies with status %ld%s", url, status,
                    advice_for(status));
    else
        document = parse(fetch, url, body.data, body.length);
    buffer_deinit(&body);
    return document;
}

// ---- Keys ---------------------------------------------------------------------------------------

static struct key_set *keys_at(const struct fetch *fetch, const char *from)
{
    struct json_document *document =
        fetch_is_from_file(fetch->place) ? read_file(fetch, from) : download(fetch, from);
    struct problem wrong;

    if (document == NULL)
        return NULL;
    struct key_set *set = key_set_parse(json_root(document), &wrong);
    if (set == NULL)
        fail(fetch, from, wrong.detail);
    json_free(document);
    return set;
}

// A remote issuer cannot send the node to its own loopback.
static struct key_set *keys_named_by(const struct fetch *fetch, const char *url,
                                     struct json_object *settings)
{
    const char *issuer = json_plain_member(settings, "issuer");
    const char *keys = json_plain_member(settings, "jwks_uri");

    if (strcmp(issuer, fetch->place->issuer) != 0)
        problem_set(fetch->problem, ERROR_IO,
                    "%.200s: it names the issuer \"%.200s\"; the entry must have the same text",
                    url, issuer);
    else if (kind_of(keys) != URL_REMOTE && kind_of(keys) != kind_of(issuer))
        fail(fetch, url, "its \"jwks_uri\" is no https URL of another machine; set \"keys\"");
    else
        return keys_at(fetch, keys);
    return NULL;
}

static struct key_set *discover(const struct fetch *fetch)
{
    const char *issuer = fetch->place->issuer;
    size_t length = strlen(issuer);

    char *url = memory_format("%.*s/.well-known/openid-configuration",
                              (int)length - (issuer[length - 1] == '/'), issuer);
    struct json_document *document = download(fetch, url);
    struct key_set *set = document != NULL ? keys_named_by(fetch, url, json_root(document)) : NULL;
    json_free(document);
    free(url);
    return set;
}

// Kubernetes replaces the token from time to time, and lets all users of the pod read it.
static bool read_token(struct fetch *fetch)
{
    struct small_file file = small_file_read(fetch->place->token_file);
    struct secret_token token;

    const char *wrong =
        file.problem != NULL ? file.problem : secret_text_token(file.bytes, file.length, &token);
    if (wrong != NULL)
        fail(fetch, "\"token_file\"", wrong);
    else
        fetch->token = memory_format("%.*s", (int)token.value.length, token.value.text);
    small_file_deinit(&file);
    return wrong == NULL;
}

// The token goes only to the operator's own URL, never to one that a document names.
struct key_set *fetch_keys(const struct key_place *place, const atomic_bool *cancelled,
                           struct problem *problem)
{
    struct fetch fetch = {.place = place, .cancelled = cancelled, .problem = problem};

    if (place->keys[0] == '\0')
        return discover(&fetch);
    if (place->token_file[0] != '\0' && !read_token(&fetch))
        return NULL;
    struct key_set *set = keys_at(&fetch, place->keys);
    free(fetch.token);
    return set;
}
