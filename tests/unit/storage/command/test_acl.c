// SPDX-License-Identifier: Apache-2.0
// Access lists of znodes: valid entries, and the permission that each operation needs on which
// znode. Random lists are compared with an evaluator that knows nothing of how lists are stored.
#include "storage/command/acl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "storage/view/access.h"
#include "storage/view/changes.h"
#include "tests/unit/storage/fixture.h"

#define DIGEST "user:smGaoVKd/cQkjm7b88GyorAUz20="

static const uint8_t shown[] = "\x21\0" DIGEST; // a u16 length, then the id

static const struct requester root = {.kind = REQUESTER_ROOT},
                              open_client = {.kind = REQUESTER_OPEN};

// ---- Helpers -----------------------------------------------------------------------------------

static enum error add_text(struct buffer *list, const char *text, const struct principal *principal)
{
    struct acl_words words;
    const char *reason = "";

    if (!acl_read_words(text, strlen(text), &words))
        return ERROR_BAD_ARGUMENTS;
    return acl_add(list, &words, principal, &reason);
}

// Parses entries separated by spaces. The fourth later call overwrites the result.
static struct acl list_of(const char *text)
{
    static const struct principal nobody;
    static struct buffer lists[4];
    static unsigned next;
    struct buffer *into = &lists[next++ % 4];
    char copy[400], *rest = copy, *entry;
    const char *reason;
    struct acl acl;

    snprintf(copy, sizeof copy, "%s", text);
    buffer_clear(into);
    while ((entry = strsep(&rest, " ")) != NULL)
        assert_int_equal(add_text(into, entry, &nobody), ERROR_OK);
    assert_int_equal(acl_take(into, &acl, &reason), ERROR_OK);
    return acl;
}

static enum error run_as(struct fixture *fixture, struct requester requester, struct op op)
{
    fixture->requester = requester;
    enum error error = run(fixture, op);
    fixture->requester = open_client;
    return error;
}

static struct op op_acl(const char *path, struct acl acl, int32_t version)
{
    struct op op = op_make(OP_SET_ACL, path);

    op.acl = acl;
    op.version = version;
    return op;
}

static void protect(struct fixture *fixture, const char *path, const char *list)
{
    assert_int_equal(run_as(fixture, root, op_acl(path, list_of(list), -1)), ERROR_OK);
}

static struct requester user_with(struct fixture *fixture, const char *name, const char *path,
                                  enum level level, const char *subject)
{
    struct grant grant = {.path = path, .path_length = strlen(path), .level = (uint8_t)level};
    struct op op = {.type = OP_USER_PUT,
                    .access = {.user = name,
                               .user_length = strlen(name),
                               .subject = subject,
                               .subject_length = strlen(subject)}};
    struct buffer grants = {0};
    const char *reason;

    assert_int_equal(grants_write(&grants, &grant, 1, &reason), ERROR_OK);
    op.access.grants = grants.data;
    op.access.grants_length = grants.length;
    assert_int_equal(run_as(fixture, root, op), ERROR_OK);
    buffer_deinit(&grants);
    return (struct requester){.kind = REQUESTER_USER, .user = fixture->last.ops[0].access.user};
}

// ---- Valid entries -----------------------------------------------------------------------------

