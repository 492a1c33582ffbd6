// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/text/json.h"

#include <gnutls/gnutls.h>
#include <stdio.h>
#include <string.h>

#include "base/memory.h"
#include "base/utf8.h"

enum { PLAIN = JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE, TEXT_MAX = 100000 };

// json-c would write an object that it could not allocate as null.
static struct json_object *made(struct json_object *object)
{
    if (object == NULL)
        memory_exhausted();
    return object;
}

static void add(struct json_object *object, const char *name, struct json_object *value)
{
    if (json_object_object_add(made(object), name, made(value)) != 0)
        memory_exhausted();
}

static const char *text_of(struct json_object *object)
{
    const char *text = json_object_to_json_string_ext(object, PLAIN);

    if (text == NULL)
        memory_exhausted();
    return text;
}

struct json_object *json_read(const void *text, size_t length)
{
    struct json_tokener *tokener = json_tokener_new();
    struct json_object *object = json_tokener_parse_ex(tokener, text, (int)length);

    json_tokener_free(tokener);
    return object;
}

void json_add_text(struct json_object *object, const char *name, const char *text)
{
    add(object, name, json_object_new_string(text));
}

void json_add_number(struct json_object *object, const char *name, int64_t number)
{
    add(object, name, json_object_new_int64(number));
}

void json_add_flag(struct json_object *object, const char *name)
{
    add(object, name, json_object_new_boolean(true));
}

// ---- Values -------------------------------------------------------------------------------------

bool json_decode(const char *text, struct buffer *into)
{
    gnutls_datum_t encoded = {(unsigned char *)(uintptr_t)text, (unsigned)strlen(text)}, decoded;

    if (encoded.size == 0)
        return true;
    // GnuTLS takes a hyphen for the end of the text, and would truncate URL-safe base64.
    if (strchr(text, '-') != NULL)
        return false;
    int result = gnutls_base64_decode2(&encoded, &decoded);
    if (result == GNUTLS_E_MEMORY_ERROR)
        memory_exhausted();
    if (result != 0)
        return false;
    buffer_append(into, decoded.data, decoded.size);
    gnutls_free(decoded.data);
    return true;
}

bool json_value(struct json_object *object, struct buffer *into)
{
    struct json_object *data = json_member(object, "data");

    if (!json_object_is_type(data, json_type_string))
        return data == NULL;
    const char *text = json_object_get_string(data);
    size_t length = (size_t)json_object_get_string_len(data);
    if (strcmp(json_text(object, "encoding"), "base64") == 0)
        return strlen(text) == length && json_decode(text, into);
    buffer_append(into, text, length);
    return true;
}

// Large texts also use base64, because JSON escapes could multiply their length.
void json_add_value(struct json_object *object, const struct buffer *value)
{
    gnutls_datum_t plain = {value->data, (unsigned)value->length}, encoded = {0};
    const char *text = (const char *)value->data;
    bool is_text = value->length <= TEXT_MAX && utf8_valid(value->data, value->length);
    size_t length = value->length;

    if (!is_text) {
        if (gnutls_base64_encode2(&plain, &encoded) != 0)
            memory_exhausted();
        text = (const char *)encoded.data;
        length = encoded.size;
    }
    add(object, "data", json_object_new_string_len(length > 0 ? text : "", (int)length));
    json_add_text(object, "encoding", is_text ? "utf8" : "base64");
    gnutls_free(encoded.data);
}

void json_print(struct json_object *object)
{
    puts(text_of(object));
}

void json_append(struct buffer *into, struct json_object *object, const char *end)
{
    buffer_text(into, text_of(object));
    buffer_text(into, end);
    json_object_put(object);
}
