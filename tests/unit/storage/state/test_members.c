// SPDX-License-Identifier: Apache-2.0
// Membership: which number a joining node gets, how members leave, and that commands of former
// members have no effect.
#include "tests/unit/storage/fixture.h"

#include <string.h>

#include "storage/state/members.h"
#include "storage/view/view.h"

static struct op op_on_member(enum op_type type, uint16_t node, char disk, const char *address)
{
    static uint8_t incarnations[256][16];
    uint8_t *incarnation = incarnations[(uint8_t)disk];

    memset(incarnation, disk, 16);
    return (struct op){.type = (uint8_t)type,
                       .member = {.node = node,
                                  .incarnation = incarnation,
                                  .address = address,
                                  .address_length = strlen(address)}};
}

static struct op op_join(char disk, const char *address, uint16_t wish)
{
    return op_on_member(OP_MEMBER_JOIN, wish, disk, address);
}

static struct op op_gone(uint16_t node)
{
    return op_on_member(OP_MEMBER_GONE, node, 0, "");
}

static struct op op_invite(const char *address)
{
    return op_on_member(OP_MEMBER_INVITE, 0, 0, address);
}

static struct members members_now(struct fixture *fixture)
{
    struct members members;
    struct view *view;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_members(view, &members), ERROR_OK);
    view_close(view);
    return members;
}

static void begin(struct fixture *fixture, struct paxos_members voters)
{
    voters.epoch = 1;
    state_bootstrap(fixture->state, &voters);
}

// Ends the epoch and makes `voters` the voters of the next one.
static void change_voters(struct fixture *fixture, struct paxos_members voters)
{
    const struct state_position *position = state_writing_position(fixture->state);
    struct entry entry = {.slot = position->applied + 1,
                          .epoch = position->members.epoch,
                          .type = ENTRY_MEMBERS,
                          .prev_hash = position->hash,
                          .value = paxos_members_value(&voters)};

    assert_int_equal(state_begin(fixture->state), ERROR_OK);
    assert_int_equal(state_execute(fixture->state, &entry, NULL, NULL), ERROR_OK);
    assert_true(state_changed_members(fixture->state));
    assert_int_equal(state_commit(fixture->state), ERROR_OK);
    blob_unref(entry.value);
}

// Creates a cluster of nodes 1 to 3 with the disks 'a' to 'c'.
static int found(void **context)
{
    fixture_setup(context);
    begin(*context, (struct paxos_members){.count = 3, .node = {1, 2, 3}});
    assert_int_equal(RUN_MULTI(*context, op_on_member(OP_MEMBER_BOOTSTRAP, 1, 'a', "a:1"),
                               op_on_member(OP_MEMBER_BOOTSTRAP, 2, 'b', "b:1"),
                               op_on_member(OP_MEMBER_BOOTSTRAP, 3, 'c', "c:1")),
                     ERROR_OK);
    return 0;
}

// Returns the number of the disk's member after the join, or 0 if it was not admitted.
static uint16_t join(struct fixture *fixture, char disk, const char *address, uint16_t wish)
{
    struct op op = op_join(disk, address, wish);

    op.member.departures = members_now(fixture).departures;
    assert_int_equal(run(fixture, op), ERROR_OK);
    struct members members = members_now(fixture);
    const struct member *member = members_of(&members, op.member.incarnation);
    return member != NULL ? member->node : 0;
}

static void move(struct fixture *fixture, uint16_t node, const char *address)
{
    join(fixture, 0, address, node);
}

static void initial_members_are_added_atomically_and_only_once(void **context)
{
    struct members members = members_now(*context);

    assert_int_equal(members.count, 3);
    assert_int_equal(members.row[2].node, 3);
    assert_int_equal(members.row[2].role, MEMBER_VOTER);
    assert_string_equal(members.row[2].address, "c:1");
    assert_int_equal(RUN_MULTI(*context, op_on_member(OP_MEMBER_BOOTSTRAP, 4, 'd', "d:1"),
                               op_on_member(OP_MEMBER_BOOTSTRAP, 1, 'e', "e:1")),
                     ERROR_MEMBER_EXISTS);
    assert_int_equal(members_now(*context).count, 3);
}

// A zxid would signal a change to clients, but their data has not changed.
static void members_take_no_zxid(void **context)
{
    join(*context, 'd', "d:1", 0);
    run(*context, op_gone(8));
    assert_int_equal(position_of(*context).zxid, 0);
}

