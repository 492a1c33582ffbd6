// SPDX-License-Identifier: Apache-2.0
// The first row that matches a key decides. ZooKeeper turns an unknown key into a system property,
// so such a key may matter, and is never passed over in silence.
#include "server/takeover/keys.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/memory.h"

enum fate {
    TRANSLATED, // by settings.c, or by the armed node
    NOT_NEEDED,
    NAMED,
    REFUSED, // concerns security
};

struct key_row {
    const char *keys; // patterns for fnmatch, separated by blanks
    enum fate fate;
    // Returns whether nothing is lost with this value; NULL: something is always lost.
    bool (*is_harmless)(const struct keys_case *given, const char *value);
    const char *advice;
};

static bool is_off(const struct keys_case *given, const char *value)
{
    (void)given;
    return value[0] == '\0' || strcasecmp(value, "false") == 0;
}

static bool is_on(const struct keys_case *given, const char *value)
{
    (void)given;
    return strcasecmp(value, "true") == 0;
}

static bool is_not_yes(const struct keys_case *given, const char *value)
{
    (void)given;
    return strcmp(value, "yes") != 0;
}

static bool is_sha1(const struct keys_case *given, const char *value)
{
    (void)given;
    return strcasecmp(value, "SHA1") == 0 || strcasecmp(value, "SHA-1") == 0;
}

static bool is_optional(const struct keys_case *given, const char *value)
{
    (void)given;
    return strcasecmp(value, "none") == 0 || strcasecmp(value, "want") == 0;
}

static bool fits_a_request(const struct keys_case *given, const char *value)
{
    (void)given;
    return strtoll(value, NULL, 0) <= 1 << 20;
}

// settings.c keeps a limit only if it is above Curlew's default.
static bool is_no_low_limit(const struct keys_case *given, const char *value)
{
    long long limit = strtoll(value, NULL, 10);

    (void)given;
    return limit <= 0 || limit >= KEYS_CONNECTIONS;
}

static bool guards_peers(const struct keys_case *given, const char *value)
{
    const struct options *options = given->options;

    return is_off(given, value) || options->peer_secret[0] != '\0' ||
           options->peer_certificate[0] != '\0' ||
           (options->peers[0] == '\0' && options->peer_address[0] == '\0');
}

static bool has_root_token(const struct keys_case *given, const char *value)
{
    return value[0] == '\0' || given->options->root_token_file[0] != '\0';
}

static bool has_tls(const struct keys_case *given, const char *value)
{
    return is_off(given, value) || given->options->tls_certificate[0] != '\0';
}

// By default, ZooKeeper admits only clients with a certificate to this port.
static bool keeps_secure_port(const struct keys_case *given, const char *value)
{
    const char *wanted = properties_get(&given->cfg->properties, "ssl.clientAuth");

    if (wanted == NULL)
        wanted = properties_get(given->flags, "ssl.clientAuth");
    return has_tls(given, value) && given->cfg->secure_port == given->cfg->client.port &&
           wanted != NULL && is_optional(given, wanted);
}

#define SECURE_PORT "secureClientPort"

