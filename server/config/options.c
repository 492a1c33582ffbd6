// SPDX-License-Identifier: Apache-2.0
// The table of options. To add an option, add a field to struct options and a row here. Parsing,
// the environment variable, bounds and --help follow from the row.
#include "server/config/options.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/memory.h"
#include "base/text.h"
#include "server/config/checks.h"
#include "server/config/debris.h"
#include "server/config/guesses.h"
#include "server/config/paths.h"
#include "server/config/usage.h"
#include "storage/state/session.h"

enum option_type {
    OPTION_TEXT,     // const char *
    OPTION_INPUT,    // const char *; a file with keys or secrets
    OPTION_OUTPUT,   // const char *; a path that is created if it is missing
    OPTION_LIST,     // struct option_list
    OPTION_COUNT,    // uint64_t
    OPTION_BYTES,    // uint64_t; "64MiB", "1GiB", "4096"
    OPTION_DURATION, // uint64_t, milliseconds; "500ms", "1.5s", "1h30m", "7d"
    OPTION_FLAG,     // bool, no value
};

struct option_row {
    const char *name;
    enum option_type type;
    size_t offset;
    const char *preset; // the default, written as a user would write it
    uint64_t minimum;
    uint64_t maximum;
    const char *value; // placeholder in --help
    const char *help;
};

#define PREFIX "CURLEW_" // of environment variables
#define MIB    (1ull << 20)
#define GIB    (1ull << 30)
#define ROW(name, type, field, preset, minimum, maximum, value, help)                              \
    {name, type, offsetof(struct options, field), preset, minimum, maximum, value, help}

