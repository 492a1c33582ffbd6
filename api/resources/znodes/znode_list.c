// SPDX-License-Identifier: Apache-2.0
// A page ends after ?limit items, after the item that makes it larger than page_bytes, or when
// ?match or ?contains has reached its limit on work. The names and the details of children are two
// JSON arrays, so the details are collected in a separate buffer.
#include "api/resources/znodes/znode_list.h"

#include <string.h>

#include "api/access/access.h"
#include "api/access/visible.h"
#include "api/long_read.h"
#include "api/reply.h"
#include "api/resources/znodes/glob.h"
#include "api/resources/list_page.h"
#include "api/resources/znodes/znode_export.h"
#include "api/resources/znodes/znode_search.h"
#include "api/watching/poll.h"
#include "storage/command/path.h"

enum {
    EFFORT_MAX = 1 << 19,      // steps per page before matching stops; a few milliseconds
    VALUE_BYTES_PER_STEP = 32, // reading this many bytes of a value counts as one step
    NO_BYTE_OF_A_NAME = 0xff,
    CURSOR_WHOLE_BYTES = 4096, // a longer name or path may not fit into a URL as a cursor
};

struct page {
    struct request *request;
    struct json_writer names; // children: the names; tree: unused
    struct json_writer nodes; // the objects of `nodes`
    struct buffer details;    // children: the buffer that `nodes` writes to
    struct list_page list;    // its `last` may also be a name that did not match
    struct buffer path;       // of the current item
    struct glob glob;         // ?match; the pattern is empty if there is none
    struct search *search;    // ?contains, or NULL; valid only during the walk
    bool past;                // children: no later name can match
    bool children;
    bool with_nodes;
    bool with_data;
};

static enum error page_begin(struct page *page, struct request *request, struct problem *problem)
{
    const struct query *query = &request->query;

    page->request = request;
    page->children = query->value[QUERY_VIEW] == VIEW_CHILDREN;
    page->with_nodes = !page->children || query->value[QUERY_DETAIL] != DETAIL_NONE;
    page->with_data = query->value[QUERY_DETAIL] == DETAIL_DATA;
    if (query_has(query, QUERY_MATCH))
        page->glob = (struct glob){.pattern = (const char *)query->match.data,
                                   .length = query->match.length - 1};
    return list_page_parse(request, &page->list, problem);
}

static void page_deinit(void *kept)
{
    struct page *page = kept;

    buffer_deinit(&page->details);
    list_page_deinit(&page->list);
    buffer_deinit(&page->path);
}

// Puts the znode's full path into page->path. For a child, `node` has only the name.
static void find_path(struct page *page, const struct znode *node)
{
    const struct request *request = page->request;
    struct buffer *path = &page->path;

    buffer_clear(path);
    if (page->children) {
        if (request->path_length > 1)
            buffer_append(path, request->path.data, request->path_length);
        buffer_text(path, "/");
    }
    buffer_append(path, node->name, node->name_length);
}

static bool page_full(const struct page *page)
{
    const struct request *request = page->request;
    size_t bytes = request->reply.body.length + page->details.length;

    return page->list.count == page->list.most ||
           (page->list.count > 0 && bytes >= request->service->limits.page_bytes);
}

static void note_last(struct page *page, const struct znode *node)
{
    buffer_clear(&page->list.last);
    buffer_append(&page->list.last, node->name, node->name_length);
}

static bool matches(struct page *page, const struct znode *node)
{
    const char *slash = page->children ? NULL : memrchr(node->name, '/', node->name_length);
    const char *name = slash != NULL ? slash + 1 : node->name;
    size_t length = node->name_length - (size_t)(name - node->name);
    size_t prefix = glob_prefix(&page->glob);

    size_t both = length < prefix ? length : prefix;

    page->past = page->children && memcmp(name, page->glob.pattern, both) > 0;
    if (page->with_data)
        page->glob.effort += node->stat.data_length / VALUE_BYTES_PER_STEP;
    return glob_matches(&page->glob, name, length);
}

