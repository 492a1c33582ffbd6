// SPDX-License-Identifier: Apache-2.0
// Users and tokens: permissions, the tokens that a token can create and revoke, and cleanup.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <string.h>

#include "storage/state/restart.h"
#include "storage/state/session.h"
#include "storage/view/access.h"

static const struct requester root = {.kind = REQUESTER_ROOT},
                              open_client = {.kind = REQUESTER_OPEN};

// ---- Helpers -----------------------------------------------------------------------------------

// Parses up to four grants, such as "/a=read /b=none". The eighth later call overwrites the result.
static struct grants list_of(const char *text)
{
    static struct buffer lists[8];
    static unsigned next;
    struct buffer *into = &lists[next++ % 8];
    struct grant grants[4];
    const char *reason;
    size_t count = 0;

    while (*text != '\0') {
        size_t length = strcspn(text, "="), word = strcspn(text + length + 1, " ");
        grants[count].path = text;
        grants[count].path_length = length;
        grants[count++].level = (uint8_t)level_parse(text + length + 1, word);
        text += length + 1 + word;
        text += strspn(text, " ");
    }
    buffer_clear(into);
    assert_int_equal(grants_write(into, grants, count, &reason), ERROR_OK);
    return (struct grants){into->data, into->length};
}

static struct op on_access(enum op_type type, const char *user)
{
    return (struct op){.type = (uint8_t)type,
                       .access = {.user = user, .user_length = strlen(user)}};
}

static struct op user_put(const char *name, const char *grants)
{
    struct op op = on_access(OP_USER_PUT, name);
    struct grants list = list_of(grants);

    op.access.grants = list.data;
    op.access.grants_length = list.length;
    return op;
}

// In these tests, the hash of a token is its text padded with zeros.
static const uint8_t *hash_of(const char *text)
{
    static uint8_t hashes[8][TOKEN_HASH_BYTES];
    static unsigned next;
    uint8_t *hash = hashes[next++ % 8];

    memset(hash, 0, TOKEN_HASH_BYTES);
    memcpy(hash, text, strlen(text));
    return hash;
}

static struct op token_make(const char *user, const char *text, uint64_t ttl_ms)
{
    struct op op = on_access(OP_TOKEN_MAKE, user);

    op.access.hash = hash_of(text);
    op.access.ttl_ms = ttl_ms;
    return op;
}

static struct op narrowed(struct op op, const char *grants)
{
    struct grants list = list_of(grants);

    op.access.narrowed = true;
    op.access.grants = list.data;
    op.access.grants_length = list.length;
    return op;
}

static struct op token_delete(const char *user, uint64_t token)
{
    struct op op = on_access(OP_TOKEN_DELETE, user);

    op.access.token = token;
    return op;
}

static enum error run_as(struct fixture *fixture, struct requester requester, struct op op)
{
    fixture->requester = requester;
    enum error error = run(fixture, op);
    fixture->requester = open_client;
    return error;
}

static const struct access_result *answered(const struct fixture *fixture)
{
    assert_true((fixture->last.ops[0].flags & RESULT_HAS_ACCESS) != 0);
    return &fixture->last.ops[0].access;
}

// Creates a user with a token that never expires. The token's text is the user's name.
static struct requester enter(struct fixture *fixture, const char *name, const char *grants)
{
    struct op op = user_put(name, grants);

    op.access.hash = hash_of(name);
    assert_int_equal(run_as(fixture, root, op), ERROR_OK);
    assert_int_not_equal(answered(fixture)->token, 0);
    return (struct requester){
        .kind = REQUESTER_USER, .user = answered(fixture)->user, .token = answered(fixture)->token};
}

static struct requester with_token(struct requester requester, const struct fixture *fixture)
{
    requester.token = answered(fixture)->token;
    return requester;
}

static struct token read_token(struct fixture *fixture, const char *text, enum error expected)
{
    struct token token = {0};
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_token(view, hash_of(text), &token), expected);
    view_close(view);
    return token;
}

