// SPDX-License-Identifier: Apache-2.0
// Java's spelling of a subject. The expected texts are those of Java 17.
#include "base/credentials/java_subject.h"

#include <stdlib.h>
#include <string.h>

#include "tests/lib/der.h"
#include "tests/unit/cmocka_test.h"

enum { MOST = 500 };
enum { UTF8 = 12, PRINTABLE = 19, T61 = 20, IA5 = 22, VISIBLE = 26, GENERAL = 27, BMP = 30 };

#define CN       "\x55\x04\x03"
#define O        "\x55\x04\x0a"
#define PILOT    "\x09\x92\x26\x89\x93\xf2\x2c\x64\x01"
#define REPLACED "\xef\xbf\xbd"

// Takes string literals, which may contain NUL.
#define ADD(part, oid, tag, value)        add(part, oid, tag, value, sizeof(value) - 1)
#define EXPECT_ONE(oid, tag, value, text) expect_one(oid, tag, value, sizeof(value) - 1, text)

static void add(struct buffer *part, const char *oid, uint8_t tag, const void *value, size_t length)
{
    struct buffer pair = {0};

    put(&pair, 0x06, oid, strlen(oid));
    put(&pair, tag, value, length);
    put_whole(part, DER_SEQUENCE, &pair);
}

// Frees the subject. `expected` may be NULL.
static void expect_text(struct buffer *subject, const char *expected)
{
    struct buffer certificate = {0};

    put_certificate(&certificate, subject);
    char *text = java_subject_of(certificate.data, certificate.length, MOST);
    assert_string_equal(text != NULL ? text : "none", expected != NULL ? expected : "none");
    free(text);
    buffer_deinit(&certificate);
    buffer_deinit(subject);
}

static void expect_one(const char *oid, uint8_t tag, const void *value, size_t length,
                       const char *expected)
{
    struct buffer subject = {0}, part = {0};

    add(&part, oid, tag, value, length);
    put_whole(&subject, DER_SET, &part);
    expect_text(&subject, expected);
}

static void only_nine_types_have_a_keyword(void **state)
{
    (void)state;
    EXPECT_ONE(CN, UTF8, "a", "CN=a");
    EXPECT_ONE("\x55\x04\x06", PRINTABLE, "DE", "C=DE");
    EXPECT_ONE("\x55\x04\x07", UTF8, "a", "L=a");
    EXPECT_ONE("\x55\x04\x08", UTF8, "a", "ST=a");
    EXPECT_ONE("\x55\x04\x09", UTF8, "a", "STREET=a");
    EXPECT_ONE(O, UTF8, "a", "O=a");
    EXPECT_ONE("\x55\x04\x0b", UTF8, "a", "OU=a");
    EXPECT_ONE(PILOT "\x01", UTF8, "a", "UID=a");
    EXPECT_ONE(PILOT "\x19", IA5, "a", "DC=a");
    EXPECT_ONE("\x55\x04\x04", UTF8, "Li", "2.5.4.4=#0c024c69");
    EXPECT_ONE("\x55\x04\x05", PRINTABLE, "7", "2.5.4.5=#130137");
    EXPECT_ONE("\x2a\x86\x48\x86\xf7\x0d\x01\x09\x01", IA5, "a@b",
               "1.2.840.113549.1.9.1=#1603614062");
}

static void special_characters_and_outer_blanks_are_escaped(void **state)
{
    (void)state;
    EXPECT_ONE(CN, UTF8, "a+,=#;<>\"\\/", "CN=a\\+\\,\\=\\#\\;\\<\\>\\\"\\\\/");
    EXPECT_ONE(CN, UTF8, "  a b \r", "CN=\\ \\ a b\\ \\\r");
    EXPECT_ONE(CN, UTF8, "  ", "CN=\\ \\ ");
    EXPECT_ONE(CN, UTF8, "\ta\0\n", "CN=\ta\\00\n");
    EXPECT_ONE(CN, UTF8, "", "CN=");
}

static void every_string_is_read_as_utf8(void **state)
{
    (void)state;
    EXPECT_ONE(CN, UTF8, "Müller 😀", "CN=Müller 😀");
    EXPECT_ONE(CN, GENERAL, "a", "CN=a");
    EXPECT_ONE(CN, T61, "M\xfcller", "CN=M" REPLACED "ller");
    EXPECT_ONE(CN, BMP, "\0x\0y", "CN=\\00x\\00y");
    EXPECT_ONE(CN, UTF8, "\xe2\x82,\xed\xa0\x80\xe0\x80",
               "CN=" REPLACED "\\," REPLACED REPLACED REPLACED);
}

static void other_values_are_hexadecimal(void **state)
{
    (void)state;
    EXPECT_ONE(CN, VISIBLE, "a", "CN=#1a0161");
    EXPECT_ONE(CN, 0x80 | UTF8, "a", "CN=#8c0161"); // the same number in another class
    EXPECT_ONE(CN, UTF8, "#1a0161", "CN=\\#1a0161");
}

static void parts_are_reversed_and_their_attributes_are_not(void **state)
{
    struct buffer subject = {0}, part = {0};

    (void)state;
    ADD(&part, O, UTF8, "first");
    put_whole(&subject, DER_SET, &part);
    ADD(&part, O, UTF8, "z");
    ADD(&part, CN, UTF8, "a");
    put_whole(&subject, DER_SET, &part);
    expect_text(&subject, "O=z+CN=a,O=first");
}

// GnuTLS's iteration ends at an empty part, which would leave "CN=admin".
static void empty_subjects_and_parts_give_no_text(void **state)
{
    struct buffer subject = {0}, part = {0};

    (void)state;
    expect_text(&subject, NULL);
    ADD(&part, CN, UTF8, "admin");
    put_whole(&subject, DER_SET, &part);
    put_whole(&subject, DER_SET, &part);
    expect_text(&subject, NULL);
    assert_null(java_subject_of("text", 4, MOST));
}

static void long_texts_and_long_types_give_none(void **state)
{
    char text[MOST + 2] = "CN=", oid[80] = "";

    (void)state;
    memset(text + 3, 'a', MOST - 3);
    expect_one(CN, UTF8, text + 3, MOST - 3, text);
    text[3] = '='; // one more byte, because it is escaped
    expect_one(CN, UTF8, text + 3, MOST - 3, NULL);
    memset(oid, 0x2a, sizeof oid - 1);
    EXPECT_ONE(oid, UTF8, "a", NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_nine_types_have_a_keyword),
        cmocka_unit_test(special_characters_and_outer_blanks_are_escaped),
        cmocka_unit_test(every_string_is_read_as_utf8),
        cmocka_unit_test(other_values_are_hexadecimal),
        cmocka_unit_test(parts_are_reversed_and_their_attributes_are_not),
        cmocka_unit_test(empty_subjects_and_parts_give_no_text),
        cmocka_unit_test(long_texts_and_long_types_give_none),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
