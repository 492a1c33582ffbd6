// SPDX-License-Identifier: Apache-2.0
// A user's record: u64 mzxid, ctime, mtime, u32 token count, u32 requests per second, name,
// subject, grants. A token's record: u64 maker, ctime, expiry, deadline, u8 flags, hash, label,
// grants. The grants take the rest of the row.
#include "storage/state/access_rows.h"

#include <string.h>

enum { ROW_USER = 'u', ROW_NAME = 'n', ROW_SUBJECT = 's', ROW_TOKEN = 't', ROW_HASH = 'h' };
enum { ROW_LOGINS = 'g', ROW_LOGIN = 'i' };
enum { TOKEN_DEPENDENT = 1, TOKEN_NARROWED = 2, TOKEN_FLAGS = 3 };
enum {
    USER_KEY_BYTES = 9,
    TOKEN_KEY_BYTES = 17,
    TOKEN_ID_BYTES = 16, // user id and token id
};

// ---- Keys --------------------------------------------------------------------------------------

static struct bytes user_key(uint8_t key[USER_KEY_BYTES], uint64_t id)
{
    key[0] = ROW_USER;
    bytes_put_u64_be(key + 1, id);
    return (struct bytes){.data = key, .length = USER_KEY_BYTES};
}

static struct bytes logins_key(uint8_t key[USER_KEY_BYTES], uint64_t user)
{
    struct bytes bytes = user_key(key, user);

    key[0] = ROW_LOGINS;
    return bytes;
}

static struct bytes token_key(uint8_t key[TOKEN_KEY_BYTES], uint64_t user, uint64_t id)
{
    key[0] = ROW_TOKEN;
    bytes_put_u64_be(key + 1, user);
    bytes_put_u64_be(key + 9, id);
    return (struct bytes){.data = key, .length = TOKEN_KEY_BYTES};
}

// Builds the key of an index row, which maps a name, subject, login or hash to a user or token.
static struct bytes text_key(uint8_t key[TABLE_KEY_MAX], uint8_t kind, const void *text,
                             size_t length)
{
    _Static_assert((int)USER_SUBJECT_MAX < (int)TABLE_KEY_MAX, "a subject is a key");
    _Static_assert((int)LOGIN_MAX < (int)TABLE_KEY_MAX, "a login is a key");
    key[0] = kind;
    if (length > 0)
        memcpy(key + 1, text, length);
    return (struct bytes){.data = key, .length = 1 + length};
}

struct bytes token_due_key(uint8_t key[DUE_ID_KEY_BYTES], uint64_t deadline_us, uint64_t token)
{
    key[0] = DUE_TOKEN;
    bytes_put_u64_be(key + 1, deadline_us);
    bytes_put_u64_be(key + DUE_PREFIX_BYTES, token);
    return (struct bytes){.data = key, .length = DUE_ID_KEY_BYTES};
}

// ---- Records -----------------------------------------------------------------------------------

static struct grants read_grants(struct reader *reader)
{
    struct grants grants = {.length = reader_left(reader)};

    grants.data = reader_bytes(reader, grants.length);
    return grants;
}

static enum error decode_user(struct bytes key, struct bytes value, struct user *user)
{
    struct reader reader;
    size_t length;

    reader_init(&reader, value.data, value.length);
    *user = (struct user){.id = bytes_get_u64_be((const uint8_t *)key.data + 1)};
    user->mzxid = reader_u64(&reader);
    user->ctime = reader_u64(&reader);
    user->mtime = reader_u64(&reader);
    user->token_count = reader_u32(&reader);
    user->requests_per_s = reader_u32(&reader);
    const uint8_t *name = reader_string(&reader, USER_NAME_MAX, &length);
    user->subject = (const char *)reader_string(&reader, USER_SUBJECT_MAX, &user->subject_length);
    user->grants = read_grants(&reader);
    if (!reader_done(&reader))
        return ERROR_CORRUPT;
    memcpy(user->name, name, length);
    return ERROR_OK;
}

static enum error decode_token(struct bytes key, struct bytes value, struct token *token)
{
    struct reader reader;

