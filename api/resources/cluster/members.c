// SPDX-License-Identifier: Apache-2.0
// /v1/cluster/members: lists and changes the members of the cluster. Replies combine each member's
// row in the state with its current status.
#include <inttypes.h>
#include <string.h>

#include "api/precondition.h"
#include "api/read.h"
#include "api/reply.h"
#include "api/resources/body.h"
#include "api/handlers.h"
#include "api/result.h"
#include "api/submit.h"
#include "base/host_port.h"
#include "storage/state/members.h"

enum { BODY_VALUES_MAX = 20, SHOWN_BYTES = 300 };

// ---- Finding a member ---------------------------------------------------------------------------

static bool is_at(const struct member_status *member, const char *name)
{
    struct host_port endpoint;

    return strcmp(member->peer, name) == 0 ||
           (host_port_parse(member->peer, strlen(member->peer), 0, &endpoint) &&
            host_is_same(endpoint.host, name));
}

// Returns the member at this address or host, or NULL if none or several match.
static const struct member_status *find_at(const struct node_status *status, const char *name)
{
    const struct member_status *found = NULL;

    for (size_t i = 0; i < status->member_count; i++) {
        if (!is_at(&status->members[i], name))
            continue;
        if (found != NULL)
            return NULL;
        found = &status->members[i];
    }
    return found;
}

// "n4" always means member 4, even if a host has that name, so that a retry cannot hit another
// member. Any other name is a host or an address.
static const struct member_status *find_named(const struct node_status *status, const char *name)
{
    uint16_t node = name[0] == 'n' ? host_port_number(name + 1, strlen(name + 1)) : 0;

    return node == 0 ? find_at(status, name) : node_status_member(status, node);
}

static void refuse_unknown(struct request *request, const struct node_status *status)
{
    const char *name = request_path(request);
    const struct member_status *other = find_at(status, name);
    struct problem problem = {0};

    if (other != NULL)
        problem_set(&problem, ERROR_NO_MEMBER, "there is no member %s; the one at %s is n%u", name,
                    other->peer, (unsigned)other->id);
    else if (node_status_member(status, host_port_number(name, strlen(name))) != NULL)
        problem_set(&problem, ERROR_NO_MEMBER, "there is no member %s; the one with this id is n%s",
                    name, name);
    else
        problem_set(&problem, ERROR_NO_MEMBER,
                    "there is no member \"%.*s\"; GET /v1/cluster/members lists the members",
                    SHOWN_BYTES, name);
    reply_problem(request, &problem);
}

// Reads the member rows and the node's status. After the read barrier, the status includes every
// change that was acknowledged before the request.
static bool read_members(struct request *request, struct view *view, struct node_status *status,
                         struct members *members)
{
    struct problem problem = {0};

    problem.error = view_members(view, members);
    request->service->backend.status(request->service->backend.context, status);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
    return problem.error == ERROR_OK;
}

// ---- Reading ------------------------------------------------------------------------------------

// In the order of enum preferred_role.
static const char *const preferred_role_names[] = {"as-needed", "voter", "spare", "gone"};

static uint8_t preferred_role_of(const struct members *members, uint16_t node)
{
    const struct member *row = members_find(members, node);

    return row != NULL ? row->wish : MEMBER_AS_NEEDED; // the initial members have no rows yet
}

static const char *state_of(const struct member_status *member, uint8_t wish)
{
    if (wish == MEMBER_LEAVES)
        return "leaving";
    if (!member->spare)
        return "voting";
    if (member->version[0] == '\0') // it has not reported yet
        return "joining";
    return member->reason[0] == '\0' ? "level" : "catching-up";
}

