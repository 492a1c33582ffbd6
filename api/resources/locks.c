// SPDX-License-Identifier: Apache-2.0
// GET /v1/locks: all held locks, in the order of their tokens. A page also ends after a bounded
// scan, because sessions, group members and waiters lie between the holders. A small cache avoids
// reading the same queue again.
#include "api/access.h"
#include "api/reply.h"
#include "api/read.h"
#include "api/resources/handlers.h"
#include "api/resources/line.h"
#include "api/resources/session.h"
#include "base/hash.h"

enum { SCANNED_MAX = 10000, LINES_REMEMBERED = 64 };

struct known_line {
    struct hash128 path;
    struct line_count count;
    bool is_long;   // it has more than LINE_PLACES_MAX entries
    bool is_hidden; // by its access list
};

struct listing {
    struct request *request;
    struct view *view;
    struct list_page *page;
    uint32_t scanned; // queue entries read so far
    struct known_line lines[LINES_REMEMBERED];
    enum error error;
};

static enum error look_at_line(struct listing *listing, const char *path, size_t length,
                               const struct known_line **found)
{
    struct hash128 hash = hash128(path, length, 0);
    struct known_line *line = &listing->lines[hash.low % LINES_REMEMBERED];

    *found = line;
    if (hash128_equal(line->path, hash))
        return ERROR_OK;
    enum error error = line_count(listing->view, path, length, &line->count);
    line->path = hash;
    line->is_long = error == ERROR_TOO_MANY_NODES;
    line->is_hidden = error == ERROR_NO_AUTH;
    listing->scanned += line->count.places;
    if (!line->is_long)
        return line->is_hidden ? ERROR_OK : error;
    line->count.waiting = LINE_PLACES_MAX;
    return ERROR_OK;
}

static bool is_held(struct listing *listing, const struct place_info *place,
                    const struct place_name *own, const struct known_line *line)
{
    struct place_ahead ahead;

    if (line->is_hidden)
        return false;
    // Two entries can share the highest number.
    if (!line->is_long && own->number != PLACE_NUMBER_MAX)
        return own->number <= line->count.last;
    listing->error = view_place_ahead(listing->view, place->path, place->path_length,
                                      own->sort == PLACE_SLOT ? own->slots : 1, &ahead);
    return listing->error == ERROR_OK && place_holds(own, &ahead);
}

static void write_one(struct json_writer *json, const struct place_info *place, uint32_t waiting)
{
    json_open(json, '{');
    json_member_text(json, "path", place->path,
                     path_parent_length(place->path, place->path_length));
    json_member_number(json, "token", place->node.stat.czxid);
    json_member_text(json, "value", place->node.data, place->node.stat.data_length);
    json_member_number(json, "ctime", place->node.stat.ctime);
    json_member_number(json, "waiting", waiting);
    json_close(json, '}');
}

static bool write_held(void *context, const struct place_info *place)
{
    struct listing *listing = context;
    size_t length = path_parent_length(place->path, place->path_length);
    const struct known_line *line;
    struct place_name own;

    if (!place_name_read(place->path + length + 1, place->path_length - length - 1, &own) ||
        own.sort == PLACE_MEMBER)
        return true;
    if (place->node.denied || access_level(listing->request, place->path, length) < LEVEL_READ ||
        access_level(listing->request, place->path, place->path_length) < LEVEL_READ)
        return true;
    if (listing->scanned >= LINE_PLACES_MAX)
        return false;
    listing->error = look_at_line(listing, place->path, length, &line);
    if (listing->error != ERROR_OK || !is_held(listing, place, &own, line))
        return listing->error == ERROR_OK;
    if (listing->page->count == listing->page->most ||
        listing->request->reply.body.length >= listing->request->service->limits.page_bytes)
        return false;
    listing->page->count++;
    write_one(&listing->page->json, place, line->count.waiting);
    return true;
}

static void list(struct request *request, struct view *view)
{
    struct id_page *page = request->kept;
    struct listing listing = {
        .request = request, .view = view, .page = list_page_open(request, "locks")};

    enum error error =
        view_places(view, &page->last, SCANNED_MAX, write_held, &listing, &page->list.more);
    id_page_close(page, listing.error != ERROR_OK ? listing.error : error);
}

void locks_get(struct request *request)
{
    if (id_page_keep(request))
        read_then(request, list);
}