// ---- The decision table ------------------------------------------------------------------------

struct decision {
    const char *what;
    struct op op;
    enum level needs; // LEVEL_COUNT: not even admin is enough
};

static void check_decision(struct fixture *fixture, const struct decision *decision,
                           struct requester requester, enum level level, enum error refusal)
{
    assert_int_equal(run(fixture, op_tree("/t", 1000, 0)), ERROR_OK);
    assert_int_equal(run(fixture, op_create("/t", "")), ERROR_OK);
    assert_int_equal(run(fixture, op_create("/t/a", "")), ERROR_OK);
    uint64_t before = position_of(fixture).zxid;
    enum error error = run_as(fixture, requester, decision->op);
    enum error expected = level >= decision->needs ? ERROR_OK : refusal;
    if (error != expected)
        print_error("%s with %s: %d, not %d\n", decision->what, level_name(level), error, expected);
    assert_int_equal(error, expected);
    assert_true(expected == ERROR_OK || position_of(fixture).zxid == before);
}

static void each_operation_needs_its_level(void **context)
{
    struct fixture *fixture = *context;
    uint64_t session = open_session(fixture);
    const struct decision table[] = {
        {"check", op_check("/t/a", -1), LEVEL_READ},
        {"create", op_create("/t/new", ""), LEVEL_WRITE},
        {"sequential create", op_sequential("/t/s-"), LEVEL_WRITE},
        {"set", op_set("/t/a", "", -1), LEVEL_WRITE},
        {"put", op_put("/t/a", ""), LEVEL_WRITE},
        {"put of a new one", op_put("/t/new", ""), LEVEL_WRITE},
        {"delete", op_delete("/t/a", -1), LEVEL_WRITE},
        {"recursive delete", op_tree("/t/a", 100, 0), LEVEL_WRITE},
        {"open a session", op_open(10000), LEVEL_WRITE},
        {"make a user", user_put("new", ""), LEVEL_ADMIN},
        {"delete a user", on_access(OP_USER_DELETE, "new"), LEVEL_ADMIN},
        {"make another's token", token_make("other", "text", 5), LEVEL_ADMIN},
        {"end another's session", op_on_session(OP_SESSION_CLOSE, session), LEVEL_ADMIN},
    };

    run(fixture, op_create("/t", ""));
    enter(fixture, "other", "");
    struct requester al = enter(fixture, "al", "");
    run_as(fixture, root, user_put("anonymous", ""));
    struct requester anonymous = {.kind = REQUESTER_USER, .user = answered(fixture)->user};
    for (unsigned level = LEVEL_NONE; level < LEVEL_COUNT; level++) {
        char grants[16];
        snprintf(grants, sizeof grants, "/=%s", level_name((enum level)level));
        run_as(fixture, root, user_put("al", grants));
        run_as(fixture, root, user_put("anonymous", grants));
        for (unsigned i = 0; i < sizeof table / sizeof *table; i++) {
            check_decision(fixture, &table[i], al, (enum level)level, ERROR_NO_AUTH);
            if (level < table[i].needs)
                check_decision(fixture, &table[i], anonymous, (enum level)level,
                               ERROR_UNAUTHENTICATED);
        }
    }
}

static void admin_of_a_subtree_manages_no_users(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/t=admin /=write");

    assert_int_equal(run_as(fixture, al, user_put("al", "/=admin")), ERROR_NO_AUTH);
    assert_int_equal(run_as(fixture, al, on_access(OP_USER_DELETE, "al")), ERROR_NO_AUTH);
    // As a client of an open node.
    assert_int_equal(run(fixture, user_put("al", "/=admin")), ERROR_NO_AUTH);
}