static void write_node(struct page *page, const struct znode *node, bool denied)
{
    enum encoding_kind encoding = (enum encoding_kind)page->request->query.value[QUERY_ENCODING];

    find_path(page, node);
    if (denied) {
        reply_write_denied(&page->nodes, (const char *)page->path.data, page->path.length);
        return;
    }
    json_open(&page->nodes, '{');
    if (!page->children && page->with_data) {
        reply_write_export_members(&page->nodes, node, encoding);
    } else {
        json_member_text(&page->nodes, "path", page->path.data, page->path.length);
        if (page->with_data)
            reply_write_data(&page->nodes, node, encoding);
        reply_write_stat(&page->nodes, &node->stat);
    }
    if (page->search != NULL)
        search_write_members(page->search, &page->nodes, node);
    json_close(&page->nodes, '}');
}

// Ends the page before `next`, and returns false. If the cursor's name or path (list.last) is very
// long, it may be replaced by a shorter text that still sorts between it and `next`.
static bool end_before(struct page *page, const struct znode *next)
{
    struct buffer *last = &page->list.last;
    size_t same = 0;

    if (last->length <= CURSOR_WHOLE_BYTES)
        return false;
    while (same < last->length && same < next->name_length &&
           last->data[same] == (uint8_t)next->name[same])
        same++;
    if (last->length - same > ZNODE_NAME_MAX &&
        memchr(last->data + same, '/', ZNODE_NAME_MAX + 1) == NULL) {
        last->length = same + 1;
        buffer_u8(last, NO_BYTE_OF_A_NAME);
    }
    return false;
}

// One long name can use up the whole effort of a page. The page must still advance past that name.
static bool effort_spent(const struct page *page)
{
    return page->glob.effort > EFFORT_MAX && page->list.last.length > 0;
}

// Adds the znode, or ends the page if it is full. A full page thus has "next" only if more znodes
// follow.
static bool take(struct page *page, const struct znode *node, bool denied)
{
    if (page_full(page))
        return end_before(page, node);
    if (page->children)
        json_put_text(&page->names, node->name, node->name_length);
    if (page->with_nodes)
        write_node(page, node, denied);
    note_last(page, node);
    page->list.count++;
    return true;
}

// Skips a znode that does not match. In a tree, a denied one may hide some that do.
static bool pass_over(struct page *page, const struct znode *node, bool denied)
{
    if (denied && !page->children)
        denied_add(&page->list.denied, node->name, node->name_length);
    note_last(page, node);
    return true;
}

static bool visit(void *context, const struct znode *node, bool denied)
{
    struct page *page = context;
    const struct request *request = page->request;

    if (node->name_length > ZNODE_NAME_MAX && effort_spent(page))
        return end_before(page, node);
    if (page->glob.length > 0 && !matches(page, node)) {
        if (page->past || effort_spent(page))
            return end_before(page, node);
        return pass_over(page, node, denied);
    }
    if (!page->children && page->with_data &&
        !znode_is_exported(request_path(request), request->path_length, node))
        return true;
    return take(page, node, denied);
}

// A search covers the same znodes as an export. As in every listing, the cursor can name a denied
// znode.
static bool visit_searching(void *context, const struct znode *node, bool denied)
{
    struct page *page = context;
    const struct request *request = page->request;

    if (!znode_is_exported(request_path(request), request->path_length, node))
        return true;
    if (effort_spent(page) || !search_admits(page->search, node, denied))
        return end_before(page, node);
    if (!denied && (page->glob.length == 0 || matches(page, node)) &&
        search_matches(page->search, node))
        return take(page, node, false);
    return pass_over(page, node, denied);
}

static bool visit_child(void *context, const struct znode *node)
{
    struct page *page = context;

    if (!page->with_nodes)
        return visit(page, node, false);
    find_path(page, node);
    enum level level =
        access_level(page->request, (const char *)page->path.data, page->path.length);
    return visit(page, node, node->denied || level < LEVEL_READ);
}

static struct json_writer begin_document(struct page *page)
{
    struct request *request = page->request;
    struct json_writer json = reply_json(request, 200);

    json_open(&json, '{');
    json_member_text(&json, "path", request_path(request), request->path_length);
    json_key(&json, page->children ? "children" : "nodes");
    json_open(&json, '[');
    page->names = (struct json_writer){.into = json.into};
    page->nodes = (struct json_writer){.into = page->children ? &page->details : json.into};
    return json;
}

