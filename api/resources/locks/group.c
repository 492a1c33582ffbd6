// SPDX-License-Identifier: Apache-2.0
// GET /v1/groups/{path}: the members of a group and their addresses. Every ephemeral child is a
// member, so services that registered through a ZooKeeper library are listed too. So are entries
// with a TTL.
#include <string.h>

#include "api/access/access.h"
#include "api/wire/json_reader.h"
#include "api/reply.h"
#include "api/handlers.h"
#include "api/resources/locks/queue.h"

enum { VALUE_DEPTH = 8, VALUE_CONTAINERS = 100, VALUE_SCALARS = 200 };
enum { OTHERS_MAX = 100000 }; // the limit on children that are skipped

struct group {
    struct request *request;
    struct view *view;
    struct json_writer *json; // NULL: write only the values
    struct buffer path;       // scratch
    struct denied denied;
    bool prometheus;
    uint32_t others;  // children skipped so far
    enum error error; // from reading a member
};

// Returns a member's value without the bytes that echo or an editor puts around it.
static struct json_string_value value_of(const struct znode *node)
{
    size_t length = node->stat.data_length;

    return json_trim(length > 0 ? (const char *)node->data : "", length);
}

// ---- Prometheus ---------------------------------------------------------------------------------

// A member's value: either an address, or a JSON object with "address" and optionally "port".
struct service_value {
    struct json_writer *json; // receives the labels
    struct json_string_value address;
    struct json_string_value port;
};

static void take_address(void *context, const char *name, const char *text, size_t length)
{
    struct service_value *value = context;
    struct json_string_value found = {.text = text, .length = length};

    if (strcmp(name, "address") == 0)
        value->address = found;
    else if (strcmp(name, "port") == 0)
        value->port = found;
}

// Prometheus rejects the whole list if one label has an invalid name.
static bool is_label(const char *name)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789";

    return name[0] != '\0' && (name[0] < '0' || name[0] > '9') && strncmp(name, "__", 2) != 0 &&
           strspn(name, letters) == strlen(name);
}

static void write_label(void *context, const char *name, const char *text, size_t length)
{
    struct service_value *value = context;

    if (strcmp(name, "address") == 0 || strcmp(name, "port") == 0 || !is_label(name))
        return;
    json_key(value->json, name);
    json_put_text(value->json, text, length);
}

static void write_target(struct json_writer *json, const struct json_string_value *address,
                         const struct json_string_value *port)
{
    struct buffer target = {0};
    const char *colon = memchr(address->text, ':', address->length);
    bool bare_ipv6 = port->length > 0 && colon != NULL && address->text[0] != '[' &&
                     colon != memrchr(address->text, ':', address->length);

    if (bare_ipv6)
        buffer_u8(&target, '[');
    buffer_append(&target, address->text, address->length);
    if (bare_ipv6)
        buffer_u8(&target, ']');
    if (port->length > 0) {
        buffer_u8(&target, ':');
        buffer_append(&target, port->text, port->length);
    }
    json_key(json, "targets");
    json_open(json, '[');
    json_put_text(json, target.data, target.length);
    json_close(json, ']');
    buffer_deinit(&target);
}

// Omits a member that has no address, because Prometheus could not scrape it.
static void write_service(struct group *group, const struct znode *node)
{
    const struct json_limits limits = {.depth = VALUE_DEPTH,
                                       .containers = VALUE_CONTAINERS,
                                       .scalars = VALUE_SCALARS,
                                       .too_many = "it has too many members",
                                       .duplicates = true};
    struct service_value value = {.json = group->json};
    struct json_document *document = NULL;
    struct problem ignored = {0};
    struct json_string_value stored = value_of(node);

    bool object = stored.length > 0 && stored.text[0] == '{' &&
                  json_parse(stored.text, stored.length, &limits, &document, &ignored) == ERROR_OK;
    if (object)
        json_each_plain(json_root(document), take_address, &value);
    else
        value.address = stored;
    if (value.address.length > 0) {
        json_open(group->json, '{');
        write_target(group->json, &value.address, &value.port);
        json_key(group->json, "labels");
        json_open(group->json, '{');
        json_member_text(group->json, "__meta_curlew_path", group->path.data, group->path.length);
        if (object)
            json_each_plain(json_root(document), write_label, &value);
        json_close(group->json, '}');
        json_close(group->json, '}');
    }
    json_free(document);
}

