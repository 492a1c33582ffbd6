// SPDX-License-Identifier: Apache-2.0
// The options of curlewd. A table in options.c defines each one's name, environment variable, type,
// default, bounds and help. The command line overrides the environment, which overrides the
// default.
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>

#include "api/http/api.h"
#include "base/failure.h"
#include "base/log.h"
#include "edge/cluster_name.h"
#include "zookeeper/sasl/sasl.h"
#include "zookeeper/zookeeper.h"

enum { OPTIONS_MAX = 80, OPTION_VALUES_MAX = 16, OPTION_TEXT_MAX = 2048 };

// Where an option's value came from. A later source overrides an earlier one.
enum option_source { OPTION_PRESET, OPTION_ENVIRONMENT, OPTION_COMMAND_LINE };

// The values of a repeatable option, NULL-terminated. Commas also separate values. The values point
// into `text`, so do not copy this struct. The first value on the command line replaces those from
// the environment.
struct option_list {
    const char *values[OPTION_VALUES_MAX + 1];
    size_t count;
    char text[OPTION_TEXT_MAX];
    size_t text_length;
};

enum { TRANSACTION_NODES_MAX = 100000 };

struct options {
    const char *data_dir;
    const char *live_dir; // empty: "live" below data_dir
    const char *listen;
    uint64_t id;                // 0: the stored number, else this host's number in `peers`, else 1
    const char *peers;          // empty: a cluster of one
    const char *peer_address;   // empty: see addresses_own
    const char *create_cluster; // "auto" or "never"
    const char *cluster_name;   // NAME or NAME:COLOUR; empty: none
    struct cluster_name name;   // `cluster_name`, parsed
    const char *cluster_key;    // empty: none
    const char *peer_certificate;
    const char *peer_key;
    const char *peer_authority;
    const char *peer_secret;     // empty: none
    const char *tls_certificate; // empty: see options_serve_tls
    const char *tls_key;
    const char *tls_authority;   // empty: clients are not asked for certificates
    const char *tls_listen;      // empty: no second port
    const char *tls_client_auth; // "want", "need"; empty: certificates identify only HTTP clients
    const char *sasl_passwords;  // empty: no DIGEST-MD5
    const char *sasl_keytab;     // empty: no Kerberos
    struct option_list sasl_remove;
    const char *zookeeper_login_user;  // empty: none
    const char *zookeeper_login_needs; // see options_login_needs
    const char *zookeeper_plain;       // "local" or "all"
    const char *access;                // "open", "closed"; empty: see access_setup.h
    const char *client_url;            // empty: derived from `listen` or `published`
    const char *published;             // address that clients use; empty: `listen`
    const char *root_token_file;       // empty: only the token generated at each start
    const char *jwt_issuers;           // empty: no JWTs
    const char *audit;                 // empty: no file; "-": standard output
    uint64_t heartbeat_ms;
    uint64_t replace_after_ms;
    uint64_t way_back_ms;
    struct option_list allowed_hosts;
    struct option_list allowed_origins;
    struct option_list token_origins;
    uint64_t map_bytes;
    uint64_t disk_reserve_bytes;
    uint64_t checkpoint_journal_bytes;
    uint64_t max_connections; // 0: derived from the memory limit
    uint64_t max_connections_per_address;
    uint64_t client_descriptors; // no option: limits_fit sets it with TLS; otherwise 0
    uint64_t http_workers;
    uint64_t stream_workers;
    uint64_t max_url_bytes;
    uint64_t max_header_bytes;
    uint64_t max_body_bytes;
    uint64_t max_bodies_bytes; // 0: derived from the memory limit
    uint64_t max_json_depth;
    uint64_t max_multi_ops;
    uint64_t max_transaction_nodes;
    uint64_t container_retention_ms;
    uint64_t max_list_items;
    uint64_t max_page_bytes;
    uint64_t request_timeout_ms;
    uint64_t idle_timeout_ms;
    uint64_t stop_within_ms;
    uint64_t keep_quorum_ms;
    uint64_t wait_default_ms;
    uint64_t wait_max_ms;
    uint64_t key_retention_ms;
    uint64_t key_capacity;
    uint64_t slow_request_ms;
    uint64_t zookeeper_timeout_min_ms;
    uint64_t zookeeper_timeout_max_ms;
    uint64_t zookeeper_request_bytes;
    uint64_t port_taken_status;
    const char *console; // on, off, read-only
    const char *http2;   // off, allow, prefer
    const char *log_format;
    const char *log_level;
    bool help;
    bool version;
    // Indexed by the row of the option table:
    enum option_source sources[OPTIONS_MAX];
    const char *texts[OPTIONS_MAX]; // the value as given; the last one if repeated
};

// An option that the command line or the environment has set.
struct option_given {
    size_t next_row; // 0 before the first call of options_next_given
    char variable[64];
    char text[OPTION_TEXT_MAX + PATH_MAX]; // as the variable would have it
    bool is_input, is_output;              // it is a path that the node reads, or creates
};

// Fills every field. Strings point into argv, the environment, static memory or *options itself.
// Errors: USAGE, with a message that names the option and its bounds, or a similar option.
enum error options_parse(int argc, char **argv, struct options *options, struct failure *failure);
void options_help(FILE *to);
// Returns whether the command line or the environment has set the option `name`, such as "id".
bool options_is_given(const struct options *options, const char *name);
// Advances to the next option that is set. Returns false after the last one.
bool options_next_given(const struct options *options, struct option_given *given);
// Returns the path of the live directory. Ownership: the caller frees it.
char *options_live_dir(const struct options *options);
// Checks the options that name paths, as paths.h says. Call it before any of them is used.
// Errors: IO, with a message.
enum error options_check_paths(const struct options *options, bool only_directories,
                               struct failure *failure);
// Checks the unknown environment variables that begin with CURLEW_. Errors: USAGE, with a message.
enum error options_check_variables(const struct options *options, struct failure *failure);
// Logs the value and source of each option that was set, but nothing that may be a secret.
void options_log(const struct options *options);
// Returns whether the node has a certificate for clients: that of --tls-certificate, or its own.
bool options_serve_tls(const struct options *options);
// Returns whether other nodes must prove that they belong to the cluster.
bool options_guard_peers(const struct options *options);
// Returns the file with the authority of the nodes; it is empty if there is none.
const char *options_peer_authority(const struct options *options);
// Returns false if --create-cluster is "never".
bool options_may_create_cluster(const struct options *options);
// Returns whether ZooKeeper's clients can prove a name, by SASL or with a certificate. That needs
// format 20.
bool options_prove_names(const struct options *options);
enum http2_mode { HTTP2_OFF, HTTP2_ALLOW, HTTP2_PREFER };
// Returns the mode that --http2 selects.
enum http2_mode options_http2(const struct options *options);
// Returns the mode that --console selects.
enum console_mode options_console(const struct options *options);
// Returns the limits that the HTTP API enforces.
struct api_limits options_api_limits(const struct options *options);
struct sasl_settings options_sasl_settings(const struct options *options);
// Returns the proofs (enum zookeeper_proof) that --zookeeper-login-needs names.
unsigned options_login_needs(const struct options *options);
// Returns the value of --zookeeper-login-needs for these proofs.
const char *options_login_needs_word(unsigned proofs);
struct zookeeper_settings options_zookeeper_settings(const struct options *options);
// Returns the limits that all client protocols share.
struct frontend_limits options_frontend_limits(const struct options *options);