static void entries_are_checked_as_zookeeper_does(void **context)
{
    static const char *const good[] = {
        "world:anyone:r",        "world:anyone:",           "ip:10.0.0.1:cdrwa",
        "ip:10.0.0.0/8:r",       "ip:2001:db8::/32:r",      "ip:::1:r",
        "digest:user:hash:r",    "digest::hash:r",          "sasl:web:cdrwa",
        "sasl:web/host@REALM:r", "x509:CN=web,O=Example:r", "x509:CN=a\\,b,O=c:r",
        "digest:user:hash::r",   "x509:CN=\"a,b\",O=c:r"};
    static const char *const bad[] = {
        "world:all:r",    "ip:10.0.0:r",     "ip:10.0.0.1/33:r", "ip:10.0.0.1/:r",
        "ip:::/129:r",    "ip:::10.0.0.1:r", "digest:user:r",    "digest:user::r",
        "digest:a:b:c:r", "sasl::r",         "sasl:a/b/c@d:r",   "sasl:a@b@c:r",
        "x509:web:r",     "x509:CN=a,web:r", "super:root:cdrwa", "host:example:r",
        "auth::r",        "world:anyone:x",  "world:anyone",     "r",
        "digest:user:::r"};
    static const struct principal nobody;
    struct buffer list = {0};

    (void)context;
    for (unsigned i = 0; i < sizeof good / sizeof *good; i++)
        assert_int_equal(add_text(&list, good[i], &nobody), ERROR_OK);
    assert_true(acl_plausible((struct acl){list.data, list.length}));
    for (unsigned i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_not_equal(add_text(&list, bad[i], &nobody), ERROR_OK);
    buffer_deinit(&list);
}

static void auth_scheme_expands_to_the_identities_of_the_requester(void **context)
{
    struct principal web = {
        .requester = {.kind = REQUESTER_USER, .digests = shown, .digests_length = 35},
        .name = "web"};
    struct principal anonymous = {.requester = {.kind = REQUESTER_USER}, .name = USER_ANONYMOUS};
    struct buffer list = {0}, text = {0};
    struct acl_entry entry;

    (void)context;
    buffer_text(&web.subject, "CN=web");
    assert_int_equal(add_text(&list, "auth::cd", &web), ERROR_OK);
    assert_int_equal(add_text(&list, "sasl:web:cd", &web), ERROR_OK); // a duplicate
    assert_int_equal(add_text(&list, "auth::cd", &anonymous), ERROR_INVALID_ACL);
    struct acl acl = {list.data, list.length};
    while (acl_next(&acl, &entry)) {
        acl_write_entry(&text, &entry, false);
        buffer_text(&text, " ");
    }
    buffer_u8(&text, '\0');
    assert_string_equal((char *)text.data, "digest:user:x:cd sasl:web:cd x509:CN=web:cd ");
    buffer_deinit(&text);
    buffer_deinit(&list);
    buffer_deinit(&web.subject);
}

// Such bytes could come from the log or a checkpoint.
static void malformed_encoded_lists_are_refused(void **context)
{
    static const struct {
        const char *bytes;
        size_t length;
    } bad[] = {{"\1\0\0\0\0\6\0anyon", 12},
               {"\1\0\0\0\0\6\0anyone!", 14},
               {"\1\0\0\0\5\1\0a", 8},
               {"\1\0\0\0\0\0\0", 7},
               {"\1\0\0", 3}};

    (void)context;
    assert_true(acl_plausible((struct acl){(const uint8_t *)"\1\0\0\0\0\6\0anyone", 13}));
    for (unsigned i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_false(acl_plausible((struct acl){(const uint8_t *)bad[i].bytes, bad[i].length}));
}

// ---- What each operation needs -----------------------------------------------------------------

struct need {
    enum op_type type;
    const char *path;
    const char *on; // the znode whose list decides
    uint32_t permissions;
};

// Follows ZooKeeper's table of permissions, and adds OP_PUT, which ZooKeeper does not have.
static void each_operation_needs_one_permission_of_one_znode(void **context)
{
    static const struct need needs[] = {
        {OP_CREATE, "/p/n/new", "/p/n", PERMISSION_CREATE},
        {OP_PUT, "/p/n/new", "/p/n", PERMISSION_CREATE},
        {OP_DELETE, "/p/n/old", "/p/n", PERMISSION_DELETE},
        {OP_DELETE, "/p/n/none", "/p/n", PERMISSION_DELETE},
        {OP_SET, "/p/n", "/p/n", PERMISSION_WRITE},
        {OP_PUT, "/p/n", "/p/n", PERMISSION_WRITE},
        {OP_CHECK, "/p/n", "/p/n", PERMISSION_READ},
        {OP_SET_ACL, "/p/n", "/p/n", PERMISSION_ADMIN},
    };
    struct fixture *fixture = *context;

    run(fixture, op_create("/p", ""));
    run(fixture, op_create("/p/n", ""));
    for (unsigned i = 0; i < sizeof needs / sizeof *needs; i++) {
        for (unsigned bit = 0; bit < 5; bit++) {
            char list[40] = "world:anyone:", letter[] = {"rwcda"[bit], '\0'};
            strcat(list, letter);
            run_as(fixture, root, op_put("/p/n/old", ""));
            run_as(fixture, root, op_delete("/p/n/new", -1));
            protect(fixture, needs[i].on, list);
            struct op op = op_make(needs[i].type, needs[i].path);
            op.version = -1;
            enum error error = run(fixture, op);
            assert_int_equal(error == ERROR_NO_AUTH, needs[i].permissions != 1u << bit);
            assert_true(error == ERROR_OK || error == ERROR_NO_AUTH ||
                        strcmp(needs[i].path, "/p/n/none") == 0);
        }
    }
}

static void a_list_has_a_version_and_changes_nothing_else(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/a", "x"));
    const struct stat_fields before = stat_of(fixture, "/a");
    assert_int_equal(run(fixture, op_acl("/a", list_of("world:anyone:cdrwa"), 1)),
                     ERROR_BAD_VERSION);
    assert_int_equal(run(fixture, op_acl("/a", list_of("world:anyone:ra"), 0)), ERROR_OK);
    struct stat_fields after = stat_of(fixture, "/a");
    assert_int_equal(after.aversion, 1);
    after.aversion = 0;
    assert_true(same_stat(&before, &after));
    assert_int_equal(run(fixture, op_set("/a", "y", -1)), ERROR_NO_AUTH);
    assert_int_equal(run(fixture, op_acl("/none", list_of("world:anyone:ra"), -1)), ERROR_NO_NODE);
    assert_int_equal(run_as(fixture, root, op_acl("/zookeeper", list_of("world:anyone:a"), -1)),
                     ERROR_NO_AUTH);
    assert_int_equal(run(fixture, op_acl("/", list_of("world:anyone:r"), -1)), ERROR_OK);
    assert_int_equal(run(fixture, op_create("/b", "")), ERROR_NO_AUTH);
    assert_int_equal(run(fixture, op_delete("/a", -1)), ERROR_NO_AUTH);
    assert_int_equal(run_as(fixture, root, op_delete("/a", -1)), ERROR_OK);
}

// A recursive delete needs the delete permission on every znode whose children it removes.
static void recursive_delete_goes_only_as_far_as_the_lists_permit(void **context)
{
    struct fixture *fixture = *context;
    struct op op = op_tree("/t", 100, 0), part = op_tree("/t", 100, OP_PARTIAL);

    RUN_MULTI(fixture, op_create("/t", ""), op_create("/t/a", ""), op_create("/t/b", ""),
              op_create("/t/b/c", ""), op_create("/t/c", ""));
    protect(fixture, "/t/b", "world:anyone:crwa");
    protect(fixture, "/t/b/c", "sasl:none:r"); // a leaf's list does not matter
    assert_int_equal(run(fixture, op), ERROR_NO_AUTH);
    assert_true(exists(fixture, "/t/a"));
    assert_int_equal(run(fixture, part), ERROR_OK);
    assert_int_equal(fixture->last.ops[0].deleted, 1);
    assert_true((fixture->last.ops[0].flags & RESULT_MORE) != 0);
    assert_int_equal(run(fixture, part), ERROR_NO_AUTH);
    protect(fixture, "/t/b", "world:anyone:d");
    assert_int_equal(run(fixture, op), ERROR_OK);
    assert_false(exists(fixture, "/t"));
}

static void failed_condition_returns_no_stat_of_an_unreadable_znode(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/a", ""));
    assert_int_equal(run(fixture, op_delete("/a", 7)), ERROR_BAD_VERSION);
    assert_true((fixture->last.ops[0].flags & RESULT_HAS_STAT) != 0);
    protect(fixture, "/a", "sasl:web:r");
    assert_int_equal(run(fixture, op_delete("/a", 7)), ERROR_BAD_VERSION);
    assert_int_equal(fixture->last.ops[0].flags & RESULT_HAS_STAT, 0);
}

// ---- How lists are stored ----------------------------------------------------------------------

static enum error count_list(void *context, uint8_t table, const void *key, size_t key_length,
                             const void *value, size_t value_length)
{
    size_t *lists = context;

    (void)key;
    (void)value;
    (void)value_length;
    *lists += table == 2 && key_length == 4; // the table of lists, by id
    return ERROR_OK;
}

static size_t count_lists(struct fixture *fixture)
{
    struct view *view;
    size_t lists = 0;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_rows(view, count_list, &lists), ERROR_OK);
    view_close(view);
    return lists;
}

static void equal_lists_are_shared_and_unused_ones_are_removed(void **context)
{
    struct fixture *fixture = *context;
    struct op op = op_create("/c", "");
    size_t before = count_lists(fixture);

    run(fixture, op_create("/a", ""));
    run(fixture, op_create("/b", ""));
    protect(fixture, "/a", "sasl:web:r");
    protect(fixture, "/b", "sasl:web:r");
    op.acl = list_of("sasl:web:r");
    assert_int_equal(run(fixture, op), ERROR_OK);
    assert_int_equal(count_lists(fixture), before + 1);
    protect(fixture, "/a", "world:anyone:cdrwa");
    run(fixture, op_delete("/b", -1));
    assert_int_equal(count_lists(fixture), before + 1);
    assert_int_equal(RUN_MULTI(fixture, op_delete("/c", -1), op_delete("/c", -1)), ERROR_NO_NODE);
    assert_int_equal(count_lists(fixture), before + 1);
    run(fixture, op_delete("/c", -1));
    assert_int_equal(count_lists(fixture), before);
}

static void lists_are_part_of_a_checkpoint(void **context)
{
    struct fixture *fixture = *context;

    RUN_MULTI(fixture, op_create("/a", ""), op_create("/b", ""));
    protect(fixture, "/a", "ip:10.0.0.0/8:r");
    protect(fixture, "/b", "ip:10.0.0.0/8:r");
    struct fixture *other = fixture_load(fixture);
    assert_int_equal(run(other, op_set("/a", "", -1)), ERROR_NO_AUTH);
    assert_int_equal(run_as(other, root, op_delete("/a", -1)), ERROR_OK);
    assert_int_equal(run_as(other, root, op_delete("/b", -1)), ERROR_OK);
    assert_int_equal(count_lists(other), 1);
    fixture_teardown((void **)&other);
}

// ---- In a multi --------------------------------------------------------------------------------

static void a_multi_that_sets_a_list_needs_format_19(void **context)
{
    struct fixture *fixture = *context;
    const struct op ops[] = {op_acl("/a", list_of("sasl:web:r"), -1), op_create("/b", "")};
    struct command command;

    for (uint32_t count = 0; count <= 2; count++) { // 0: a single op, not a multi
        encode(&fixture->command, fixture, count > 0, ops, count > 0 ? count : 1);
        assert_int_equal(command_decode(fixture->command.data, fixture->command.length, &command),
                         ERROR_OK);
        assert_int_equal(command.format, count > 0 ? FORMAT_19 : FORMAT_18);
    }
}

static void later_operations_of_a_multi_obey_the_new_list(void **context)
{
    struct fixture *fixture = *context;
    const struct acl closed = list_of("world:anyone:ra"), all = {0};

    fixture->format = FORMAT_19;
    run(fixture, op_create("/a", ""));
    assert_int_equal(RUN_MULTI(fixture, op_acl("/a", closed, 0), op_set("/a", "x", -1)),
                     ERROR_NO_AUTH);
    assert_int_equal(fixture->last.result.failed_op, 1);
    assert_int_equal(RUN_MULTI(fixture, op_acl("/a", closed, 0), op_acl("/a", all, 0)),
                     ERROR_BAD_VERSION);
    uint64_t zxid = position_of(fixture).zxid;
    assert_int_equal(RUN_MULTI(fixture, op_check("/a", 0), op_acl("/a", closed, 0)), ERROR_OK);
    assert_int_equal(position_of(fixture).zxid, zxid + 1);
    assert_int_equal(stat_of(fixture, "/a").mzxid, zxid);
    assert_int_equal(RUN_MULTI(fixture, op_acl("/a", all, 1), op_create("/a/b", ""),
                               op_set("/a", "x", 0), op_acl("/a", closed, 2)),
                     ERROR_OK);
    struct stat_fields stat = stat_of(fixture, "/a");
    assert_true(same_stat(&fixture->last.ops[3].stat, &stat));
    assert_int_equal(stat.aversion, 3);
    assert_int_equal(stat.mzxid, zxid + 2);
    assert_int_equal(run(fixture, op_set("/a", "y", -1)), ERROR_NO_AUTH);
}

static void a_failed_multi_restores_lists_and_their_counts(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_19;
    RUN_MULTI(fixture, op_create("/a", ""), op_create("/b", ""), op_create("/c", ""));
    size_t none = count_lists(fixture);
    const struct acl hiding = list_of("world:anyone:wa"), other = list_of("world:anyone:rwa");
    assert_int_equal(RUN_MULTI(fixture, op_acl("/a", hiding, 0), op_acl("/b", hiding, 0)),
                     ERROR_OK);
    uint64_t bytes = bytes_of(fixture);
    // The row of the first list is removed, and added again under another id.
    assert_int_equal(RUN_MULTI(fixture, op_acl("/a", other, 1), op_acl("/b", other, 1),
                               op_acl("/c", hiding, 0), op_set("/a", "", 7)),
                     ERROR_BAD_VERSION);
    assert_int_equal(fixture->last.ops[3].flags & RESULT_HAS_STAT, 0); // /a is hidden again
    assert_int_equal(bytes_of(fixture), bytes);
    assert_int_equal(stat_of(fixture, "/c").aversion, 0);
    struct fixture *loaded = fixture_load(fixture); // loading checks the counts
    assert_int_equal(run(loaded, op_delete("/a", -1)), ERROR_OK);
    assert_int_equal(count_lists(loaded), none + 1);
    assert_int_equal(run(loaded, op_delete("/b", -1)), ERROR_OK);
    assert_int_equal(count_lists(loaded), none);
    fixture_teardown((void **)&loaded);
}

// ---- Views -------------------------------------------------------------------------------------

static bool note_child(void *context, const struct znode *node)
{
    char *names = context;

    strncat(names, node->name, node->name_length);
    strcat(names, node->denied ? "! " : " ");
    assert_true(!node->denied || (node->data == NULL && node->stat.czxid == 0));
    return true;
}

static void view_reads_as_an_unauthenticated_client_by_default(void **context)
{
    struct fixture *fixture = *context;
    char names[100] = "";
    struct view *view;
    struct znode node;
    bool more;

    RUN_MULTI(fixture, op_create("/a", ""), op_create("/a/b", "x"), op_create("/a/c", "x"));
    protect(fixture, "/a/b", "sasl:web:r");
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_get(view, "/a/b", 4, true, &node), ERROR_NO_AUTH);
    assert_int_equal(view_children(view, "/a/b", 4, NULL, 0, true, note_child, names, &node, &more),
                     ERROR_NO_AUTH);
    assert_int_equal(view_acl(view, "/a/b", 4, &node), ERROR_NO_AUTH);
    assert_int_equal(view_children(view, "/a", 2, NULL, 0, true, note_child, names, &node, &more),
                     ERROR_OK);
    assert_string_equal(names, "b! c ");
    view_tree(view, "/a", 2, NULL, 0, UINT32_MAX, true, note_child, names, &more);
    assert_string_equal(names, "b! c /a /a/b! /a/c ");
    view_read_all(view);
    assert_int_equal(view_get(view, "/a/b", 4, true, &node), ERROR_OK);
    view_close(view);
}