static void longest_matching_grant_decides_for_every_affected_znode(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/a=write /a/secret=read /b/c=write");

    run(fixture, op_create("/a", ""));
    run(fixture, op_create("/a/open", ""));
    run(fixture, op_create("/a/secret", ""));
    run(fixture, op_create("/ab", ""));
    assert_int_equal(run_as(fixture, al, op_set("/ab", "", -1)), ERROR_NO_AUTH);
    assert_int_equal(run_as(fixture, al, op_check("/a/secret", -1)), ERROR_OK);
    assert_int_equal(run_as(fixture, al, op_set("/a/secret", "", -1)), ERROR_NO_AUTH);
    assert_int_equal(run_as(fixture, al, op_tree("/a", 100, 0)), ERROR_NO_AUTH);
    assert_int_equal(run_as(fixture, al, op_tree("/a/open", 100, 0)), ERROR_OK);
    assert_int_equal(run_as(fixture, al, op_flagged(op_create("/b/c/d", ""), OP_PARENTS)),
                     ERROR_NO_AUTH); // it would create /b
    assert_int_equal(run_as(fixture, al, op_flagged(op_put("/b/c/d", ""), OP_PARENTS)),
                     ERROR_NO_AUTH);
    run(fixture, op_create("/b", ""));
    assert_int_equal(run_as(fixture, al, op_flagged(op_create("/b/c/d", ""), OP_PARENTS)),
                     ERROR_OK);
    assert_int_equal(run_as(fixture, al, op_check("/zookeeper/config", -1)), ERROR_OK);
    assert_int_equal(run_as(fixture, al, op_check("/missing", -1)), ERROR_NO_AUTH);
}

static void grants_apply_to_the_generated_sequential_name(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/q=write /q/n-0000000001=none");

    run(fixture, op_create("/q", ""));
    assert_int_equal(run_as(fixture, al, op_sequential("/q/n-")), ERROR_OK);
    assert_int_equal(run_as(fixture, al, op_sequential("/q/n-")), ERROR_NO_AUTH);
    assert_false(exists(fixture, "/q/n-0000000001"));
}

static void a_multi_with_one_forbidden_operation_changes_nothing(void **context)
{
    struct fixture *fixture = *context;

    fixture->requester = enter(fixture, "al", "/a=write");
    assert_int_equal(RUN_MULTI(fixture, op_create("/a", ""), op_create("/b", "")), ERROR_NO_AUTH);
    assert_int_equal(fixture->last.result.failed_op, 1);
    assert_false(exists(fixture, "/a"));
}

// Guards against code that builds a client's command and forgets to set the requester.
static void command_without_a_requester_can_only_do_maintenance(void **context)
{
    struct fixture *fixture = *context;
    const struct requester nobody = {0};
    uint64_t session = open_session(fixture);
    const struct op asked[] = {op_check("/", -1),
                               op_create("/a", ""),
                               op_put("/a", ""),
                               op_tree("/a", 1, 0),
                               op_open(10000),
                               op_on_session(OP_SESSION_CLOSE, session),
                               op_bind(session, (struct session_binding){.node = 1}),
                               user_put("al", ""),
                               token_make("al", "text", 0)};

    for (unsigned i = 0; i < sizeof asked / sizeof *asked; i++)
        assert_int_equal(run_as(fixture, nobody, asked[i]), ERROR_UNAUTHENTICATED);
    assert_int_equal(run_as(fixture, nobody, op_expire(session, 0)), ERROR_OK);
    assert_int_equal(position_of(fixture).session_count, 0);
}

// ---- Tokens ------------------------------------------------------------------------------------

