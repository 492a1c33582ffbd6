// SPDX-License-Identifier: Apache-2.0
// Operations are named after ZooKeeper's requests.
#include "zookeeper/auditing.h"

static const char *name_of(int32_t type)
{
    switch (type) {
    case ZK_CREATE:
    case ZK_CREATE2:
    case ZK_CREATE_CONTAINER:
    case ZK_CREATE_TTL:
        return "zookeeper_create";
    case ZK_DELETE:
        return "zookeeper_delete";
    case ZK_SET_DATA:
        return "zookeeper_set_data";
    case ZK_SET_ACL:
        return "zookeeper_set_acl";
    case ZK_CHECK:
        return "zookeeper_check";
    case ZK_MULTI:
        return "zookeeper_multi";
    case ZK_SASL:
        return "zookeeper_login";
    case ZK_CREATE_SESSION:
        return "zookeeper_create_session";
    case ZK_CLOSE_SESSION:
        return "zookeeper_close_session";
    default:
        return "zookeeper_read";
    }
}

// The audit line of a quota command shows the subtree's path, so the operation's name must say
// "quota".
static const char *name_of_change(const struct zk_written *written)
{
    if (!written->of_quota)
        return name_of(written->type);
    return written->type == ZK_DELETE ? "zookeeper_delete_quota" : "zookeeper_set_quota";
}

static bool is_refusal(enum error error)
{
    return error == ERROR_NO_AUTH || error == ERROR_UNAUTHENTICATED ||
           error == ERROR_SESSION_DENIED;
}

static void note(const struct zk_client *client, struct audit_entry *entry)
{
    entry->principal = &client->identity.principal;
    entry->client = &client->transport.address;
    entry->session = client->session;
    entry->refused = is_refusal(entry->error);
    audit_note(&client->ports->service->frontend->audit, entry);
}

// Without an audit file only changes of access lists and quotas are logged.
static bool is_logged(const struct zk_client *client, const struct zk_written *written)
{
    return client->ports->service->frontend->audit.file != NULL || written->of_quota ||
           written->type == ZK_SET_ACL || written->type == ZK_MULTI;
}

void zk_audit_change(const struct zk_client *client, const struct zk_pending *pending)
{
    bool known = pending->outcome == ERROR_OK;
    struct audit_entry entry = {.operation = name_of_change(&pending->written),
                                .command = pending->submission.command,
                                .error =
                                    known ? (enum error)pending->result.error : pending->outcome,
                                .zxid = known ? pending->result.zxid : 0};

    if (entry.command != NULL && (is_refusal(entry.error) || is_logged(client, &pending->written)))
        note(client, &entry);
}

void zk_audit_refusal(const struct zk_client *client, const struct zk_call *call)
{
    struct audit_entry entry = {.operation = name_of(call->type),
                                .path = (const char *)call->path.data,
                                .path_length = call->path.length,
                                .error =
                                    call->type == ZK_SASL ? ERROR_UNAUTHENTICATED : ERROR_NO_AUTH};

    note(client, &entry);
}