static const struct option_row rows[] = {
    ROW("data-dir", OPTION_OUTPUT, data_dir, "./data", 0, 0, "DIR",
        "directory for the journal and the checkpoints; keep nothing else in it"),
    ROW("live-dir", OPTION_OUTPUT, live_dir, "", 0, 0, "DIR",
        "directory for the database, which is rebuilt at each start; each node needs its own; "
        "default: live/ in the data directory"),
    ROW("listen", OPTION_TEXT, listen, "127.0.0.1:2181", 0, 0, "ADDR:PORT",
        "address for clients; *:PORT listens on all addresses, and port 0 picks a free port. With "
        "a name, the node listens on up to 8 of its addresses; with localhost, only on loopback"),
    ROW("tls-certificate", OPTION_INPUT, tls_certificate, "", 0, 0, "FILE",
        "PEM certificate, with its chain, for TLS on the client port; clients on other machines "
        "must then use TLS, except ZooKeeper clients with --zookeeper-plain all"),
    ROW("tls-key", OPTION_INPUT, tls_key, "", 0, 0, "FILE",
        "PEM private key for --tls-certificate"),
    ROW("tls-authority", OPTION_INPUT, tls_authority, "", 0, 0, "FILE",
        "PEM certificates of the CA whose client certificates identify users; must not be the CA "
        "of the nodes"),
    ROW("tls-listen", OPTION_TEXT, tls_listen, "", 0, 0, "ADDR:PORT",
        "second address for clients, which accepts only TLS (secureClientPort); --listen still "
        "accepts TLS too"),
    ROW("tls-client-auth", OPTION_TEXT, tls_client_auth, "", 0, 0, "want|need",
        "certificates of --tls-authority also identify ZooKeeper clients (ssl.clientAuth). With "
        "need, every TLS handshake without a certificate fails, also for HTTP"),
    ROW("sasl-passwords", OPTION_INPUT, sasl_passwords, "", 0, 0, "FILE",
        "file with lines of NAME:PASSWORD, with which ZooKeeper clients log in by DIGEST-MD5; "
        "reloaded when it changes"),
    ROW("sasl-keytab", OPTION_INPUT, sasl_keytab, "", 0, 0, "FILE",
        "keytab of the services to which ZooKeeper clients log in with Kerberos; read at each "
        "login"),
    ROW("sasl-remove", OPTION_LIST, sasl_remove, NULL, 0, 0, "host|realm",
        "part to remove from the Kerberos names of this node's own realm (repeatable)"),
    ROW("access", OPTION_TEXT, access, "", 0, 0, "open|closed",
        "open: clients need no token to read and write everything; closed: they need one. "
        "--zookeeper-login-user, or a --tls-listen that other machines can reach, changes the "
        "default to closed; default: open if the node has not run closed, and only this machine "
        "can reach it, judged by --published, or else by --listen, --peers and --peer-address"),
    ROW("published", OPTION_TEXT, published, "", 0, 0, "ADDR:PORT",
        "address at which clients reach this node, if it differs from --listen, such as a "
        "container's published port"),
    ROW("client-url", OPTION_TEXT, client_url, "", 0, 0, "URL",
        "URL of this node that /v1/cluster gives to clients; default: from --listen or, if that is "
        "all addresses, from --published, which in a cluster must name this node's host"),
    ROW("root-token-file", OPTION_INPUT, root_token_file, "", 0, 0, "FILE",
        "file with a root token for all nodes, in addition to the one that 'curlewd token' prints; "
        "reloaded when it changes"),
    ROW("jwt-issuers", OPTION_INPUT, jwt_issuers, "", 0, 0, "FILE",
        "JSON file with the issuers whose JWTs are accepted as tokens, and the rules that give "
        "them "
        "users; reloaded when it changes"),
    ROW("audit", OPTION_OUTPUT, audit, "", 0, 0, "FILE",
        "audit log with one line of JSON for each change, backup and refused request; - is "
        "standard "
        "output. If the file is moved, a new one is created"),
    ROW("id", OPTION_COUNT, id, "0", 0, 65535, "N",
        "number of this node; 0 uses the stored number or, for a new data directory, this host's "
        "number in --peers, found by its name or --peer-address. Without --peers it is 1; a host "
        "that is not in --peers joins as a new member"),
    ROW("peers", OPTION_TEXT, peers, "", 0, 0, "LIST",
        "initial members of the cluster, the same on every node: 1=HOST:PORT,2=HOST:PORT,... or "
        "HOST,HOST,... for nodes 1, 2, ... on port 2190. A node listens for other nodes on its own "
        "entry; default: a cluster of one"),
    ROW("create-cluster", OPTION_TEXT, create_cluster, "auto", 0, 0, "auto|never",
        "auto: nodes with empty data directories create a cluster, unless an existing one contacts "
        "them; never: such a node only waits to be admitted. Has no effect on a node that has a "
        "cluster, or on restore and adopt"),
    ROW("cluster-name", OPTION_TEXT, cluster_name, "", 0, 0, "NAME[:COLOUR]",
        "name of the cluster for people, the same on every node: 1 to 40 letters, digits, dots, "
        "underscores or hyphens. COLOUR marks it in the console: red, orange, yellow, green, blue, "
        "purple or grey"),
    ROW("peer-address", OPTION_TEXT, peer_address, "", 0, 0, "HOST:PORT",
        "address at which other nodes reach this node; without PORT, 2190. A node that is not in "
        "--peers joins that cluster. Without --peers, other nodes can join only if this is set; "
        "default: this node's entry in --peers, or else the host name"),
    ROW("cluster-key", OPTION_INPUT, cluster_key, "", 0, 0, "FILE",
        "key from 'curlew new-cluster', with which the node signs and renews its own certificate, "
        "for TLS between nodes and, without --tls-certificate, for clients; reloaded when it "
        "changes"),
    ROW("peer-certificate", OPTION_INPUT, peer_certificate, "", 0, 0, "FILE",
        "PEM certificate of this node, for TLS between nodes without --cluster-key"),
    ROW("peer-key", OPTION_INPUT, peer_key, "", 0, 0, "FILE",
        "PEM private key for --peer-certificate"),
    ROW("peer-authority", OPTION_INPUT, peer_authority, "", 0, 0, "FILE",
        "PEM certificates of the CA that signs the nodes' certificates"),
    ROW("peer-secret", OPTION_INPUT, peer_secret, "", 0, 0, "FILE",
        "file with a secret of at least 16 characters with which nodes authenticate each other; a "
        "node uses the first secret in it and accepts any"),
    ROW("heartbeat", OPTION_DURATION, heartbeat_ms, "100ms", 10, 10000, "TIME",
        "time between heartbeats; a leader that misses about three is replaced"),
    ROW("replace-after", OPTION_DURATION, replace_after_ms, "10m", 0, 604800000, "TIME",
        "how long a voter may be unreachable or lag before a spare (a member that does not vote) "
        "replaces it; 0s: never"),
    ROW("way-back", OPTION_DURATION, way_back_ms, "72h", 0, 31536000000, "TIME",
        "how long this node must have run before the cluster switches to a new release's format, "
        "after which older releases are refused; 0s: only on request"),
    ROW("allowed-host", OPTION_LIST, allowed_hosts, NULL, 0, 0, "NAME",
        "name that an open node accepts in the Host header, in addition to IP addresses, "
        "localhost, this host's name and the names in --listen, --published, --client-url and "
        "--peers; a closed node accepts any name. A certificate from --cluster-key has it too "
        "(repeatable)"),
    ROW("cors-origin", OPTION_LIST, allowed_origins, NULL, 0, 0, "ORIGIN",
        "origin whose web pages may read and write, even with the console's login (CORS; "
        "repeatable)"),
    ROW("cors-token-origin", OPTION_LIST, token_origins, NULL, 0, 0, "ORIGIN",
        "origin whose web pages may read and write, but get no rights from a cookie or a client "
        "certificate (CORS; repeatable)"),
    ROW("console", OPTION_TEXT, console, "on", 0, 0, "MODE",
        "web console at /console/: on, off, or read-only, which only shows data"),
    ROW("http2", OPTION_TEXT, http2, "allow", 0, 0, "MODE",
        "HTTP/2 for clients: off; allow, for clients that offer nothing else or use prior "
        "knowledge; or prefer, also for browsers, curl and other clients that offer both versions "
        "over TLS"),
    ROW("map-size", OPTION_BYTES, map_bytes, "64GiB", 16 * MIB, 16384 * GIB, "BYTES",
        "size of the database at which writes are refused; reserves address space, not memory"),
    ROW("disk-reserve-bytes", OPTION_BYTES, disk_reserve_bytes, "64MiB", MIB, 1024 * GIB, "BYTES",
        "space to keep free, in addition to what the journal and the next checkpoint need; with "
        "less, the node counts as full. Also applies to the database, whose file "
        "system keeps at least the room for the largest delete"),
    ROW("checkpoint-journal-bytes", OPTION_BYTES, checkpoint_journal_bytes, "64MiB", 64 << 10,
        1024 * GIB, "BYTES",
        "write a checkpoint when the journal has grown by this much. After a larger checkpoint, "
        "wait for its size, or for a million transactions or new znodes (more above 1 GB); some "
        "nodes wait up to a third longer"),
    ROW("http-workers", OPTION_COUNT, http_workers, "2", 2, 64, "N",
        "number of threads for HTTP requests and their TLS. Handshakes and ZooKeeper's clients "
        "each get as many again; without this option ZooKeeper's get one if the node may run on at "
        "most two processors"),
    ROW("stream-workers", OPTION_COUNT, stream_workers, "1", 1, 64, "N",
        "number of threads that serve the streams and long polls of HTTP/1.1"),
    ROW("max-connections", OPTION_COUNT, max_connections, NULL, 1, 1000000, "N",
        "maximum number of client connections and further HTTP/2 streams; more get 503; default: "
        "10000, or as many as fit into a quarter of the memory if that is fewer"),
    ROW("max-connections-per-address", OPTION_COUNT, max_connections_per_address, "10000", 1,
        1000000, "N", "the same maximum for one IP address; more get 429"),
    ROW("max-url-bytes", OPTION_BYTES, max_url_bytes, "8KiB", 256, 64 << 10, "BYTES",
        "maximum length of a URL's path and query; longer ones get 414"),
    ROW("max-header-bytes", OPTION_BYTES, max_header_bytes, "12KiB", 1024, 64 << 10, "BYTES",
        "maximum size of request line and headers; larger ones get 431"),
    ROW("max-body-bytes", OPTION_BYTES, max_body_bytes, "1000000", 1024, 2 * MIB, "BYTES",
        "maximum size of a value sent by HTTP; larger ones get 413. The body of a multi has room "
        "for one such "
        "value in base64"),
    ROW("max-bodies-bytes", OPTION_BYTES, max_bodies_bytes, NULL, MIB, 1024 * GIB, "BYTES",
        "memory for request bodies, unread replies and long reads; when it is full, requests get "
        "503 and events omit values; default: an eighth of the process's memory limit, from 4MiB "
        "to 1GiB"),
    ROW("max-json-depth", OPTION_COUNT, max_json_depth, "8", 3, 64, "N",
        "maximum nesting depth of a JSON body; deeper ones get 400. The limit of a merge with "
        "PATCH is always 64"),
    ROW("max-multi-ops", OPTION_COUNT, max_multi_ops, "1000", 1, COMMAND_OPS_MAX, "N",
        "maximum number of operations in a multi; more get 400"),
    ROW("max-transaction-nodes", OPTION_COUNT, max_transaction_nodes, "10000", 1,
        TRANSACTION_NODES_MAX, "N",
        "maximum number of znodes that a multi or recursive delete changes, or that a session "
        "owns; more get 422. Each 16 KiB of a value counts as one more znode"),
    ROW("max-list-items", OPTION_COUNT, max_list_items, "10000", 1, 100000, "N",
        "maximum for the limit parameter of a listing"),
    ROW("max-page-bytes", OPTION_BYTES, max_page_bytes, "4MiB", 4096, 64 * MIB, "BYTES",
        "a page of a listing ends after the item that reaches this size"),
    ROW("request-timeout", OPTION_DURATION, request_timeout_ms, "30s", 100, 3600000, "TIME",
        "time limit for receiving a request; a body that arrives at 4 KiB/s or faster may take "
        "longer"),
    ROW("idle-timeout", OPTION_DURATION, idle_timeout_ms, "5m", 1000, 86400000, "TIME",
        "close a connection that is idle, or whose client does not read, for this long"),
    ROW("stop-within", OPTION_DURATION, stop_within_ms, "8s", 0, 3600000, "TIME",
        "after SIGTERM, go on serving for at most this long while TLS clients move to other nodes"),
    ROW("keep-quorum-for", OPTION_DURATION, keep_quorum_ms, "0s", 0, 604800000, "TIME",
        "after SIGTERM, first go on voting for at most this long while the other nodes have no "
        "majority without this one"),
    ROW("wait-default", OPTION_DURATION, wait_default_ms, "10s", 0, 3600000, "TIME",
        "how long a request waits while the node starts or there is no leader"),
    ROW("wait-max", OPTION_DURATION, wait_max_ms, "60s", 0, 3600000, "TIME",
        "longest wait that a client can request with the header 'Prefer: wait'"),
    ROW("key-retention", OPTION_DURATION, key_retention_ms, "10m", 1000, 604800000, "TIME",
        "how long the result of a request with an Idempotency-Key is stored"),
    ROW("key-capacity", OPTION_COUNT, key_capacity, "1000000", 1, 100000000, "N",
        "maximum number of stored Idempotency-Key results; more keys get 429"),
    ROW("container-retention", OPTION_DURATION, container_retention_ms, "1m", 0, 86400000, "TIME",
        "how long a container znode is kept after its last child is deleted"),
    ROW("zookeeper-timeout-min", OPTION_DURATION, zookeeper_timeout_min_ms, "4s",
        SESSION_TIMEOUT_MIN_MS, SESSION_TIMEOUT_MAX_MS, "TIME",
        "minimum session timeout for ZooKeeper clients (minSessionTimeout)"),
    ROW("zookeeper-timeout-max", OPTION_DURATION, zookeeper_timeout_max_ms, "40s",
        SESSION_TIMEOUT_MIN_MS, SESSION_TIMEOUT_MAX_MS, "TIME",
        "maximum session timeout for ZooKeeper clients (maxSessionTimeout); HBase, for example, "
        "asks for 90s"),
    ROW("zookeeper-login-user", OPTION_TEXT, zookeeper_login_user, "", 0, 0, "NAME",
        "user whose grants a ZooKeeper client gets after a SASL login or with a certificate, if it "
        "has no user of its own. With it, the node is closed by default"),
    ROW("zookeeper-login-needs", OPTION_TEXT, zookeeper_login_needs, "any", 0, 0, "PROOF",
        "what a ZooKeeper client must prove before its login or certificate gives it grants: sasl "
        "(a SASL login), x509 (a certificate), both, or any of the two"),
    ROW("zookeeper-plain", OPTION_TEXT, zookeeper_plain, "local", 0, 0, "local|all",
        "ZooKeeper clients that get a session without TLS although the node has a certificate: "
        "those on this machine, or all"),
    ROW("zookeeper-request-bytes", OPTION_BYTES, zookeeper_request_bytes, "1048575", 1024, 2 * MIB,
        "BYTES",
        "maximum size of a ZooKeeper client's request (jute.maxbuffer); a larger one closes the "
        "connection. With 2MiB, a single larger write gets BadArguments instead"),
    ROW("slow-request", OPTION_DURATION, slow_request_ms, "500ms", 0, 3600000, "TIME",
        "log requests that take longer than this, with the time of each phase; 0ms: never"),
    ROW("port-taken-status", OPTION_COUNT, port_taken_status, "78", 1, 125, "N",
        "exit status of a node without a cluster if another process has its client port. The "
        "systemd unit sets one that it does not restart"),
    ROW("log-format", OPTION_TEXT, log_format, "logfmt", 0, 0, "FORMAT",
        "format of the log: logfmt or json"),
    ROW("log-level", OPTION_TEXT, log_level, "info", 0, 0, "LEVEL",
        "lowest level to log: debug, info, warning or error"),
    ROW("help", OPTION_FLAG, help, NULL, 0, 0, NULL, "print this help and exit"),
    ROW("version", OPTION_FLAG, version, NULL, 0, 0, NULL, "print the version and exit"),
};
enum { ROW_COUNT = sizeof rows / sizeof rows[0], NAME_MAX_BYTES = 64 };
_Static_assert(sizeof rows / sizeof rows[0] <= OPTIONS_MAX,
               "more options than struct options has room for");
