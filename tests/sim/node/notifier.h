// SPDX-License-Identifier: Apache-2.0
// The notifier of a simulated node, and the backend that the API needs for watches and locks. It
// runs the daemon's hub, with events in place of the hub's thread.
#pragma once

#include "tests/sim/node/node.h"

struct hub;
struct service;

void notifier_start(struct node *node);
// Stops the hub. Call it after all streams have ended and the replica is freed.
void notifier_stop(struct node *node);
// Reports to the hub that the state is visible up to its newest zxid.
void notifier_changed(struct node *node);
// Schedules a round of the hub. Call it when a stream may have begun to wait.
void notifier_wake(struct node *node);
// Returns whether the hub has pending work.
bool notifier_busy(const struct node *node);
void notifier_on_run(struct world *world, struct event *event);
struct service *notifier_service(struct node *node);
struct shared_reading *notifier_shared_reading(struct node *node);
// The callbacks of the connection of a simulated request.
extern const struct carrier notifier_carrier;
// Submits a command for a client or for the API itself, with a deadline of 2 seconds.
void notifier_submit(struct node *node, struct submission *submission);

// ---- hub_events.c: the hub's thread, one round at a time ---------------------------------------

// Runs one round. Returns the milliseconds until the next one is due if nothing changes, or -1 for
// never.
int hub_round(struct hub *hub);
