// SPDX-License-Identifier: Apache-2.0
// Reads quotas.
#include "storage/view/quota.h"

#include "storage/state/quota_rows.h"
#include "storage/view/view_internal.h"

enum error view_quota(struct view *view, const char *path, size_t length, struct quota *quota)
{
    return quota_find(&view->transaction, path, length, quota, NULL);
}

enum error view_quotas(struct view *view, const char *after, size_t after_length, quota_visit visit,
                       void *context)
{
    uint8_t bytes[TABLE_KEY_MAX];
    struct bytes key = quota_key(bytes, after, after_length);
    struct quota quota;
    struct row row;

    bytes[key.length++] = 0;
    if (view->position.quota_count == 0)
        return ERROR_OK;
    enum error error = table_seek(&view->transaction, TABLE_ACCESS, key, &row);
    while (error == ERROR_OK && quota_row_is(row.key)) {
        error = quota_decode(&row, &quota, NULL);
        if (error != ERROR_OK || !visit(context, &quota))
            return error;
        error = table_next(&view->transaction, TABLE_ACCESS, &row);
    }
    return error == ERROR_MISSING ? ERROR_OK : error;
}
