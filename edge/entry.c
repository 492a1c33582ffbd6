// SPDX-License-Identifier: Apache-2.0
// An open node may still require a token from some clients.
#include "edge/entry.h"

bool entry_is_closed(const struct entry_policy *entry, const struct client_address *client)
{
    return entry->closed || (entry->only_near && !client_address_is_near(client));
}
