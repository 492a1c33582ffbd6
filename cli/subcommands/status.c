// SPDX-License-Identifier: Apache-2.0
// curlew status: prints a summary of the cluster, and a line for each node. Every node reports on
// all members, so one reply is enough. The best reply is that of a node that is ready and knows a
// leader.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/subcommands/subcommands.h"

static const char *const headings[] = {"node",      "role",    "address", "behind", "answers in",
                                       "disk free", "version", "ready",   NULL};

// Returns why a member is unhealthy, or NULL if it is healthy.
static const char *trouble_of(struct json_object *member)
{
    if (json_flag(member, "state_differs"))
        return "its state differs from that of the node that replied";
    if (json_flag(member, "disk_full"))
        return "its disk is nearly full: it takes only reads and deletes";
    if (!json_flag(member, "ready"))
        return json_text(member, "reason");
    return json_flag(member, "certificate_expired") ? "a certificate has expired" : NULL;
}

// `node` is the id of the member that has replied. Only that member and unreachable ones have no
// round-trip time.
static void add_member(struct table *table, struct json_object *member, int64_t node)
{
    const char *client = json_text(member, "client"), *reason = json_text(member, "reason");
    struct json_object *rtt = json_member(member, "rtt_ms");
    bool gone = rtt == NULL && json_number(member, "id") != node;
    char text[CELL_MAX];

    table_number(table, json_number(member, "id"));
    table_coloured(table, trouble_of(member) != NULL ? COLOUR_ALARM : "",
                   json_text(member, "role"));
    table_text(table, client[0] != '\0' ? client : json_text(member, "peer"));
    table_number(table, json_number(member, "lag_zxids"));
    snprintf(text, sizeof text, table->output->terminal ? "%.1f ms" : "%.3f",
             json_object_get_double(rtt));
    table_text(table, rtt != NULL ? text : "");
    if (json_is_null(member, "disk_free_bytes") || (gone && table->output->terminal))
        table_text(table, "");
    else
        table_bytes(table, json_number(member, "disk_free_bytes"));
    table_text(table, json_text(member, "version"));
    table_text(table, json_flag(member, "ready") ? "yes" : reason);
}

static bool are_healthy(struct json_object *members)
{
    size_t well = 0;

    while (well < json_length(members) &&
           trouble_of(json_object_array_get_idx(members, well)) == NULL)
        well++;
    return well == json_length(members);
}

static void print_alarm(const struct call *call, const char *text)
{
    output_coloured(&call->output, COLOUR_ALARM, text, strlen(text));
}

// Ends a sentence with a text that a node has sent.
static void print_reason(const char *text)
{
    fputs(": ", stdout);
    output_text(text, strlen(text));
    puts(".");
}

static void print_troubles(const struct call *call, struct json_object *members)
{
    for (size_t i = 0; i < json_length(members); i++) {
        struct json_object *member = json_object_array_get_idx(members, i);
        const char *trouble = trouble_of(member);
        if (trouble == NULL)
            continue;
        printf("Node %" PRId64 " is ", json_number(member, "id"));
        print_alarm(call, "not well");
        print_reason(trouble);
    }
}

static void print_summary(struct json_object *cluster, bool well)
{
    int64_t leader = json_number(cluster, "leader"), spare = json_number(cluster, "tolerates");

    if (leader == 0)
        puts("No node leads: nothing can be written.");
    else if (json_number(cluster, "voters") == 1)
        printf("Node %" PRId64 " serves alone.\n", leader);
    else
        printf("%sode %" PRId64 " leads, and %" PRId64 "%s of %" PRId64 " may fail.\n",
               well ? "All is well: n" : "N", leader, spare, well ? "" : " more",
               json_number(cluster, "voters"));
}

// Scripts written for earlier releases count the lines of a healthy cluster, so a pipe gets this
// line only during an upgrade.
static void print_upgrade(const struct call *call, struct json_object *upgrade)
{
    const char *state = json_text(upgrade, "state");
    bool under_way = strcmp(state, "waiting") == 0 || strcmp(state, "scheduled") == 0;

    if (under_way || (call->output.terminal && upgrade != NULL))
        upgrade_print(upgrade);
}

static void print_status(struct call *call, struct json_object *cluster, bool well)
{
    struct json_object *members = json_member(cluster, "members");
    struct table table;

    print_troubles(call, members);
    print_summary(cluster, well);
    print_upgrade(call, json_member(cluster, "upgrade"));
    table_init(&table, &call->output, headings);
    for (size_t i = 0; i < json_length(members); i++)
        add_member(&table, json_object_array_get_idx(members, i), json_number(cluster, "node"));
    table_flush(&table);
    table_deinit(&table);
}

