// SPDX-License-Identifier: Apache-2.0
// Tests of session credentials: each has exactly one spelling, and other programs can compute its
// proof.
#include "edge/access/credential.h"

#include <stdio.h>
#include <string.h>

#include "tests/unit/api/check.h"
#include "tests/unit/cmocka_test.h"

#define SECRET "00112233445566778899aabbccddeeff"

static void generated_credentials_round_trip(void **state)
{
    char secret[SECRET_TEXT_MAX], text[CREDENTIAL_MAX];
    uint8_t proof[SESSION_PROOF_BYTES];
    struct credential credential;

    (void)state;
    for (unsigned shift = 0; shift < 64; shift++) {
        credential_make(secret, proof);
        credential_write(text, UINT64_MAX >> shift, secret);
        assert_true(credential_parse(text, &credential));
        assert_int_equal(credential.id, UINT64_MAX >> shift);
        assert_memory_equal(credential.proof, proof, sizeof proof);
    }
}

// The expected bytes were computed by another program.
static void proof_is_the_sha256_of_the_text(void **state)
{
    static const uint8_t expected[] = {0x59, 0x47, 0xd7, 0xc3};
    struct credential credential;

    (void)state;
    assert_true(credential_parse("0x1." SECRET, &credential));
    assert_memory_equal(credential.proof, expected, sizeof expected);
}

static void malformed_credentials_are_refused(void **state)
{
    static const char *const wrong[] = {"",
                                        ".",
                                        "0x1",
                                        "0x1.",
                                        "0x." SECRET,
                                        "0x0." SECRET,
                                        "0x01." SECRET,
                                        "1." SECRET,
                                        "0X1." SECRET,
                                        "0xA." SECRET,
                                        "0x11111111111111111." SECRET,
                                        "0x1." SECRET "0",
                                        "0x1." SECRET " ",
                                        " 0x1." SECRET,
                                        "0x1.0011223344556677889 aabbccddeef",
                                        "0x1.00112233445566778899AABBCCDDEEFF",
                                        "0x1.." SECRET};

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct credential credential = {.id = 7};
        assert_false(credential_parse(wrong[i], &credential));
        assert_int_equal(credential.id, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(generated_credentials_round_trip),
        cmocka_unit_test(proof_is_the_sha256_of_the_text),
        cmocka_unit_test(malformed_credentials_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