static void write_member(struct json_writer *json, const struct member_status *member, uint8_t wish)
{
    json_open(json, '{');
    json_member_number(json, "id", member->id);
    json_member_string(json, "peer", member->peer);
    json_member_string(json, "role", member->spare ? "spare" : "voter");
    json_member_string(json, "wanted", preferred_role_names[wish]);
    json_member_string(json, "state", state_of(member, wish));
    json_member_number(json, "lag_zxids", member->lag_zxids);
    json_known_string(json, "waiting_for", member->reason);
    json_close(json, '}');
}

static void write_invitation(struct json_writer *json, const struct invitation *invitation)
{
    json_open(json, '{');
    json_member_string(json, "peer", invitation->address);
    json_member_number(json, "until", invitation->until_ms);
    json_close(json, '}');
}

static void reply_members(struct request *request, struct view *view)
{
    struct node_status status = {0};
    struct members members;

    if (!read_members(request, view, &status, &members))
        return;
    struct json_writer json = reply_json(request, 200);
    json_open(&json, '{');
    json_key(&json, "members");
    json_open(&json, '[');
    for (size_t i = 0; i < status.member_count; i++)
        write_member(&json, &status.members[i], preferred_role_of(&members, status.members[i].id));
    json_close(&json, ']');
    json_key(&json, "invited");
    json_open(&json, '[');
    for (size_t i = 0; i < members.invited_count; i++)
        write_invitation(&json, &members.invited[i]);
    json_close(&json, ']');
    json_close(&json, '}');
    json_end(&json);
}

void members_get(struct request *request)
{
    read_then(request, reply_members);
}

static void reply_member(struct request *request, struct view *view)
{
    struct node_status status = {0};
    struct members members;

    if (!read_members(request, view, &status, &members))
        return;
    const struct member_status *member = find_named(&status, request_path(request));
    if (member == NULL) {
        refuse_unknown(request, &status);
        return;
    }
    struct json_writer json = reply_json(request, 200);
    write_member(&json, member, preferred_role_of(&members, member->id));
    json_end(&json);
}

void member_get(struct request *request)
{
    read_then(request, reply_member);
}

// ---- Changing -----------------------------------------------------------------------------------

// Counts the ready voters other than `except`. Sets `*missing` to the first one that is not ready,
// or to 0 if all are.
static size_t count_ready_voters(const struct node_status *status, uint16_t except,
                                 unsigned *missing)
{
    size_t count = 0;

    *missing = 0;
    for (size_t i = 0; i < status->member_count; i++) {
        const struct member_status *member = &status->members[i];
        if (member->spare || member->id == except)
            continue;
        if (member->reason[0] == '\0')
            count++;
        else if (*missing == 0)
            *missing = member->id;
    }
    return count;
}

static bool has_substitute(const struct node_status *status, const struct members *members)
{
    for (size_t i = 0; i < status->member_count; i++) {
        const struct member_status *member = &status->members[i];
        if (member->spare && member->reason[0] == '\0' &&
            preferred_role_of(members, member->id) <= MEMBER_ALWAYS_VOTES)
            return true;
    }
    return false;
}

// Checks that the others keep a quorum without this voter, as far as this node knows; the leader
// checks again. If the number of voters is odd, a ready spare replaces it.
static enum error check_voter_removal(const struct node_status *status,
                                      const struct members *members, uint16_t node,
                                      struct problem *problem)
{
    size_t voters = status->voters - 1;
    unsigned missing;
    size_t ready = count_ready_voters(status, node, &missing);

    if (status->voters == 1)
        return problem_set(problem, ERROR_LAST_VOTER,
                           "n%u is the only voter: without it there is no cluster", (unsigned)node);
    if (status->voters % 2 == 1 && has_substitute(status, members)) {
        voters++;
        ready++;
    }
    if (2 * ready > voters)
        return ERROR_OK;
    return problem_set(problem, ERROR_QUORUM_AT_RISK,
                       "n%u is not ready: without n%u only %zu of %zu voters would be ready, and "
                       "%zu are needed. Bring n%u back or remove it first",
                       missing, (unsigned)node, ready, voters, voters / 2 + 1, missing);
}

