// SPDX-License-Identifier: Apache-2.0
// GnuTLS's iteration supplies the type of each attribute. It hides the class of a value's tag, and
// cannot tell an empty part of the name from its end. A subject could use either to pass for
// another, so the structure and the values come from the DER itself.
#include "base/credentials/java_subject.h"

#include <gnutls/x509.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "base/utf8.h"

enum {
    OID_MAX = 100,   // characters; libtasn1 silently truncates one of 128
    PARTS_MAX = 128, // more than fit into 500 bytes
    DER_SEQUENCE = 0x30,
    DER_SET = 0x31,
};

// ---- DER ---------------------------------------------------------------------------------------

struct element {
    const uint8_t *begin; // its tag
    struct reader content;
};

// Accepts only tags of one byte, and lengths in their shortest form of up to two bytes.
static bool read_element(struct reader *reader, struct element *element)
{
    element->begin = reader->at;
    uint8_t tag = reader_u8(reader), first = reader_u8(reader);
    size_t length = first < 0x80 ? first : reader_u8(reader);

    if (first == 0x82)
        length = length << 8 | reader_u8(reader);
    bool shortest = first == (length < 0x80 ? length : length < 0x100 ? 0x81 : 0x82);
    const uint8_t *content = reader_bytes(reader, length);
    if (reader->failed || !shortest || (tag & 0x1f) == 0x1f)
        return false;
    reader_init(&element->content, content, length);
    return true;
}

// ---- Values ------------------------------------------------------------------------------------

static bool is_string(uint8_t tag)
{
    enum { UTF8 = 12, PRINTABLE = 19, T61 = 20, IA5 = 22, GENERAL = 27, BMP = 30 };

    return tag == UTF8 || tag == PRINTABLE || tag == T61 || tag == IA5 || tag == GENERAL ||
           tag == BMP;
}

// Returns how many bytes of invalid UTF-8 become one U+FFFD: the beginning of a character, or a
// whole surrogate, or else one byte.
static size_t invalid_length(const uint8_t *at, const uint8_t *end)
{
    size_t length = 1, left = (size_t)(end - at);

    if (left < 2 || at[0] < 0xe0 || at[0] > 0xf4 || (at[0] == 0xe0 && at[1] < 0xa0) ||
        (at[0] == 0xf0 && at[1] < 0x90) || (at[0] == 0xf4 && at[1] > 0x8f))
        return 1;
    while (length < 3 && length < left && utf8_continues(at[length]))
        length++;
    return length;
}

static bool is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\r';
}

static void write_string(struct buffer *text, const uint8_t *at, const uint8_t *end)
{
    const uint8_t *inner = at, *inner_end = end; // without the blanks at both ends

    while (inner < end && is_blank(*inner))
        inner++;
    while (inner_end > inner && is_blank(inner_end[-1]))
        inner_end--;
    while (at < end) {
        const uint8_t *begin = at;
        uint32_t character;
        if (!utf8_next(&at, end, &character)) {
            buffer_text(text, "\xef\xbf\xbd");
            at += invalid_length(at, end);
        } else if (character == 0) {
            buffer_text(text, "\\00");
        } else {
            if (begin < inner || begin >= inner_end || strchr(",=+<>#;\"\\", *begin) != NULL)
                buffer_u8(text, '\\');
            buffer_append(text, begin, (size_t)(at - begin));
        }
    }
}

// ---- Names -------------------------------------------------------------------------------------

static const char *keyword_of(const char *oid)
{
    static const struct {
        const char *oid, *keyword;
    } keywords[] = {{"2.5.4.3", "CN"},
                    {"2.5.4.6", "C"},
                    {"2.5.4.7", "L"},
                    {"2.5.4.8", "ST"},
                    {"2.5.4.9", "STREET"},
                    {"2.5.4.10", "O"},
                    {"2.5.4.11", "OU"},
                    {"0.9.2342.19200300.100.1.1", "UID"},
                    {"0.9.2342.19200300.100.1.25", "DC"}};

    for (size_t i = 0; i < sizeof keywords / sizeof keywords[0]; i++) {
        if (strcmp(oid, keywords[i].oid) == 0)
            return keywords[i].keyword;
    }
    return NULL;
}

static bool write_attribute(struct buffer *text, const gnutls_datum_t *type, struct reader *part)
{
    struct element pair, skipped, value;
    char oid[OID_MAX + 1] = "";

    if (type->size > OID_MAX || !read_element(part, &pair) ||
        !read_element(&pair.content, &skipped) || !read_element(&pair.content, &value) ||
        !reader_done(&pair.content))
        return false;
    memcpy(oid, type->data, type->size);
    const char *keyword = keyword_of(oid);
    buffer_printf(text, "%s=", keyword != NULL ? keyword : oid);
    if (keyword != NULL && is_string(*value.begin)) {
        write_string(text, value.content.at, value.content.end);
        return true;
    }
    buffer_u8(text, '#');
    for (const uint8_t *at = value.begin; at < value.content.end; at++)
        buffer_printf(text, "%02x", *at);
    return true;
}

// Writes the parts in reverse order, and the attributes of each in the order of the certificate.
static bool write_name(struct buffer *text, gnutls_x509_dn_t name, const gnutls_datum_t *der,
                       size_t most)
{
    struct element whole, parts[PARTS_MAX];
    struct reader reader;
    int count = 0;

    reader_init(&reader, der->data, der->size);
    if (!read_element(&reader, &whole) || *whole.begin != DER_SEQUENCE)
        return false;
    for (; reader_left(&whole.content) > 0; count++) {
        if (count == PARTS_MAX || !read_element(&whole.content, &parts[count]) ||
            *parts[count].begin != DER_SET || reader_left(&parts[count].content) == 0)
            return false;
    }
    for (int i = count - 1; i >= 0; i--) {
        for (int j = 0; reader_left(&parts[i].content) > 0; j++) {
            gnutls_x509_ava_st attribute;
            if (text->length > 0)
                buffer_u8(text, j > 0 ? '+' : ',');
            if (gnutls_x509_dn_get_rdn_ava(name, i, j, &attribute) != 0 ||
                !write_attribute(text, &attribute.oid, &parts[i].content) || text->length > most)
                return false;
        }
    }
    return count > 0;
}

char *java_subject_of(const void *certificate, size_t length, size_t most)
{
    const gnutls_datum_t bytes = {(unsigned char *)(uintptr_t)certificate, (unsigned)length};
    gnutls_x509_crt_t parsed;
    gnutls_x509_dn_t name;
    gnutls_datum_t der = {0};
    struct buffer text = {0};
    char *subject = NULL;

    ASSERT(gnutls_x509_crt_init(&parsed) == 0);
    if (gnutls_x509_crt_import(parsed, &bytes, GNUTLS_X509_FMT_DER) == 0 &&
        gnutls_x509_crt_get_subject(parsed, &name) == 0 &&
        gnutls_x509_crt_get_raw_dn(parsed, &der) == 0 && write_name(&text, name, &der, most)) {
        buffer_u8(&text, '\0');
        subject = memory_string((const char *)text.data);
    }
    buffer_deinit(&text);
    gnutls_free(der.data);
    gnutls_x509_crt_deinit(parsed);
    return subject;
}
