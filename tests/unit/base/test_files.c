// SPDX-License-Identifier: Apache-2.0
// Reading a small file, and replacing one. Each test runs in an empty directory.
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files/file.h"
#include "base/files/small_file.h"
#include "base/memory.h"
#include "tests/unit/cmocka_test.h"

static const struct stat like = {.st_mode = 0640, .st_uid = (uid_t)-1, .st_gid = (gid_t)-1};

static int setup(void **state)
{
    *state = memory_string("/tmp/curlew-files-XXXXXX");
    return mkdtemp(*state) == NULL || chdir(*state) != 0;
}

// Fails if a draft is left.
static int teardown(void **state)
{
    remove("a");
    remove("b");
    int failed = rmdir(*state);
    free(*state);
    return failed;
}

static void expect_text(const char *path, const char *text)
{
    struct small_file file = small_file_read(path);

    assert_null(file.problem);
    assert_string_equal(file.bytes, text);
    small_file_deinit(&file);
}

static void a_pipe_is_read_whole_although_it_reports_no_size(void **state)
{
    char text[30000];
    int ends[2];

    (void)state;
    for (size_t i = 0; i < sizeof text; i++)
        text[i] = (char)(i % 251);
    assert_int_equal(pipe(ends), 0);
    assert_true(file_write(ends[1], text, sizeof text));
    close(ends[1]);
    struct small_file file = small_file_take("a pipe", ends[0]);
    assert_int_equal(file.length, sizeof text);
    assert_memory_equal(file.bytes, text, sizeof text);
    assert_int_equal(file.bytes[file.length], '\0');
    small_file_deinit(&file);
}

static void what_is_no_small_file_is_refused_with_its_reason(void **state)
{
    struct small_file missing = small_file_read("a"), directory = small_file_read(".");
    struct failure failure;

    (void)state;
    assert_int_equal(small_file_error(&missing, &failure), ERROR_MISSING);
    assert_int_equal(small_file_error(&directory, &failure), ERROR_IO);
    assert_non_null(strstr(failure.text, "cannot read .: it is a directory"));
    assert_string_equal(small_file_read("/dev/zero").problem, "it is not a regular file");
    struct small_file endless = small_file_take("zeros", open("/dev/zero", O_RDONLY | O_CLOEXEC));
    assert_string_equal(endless.problem, "it is larger than 16 MiB");
    assert_null(endless.bytes);
}

static void a_link_is_replaced_and_not_followed(void **state)
{
    (void)state;
    assert_true(file_replace("a", "kept", 4, &like));
    assert_int_equal(symlink("a", "b"), 0);
    assert_true(file_replace("b", "new", 3, &like));
    expect_text("a", "kept");
    expect_text("b", "new");
    struct small_file file = small_file_read("b");
    assert_int_equal(file.status.st_mode & 0777, 0640);
    small_file_deinit(&file);
}

static void a_failed_replacement_leaves_no_draft(void **state)
{
    (void)state;
    assert_int_equal(mkdir("a", 0700), 0);
    assert_false(file_replace("a", "new", 3, &like));
    assert_int_equal(errno, EISDIR);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_pipe_is_read_whole_although_it_reports_no_size),
        TEST(what_is_no_small_file_is_refused_with_its_reason),
        TEST(a_link_is_replaced_and_not_followed),
        TEST(a_failed_replacement_leaves_no_draft),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
