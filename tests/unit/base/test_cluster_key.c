// SPDX-License-Identifier: Apache-2.0
// Tests of reading a cluster key that is damaged, and of the time for a renewal.
#include "tests/unit/cmocka_test.h"

#include <string.h>

#include "base/credentials/cluster_key.h"
#include "base/credentials/secret_text.h"

#define TOKEN "clw_0123456789abcdef0123456789abcdef"

enum { DAY_S = 86400 };

// Appends a new key, and a NUL that `length` does not count.
static void generate(struct buffer *text, const char *token)
{
    struct buffer authority = {0};

    cluster_key_generate("prod", "a,b,c", token, text, &authority);
    *buffer_reserve(text, 1) = '\0';
    buffer_deinit(&authority);
}

static struct small_file file_of(const struct buffer *text)
{
    return (struct small_file){.path = "key", .bytes = (char *)text->data, .length = text->length};
}

// Returns whether the key can be used. If so, its certificates must be valid for the authority.
static bool is_usable(const struct buffer *text, const struct chain *authority)
{
    const struct small_file file = file_of(text);
    gnutls_certificate_credentials_t credentials;
    struct failure failure = {0};
    struct cluster_key key;
    struct chain own;
    unsigned faults;

    if (cluster_key_open(&file, &key, &failure) != ERROR_OK) {
        assert_non_null(strstr(failure.text, "the cluster key in key cannot be used: "));
        cluster_key_close(&key);
        return false;
    }
    assert_int_equal(gnutls_certificate_allocate_credentials(&credentials), 0);
    assert_int_equal(cluster_key_sign(&key, (const char *const[]){"a", NULL}, key.begin_s + DAY_S,
                                      credentials, &failure),
                     ERROR_OK);
    assert_int_equal(gnutls_certificate_get_x509_crt(credentials, 0, &own.certificates, &own.count),
                     0);
    assert_int_equal(
        gnutls_x509_crt_verify(own.certificates[0], authority->certificates, 1, 0, &faults), 0);
    assert_int_equal(faults, 0);
    chain_deinit(&own);
    gnutls_certificate_free_credentials(credentials);
    cluster_key_close(&key);
    return true;
}

// Only a few characters carry nothing that is used, such as the version of the key's encoding.
static void a_changed_character_is_refused_or_harmless(void **context)
{
    struct buffer text = {0};
    unsigned harmless = 0;

    (void)context;
    generate(&text, TOKEN);
    const struct small_file file = file_of(&text);
    struct chain authority = chain_read(&file, GNUTLS_X509_FMT_PEM);
    assert_true(is_usable(&text, &authority));
    for (char *at = strstr(file.bytes, "-----BEGIN"); *at != '\0'; at++) {
        char before = *at;
        *at = before == 'A' ? 'g' : 'A';
        harmless += is_usable(&text, &authority);
        *at = before;
    }
    assert_in_range(harmless, 0, 40);
    chain_deinit(&authority);
    buffer_deinit(&text);
}

static void a_key_that_is_cut_off_is_refused(void **context)
{
    struct buffer text = {0};

    (void)context;
    generate(&text, TOKEN);
    const struct small_file file = file_of(&text);
    struct chain authority = chain_read(&file, GNUTLS_X509_FMT_PEM);
    text.data[--text.length] = '\0';
    assert_true(is_usable(&text, &authority));
    while (text.length > 0) {
        text.data[--text.length] = '\0';
        assert_false(is_usable(&text, &authority));
    }
    chain_deinit(&authority);
    buffer_deinit(&text);
}

static void the_first_of_two_keys_signs_and_has_the_token(void **context)
{
    struct buffer text = {0};
    struct secret_token token;

    (void)context;
    generate(&text, TOKEN);
    generate(&text, "another");
    const struct small_file file = file_of(&text);
    struct chain authorities = chain_read(&file, GNUTLS_X509_FMT_PEM);
    assert_int_equal(authorities.count, 2);
    assert_true(is_usable(&text, &authorities));
    assert_null(secret_text_token(file.bytes, file.length, &token));
    assert_int_equal(token.value.length, strlen(TOKEN));
    assert_memory_equal(token.value.text, TOKEN, strlen(TOKEN));
    text.length -= 40;
    text.data[text.length] = '\0';
    assert_false(is_usable(&text, &authorities));
    chain_deinit(&authorities);
    buffer_deinit(&text);
}

static void a_certificate_is_due_after_30_days_or_a_step_back(void **context)
{
    const uint64_t signed_s = 1800000000, day_s = DAY_S;

    (void)context;
    assert_false(cluster_key_is_due(signed_s, signed_s + 30 * day_s - 1));
    assert_true(cluster_key_is_due(signed_s, signed_s + 30 * day_s));
    assert_false(cluster_key_is_due(signed_s, signed_s - 3600));
    assert_true(cluster_key_is_due(signed_s, signed_s - day_s));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_changed_character_is_refused_or_harmless),
        cmocka_unit_test(a_key_that_is_cut_off_is_refused),
        cmocka_unit_test(the_first_of_two_keys_signs_and_has_the_token),
        cmocka_unit_test(a_certificate_is_due_after_30_days_or_a_step_back),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