static void explain(struct request *request, struct problem *problem)
{
    struct member_op op = submit_last_op(request).member;
    enum error error = problem->error;

    if (error == ERROR_NO_MEMBER)
        problem_set(problem, error,
                    "there is no member \"%.*s\"; members have names such as n1, and GET "
                    "/v1/cluster/members lists them",
                    SHOWN_BYTES, request_path(request));
    else if (error == ERROR_LAST_VOTER)
        problem_set(problem, error,
                    "no other member may vote: without n%u there would be no cluster",
                    (unsigned)op.node);
    else if (error == ERROR_QUORUM_AT_RISK)
        problem_set(problem, error, "n%u has just become a voter; send the request again",
                    (unsigned)op.node);
}

// A voter leaves later, after the other members have taken over. So its reply is 202.
static void finish_delete(struct request *request)
{
    struct op_result done;

    if (result_take(request, &done, explain))
        request->reply.status = done.type == OP_MEMBER_GONE ? 204 : 202;
}

// If the member is gone or already leaving, this may be a retry of the request that removed it. So
// a request with an Idempotency-Key is still submitted, and execution finds the stored outcome.
static void submit_delete(struct request *request, struct view *view)
{
    struct op op = {.type = OP_MEMBER_GONE, .member.address = ""};
    struct node_status status = {0};
    struct problem problem = {0};
    struct members members;

    if (!read_members(request, view, &status, &members))
        return;
    const struct member_status *member = find_named(&status, request_path(request));
    if (member == NULL && request->headers.value[HEADER_IDEMPOTENCY_KEY] == NULL) {
        refuse_unknown(request, &status);
        return;
    }
    if (member != NULL && !member->spare) {
        op.type = OP_MEMBER_WISH;
        op.member.wish = MEMBER_LEAVES;
        if (preferred_role_of(&members, member->id) != MEMBER_LEAVES &&
            check_voter_removal(&status, &members, member->id, &problem) != ERROR_OK) {
            reply_problem(request, &problem);
            return;
        }
    }
    op.member.node = member != NULL ? member->id : 0;
    submit_op(request, &op, finish_delete);
}

void member_delete(struct request *request)
{
    struct problem problem = {0};

    if (precondition_refuse(&request->headers, &problem) == ERROR_OK)
        read_then(request, submit_delete);
    else
        reply_problem(request, &problem);
}

static void finish_invite(struct request *request)
{
    struct op_result done;

    if (!result_take(request, &done, explain))
        return;
    struct member_op op = submit_last_op(request).member;
    struct json_writer json = reply_json(request, 201);
    json_open(&json, '{');
    json_member_text(&json, "peer", op.address, op.address_length);
    json_member_number(&json, "valid_ms", MEMBER_INVITATION_MS);
    json_close(&json, '}');
    json_end(&json);
}

// Reads the body's only member, a string. `text` points into `*document`, and is empty if the
// member is missing.
static enum error read_text(const struct request *request, const char *name,
                            struct json_document **document, struct json_string_value *text,
                            struct problem *problem)
{
    const struct body_form form = {{name}, BODY_VALUES_MAX, "the body can have only one member"};
    enum json_presence presence;

    *text = (struct json_string_value){.text = ""};
    enum error error = precondition_refuse(&request->headers, problem);
    if (error == ERROR_OK)
        error = body_parse(request, &form, document, problem);
    if (error == ERROR_OK)
        error = json_get_string(json_root(*document), name, false, "the body", text, &presence,
                                problem);
    return error;
}

static enum error read_peer(const struct request *request, char peer[MEMBER_ADDRESS_MAX],
                            struct problem *problem)
{
    struct json_document *document = NULL;
    struct json_string_value text;
    struct host_port endpoint;

