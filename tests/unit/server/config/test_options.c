// SPDX-License-Identifier: Apache-2.0
// Options: their defaults, the precedence of the command line over the environment, and clear
// errors.
#include "server/config/options.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/cmocka_test.h"

static enum error parse(struct options *options, struct failure *failure, const char *first,
                        const char *second)
{
    char *arguments[] = {(char *)(uintptr_t)"curlewd", (char *)(uintptr_t)first,
                         (char *)(uintptr_t)second, NULL};
    int count = 1 + (first != NULL) + (second != NULL);

    return options_parse(count, arguments, options, failure);
}

static void defaults_are_complete(void **state)
{
    struct options options;
    struct failure failure = {0};

    (void)state;
    assert_int_equal(parse(&options, &failure, NULL, NULL), ERROR_OK);
    assert_string_equal(options.listen, "127.0.0.1:2181");
    assert_int_equal(options.max_body_bytes, 1000000);
    assert_int_equal(options.request_timeout_ms, 30000);
    assert_int_equal(options.allowed_hosts.count, 0);
}

static void both_spellings_of_a_value_work(void **state)
{
    struct options options;
    struct failure failure = {0};

    (void)state;
    assert_int_equal(parse(&options, &failure, "--max-body-bytes", "64KiB"), ERROR_OK);
    assert_int_equal(options.max_body_bytes, 64 << 10);
    assert_int_equal(parse(&options, &failure, "--idle-timeout=2m", NULL), ERROR_OK);
    assert_int_equal(options.idle_timeout_ms, 120000);
}

static void command_line_wins_over_environment(void **state)
{
    struct options options;
    struct failure failure = {0};

    (void)state;
    setenv("CURLEW_MAX_MULTI_OPS", "7", 1);
    assert_int_equal(parse(&options, &failure, NULL, NULL), ERROR_OK);
    assert_int_equal(options.max_multi_ops, 7);
    assert_int_equal(parse(&options, &failure, "--max-multi-ops=9", NULL), ERROR_OK);
    assert_int_equal(options.max_multi_ops, 9);
    unsetenv("CURLEW_MAX_MULTI_OPS");
}

static void wrong_environment_names_the_variable(void **state)
{
    struct options options;
    struct failure failure = {0};

    (void)state;
    setenv("CURLEW_ID", "many", 1);
    assert_int_equal(parse(&options, &failure, NULL, NULL), ERROR_USAGE);
    assert_non_null(strstr(failure.text, "CURLEW_ID"));
    unsetenv("CURLEW_ID");
}

static void unknown_option_suggests_a_similar_one(void **state)
{
    struct options options;
    struct failure failure = {0};

    (void)state;
    assert_int_equal(parse(&options, &failure, "--dat-dir=x", NULL), ERROR_USAGE);
    assert_non_null(strstr(failure.text, "did you mean --data-dir?"));
    assert_int_equal(parse(&options, &failure, "--zzzzzzzzzz", NULL), ERROR_USAGE);
    assert_null(strstr(failure.text, "did you mean"));
}

static void bad_values_are_refused(void **state)
{
    static const char *const bad[] = {"--request-timeout=10",
                                      "--request-timeout=1",
                                      "--request-timeout=2days",
                                      "--max-body-bytes=-1",
                                      "--max-body-bytes=",
                                      "--max-body-bytes=1e6",
                                      "--max-body-bytes=3MiB",
                                      "--http-workers=1",
                                      "--id=65536",
                                      "--log-level=loud",
                                      "--help=yes",
                                      "--listen",
                                      "positional",
                                      "--max-multi-ops=0",
                                      "--map-size=99999999999TiB",
                                      "--key-capacity= 5",
                                      "--max-url-bytes=0x1000",
                                      "-x"};
    struct options options;
    struct failure failure;

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        failure.text[0] = '\0';
        assert_int_equal(parse(&options, &failure, bad[i], NULL), ERROR_USAGE);
        assert_true(strlen(failure.text) > 10);
    }
}

static void shortest_timeout_is_not_above_the_longest(void **state)
{
    struct options options;
    struct failure failure = {0};

    (void)state;
    assert_int_equal(parse(&options, &failure, "--zookeeper-timeout-min=41s", NULL), ERROR_USAGE);
    assert_non_null(strstr(failure.text, "--zookeeper-timeout-max"));
}

static void repeatable_options_collect(void **state)
{
    struct options options;
    struct failure failure = {0};

    (void)state;
    assert_int_equal(parse(&options, &failure, "--allowed-host=a", "--allowed-host=b"), ERROR_OK);
    assert_int_equal(options.allowed_hosts.count, 2);
    assert_string_equal(options.allowed_hosts.values[1], "b");
    assert_null(options.allowed_hosts.values[2]);
}