static void no_node_joins_before_the_initial_members(void **context)
{
    assert_int_equal(join(*context, 'x', "x:1", 1), 0);
}

static void joining_node_gets_a_number_that_no_member_has(void **context)
{
    assert_int_equal(join(*context, 'd', "d:1", 5), 5); // its position in the list of peers
    assert_int_equal(join(*context, 'e', "e:1", 2), 8); // number 2 is taken
    assert_int_equal(join(*context, 'f', "f:1", 0), 9);
    struct members members = members_now(*context);
    assert_int_equal(members_find(&members, 9)->role, MEMBER_SPARE);
}

static void member_can_change_its_address(void **context)
{
    assert_int_equal(join(*context, 'd', "d:1", 0), 8);
    assert_int_equal(join(*context, 'd', "d:1", 0), 8);
    move(*context, 8, "elsewhere:1");
    move(*context, 2, "b:2"); // a voter can move too, and stays a voter
    move(*context, 9, "nobody:1");
    struct members members = members_now(*context);
    assert_int_equal(members.count, 4);
    assert_string_equal(members_find(&members, 8)->address, "elsewhere:1");
    assert_string_equal(members_find(&members, 2)->address, "b:2");
    assert_int_equal(members_find(&members, 2)->role, MEMBER_VOTER);
}

static void copy_of_a_new_disk_becomes_another_member(void **context)
{
    assert_int_equal(join(*context, 'd', "d:1", 0), 8);
    assert_int_equal(join(*context, 'd', "e:1", 0), 9);
    struct members members = members_now(*context);
    assert_int_equal(members.count, 4);
    assert_true(members_has_left(&members, 8));
    assert_int_equal(join(*context, 'b', "f:1", 0), 2); // a copy does not move a voter
    assert_int_equal(join(*context, 'b', "f:1", 2), 2);
    members = members_now(*context);
    assert_string_equal(members_find(&members, 2)->address, "b:1");
    assert_int_equal(join(*context, 'g', "g:1", 5), 5);
    assert_int_equal(join(*context, 'g', "h:1", 5), 10); // even if both ask for number 5
}

// Returns the number of the member that `node` is to replace, or 0 if there is none.
static uint16_t replaced(const struct members *members, uint16_t node)
{
    const struct member *before = members_replaced(members, members_find(members, node));

    return before != NULL ? before->node : 0;
}

static void new_disk_is_to_replace_the_member_at_its_address(void **context)
{
    assert_int_equal(join(*context, 'd', "c:1", 3), 8);
    assert_int_equal(join(*context, 'e', "e:1", 0), 9);
    assert_int_equal(join(*context, 'f', "e:1", 0), 10);
    struct members members = members_now(*context);
    assert_int_equal(members.count, 6); // all stay until the leader completes the replacement
    assert_int_equal(replaced(&members, 8), 3);
    assert_int_equal(replaced(&members, 10), 9);
    assert_int_equal(replaced(&members, 9), 0);
    move(*context, 3, "elsewhere:1"); // its disk was not lost after all
    members = members_now(*context);
    assert_int_equal(replaced(&members, 8), 0);
}

static void only_the_newest_replacement_for_an_address_stays(void **context)
{
    assert_int_equal(join(*context, 'd', "c:1", 3), 8);
    assert_int_equal(join(*context, 'e', "c:1", 3), 9);
    struct members members = members_now(*context);
    assert_true(members_has_left(&members, 8));
    assert_int_equal(replaced(&members, 9), 3);
    change_voters(*context, (struct paxos_members){.count = 3, .node = {1, 2, 9}});
    assert_int_equal(join(*context, 'f', "c:1", 3),
                     10); // lost again before node 3 was removed
    members = members_now(*context);
    assert_true(members_has_left(&members, 3));
    assert_int_equal(replaced(&members, 10), 9);
    assert_int_equal(members.count, 4);
}