    reader_init(&reader, value.data, value.length);
    *token = (struct token){.user = bytes_get_u64_be((const uint8_t *)key.data + 1),
                            .id = bytes_get_u64_be((const uint8_t *)key.data + 9)};
    token->maker = reader_u64(&reader);
    token->ctime = reader_u64(&reader);
    token->expires_ms = reader_u64(&reader);
    token->due_us = reader_u64(&reader);
    uint8_t flags = reader_u8(&reader);
    token->dependent = (flags & TOKEN_DEPENDENT) != 0;
    token->narrowed = (flags & TOKEN_NARROWED) != 0;
    token->hash = reader_bytes(&reader, TOKEN_HASH_BYTES);
    token->label = (const char *)reader_string(&reader, TOKEN_LABEL_MAX, &token->label_length);
    token->grants = read_grants(&reader);
    return reader_done(&reader) && (flags & ~TOKEN_FLAGS) == 0 ? ERROR_OK : ERROR_CORRUPT;
}

static bool record_plausible(struct bytes key, struct bytes value, bool *is_user)
{
    struct token token;
    struct user user;

    *is_user = key.length == USER_KEY_BYTES && *(const uint8_t *)key.data == ROW_USER;
    if (*is_user)
        return decode_user(key, value, &user) == ERROR_OK && grants_plausible(user.grants) &&
               user_name_valid(user.name, strlen(user.name));
    return key.length == TOKEN_KEY_BYTES && decode_token(key, value, &token) == ERROR_OK &&
           grants_plausible(token.grants);
}

bool access_row_plausible(struct bytes key, struct bytes value, bool *user)
{
    *user = false;
    switch (*(const uint8_t *)key.data) {
    case ROW_USER:
    case ROW_TOKEN:
        return record_plausible(key, value, user);
    case ROW_NAME:
        return user_name_valid((const char *)key.data + 1, key.length - 1) && value.length == 8;
    case ROW_SUBJECT:
        return key.length > 1 && value.length == 8;
    case ROW_LOGINS:
        return key.length == USER_KEY_BYTES && value.length > 0 &&
               logins_plausible((struct logins){value.data, value.length});
    case ROW_LOGIN:
        return login_valid((struct login){(const char *)key.data + 1, key.length - 1}) &&
               value.length == 8;
    case ROW_HASH:
        return key.length == 1 + TOKEN_HASH_BYTES && value.length == TOKEN_ID_BYTES;
    default:
        return false;
    }
}

bool access_due_plausible(struct bytes key, struct bytes value)
{
    return key.length == DUE_ID_KEY_BYTES && *(const uint8_t *)key.data == DUE_TOKEN &&
           value.length == 8;
}

// ---- Reading -----------------------------------------------------------------------------------

static enum error get(struct transaction *transaction, struct bytes key, struct bytes *value)
{
    enum error error = table_get(transaction, TABLE_ACCESS, key, value);

    return error == ERROR_MISSING ? ERROR_NOT_FOUND : error;
}

enum error user_read(struct transaction *transaction, uint64_t id, struct user *user)
{
    uint8_t bytes[USER_KEY_BYTES];
    struct bytes key = user_key(bytes, id), value;
    enum error error = get(transaction, key, &value);

    return error != ERROR_OK ? error : decode_user(key, value, user);
}

static enum error find_user(struct transaction *transaction, uint8_t kind, const char *text,
                            size_t length, struct user *user)
{
    uint8_t key[TABLE_KEY_MAX];
    struct bytes value;

    if (length == 0 || length >= TABLE_KEY_MAX)
        return ERROR_NOT_FOUND;
    enum error error = get(transaction, text_key(key, kind, text, length), &value);
    if (error != ERROR_OK)
        return error;
    error = user_read(transaction, bytes_get_u64_be(value.data), user);
    return error == ERROR_NOT_FOUND ? ERROR_CORRUPT : error;
}

enum error user_find(struct transaction *transaction, const char *name, size_t length,
                     struct user *user)
{
    return find_user(transaction, ROW_NAME, name, length, user);
}

enum error user_find_subject(struct transaction *transaction, const char *subject, size_t length,
                             struct user *user)
{
    return find_user(transaction, ROW_SUBJECT, subject, length, user);
}

enum error user_find_login(struct transaction *transaction, struct login login, struct user *user)
{
    return find_user(transaction, ROW_LOGIN, login.text, login.length, user);
}

