// SPDX-License-Identifier: Apache-2.0
// Tests of how a connection is classified by its first line, before the HTTP library sees it.
#include "tests/unit/api/check.h"

#include "api/http/first_line.h"

static int judge(const char *bytes)
{
    return first_line_judge(bytes, strlen(bytes));
}

static void first_line_identifies_probes_watches_and_waits(void **state)
{
    static const char *const watches[] = {"GET /v1/watch HTTP/1.1\r\n",
                                          "GET /v1/watch/a?data HTTP/1.1\r\nHost: x\r\n\r\n"};
    static const char *const waits[] = {"GET /v1/sessions/0x1/stream HTTP/1.1\r\n",
                                        "GET /v1/znodes/a?wait=3s HTTP/1.1\r\n",
                                        "GET /v1/znodes/a?raw&wait=3s HTTP/1.1\r\n"};
    static const char *const usual[] = {"PUT /",
                                        "GET /livez",
                                        "GET /v1/znodes/a HTTP/1.1\r\n",
                                        "GET /v1/znodes/wait=1 HTTP/1.1\r\nA: ?wait=1\r\n",
                                        "GET /v1/sessions/0x1 HTTP/1.1\r\nA: /stream\r\n",
                                        "\r\n"};
    static const char *const partial[] = {"", "G", "GET /v1/", "GET /v1/watch/a HTTP/1.1"};
    char large[FIRST_BYTES_MAX];

    (void)state;
    assert_int_equal(judge("GET /livez HTTP/1.1\r\n"), FIRST_LINE_PROBES);
    for (size_t i = 0; i < COUNT_OF(watches); i++)
        assert_int_equal(judge(watches[i]), FIRST_LINE_WATCHES);
    for (size_t i = 0; i < COUNT_OF(waits); i++)
        assert_int_equal(judge(waits[i]), FIRST_LINE_WAITS);
    for (size_t i = 0; i < COUNT_OF(usual); i++)
        assert_int_equal(judge(usual[i]), FIRST_LINE_USUAL);
    for (size_t i = 0; i < COUNT_OF(partial); i++)
        assert_int_equal(judge(partial[i]), FIRST_PARTIAL);
    memset(large, 'x', sizeof large);
    memcpy(large, "GET /v1/watch?", 14);
    assert_int_equal(first_line_judge(large, sizeof large), FIRST_LINE_WATCHES);
    memcpy(large, "GET /v1/znode", 13);
    assert_int_equal(first_line_judge(large, sizeof large), FIRST_LINE_USUAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_line_identifies_probes_watches_and_waits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
