// SPDX-License-Identifier: Apache-2.0
// Asks the node at an address for its standing, without becoming its peer.
//
// A question is a hello without a number, a cluster or an address, so no node can join with it. The
// answer is the sentence of a refusal. It is sent only to a node that has passed the checks of
// certificate and secret.
#pragma once

#include "paxos/net/table.h"

bool question_is(const struct hello *hello);
// Writes this node's answer.
void question_answer(struct peers *peers, char sentence[SENTENCE_MAX]);