static void number_of_spares_is_limited(void **context)
{
    static const char *const addresses[] = {"d:1", "e:1", "f:1", "g:1", "h:1"};

    for (int i = 0; i < PAXOS_LEARNERS_MAX; i++) {
        struct members before = members_now(*context);
        assert_false(members_full(&before, addresses[i]));
        assert_int_equal(join(*context, (char)('d' + i), addresses[i], 0), 8 + i);
    }
    struct members members = members_now(*context);
    assert_true(members_full(&members, "z:1"));
    assert_false(members_full(&members, "h:1"));
    assert_int_equal(join(*context, 'z', "z:1", 0), 0);
    assert_int_equal(join(*context, 'z', "h:1", 0), 13); // replaces a spare
}

static void number_of_members_is_limited(void **context)
{
    static const char *const addresses[] = {"a:1", "b:1", "c:1", "d:1", "e:1", "f:1", "g:1", "h:1"};

    for (int i = 3; i < 8; i++)
        join(*context, (char)('a' + i), addresses[i], 0);
    for (int i = 0; i < 4; i++) // as if each had lost its disk
        assert_int_not_equal(join(*context, (char)('A' + i), addresses[i], 0), 0);
    struct members members = members_now(*context);
    assert_int_equal(members.count, PAXOS_NODES_MAX);
    assert_true(members_full(&members, "h:1"));
    assert_int_equal(join(*context, 'H', "h:1", 0), 0);
    // Admitted, because it supersedes the previous replacement at this address.
    assert_int_not_equal(join(*context, 'Z', "a:1", 0), 0);
    assert_int_equal(members_now(*context).count, PAXOS_NODES_MAX);
}

// After 65535 would come 0, which no node can read, so the whole cluster would stop permanently.
static void member_numbers_do_not_wrap_around(void **context)
{
    assert_int_equal(run(*context, op_on_member(OP_MEMBER_BOOTSTRAP, 65533, 'v', "v:1")), ERROR_OK);
    assert_int_equal(join(*context, 'd', "d:1", 0), 65534);
    assert_int_equal(join(*context, 'e', "d:1", 0), 65535);
    assert_int_equal(join(*context, 'f', "d:1", 0), 0);
    assert_int_equal(join(*context, 'e', "e:1", 0), 65535); // no effect: no free number
    move(*context, 65535, "e:1");                           // an existing member can still move
    assert_int_equal(members_now(*context).count, 6);
}

static uint16_t join_unused(struct fixture *fixture, char disk, const char *address, uint16_t node)
{
    struct op op = op_join(disk, address, node);

    op.member.wish = JOIN_UNUSED_NUMBER;
    op.member.departures = members_now(fixture).departures;
    assert_int_equal(run(fixture, op), ERROR_OK);
    struct members members = members_now(fixture);
    const struct member *member = members_of(&members, op.member.incarnation);
    return member != NULL ? member->node : 0;
}

static void unused_numbers_are_given_after_65535(void **context)
{
    const struct paxos_members initial_members = {.count = 3, .node = {2, 9, 11}};
    struct fixture *fixture = *context;

    assert_int_equal(run(fixture, op_on_member(OP_MEMBER_BOOTSTRAP, 65535, 'v', "v:1")), ERROR_OK);
    fixture->format = FORMAT_19;
    // A requested number is no proof that the number is unused.
    assert_int_equal(join(fixture, 'd', "d:1", 20), 0);
    struct members members = members_now(fixture);
    assert_int_equal(members_unused(&members, &initial_members), 8);
    assert_int_equal(join_unused(fixture, 'd', "d:1", 8), 8);
    assert_int_equal(run(fixture, op_gone(8)), ERROR_OK);
    assert_int_equal(join_unused(fixture, 'e', "e:1", 8), 0); // proposed concurrently
    members = members_now(fixture);
    assert_int_equal(members_unused(&members, &initial_members), 10);
    assert_int_equal(join_unused(fixture, 'e', "e:1", 10), 10);
    members = members_now(fixture);
    assert_int_equal(members_unused(&members, &initial_members), 0);
}

static void a_join_with_an_unused_number_needs_format_19(void **context)
{
    struct op op = op_join('d', "d:1", 8);
    struct buffer encoded = {0};
    struct command command;

    op.member.wish = JOIN_UNUSED_NUMBER;
    encode(&encoded, *context, false, &op, 1);
    assert_int_equal(command_decode(encoded.data, encoded.length, &command), ERROR_OK);
    assert_int_equal(command.format, FORMAT_19);
    buffer_deinit(&encoded);
}