enum { HELP_COLUMN = 36, HELP_WIDTH = 80, HELP_MAX_BYTES = 512 };

static const struct option_row *find_row(const char *name, size_t length)
{
    for (size_t i = 0; i < ROW_COUNT; i++) {
        if (strlen(rows[i].name) == length && memcmp(rows[i].name, name, length) == 0)
            return &rows[i];
    }
    return NULL;
}

// Returns the option that an unknown name probably means, or NULL.
static const struct option_row *nearest_row(const char *name)
{
    const char *names[ROW_COUNT + 1] = {0};

    for (size_t i = 0; i < ROW_COUNT; i++)
        names[i] = rows[i].name;
    const char *meant = guess_option(name, names);
    return meant != NULL ? find_row(meant, strlen(meant)) : NULL;
}

// The message contains only the name, because the value may be a secret.
static enum error unknown_option(const char *argument, struct failure *failure)
{
    char name[NAME_MAX_BYTES];
    int length = (int)strcspn(argument + 2, "= \t\r\n");

    snprintf(name, sizeof name, "%.*s", length, argument + 2);
    const struct option_row *nearest = nearest_row(name);
    if (nearest == NULL)
        return failure_set(failure, ERROR_USAGE, "unknown option --%s; --help lists them", name);
    if (strcmp(nearest->name, name) == 0)
        return failure_set(failure, ERROR_USAGE,
                           "--%s has a blank or line end in the same argument; write %s", name,
                           nearest->value != NULL ? "= before its value" : "it without");
    return failure_set(failure, ERROR_USAGE, "unknown option --%s: did you mean --%s?", name,
                       nearest->name);
}

