// SPDX-License-Identifier: Apache-2.0
// The operations that delete znodes: DELETE, DELETE_TREE and REAP. See operations.h.
#pragma once

#include "storage/state/operations/step.h"

enum error deletion_of_znode(struct step *step);
enum error deletion_of_subtree(struct step *step);
enum error deletion_of_expired(struct step *step);