static void a_spare_that_always_starts_empty_never_runs_out_of_numbers(void **context)
{
    struct fixture *fixture = *context;

    fixture->format = FORMAT_19;
    assert_int_equal(run(fixture, op_on_member(OP_MEMBER_BOOTSTRAP, 65530, 'v', "v:1")), ERROR_OK);
    assert_int_equal(join(fixture, 'd', "d:1", 0), 65531);
    for (unsigned i = 0; i < 20; i++) {
        // The number that was freed first is reused first.
        uint16_t node = (uint16_t)(65531 + (i + 1) % 5);
        uint16_t before = (uint16_t)(65531 + i % 5);
        assert_int_equal(join(fixture, (char)('A' + i), "d:1", 0), node);
        struct members members = members_now(fixture);
        assert_int_equal(replaced(&members, node), before);
        assert_int_equal(run(fixture, op_gone(before)), ERROR_OK);
    }
    struct fixture *other = fixture_load(fixture);
    assert_int_equal(join(other, 'e', "e:1", 0), 65532);
    fixture_teardown((void **)&other);
}

static void numbers_of_possible_voters_are_not_given_again(void **context)
{
    struct fixture *fixture = *context;

    assert_int_equal(run(fixture, op_on_member(OP_MEMBER_BOOTSTRAP, 65533, 'v', "v:1")), ERROR_OK);
    assert_int_equal(join(fixture, 'd', "d:1", 0), 65534); // format 18 stores no epoch of joining
    fixture->format = FORMAT_19;
    assert_int_equal(join(fixture, 'e', "e:1", 0), 65535);
    change_voters(fixture, (struct paxos_members){.count = 3, .node = {1, 2, 65535}});
    change_voters(fixture, (struct paxos_members){.count = 3, .node = {1, 2, 3}});
    for (unsigned node = 65533; node <= 65535; node++)
        assert_int_equal(run(fixture, op_gone((uint16_t)node)), ERROR_OK);
    assert_int_equal(join(fixture, 'f', "f:1", 0), 0);
}

static void former_member_cannot_rejoin(void **context)
{
    join(*context, 'd', "d:1", 0);
    struct op late = op_join('d', "d:1", 0);
    assert_int_equal(run(*context, op_gone(8)), ERROR_OK);
    struct members members = members_now(*context);
    assert_true(members_has_left(&members, 8));
    assert_false(members_has_left(&members, 2));
    assert_false(members_has_left(&members, 9));
    assert_int_equal(run(*context, op_gone(8)), ERROR_NO_MEMBER);
    assert_int_equal(run(*context, late), ERROR_OK); // a join proposed before it left
    assert_int_equal(members_now(*context).count, 3);
    assert_int_equal(join(*context, 'e', "d:1", 0), 9);
}

static void voter_cannot_be_removed(void **context)
{
    assert_int_equal(run(*context, op_gone(3)), ERROR_QUORUM_AT_RISK);
    assert_int_equal(members_now(*context).count, 3);
}

// The member may have become a voter just before the request. That refusal must not be replayed for
// as long as the idempotency key is kept.
static void refusal_to_remove_a_voter_is_not_stored_under_its_key(void **context)
{
    struct fixture *fixture = *context;

    fixture->keyed = (struct command){.key = (const uint8_t *)"leave",
                                      .key_length = 5,
                                      .key_retention_us = 1000000,
                                      .key_capacity = 3};
    assert_int_equal(run(fixture, op_gone(3)), ERROR_QUORUM_AT_RISK);
    change_voters(fixture, (struct paxos_members){.count = 2, .node = {1, 2}});
    assert_int_equal(run(fixture, op_gone(3)), ERROR_OK);
}

static void last_voter_cannot_be_removed(void **context)
{
    begin(*context, (struct paxos_members){.count = 1, .node = {1}});
    run(*context, op_on_member(OP_MEMBER_BOOTSTRAP, 1, 'a', ""));
    assert_int_equal(run(*context, op_gone(1)), ERROR_LAST_VOTER);
}

static enum error wish(struct fixture *fixture, uint16_t node, enum preferred_role wanted)
{
    struct op op = op_on_member(OP_MEMBER_WISH, node, 0, "");

    op.member.wish = (uint8_t)wanted;
    return run(fixture, op);
}

static void member_changes_report_starting_until_initial_members_exist(void **context)
{
    assert_int_equal(wish(*context, 1, MEMBER_NEVER_VOTES), ERROR_STARTING);
    assert_int_equal(run(*context, op_gone(1)), ERROR_STARTING);
}