static const struct text_unit byte_units[] = {
    {"", 1},    {"B", 1},     {"K", 1024},       {"KiB", 1024},       {"M", MIB}, {"MiB", MIB},
    {"G", GIB}, {"GiB", GIB}, {"T", 1024 * GIB}, {"TiB", 1024 * GIB}, {NULL, 0}};
static const struct text_unit count_units[] = {{"", 1}, {NULL, 0}};

// Returns NULL, or else what the text must be.
static const char *parse_number(enum option_type type, const char *text, uint64_t *number)
{
    int64_t ms = 0;

    if (type == OPTION_COUNT)
        return text_amount(text, count_units, number) ? NULL : "a number";
    if (type == OPTION_BYTES)
        return text_amount(text, byte_units, number)
                   ? NULL
                   : "a size such as 64MiB: a whole number of bytes, KiB, MiB, GiB or TiB";
    const char *wanted = text_duration(text, &ms);
    *number = (uint64_t)ms;
    return ms == INT64_MAX ? NULL : wanted; // the caller names the range
}

static enum error set_number(const struct option_row *row, const char *source, const char *text,
                             uint64_t *field, struct failure *failure)
{
    uint64_t number;
    const char *wanted = parse_number(row->type, text, &number);

    if (wanted != NULL)
        return failure_set(failure, ERROR_USAGE, "%s is \"%.200s\"; it must be %s", source, text,
                           wanted);
    if (number < row->minimum || number > row->maximum)
        return failure_set(
            failure, ERROR_USAGE, "%s is \"%s\"; it must be between %" PRIu64 " and %" PRIu64 "%s",
            source, text, row->minimum, row->maximum, row->type == OPTION_DURATION ? " ms" : "");
    *field = number;
    return ERROR_OK;
}