enum error logins_read(struct transaction *transaction, uint64_t user, struct logins *logins)
{
    uint8_t key[USER_KEY_BYTES];
    struct bytes value;
    enum error error = get(transaction, logins_key(key, user), &value);

    *logins = error == ERROR_OK ? (struct logins){value.data, value.length} : (struct logins){0};
    return error == ERROR_NOT_FOUND ? ERROR_OK : error;
}

// No name contains NUL, so `after` plus a NUL is the smallest key after it.
enum error user_next(struct transaction *transaction, const char *after, size_t length,
                     struct user *user)
{
    uint8_t key[TABLE_KEY_MAX];
    struct bytes first = text_key(key, ROW_NAME, after, length);
    struct row row;

    if (length > 0)
        key[first.length++] = 0;
    enum error error = table_seek(transaction, TABLE_ACCESS, first, &row);
    if (error == ERROR_MISSING || (error == ERROR_OK && *(const uint8_t *)row.key.data != ROW_NAME))
        return ERROR_NOT_FOUND;
    if (error != ERROR_OK)
        return error;
    error = user_read(transaction, bytes_get_u64_be(row.value.data), user);
    return error == ERROR_NOT_FOUND ? ERROR_CORRUPT : error;
}

enum error token_read(struct transaction *transaction, uint64_t user, uint64_t id,
                      struct token *token)
{
    uint8_t bytes[TOKEN_KEY_BYTES];
    struct bytes key = token_key(bytes, user, id), value;
    enum error error = get(transaction, key, &value);

    return error != ERROR_OK ? error : decode_token(key, value, token);
}

enum error token_find(struct transaction *transaction, const uint8_t *hash, struct token *token)
{
    uint8_t key[TABLE_KEY_MAX];
    struct bytes value;

    enum error error = get(transaction, text_key(key, ROW_HASH, hash, TOKEN_HASH_BYTES), &value);
    if (error != ERROR_OK)
        return error;
    const uint8_t *ids = value.data;
    error = token_read(transaction, bytes_get_u64_be(ids), bytes_get_u64_be(ids + 8), token);
    return error == ERROR_NOT_FOUND ? ERROR_CORRUPT : error;
}

enum error token_next(struct transaction *transaction, uint64_t user, uint64_t after,
                      struct token *token)
{
    uint8_t key[TOKEN_KEY_BYTES];
    struct row row;

    if (after == UINT64_MAX)
        return ERROR_NOT_FOUND;
    enum error error = table_seek(transaction, TABLE_ACCESS, token_key(key, user, after + 1), &row);
    if (error == ERROR_MISSING ||
        (error == ERROR_OK &&
         (row.key.length != TOKEN_KEY_BYTES || memcmp(row.key.data, key, USER_KEY_BYTES) != 0)))
        return ERROR_NOT_FOUND;
    return error != ERROR_OK ? error : decode_token(row.key, row.value, token);
}

// ---- Writing -----------------------------------------------------------------------------------

static enum error put_number(struct transaction *transaction, struct bytes key, uint64_t number)
{
    uint8_t value[8];

    bytes_put_u64_be(value, number);
    return table_put(transaction, TABLE_ACCESS, key, (struct bytes){value, sizeof value});
}

// Removes a row that must exist.
static enum error remove_row(struct transaction *transaction, enum table table, struct bytes key)
{
    enum error error = table_remove(transaction, table, key);

    return error == ERROR_MISSING ? ERROR_CORRUPT : error;
}

static enum error put_record(struct transaction *transaction, struct bytes key,
                             struct buffer *record)
{
    enum error error =
        table_put(transaction, TABLE_ACCESS, key, (struct bytes){record->data, record->length});

    buffer_deinit(record);
    return error;
}

static enum error remove_subject(struct transaction *transaction, const struct user *user)
{
    uint8_t key[TABLE_KEY_MAX];

    if (user->subject_length == 0)
        return ERROR_OK;
    return remove_row(transaction, TABLE_ACCESS,
                      text_key(key, ROW_SUBJECT, user->subject, user->subject_length));
}

enum error user_write(struct transaction *transaction, const struct user *user)
{
    uint8_t key[TABLE_KEY_MAX], subject[USER_SUBJECT_MAX];
    struct buffer record = {0};
    struct user before;

