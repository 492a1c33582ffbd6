// SPDX-License-Identifier: Apache-2.0
// The commands of ZooKeeper's AdminServer that monitoring tools use. The replies have a subset of
// ZooKeeper's JSON members.
#include <string.h>

#include "api/reply.h"
#include "api/handlers.h"
#include "edge/monitor.h"

typedef void (*command_answer)(struct json_writer *json, const struct monitor *monitor);

static void write_value(void *context, const char *name, const char *value, bool is_number)
{
    struct json_writer *json = context;

    json_key(json, name);
    if (is_number)
        json_put_literal(json, value);
    else
        json_put_string(json, value);
}

static void answer_monitor(struct json_writer *json, const struct monitor *monitor)
{
    monitor_list(monitor, write_value, json);
}

static void answer_read_only(struct json_writer *json, const struct monitor *monitor)
{
    (void)monitor;
    json_member_boolean(json, "read_only", false);
}

static void answer_leader(struct json_writer *json, const struct monitor *monitor)
{
    json_member_boolean(json, "is_leader", monitor->status.leader == monitor->status.node);
    json_member_number(json, "leader_id", monitor->status.leader);
}

static void answer_server(struct json_writer *json, const struct monitor *monitor)
{
    const struct client_figures *clients = &monitor->figures.clients;
    char average[MONITOR_TEXT_MAX];

    json_member_string(json, "version", monitor->version);
    answer_read_only(json, monitor);
    json_key(json, "server_stats");
    json_open(json, '{');
    json_member_number(json, "packets_sent", clients->sent);
    json_member_number(json, "packets_received", clients->received);
    json_member_string(json, "server_state", monitor->mode);
    json_member_number(json, "outstanding_requests", clients->outstanding);
    json_member_number(json, "min_latency", clients->latency_us.least / 1000);
    write_value(json, "avg_latency", monitor_average_ms(&clients->latency_us, average), true);
    json_member_number(json, "max_latency", clients->latency_us.most / 1000);
    json_member_number(json, "last_processed_zxid", monitor->status.zxid);
    json_member_number(json, "num_alive_client_connections", clients->connections);
    json_member_number(json, "uptime", monitor->figures.uptime_ms);
    json_close(json, '}');
    json_member_number(json, "node_count", monitor->figures.znodes);
}

// The lists stay empty, because this route needs no authentication. Zabbix reports an error if they
// are missing.
static void answer_connections(struct json_writer *json, const struct monitor *monitor)
{
    (void)monitor;
    json_key(json, "connections");
    json_put_literal(json, "[]");
    json_key(json, "secure_connections");
    json_put_literal(json, "[]");
}

static void answer_stats(struct json_writer *json, const struct monitor *monitor)
{
    answer_server(json, monitor);
    answer_connections(json, monitor);
}

static void answer_configuration(struct json_writer *json, const struct monitor *monitor)
{
    json_member_number(json, "min_session_timeout", monitor->figures.clients.timeout_least_ms);
    json_member_number(json, "max_session_timeout", monitor->figures.clients.timeout_most_ms);
    json_member_number(json, "server_id", monitor->status.node);
}

static void answer_environment(struct json_writer *json, const struct monitor *monitor)
{
    json_member_string(json, "zookeeper.version", monitor->version);
}

static const struct admin_command {
    const char *name, *short_name;
    command_answer answer; // NULL: the reply has only `command` and `error`
} commands[] = {
    {"monitor", "mntr", answer_monitor},
    {"server_stats", "srvr", answer_server},
    {"stats", "stat", answer_stats},
    {"connections", "cons", answer_connections},
    {"configuration", "conf", answer_configuration},
    {"environment", "envi", answer_environment},
    {"is_read_only", "isro", answer_read_only},
    {"leader", "lead", answer_leader},
    {"ruok", "ruok", NULL},
};

enum { COMMAND_COUNT = sizeof commands / sizeof commands[0] };

static const struct admin_command *find_command(const char *name)
{
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        if (strcmp(commands[i].name, name) == 0 || strcmp(commands[i].short_name, name) == 0)
            return &commands[i];
    }
    return NULL;
}

static void refuse(struct request *request)
{
    struct problem problem = {0};
    struct buffer names = {0};

    for (size_t i = 0; i < COMMAND_COUNT; i++)
        buffer_printf(&names, "%s%s", i > 0 ? ", " : "", commands[i].name);
    problem_set(&problem, ERROR_NOT_FOUND, "there is no command \"%.100s\"; the commands are: %.*s",
                request_path(request), (int)names.length, (const char *)names.data);
    reply_problem(request, &problem);
    buffer_deinit(&names);
}

// A node that is not serving replies 200 with an `error`, as ZooKeeper does. Liveness probes call
// /commands/ruok, and would otherwise restart every node of a cluster that has no majority.
void command_get(struct request *request)
{
    const struct admin_command *command = find_command(request_path(request));
    struct monitor monitor;

    if (command == NULL) {
        refuse(request);
        return;
    }
    monitor_read(&request->service->backend, request->service->frontend, &monitor);
    struct json_writer json = reply_json(request, 200);
    json_open(&json, '{');
    if (monitor.mode != NULL && command->answer != NULL)
        command->answer(&json, &monitor);
    json_member_string(&json, "command", command->name);
    json_known_string(&json, "error", monitor.mode != NULL ? "" : MONITOR_NOT_SERVING);
    json_close(&json, '}');
    json_end(&json);
}
