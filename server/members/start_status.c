// SPDX-License-Identifier: Apache-2.0
// During startup, only the numbers and addresses of the other nodes are known.
#include "server/members/start_status.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void start_status_init(struct start_status *start, uint16_t node, const struct peer_list *list)
{
    *start = (struct start_status){.node = node, .list = list};
    pthread_mutex_init(&start->lock, NULL);
}

void start_status_set(struct start_status *start, const char *format, ...)
{
    va_list arguments;

    pthread_mutex_lock(&start->lock);
    va_start(arguments, format);
    vsnprintf(start->reason, sizeof start->reason, format, arguments);
    va_end(arguments);
    pthread_mutex_unlock(&start->lock);
}

static void add_member(struct node_status *status, uint16_t node)
{
    struct member_status *member = &status->members[status->member_count++];

    *member = (struct member_status){
        .id = node, .disk_free_bytes = UINT64_MAX, .replaced_in_ms = UINT64_MAX};
    if (node == status->node)
        memcpy(member->reason, status->reason, sizeof member->reason);
    else
        snprintf(member->reason, sizeof member->reason,
                 "the node that replied has not heard from this member yet");
}

void start_status_fill(struct start_status *start, struct node_status *status)
{
    *status = (struct node_status){.node = start->node, .config_epoch = 1, .starting = true};
    pthread_mutex_lock(&start->lock);
    memcpy(status->reason, start->reason, sizeof start->reason);
    pthread_mutex_unlock(&start->lock);
    for (size_t i = 0; i < start->list->count; i++) {
        const struct peer_entry *entry = &start->list->entries[i];
        add_member(status, entry->node);
        peer_entry_text(entry, status->members[i].peer);
    }
    if (start->list->count == 0)
        add_member(status, start->node);
    status->voters = status->member_count;
}
