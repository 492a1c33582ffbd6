// SPDX-License-Identifier: Apache-2.0
// An open node may still require a token from some clients.
#include "edge/access/access_mode.h"

bool access_mode_is_closed(const struct access_mode *access_mode,
                           const struct client_address *client)
{
    return access_mode->closed || (access_mode->only_near && !client_address_is_near(client));
}