    enum error error = read_text(request, "peer", &document, &text, problem);
    if (error == ERROR_OK && !host_port_parse(text.text, text.length, PEER_PORT_DEFAULT, &endpoint))
        error = problem_set(problem, ERROR_BAD_JSON,
                            "\"peer\" in the body must be the address of the new node, as HOST, "
                            "HOST:PORT or [V6]:PORT");
    else if (error == ERROR_OK)
        host_port_text(endpoint.host, endpoint.port, peer);
    json_free(document);
    return error;
}

static enum error read_role(const struct request *request, uint8_t *wish, struct problem *problem)
{
    struct json_document *document = NULL;
    struct json_string_value text;

    enum error error = read_text(request, "role", &document, &text, problem);
    *wish = MEMBER_AS_NEEDED;
    while (*wish < MEMBER_LEAVES && !json_string_is(&text, preferred_role_names[*wish]))
        ++*wish;
    json_free(document);
    if (error != ERROR_OK || *wish < MEMBER_LEAVES)
        return error;
    return problem_set(problem, ERROR_BAD_JSON,
                       "\"role\" in the body must be \"voter\", \"spare\" or \"as-needed\"");
}

// Refuses an invitation that cannot work: no other node can reach this one, or a ready member
// already has the address.
static enum error check_invitation(const struct request *request, const char *peer,
                                   struct problem *problem)
{
    struct node_status status = {0};

    request->service->backend.status(request->service->backend.context, &status);
    const struct member_status *member = find_at(&status, peer);
    if (status.alone)
        return problem_set(problem, ERROR_NO_PEER_ADDRESS,
                           "no other node can reach this one; restart it with --peer-address, or "
                           "with --peers that list it and the new nodes");
    if (member != NULL && member->reason[0] == '\0')
        return problem_set(problem, ERROR_MEMBER_EXISTS, "%s is the address of n%u, which %s", peer,
                           (unsigned)member->id, member->spare ? "is a spare" : "votes");
    return ERROR_OK;
}

void members_post(struct request *request)
{
    char peer[MEMBER_ADDRESS_MAX];
    struct problem problem = {0};

    enum error error = read_peer(request, peer, &problem);
    if (error == ERROR_OK)
        error = check_invitation(request, peer, &problem);
    if (error != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    struct op op = {.type = OP_MEMBER_INVITE,
                    .member = {.address = peer, .address_length = strlen(peer)}};
    submit_op(request, &op, finish_invite);
}

static void finish_put(struct request *request)
{
    struct op_result done;

    if (!result_take(request, &done, explain))
        return;
    struct member_op op = submit_last_op(request).member;
    struct json_writer json = reply_json(request, 200);
    json_open(&json, '{');
    json_member_number(&json, "id", op.node);
    json_member_string(&json, "wanted", preferred_role_names[op.wish]);
    json_close(&json, '}');
    json_end(&json);
}

static void submit_preferred_role(struct request *request, struct view *view)
{
    const uint8_t *wish = request->kept;
    struct op op = {.type = OP_MEMBER_WISH, .member = {.address = "", .wish = *wish}};
    struct node_status status = {0};
    struct problem problem = {0};
    struct members members;

    if (!read_members(request, view, &status, &members))
        return;
    const struct member_status *member = find_named(&status, request_path(request));
    if (member == NULL) {
        refuse_unknown(request, &status);
        return;
    }
    if (!member->spare && op.member.wish == MEMBER_NEVER_VOTES &&
        preferred_role_of(&members, member->id) != MEMBER_NEVER_VOTES &&
        check_voter_removal(&status, &members, member->id, &problem) != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    op.member.node = member->id;
    submit_op(request, &op, finish_put);
}

void member_put(struct request *request)
{
    uint8_t *wish = request_keep(request, sizeof *wish, NULL);
    struct problem problem = {0};

    if (read_role(request, wish, &problem) == ERROR_OK)
        read_then(request, submit_preferred_role);
    else
        reply_problem(request, &problem);
}