// ---- Members ------------------------------------------------------------------------------------

static bool skip_child(struct group *group)
{
    return ++group->others <= OTHERS_MAX;
}

// Each member has one line, so line ends inside its value become spaces.
static void write_line(struct buffer *into, const struct znode *node)
{
    struct json_string_value stored = value_of(node);
    size_t start = into->length;

    buffer_append(into, stored.text, stored.length);
    for (size_t i = start; i < into->length; i++) {
        if (into->data[i] == '\r' || into->data[i] == '\n')
            into->data[i] = ' ';
    }
    buffer_u8(into, '\n');
}

// Reads the value only if the child is a member, because other children may be large.
static bool write_member(void *context, const struct znode *child)
{
    struct group *group = context;
    struct reply *reply = &group->request->reply;
    struct znode node;

    if (child->kind != ZNODE_EPHEMERAL && !child->lock_entry)
        return skip_child(group);
    if (!access_reads_child(group->request, request_path(group->request),
                            group->request->path_length, child, &group->path)) {
        denied_add(&group->denied, (const char *)group->path.data, group->path.length);
        return skip_child(group);
    }
    if (reply->body.length >= group->request->service->limits.page_bytes)
        return false;
    const char *path = (const char *)group->path.data;
    group->error = view_get(group->view, path, group->path.length, true, &node);
    if (group->error != ERROR_OK)
        return false;
    if (group->json == NULL) {
        write_line(&reply->body, &node);
    } else if (group->prometheus) {
        write_service(group, &node);
    } else {
        queue_write_entry(group->json, &node, path, group->path.length, 0);
    }
    return true;
}

// Fails rather than return a partial list, which would suggest that the other members have left.
static enum error write_members(struct group *group)
{
    const struct request *request = group->request;
    struct znode parent;
    bool more;

    enum error error = view_children(group->view, request_path(request), request->path_length, NULL,
                                     0, false, write_member, group, &parent, &more);
    if (error == ERROR_NO_NODE)
        return ERROR_OK;
    if (error == ERROR_OK)
        error = group->error;
    return error == ERROR_OK && more ? ERROR_TOO_MANY_NODES : error;
}

static enum error write_json(struct group *group)
{
    struct json_writer json = reply_json(group->request, 200);

    group->json = &json;
    if (!group->prometheus) {
        json_open(&json, '{');
        json_member_text(&json, "path", request_path(group->request), group->request->path_length);
        json_key(&json, "members");
    }
    json_open(&json, '[');
    enum error error = write_members(group);
    json_close(&json, ']');
    if (!group->prometheus) {
        denied_write(&group->denied, &json);
        json_close(&json, '}');
    }
    json_end(&json);
    return error;
}

static void answer(struct request *request, struct view *view)
{
    struct group group = {.request = request,
                          .view = view,
                          .prometheus = request->query.value[QUERY_GROUP_VIEW] == GROUP_PROMETHEUS};
    struct problem problem = {0};

    if (request->query.value[QUERY_RAW] == 0) {
        problem.error = write_json(&group);
    } else {
        request->reply.status = 200;
        request->reply.content_type = "text/plain; charset=utf-8";
        request->reply.raw = true;
        problem.error = write_members(&group);
    }
    request->reply.denied = group.denied.count > 0;
    denied_deinit(&group.denied);
    buffer_deinit(&group.path);
    if (problem.error == ERROR_TOO_MANY_NODES)
        problem_set(&problem, problem.error,
                    "the members of %.300s do not fit into one reply, or it has more than %d other "
                    "children; list them in pages with /v1/znodes?view=children",
                    request_path(request), OTHERS_MAX);
    if (problem.error != ERROR_OK)
        reply_problem(request, &problem);
}

void group_get(struct request *request)
{
    queue_get(request, answer);
}