static char *trim(char *text)
{
    text += strspn(text, " \t");
    size_t length = strlen(text);
    while (length > 0 && strchr(" \t", text[length - 1]) != NULL)
        length--;
    text[length] = '\0';
    return text;
}

// Splits `text` at commas. Drops empty values and the whitespace around each value.
static enum error add_values(struct option_list *list, const char *source, const char *text,
                             struct failure *failure)
{
    char *copy = list->text + list->text_length;
    size_t room = sizeof list->text - list->text_length;

    if (strlen(text) >= room)
        return failure_set(failure, ERROR_USAGE, "%s is longer than %zu bytes", source,
                           sizeof list->text - 1);
    memcpy(copy, text, strlen(text) + 1);
    list->text_length += strlen(text) + 1;
    while (copy != NULL) {
        const char *value = trim(strsep(&copy, ","));
        if (value[0] == '\0')
            continue;
        if (list->count == OPTION_VALUES_MAX)
            return failure_set(failure, ERROR_USAGE, "%s may be given at most %d times", source,
                               OPTION_VALUES_MAX);
        list->values[list->count++] = value;
    }
    return ERROR_OK;
}

// `name` is that of the option or its variable, for error messages.
static enum error set_value(struct options *options, const struct option_row *row,
                            enum option_source source, const char *name, const char *text,
                            struct failure *failure)
{
    void *field = (char *)options + row->offset;
    bool overrides = source != options->sources[row - rows];

