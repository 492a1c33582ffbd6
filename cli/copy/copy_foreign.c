// SPDX-License-Identifier: Apache-2.0
// Values are base64 in both kinds of export, and so are etcd's keys. `consul kv export` writes
// "key" and "value"; Consul's HTTP API writes "Key" and "Value", with null for an empty value.
#include "cli/copy/copy_foreign.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/utf8.h"
#include "cli/client/target.h"
#include "cli/copy/line_check.h"
#include "storage/command/path.h"

#define LEASED "it has a lease"

// ---- Keys ---------------------------------------------------------------------------------------

// Percent-encodes the characters that no path may have, the slash that ends an empty component, and
// the first dot of "." and "..". The key begins with a slash. The caller frees the result.
static char *escape(const char *key, size_t length)
{
    const uint8_t *at = (const uint8_t *)key, *end = at + length;
    struct buffer path = {0};

    while (at < end) {
        const uint8_t *next = at;
        bool begins = path.length > 0 && path.data[path.length - 1] == '/';
        size_t dots = begins ? strspn((const char *)at, ".") : 0;
        bool plain = utf8_next(&next, end, &(uint32_t){0});
        char alone[8] = "/x";
        next += !plain;
        memcpy(alone + 2, at, (size_t)(next - at));
        if (*at == '/')
            plain = !begins;
        else if (dots == 1 || dots == 2)
            plain = at + dots < end && at[dots] != '/';
        else
            plain = path_validate(alone, 2 + (size_t)(next - at), FORMAT_NEWEST, NULL) == ERROR_OK;
        for (; at < next; at++)
            buffer_printf(&path, plain ? "%c" : "%%%02X", *at);
    }
    buffer_u8(&path, '\0');
    return (char *)path.data;
}

// Returns the item path for a key, or NULL. Sets *fault if the key cannot be a znode as it is; the
// path is then the one for BAD_KEYS_RENAME. The caller frees it.
static char *path_of(const struct key_rules *rules, struct buffer *key, const char **fault)
{
    const char *prefix = rules->prefix != NULL ? rules->prefix : "";
    struct buffer whole = {0};
    char *path = NULL;

    buffer_text(&whole, key->data[0] != '/' ? "/" : "");
    buffer_append(&whole, key->data, key->length);
    while (whole.length > 0 && whole.data[whole.length - 1] == '/')
        whole.length--;
    const char *text = target_text(&whole);
    if (path_is_within(text, whole.length, prefix, strlen(prefix))) {
        size_t length = whole.length - strlen(prefix);
        text += strlen(prefix);
        bool valid = length == 0 || path_validate(text, length, FORMAT_NEWEST, fault) == ERROR_OK;
        path = valid ? memory_string(text) : escape(text, length);
    } else {
        *fault = "it is not below the path of --strip-prefix";
    }
    if (path != NULL && *fault != NULL && path_validate(path, strlen(path), FORMAT_NEWEST, NULL)) {
        free(path); // too long
        path = NULL;
    }
    buffer_deinit(&whole);
    return path;
}

// Reports a bad key. Returns whether to import it at `path`, which may be NULL.
static bool settle(struct foreign *foreign, struct buffer *key, const char *path, const char *fault,
                   enum status refusal)
{
    enum bad_keys bad = foreign->rules->bad;
    bool renames = bad == BAD_KEYS_RENAME && path != NULL;

    if (!renames && bad != BAD_KEYS_LEAVE_OUT && foreign->status == STATUS_DONE)
        foreign->status = refusal;
    if (foreign->bad++ >= COPY_SHOWN_MAX)
        return renames;
    struct brief shown = brief(target_text(key));
    if (renames)
        notify("renamed the key \"%s\" to \"%s\": %s", shown.text, brief(path).text, fault);
    else if (bad == BAD_KEYS_LEAVE_OUT)
        notify("left out the key \"%s\": %s", shown.text, fault);
    else
        notify("the key \"%s\" of entry %zu cannot be a znode: %s", shown.text, foreign->entries,
               fault);
    return renames;
}

static bool collides(const struct item *item, const struct buffer *value)
{
    return item->value.length > 0 && value->length > 0 && !buffer_equal(&item->value, value);
}