static void write_after_its_token_is_revoked_is_refused(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/=write");
    struct origin origin = {.node = 9, .boot = 1};
    const struct op ops[] = {op_create("/before", ""), token_delete("al", al.token),
                             op_create("/behind", "")};
    const struct requester principals[] = {al, root, al};

    buffer_clear(&fixture->batch);
    batch_begin(&fixture->batch, FORMAT_FIRST);
    batch_begin_part(&fixture->batch, &origin, 3);
    for (unsigned i = 0; i < 3; i++) {
        fixture->requester = principals[i];
        encode(&fixture->command, fixture, false, &ops[i], 1);
        batch_add_command(&fixture->batch, fixture->command.data, fixture->command.length);
    }
    assert_int_equal(execute_value(fixture, fixture->batch.data, fixture->batch.length, NULL, NULL),
                     ERROR_OK);
    assert_true(exists(fixture, "/before"));
    assert_false(exists(fixture, "/behind"));
    assert_int_equal(run_as(fixture, al, op_create("/behind", "")), ERROR_UNAUTHENTICATED);
    al.token = 0; // authenticated by a certificate
    assert_int_equal(run_as(fixture, al, op_create("/behind", "")), ERROR_OK);
}

static void changed_grants_apply_immediately(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/=write");

    assert_int_equal(run_as(fixture, al, op_create("/a", "")), ERROR_OK);
    uint64_t generation = position_of(fixture).access_zxid;
    assert_int_equal(run_as(fixture, root, user_put("al", "/=read")), ERROR_OK);
    assert_true(position_of(fixture).access_zxid > generation);
    assert_int_equal(run_as(fixture, al, op_set("/a", "", -1)), ERROR_NO_AUTH);
}

static void token_made_by_a_user_has_no_more_rights_than_its_maker(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/a=write /b=write");

    assert_int_equal(run_as(fixture, al, token_make("al", "endless", 0)), ERROR_BAD_ARGUMENTS);
    assert_int_equal(run_as(fixture, al, narrowed(token_make("al", "build", 1000), "/a=admin")),
                     ERROR_OK);
    assert_int_equal(answered(fixture)->expires_ms, fixture->wall_ms + 1000);
    struct requester build = with_token(al, fixture);
    assert_int_equal(run_as(fixture, build, op_create("/a", "")), ERROR_OK);
    assert_int_equal(run_as(fixture, build, op_create("/b", "")), ERROR_NO_AUTH);
    assert_int_equal(run_as(fixture, build, token_make("al", "more", 10)), ERROR_NO_AUTH);
    assert_int_equal(run_as(fixture, build, token_delete("al", al.token)), ERROR_NO_AUTH);
    // The token still cannot create tokens after its user has become an admin.
    run_as(fixture, root, user_put("al", "/=admin"));
    assert_int_equal(run_as(fixture, build, token_make("al", "more", 10)), ERROR_NO_AUTH);
    assert_int_equal(run_as(fixture, build, token_delete("al", build.token)), ERROR_OK);
    read_token(fixture, "build", ERROR_NOT_FOUND);
}

static void a_token_ends_with_the_one_that_made_it(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/=write");

    assert_int_equal(run_as(fixture, root, narrowed(token_make("al", "day", 5000), "/a=write")),
                     ERROR_OK);
    struct requester day = with_token(al, fixture);
    assert_int_equal(run_as(fixture, day, token_make("al", "hour", 9000)), ERROR_OK);
    // The new token expires no later than the one that made it.
    assert_int_equal(answered(fixture)->expires_ms, fixture->wall_ms + 5000);
    struct requester hour = with_token(al, fixture);
    assert_int_equal(run_as(fixture, hour, op_create("/b", "")), ERROR_NO_AUTH);
    assert_int_equal(run_as(fixture, day, token_delete("al", al.token)), ERROR_NO_AUTH);
    assert_int_equal(run_as(fixture, al, token_delete("al", day.token)), ERROR_OK);
    assert_int_equal(run_as(fixture, hour, op_create("/a", "")), ERROR_UNAUTHENTICATED);
    read_token(fixture, "hour", ERROR_NOT_FOUND);
    read_token(fixture, "al", ERROR_OK);
}

