// SPDX-License-Identifier: Apache-2.0
// A guess is another word for an option, its name with another ending, or a misspelling.
#include "server/config/guesses.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "base/utf8.h"

enum { STEM_MAX_BYTES = 64 };

// The other words are patterns for fnmatch.
static const struct {
    const char *option;
    const char *words[8];
} synonyms[] = {
    {"data-dir", {"data", "datadir", "dir", "directory", "state", "storage"}},
    {"live-dir", {"live"}},
    {"listen", {"bind", "host", "port", "client-port", "http-port", "listen-port"}},
    {"id", {"myid", "my-id", "node-id", "server-id"}},
    {"peers", {"nodes", "servers", "members", "cluster", "initial-cluster", "join"}},
    {"cluster-name", {"name"}},
    {"root-token-file", {"root-token", "admin-token", "root-password"}},
    {"peer-secret", {"secret", "*-secret"}},
    {"peer-certificate", {"peer-*cert", "peer-crt"}},
    {"peer-key", {"peer-*-key"}},
    {"peer-authority", {"peer-ca", "peer-*-ca"}},
    {"tls-authority", {"ca", "ca-cert", "cacert", "*-ca", "*-ca-cert"}},
    {"tls-certificate", {"cert", "*-cert", "tls-crt", "ssl-certificate", "certificate"}},
    {"tls-key", {"key", "ssl-key", "*private-key"}},
    {"audit", {"audit-log"}},
    {"access", {"auth"}},
    {"log-level", {"debug", "verbose"}},
};

static void remove_ending(char *name)
{
    static const char *const endings[] = {"-file", "-path", "-directory", "-dir",     "-address",
                                          "-addr", "-ms",   "-seconds",   "-interval"};
    char *last = strrchr(name, '-');

    for (size_t i = 0; i < sizeof endings / sizeof endings[0] && last != NULL; i++) {
        if (strcmp(last, endings[i]) == 0)
            *last = '\0';
    }
}

static const char *find_synonym(const char *stem)
{
    for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
        for (const char *const *word = synonyms[i].words; *word != NULL; word++) {
            if (fnmatch(*word, stem, 0) == 0)
                return synonyms[i].option;
        }
    }
    return NULL;
}

static const char *find_nearest(const char *name, const char *const *options)
{
    const char *nearest = *options++;

    for (; *options != NULL; options++) {
        if (text_distance(name, *options) < text_distance(name, nearest))
            nearest = *options;
    }
    return text_distance(name, nearest) > 1 + strlen(nearest) / 3 ? NULL : nearest;
}

const char *guess_option(const char *name, const char *const *options)
{
    char stem[STEM_MAX_BYTES];

    snprintf(stem, sizeof stem, "%s", name);
    remove_ending(stem);
    const char *nearest = find_nearest(name, options), *nearest_stem = find_nearest(stem, options);
    if (nearest != NULL && text_distance(name, nearest) <= 1)
        return nearest;
    if (nearest_stem != NULL && strcmp(stem, nearest_stem) == 0)
        return nearest_stem;
    const char *synonym = find_synonym(stem);
    if (synonym != NULL)
        return synonym;
    return nearest != NULL ? nearest : nearest_stem;
}

const char *guess_after_prefix(const char *variable)
{
    static const char *const prefixes[] = {"CURLEW_", "CURLEWD_"};
    const char *at = variable + utf8_mark_length(variable, strlen(variable));

    at += strspn(at, " \t");
    at += strncmp(at, "export ", 7) == 0 ? 7 : 0;
    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        if (strncasecmp(at, prefixes[i], strlen(prefixes[i])) == 0)
            return at + strlen(prefixes[i]);
    }
    return NULL;
}

bool guess_is_for_others(const char *name, const char *value)
{
    static const char *const patterns[] = {
        // The command `curlew`, which often shares an environment with the daemon.
        "URL", "TOKEN", "TOKEN_FILE", "AUTHORITY", "CERTIFICATE", "KEY", "LOCK", "LOCK_URL",
        "FENCE", "ZOOKEEPER_AUTH",
        // The Compose file and the tests.
        "ADDRESS", "IMAGE", "EXAMPLE_IMAGE", "COMMAND", "LONG", "MUTANT", "ROUNDS", "SECONDS",
        "SEED", "SHARED", "SOURCE",
        // Kubernetes, for each service whose name begins with "curlew".
        "*SERVICE_HOST", "*SERVICE_PORT*", "*PORT_[0-9]*_*P*"};

    for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
        if (fnmatch(patterns[i], name, 0) == 0)
            return true;
    }
    return fnmatch("*PORT", name, 0) == 0 && strstr(value, "://") != NULL; // also Kubernetes
}
