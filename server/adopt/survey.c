// SPDX-License-Identifier: Apache-2.0
// ZooKeeper's digest is the sum of one CRC-32 for each znode that is not below /zookeeper. It is
// computed here from the stored rows, so it also proves that they are right.
#include "server/adopt/survey.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "api/http/percent.h"
#include "base/memory.h"
#include "storage/state/acl.h"
#include "storage/state/path.h"

enum { FAULTS_SHOWN = 10, PATH_SHOWN = 80, QUOTAS_SHOWN_BYTES = 1 << 20 };

struct pass {
    struct survey *survey;
    struct view *other; // for the znode of a note
    struct buffer fields;
    enum error error;
};

static struct jute_bytes path_of(const struct znode *node)
{
    return (struct jute_bytes){(const uint8_t *)node->name, node->name_length, false};
}

static struct jute_bytes value_of(const struct znode *node)
{
    return (struct jute_bytes){node->data, node->stat.data_length, false};
}

static bool begins_with(struct jute_bytes text, const char *start)
{
    return text.length >= strlen(start) && memcmp(text.data, start, strlen(start)) == 0;
}

// ---- The digest --------------------------------------------------------------------------------

// Adds the znode `times` times.
static void sum(struct pass *pass, struct checksums start, const struct znode *node, int times)
{
    struct buffer *fields = &pass->fields;
    const struct stat_fields *stat = &node->stat;
    uint64_t crc = 0;

    buffer_clear(fields);
    jute_put_long(fields, (int64_t)stat->czxid);
    jute_put_long(fields, (int64_t)stat->mzxid);
    jute_put_long(fields, (int64_t)stat->pzxid);
    jute_put_long(fields, (int64_t)stat->ctime);
    jute_put_long(fields, (int64_t)stat->mtime);
    jute_put_int(fields, stat->version);
    jute_put_int(fields, node->next_sequence);
    jute_put_int(fields, stat->aversion);
    jute_put_long(fields, (int64_t)draft_owner(node));
    for (size_t i = 0; i < CHARSETS; i++) {
        if (i == 0 || start.in[i] != start.in[i - 1])
            crc = crc32_z(start.in[i], fields->data, fields->length);
        pass->survey->digests[i] += crc * (uint64_t)times;
    }
}

// The row of an odd znode has stand-ins, and was summed with them.
static void correct_sum(struct pass *pass, const struct note *note, struct jute_bytes path,
                        struct znode node)
{
    struct checksums start = note->checksums;

    if ((note->oddities & ODD_NAME) == 0) {
        pass->error = view_get(pass->other, (const char *)path.data, path.length, true, &node);
        if (pass->error != ERROR_OK)
            return;
        struct checksums stored = draft_checksums(path, value_of(&node));
        sum(pass, stored, &node, -1);
        start = (note->oddities & ODD_VALUE) != 0 ? start : stored;
    }
    if ((note->oddities & ODD_COUNTER) != 0)
        node.next_sequence += INT32_MIN;
    sum(pass, start, &node, 1);
}

bool survey_agrees(const struct survey *survey, uint64_t digest)
{
    for (size_t i = 0; i < CHARSETS; i++) {
        if (survey->digests[i] == digest)
            return true;
    }
    return false;
}

// ---- What cannot be kept -----------------------------------------------------------------------

static void describe_name(struct buffer *into, const char *path, size_t length)
{
    size_t parent = path_parent_length(path, length), name = length - parent - (parent > 1);
    const char *reason = "it is longer than 65535 bytes"; // and was cut off in its note

    path_validate(path, length, FORMAT_NEWEST, &reason);
    if (name > ZNODE_LONG_NAME_MAX && length < ZNODE_PATH_MAX)
        buffer_printf(into, "the name has %zu bytes", name);
    else
        buffer_printf(into, "the path: %s", reason);
}

static void describe(struct buffer *into, const struct note *note, struct jute_bytes path)
{
    size_t shown = path.length < PATH_SHOWN ? path.length : PATH_SHOWN;

    while (shown < path.length && (path.data[shown] & 0xc0) == 0x80) // not inside of a character
        shown--;
    buffer_text(into, "\n  ");
    for (size_t i = 0; i < shown; i++)
        buffer_u8(into, path.data[i] < ' ' || path.data[i] == 0x7f ? '?' : path.data[i]);
    buffer_text(into, shown < path.length ? "... (" : " (");
    if ((note->oddities & ODD_NAME) != 0)
        describe_name(into, (const char *)path.data, path.length);
    else if ((note->oddities & ODD_VALUE) != 0)
        buffer_printf(into, "the value has %" PRIu32 " bytes", note->value_length);
    else if ((note->oddities & ODD_LIST) != 0)
        buffer_printf(into, "the access list: %s", note->list_fault);
    else
        buffer_text(into, "the counter for sequential names has wrapped below 0");
    buffer_u8(into, ')');
}

static void take_note(struct pass *pass, const struct note *note, struct jute_bytes path,
                      const struct znode *node)
{
    struct survey *survey = pass->survey;

    if (begins_with(path, "/zookeeper/"))
        return;
    correct_sum(pass, note, path, *node);
    if (++survey->odd <= FAULTS_SHOWN)
        describe(&survey->faults, note, path);
    else if (survey->odd == FAULTS_SHOWN + 1)
        buffer_text(&survey->faults, "\n  ...");
}