// Ranks a node's reply. A node without a leader knows little, and one that has just started has not
// heard from all others yet.
static int rank_of(struct json_object *answer)
{
    struct json_object *members = json_member(answer, "members");
    bool ready = false;

    for (size_t i = 0; i < json_length(members); i++) {
        struct json_object *member = json_object_array_get_idx(members, i);
        ready |=
            json_number(member, "id") == json_number(answer, "node") && json_flag(member, "ready");
    }
    return (json_number(answer, "leader") != 0 ? 2 : 0) + (ready ? 1 : 0);
}

// Keeps the reply with the higher rank, or the earlier one on a tie. Releases the other.
static void choose(struct json_object **best, struct json_object *answer)
{
    if (*best == NULL || rank_of(answer) > rank_of(*best)) {
        json_object_put(*best);
        *best = answer;
    } else {
        json_object_put(answer);
    }
}

// Prints a node's warnings, except those that another node has already given.
static void print_warnings(struct json_object *answer, struct json_object *printed)
{
    struct json_object *warnings = json_member(answer, "warnings");

    for (size_t i = 0; i < json_length(warnings); i++) {
        const char *text = json_object_get_string(json_object_array_get_idx(warnings, i));
        if (json_object_object_get_ex(printed, text, NULL))
            continue;
        json_object_object_add(printed, text, NULL);
        printf("Node %" PRId64 " warns", json_number(answer, "node"));
        print_reason(text);
    }
}

// Prints the cluster's name in its colour. Returns false if the reply has no name.
static bool print_name(const struct call *call, struct json_object *answer)
{
    static const struct {
        char name[8], code[12];
    } colours[] = {{"red", "1;31"},   {"orange", "1;38;5;208"}, {"yellow", "1;33"},
                   {"green", "1;32"}, {"blue", "1;34"},         {"purple", "1;35"},
                   {"grey", "1;90"}};
    const char *name = json_text(answer, "name"), *code = "1"; // bold

    if (name[0] == '\0')
        return false;
    for (size_t i = 0; i < sizeof colours / sizeof colours[0]; i++) {
        if (strcmp(colours[i].name, json_text(answer, "colour")) == 0)
            code = colours[i].code;
    }
    fputs("Cluster ", stdout);
    output_coloured(&call->output, code, name, strlen(name));
    putchar('\n');
    return true;
}

// Asks every node, because the others may not have noticed its failure yet, or may reach a node
// that this client cannot. Returns the best reply, or NULL if there is none.
static struct json_object *ask(struct call *call, const struct request *request,
                               struct reply *reply, bool *all_answer)
{
    struct json_object *best = NULL, *printed = json_object_new_object();
    const struct settings *settings = &call->settings;
    // Scripts count the lines, so a pipe gets the name only with --json.
    bool wants_name = call->output.terminal && !call->common.json;

    *all_answer = true;
    exchange_look_up(call->client.exchange, call->client.options.wait_ms);
    for (unsigned i = 0; i < settings->node_count; i++) {
        if (client_send_to(&call->client, i, request, reply)) {
            struct json_object *answer = json_read(reply->body.data, reply->body.length);
            wants_name = wants_name && !print_name(call, answer);
            if (!call->common.json)
                print_warnings(answer, printed);
            choose(&best, answer);
            continue;
        }
        *all_answer = false;
        if (settings->node_count == 1 || call->common.json)
            continue;
        printf("%s ", settings->nodes[i]);
        print_alarm(call, reply->status == 0 ? "does not answer" : "refuses the request");
        print_reason(reply->status == 0 ? reply->trouble : problem_slug(reply).text);
    }
    json_object_put(printed);
    return best;
}

enum status subcommand_status(struct call *call)
{
    struct request request = {.method = "GET", .target = "/v1/cluster"};
    struct reply reply = {0};
    enum status status;
    bool all_answer;

    if (!call_begin(call, NULL, 0, 0, &status))
        return status;
    struct json_object *cluster = ask(call, &request, &reply, &all_answer);
    bool well = all_answer && json_number(cluster, "leader") != 0 &&
                are_healthy(json_member(cluster, "members"));
    if (cluster == NULL)
        status = call_fail(call, &request, &reply);
    else
        status = well ? STATUS_DONE : STATUS_NO;
    if (cluster != NULL && call->common.json)
        json_print(cluster);
    else if (cluster != NULL)
        print_status(call, cluster, well);
    json_object_put(cluster);
    reply_deinit(&reply);
    return status;
}