    // `user` may point into the tables, whose rows can move with the first write.
    if (user->subject_length > 0)
        memcpy(subject, user->subject, user->subject_length);
    buffer_u64(&record, user->mzxid);
    buffer_u64(&record, user->ctime);
    buffer_u64(&record, user->mtime);
    buffer_u32(&record, user->token_count);
    buffer_u32(&record, user->requests_per_s);
    buffer_string(&record, user->name, strlen(user->name));
    buffer_string(&record, user->subject, user->subject_length);
    buffer_append(&record, user->grants.data, user->grants.length);
    enum error error = user_read(transaction, user->id, &before);
    if (error == ERROR_OK)
        error = remove_subject(transaction, &before);
    else if (error == ERROR_NOT_FOUND)
        error = put_number(transaction, text_key(key, ROW_NAME, user->name, strlen(user->name)),
                           user->id);
    if (error == ERROR_OK && user->subject_length > 0)
        error = put_number(transaction, text_key(key, ROW_SUBJECT, subject, user->subject_length),
                           user->id);
    if (error == ERROR_OK)
        return put_record(transaction, user_key(key, user->id), &record);
    buffer_deinit(&record);
    return error;
}

enum error user_remove(struct transaction *transaction, const struct user *user)
{
    uint8_t key[TABLE_KEY_MAX];
    enum error error = remove_subject(transaction, user);

    if (error == ERROR_OK)
        error = remove_row(transaction, TABLE_ACCESS,
                           text_key(key, ROW_NAME, user->name, strlen(user->name)));
    return error != ERROR_OK ? error
                             : remove_row(transaction, TABLE_ACCESS, user_key(key, user->id));
}

static enum error remove_logins(struct transaction *transaction, uint64_t user)
{
    uint8_t key[TABLE_KEY_MAX], copy[LOGINS_BYTES_MAX];
    struct logins rest;
    struct login login;

    enum error error = logins_read(transaction, user, &rest);
    if (error != ERROR_OK || rest.length == 0)
        return error;
    if (rest.length > sizeof copy)
        return ERROR_CORRUPT;
    rest.data = memcpy(copy, rest.data, rest.length); // the row can move with the first write
    while (error == ERROR_OK && logins_next(&rest, &login))
        error = remove_row(transaction, TABLE_ACCESS,
                           text_key(key, ROW_LOGIN, login.text, login.length));
    return error != ERROR_OK ? error : remove_row(transaction, TABLE_ACCESS, logins_key(key, user));
}

enum error logins_write(struct transaction *transaction, uint64_t user, struct logins logins)
{
    uint8_t key[TABLE_KEY_MAX];
    struct login login;

    enum error error = remove_logins(transaction, user);
    if (error == ERROR_OK && logins.length > 0)
        error = table_put(transaction, TABLE_ACCESS, logins_key(key, user),
                          (struct bytes){logins.data, logins.length});
    while (error == ERROR_OK && logins_next(&logins, &login))
        error = put_number(transaction, text_key(key, ROW_LOGIN, login.text, login.length), user);
    return error;
}

enum error token_add(struct transaction *transaction, const struct token *token)
{
    uint8_t key[TABLE_KEY_MAX], ids[TOKEN_ID_BYTES];
    struct buffer record = {0};
    enum error error = ERROR_OK;

    transaction_changes_id(transaction, token->id);
    buffer_u64(&record, token->maker);
    buffer_u64(&record, token->ctime);
    buffer_u64(&record, token->expires_ms);
    buffer_u64(&record, token->due_us);
    buffer_u8(&record, (uint8_t)((token->dependent ? TOKEN_DEPENDENT : 0) |
                                 (token->narrowed ? TOKEN_NARROWED : 0)));
    buffer_append(&record, token->hash, TOKEN_HASH_BYTES);
    buffer_string(&record, token->label, token->label_length);
    buffer_append(&record, token->grants.data, token->grants.length);
    bytes_put_u64_be(ids, token->user);
    bytes_put_u64_be(ids + 8, token->id);
    error =
        table_put(transaction, TABLE_ACCESS, text_key(key, ROW_HASH, token->hash, TOKEN_HASH_BYTES),
                  (struct bytes){ids, sizeof ids});
    if (error == ERROR_OK && token->due_us != 0)
        error = table_put(transaction, TABLE_DUE, token_due_key(key, token->due_us, token->id),
                          (struct bytes){ids, 8});
    if (error == ERROR_OK)
        return put_record(transaction, token_key(key, token->user, token->id), &record);
    buffer_deinit(&record);
    return error;
}

