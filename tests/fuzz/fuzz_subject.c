// SPDX-License-Identifier: Apache-2.0
// Fuzz target: the subject of a client certificate, whose text identifies a user. A certificate
// authority may let people choose part of the subject, so no two subjects may have the same text.
// The target parses the text back, in both spellings, and compares it with the certificate. The
// first byte selects what the rest is: a certificate, the bytes of a subject, or attributes (kind,
// length, value).
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/credentials/java_subject.h"
#include "base/credentials/subject.h"
#include "base/utf8.h"
#include "tests/lib/der.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { CERTIFICATE, SUBJECT, ATTRIBUTES }; // first byte modulo 8; 2 to 7 mean ATTRIBUTES
enum { ATTRIBUTES_MAX = 16, JAVA_MAX = 500 };

// Attribute types, with their names from RFC 4514.
static const struct attribute_type {
    const char *name;
    const char *oid; // DER
} types[] = {{"CN", "\x06\x03\x55\x04\x03"},
             {"O", "\x06\x03\x55\x04\x0a"},
             {"OU", "\x06\x03\x55\x04\x0b"},
             {"DC", "\x06\x0a\x09\x92\x26\x89\x93\xf2\x2c\x64\x01\x19"}};
// String types: UTF-8, printable and IA5, then those that only Java's spelling has: Teletex, BMP,
// universal, visible and bit string.
static const uint8_t strings[] = {0x0c, 0x13, 0x16, 0x14, 0x1e, 0x1c, 0x1a, DER_BITS};

// In the input, the kind byte has two bits for the type, three for the string type, and one that
// joins the attribute to the previous part (RDN) of the name.
struct attribute {
    const struct attribute_type *type;
    uint8_t string;
    bool joined;
    const uint8_t *value;
    size_t length;
};

// ---- Certificates ------------------------------------------------------------------------------

static void put_attribute(struct buffer *into, const struct attribute *attribute)
{
    struct buffer pair = {0};

    buffer_text(&pair, attribute->type->oid);
    put(&pair, attribute->string, attribute->value, attribute->length);
    put_whole(into, DER_SEQUENCE, &pair);
}

static void put_subject(struct buffer *into, const struct attribute *attributes, size_t count)
{
    struct buffer part = {0};

    for (size_t i = 0; i < count; i++) {
        put_attribute(&part, &attributes[i]);
        if (i + 1 == count || !attributes[i + 1].joined)
            put_whole(into, DER_SET, &part);
    }
}

static size_t read_attributes(const uint8_t *data, size_t size, struct attribute *attributes)
{
    struct reader reader;
    size_t count = 0;

    reader_init(&reader, data, size);
    while (reader_left(&reader) >= 2 && count < ATTRIBUTES_MAX) {
        struct attribute *attribute = &attributes[count];
        uint8_t kind = reader_u8(&reader);
        size_t length = reader_u8(&reader);
        attribute->type = &types[kind & 3];
        attribute->string = strings[kind >> 2 & 7];
        attribute->joined = (kind & 32) != 0 && count > 0;
        attribute->length = length < reader_left(&reader) ? length : reader_left(&reader);
        attribute->value = reader_bytes(&reader, attribute->length);
        count++;
    }
    return count;
}

// ---- Reading back ------------------------------------------------------------------------------

static unsigned hex(char digit)
{
    const char *digits = "0123456789abcdef", *at = strchr(digits, digit | 0x20);

    ASSERT(digit != '\0' && at != NULL);
    return (unsigned)(at - digits);
}

static bool is_hex(char byte)
{
    return byte != '\0' && strchr("0123456789abcdefABCDEF", byte) != NULL;
}

// Reads and unescapes one value, and returns a pointer to its terminator. A value of the form
// "#..." is DER in hexadecimal.
static const char *read_value(const char *text, struct buffer *value)
{
    if (*text == '#') {
        for (text++; is_hex(text[0]); text += 2)
            buffer_u8(value, (uint8_t)(hex(text[0]) << 4 | hex(text[1])));
        return text;
    }
    for (; *text != '\0' && *text != ',' && *text != '+'; text++) {
        if (*text != '\\') {
            buffer_u8(value, (uint8_t)*text);
        } else if (is_hex(text[1]) && is_hex(text[2])) {
            buffer_u8(value, (uint8_t)(hex(text[1]) << 4 | hex(text[2])));
            text += 2;
        } else {
            ASSERT(*++text != '\0');
            buffer_u8(value, (uint8_t)*text);
        }
    }
    return text;
}

static const char *check_attribute(const char *text, const struct attribute *attribute,
                                   bool is_java)
{
    struct buffer value = {0}, der = {0};
    size_t name = strlen(attribute->type->name);

    ASSERT(is_java || memchr(strings, attribute->string, 3) != NULL);
    ASSERT(strncmp(text, attribute->type->name, name) == 0 && text[name] == '=');
    text += name + 1;
    bool is_der = *text == '#';
    if (is_der)
        put(&der, attribute->string, attribute->value, attribute->length);
    else
        buffer_append(&der, attribute->value, attribute->length);
    text = read_value(text, &value);
    if (is_java && !is_der && !utf8_valid(der.data, der.length))
        ASSERT(memmem(value.data, value.length, "\xef\xbf\xbd", 3) != NULL);
    else
        ASSERT(buffer_equal(&value, &der));
    buffer_deinit(&value);
    buffer_deinit(&der);
    return text;
}

// The text lists the parts of the name in reverse order.
static void check_text(const char *text, const struct attribute *attributes, size_t count,
                       bool is_java)
{
    size_t end = count;

    while (end > 0) {
        size_t start = end - 1;
        while (attributes[start].joined)
            start--;
        for (size_t i = start; i < end; i++) {
            text = check_attribute(text, &attributes[i], is_java);
            if (i + 1 < end)
                ASSERT(*text++ == '+');
        }
        end = start;
        if (end > 0)
            ASSERT(*text++ == ',');
    }
    ASSERT(*text == '\0');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct attribute attributes[ATTRIBUTES_MAX];
    struct buffer subject = {0}, certificate = {0};
    size_t count = 0;

    if (size == 0)
        return 0;
    unsigned first = data[0] % 8;
    if (first > SUBJECT) {
        count = read_attributes(data + 1, size - 1, attributes);
        put_subject(&subject, attributes, count);
    } else {
        buffer_append(&subject, data + 1, size - 1);
    }
    if (first == CERTIFICATE)
        buffer_append(&certificate, data + 1, size - 1);
    else
        put_certificate(&certificate, &subject);
    char *text = subject_of(certificate.data, certificate.length);
    if (text != NULL && count > 0)
        check_text(text, attributes, count, false);
    free(text);
    text = java_subject_of(certificate.data, certificate.length, JAVA_MAX);
    ASSERT(text == NULL ||
           (text[0] != '\0' && strlen(text) <= JAVA_MAX && utf8_valid(text, strlen(text))));
    if (text != NULL && count > 0)
        check_text(text, attributes, count, true);
    free(text);
    buffer_deinit(&subject);
    buffer_deinit(&certificate);
    return 0;
}