// Returns the item for a key, or NULL if the key is not imported. "app", "app/" and "/app" are one
// znode, so they cannot have different values.
static struct item *item_for(struct foreign *foreign, struct buffer *key, const char *path,
                             const struct buffer *value)
{
    struct item *item = copy_gather(foreign->copy, path);

    if (!collides(item, value))
        return item;
    char *other = memory_format("%s%s%%2F", path, path[0] == '\0' ? "/" : "");
    bool is_free = foreign->rules->bad == BAD_KEYS_RENAME &&
                   !collides(copy_gather(foreign->copy, other), value);
    bool renames =
        settle(foreign, key, is_free ? other : NULL,
               "it maps to the same znode as an earlier key with another value", STATUS_OUTPUT);
    item = renames ? copy_gather(foreign->copy, other) : NULL;
    free(other);
    return item;
}

// ---- Entries ------------------------------------------------------------------------------------

// etcd omits empty values, and with --keys-only all values. So the values of an export count as
// unknown until one of its entries has a value.
static void mark_valued(struct foreign *foreign, const struct item *item)
{
    struct buffer *unvalued = &foreign->unvalued;

    buffer_u64(unvalued, (uint64_t)(item - foreign->copy->items));
    for (; foreign->valued && unvalued->length > 0; unvalued->length -= 8)
        foreign->copy->items[bytes_get_u64(unvalued->data + unvalued->length - 8)].valued = true;
}

static void add_key(struct foreign *foreign, struct buffer *key, const struct buffer *value,
                    bool leased)
{
    const char *fault = NULL;
    char *path = path_of(foreign->rules, key, &fault);
    size_t before = foreign->copy->count;
    struct item *item = NULL;

    foreign->leased += leased;
    if (leased && fault == NULL)
        item = copy_gather(foreign->copy, path);
    else if (!leased && (fault == NULL || settle(foreign, key, path, fault, STATUS_USAGE)))
        item = item_for(foreign, key, path, value);
    free(path);
    if (item == NULL || (leased && foreign->copy->count == before))
        return;
    item->live = leased;
    item->left_out = leased ? LEASED : NULL;
    if (!leased && item->value.length == 0 && value->length > 0)
        buffer_append(&item->value, value->data, value->length);
    mark_valued(foreign, item);
}

static const char *read_key(struct json_object *entry, struct json_place *place, struct buffer *key)
{
    const char *name = json_is_null(entry, "key") ? "Key" : "key", *text = json_text(entry, name);

    if (text[0] == '\0')
        return "is an entry without a key. Expected {\"key\":\"app/name\",\"value\":\"BASE64\"} "
               "or {\"path\":\"/app/name\",\"data\":\"text\"}";
    if (place->in_kvs)
        return json_decode(text, key) && key->length > 0
                   ? NULL
                   : "has a key that is not base64. Import the output of `etcdctl get -w json` "
                     "unchanged";
    if (!json_is_null(entry, "mod_revision") && json_decode(text, key) &&
        utf8_valid(key->data, key->length))
        json_warn(place,
                  "seems to be from etcd, but is not in \"kvs\", so its key is not decoded. "
                  "Import the whole output of `etcdctl get -w json`");
    buffer_clear(key);
    buffer_append(key, text, (size_t)json_object_get_string_len(json_member(entry, name)));
    return NULL;
}

static const char *read_value(struct json_object *entry, const char *name, struct buffer *key,
                              struct json_place *place, struct buffer *value)
{
    struct json_object *member = json_member(entry, name);
    const char *misnamed = member == NULL ? line_find_misnamed(entry, "value") : NULL;

    if (misnamed != NULL)
        return json_fault(place, "has the unknown member \"%s\". Write \"value\", with base64",
                          brief(misnamed).text);
    if (member == NULL ||
        (json_object_is_type(member, json_type_string) && !json_has_nul(entry, name) &&
         json_decode(json_text(entry, name), value)))
        return NULL;
    return json_fault(place,
                      "has a value that is not base64, for the key \"%s\". Encode it with `base64`",
                      brief(target_text(key)).text);
}

