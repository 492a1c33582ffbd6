// SPDX-License-Identifier: Apache-2.0
// Tests of name patterns: selected cases, and all short patterns against a naive matcher.
#include "tests/unit/api/check.h"

#include "api/resources/znodes/glob.h"

static bool matches(const char *pattern, const char *name)
{
    struct glob glob = {.pattern = pattern, .length = strlen(pattern)};

    return glob_matches(&glob, name, strlen(name));
}

static void patterns_match_whole_names(void **state)
{
    static const struct {
        const char *pattern, *name;
        bool expected;
    } cases[] = {
        {"job-*", "job-1", true},
        {"job-*", "job-", true},
        {"job-*", "jo", false},
        {"*", "", true},
        {"", "", true},
        {"", "a", false},
        {"a", "ab", false},
        {"*b", "abab", true},
        {"*b", "aba", false},
        {"a*b*c", "a1b2b3c", true},
        {"a*b*c", "a1c2b", false},
        {"?", "\xc3\xa4", true},
        {"??", "\xc3\xa4", false},
        {"*?x", "\xc3\xa4x", true},
        {"*??x", "\xc3\xa4x", false},
        {"?b*",
         "\xe2\x82\xac"
         "b",
         true},
        {"a?", "a", false},
        {"***", "a", true},
    };

    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_int_equal(matches(cases[i].pattern, cases[i].name), cases[i].expected);
}

// The reference matcher. It can take exponential time.
static bool naive(const char *pattern, const char *name)
{
    if (*pattern == '*')
        return naive(pattern + 1, name) || (*name != '\0' && naive(pattern, name + 1));
    if (*pattern == '\0' || *name == '\0')
        return *pattern == *name;
    return (*pattern == '?' || *pattern == *name) && naive(pattern + 1, name + 1);
}

static const char *word(unsigned number, const char *letters, unsigned count, char into[8])
{
    unsigned length = 0;

    for (; number > 0; number /= count + 1) {
        if (number % (count + 1) > 0)
            into[length++] = letters[number % (count + 1) - 1];
    }
    into[length] = '\0';
    return into;
}

static void every_short_pattern_agrees_with_the_naive_matcher(void **state)
{
    char pattern[8], name[8];

    (void)state;
    for (unsigned i = 0; i < 3125; i++) { // up to 5 characters from 4 letters
        word(i, "ab*?", 4, pattern);
        for (unsigned j = 0; j < 243; j++) { // up to 5 characters from 2 letters
            word(j, "ab", 2, name);
            assert_int_equal(matches(pattern, name), naive(pattern, name));
        }
    }
}

static void prefix_ends_at_the_first_wildcard(void **state)
{
    (void)state;
    assert_int_equal(glob_prefix(&(struct glob){.pattern = "job-*", .length = 5}), 4);
    assert_int_equal(glob_prefix(&(struct glob){.pattern = "a?b", .length = 3}), 1);
    assert_int_equal(glob_prefix(&(struct glob){.pattern = "all", .length = 3}), 3);
    assert_int_equal(glob_prefix(&(struct glob){.pattern = "*", .length = 1}), 0);
}

static void effort_is_bounded_by_the_lengths(void **state)
{
    char name[500];
    struct glob glob = {.pattern = "*aaaaaaaaaaaaaaab", .length = 17};

    (void)state;
    memset(name, 'a', sizeof name);
    assert_false(glob_matches(&glob, name, sizeof name));
    assert_in_range(glob.effort, sizeof name, 2 * 17 * sizeof name);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(patterns_match_whole_names),
        cmocka_unit_test(every_short_pattern_agrees_with_the_naive_matcher),
        cmocka_unit_test(prefix_ends_at_the_first_wildcard),
        cmocka_unit_test(effort_is_bounded_by_the_lengths),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