struct seen {
    char text[200]; // the paths; a hidden one is followed by '!'
};

static bool note_change(void *context, const struct change *change)
{
    struct seen *seen = context;
    size_t used = strlen(seen->text);

    snprintf(seen->text + used, sizeof seen->text - used, "%.*s%s ", (int)change->path_length,
             change->path, change->hidden ? "!" : "");
    assert_true(!change->hidden || (change->data == NULL && change->stat.mzxid == 0));
    return true;
}

static void assert_history(struct fixture *fixture, uint64_t after, const char *expected)
{
    struct seen seen = {0};
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_changes(view, after, note_change, &seen), ERROR_OK);
    assert_string_equal(seen.text, expected);
    view_close(view);
}

static void the_history_hides_what_any_list_has_hidden_since(void **context)
{
    struct fixture *fixture = *context;

    run(fixture, op_create("/a", "first"));
    uint64_t start = position_of(fixture).zxid;
    run(fixture, op_set("/a", "open", -1));
    protect(fixture, "/a", "sasl:web:r");
    run_as(fixture, root, op_set("/a", "secret", -1));
    assert_history(fixture, start, "/a! /a! ");
    protect(fixture, "/a", "world:anyone:cdrwa");
    run(fixture, op_set("/a", "open again", -1));
    assert_history(fixture, start, "/a! /a! /a ");
    protect(fixture, "/a", "sasl:web:r");
    run_as(fixture, root, op_delete("/a", -1));
    assert_history(fixture, start, "/a! /a! /a! /a! ");
}

