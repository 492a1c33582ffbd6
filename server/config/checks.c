// SPDX-License-Identifier: Apache-2.0
// Each check stands next to the function that interprets the value. options.h declares those.
#include "server/config/checks.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "edge/door/listen_address.h"
#include "server/config/client_url.h"
#include "server/config/names.h"
#include "server/config/peer_list.h"
#include "storage/command/principal.h"

static enum error check_client_address(const char *name, const char *text, struct failure *failure)
{
    struct listen_address ignored;

    if (listen_address_parse(text, &ignored))
        return ERROR_OK;
    return failure_set(failure, ERROR_USAGE,
                       "%s is \"%.300s\"; it must be ADDR:PORT, such as 127.0.0.1:2181, or *:2181 "
                       "for all addresses",
                       name, text);
}

static enum error check_peer_address(const struct options *options, struct failure *failure)
{
    const char *address = options->peer_address;
    struct host_port ignored;

    if (address[0] == '\0')
        return ERROR_OK;
    if (!host_port_parse(address, strlen(address), PEER_PORT_DEFAULT, &ignored))
        return failure_set(
            failure, ERROR_USAGE,
            "--peer-address: \"%.300s\" is not an address; give HOST, HOST:PORT or [V6]:PORT",
            address);
    return ERROR_OK;
}

bool options_may_create_cluster(const struct options *options)
{
    return strcmp(options->create_cluster, "never") != 0;
}

static enum error check_create_cluster(const struct options *options, struct failure *failure)
{
    if (!options_may_create_cluster(options) || strcmp(options->create_cluster, "auto") == 0)
        return ERROR_OK;
    return failure_set(failure, ERROR_USAGE,
                       "--create-cluster is \"%.300s\"; it must be auto or never",
                       options->create_cluster);
}

enum console_mode options_console(const struct options *options)
{
    if (strcmp(options->console, "read-only") == 0)
        return CONSOLE_READ_ONLY;
    return strcmp(options->console, "on") == 0 ? CONSOLE_ON : CONSOLE_OFF;
}

enum http2_mode options_http2(const struct options *options)
{
    if (strcmp(options->http2, "prefer") == 0)
        return HTTP2_PREFER;
    return strcmp(options->http2, "allow") == 0 ? HTTP2_ALLOW : HTTP2_OFF;
}

static enum error check_http2(const struct options *options, struct failure *failure)
{
    if (options_http2(options) != HTTP2_OFF || strcmp(options->http2, "off") == 0)
        return ERROR_OK;
    return failure_set(failure, ERROR_USAGE,
                       "--http2 is \"%.300s\"; it must be off, allow or prefer", options->http2);
}

static enum error check_console(const struct options *options, struct failure *failure)
{
    if (options_console(options) != CONSOLE_OFF || strcmp(options->console, "off") == 0)
        return ERROR_OK;
    return failure_set(failure, ERROR_USAGE, "--console is \"%s\"; it must be on, off or read-only",
                       options->console);
}

static enum error check_timeouts(const struct options *options, struct failure *failure)
{
    if (options->zookeeper_timeout_min_ms <= options->zookeeper_timeout_max_ms)
        return ERROR_OK;
    return failure_set(failure, ERROR_USAGE,
                       "--zookeeper-timeout-min is longer than --zookeeper-timeout-max");
}

bool options_serve_tls(const struct options *options)
{
    return options->tls_certificate[0] != '\0' || options->cluster_key[0] != '\0';
}

const char *options_peer_authority(const struct options *options)
{
    return options->cluster_key[0] != '\0' ? options->cluster_key : options->peer_authority;
}

bool options_guard_peers(const struct options *options)
{
    return options->peer_secret[0] != '\0' || options_peer_authority(options)[0] != '\0';
}

// An incomplete set of TLS options is an error, so that it cannot silently disable TLS.
static enum error check_tls(const struct options *options, struct failure *failure)
{
    bool certificate = options->peer_certificate[0] != '\0';
    bool key = options->peer_key[0] != '\0';
    bool authority = options->peer_authority[0] != '\0';