static void tokens_made_with_a_certificate_end_when_the_subject_changes(void **context)
{
    struct fixture *fixture = *context;
    struct op op = user_put("al", "/=write");

    op.access.subject = "CN=al";
    op.access.subject_length = 5;
    assert_int_equal(run_as(fixture, root, op), ERROR_OK);
    struct requester al = {.kind = REQUESTER_USER, .user = answered(fixture)->user};
    op.access.user = "it";
    assert_int_equal(run_as(fixture, root, op), ERROR_CREDENTIAL_TAKEN);
    op.access.user = "al";
    assert_int_equal(run_as(fixture, al, token_make("al", "made", 1000)), ERROR_OK);
    assert_int_equal(run_as(fixture, root, op), ERROR_OK); // the subject is unchanged
    read_token(fixture, "made", ERROR_OK);
    op.access.subject = "CN=me";
    assert_int_equal(run_as(fixture, root, op), ERROR_OK);
    read_token(fixture, "made", ERROR_NOT_FOUND);
    struct view *view;
    struct user user;
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_user_of_subject(view, "CN=al", 5, &user), ERROR_NOT_FOUND);
    assert_int_equal(view_user_of_subject(view, "CN=me", 5, &user), ERROR_OK);
    assert_int_equal(user.token_count, 0);
    view_close(view);
}

static void the_same_text_again_is_the_same_token(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/=write");
    struct op op = user_put("al", "/=write");

    enter(fixture, "other", "");
    uint64_t before = position_of(fixture).zxid;
    assert_int_equal(run_as(fixture, root, token_make("al", "al", 0)), ERROR_OK);
    assert_int_equal(answered(fixture)->token, al.token);
    assert_int_equal(position_of(fixture).zxid, before);
    assert_int_equal(run_as(fixture, root, token_make("al", "other", 0)), ERROR_CREDENTIAL_TAKEN);
    // An existing user gets the token only if the caller chose its text, as a deployment does. A
    // generated token is only for a new user.
    op.access.hash = hash_of("second");
    assert_int_equal(run_as(fixture, root, op), ERROR_OK);
    assert_int_equal(answered(fixture)->token, 0);
    op.access.chosen = true;
    assert_int_equal(run_as(fixture, root, op), ERROR_OK);
    uint64_t token = answered(fixture)->token;
    assert_int_not_equal(token, 0);
    assert_int_equal(run_as(fixture, root, op), ERROR_OK);
    assert_int_equal(answered(fixture)->token, token);
    assert_int_equal(read_token(fixture, "second", ERROR_OK).user, al.user);
}

static bool note_expired(void *context, const struct token *token)
{
    *(uint64_t *)context = token->id;
    return false;
}

static uint64_t first_expired(struct fixture *fixture, uint64_t log_time_us)
{
    struct view *view;
    uint64_t id = 0;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_expired_tokens(view, log_time_us, note_expired, &id), ERROR_OK);
    view_close(view);
    return id;
}

static void token_is_valid_until_it_expires(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/=write");

    run_as(fixture, root, token_make("al", "late", 3000));
    run_as(fixture, root, token_make("al", "soon", 2000));
    struct requester soon = with_token(al, fixture);
    uint64_t due_us = read_token(fixture, "soon", ERROR_OK).due_us;
    struct op expire = {.type = OP_TOKEN_EXPIRE,
                        .access = {.user_id = soon.user, .token = soon.token}};
    assert_int_equal(first_expired(fixture, due_us - 1), 0);
    assert_int_equal(first_expired(fixture, due_us), soon.token);
    fixture->log_time_us = due_us - 1;
    assert_int_equal(run_as(fixture, (struct requester){0}, expire), ERROR_OK);
    assert_true((fixture->last.ops[0].flags & RESULT_NO_EFFECT) != 0);
    assert_int_equal(run_as(fixture, (struct requester){0}, expire), ERROR_OK);
    assert_int_equal(fixture->last.ops[0].flags & RESULT_NO_EFFECT, 0);
    assert_int_equal(run_as(fixture, soon, op_create("/a", "")), ERROR_UNAUTHENTICATED);
    assert_int_equal(first_expired(fixture, due_us), 0);
    expire.access.token = al.token; // this token never expires
    fixture->log_time_us = UINT64_MAX / 2;
    assert_int_equal(run_as(fixture, (struct requester){0}, expire), ERROR_OK);
    assert_true((fixture->last.ops[0].flags & RESULT_NO_EFFECT) != 0);
}

