// SPDX-License-Identifier: Apache-2.0
// Lists of grants and what they permit, compared with a naive evaluator that looks up the path and
// then each of its ancestors.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "storage/state/access.h"

#ifndef __has_feature // clang reports sanitizers through this macro
#define __has_feature(name) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__) ||                               \
    __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
enum { ROUNDS = 100000 };
#else
enum { ROUNDS = 1000000 };
#endif
// The lists are redrawn every ROUNDS_OF_A_LIST rounds. Each has up to LISTED grants.
enum { ROUNDS_OF_A_LIST = 8, PATH_MAX_BYTES = 48, LISTED = 8 };

static uint64_t drawn;

static unsigned draw(unsigned count)
{
    drawn++;
    return (unsigned)(hash64(&drawn, sizeof drawn, 7) % count);
}

// Uses few names, so that paths often overlap. One name is a prefix of another.
static void draw_path(char path[PATH_MAX_BYTES])
{
    static const char *const names[] = {"a", "ab", "b", "zookeeper"};
    unsigned depth = draw(5);

    strcpy(path, depth == 0 ? "/" : "");
    for (unsigned i = 0; i < depth; i++) {
        strcat(path, "/");
        strcat(path, names[draw(4)]);
    }
}

struct drawn_list {
    char paths[LISTED][PATH_MAX_BYTES];
    uint8_t levels[LISTED];
    unsigned count;
    struct buffer encoded;
};

static const uint8_t *find(const struct drawn_list *list, const char *path)
{
    for (unsigned i = 0; i < list->count; i++) {
        if (strcmp(list->paths[i], path) == 0)
            return &list->levels[i];
    }
    return NULL;
}

static struct grants grants_of(const struct drawn_list *list)
{
    return (struct grants){list->encoded.data, list->encoded.length};
}

static void draw_list(struct drawn_list *list)
{
    struct grant grants[LISTED];
    unsigned wanted = draw(LISTED + 1);
    const char *reason;

    list->count = 0;
    while (list->count < wanted) {
        char path[PATH_MAX_BYTES];
        draw_path(path);
        if (find(list, path) != NULL)
            continue;
        strcpy(list->paths[list->count], path);
        list->levels[list->count++] = (uint8_t)draw(LEVEL_COUNT);
    }
    for (unsigned i = 0; i < list->count; i++)
        grants[i] = (struct grant){list->paths[i], strlen(list->paths[i]), list->levels[i]};
    buffer_clear(&list->encoded);
    assert_int_equal(grants_write(&list->encoded, grants, list->count, &reason), ERROR_OK);
    assert_true(grants_plausible(grants_of(list)));
}

static uint8_t naive_level(const struct drawn_list *list, const char *path)
{
    char at[PATH_MAX_BYTES];

    strcpy(at, path);
    for (;;) {
        const uint8_t *level = find(list, at);
        if (level != NULL || strcmp(at, "/") == 0)
            return level != NULL ? *level : LEVEL_NONE;
        char *slash = strrchr(at, '/');
        slash[slash == at ? 1 : 0] = '\0';
    }
}

static bool is_below(const char *top, const char *path)
{
    char with_slash[PATH_MAX_BYTES + 1];

    snprintf(with_slash, sizeof with_slash, "%s/", top);
    return strcmp(top, "/") == 0 || strncmp(path, with_slash, strlen(with_slash)) == 0;
}

static uint8_t naive_lowest(const struct drawn_list *list, const char *path)
{
    uint8_t lowest = naive_level(list, path);

    for (unsigned i = 0; i < list->count; i++) {
        if (is_below(path, list->paths[i]) && list->levels[i] < lowest)
            lowest = list->levels[i];
    }
    return lowest;
}

static uint8_t lower(uint8_t a, uint8_t b)
{
    return a < b ? a : b;
}

// Two lists, like those of a user and its token, and a principal with their intersection.
struct drawn_pair {
    struct drawn_list a;
    struct drawn_list b;
    struct principal principal;
};

