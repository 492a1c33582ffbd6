// SPDX-License-Identifier: Apache-2.0
// Validates and reads lists of logins.
#include "storage/command/logins.h"

#include <string.h>

#include "storage/command/acl.h"

enum { PREFIX_BYTES = sizeof LOGIN_SASL - 1 };
_Static_assert(LOGIN_MAX == PREFIX_BYTES + ACL_ID_MAX, "each proven name can be a login");

bool login_valid(struct login login)
{
    return login.length > PREFIX_BYTES && memcmp(login.text, LOGIN_SASL, PREFIX_BYTES) == 0 &&
           acl_is_id(SCHEME_SASL, login.text + PREFIX_BYTES, login.length - PREFIX_BYTES);
}

bool logins_next(struct logins *rest, struct login *login)
{
    struct reader reader;

    if (rest->length == 0)
        return false;
    reader_init(&reader, rest->data, rest->length);
    login->text = (const char *)reader_string(&reader, LOGIN_MAX, &login->length);
    if (reader.failed)
        return false;
    *rest = (struct logins){(const uint8_t *)login->text + login->length, reader_left(&reader)};
    return true;
}

bool logins_contain(struct logins logins, struct login login)
{
    struct login other;

    while (logins_next(&logins, &other)) {
        if (other.length == login.length && memcmp(other.text, login.text, login.length) == 0)
            return true;
    }
    return false;
}

bool logins_plausible(struct logins logins)
{
    struct login login;

    for (size_t count = 1; logins_next(&logins, &login); count++) {
        if (count > LOGINS_MAX || !login_valid(login) || logins_contain(logins, login))
            return false;
    }
    return logins.length == 0;
}