static void a_list_in_a_multi_hides_all_its_changes(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_19;
    run(fixture, op_create("/a", ""));
    uint64_t start = position_of(fixture).zxid;
    assert_int_equal(RUN_MULTI(fixture, op_set("/a", "open", -1),
                               op_acl("/a", list_of("world:anyone:wa"), -1),
                               op_set("/a", "secret", -1)),
                     ERROR_OK);
    assert_history(fixture, start, "/a! /a! ");
    protect(fixture, "/a", "world:anyone:cdrwa");
    assert_history(fixture, start, "/a! /a! ");
}

// ---- Random lists ------------------------------------------------------------------------------

enum { ACTORS = 5, NODES = 4, ROUNDS = 6000 };

struct actor {
    struct requester requester;
    const char *administers; // a subtree; NULL: none
};

// Each entry with the actors that it matches, one bit per actor. The bits were worked out by hand.
static const struct {
    const char *text;
    unsigned meant;
} choices[] = {
    {"world:anyone", 0x1f},    {"sasl:web", 0x02},           {"sasl:we", 0x00},
    {"digest:" DIGEST, 0x01},  {"digest:user:other=", 0x00}, {"ip:10.0.0.0/8", 0x03},
    {"ip:10.1.0.0/16", 0x02},  {"ip:10.0.0.7", 0x01},        {"ip:::1/128", 0x04},
    {"x509:CN=web,O=E", 0x04}, {"ip:0.0.0.0/0", 0x03},       {"sasl:certified", 0x04},
};
enum { CHOICES = sizeof choices / sizeof *choices };