// ---- /zookeeper --------------------------------------------------------------------------------

// Lines such as "server.1=a:2888:3888:participant;0.0.0.0:2181".
static void take_config(struct survey *survey, char *text)
{
    char *rest;

    for (char *line = strtok_r(text, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        survey->has_groups |= strncmp(line, "group.", 6) == 0;
        if (strncmp(line, "server.", 7) == 0 && strstr(line, ":participant") != NULL &&
            survey->voter_count < SURVEY_VOTERS_MAX)
            survey->voters[survey->voter_count++] = strtoll(line + 7, NULL, 10);
    }
}

// From a text such as "count=5,bytes=-1=;byteHardLimit=-1;countHardLimit=9". Negative: there is none.
static int64_t limit_in(const char *text, const char *hard, const char *soft)
{
    const char *at = strstr(text, hard);
    int64_t limit = at != NULL ? strtoll(at + strlen(hard), NULL, 10) : -1;

    at = strstr(text, soft);
    return limit < 0 && at != NULL ? strtoll(at + strlen(soft), NULL, 10) : limit;
}

static void take_quota(struct buffer *into, const char *path, size_t length, const char *text)
{
    int64_t nodes = limit_in(text, "countHardLimit=", "count=");
    int64_t bytes = limit_in(text, "byteHardLimit=", "bytes=");

    if ((nodes < 0 && bytes < 0) || into->length > QUOTAS_SHOWN_BYTES)
        return;
    buffer_text(into, "  curlew api PUT /v1/quotas");
    percent_encode_path(path, length, into);
    buffer_text(into, " '{");
    if (nodes >= 0)
        buffer_printf(into, "\"max_nodes\":%" PRId64 "%s", nodes, bytes >= 0 ? "," : "");
    if (bytes >= 0)
        buffer_printf(into, "\"max_bytes\":%" PRId64, bytes);
    buffer_text(into, "}'\n");
}

static void take_reserved(struct survey *survey, const struct znode *node)
{
    static const char config[] = "/zookeeper/config", quotas[] = "/zookeeper/quota/",
                      limits[] = "/zookeeper_limits";
    char *text = memory_format("%.*s", (int)node->stat.data_length,
                               node->data != NULL ? (const char *)node->data : "");
    size_t start = strlen(quotas) - 1, end = path_parent_length(node->name, node->name_length);

    if (node->name_length == strlen(config) && begins_with(path_of(node), config))
        take_config(survey, text);
    else if (begins_with(path_of(node), quotas) && end > start &&
             node->name_length - end == strlen(limits) &&
             memcmp(node->name + end, limits, strlen(limits)) == 0)
        take_quota(&survey->quotas, node->name + start, end - start, text);
    free(text);
}

// ---- The pass ----------------------------------------------------------------------------------

static bool names_users(struct acl acl)
{
    struct acl_entry entry;

    while (acl_next(&acl, &entry)) {
        if (entry.scheme == SCHEME_SASL || entry.scheme == SCHEME_X509)
            return true;
    }
    return false;
}

static void take_znode(struct pass *pass, const struct znode *node)
{
    struct survey *survey = pass->survey;

    sum(pass, draft_checksums(path_of(node), value_of(node)), node, 1);
    survey->znodes += !path_is_special(node->name, node->name_length);
    survey->long_names += node->name_length > ZNODE_NAME_MAX &&
                          memchr(node->name + node->name_length - ZNODE_NAME_MAX - 1, '/',
                                 ZNODE_NAME_MAX + 1) == NULL;
    survey->sasl_lists += names_users(node->acl);
    if (node->stat.data_length > survey->largest_value)
        survey->largest_value = node->stat.data_length;
}

static bool visit(void *context, const struct znode *node)
{
    struct pass *pass = context;
    struct jute_bytes path;
    struct note note;

    if (draft_note(node, &note, &path))
        take_note(pass, &note, path, node);
    else if (begins_with(path_of(node), "/zookeeper/"))
        take_reserved(pass->survey, node);
    else if (!begins_with(path_of(node), DRAFT_NOTES))
        take_znode(pass, node);
    return pass->error == ERROR_OK;
}

enum error survey_run(struct state *state, struct survey *survey)
{
    struct pass pass = {.survey = survey};
    struct view *view;
    bool more;

    *survey = (struct survey){0};
    enum error error = view_open(state, &view);
    if (error != ERROR_OK)
        return error;
    error = view_open(state, &pass.other);
    if (error == ERROR_OK) {
        view_read_all(view);
        view_read_all(pass.other);
        error = view_tree(view, "/", 1, NULL, 0, UINT32_MAX, true, visit, &pass, &more);
        view_close(pass.other);
    }
    view_close(view);
    buffer_deinit(&pass.fields);
    buffer_u8(&survey->faults, 0);
    buffer_u8(&survey->quotas, 0);
    return error != ERROR_OK ? error : pass.error;
}

void survey_deinit(struct survey *survey)
{
    buffer_deinit(&survey->faults);
    buffer_deinit(&survey->quotas);
}