// ---- Users -------------------------------------------------------------------------------------

static void nothing_is_left_of_a_deleted_user(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/=write");
    struct op op = user_put("gone", "/=write");

    uint64_t bytes = bytes_of(fixture);
    op.access.hash = hash_of("gone");
    op.access.subject = "CN=gone";
    op.access.subject_length = 7;
    run_as(fixture, root, op);
    struct requester gone = with_token(
        (struct requester){.kind = REQUESTER_USER, .user = answered(fixture)->user}, fixture);
    assert_int_equal(run_as(fixture, gone, token_make("gone", "made", 1000)), ERROR_OK);
    assert_int_equal(run_as(fixture, root, token_make("gone", "late", 1000)), ERROR_OK);
    assert_int_equal(run_as(fixture, root, on_access(OP_USER_DELETE, "gone")), ERROR_OK);
    assert_int_equal(bytes_of(fixture), bytes);
    assert_int_equal(run_as(fixture, gone, op_create("/a", "")), ERROR_UNAUTHENTICATED);
    assert_int_equal(run_as(fixture, root, on_access(OP_USER_DELETE, "gone")), ERROR_NOT_FOUND);
    // A new user with the same name is a different user.
    struct requester next = enter(fixture, "gone", "/=write");
    assert_int_not_equal(next.user, gone.user);
    assert_int_equal(run_as(fixture, gone, op_create("/a", "")), ERROR_UNAUTHENTICATED);
    assert_int_equal(run_as(fixture, al, op_create("/a", "")), ERROR_OK);
}

static void user_operations_check_their_preconditions(void **context)
{
    struct fixture *fixture = *context;

    assert_int_equal(run_as(fixture, root, op_flagged(user_put("al", ""), OP_MUST_EXIST)),
                     ERROR_PRECONDITION_FAILED);
    assert_int_equal(run_as(fixture, root, op_flagged(user_put("al", ""), OP_MUST_NOT_EXIST)),
                     ERROR_OK);
    assert_true((fixture->last.ops[0].flags & RESULT_CREATED) != 0);
    uint64_t mzxid = answered(fixture)->mzxid;
    assert_int_equal(run_as(fixture, root, op_flagged(user_put("al", ""), OP_MUST_NOT_EXIST)),
                     ERROR_PRECONDITION_FAILED);
    assert_int_equal(run_as(fixture, root, op_matching(user_put("al", "/=read"), mzxid)), ERROR_OK);
    assert_int_equal(fixture->last.ops[0].flags & RESULT_CREATED, 0);
    assert_int_equal(run_as(fixture, root, op_matching(user_put("al", ""), mzxid)),
                     ERROR_PRECONDITION_FAILED);
    assert_int_equal(run_as(fixture, root, op_matching(on_access(OP_USER_DELETE, "al"), mzxid)),
                     ERROR_PRECONDITION_FAILED);
    assert_int_equal(
        run_as(fixture, root,
               op_matching(on_access(OP_USER_DELETE, "al"), position_of(fixture).zxid)),
        ERROR_OK);
}

static void anonymous_has_no_credentials(void **context)
{
    struct fixture *fixture = *context;
    struct op op = user_put("anonymous", "/=write");

    assert_int_equal(run_as(fixture, root, op), ERROR_OK);
    struct requester anonymous = {.kind = REQUESTER_USER, .user = answered(fixture)->user};
    assert_int_equal(run_as(fixture, root, token_make("anonymous", "a", 5)), ERROR_BAD_ARGUMENTS);
    assert_int_equal(run_as(fixture, anonymous, token_make("anonymous", "a", 5)),
                     ERROR_UNAUTHENTICATED);
    op.access.hash = hash_of("a");
    assert_int_equal(run_as(fixture, root, op), ERROR_BAD_ARGUMENTS);
}