static const char *const paths[NODES] = {"/r", "/r/a", "/r/a/b", "/r/c"};

// The permissions that each znode's list gives to each actor.
struct expected {
    uint32_t permissions[NODES][ACTORS];
};

static void choose_list(struct fixture *fixture, const struct actor *actors,
                        struct expected *expected, unsigned node)
{
    char text[400] = "";
    unsigned count = 1 + (unsigned)rand() % 3;

    memset(expected->permissions[node], 0, sizeof expected->permissions[node]);
    for (unsigned i = 0; i < count; i++) {
        unsigned choice = (unsigned)rand() % CHOICES, bits = (unsigned)rand() % 32;
        snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s:", i > 0 ? " " : "",
                 choices[choice].text);
        for (unsigned bit = 0; bit < 5; bit++) {
            if ((bits >> bit & 1) != 0)
                strncat(text, &"rwcda"[bit], 1);
        }
        for (unsigned actor = 0; actor < ACTORS; actor++) {
            if ((choices[choice].meant >> actor & 1) != 0)
                expected->permissions[node][actor] |= bits;
        }
    }
    for (unsigned i = 0; i < ACTORS; i++) {
        const char *top = actors[i].administers;
        if (top != NULL && strncmp(paths[node], top, strlen(top)) == 0)
            expected->permissions[node][i] = PERMISSIONS_ALL;
    }
    protect(fixture, paths[node], text);
}