static void preferred_role_of_a_member_is_kept(void **context)
{
    join(*context, 'd', "d:1", 0);
    assert_int_equal(wish(*context, 8, MEMBER_NEVER_VOTES), ERROR_OK);
    assert_int_equal(wish(*context, 3, MEMBER_LEAVES), ERROR_OK);
    assert_int_equal(wish(*context, 9, MEMBER_LEAVES), ERROR_NO_MEMBER);
    move(*context, 8, "elsewhere:1");
    assert_int_equal(join(*context, 'e', "elsewhere:1", 0), 9);
    assert_int_equal(join(*context, 'f', "c:1", 0), 10);
    struct members members = members_now(*context);
    // A replacement inherits the preferred role, unless that is MEMBER_LEAVES.
    assert_int_equal(members_find(&members, 9)->wish, MEMBER_NEVER_VOTES);
    assert_int_equal(members_find(&members, 10)->wish, MEMBER_AS_NEEDED);
    assert_int_equal(members_find(&members, 8)->wish, MEMBER_NEVER_VOTES);
    assert_string_equal(members_find(&members, 8)->address, "elsewhere:1");
    assert_int_equal(members_find(&members, 3)->wish, MEMBER_LEAVES);
    // Node 3 stays a voter until the epoch ends.
    assert_int_equal(members_find(&members, 3)->role, MEMBER_VOTER);
    assert_int_equal(members_find(&members, 1)->wish, MEMBER_AS_NEEDED);
    change_voters(*context, (struct paxos_members){.count = 1, .node = {1}});
    assert_int_equal(wish(*context, 1, MEMBER_LEAVES), ERROR_LAST_VOTER);
    assert_int_equal(wish(*context, 1, MEMBER_NEVER_VOTES), ERROR_LAST_VOTER);
    assert_int_equal(wish(*context, 1, MEMBER_ALWAYS_VOTES), ERROR_OK);
}

// Any one voter may ask to leave or stop voting, as long as another member can still vote.
static void at_least_one_member_must_stay_willing_to_vote(void **context)
{
    assert_int_equal(wish(*context, 1, MEMBER_LEAVES), ERROR_OK);
    assert_int_equal(wish(*context, 2, MEMBER_NEVER_VOTES), ERROR_OK);
    assert_int_equal(wish(*context, 3, MEMBER_LEAVES), ERROR_LAST_VOTER);
    assert_int_equal(wish(*context, 3, MEMBER_NEVER_VOTES), ERROR_LAST_VOTER);
    join(*context, 'd', "d:1", 0); // a spare that can replace one of them
    assert_int_equal(wish(*context, 3, MEMBER_LEAVES), ERROR_OK);
    assert_int_equal(wish(*context, 8, MEMBER_NEVER_VOTES), ERROR_LAST_VOTER);
}

static void new_voter_cannot_be_removed_but_a_former_voter_can(void **context)
{
    join(*context, 'd', "d:1", 0);
    change_voters(*context, (struct paxos_members){.count = 3, .node = {1, 2, 8}});
    struct members members = members_now(*context);
    assert_int_equal(members_find(&members, 3)->role, MEMBER_SPARE);
    assert_int_equal(members_find(&members, 8)->role, MEMBER_VOTER);
    assert_int_equal(run(*context, op_gone(8)), ERROR_QUORUM_AT_RISK);
    assert_int_equal(run(*context, op_gone(3)), ERROR_OK);
    members = members_now(*context);
    assert_true(members_has_left(&members, 3));
    assert_int_equal(join(*context, 'e', "c:1", 3), 9);
}

// Former voters become spares, so the number of spares can exceed the limit for joining.
static void no_node_joins_while_spares_exceed_the_limit(void **context)
{
    static const char *const addresses[] = {"d:1", "e:1", "f:1", "g:1", "h:1"};

    for (int i = 0; i < PAXOS_LEARNERS_MAX; i++)
        join(*context, (char)('d' + i), addresses[i], 0);
    change_voters(*context, (struct paxos_members){.count = 1, .node = {1}});
    assert_int_equal(join(*context, 'z', "z:1", 0), 0);
    assert_int_equal(run(*context, op_gone(1)), ERROR_LAST_VOTER);
}