static void user_names_have_limited_characters_and_length(void **context)
{
    static const char *const bad[] = {"", "root", "Web", ".a", "-a", "a b", "a/b", "\xc3\xa4"};
    char longest[USER_NAME_MAX + 2];

    (void)context;
    memset(longest, 'a', sizeof longest);
    assert_true(user_name_valid(longest, USER_NAME_MAX));
    assert_false(user_name_valid(longest, USER_NAME_MAX + 1));
    assert_true(user_name_valid("web-1.a_b", 9));
    assert_true(user_name_valid("rooted", 6));
    assert_false(user_name_valid("a\0b", 3));
    for (unsigned i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_false(user_name_valid(bad[i], strlen(bad[i])));
}

static void numbers_of_users_and_tokens_are_limited(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/=write");
    char name[16];

    for (unsigned i = 1; i < USER_TOKENS_MAX; i++) {
        snprintf(name, sizeof name, "t%u", i);
        assert_int_equal(run_as(fixture, root, token_make("al", name, 0)), ERROR_OK);
    }
    assert_int_equal(run_as(fixture, root, token_make("al", "more", 0)), ERROR_ACCESS_FULL);
    assert_int_equal(run_as(fixture, root, token_delete("al", al.token)), ERROR_OK);
    assert_int_equal(run_as(fixture, root, token_make("al", "more", 0)), ERROR_OK);
    for (unsigned i = 1; i < USERS_MAX; i++) {
        snprintf(name, sizeof name, "u%u", i);
        assert_int_equal(run_as(fixture, root, user_put(name, "")), ERROR_OK);
    }
    assert_int_equal(run_as(fixture, root, user_put("more", "")), ERROR_ACCESS_FULL);
    assert_int_equal(run_as(fixture, root, user_put("u7", "/=read")), ERROR_OK);
}

static void a_restored_state_can_leave_out_the_tokens(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/=write"),
                     other = enter(fixture, "other", "/=write");

    run_as(fixture, root, token_make("al", "late", 1000));
    assert_int_equal(state_drop_tokens(fixture->state), ERROR_OK);
    assert_int_equal(run_as(fixture, al, op_create("/a", "")), ERROR_UNAUTHENTICATED);
    assert_int_equal(run_as(fixture, other, op_create("/a", "")), ERROR_UNAUTHENTICATED);
    assert_int_equal(first_expired(fixture, UINT64_MAX), 0);
    al.token = 0;
    assert_int_equal(run_as(fixture, al, op_create("/a", "")), ERROR_OK);
    assert_int_equal(run_as(fixture, root, token_make("al", "al", 0)), ERROR_OK);
    assert_int_equal(run_as(fixture, root, on_access(OP_USER_DELETE, "al")), ERROR_OK);
}

// ---- Sessions ----------------------------------------------------------------------------------

static void session_cannot_be_used_by_another_user(void **context)
{
    struct fixture *fixture = *context;
    struct requester al = enter(fixture, "al", "/=write"),
                     thief = enter(fixture, "thief", "/=write");

    assert_int_equal(run_as(fixture, al, op_open(10000)), ERROR_OK);
    uint64_t session = fixture->last.result.zxid;
    act_as(fixture, session);
    assert_int_equal(run_as(fixture, thief, op_put("/a", "")), ERROR_SESSION_DENIED);
    assert_int_equal(run_as(fixture, thief, op_on_session(OP_SESSION_CLOSE, session)),
                     ERROR_SESSION_DENIED);
    // Nor may a client of an open node use the session.
    assert_int_equal(run(fixture, op_put("/a", "")), ERROR_SESSION_DENIED);
    run_as(fixture, root, token_make("al", "rotated", 0));
    assert_int_equal(run_as(fixture, with_token(al, fixture), op_put("/a", "")), ERROR_OK);
    assert_int_equal(run_as(fixture, al, op_on_session(OP_SESSION_CLOSE, session)), ERROR_OK);
    // A session that was opened on an open node can be used by any user with its credential.
    act_as(fixture, 0);
    act_as(fixture, open_session(fixture));
    assert_int_equal(run_as(fixture, thief, op_put("/a", "")), ERROR_OK);
}

// ---- Lists -------------------------------------------------------------------------------------

struct seen {
    char names[64];
    unsigned left;
};

static bool see_user(void *context, const struct user *user)
{
    struct seen *seen = context;

    strcat(seen->names, user->name);
    strcat(seen->names, " ");
    return --seen->left > 0;
}

static bool see_token(void *context, const struct token *token)
{
    struct seen *seen = context;

    strncat(seen->names, (const char *)token->hash, 8);
    strcat(seen->names, " ");
    return --seen->left > 0;
}

static void listings_resume_after_a_cursor(void **context)
{
    struct fixture *fixture = *context;
    struct seen all = {.left = 9}, two = {.left = 2}, rest = {.left = 9}, tokens = {.left = 9};
    struct view *view;

    enter(fixture, "b", "");
    enter(fixture, "b-1", "");
    enter(fixture, "a", "");
    struct requester c = enter(fixture, "c", "");
    run_as(fixture, root, token_make("c", "2", 0));
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_users(view, NULL, 0, see_user, &all), ERROR_OK);
    assert_int_equal(view_users(view, NULL, 0, see_user, &two), ERROR_OK);
    assert_int_equal(view_users(view, "b", 1, see_user, &rest), ERROR_OK);
    assert_int_equal(view_tokens(view, c.user, c.token, see_token, &tokens), ERROR_OK);
    view_close(view);
    assert_string_equal(all.names, "a b b-1 c ");
    assert_string_equal(two.names, "a b ");
    assert_string_equal(rest.names, "b-1 c ");
    assert_string_equal(tokens.names, "2 ");
}