static void look(struct fixture *fixture, const struct actor *actor, const char *path,
                 uint32_t permissions)
{
    struct principal principal = {0};
    struct view *view;
    struct znode node;
    uint32_t told;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_principal(view, &actor->requester, &principal), ERROR_OK);
    view_read_for(view, &principal);
    assert_int_equal(view_get(view, path, strlen(path), true, &node) == ERROR_OK,
                     (permissions & PERMISSION_READ) != 0);
    assert_int_equal(view_acl(view, path, strlen(path), &node) == ERROR_OK,
                     (permissions & (PERMISSION_READ | PERMISSION_ADMIN)) != 0);
    assert_int_equal(view_permissions(view, &principal, path, strlen(path), &told), ERROR_OK);
    assert_int_equal(told, permissions);
    view_close(view);
    principal_deinit(&principal);
}

// Runs a random operation, and checks that it succeeds only with the permission that it needs.
static void change(struct fixture *fixture, const struct actor *actor, const char *path,
                   uint32_t permissions)
{
    char child[20];
    struct op op;
    uint32_t needed;

    snprintf(child, sizeof child, "%s/x", path);
    switch (rand() % 4) {
    case 0:
        op = op_create(child, "");
        needed = PERMISSION_CREATE;
        break;
    case 1:
        run_as(fixture, root, op_create(child, ""));
        op = op_delete(child, -1);
        needed = PERMISSION_DELETE;
        break;
    case 2:
        op = op_set(path, "v", -1);
        needed = PERMISSION_WRITE;
        break;
    default:
        op = op_check(path, -1);
        needed = PERMISSION_READ;
    }
    enum error error = run_as(fixture, actor->requester, op);
    assert_int_equal(error, (permissions & needed) != 0 ? ERROR_OK : ERROR_NO_AUTH);
    run_as(fixture, root, op_delete(child, -1));
}

