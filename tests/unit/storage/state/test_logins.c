// SPDX-License-Identifier: Apache-2.0
// The logins of users, and the names that a requester has proven.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <string.h>

#include "storage/command/acl.h"
#include "storage/command/format.h"
#include "storage/state/adopt.h"
#include "storage/view/access.h"

static const struct requester root = {.kind = REQUESTER_ROOT},
                              open_client = {.kind = REQUESTER_OPEN};

// ---- Helpers -----------------------------------------------------------------------------------

static int setup(void **context)
{
    int status = fixture_setup(context);

    ((struct fixture *)*context)->format = FORMAT_20;
    return status;
}

// Gives `write` on / and the logins, which are separated by spaces. NULL: the op sets no logins.
// The next call overwrites the result.
static struct op user_put(const char *name, const char *logins)
{
    static struct buffer list, grants;
    struct grant all = {.path = "/", .path_length = 1, .level = LEVEL_WRITE};
    const char *reason;

    buffer_clear(&list);
    buffer_clear(&grants);
    grants_write(&grants, &all, 1, &reason);
    for (const char *at = logins; at != NULL && *at != '\0'; at += strspn(at, " ")) {
        buffer_string(&list, at, strcspn(at, " "));
        at += strcspn(at, " ");
    }
    return (struct op){.type = OP_USER_PUT,
                       .access = {.user = name,
                                  .user_length = strlen(name),
                                  .grants = grants.data,
                                  .grants_length = grants.length,
                                  .sets_logins = logins != NULL,
                                  .logins = {list.data, list.length}}};
}

static struct op with_subject(struct op op, const char *subject)
{
    op.access.subject = subject;
    op.access.subject_length = strlen(subject);
    return op;
}

static enum error run_as(struct fixture *fixture, struct requester requester, struct op op)
{
    fixture->requester = requester;
    return run(fixture, op);
}

static struct requester put(struct fixture *fixture, struct op op)
{
    assert_int_equal(run_as(fixture, root, op), ERROR_OK);
    return (struct requester){.kind = REQUESTER_USER,
                              .user = fixture->last.ops[0].access.user,
                              .token = fixture->last.ops[0].access.token};
}

static struct requester proving(struct requester requester, const char *sasl, const char *subject)
{
    requester.sasl = sasl;
    requester.sasl_length = strlen(sasl);
    requester.subject = subject;
    requester.subject_length = strlen(subject);
    return requester;
}

// `name` is "" if no user has the login.
static void assert_owner(struct fixture *fixture, const char *login, const char *name)
{
    struct user user = {0};
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_user_of_login(view, login, strlen(login), &user),
                     name[0] != '\0' ? ERROR_OK : ERROR_NOT_FOUND);
    assert_string_equal(user.name, name);
    view_close(view);
}

// Returns the format that the command needs, or 0 if it does not decode.
static uint32_t format_of(struct fixture *fixture, struct requester requester, struct op op)
{
    struct command command;

    fixture->requester = requester;
    encode(&fixture->command, fixture, false, &op, 1);
    enum error error = command_decode(fixture->command.data, fixture->command.length, &command);
    return error == ERROR_OK ? command.format : 0;
}

// Writes `count` different logins of `length` bytes. The next call overwrites the result.
static const char *many_logins(int count, int length)
{
    static char text[(LOGINS_MAX + 1) * (LOGIN_MAX + 2)];

    for (int i = 0, at = 0; i < count; i++)
        at += snprintf(text + at, sizeof text - (size_t)at, "sasl:%0*d ", length - 5, i);
    return text;
}

// ---- Logins ------------------------------------------------------------------------------------

static void a_login_belongs_to_one_user(void **context)
{
    struct fixture *fixture = *context;

    put(fixture, user_put("ops", "sasl:super sasl:hbase/rs1@A.COM"));
    assert_owner(fixture, "sasl:super", "ops");
    assert_owner(fixture, "sasl:ops", "");
    assert_int_equal(run(fixture, user_put("web", "sasl:web sasl:super")), ERROR_CREDENTIAL_TAKEN);
    assert_owner(fixture, "sasl:web", "");
    put(fixture, user_put("ops", "sasl:hbase/rs1@A.COM sasl:new"));
    put(fixture, user_put("web", "sasl:web sasl:super"));
    assert_owner(fixture, "sasl:super", "web");
    assert_owner(fixture, "sasl:new", "ops");
    assert_owner(fixture, "sasl:hbase/rs1@A.COM", "ops");
    assert_int_equal(run(fixture, user_put("anonymous", "sasl:a")), ERROR_BAD_ARGUMENTS);
    put(fixture, user_put("anonymous", ""));
}