// ---- Commands of nodes --------------------------------------------------------------------------

static void count_results(void *context, const struct origin *origin, struct blob *result)
{
    int *count = context;

    (void)origin;
    *count += result != NULL;
}

// Executes `ops` as commands from `node` in one part. Returns how many were executed.
static int run_from(struct fixture *fixture, uint16_t node, uint64_t sequence, const struct op *ops,
                    uint32_t count)
{
    struct origin origin = {.node = node, .boot = 1, .sequence = sequence};
    int executed = 0;

    buffer_clear(&fixture->batch);
    batch_begin(&fixture->batch, FORMAT_FIRST);
    batch_begin_part(&fixture->batch, &origin, count);
    for (uint32_t i = 0; i < count; i++) {
        encode(&fixture->command, fixture, false, &ops[i], 1);
        batch_add_command(&fixture->batch, fixture->command.data, fixture->command.length);
    }
    assert_int_equal(execute_value(fixture, fixture->batch.data, fixture->batch.length,
                                   count_results, &executed),
                     ERROR_OK);
    return executed;
}

static uint64_t origin_of(struct fixture *fixture, uint16_t node)
{
    struct view *view;
    uint64_t next;

    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(view_origin(view, node, 1, &next), ERROR_OK);
    view_close(view);
    return next;
}

static void commands_of_a_node_that_has_left_have_no_effect(void **context)
{
    const struct op write = op_put("/a", "x");

    join(*context, 'd', "d:1", 0);
    assert_int_equal(run_from(*context, 8, 0, &write, 1), 1);
    assert_int_equal(origin_of(*context, 8), 1);
    run(*context, op_gone(8));
    assert_int_equal(origin_of(*context, 8), 0);
    assert_int_equal(run_from(*context, 8, 1, &write, 1), 0);
    assert_int_equal(run_from(*context, 8, 0, &write, 1), 0);
    assert_int_equal(origin_of(*context, 8), 0);
}

static void new_holder_of_a_number_inherits_nothing(void **context)
{
    struct fixture *fixture = *context;
    const struct op write = op_put("/a", "x");
    uint8_t old[16];

    fixture->format = FORMAT_19;
    assert_int_equal(run(fixture, op_on_member(OP_MEMBER_BOOTSTRAP, 65533, 'v', "v:1")), ERROR_OK);
    assert_int_equal(join(fixture, 'd', "d:1", 0), 65534);
    assert_int_equal(join(fixture, 'e', "d:1", 0), 65535);
    const struct members first = members_now(fixture);
    assert_int_equal(run(fixture, op_gone(65534)), ERROR_OK);
    const struct members between = members_now(fixture);
    assert_int_equal(join(fixture, 'f', "d:1", 0), 65534);
    const struct members now = members_now(fixture);
    assert_int_equal(replaced(&now, 65534), 65535);
    assert_int_equal(replaced(&now, 65535), 0);

    const uint8_t *new = members_find(&now, 65534)->incarnation;
    uint64_t boot = members_first_boot(now.departures) + 1;
    memset(old, 'd', sizeof old);
    assert_true(members_is_former(&between, 65534, old, 1) &&
                members_is_former(&now, 65534, old, 1));
    assert_false(members_is_former(&first, 65534, new, boot) ||
                 members_is_former(&between, 65534, new, boot) ||
                 members_is_former(&now, 65534, new, boot));
    // A command from boot 1 of the number's previous holder is not executed.
    assert_int_equal(run_from(fixture, 65534, 0, &write, 1), 0);
    assert_int_equal(run(fixture, op_gone(65534)), ERROR_OK);
    const struct members after = members_now(fixture);
    assert_true(members_is_former(&after, 65534, new, boot));
}

static void node_can_remove_itself_and_its_later_commands_have_no_effect(void **context)
{
    const struct op ops[] = {op_put("/a", "x"), op_gone(8), op_put("/b", "x")};

    join(*context, 'd', "d:1", 0);
    assert_int_equal(run_from(*context, 8, 0, ops, 3), 2);
    assert_true(exists(*context, "/a"));
    assert_false(exists(*context, "/b"));
    assert_int_equal(origin_of(*context, 8), 0);
}

// ---- Invitations --------------------------------------------------------------------------------

