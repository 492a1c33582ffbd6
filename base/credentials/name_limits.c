// SPDX-License-Identifier: Apache-2.0
// To permit "dev" also permits every name below it. Chromium, Firefox and OpenSSL take ".dev" for
// only those below, so excluding that leaves the name itself.
#include "base/credentials/name_limits.h"

#include <arpa/inet.h>
#include <gnutls/x509-ext.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/memory.h"

enum { LABEL_MAX = 63 };

bool name_limits_allow(const char *host)
{
    struct in6_addr address;

    if (inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1)
        return true;
    for (const char *label = host;; label++) {
        size_t length = strcspn(label, ".");
        if (length == 0 || length > LABEL_MAX || label[0] == '-' || label[length - 1] == '-')
            return false;
        if (label[length] == '\0')
            return strspn(label, "0123456789") < length;
        label += length;
    }
}

const char *name_limits_below(const char *name, const char *const *hosts)
{
    for (; *hosts != NULL; hosts++) {
        for (const char *dot = *hosts; (dot = strchr(dot, '.')) != NULL;) {
            if (strcmp(++dot, name) == 0)
                return *hosts;
        }
    }
    return NULL;
}

bool name_limits_may_open(const char *name)
{
    return strchr(name, '.') != NULL || strcmp(name, "localhost") == 0;
}

// The constraint is the address, followed by its mask. Returns false if `host` is a name.
static bool permit_address(gnutls_x509_name_constraints_t limits, const char *host)
{
    uint8_t range[2 * sizeof(struct in6_addr)];
    unsigned length = inet_pton(AF_INET, host, range) == 1    ? sizeof(struct in_addr)
                      : inet_pton(AF_INET6, host, range) == 1 ? sizeof(struct in6_addr)
                                                              : 0;

    if (length == 0)
        return false;
    memset(range + length, 0xff, length);
    ASSERT(gnutls_x509_name_constraints_add_permitted(limits, GNUTLS_SAN_IPADDRESS,
                                                      &(gnutls_datum_t){range, 2 * length}) == 0);
    return true;
}

static void permit_name(gnutls_x509_name_constraints_t limits, const char *name, bool is_open)
{
    char *text = memory_format(".%s", name);
    const gnutls_datum_t below = {(unsigned char *)text, (unsigned)strlen(text)};
    const gnutls_datum_t itself = {below.data + 1, below.size - 1};

    ASSERT(gnutls_x509_name_constraints_add_permitted(limits, GNUTLS_SAN_DNSNAME, &itself) == 0);
    if (!is_open)
        ASSERT(gnutls_x509_name_constraints_add_excluded(limits, GNUTLS_SAN_DNSNAME, &below) == 0);
    free(text);
}

int name_limits_set(gnutls_x509_crt_t authority, const char *const *hosts)
{
    gnutls_x509_name_constraints_t limits;

    ASSERT(gnutls_x509_name_constraints_init(&limits) == 0);
    for (const char *const *host = hosts; *host != NULL; host++) {
        if (!permit_address(limits, *host))
            permit_name(limits, *host,
                        name_limits_below(*host, hosts) != NULL && name_limits_may_open(*host));
    }
    int wrong = gnutls_x509_crt_set_name_constraints(authority, limits, 1);
    gnutls_x509_name_constraints_deinit(limits);
    return wrong;
}

bool name_limits_exist(gnutls_x509_crt_t authority)
{
    size_t room = 0;

    return gnutls_x509_crt_get_extension_by_oid(authority, GNUTLS_X509EXT_OID_NAME_CONSTRAINTS, 0,
                                                NULL, &room, NULL) == GNUTLS_E_SHORT_MEMORY_BUFFER;
}