    options->sources[row - rows] = source;
    options->texts[row - rows] = text;
    switch (row->type) {
    case OPTION_TEXT:
    case OPTION_INPUT:
    case OPTION_OUTPUT:
        *(const char **)field = text;
        return ERROR_OK;
    case OPTION_LIST:
        if (overrides)
            *(struct option_list *)field = (struct option_list){0};
        return add_values(field, name, text, failure);
    case OPTION_COUNT:
    case OPTION_BYTES:
    case OPTION_DURATION:
        return set_number(row, name, text, field, failure);
    case OPTION_FLAG:
        *(bool *)field = true;
        return ERROR_OK;
    }
    UNREACHABLE();
}

static void environment_name(const struct option_row *row, char into[NAME_MAX_BYTES])
{
    snprintf(into, NAME_MAX_BYTES, PREFIX "%s", row->name);
    for (char *at = into; *at != '\0'; at++)
        *at = *at == '-' ? '_' : (char)toupper((unsigned char)*at);
}

// Writes the name under which the option was given: that of its variable, or "--name".
static void given_name(const struct options *options, const struct option_row *row,
                       char into[NAME_MAX_BYTES])
{
    if (options->sources[row - rows] == OPTION_ENVIRONMENT)
        environment_name(row, into);
    else
        snprintf(into, NAME_MAX_BYTES, "--%s", row->name);
}

// Sets an option to its default, and then to the value of its environment variable, if any.
static enum error set_from_environment(struct options *options, const struct option_row *row,
                                       struct failure *failure)
{
    char name[NAME_MAX_BYTES];

    environment_name(row, name);
    if (row->preset != NULL)
        ASSERT(set_value(options, row, OPTION_PRESET, name, row->preset, failure) == ERROR_OK);
    const char *text = row->type == OPTION_FLAG ? NULL : getenv(name);
    if (text == NULL || text[0] == '\0')
        return ERROR_OK;
    return set_value(options, row, OPTION_ENVIRONMENT, name, text, failure);
}

// Parses "--name value" or "--name=value". Sets `*taken` to the number of arguments used. `*last`
// is the previous option, or NULL.
static enum error set_from_argument(struct options *options, char **arguments, int *taken,
                                    const struct option_row **last, struct failure *failure)
{
    const char *name = strcmp(arguments[0], "-h") == 0 ? "--help" : arguments[0];
    size_t length = strcspn(name, "=");
    bool is_option = strncmp(name, "--", 2) == 0;
    char source[NAME_MAX_BYTES];

    *taken = 1;
    if (!is_option && *last != NULL && (*last)->type == OPTION_INPUT)
        return failure_set(failure, ERROR_USAGE,
                           "unexpected argument after --%s; give the name of one file, not its "
                           "content (the argument is not shown, because it may be a secret)",
                           (*last)->name);
    if (!is_option) {
        int shown = strncmp(name, "clw_", 4) == 0 ? 4 : (int)length; // never a token or a value
        return failure_set(failure, ERROR_USAGE,
                           "unexpected argument \"%.*s%s\"; options start with --", shown, name,
                           name[shown] != '\0' ? "..." : "");
    }
    const struct option_row *row = *last = find_row(name + 2, length - 2);
    if (row == NULL)
        return unknown_option(name, failure);
    snprintf(source, sizeof source, "--%s", row->name);
    if (row->type == OPTION_FLAG && name[length] == '=')
        return failure_set(failure, ERROR_USAGE, "%s takes no value", source);
    if (row->type == OPTION_FLAG)
        return set_value(options, row, OPTION_COMMAND_LINE, source, "", failure);
    const char *text = name[length] == '=' ? name + length + 1 : arguments[1];
    if (text == NULL)
        return failure_set(failure, ERROR_USAGE, "%s needs a value: %s", source, row->value);
    *taken = name[length] == '=' ? 1 : 2;
    return set_value(options, row, OPTION_COMMAND_LINE, source, text, failure);
}