static void an_invitation_holds_for_an_hour_or_until_it_is_used(void **context)
{
    struct fixture *fixture = *context;

    assert_int_equal(run(fixture, op_invite("d:1")), ERROR_OK);
    struct members members = members_now(fixture);
    assert_true(members_invites(&members, "d:1", fixture->wall_ms + MEMBER_INVITATION_MS - 1));
    assert_false(members_invites(&members, "d:1", fixture->wall_ms + MEMBER_INVITATION_MS));
    assert_false(members_invites(&members, "e:1", fixture->wall_ms));
    join(fixture, 'd', "d:1", 0);
    assert_int_equal(members_now(fixture).invited_count, 0);
    assert_int_equal(run(fixture, op_invite("d:1")), ERROR_OK); // for a replacement of the spare
    assert_int_equal(join(fixture, 'e', "d:1", 0), 9);
    assert_int_equal(members_now(fixture).invited_count, 0);
}

static void invitations_are_limited_and_expired_ones_are_removed(void **context)
{
    struct fixture *fixture = *context;
    char address[] = "?:1";

    for (int i = 0; i <= MEMBER_INVITATIONS_MAX; i++) {
        address[0] = (char)('A' + i);
        fixture->wall_ms++;
        assert_int_equal(run(fixture, op_invite(address)), ERROR_OK);
    }
    struct members members = members_now(fixture);
    assert_int_equal(members.invited_count, MEMBER_INVITATIONS_MAX);
    // The invitation for A:1 was dropped, because it would have expired first.
    assert_false(members_invites(&members, "A:1", fixture->wall_ms));
    assert_true(members_invites(&members, "B:1", fixture->wall_ms));
    fixture->wall_ms += MEMBER_INVITATION_MS;
    assert_int_equal(run(fixture, op_invite("z:1")), ERROR_OK);
    assert_int_equal(members_now(fixture).invited_count, 1);
}

int main(void)
{
#define BOOTSTRAPPED(test) cmocka_unit_test_setup_teardown(test, found, fixture_teardown)
#define EMPTY(test)        cmocka_unit_test_setup_teardown(test, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        BOOTSTRAPPED(initial_members_are_added_atomically_and_only_once),
        BOOTSTRAPPED(members_take_no_zxid),
        EMPTY(no_node_joins_before_the_initial_members),
        BOOTSTRAPPED(joining_node_gets_a_number_that_no_member_has),
        BOOTSTRAPPED(member_can_change_its_address),
        BOOTSTRAPPED(copy_of_a_new_disk_becomes_another_member),
        BOOTSTRAPPED(new_disk_is_to_replace_the_member_at_its_address),
        BOOTSTRAPPED(only_the_newest_replacement_for_an_address_stays),
        BOOTSTRAPPED(number_of_spares_is_limited),
        BOOTSTRAPPED(number_of_members_is_limited),
        BOOTSTRAPPED(member_numbers_do_not_wrap_around),
        BOOTSTRAPPED(unused_numbers_are_given_after_65535),
        BOOTSTRAPPED(a_join_with_an_unused_number_needs_format_19),
        BOOTSTRAPPED(a_spare_that_always_starts_empty_never_runs_out_of_numbers),
        BOOTSTRAPPED(numbers_of_possible_voters_are_not_given_again),
        BOOTSTRAPPED(new_holder_of_a_number_inherits_nothing),
        BOOTSTRAPPED(former_member_cannot_rejoin),
        BOOTSTRAPPED(voter_cannot_be_removed),
        BOOTSTRAPPED(refusal_to_remove_a_voter_is_not_stored_under_its_key),
        BOOTSTRAPPED(at_least_one_member_must_stay_willing_to_vote),
        EMPTY(member_changes_report_starting_until_initial_members_exist),
        BOOTSTRAPPED(preferred_role_of_a_member_is_kept),
        BOOTSTRAPPED(new_voter_cannot_be_removed_but_a_former_voter_can),
        BOOTSTRAPPED(no_node_joins_while_spares_exceed_the_limit),
        EMPTY(last_voter_cannot_be_removed),
        BOOTSTRAPPED(commands_of_a_node_that_has_left_have_no_effect),
        BOOTSTRAPPED(node_can_remove_itself_and_its_later_commands_have_no_effect),
        BOOTSTRAPPED(an_invitation_holds_for_an_hour_or_until_it_is_used),
        BOOTSTRAPPED(invitations_are_limited_and_expired_ones_are_removed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