enum error token_remove(struct transaction *transaction, const struct token *token)
{
    uint8_t key[TABLE_KEY_MAX];
    struct token ids = *token; // a copy, because the first write can invalidate the pointers

    transaction_changes_id(transaction, ids.id);
    enum error error = remove_row(transaction, TABLE_ACCESS,
                                  text_key(key, ROW_HASH, token->hash, TOKEN_HASH_BYTES));
    if (error == ERROR_OK && ids.due_us != 0)
        error = remove_row(transaction, TABLE_DUE, token_due_key(key, ids.due_us, ids.id));
    return error != ERROR_OK
               ? error
               : remove_row(transaction, TABLE_ACCESS, token_key(key, ids.user, ids.id));
}

enum error tokens_remove_all(struct transaction *transaction)
{
    const uint8_t first = ROW_TOKEN;
    struct token token;
    struct user user;
    struct row row;
    enum error error;

    while ((error = table_seek(transaction, TABLE_ACCESS, (struct bytes){&first, 1}, &row)) ==
               ERROR_OK &&
           *(const uint8_t *)row.key.data == ROW_TOKEN) {
        error = decode_token(row.key, row.value, &token);
        uint64_t owner = token.user;
        if (error == ERROR_OK)
            error = token_remove(transaction, &token);
        if (error == ERROR_OK)
            error = user_read(transaction, owner, &user);
        if (error != ERROR_OK)
            return error == ERROR_NOT_FOUND ? ERROR_CORRUPT : error;
        user.token_count--;
        error = user_write(transaction, &user);
        if (error != ERROR_OK)
            return error;
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}

// ---- Looking up a requester --------------------------------------------------------------------

// Checks that the user has the login or the subject by which a requester was found. Errors:
// NOT_FOUND.
static enum error find_credential(struct transaction *transaction, const struct user *user,
                                  uint64_t credential)
{
    struct logins rest;
    struct login login;

    if (user->subject_length > 0 &&
        requester_credential(user->subject, user->subject_length) == credential)
        return ERROR_OK;
    enum error error = logins_read(transaction, user->id, &rest);
    while (logins_next(&rest, &login)) {
        if (requester_credential(login.text, login.length) == credential)
            return ERROR_OK;
    }
    return error != ERROR_OK ? error : ERROR_NOT_FOUND;
}

static enum error read_user(struct transaction *transaction, struct principal *principal)
{
    const struct requester *requester = &principal->requester;
    struct token token = {0};
    struct user user;

    enum error error = user_read(transaction, requester->user, &user);
    if (error == ERROR_OK && requester->credential != 0)
        error = find_credential(transaction, &user, requester->credential);
    if (error == ERROR_OK && requester->token != 0)
        error = token_read(transaction, requester->user, requester->token, &token);
    if (error != ERROR_OK)
        return error == ERROR_NOT_FOUND ? ERROR_UNAUTHENTICATED : error;
    memcpy(principal->name, user.name, sizeof user.name);
    principal->dependent = token.dependent;
    if (requester->token == 0)
        buffer_append(&principal->subject, user.subject, user.subject_length);
    principal->requests_per_s = user.requests_per_s;
    if (token.label_length > 0)
        memcpy(principal->label, token.label, token.label_length);
    principal->label[token.label_length] = '\0';
    if (token.narrowed)
        grants_merge(&principal->grants, user.grants, token.grants);
    else
        buffer_append(&principal->grants, user.grants.data, user.grants.length);
    return ERROR_OK;
}

enum error principal_read(struct transaction *transaction, const struct requester *requester,
                          struct principal *principal)
{
    principal->requester = *requester;
    principal->dependent = false;
    principal->requests_per_s = 0;
    memset(principal->name, 0, sizeof principal->name);
    principal->label[0] = '\0';
    buffer_clear(&principal->grants);
    buffer_clear(&principal->subject);
    if (requester->kind == REQUESTER_USER)
        return read_user(transaction, principal);
    if (requester->kind == REQUESTER_ROOT)
        memcpy(principal->name, USER_ROOT, sizeof USER_ROOT);
    return ERROR_OK;
}