static const struct key_row rows[] = {
    {"dataDir dataLogDir dynamicConfigFile clientPort clientPortAddress secureClientPortAddress "
     "server.[-+0-9]* peerType standaloneEnabled tickTime minSessionTimeout maxSessionTimeout "
     "audit.enable",
     TRANSLATED, NULL, NULL},
    {"initLimit syncLimit connectToLearnerMasterLimit electionAlg electionPortBindRetry cnxTimeout "
     "quorumCnxnTimeoutMs quorum.cnxn.threads.size tcpKeepAlive syncEnabled autopurge.* snapCount "
     "snapSizeLimitInKb preAllocSize txnLogSizeLimitInKb commitLogCount snapshot.* digest.enabled "
     "fsync.warningthresholdms extendedTypesEnabled serverCnxnFactory clientCnxnSocket nio.* "
     "commitProcessor.* globalOutstandingLimit clientPortListenBacklog enableEagerACLCheck "
     "datadir.autocreate db.autocreate multiAddress.* jvm.pause.* jmx.log4j.* log.dir log.file "
     "log.threshold root.logger",
     NOT_NEEDED, NULL, NULL},
    {"maxClientCnxns", NAMED, is_no_low_limit, "--max-connections-per-address sets such a limit"},
    {"maxCnxns", NAMED, is_no_low_limit, "--max-connections sets such a limit"},
    {"jute.maxbuffer", NAMED, fits_a_request, "requests above 1 MiB are refused"},
    {"4lw.commands.whitelist", NAMED, NULL, "a fixed set of commands is always answered"},
    {"admin.enableServer admin.server* admin.commandURL admin.idleTimeout", NAMED, is_off,
     "/commands/NAME is on the client port"},
    {"metricsProvider.className metricsProvider.http* metricsProvider.exportJvmInfo", NAMED, NULL,
     "/metrics is on the client port, with other names"},
    {"reconfigEnabled", NAMED, is_off, "clients cannot use reconfig"},
    {"localSessions*Enabled readonlymode.enabled", NAMED, is_off, "Curlew has no such mode"},
    {"quorumListenOnAllIPs", NAMED, is_off, "a node listens on its own entry of CURLEW_PEERS"},
    {"group.* weight.* oraclePath", NAMED, NULL, "a majority of the voters decides"},
    {"forceSync", NAMED, NULL, "every write is flushed"},
    {"skipACL", REFUSED, is_not_yes, "Curlew always enforces access lists"},
    {"sslQuorum* ssl.quorum.* portUnification quorum.auth.*", REFUSED, guards_peers,
     "set CURLEW_PEER_SECRET or CURLEW_PEER_CERTIFICATE instead"},
    {"superDigest DigestAuthenticationProvider.superDigest", REFUSED, has_root_token,
     "set CURLEW_ROOT_TOKEN_FILE instead"},
    {"DigestAuthenticationProvider.enabled", REFUSED, is_on, "clients can always use digest"},
    {"DigestAuthenticationProvider.digestAlg", REFUSED, is_sha1,
     "only SHA-1 digests in access lists match a password"},
    {SECURE_PORT, REFUSED, keeps_secure_port,
     "Curlew has one client port, with TLS if CURLEW_TLS_CERTIFICATE is set, and admits clients "
     "without a certificate"},
    {"ssl.clientAuth", REFUSED, is_optional, "Curlew admits clients without a certificate"},
    {"client.portUnification", REFUSED, is_off,
     "clients on other machines must all use TLS, or none"},
    {"ssl.* client.certReload admin.forceHttps", REFUSED, has_tls,
     "set CURLEW_TLS_CERTIFICATE and CURLEW_TLS_KEY instead"},
    {"authProvider.* *[Ss][Aa][Ss][Ll]* kerberos.* jaas* superUser requireClientAuthScheme "
     "java.security.auth.login.config",
     REFUSED, is_off, "clients can authenticate only with digest, ip or a token"},
    {"enforce.auth.*", REFUSED, is_off,
     "clients need no credentials until you delete the user anonymous"},
};
static const struct key_row unknown = {"", NAMED, NULL, "Curlew has no such setting"};
static const struct key_row suspect = {"", REFUSED, is_off, "it seems to concern security"};

// `words` are separated by blanks or commas.
static bool matches(const char *words, const char *key, int flags)
{
    char *copy = memory_string(words), *rest = copy;
    bool found = false;

    while (!found && rest != NULL)
        found = fnmatch(strsep(&rest, " ,"), key, flags) == 0;
    free(copy);
    return found;
}

static const struct key_row *find_row(const char *key)
{
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        if (matches(rows[i].keys, key, 0))
            return &rows[i];
    }
    return matches("*ssl* *tls* *auth* *acl* *kerberos* *secur*", key, FNM_CASEFOLD) ? &suspect
                                                                                     : &unknown;
}

static void judge(const struct keys_case *given, const struct property *setting, const char *place,
                  FILE *notes, struct buffer *refused)
{
    const struct key_row *row = find_row(setting->key);
    int shown = 0;

    // A line without a value sets nothing, and may be a part of a password.
    if (row->fate < NAMED || (row == &unknown && setting->value[0] == '\0') ||
        (row->is_harmless != NULL && row->is_harmless(given, setting->value)))
        return;
    while (shown < 80 && (unsigned char)setting->key[shown] > ' ' && setting->key[shown] != 0x7f)
        shown++;
    bool refuses = row->fate == REFUSED && !matches(given->without, setting->key, 0);
    fprintf(notes, "curlewd: %.*s%s %s kept: %s\n", shown, setting->key, place,
            refuses ? "cannot be" : "is not", row->advice);
    if (refuses)
        buffer_printf(refused, ",%.*s", shown, setting->key);
}

enum error keys_judge(const struct keys_case *given, FILE *notes, struct failure *failure)
{
    const struct properties *file = &given->cfg->properties;
    struct buffer refused = {0};
    enum error error = ERROR_OK;

    for (size_t i = 0; i < file->count; i++)
        judge(given, &file->items[i], "", notes, &refused);
    for (size_t i = 0; i < given->flags->count; i++)
        judge(given, &given->flags->items[i], " on ZooKeeper's command line", notes, &refused);
    if (given->cfg->secure_port != 0 && properties_get(file, SECURE_PORT) == NULL)
        judge(given, &(struct property){(char[]){SECURE_PORT}, (char[]){"set"}},
              " in this server's line", notes, &refused);
    if (refused.length > 0)
        error = failure_set(
            failure, ERROR_USAGE,
            "these settings concern security. If you can do without them, add --without %.*s",
            (int)refused.length - 1, (const char *)refused.data + 1);
    buffer_deinit(&refused);
    return error;
}
