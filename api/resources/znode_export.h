// SPDX-License-Identifier: Apache-2.0
// A subtree as JSON lines, one znode each, with values: the form in which znodes leave a cluster and come
// into another one.
#pragma once

#include "api/request.h"

// Whether view=tree&detail=data is asked for as lines.
bool znode_export_wanted(const struct request *request);
// Answers with a stream that ends behind the last znode. A stream that cannot go on breaks off, so that
// what is there is never taken for the whole. A read_answer.
void znode_export(struct request *request, struct view *view);
// /zookeeper is in every cluster and read-only: it is left out, unless it is asked for. node->name is the path.
bool znode_is_exported(const struct request *request, const struct znode *node);