static enum error parse(int argc, char **argv, struct options *options, struct failure *failure)
{
    const struct option_row *last = NULL;
    enum error error = ERROR_OK;
    int taken;

    *options = (struct options){0};
    for (size_t i = 0; i < ROW_COUNT && error == ERROR_OK; i++)
        error = set_from_environment(options, &rows[i], failure);
    for (int i = 1; i < argc && error == ERROR_OK; i += taken)
        error = set_from_argument(options, &argv[i], &taken, &last, failure);
    return error == ERROR_OK ? options_check_values(options, failure) : error;
}

enum error options_parse(int argc, char **argv, struct options *options, struct failure *failure)
{
    enum error error = parse(argc, argv, options, failure);
    char name[NAME_MAX_BYTES];

    // A message about a value begins with the name of its option or variable.
    size_t length = error != ERROR_OK ? strcspn(failure->text, " :") : 0;
    for (const struct option_row *row = rows; row < rows + ROW_COUNT && length > 2; row++) {
        given_name(options, row, name);
        bool meant = row == find_row(failure->text + 2, length - 2) ||
                     (strlen(name) == length && strncmp(name, failure->text, length) == 0);
        if (meant && options->texts[row - rows] != NULL)
            debris_explain(name, options->texts[row - rows], failure);
    }
    return error;
}

// A node that no other node can reach does not read the files for them, except to compare the two
// authorities.
static bool is_unread(const struct options *options, const struct option_row *row)
{
    if (strcmp(row->name, "peer-authority") == 0 && options->tls_authority[0] != '\0')
        return false;
    return strncmp(row->name, "peer-", 5) == 0 && options->peers[0] == '\0' &&
           options->peer_address[0] == '\0';
}

enum error options_check_paths(const struct options *options, bool only_directories,
                               struct failure *failure)
{
    char name[NAME_MAX_BYTES], quoted[LOG_QUOTED_MAX];
    enum error error = ERROR_OK;

    for (const struct option_row *row = rows; row < rows + ROW_COUNT && error == ERROR_OK; row++) {
        const char *path = options->texts[row - rows];
        given_name(options, row, name);
        if (row->type == OPTION_OUTPUT && (!only_directories || strcmp(row->value, "DIR") == 0))
            error = path_check_output(name, path, failure);
        if (row->type == OPTION_INPUT && !only_directories)
            error = path_check_input(name, path, failure);
        if (error != ERROR_OK && is_unread(options, row)) {
            log_write(LOG_WARNING, "an option for other nodes is wrong", "reason=%s",
                      log_quote(quoted, failure->text));
            error = ERROR_OK;
        }
    }
    return error;
}

bool options_is_given(const struct options *options, const char *name)
{
    const struct option_row *row = find_row(name, strlen(name));

    ASSERT(row != NULL);
    return options->sources[row - rows] != OPTION_PRESET;
}

bool options_next_given(const struct options *options, struct option_given *given)
{
    size_t at = given->next_row, used = 0;

    while (at < ROW_COUNT && options->sources[at] == OPTION_PRESET)
        at++;
    if (at == ROW_COUNT)
        return false;
    *given = (struct option_given){.next_row = at + 1,
                                   .is_input = rows[at].type == OPTION_INPUT,
                                   .is_output = rows[at].type == OPTION_OUTPUT};
    environment_name(&rows[at], given->variable);
    const void *field = (const char *)options + rows[at].offset;
    const char *const *values = rows[at].type == OPTION_LIST
                                    ? ((const struct option_list *)field)->values
                                    : (const char *const[]){options->texts[at], NULL};
    for (; *values != NULL; values++)
        used += (size_t)snprintf(given->text + used, sizeof given->text - used, "%s%s",
                                 used > 0 ? "," : "", *values);
    return true;
}

char *options_live_dir(const struct options *options)
{
    if (options->live_dir[0] != '\0')
        return memory_string(options->live_dir);
    return memory_format("%s/live", options->data_dir);
}