static void random_lists_answer_as_the_naive_evaluator(void **context)
{
    struct fixture *fixture = *context;
    struct expected expected;
    struct actor actors[ACTORS] = {
        {.requester = {.kind = REQUESTER_OPEN,
                       .address_length = 4,
                       .address = {10, 0, 0, 7},
                       .digests = shown,
                       .digests_length = 35}},
        {.requester = user_with(fixture, "web", "/r", LEVEL_WRITE, "")},
        {.requester = user_with(fixture, "certified", "/r", LEVEL_WRITE, "CN=web,O=E")},
        {.requester = user_with(fixture, "boss", "/r/a", LEVEL_ADMIN, ""), .administers = "/r/a"},
        {.requester = root, .administers = "/"},
    };

    actors[1].requester.address_length = 4;
    memcpy(actors[1].requester.address, "\x0a\x01\x02\x03", 4);
    actors[2].requester.address_length = 16;
    actors[2].requester.address[15] = 1;
    srand(7);
    for (unsigned i = 0; i < NODES; i++) {
        run_as(fixture, root, op_create(paths[i], ""));
        choose_list(fixture, actors, &expected, i);
    }
    for (unsigned round = 0; round < ROUNDS; round++) {
        unsigned node = (unsigned)rand() % NODES, actor = (unsigned)rand() % ACTORS;
        uint32_t permissions = expected.permissions[node][actor];
        if (actor == 3 && node != 1 && node != 2)
            continue; // this user has no grant for the path
        look(fixture, &actors[actor], paths[node], permissions);
        change(fixture, &actors[actor], paths[node], permissions);
        if (round % 5 == 0)
            choose_list(fixture, actors, &expected, (unsigned)rand() % NODES);
    }
}

int main(void)
{
#define WITH_STATE(test) cmocka_unit_test_setup_teardown(test, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_are_checked_as_zookeeper_does),
        cmocka_unit_test(auth_scheme_expands_to_the_identities_of_the_requester),
        cmocka_unit_test(malformed_encoded_lists_are_refused),
        WITH_STATE(each_operation_needs_one_permission_of_one_znode),
        WITH_STATE(a_list_has_a_version_and_changes_nothing_else),
        WITH_STATE(recursive_delete_goes_only_as_far_as_the_lists_permit),
        WITH_STATE(failed_condition_returns_no_stat_of_an_unreadable_znode),
        WITH_STATE(equal_lists_are_shared_and_unused_ones_are_removed),
        WITH_STATE(lists_are_part_of_a_checkpoint),
        WITH_STATE(a_multi_that_sets_a_list_needs_format_19),
        WITH_STATE(later_operations_of_a_multi_obey_the_new_list),
        WITH_STATE(a_failed_multi_restores_lists_and_their_counts),
        WITH_STATE(view_reads_as_an_unauthenticated_client_by_default),
        WITH_STATE(the_history_hides_what_any_list_has_hidden_since),
        WITH_STATE(a_list_in_a_multi_hides_all_its_changes),
        WITH_STATE(random_lists_answer_as_the_naive_evaluator),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