    if ((options->tls_certificate[0] != '\0') != (options->tls_key[0] != '\0'))
        return failure_set(failure, ERROR_USAGE,
                           "TLS for clients needs both --tls-certificate and --tls-key");
    if (options->tls_authority[0] != '\0' && !options_serve_tls(options))
        return failure_set(failure, ERROR_USAGE, "--tls-authority needs --tls-certificate");
    if (options->cluster_key[0] != '\0' && (certificate || key || authority))
        return failure_set(failure, ERROR_USAGE,
                           "with --cluster-key, the node makes its own certificate: remove "
                           "--peer-certificate, --peer-key and --peer-authority");
    if (certificate == key && key == authority)
        return ERROR_OK;
    return failure_set(failure, ERROR_USAGE,
                       "TLS between nodes needs all of --peer-certificate, --peer-key and "
                       "--peer-authority");
}

static enum error check_access(const struct options *options, struct failure *failure)
{
    const char *access = options->access;

    if (access[0] != '\0' && strcmp(access, "open") != 0 && strcmp(access, "closed") != 0)
        return failure_set(failure, ERROR_USAGE,
                           "--access is \"%.300s\"; it must be open or closed", access);
    return options->published[0] != '\0'
               ? check_client_address("--published", options->published, failure)
               : ERROR_OK;
}

static enum error check_audit(const struct options *options, struct failure *failure)
{
    static const char *const switches[] = {"on", "off", "true", "false",  "yes",   "no",
                                           "0",  "1",   "none", "stdout", "stderr"};

    for (size_t i = 0; i < sizeof switches / sizeof switches[0]; i++) {
        if (strcasecmp(options->audit, switches[i]) == 0)
            return failure_set(failure, ERROR_USAGE,
                               "--audit names a file and is not a switch: give a path such as "
                               "./%s, - for standard output, or nothing",
                               options->audit);
    }
    return ERROR_OK;
}

// Returns 0 if the text is no address.
static unsigned long port_of(const char *text)
{
    struct listen_address address;

    return listen_address_parse(text, &address) ? strtoul(address.port, NULL, 10) : 0;
}

static enum error check_client_tls(const struct options *options, struct failure *failure)
{
    const char *auth = options->tls_client_auth, *plain = options->zookeeper_plain;

    if (strcmp(plain, "local") != 0 && strcmp(plain, "all") != 0)
        return failure_set(failure, ERROR_USAGE,
                           "--zookeeper-plain is \"%.300s\"; it must be local or all", plain);
    if (auth[0] != '\0' && strcmp(auth, "want") != 0 && strcmp(auth, "need") != 0)
        return failure_set(failure, ERROR_USAGE,
                           "--tls-client-auth is \"%.300s\"; it must be want or need", auth);
    if (auth[0] != '\0' && options->tls_authority[0] == '\0')
        return failure_set(failure, ERROR_USAGE, "--tls-client-auth needs --tls-authority");
    if (options->tls_listen[0] == '\0')
        return ERROR_OK;
    if (!options_serve_tls(options))
        return failure_set(failure, ERROR_USAGE, "--tls-listen needs --tls-certificate");
    if (port_of(options->tls_listen) != 0 &&
        port_of(options->tls_listen) == port_of(options->listen))
        return failure_set(failure, ERROR_USAGE,
                           "--tls-listen and --listen have the same port: choose another one, or "
                           "remove --tls-listen, because --listen accepts TLS too");
    return check_client_address("--tls-listen", options->tls_listen, failure);
}

bool options_prove_names(const struct options *options)
{
    return options->sasl_passwords[0] != '\0' || options->sasl_keytab[0] != '\0' ||
           options->tls_client_auth[0] != '\0';
}

const char *options_login_needs_word(unsigned proofs)
{
    static const char *const words[] = {
        [0] = "any", [PROOF_SASL] = "sasl", [PROOF_X509] = "x509", [PROOF_BOTH] = "both"};

    return words[proofs];
}

