// SPDX-License-Identifier: Apache-2.0
// Prints the limits that apply when commands are decoded and executed. They must be the same in
// every release, because an older node stops at a command that exceeds its own limits, or computes
// a different result.
#include <inttypes.h>
#include <stdio.h>

#include "storage/state/access.h"
#include "storage/command/grants.h"
#include "storage/command/sum.h"
#include "storage/state/former_lists.h"
#include "storage/state/gaps.h"
#include "storage/state/history.h"
#include "storage/state/past.h"
#include "storage/state/members.h"
#include "storage/state/names.h"
#include "storage/command/path.h"
#include "storage/state/lock_entries.h"
#include "storage/state/quota.h"
#include "storage/state/session.h"

#define LIMITS(X)                                                                                  \
    X(COMMAND_OPS_MAX)                                                                             \
    X(COMMAND_BYTES_MAX)                                                                           \
    X(COMMAND_KEY_MAX)                                                                             \
    X(COMMAND_MATCH_MAX)                                                                           \
    X(COMMAND_FENCE_MAX)                                                                           \
    X(WORK_VALUE_BYTES)                                                                            \
    X(DATA_MAX)                                                                                    \
    X(TTL_MAX_MS)                                                                                  \
    X(ZNODE_NAME_MAX)                                                                              \
    X(ZNODE_PATH_MAX)                                                                              \
    X(MEMBER_ADDRESS_MAX)                                                                          \
    X(MEMBER_INVITATIONS_MAX)                                                                      \
    X(MEMBER_INVITATION_MS)                                                                        \
    X(ACL_BYTES_MAX)                                                                               \
    X(ACL_ID_MAX)                                                                                  \
    X(DIGESTS_BYTES_MAX)                                                                           \
    X(SESSION_NAME_MAX)                                                                            \
    X(SESSION_ADDRESS_MAX)                                                                         \
    X(SESSION_TIMEOUT_MIN_MS)                                                                      \
    X(SESSION_TIMEOUT_MAX_MS)                                                                      \
    X(SESSIONS_MAX)                                                                                \
    X(USERS_MAX)                                                                                   \
    X(USER_TOKENS_MAX)                                                                             \
    X(USER_NAME_MAX)                                                                               \
    X(USER_SUBJECT_MAX)                                                                            \
    X(TOKEN_LABEL_MAX)                                                                             \
    X(GRANTS_MAX)                                                                                  \
    X(GRANTS_BYTES_MAX)                                                                            \
    X(QUOTA_PATH_MAX)                                                                              \
    X(QUOTAS_MAX)                                                                                  \
    X(QUOTA_STEP_NODES)                                                                            \
    X(HISTORY_ZXIDS_MAX)                                                                           \
    X(HISTORY_BYTES_MAX)                                                                           \
    X(HISTORY_DATA_MAX)                                                                            \
    X(PASTS_MAX)                                                                                   \
    X(PAST_CHANGES_MAX)                                                                            \
    X(PAST_BYTES_MAX)                                                                              \
    X(PAXOS_VOTERS_MAX)                                                                            \
    X(PAXOS_NODES_MAX)                                                                             \
    X(PAXOS_VALUE_MAX)                                                                             \
    X(ZNODE_LONG_NAME_MAX)                                                                         \
    X(NAME_PIECE_BYTES)                                                                            \
    X(PAST_DEFAULT_FACTOR)                                                                         \
    X(LOCK_ENTRY_NUMBER_MAX)                                                                       \
    X(MEMBER_NUMBER_MAX)                                                                           \
    X(LOGINS_MAX)                                                                                  \
    X(LOGIN_MAX)                                                                                   \
    X(SUM_PADDING_MAX)                                                                             \
    X(GAPS_MAX)                                                                                    \
    X(GAP_PATH_MAX)                                                                                \
    X(LIST_LOG_BYTES_MAX)                                                                          \
    X(PAST_MEASURED_MAX)                                                                           \
    X(CHANGE_NAME_MAX)

// Returns the last operation that a format has.
static int last_operation(uint32_t format)
{
    uint8_t type = OP_LAST;

    while (op_entry(type)->since > format)
        type--;
    return type;
}

int main(void)
{
    printf("OP_LAST %d\n", last_operation(FORMAT_18));
    printf("OP_LAST_19 %d\n", last_operation(FORMAT_19));
    printf("OP_LAST_20 %d\n", last_operation(FORMAT_20));
    printf("OP_LAST_21 %d\n", last_operation(FORMAT_21));
    for (int type = 1; type <= OP_LAST; type++) {
        const struct op_entry *entry = op_entry((uint8_t)type);
        printf("OP_%d_SINCE %d\n", type, entry->since);
        if (entry->multi_since != OP_ALONE)
            printf("OP_%d_MULTI_SINCE %d\n", type, entry->multi_since);
    }
    printf("FIRST_BOOT_STEP %" PRIu64 "\n", members_first_boot(1));
#define PRINT(name) printf("%s %" PRId64 "\n", #name, (int64_t)(name));
    LIMITS(PRINT)
#undef PRINT
    // The first release's limits.txt has these under their names in that release.
#define PRINT(name) printf("PLACE_%s %d\n", #name, LOCK_ENTRY_##name)
    PRINT(VALUE_MAX);
    PRINT(SLOTS_MAX);
    PRINT(NAME_MAX);
    PRINT(WAITING_MS);
    PRINT(FOREIGN_MAX);
#undef PRINT
    return 0;
}
