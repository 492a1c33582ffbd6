// SPDX-License-Identifier: Apache-2.0
// The prefixes of a path are its ancestors and the path itself. The hash of each prefix equals its
// path_hash.
#include <string.h>

#include "edge/hub/path_hash.h"
#include "tests/unit/cmocka_test.h"

static void expect(const char *path, const size_t *lengths)
{
    struct path_prefix prefix = {.hash = 7};

    while (path_prefix_next(&prefix, path, strlen(path))) {
        assert_int_equal(prefix.length, *lengths++);
        assert_int_equal(prefix.hash, path_hash(path, prefix.length, 7));
    }
    assert_int_equal(*lengths, 0);
}

static void prefixes_lead_from_the_root_to_the_path(void **state)
{
    (void)state;
    expect("", (size_t[]){0});
    expect("/", (size_t[]){1, 0});
    expect("/a", (size_t[]){1, 2, 0});
    expect("/a/bc/d", (size_t[]){1, 2, 5, 7, 0});
}

static void hash_depends_on_every_name_and_the_seed(void **state)
{
    (void)state;
    assert_int_not_equal(path_hash("/a/b", 4, 7), path_hash("/c/b", 4, 7));
    assert_int_not_equal(path_hash("/a/b", 4, 7), path_hash("/a/c", 4, 7));
    assert_int_not_equal(path_hash("/a/b", 4, 7), path_hash("/a/b", 4, 8));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(prefixes_lead_from_the_root_to_the_path),
        cmocka_unit_test(hash_depends_on_every_name_and_the_seed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