static void end_document(struct page *page, struct json_writer *json,
                         const struct stat_fields *stat)
{
    json_close(json, ']');
    if (page->children && page->with_nodes) {
        json_key(json, "nodes");
        json_open(json, '[');
        buffer_append(json->into, page->details.data, page->details.length);
        json_close(json, ']');
    }
    if (page->children)
        reply_write_stat(json, stat);
    list_page_write_next(&page->list, json);
    json_close(json, '}');
    json_end(json);
}

// Names that start with the pattern's prefix are contiguous, so the first page starts directly
// before them: after all names whose byte at the end of the prefix is smaller.
static void seek_prefix(const struct page *page, struct buffer *after)
{
    size_t length = glob_prefix(&page->glob);

    if (length == 0 || after->length > 0)
        return;
    buffer_append(after, page->glob.pattern, length);
    after->data[length - 1]--;
    buffer_u8(after, NO_BYTE_OF_A_NAME);
}

static enum error walk_children(struct page *page, struct view *view, struct znode *parent)
{
    const struct request *request = page->request;
    struct buffer *after = &page->list.after;

    seek_prefix(page, after);
    enum error error =
        view_children(view, request_path(request), request->path_length,
                      after->length > 0 ? (const char *)after->data : NULL, after->length,
                      page->with_data, visit_child, page, parent, &page->list.more);
    page->list.more = page->list.more && !page->past;
    return error;
}

// A user who may not read the top znode is refused, as for a GET of that znode.
static enum error walk_tree(struct page *page, struct view *view, struct znode *top)
{
    const struct request *request = page->request;
    const struct query *query = &request->query;
    const struct visible_tree tree = {
        .principal = &request->auth.principal,
        .top = request_path(request),
        .top_length = request->path_length,
        .depth = query_has(query, QUERY_DEPTH) ? (uint32_t)query->value[QUERY_DEPTH] : UINT32_MAX,
        .with_data = page->with_data || page->search != NULL,
        .visit = page->search != NULL ? visit_searching : visit,
        .context = page};

    enum error error = view_get(view, tree.top, tree.top_length, false, top);
    return error != ERROR_OK ? error
                             : visible_list(&tree, view, &page->list.after, &page->list.more);
}

static enum error walk(struct page *page, struct view *view, struct znode *top)
{
    const struct query *query = &page->request->query;
    struct search search;

    if (page->children)
        return walk_children(page, view, top);
    if (query_has(query, QUERY_CONTAINS)) {
        search_begin(&search, query->contains.data, query->contains.length - 1);
        page->search = &search;
    }
    enum error error = walk_tree(page, view, top);
    page->search = NULL;
    return error;
}

static void write_page(struct page *page, struct view *view)
{
    struct request *request = page->request;
    struct problem problem = {0};
    struct znode parent;

    bool tagged = page->children && !page->with_nodes;
    struct json_writer json = begin_document(page);
    problem.error = walk(page, view, &parent);
    if (problem.error == ERROR_NO_NODE)
        problem_set(&problem, ERROR_NO_NODE, "%.400s does not exist", request_path(request));
    if (problem.error != ERROR_OK) {
        reply_problem(request, &problem);
        return;
    }
    end_document(page, &json, &parent.stat);
    if (tagged) {
        etag_children(request->reply.etag, &parent.stat);
        reply_check_unchanged(request);
    }
    if (page->children && request->method == METHOD_HEAD)
        reply_set_curlew_stat(request, &parent.stat);
}

// Leaves the page as it was, so that it can be written again.
static void work(struct request *request, struct view *view)
{
    const struct page *asked = request->kept;
    struct page page = *asked;

    page.list.after = (struct buffer){0};
    buffer_append(&page.list.after, asked->list.after.data, asked->list.after.length);
    write_page(&page, view);
    page_deinit(&page);
}

// A long poll lists only names, and needs the reply immediately.
static void answer(struct request *request, struct view *view)
{
    if (poll_wanted(request))
        work(request, view);
    else
        long_read(request, view, work, NULL);
}

void znode_list(struct request *request)
{
    struct page *page = request_keep(request, sizeof *page, page_deinit);
    struct problem problem = {0};

    if (page_begin(page, request, &problem) != ERROR_OK)
        reply_problem(request, &problem);
    else
        poll_get(request, POLL_CHILDREN, answer);
}
