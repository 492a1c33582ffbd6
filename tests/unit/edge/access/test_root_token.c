// SPDX-License-Identifier: Apache-2.0
// Tests of root tokens: the token that each start generates, the operator's token file, and which
// texts are valid.
#include "edge/access/root_token.h"

#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "tests/lib/scratch.h"
#include "tests/unit/cmocka_test.h"

#define GIVEN  "a-token.of_my~own+1234567890/abc="
#define SECOND "another-token.of_my~own+123456789"

struct place {
    char directory[SCRATCH_PATH_MAX];
    char live[SCRATCH_PATH_MAX + 16];
    char given[SCRATCH_PATH_MAX + 16];
    char file[SCRATCH_PATH_MAX + 32];
};

static void write_given(const struct place *place, const char *text)
{
    char fresh[sizeof place->given + 8];

    snprintf(fresh, sizeof fresh, "%s.new", place->given);
    FILE *file = fopen(fresh, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    fclose(file);
    assert_int_equal(chmod(fresh, 0600), 0);
    assert_int_equal(rename(fresh, place->given), 0);
}

static int setup(void **state)
{
    struct place *place = calloc(1, sizeof *place);

    scratch_make(place->directory);
    snprintf(place->live, sizeof place->live, "%s/live", place->directory);
    snprintf(place->given, sizeof place->given, "%s/given", place->directory);
    snprintf(place->file, sizeof place->file, "%s/%s", place->live, ROOT_TOKEN_FILE);
    *state = place;
    return 0;
}

static int teardown(void **state)
{
    struct place *place = *state;

    remove(place->file);
    remove(place->given);
    remove(place->live);
    assert_int_equal(remove(place->directory), 0);
    free(place);
    return 0;
}

static struct root_token *open_token(const struct place *place, const char *given)
{
    struct root_token *token = NULL;
    struct failure failure = {0};

    assert_int_equal(root_token_open(3, place->live, given, NULL, &token, &failure), ERROR_OK);
    return token;
}

static bool is(struct root_token *token, const char *text)
{
    return root_token_is(token, text, strlen(text));
}

static void each_start_writes_a_new_token_that_only_the_owner_can_read(void **state)
{
    const struct place *place = *state;
    char first[TOKEN_TEXT_MAX + 1], second[TOKEN_TEXT_MAX + 1];
    struct failure failure = {0};
    struct stat status;

    struct root_token *token = open_token(place, NULL);
    assert_int_equal(root_token_read(place->live, first, &failure), ERROR_OK);
    assert_int_equal(stat(place->file, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_true(is(token, first) && token_text_valid(first, strlen(first)));
    assert_int_equal(root_token_node(first, strlen(first)), 3);
    root_token_close(token);

    assert_int_equal(root_token_read(place->live, second, &failure), ERROR_MISSING);
    assert_non_null(strstr(failure.text, "no node runs"));
    token = open_token(place, NULL);
    assert_int_equal(root_token_read(place->live, second, &failure), ERROR_OK);
    assert_true(is(token, second) && !is(token, first));
    root_token_close(token);
}

static void two_nodes_cannot_share_a_directory(void **state)
{
    const struct place *place = *state;
    struct root_token *token = open_token(place, NULL), *other = NULL;
    struct failure failure = {0};

    assert_int_equal(root_token_open(1, place->live, NULL, NULL, &other, &failure), ERROR_LOCKED);
    assert_null(other);
    root_token_close(token);
}

static void only_the_exact_token_matches(void **state)
{
    const struct place *place = *state;
    char text[TOKEN_TEXT_MAX + 2] = "";
    struct failure failure = {0};
    struct root_token *token = open_token(place, NULL);

    assert_int_equal(root_token_read(place->live, text, &failure), ERROR_OK);
    size_t length = strlen(text);
    assert_false(root_token_is(token, text, length - 1));
    assert_false(root_token_is(token, text, length + 1)); // including the NUL
    assert_false(root_token_is(token, text, 0));
    assert_false(root_token_is(token, text, sizeof text));
    assert_false(root_token_is(NULL, text, length));
    text[length - 1] ^= 1;
    assert_false(is(token, text));
    root_token_close(token);
}

static enum error note_taken(void *taken, const struct small_file files[LOADER_PATHS],
                             struct failure *failure)
{
    (void)files;
    (void)failure;
    sem_post(taken);
    return ERROR_OK;
}

// Returns once the token has seen the new file. It gets it in the same round as note_taken, and
// loader_set_tick waits for the end of that round.
static void replace_given(const struct place *place, const char *text, struct loader *loader,
                          sem_t *taken)
{
    struct timespec until = {.tv_sec = time(NULL) + 60};

    write_given(place, text);
    assert_int_equal(sem_timedwait(taken, &until), 0);
    loader_set_tick(loader, NULL, NULL);
}

// A new generation disconnects root's ZooKeeper clients, so the same token keeps it.
static void a_changed_file_replaces_the_operators_token(void **state)
{
    const struct place *place = *state;
    struct loader *loader = loader_new();
    struct root_token *token = NULL;
    struct failure failure = {0};
    sem_t taken;
    const struct loader_use use = {
        .paths = {place->given}, .take = note_taken, .context = &taken, .refusal = ""};

    sem_init(&taken, 0, 0);
    write_given(place, GIVEN "\n");
    assert_int_equal(root_token_open(3, place->live, place->given, loader, &token, &failure),
                     ERROR_OK);
    assert_int_equal(loader_add(loader, &use, &failure), ERROR_OK);
    assert_int_equal(sem_trywait(&taken), 0);
    uint64_t generation = root_token_generation(token);
    replace_given(place, GIVEN, loader, &taken);
    assert_true(is(token, GIVEN));
    assert_int_equal(root_token_generation(token), generation);

    replace_given(place, SECOND, loader, &taken);
    assert_true(is(token, SECOND) && !is(token, GIVEN));
    assert_true(root_token_generation(token) != generation);

    replace_given(place, "too short", loader, &taken);
    assert_true(is(token, SECOND) && !is(token, "too short"));
    loader_stop(loader);
    root_token_close(token);
    sem_destroy(&taken);
}

static void an_unusable_token_file_is_refused_with_advice(void **state)
{
    const struct place *place = *state;
    struct root_token *token = NULL;
    struct failure failure = {0};

    assert_int_equal(root_token_open(3, place->live, place->given, NULL, &token, &failure),
                     ERROR_IO);
    assert_non_null(strstr(failure.text, "runs as user"));
    write_given(place, GIVEN);
    assert_int_equal(chmod(place->given, 0644), 0);
    assert_int_equal(root_token_open(3, place->live, place->given, NULL, &token, &failure),
                     ERROR_IO);
    assert_non_null(strstr(failure.text, "chmod o-rw"));
    assert_null(strstr(failure.text, GIVEN));
    assert_null(token);
}

static void texts_need_length_and_variety(void **state)
{
    (void)state;
    assert_true(token_text_valid(GIVEN, strlen(GIVEN)));
    assert_false(token_text_valid("0123456789012345678901234567890", 31));
    assert_false(token_text_valid("0000000000000000000000000000000000", 34));
    assert_false(token_text_valid("0123456789 123456789012345678901", 32));
    assert_int_equal(root_token_node("clw_0123456789abcdef0123456789abcdef", 36), 0);
    assert_int_equal(root_token_node("clw_node7_0123456789abcdef", 26), 0);
    assert_int_equal(root_token_node("clw_node7_0123456789abcdef0123456789abcdef", 42), 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_start_writes_a_new_token_that_only_the_owner_can_read,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(two_nodes_cannot_share_a_directory, setup, teardown),
        cmocka_unit_test_setup_teardown(only_the_exact_token_matches, setup, teardown),
        cmocka_unit_test_setup_teardown(a_changed_file_replaces_the_operators_token, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_unusable_token_file_is_refused_with_advice, setup,
                                        teardown),
        cmocka_unit_test(texts_need_length_and_variety),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