// A node that lags must not answer a renewal as if the token did not exist.
static void new_token_counts_as_a_change_for_renewals(void **context)
{
    struct fixture *fixture = *context;

    enter(fixture, "ann", "/t=admin /=write");
    assert_int_equal(run_as(fixture, root, token_make("ann", "second", 0)), ERROR_OK);
    assert_int_equal(state_changed_ids(fixture->state), 1);
    assert_int_equal(state_changed_id(fixture->state, 0), fixture->last.result.zxid);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(new_token_counts_as_a_change_for_renewals),
        TEST(each_operation_needs_its_level),
        TEST(admin_of_a_subtree_manages_no_users),
        TEST(longest_matching_grant_decides_for_every_affected_znode),
        TEST(grants_apply_to_the_generated_sequential_name),
        TEST(a_multi_with_one_forbidden_operation_changes_nothing),
        TEST(command_without_a_requester_can_only_do_maintenance),
        TEST(write_after_its_token_is_revoked_is_refused),
        TEST(changed_grants_apply_immediately),
        TEST(token_made_by_a_user_has_no_more_rights_than_its_maker),
        TEST(a_token_ends_with_the_one_that_made_it),
        TEST(tokens_made_with_a_certificate_end_when_the_subject_changes),
        TEST(the_same_text_again_is_the_same_token),
        TEST(token_is_valid_until_it_expires),
        TEST(nothing_is_left_of_a_deleted_user),
        TEST(user_operations_check_their_preconditions),
        TEST(anonymous_has_no_credentials),
        TEST(user_names_have_limited_characters_and_length),
        TEST(numbers_of_users_and_tokens_are_limited),
        TEST(a_restored_state_can_leave_out_the_tokens),
        TEST(session_cannot_be_used_by_another_user),
        TEST(listings_resume_after_a_cursor),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