static const char *take_entry(struct foreign *foreign, struct json_object *entry,
                              struct json_place *place)
{
    bool from_api = json_object_object_get_ex(entry, "Value", NULL) && json_is_null(entry, "value");
    struct buffer key = {0}, value = {0};

    if (place->entry == 1) {
        foreign->valued = false;
        buffer_clear(&foreign->unvalued);
    }
    foreign->entries = place->entry;
    foreign->valued |= from_api || !json_is_null(entry, "value");
    const char *wrong = read_key(entry, place, &key);
    if (wrong == NULL)
        wrong = read_value(entry, from_api ? "Value" : "value", &key, place, &value);
    // A word such as "root" is valid base64 too.
    if (wrong == NULL && !place->in_kvs && !from_api && json_is_null(entry, "flags") &&
        !utf8_valid(value.data, value.length))
        json_warn(place,
                  "has a value that is decoded as base64, and is then no text. For plain "
                  "text, write {\"path\":\"/app/name\",\"data\":\"text\"}");
    if (wrong == NULL)
        add_key(foreign, &key, &value, json_number(entry, "lease") != 0);
    buffer_deinit(&value);
    buffer_deinit(&key);
    return wrong;
}

// ---- Exports ------------------------------------------------------------------------------------

// etcd omits `kvs` if no key matches. Its answer to a transaction has more members.
bool foreign_is_part(struct json_object *value, const struct json_place *place)
{
    if (place->entry == 0)
        return !json_is_null(value, "kvs") ||
               (!json_is_null(json_member(value, "header"), "revision") &&
                json_object_object_length(value) == 1 + !json_is_null(value, "count"));
    return place->in_kvs || json_is_null(value, "path") || json_text(value, "key")[0] != '\0';
}

const char *foreign_take(struct foreign *foreign, struct json_object *value,
                         struct json_place *place)
{
    struct json_object *entries = json_member(value, "kvs");
    const char *wrong = NULL;

    if (place->entry > 0)
        return take_entry(foreign, value, place);
    if (entries != NULL && !json_object_is_type(entries, json_type_array))
        return "has an invalid kvs. Expected an array, as `etcdctl get -w json` prints it";
    // The entries are still in the object if it begins with a member that etcd does not write.
    for (size_t i = 0; i < json_length(entries) && wrong == NULL; i++) {
        place->entry = i + 1, place->in_kvs = true;
        wrong = take_entry(foreign, json_object_array_get_idx(entries, i), place);
    }
    if (wrong != NULL)
        return wrong;
    place->entry = 0, place->in_kvs = false;
    if (foreign->copy->lack == NULL && json_number(value, "count") > (int64_t)foreign->entries)
        foreign->copy->lack = memory_format("etcd has %" PRId64 " keys, but the input has %zu",
                                            json_number(value, "count"), foreign->entries);
    if (entries == NULL)
        json_warn(place, "is an export of etcd without keys. Check the prefix of `etcdctl get`");
    else if (foreign->entries > 0 && !foreign->valued)
        json_warn(place, "is an export of etcd without values, so existing znodes keep theirs");
    foreign->keyless |= entries == NULL;
    foreign->entries = 0;
    return NULL;
}

enum status foreign_finish(struct foreign *foreign)
{
    buffer_deinit(&foreign->unvalued);
    if (foreign->keyless && foreign->copy->count == 0 && foreign->copy->lack == NULL)
        copy_put(foreign->copy, ""); // like an empty directory
    if (foreign->bad > COPY_SHOWN_MAX)
        notify("%zu more keys cannot be znodes as they are", foreign->bad - COPY_SHOWN_MAX);
    if (foreign->status != STATUS_DONE)
        return complain(foreign->status,
                        "nothing was changed. `--bad-keys leave-out` imports the other keys%s",
                        foreign->rules->bad == BAD_KEYS_RENAME
                            ? ""
                            : ", and `--bad-keys rename` percent-encodes what a path cannot have");
    if (foreign->leased > 0)
        notify("keys that are left out because they have a lease: %zu", foreign->leased);
    return STATUS_DONE;
}
