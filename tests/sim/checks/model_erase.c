// SPDX-License-Identifier: Apache-2.0
// Each stored change is compared with the list of all erasures. model.c checks that no change is
// missing.
#include "tests/sim/checks/model_erase.h"

#include <inttypes.h>
#include <string.h>

#include "base/assert.h"
#include "storage/command/path.h"
#include "storage/view/changes.h"
#include "storage/view/timeline.h"
#include "tests/sim/clients/tenant.h"

struct noted_erasure {
    uint64_t zxid;
    uint8_t kind; // enum erase_kind
    char path[TENANT_PATH_BYTES];
};

struct comparison {
    const struct erase_model *model;
    struct world *world;
};

void erase_model_note(struct erase_model *model, const struct op *op, uint64_t zxid)
{
    struct noted_erasure erasure = {.zxid = zxid, .kind = op->kind};

    ASSERT(op->path_length < sizeof erasure.path);
    memcpy(erasure.path, op->path, op->path_length);
    buffer_append(&model->erasures, &erasure, sizeof erasure);
}

// `had_value`: the history stored a value with this change.
static void check(const struct comparison *comparison, uint64_t zxid, const char *path,
                  size_t length, bool had_value, bool has_value)
{
    const struct buffer *erasures = &comparison->model->erasures;
    struct noted_erasure erasure;
    bool erased = false, dropped = false;

    for (size_t at = 0; at < erasures->length; at += sizeof erasure) {
        memcpy(&erasure, erasures->data + at, sizeof erasure);
        if (erasure.zxid < zxid ||
            !path_is_within(path, length, erasure.path, strlen(erasure.path)))
            continue;
        erased = true;
        dropped |= erasure.kind == ERASE_CHANGES;
    }
    if (dropped || has_value != (had_value && !erased))
        world_fail(comparison->world, SIM_CORRECTNESS, "erased",
                   "the change of %.*s at zxid %" PRIu64 " is stored %s a value", (int)length, path,
                   zxid, has_value ? "with" : "without");
}

static bool check_change(void *context, const struct change *change)
{
    const struct comparison *comparison = context;
    bool had_value = change->kind != CHANGE_DELETED && change->stat.data_length > 0 &&
                     change->stat.data_length <= comparison->world->swarm.history_data;

    check(comparison, change->zxid, change->path, change->path_length, had_value,
          change->data != NULL);
    return true;
}

static bool check_past_change(void *context, const struct history_change *change)
{
    bool had_value = change->kind != CHANGE_CREATED && change->node.stat.data_length > 0;

    check(context, change->zxid, change->path, change->path_length, had_value,
          had_value && change->has_value);
    return true;
}

void erase_model_compare(struct erase_model *model, struct world *world, struct view *view)
{
    struct comparison comparison = {.model = model, .world = world};
    struct timeline timeline;

    if (model->compared == model->erasures.length)
        return;
    model->compared = model->erasures.length;
    ASSERT(view_changes(view, 0, check_change, &comparison) == ERROR_OK);
    ASSERT(timeline_open(&timeline, view, "/", 1,
                         TIMELINE_ORDER(HISTORY_DEFAULT, HISTORY_CHOSEN, HISTORY_BELOW)) ==
           ERROR_OK);
    for (size_t i = 0; i < timeline.count; i++)
        ASSERT(history_read(view, timeline.histories[i].id, 0, check_past_change, &comparison) ==
               ERROR_OK);
    timeline_deinit(&timeline);
}