static void draw_pair(struct drawn_pair *pair)
{
    struct buffer *both = &pair->principal.grants;

    draw_list(&pair->a);
    draw_list(&pair->b);
    buffer_clear(both);
    grants_merge(both, grants_of(&pair->a), grants_of(&pair->b));
    assert_true(grants_plausible((struct grants){both->data, both->length}));
}

static uint8_t naive_of_both(const struct drawn_pair *pair, const char *path)
{
    return lower(naive_level(&pair->a, path), naive_level(&pair->b, path));
}

static void check_levels(const struct drawn_pair *pair, const char *path)
{
    const struct principal *principal = &pair->principal;
    uint8_t both = naive_of_both(pair, path);
    size_t length = strlen(path);

    assert_int_equal(grants_level(grants_of(&pair->a), path, length, NULL),
                     naive_level(&pair->a, path));
    assert_int_equal(grants_lowest(grants_of(&pair->a), path, length, NULL),
                     naive_lowest(&pair->a, path));
    assert_int_equal(grants_level((struct grants){principal->grants.data, principal->grants.length},
                                  path, length, NULL),
                     both);
    bool shown = strcmp(path, "/zookeeper") == 0 || is_below("/zookeeper", path);
    assert_int_equal(principal_level(principal, path, length, NULL),
                     shown && both == LEVEL_NONE ? LEVEL_READ : both);
}

// For a sequential znode, the level of the parent decides.
static bool naive_permits(const struct drawn_pair *pair, const struct op *op, const char *path)
{
    char parent[PATH_MAX_BYTES];

    if (op->type == OP_CHECK)
        return naive_of_both(pair, path) >= LEVEL_READ || strcmp(path, "/zookeeper") == 0 ||
               is_below("/zookeeper", path);
    if (op->type == OP_DELETE_TREE)
        return lower(naive_lowest(&pair->a, path), naive_lowest(&pair->b, path)) >= LEVEL_WRITE;
    if ((op->flags & OP_SEQUENTIAL) == 0)
        return naive_of_both(pair, path) >= LEVEL_WRITE;
    strcpy(parent, path);
    char *slash = strrchr(parent, '/');
    slash[slash == parent ? 1 : 0] = '\0';
    return naive_of_both(pair, parent) >= LEVEL_WRITE;
}

static void check_operation(const struct drawn_pair *pair, const char *path)
{
    static const struct op ops[] = {
        {.type = OP_CHECK},      {.type = OP_CREATE}, {.type = OP_CREATE, .flags = OP_SEQUENTIAL},
        {.type = OP_SET},        {.type = OP_PUT},    {.type = OP_DELETE},
        {.type = OP_DELETE_TREE}};
    struct op op = ops[draw(sizeof ops / sizeof *ops)];

    op.path = path;
    op.path_length = strlen(path);
    assert_int_equal(principal_permits(&pair->principal, &op),
                     naive_permits(pair, &op, path) ? ERROR_OK : ERROR_NO_AUTH);
}

// Every znode that is created between an existing ancestor and `path` must be permitted.
static void check_way(const struct drawn_pair *pair, const char *path)
{
    size_t length = strlen(path), reached = draw((unsigned)length) + 1;
    char at[PATH_MAX_BYTES];
    bool permitted = true;

    while (reached > 1 && reached < length && path[reached] != '/')
        reached++;
    strcpy(at, path);
    while (strlen(at) > reached) {
        permitted = permitted && naive_of_both(pair, at) >= LEVEL_WRITE;
        *strrchr(at, '/') = '\0';
    }
    assert_int_equal(principal_permits_path(&pair->principal, path, reached, length),
                     permitted ? ERROR_OK : ERROR_NO_AUTH);
}

static void random_lists_answer_as_the_naive_evaluator(void **context)
{
    struct drawn_pair pair = {.principal = {.requester.kind = REQUESTER_USER, .name = "al"}};

    (void)context;
    for (unsigned i = 0; i < ROUNDS; i++) {
        char path[PATH_MAX_BYTES];
        if (i % ROUNDS_OF_A_LIST == 0)
            draw_pair(&pair);
        draw_path(path);
        check_levels(&pair, path);
        check_operation(&pair, path);
        check_way(&pair, path);
    }
    buffer_deinit(&pair.a.encoded);
    buffer_deinit(&pair.b.encoded);
    principal_deinit(&pair.principal);
}