// Prints `text` starting at HELP_COLUMN, wrapped at HELP_WIDTH.
static void print_wrapped(FILE *to, const char *text)
{
    size_t column = HELP_COLUMN;

    while (*text != '\0') {
        size_t length = strcspn(text, " ");
        if (column > HELP_COLUMN && column + 1 + length > HELP_WIDTH) {
            fprintf(to, "\n%*s", HELP_COLUMN, "");
            column = HELP_COLUMN;
        } else if (column > HELP_COLUMN) {
            fputc(' ', to);
            column++;
        }
        fwrite(text, 1, length, to);
        column += length;
        text += length + strspn(text + length, " ");
    }
    fputc('\n', to);
}

static void print_row(FILE *to, const struct option_row *row)
{
    bool preset = row->preset != NULL && row->preset[0] != '\0';
    char usage[NAME_MAX_BYTES], help[HELP_MAX_BYTES], variable[NAME_MAX_BYTES] = "";

    snprintf(usage, sizeof usage, "--%s%s%s", row->name, row->value != NULL ? " " : "",
             row->value != NULL ? row->value : "");
    fprintf(to, "  %-*s", HELP_COLUMN - 2, usage);
    if (row->type != OPTION_FLAG)
        environment_name(row, variable);
    snprintf(help, sizeof help, "%s%s%s%s%s%s", row->help, preset ? " [" : "",
             preset ? row->preset : "", preset ? "]" : "", variable[0] != '\0' ? " $" : "",
             variable);
    print_wrapped(to, help);
}

void options_help(FILE *to)
{
    usage_print(to);
    for (size_t i = 0; i < ROW_COUNT; i++)
        print_row(to, &rows[i]);
}

static void log_row(const struct options *options, const struct option_row *row)
{
    enum option_source source = options->sources[row - rows];
    const char *text = options->texts[row - rows];
    char quoted[LOG_QUOTED_MAX], name[NAME_MAX_BYTES];

    if (source == OPTION_PRESET)
        return;
    given_name(options, row, name);
    if (row->type == OPTION_INPUT && !path_may_be_shown(text))
        text = "(not shown)";
    log_write(LOG_INFO, "option", "name=--%s value=%s from=%s", row->name, log_quote(quoted, text),
              source == OPTION_ENVIRONMENT ? name : "command-line");
    const char *debris = row->type == OPTION_TEXT ? debris_find(text) : NULL;
    if (debris != NULL)
        log_write(LOG_WARNING, "an odd value is used as it is", "reason=\"%s %s\"", name, debris);
}

// Refuses a variable that was probably meant to set an option. Any other unknown one is only a
// warning, because other programs set some too. The value is never shown: it may be a secret.
static enum error check_variable(const struct options *options, const char *assignment,
                                 struct failure *failure)
{
    char variable[NAME_MAX_BYTES], name[NAME_MAX_BYTES], quoted[LOG_QUOTED_MAX];
    size_t length = strcspn(assignment, "=");

    snprintf(variable, sizeof variable, "%.*s", (int)length, assignment);
    const char *rest = guess_after_prefix(variable);
    if (rest == NULL || guess_is_for_others(rest, assignment + length))
        return ERROR_OK;
    snprintf(name, sizeof name, "%s", rest);
    for (char *at = name; *at != '\0'; at++)
        *at = *at == '_' ? '-' : (char)tolower((unsigned char)*at);
    const struct option_row *nearest = nearest_row(name);
    if (nearest != NULL && nearest->type != OPTION_FLAG) {
        environment_name(nearest, name);
        if (strcmp(name, variable) == 0)
            return ERROR_OK;
        if (options->sources[nearest - rows] != OPTION_COMMAND_LINE &&
            strlen(assignment + length) > 1)
            return failure_set(failure, ERROR_USAGE,
                               "unknown environment variable %s: set %s=%s, or give it a name "
                               "that does not begin with CURLEW_",
                               variable, name, nearest->value);
    }
    log_write(LOG_WARNING, "unknown environment variable",
              "variable=%s action=\"it is ignored; curlewd --help lists the variables\"",
              log_quote(quoted, variable));
    return ERROR_OK;
}

enum error options_check_variables(const struct options *options, struct failure *failure)
{
    enum error error = ERROR_OK;

    for (char **variable = environ; *variable != NULL && error == ERROR_OK; variable++)
        error = check_variable(options, *variable, failure);
    return error;
}

void options_log(const struct options *options)
{
    for (size_t i = 0; i < ROW_COUNT; i++)
        log_row(options, &rows[i]);
}