unsigned options_login_needs(const struct options *options)
{
    unsigned proofs = PROOF_BOTH;

    while (proofs > 0 &&
           strcmp(options->zookeeper_login_needs, options_login_needs_word(proofs)) != 0)
        proofs--;
    return proofs;
}

static enum error check_login_needs(const struct options *options, struct failure *failure)
{
    const char *word = options->zookeeper_login_needs;
    unsigned needs = options_login_needs(options);

    if (strcmp(word, options_login_needs_word(needs)) != 0)
        return failure_set(
            failure, ERROR_USAGE,
            "--zookeeper-login-needs is \"%.300s\"; it must be any, sasl, x509 or both", word);
    if ((needs & PROOF_SASL) != 0 && options->sasl_passwords[0] == '\0' &&
        options->sasl_keytab[0] == '\0')
        return failure_set(failure, ERROR_USAGE,
                           "with --zookeeper-login-needs %s, set --sasl-passwords or --sasl-keytab",
                           word);
    if ((needs & PROOF_X509) != 0 && options->tls_client_auth[0] == '\0')
        return failure_set(failure, ERROR_USAGE,
                           "with --zookeeper-login-needs %s, set --tls-client-auth", word);
    return ERROR_OK;
}

static enum error check_logins(const struct options *options, struct failure *failure)
{
    const char *user = options->zookeeper_login_user;

    for (const char *const *part = options->sasl_remove.values; *part != NULL; part++) {
        if (strcmp(*part, "host") != 0 && strcmp(*part, "realm") != 0)
            return failure_set(failure, ERROR_USAGE,
                               "--sasl-remove is \"%.300s\"; it must be host or realm", *part);
    }
    if (user[0] == '\0' ||
        (user_name_valid(user, strlen(user)) && strcmp(user, USER_ANONYMOUS) != 0))
        return ERROR_OK;
    return failure_set(
        failure, ERROR_USAGE,
        "--zookeeper-login-user is \"%.300s\"; it must be a user's name of lowercase "
        "letters, digits, dots, underscores or hyphens, and not root or anonymous",
        user);
}

enum error options_check_values(struct options *options, struct failure *failure)
{
    enum log_level level;
    struct peer_list list;
    enum error error = ERROR_OK;

    if (!log_parse_level(options->log_level, &level))
        error = failure_set(failure, ERROR_USAGE,
                            "--log-level is \"%s\"; it must be debug, info, warning or error",
                            options->log_level);
    if (error == ERROR_OK && strcmp(options->log_format, "logfmt") != 0 &&
        strcmp(options->log_format, "json") != 0)
        error =
            failure_set(failure, ERROR_USAGE, "--log-format is \"%s\"; it must be logfmt or json",
                        options->log_format);
    if (error == ERROR_OK)
        error = check_client_address("--listen", options->listen, failure);
    if (error == ERROR_OK)
        error = client_url_check(options->client_url, failure);
    if (error == ERROR_OK)
        error = check_console(options, failure);
    if (error == ERROR_OK)
        error = check_http2(options, failure);
    if (error == ERROR_OK)
        error = check_create_cluster(options, failure);
    if (error == ERROR_OK)
        error = check_tls(options, failure);
    if (error == ERROR_OK)
        error = check_client_tls(options, failure);
    if (error == ERROR_OK)
        error = check_logins(options, failure);
    if (error == ERROR_OK)
        error = check_login_needs(options, failure);
    if (error == ERROR_OK)
        error = check_timeouts(options, failure);
    if (error == ERROR_OK)
        error = check_access(options, failure);
    if (error == ERROR_OK)
        error = check_audit(options, failure);
    if (error == ERROR_OK)
        error = names_check(options->allowed_hosts.values, options->allowed_origins.values,
                            options->token_origins.values, failure);
    if (error == ERROR_OK)
        error = check_peer_address(options, failure);
    if (error == ERROR_OK)
        error = cluster_name_parse(options->cluster_name, &options->name, failure);
    return error == ERROR_OK ? peer_list_parse(options->peers, &list, failure) : error;
}
