// SPDX-License-Identifier: Apache-2.0
// Exports a subtree with its values as JSON lines, one per znode. This is the format for copying
// znodes from one cluster to another.
#pragma once

#include "api/request.h"

// Returns whether the request is for view=tree&detail=data and prefers JSON lines.
bool znode_export_wanted(const struct request *request);
// Replies with the export; this is a read_answer. If a streamed export cannot continue, the stream
// is cut, so that a client cannot mistake a part for the whole.
void znode_export(struct request *request, struct view *view);
// Returns false for znodes in /zookeeper, which is read-only and exists in every cluster, unless
// `top` is in it too. node->name must be the full path.
bool znode_is_exported(const char *top, size_t top_length, const struct znode *node);
