// SPDX-License-Identifier: Apache-2.0
// A stream that copies a reading (shared_reading.h) acts as if it had used the other stream's view.
// So that view must still be the newest, and must not have changed the stream's user. A reading
// that has met an access list is not shared. All others depend only on the grants.
#include <string.h>

#include "api/watching/shared_reading.h"
#include "api/watching/watch.h"

// Returns whether the stream only has to follow one range of whole transactions.
static bool is_simple(const struct watch *watch)
{
    return watch->request->shared_reading != NULL && watch->phase == WATCH_FOLLOW &&
           !watch->behind && watch->written == 0 && watch->sample.most == 0 &&
           watch->last != UINT64_MAX;
}

static uint64_t lists_checked(const struct watch *watch)
{
    return watch->position > watch->checked ? watch->position : watch->checked;
}

void watch_mark(struct watch *watch)
{
    watch->mark = (struct watch_mark){.is_simple = is_simple(watch),
                                      .position = watch->position,
                                      .checked = lists_checked(watch),
                                      .events = watch->events,
                                      .length = watch->writer.into->length};
}

static uint8_t *put(uint8_t *at, const struct buffer *from, size_t start)
{
    return from->length > start ? mempcpy(at, from->data + start, from->length - start) : at;
}

void watch_share(const struct watch *watch, struct view *view)
{
    const struct principal *principal = &watch->request->auth.principal;
    const struct state_position *position = view_position(view);
    struct shared_reading *shared = watch->request->shared_reading;
    const struct watch_mark *mark = &watch->mark;
    size_t text_length = watch->writer.into->length - mark->length;

    if (!mark->is_simple || !is_simple(watch) || watch->position != watch->last ||
        watch->unlogged == position->zxid || view_has_met_list(view) ||
        watch->names.length + principal->grants.length + text_length > sizeof shared->bytes)
        return;
    shared->from = mark->position;
    shared->last = watch->last;
    shared->checked = mark->checked;
    shared->zxid = position->zxid;
    shared->access_zxid = position->access_zxid;
    shared->events = watch->events - mark->events;
    shared->kind = principal->requester.kind;
    shared->recursive = watch->filter.recursive;
    shared->with_data = watch->with_data;
    shared->lines = watch->writer.lines;
    shared->ascii = watch->writer.ascii;
    shared->names_length = watch->names.length;
    shared->grants_length = principal->grants.length;
    shared->text_length = text_length;
    put(put(put(shared->bytes, &watch->names, 0), &principal->grants, 0), watch->writer.into,
        mark->length);
}

static bool equals(const struct buffer *buffer, const uint8_t *bytes, size_t length)
{
    return buffer->length == length && (length == 0 || memcmp(buffer->data, bytes, length) == 0);
}

static bool is_for(const struct shared_reading *shared, const struct watch *watch)
{
    const struct principal *principal = &watch->request->auth.principal;

    return shared->kind == principal->requester.kind &&
           shared->recursive == watch->filter.recursive && shared->with_data == watch->with_data &&
           shared->lines == watch->writer.lines && shared->ascii == watch->writer.ascii &&
           equals(&watch->names, shared->bytes, shared->names_length) &&
           equals(&principal->grants, shared->bytes + shared->names_length, shared->grants_length);
}

static bool is_next(const struct shared_reading *shared, const struct watch *watch)
{
    return shared->from == watch->position && shared->last == watch->last &&
           shared->checked <= lists_checked(watch) && lists_checked(watch) <= shared->zxid &&
           hub_newest(watch->service->frontend->hub) <= shared->zxid;
}

bool watch_copy_shared(struct watch *watch)
{
    const struct shared_reading *shared = watch->request->shared_reading;
    const struct service *service = watch->service;
    struct buffer *into = watch->writer.into;

    if (!is_simple(watch) || !is_next(shared, watch) || !is_for(shared, watch) ||
        !auth_is_current(&watch->request->auth, service->access_mode, shared->access_zxid) ||
        into->length >= watch->piece_bytes ||
        !budget_has_for_readers(&service->frontend->budget, into->length + shared->text_length))
        return false;
    buffer_append(into, shared->bytes + shared->names_length + shared->grants_length,
                  shared->text_length);
    watch->position = shared->last;
    watch->checked = shared->zxid;
    counter_add(&watch->service->metrics.events, shared->events);
    return true;
}
