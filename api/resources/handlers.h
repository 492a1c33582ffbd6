// SPDX-License-Identifier: Apache-2.0
// The handlers in the route table. Each one either replies or parks the request.
#pragma once

#include "api/request.h"

void znode_get(struct request *request);
void znode_put(struct request *request);
void znode_post(struct request *request);
void znode_patch(struct request *request);
void znode_delete(struct request *request);
void multi_post(struct request *request);
void acl_get(struct request *request);
void acl_put(struct request *request);
void watch_get(struct request *request);
void lock_get(struct request *request);
void lock_post(struct request *request);
void lock_put(struct request *request);
void lock_delete(struct request *request);
void locks_get(struct request *request);
void groups_get(struct request *request);
void group_get(struct request *request);
void history_get(struct request *request);
void quotas_get(struct request *request);
void quota_get(struct request *request);
void quota_put(struct request *request);
void quota_delete(struct request *request);
void history_put(struct request *request);
void history_post(struct request *request);
void history_delete(struct request *request);
void old_delete(struct request *request);
void sessions_get(struct request *request);
void sessions_post(struct request *request);
void session_get(struct request *request);
void session_put(struct request *request);
void session_delete(struct request *request);
void session_stream_get(struct request *request);
void snapshot_get(struct request *request);
void cluster_get(struct request *request);
void format_get(struct request *request);
void format_put(struct request *request);
void leader_put(struct request *request);
void members_get(struct request *request);
void members_post(struct request *request);
void member_get(struct request *request);
void member_put(struct request *request);
void member_delete(struct request *request);
void login_post(struct request *request);
void login_delete(struct request *request);
void users_get(struct request *request);
void user_get(struct request *request);
void user_put(struct request *request);
void user_delete(struct request *request);
void tokens_get(struct request *request);
void tokens_post(struct request *request);
void token_delete(struct request *request);
void whoami_get(struct request *request);
void livez_get(struct request *request);
void readyz_get(struct request *request);
void metrics_get(struct request *request);
void command_get(struct request *request);
void openapi_get(struct request *request);
void client_script_get(struct request *request);
void console_get(struct request *request);
void console_page_get(struct request *request);
void console_file_get(struct request *request);
void problem_get(struct request *request);
void root_get(struct request *request);