static void removed_logins_leave_no_rows(void **context)
{
    struct fixture *fixture = *context;
    struct op delete = {.type = OP_USER_DELETE, .access = {.user = "ops", .user_length = 3}};

    put(fixture, user_put("first", NULL));
    uint64_t empty = bytes_of(fixture);
    put(fixture, user_put("ops", NULL));
    uint64_t plain = bytes_of(fixture);
    put(fixture, user_put("ops", "sasl:a sasl:b"));
    put(fixture, user_put("ops", NULL));
    assert_int_equal(bytes_of(fixture), plain);
    put(fixture, user_put("ops", "sasl:a sasl:b"));
    put(fixture, user_put("ops", ""));
    assert_int_equal(bytes_of(fixture), plain);
    put(fixture, user_put("ops", "sasl:a sasl:b"));
    assert_int_equal(run(fixture, delete), ERROR_OK);
    assert_int_equal(bytes_of(fixture), empty);
}

static void the_largest_list_survives_a_checkpoint(void **context)
{
    struct fixture *fixture = *context;
    char last[LOGIN_MAX + 1];

    snprintf(last, sizeof last, "sasl:%0500d", LOGINS_MAX - 1);
    put(fixture, user_put("ops", many_logins(LOGINS_MAX, LOGIN_MAX)));
    void *loaded = fixture_load(fixture);
    assert_owner(loaded, last, "ops");
    put(loaded, user_put("ops", ""));
    assert_owner(loaded, last, "");
    fixture_teardown(&loaded);
}

static void an_adoption_keeps_its_two_users_apart(void **context)
{
    struct fixture *fixture = *context;
    struct adopted_start start = {.zxid = 1000,
                                  .wall_ms = 1,
                                  .format = FORMAT_20,
                                  .writer = "apps",
                                  .admin = user_put("ops", "sasl:super").access,
                                  .members = {.epoch = 1, .count = 1, .node = {1}}};
    struct adoption *adoption;
    struct user apps, ops;
    struct view *view;

    assert_int_equal(adoption_begin(fixture->state, &adoption), ERROR_OK);
    assert_int_equal(adoption_end(adoption, adoption_complete(adoption, &start)), ERROR_OK);
    assert_owner(fixture, "sasl:super", "ops");
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_user(view, "apps", 4, &apps), ERROR_OK);
    assert_int_equal(view_user(view, "ops", 3, &ops), ERROR_OK);
    assert_int_equal(grants_level(apps.grants, "/", 1, NULL), LEVEL_WRITE);
    assert_int_equal(grants_level(ops.grants, "/", 1, NULL), LEVEL_ADMIN);
    view_close(view);
}

static void logins_need_format_20_and_a_valid_form(void **context)
{
    static const char *const bad[] = {"super",  "sasl:",      "jwt:a:b",      "x509:CN=a",
                                      "SASL:a", "sasl:a@b@c", "sasl:a sasl:a"};
    struct fixture *fixture = *context;

    assert_int_equal(format_of(fixture, root, user_put("ops", NULL)), FORMAT_18);
    assert_int_equal(format_of(fixture, root, user_put("ops", "")), FORMAT_20);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(format_of(fixture, root, user_put("ops", bad[i])), 0);
    assert_int_equal(format_of(fixture, root, user_put("ops", many_logins(LOGINS_MAX + 1, 9))), 0);
    assert_int_equal(format_of(fixture, root, user_put("ops", many_logins(1, LOGIN_MAX + 1))), 0);
    struct op op = user_put("ops", "sasl:a");
    op.type = OP_USER_DELETE;
    assert_int_equal(format_of(fixture, root, op), 0);
}

// ---- Proven names ------------------------------------------------------------------------------

static void proven_names_need_format_20_and_a_valid_form(void **context)
{
    struct fixture *fixture = *context;
    struct op op = op_create("/a", "");
    char name[ACL_ID_MAX + 2];

    snprintf(name, sizeof name, "CN=%0498d", 0);
    assert_int_equal(format_of(fixture, proving(open_client, "", ""), op), FORMAT_18);
    assert_int_equal(format_of(fixture, proving(open_client, name, ""), op), 0);
    assert_int_equal(format_of(fixture, proving(open_client, "", name), op), 0);
    name[ACL_ID_MAX] = '\0';
    assert_int_equal(format_of(fixture, proving(open_client, name, ""), op), FORMAT_20);
    assert_int_equal(format_of(fixture, proving(open_client, "", name), op), FORMAT_20);
    assert_int_equal(format_of(fixture, proving(open_client, "a@b@c", ""), op), 0);
    assert_int_equal(format_of(fixture, proving(open_client, "", "web"), op), 0);
    assert_int_equal(format_of(fixture, proving((struct requester){0}, "a", ""), op), 0);
}