static void environment_gives_several_values_with_commas(void **state)
{
    struct options options;
    struct failure failure = {0};

    (void)state;
    setenv("CURLEW_ALLOWED_HOST", " one, two,\t,three ,", 1);
    assert_int_equal(parse(&options, &failure, NULL, NULL), ERROR_OK);
    assert_int_equal(options.allowed_hosts.count, 3);
    assert_string_equal(options.allowed_hosts.values[0], "one");
    assert_string_equal(options.allowed_hosts.values[2], "three");
    assert_null(options.allowed_hosts.values[3]);
    assert_int_equal(parse(&options, &failure, "--allowed-host=a", "--allowed-host=b"), ERROR_OK);
    assert_int_equal(options.allowed_hosts.count, 2);
    assert_string_equal(options.allowed_hosts.values[0], "a");
    setenv("CURLEW_ALLOWED_HOST", "1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17", 1);
    assert_int_equal(parse(&options, &failure, NULL, NULL), ERROR_USAGE);
    assert_non_null(strstr(failure.text, "CURLEW_ALLOWED_HOST"));
    unsetenv("CURLEW_ALLOWED_HOST");
}

static void lists_refuse_values_that_can_never_match(void **state)
{
    static const char *const good[] = {
        "--allowed-host=a.example, B_2 ,127.0.0.1", "--cors-origin=http://a.example",
        "--cors-origin=https://a.example:8443,http://[::1]:8000", "--cors-origin=null",
        "--cors-origin=chrome-extension://abc"};
    static const char *const bad[] = {"--allowed-host=\"a\"",      "--allowed-host=a:2181",
                                      "--allowed-host=http://a",   "--allowed-host=*",
                                      "--allowed-host=*.example",  "--allowed-host=a b",
                                      "--allowed-host=a/",         "--cors-origin=http://a/",
                                      "--cors-origin=a.example",   "--cors-origin=*",
                                      "--cors-origin=http://*",    "--cors-origin='http://a'",
                                      "--cors-origin=http://a:80", "--cors-origin=https://a:443",
                                      "--cors-origin=http://a:",   "--cors-origin=http://",
                                      "--cors-origin=://a",        "--cors-origin=http://a?b",
                                      "--cors-origin=http://[::1"};
    struct options options;
    struct failure failure = {0};

    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++)
        assert_int_equal(parse(&options, &failure, good[i], NULL), ERROR_OK);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(parse(&options, &failure, bad[i], NULL), ERROR_USAGE);
        assert_non_null(strstr(failure.text, strchr(bad[i], '=') + 1));
        assert_non_null(strstr(failure.text, "such as"));
    }
}

static void help_fits_a_terminal(void **state)
{
    char *text = NULL;
    size_t length;

    (void)state;
    FILE *to = open_memstream(&text, &length);
    options_help(to);
    fclose(to);
    for (char *rest = NULL, *line = strtok_r(text, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest))
        assert_true(strlen(line) <= 80);
    free(text);
}

static void few_processors_get_one_worker_for_zookeeper(void **state)
{
    struct options options;
    struct failure failure = {0};
    cpu_set_t all, one = {0};

    (void)state;
    assert_int_equal(sched_getaffinity(0, sizeof all, &all), 0);
    CPU_SET((size_t)sched_getcpu(), &one);
    assert_int_equal(sched_setaffinity(0, sizeof one, &one), 0);
    assert_int_equal(parse(&options, &failure, "--http-workers", "2"), ERROR_OK);
    assert_int_equal(options_zookeeper_settings(&options).workers, 2);
    assert_int_equal(parse(&options, &failure, NULL, NULL), ERROR_OK);
    assert_int_equal(options_zookeeper_settings(&options).workers, 1);
    assert_int_equal(options_api_limits(&options).workers, 2);
    assert_int_equal(sched_setaffinity(0, sizeof all, &all), 0);
    assert_int_equal(options_zookeeper_settings(&options).workers, CPU_COUNT(&all) > 2 ? 2 : 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(defaults_are_complete),
        cmocka_unit_test(both_spellings_of_a_value_work),
        cmocka_unit_test(command_line_wins_over_environment),
        cmocka_unit_test(wrong_environment_names_the_variable),
        cmocka_unit_test(unknown_option_suggests_a_similar_one),
        cmocka_unit_test(bad_values_are_refused),
        cmocka_unit_test(shortest_timeout_is_not_above_the_longest),
        cmocka_unit_test(repeatable_options_collect),
        cmocka_unit_test(environment_gives_several_values_with_commas),
        cmocka_unit_test(lists_refuse_values_that_can_never_match),
        cmocka_unit_test(help_fits_a_terminal),
        cmocka_unit_test(few_processors_get_one_worker_for_zookeeper),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