static enum error write_paths(const char *const *paths, size_t count, const char **reason)
{
    struct grant grants[GRANTS_MAX + 1];
    struct buffer encoded = {0};

    for (size_t i = 0; i < count; i++)
        grants[i] = (struct grant){paths[i], strlen(paths[i]), LEVEL_READ};
    enum error error = grants_write(&encoded, grants, count, reason);
    assert_true(error == ERROR_OK || encoded.length == 0);
    buffer_deinit(&encoded);
    return error;
}

static void duplicate_invalid_or_too_many_paths_are_refused(void **context)
{
    static const char *const twice[] = {"/a", "/b", "/a"}, *const final_slash[] = {"/a/"};
    const char *many[GRANTS_MAX + 1], *reason = NULL;
    static char names[GRANTS_MAX + 1][8];

    (void)context;
    assert_int_equal(write_paths(twice, 2, &reason), ERROR_OK);
    assert_int_equal(write_paths(twice, 3, &reason), ERROR_BAD_ARGUMENTS);
    assert_string_equal(reason, "a path is listed twice");
    assert_int_equal(write_paths(final_slash, 1, &reason), ERROR_BAD_ARGUMENTS);
    for (unsigned i = 0; i <= GRANTS_MAX; i++) {
        snprintf(names[i], sizeof names[i], "/%u", i);
        many[i] = names[i];
    }
    assert_int_equal(write_paths(many, GRANTS_MAX, &reason), ERROR_OK);
    assert_int_equal(write_paths(many, GRANTS_MAX + 1, &reason), ERROR_BAD_ARGUMENTS);
    assert_string_equal(reason, "there are more than 64 of them");
}

// Such bytes could come from the log or a checkpoint.
static void malformed_encoded_lists_are_refused(void **context)
{
    static const struct {
        const char *bytes;
        size_t length;
    } bad[] = {{"\1\2", 2},         {"\1\2\0/", 4},        {"\4\1\0/", 4},
               {"\1\2\0xx", 5},     {"\1\1\0/\1\1\0/", 8}, {"\1\2\0/b\1\2\0/a", 10},
               {"\1\1\0/\1\0\0", 7}};

    (void)context;
    assert_true(grants_plausible((struct grants){(const uint8_t *)"\1\1\0/\3\2\0/a", 9}));
    for (unsigned i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_false(
            grants_plausible((struct grants){(const uint8_t *)bad[i].bytes, bad[i].length}));
}

static void lookup_returns_the_deciding_grant(void **context)
{
    static const struct grants list = {(const uint8_t *)"\1\1\0/\0\4\0/web", 11};
    struct grant because;

    (void)context;
    assert_int_equal(grants_level(list, "/website", 8, &because), LEVEL_READ);
    assert_int_equal(because.path_length, 1);
    assert_int_equal(grants_level(list, "/web/a", 6, &because), LEVEL_NONE);
    assert_memory_equal(because.path, "/web", 4);
    assert_int_equal(grants_lowest(list, "/", 1, &because), LEVEL_NONE);
    assert_memory_equal(because.path, "/web", 4);
    assert_int_equal(grants_level((struct grants){0}, "/web", 4, &because), LEVEL_NONE);
    assert_null(because.path);
}

static void level_names_round_trip(void **context)
{
    (void)context;
    for (unsigned level = LEVEL_NONE; level < LEVEL_COUNT; level++) {
        const char *name = level_name((enum level)level);
        assert_int_equal(level_parse(name, strlen(name)), level);
    }
    assert_int_equal(level_parse("Read", 4), LEVEL_COUNT);
    assert_int_equal(level_parse("rea", 3), LEVEL_COUNT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_lists_answer_as_the_naive_evaluator),
        cmocka_unit_test(duplicate_invalid_or_too_many_paths_are_refused),
        cmocka_unit_test(malformed_encoded_lists_are_refused),
        cmocka_unit_test(lookup_returns_the_deciding_grant),
        cmocka_unit_test(level_names_round_trip),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