// Checks what `auth:` expands to, and that execution matches exactly these of a set of entries.
static void assert_ids(struct fixture *fixture, struct requester requester, const char *expected)
{
    static const char *const all[] = {"sasl:Ann:w",  "x509:CN=ann:w", "sasl:web:w", "x509:CN=web:w",
                                      "sasl:root:w", "sasl:CN=ann:w", "sasl:An:w"};
    struct acl_words words = {PERMISSION_WRITE, "auth", 4, "", 0};
    struct buffer list = {0}, text = {0};
    struct principal principal = {0};
    struct acl_entry entry;
    const char *reason;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_principal(view, &requester, &principal), ERROR_OK);
    view_close(view);
    assert_int_equal(acl_add(&list, &words, &principal, &reason),
                     expected[0] != '\0' ? ERROR_OK : ERROR_INVALID_ACL);
    for (struct acl rest = {list.data, list.length}; acl_next(&rest, &entry);) {
        acl_write_entry(&text, &entry, true);
        buffer_u8(&text, ' ');
    }
    buffer_u8(&text, '\0');
    assert_string_equal((const char *)text.data, expected);
    for (size_t i = 0; i < sizeof all / sizeof *all && requester.kind != REQUESTER_ROOT; i++) {
        struct op protect = op_make(OP_SET_ACL, "/a");
        buffer_clear(&list);
        assert_true(acl_read_words(all[i], strlen(all[i]), &words));
        assert_int_equal(acl_add(&list, &words, NULL, &reason), ERROR_OK);
        protect.acl = (struct acl){list.data, list.length};
        assert_int_equal(run_as(fixture, root, protect), ERROR_OK);
        assert_int_equal(run_as(fixture, requester, op_set("/a", "", -1)) == ERROR_OK,
                         strstr(expected, all[i]) != NULL);
    }
    principal_deinit(&principal);
    buffer_deinit(&list);
    buffer_deinit(&text);
}

static void lists_see_what_was_proven_and_the_user_only_of_a_token(void **context)
{
    static const uint8_t hash[TOKEN_HASH_BYTES] = {1};
    struct fixture *fixture = *context;
    struct op op = with_subject(user_put("web", NULL), "CN=web");

    op.access.hash = hash;
    struct requester token = put(fixture, op), web = token;
    struct requester anonymous = put(fixture, user_put("anonymous", NULL));
    web.token = 0;
    assert_int_equal(run(fixture, op_create("/a", "")), ERROR_OK);
    assert_ids(fixture, open_client, "");
    assert_ids(fixture, anonymous, "");
    assert_ids(fixture, web, "sasl:web:w x509:CN=web:w ");
    assert_ids(fixture, token, "sasl:web:w ");
    assert_ids(fixture, proving(open_client, "Ann", "CN=ann"), "sasl:Ann:w x509:CN=ann:w ");
    assert_ids(fixture, proving(anonymous, "Ann", ""), "sasl:Ann:w ");
    assert_ids(fixture, proving(web, "Ann", ""), "sasl:Ann:w ");
    assert_ids(fixture, proving(web, "", "CN=ann"), "x509:CN=ann:w ");
    assert_ids(fixture, proving(token, "Ann", ""), "sasl:Ann:w sasl:web:w ");
    assert_ids(fixture, proving(token, "web", ""), "sasl:web:w ");
    assert_ids(fixture, proving(root, "Ann", ""), "sasl:Ann:w sasl:root:w ");
}

// Execution reuses the lookup of the previous command, so the order of the commands matters.
static void a_removed_credential_stops_the_commands_that_used_it(void **context)
{
    struct fixture *fixture = *context;
    struct op write = op_put("/a", "");
    struct requester any = proving(
        put(fixture, with_subject(user_put("ops", "sasl:a sasl:b"), "CN=ops")), "b", "CN=ops");
    struct requester by_login = any, by_subject = any;

    by_login.credential = requester_credential("sasl:b", 6);
    by_subject.credential = requester_credential("CN=ops", 6);
    assert_int_equal(run_as(fixture, by_login, write), ERROR_OK);
    put(fixture, with_subject(user_put("ops", "sasl:a"), "CN=ops"));
    assert_int_equal(run_as(fixture, by_subject, write), ERROR_OK);
    assert_int_equal(run_as(fixture, by_login, write), ERROR_UNAUTHENTICATED);
    put(fixture, with_subject(user_put("ops", "sasl:b"), "CN=other"));
    assert_int_equal(run_as(fixture, any, write), ERROR_OK);
    assert_int_equal(run_as(fixture, by_subject, write), ERROR_UNAUTHENTICATED);
    assert_int_equal(run_as(fixture, by_login, write), ERROR_OK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_login_belongs_to_one_user),
        TEST(removed_logins_leave_no_rows),
        TEST(the_largest_list_survives_a_checkpoint),
        TEST(an_adoption_keeps_its_two_users_apart),
        TEST(logins_need_format_20_and_a_valid_form),
        TEST(proven_names_need_format_20_and_a_valid_form),
        TEST(lists_see_what_was_proven_and_the_user_only_of_a_token),
        TEST(a_removed_credential_stops_the_commands_that_used_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
