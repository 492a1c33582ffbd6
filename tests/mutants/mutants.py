# SPDX-License-Identifier: Apache-2.0
"""Deliberate bugs (mutants) that the simulator must find.

The sources are copied with each mutation compiled in next to the original code. The environment variable
CURLEW_MUTANT selects one at startup, so one binary contains them all. None of this is shipped.

  mutants.py sources              prints the sources that are mutated
  mutants.py generate SRC OUT     writes the mutated copies into OUT, with '_' for each '/' in their names
  mutants.py run SIM SEED         runs the simulator on each mutant until it finds the bug, and fails if a
                                  mutant survives its budget of seeds, counted from SEED"""
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import time

E, S = 'expression', 'statement'
TIMEOUT_S = 600 * float(os.environ.get('TESTS_SLOWNESS', 1))  # for one mutant; far more than any needs

# (name, file, kind, original text, replacement). The original must occur exactly once in the file. If the replacement
# is None, both texts come from WHOLE.
MUTANTS = [
    ('promise_before_it_is_durable', 'paxos/acceptor.c', S,
     'note->promise = promise_to(paxos, message);',
     'note->promise = promise_to(paxos, message); note->promised = false;'
     ' if (paxos->step.output->message_count < PAXOS_MESSAGES_OUT_MAX)'
     ' paxos->step.output->messages[paxos->step.output->message_count++] = note->promise;'),
    ('checkpoint_forgets_the_format', 'storage/state/state.c', S,
     'state->position = *position;',
     'state->position = *position; state->position.format = FORMAT_FIRST;'),
    ('lower_format_turns_the_rules_back', 'storage/state/execute.c', E,
     'batch_format(entry->value->data) > state->position.format', 'true'),
    ('switch_skips_spares', 'edge/upgrade.c', E, '!excused', '!excused && !member->spare'),
    ('switch_skips_silent_members', 'edge/upgrade.c', E, 'is_left_out(wish, member->id)', 'true'),
    ('switch_skips_old_members', 'edge/upgrade.c', E, 'member->release.newest < format', 'false'),
    ('hello_names_the_newest_format', 'server/replication/replica.c', S,
     'return atomic_load(&replica->format);', 'return FORMAT_NEWEST;'),
    ('new_command_passes_before_the_switch', 'server/replication/replica.c', E, 'command.format > format', 'false'),
    ('vote_before_it_is_durable', 'paxos/acceptor.c', S,
     'append_from(paxos, message, same);\n        paxos__note(paxos)->accepted = true;',
     'append_from(paxos, message, same); struct paxos_message *vote ='
     ' paxos__message(paxos, message->from, MESSAGE_ACCEPTED, message->ballot);'
     ' if (vote != NULL) { vote->last = paxos->log.last; vote->hash = paxos->log.last_hash; }'),
    ('own_vote_before_it_is_durable', 'paxos/replication.c', E,
     'ballot_equal(paxos->durable.log_ballot, paxos->own) ? paxos->durable.last : 0', 'paxos->log.last'),
    ('quorum_too_small', 'paxos/epochs.c', E, 'members->count / 2 + 1u', '(members->count + 1u) / 2'),
    ('vote_of_another_ballot_counts', 'paxos/replication.c', E, '', None),
    ('best_log_by_length_alone', 'paxos/proposer.c', E, 'ballot_compare(peer->log_ballot, log_ballot)', '0'),
    ('own_log_is_always_best', 'paxos/proposer.c', E, 'best_promise(paxos)', '(const struct peer *)NULL'),
    ('promise_to_a_lower_ballot', 'paxos/acceptor.c', S, '', None),
    ('sync_of_a_lower_ballot', 'paxos/acceptor.c', S, '', None),
    ('accept_of_a_ballot_that_is_not_the_logs', 'paxos/acceptor.c', S,
     'paxos__request_prepare(paxos, message->from);\n        return;\n    }\n    yield_to',
     None),
    ('durability_by_slot', 'paxos/paxos.c', S, 'if (note->last > slot)\n            note->last = slot;', '(void)note;'),
    ('executes_what_is_not_durable', 'paxos/paxos.c', E,
     'paxos->decided < paxos->durable.last ? paxos->decided : paxos->durable.last', 'paxos->decided'),
    ('decided_of_a_log_that_is_not_ours', 'paxos/election.c', S,
     'paxos__request_prepare(paxos, message->from);\n        return;',
     'paxos__request_prepare(paxos, message->from);'),
    ('learn_raises_the_logs_ballot', 'paxos/acceptor.c', S, 'learn->ballot = message->ballot;',
     'learn->ballot = message->ballot; paxos->acceptor.log_ballot = paxos->acceptor.promised;'),
    ('learn_does_not_raise_the_promise', 'paxos/acceptor.c', E,
     '!ballot_less(paxos->acceptor.promised, ballot)', 'true'),
    ('undecided_entries_are_sent_as_decided', 'paxos/replication.c', E,
     'count_entries(paxos, after + 1, paxos->decided, LEARN_BYTES)',
     'count_entries(paxos, after + 1, paxos->log.last, LEARN_BYTES)'),
    ('follower_keeps_its_whole_log', 'paxos/replication.c', E,
     'keep < paxos->log.last ? keep : paxos->log.last',
     'peer->last < paxos->log.last ? peer->last : paxos->log.last'),
    ('differences_are_overlooked', 'paxos/acceptor.c', S, '*differs = true;', '*differs = false;'),
    ('read_before_the_first_entry', 'paxos/reads.c', E,
     'paxos->decided > paxos->leadership.start_slot ? paxos->decided\n'
     '                                                                    : paxos->leadership.start_slot',
     'paxos->decided'),
    ('read_without_a_round', 'paxos/reads.c', E,
     '1 + (size_t)__builtin_popcount(paxos->reads.acks) >= paxos->quorum', 'true'),
    ('read_round_of_any_number', 'paxos/reads.c', E, 'message->round != paxos->reads.round', 'false'),
    ('read_answer_of_an_earlier_question', 'server/replication/read_queue.c', E,
     'read_of(queue->asked.head)->number <= answer->read', 'true'),
    ('read_before_it_is_executed', 'server/replication/read_queue.c', E, 'read_of(link)->slot <= applied', 'true'),
    ('recovery_executes_everything', 'paxos/recovery.c', S, '*from = *to = 0;', '*from = *to = 0; decided = paxos->log.last;'),
    ('command_runs_twice', 'storage/state/execute.c', E, 'origin.sequence == progress.next',
     'origin.sequence <= progress.next'),
    ('gap_is_executed', 'storage/state/execute.c', E, 'origin.sequence == progress.next', 'origin.sequence >= progress.next'),
    ('says_not_applied_of_what_was_sent', 'server/replication/replica.c', E,
     'retired ? ERROR_NO_LEADER : ERROR_OUTCOME_UNKNOWN', 'ERROR_NO_LEADER'),
    ('nothing_is_sent_again', 'server/replication/replica.c', S, 'replica->sent = oldest;\n}', None),
    ('journal_without_a_flush', 'storage/durable/journal.c', E, 'operations->sync(journal->file)', 'ERROR_OK'),
    ('always_accepts_the_leader', 'paxos/election.c', S, 'count_unhealthy_rounds(paxos);\n    if',
     None),
    ('fresh_as_of_before_it_led', 'paxos/election.c', E, 'newest->decided < paxos->leadership.start_slot', 'false'),
    ('nothing_is_retransmitted', 'paxos/replication.c', E,
     '!behind(paxos, peer) || !paxos__is_overdue(paxos, peer)', 'true'),
    ('ticks_fill_the_catchup_queue', 'server/catchup/catchup_tasks.c', S, 'tasks->ticking = true;', ''),
    ('pieces_in_flight_are_sent_again', 'server/catchup/piece.c', E, 'is_needed(piece, entries[0].slot)',
     'is_needed(piece, entries[0].slot) || !piece->link.busy'),
    ('lost_piece_is_never_sent_again', 'server/catchup/piece.c', E,
     '!may_probe(piece, entries[0].value->length, now_ns)', 'true'),
    ('clients_starve_a_node_that_catches_up', 'server/replication/bulk/pace.c', S,
     'pace->bytes_per_ms = larger(share, least);', '(void)share; (void)least;'),
    ('flush_group_takes_scalars_of_its_last_job', 'server/replication/flush_group.c', E, 'fifo_empty(&group->jobs)', 'true'),
    ('first_decision_before_the_log_is_synced', 'paxos/paxos.c', S, 'paxos->durable.log_ballot = note->log_ballot;',
     'paxos->durable.log_ballot = paxos->acceptor.promised;'),
    ('heartbeat_overwrites_the_promised_claim', 'paxos/election.c', S,
     'see_ballot(paxos, message->leader);\n    if (paxos->role == PAXOS_LEADER &&',
     None),
    ('promise_of_a_learner_counts', 'paxos/proposer.c', S,
     '*decided = paxos->decided;\n    for', None),
    ('vote_of_a_learner_counts', 'paxos/replication.c', S, 'if (!paxos->peers[i].voter)\n            continue;\n        size_t at', None),
    ('learned_is_executed_before_its_promise_is_durable', 'paxos/paxos.c', E,
     'ballot_less(paxos->durable.promised, paxos->acceptor.promised)', 'false'),
    ('heir_that_never_answers_is_waited_for', 'paxos/replication.c', E,
     'paxos->step.now_us >= paxos->leadership.transfer_ends_us', 'false'),
    ('only_voter_tries_to_hand_over', 'paxos/replication.c', E, 'paxos->members.count == 1', 'paxos->peer_count == 0'),
    ('promise_is_forgotten_in_the_journal', 'paxos/acceptor.c', S,
     'yield_to(paxos, message, 0);\n    paxos__record(paxos, RECORD_PROMISE)->ballot = message->ballot;',
     'yield_to(paxos, message, 0);'
     ' paxos__record(paxos, RECORD_PROMISE)->ballot = paxos->step.output->scalars.promised;'),
    # Epochs.
    ('proposes_behind_the_end_of_an_epoch', 'paxos/replication.c', E,
     'paxos->leadership.transferring || paxos__is_sealed(paxos)', 'paxos->leadership.transferring'),
    ('epoch_of_a_new_leader_goes_on_behind_its_end', 'paxos/paxos.c', E,
     'paxos->log.open_bytes >= LOG_OPEN_BYTES_MAX ||\n        paxos__is_sealed(paxos)',
     'paxos->log.open_bytes >= LOG_OPEN_BYTES_MAX'),
    ('claims_of_the_old_epoch_count', 'paxos/epochs.c', S,
     'paxos->acceptor.log_ballot = paxos->durable.log_ballot = (struct ballot){0};', ''),
    ('notes_of_the_old_epoch_count', 'paxos/epochs.c', S, 'paxos__begin_epoch(paxos, members);\n    forget_log_ballots(paxos);',
     'paxos__begin_epoch(paxos, members);'),
    ('epoch_begins_before_it_is_decided', 'paxos/epochs.c', E, 'paxos->decided == paxos->log.last',
     'paxos->durable.last == paxos->log.last'),
    ('messages_of_another_epoch_are_taken', 'paxos/paxos.c', E, 'message->epoch != paxos->members.epoch', 'false'),
    ('older_epoch_gets_entries_without_a_promise', 'paxos/replication.c', S,
     'message->epoch = paxos_log_entry(&paxos->log, after + 1)->epoch;',
     'message->epoch = paxos_log_entry(&paxos->log, after + 1)->epoch;'
     ' if (message->epoch < paxos->members.epoch) message->ballot = (struct ballot){0};'),
    ('older_epoch_gets_no_entries', 'paxos/epochs.c', E, 'message->decided < paxos->decided', 'false'),
    ('voters_of_a_checkpoint_are_not_taken_over', 'paxos/acceptor.c', S,
     'paxos__jump_to_epoch(paxos, &position->members);', ''),
    ('voters_that_follow_from_an_older_state', 'paxos/epochs.c', E,
     'paxos->log.last != change->slot ||\n        paxos->execution.done != change->slot', 'false'),
    ('checkpoint_of_a_later_epoch_brings_no_promise', 'paxos/acceptor.c', S,
     'replace_log(paxos, position);\n    promise_what_is_learned(paxos, install->ballot);',
     'replace_log(paxos, position);'),
    ('only_a_leader_sends_missing_entries', 'paxos/epochs.c', E, 'message->decided < paxos->decided',
     'message->decided < paxos->decided && paxos->role == PAXOS_LEADER'),
    ('voter_rules_count_unfit_nodes', 'server/members/voter_rules.c', E,
     '2 * size_of(next & working(view)) <= size_of(next)', 'false'),
    # Detection of leaders and candidates that make no progress.
    ('candidate_is_never_given_up', 'paxos/health.c', E, 'paxos->candidacy.awaited_us', 'UINT64_MAX'),
    ('leader_is_never_stuck', 'paxos/health.c', S, 'since_us = paxos->leadership.decided_us;', ';'),
    ('slow_node_is_never_detected', 'paxos/health.c', E, 'length_us(own) > timeout_us(paxos)', 'false'),
    ('reply_counts_only_in_its_round', 'paxos/timing.c', E, 'wait_us < NEAR_US', 'true'),
    ('throttled_nodes_get_no_time', 'paxos/timing.c', E, 'SPREADS * peer->trip.spread_us', '0'),
    ('slow_disks_get_no_time', 'paxos/health.c', E, 'FLUSHES * quorum_usual_us(paxos)', '0'),
    ('execution_is_not_watched', 'server/replication/replica_step.c', S,
     'fitness_issue(&replica->fitness.execute, output->apply_to, now.monotonic_ns);', ';'),
    # Saturated links.
    ('heartbeats_wait_behind_values', 'server/replication/replica_step.c', E, 'overtakes_values(message->type)', 'false'),
    ('decisions_are_sent_to_lagging_followers', 'paxos/replication.c', E, 'peer->next <= paxos->decided', 'false'),
    ('bulk_has_no_window', 'server/replication/bulk/bulk_window.c', E, 'window->used < bulk_window_size(window)', 'true'),
    ('bulk_does_not_wait_for_slow_voters', 'server/replication/bulk/bulk_window.c', E, 'grant_at(window, 0)->slot <= slowest', 'true'),
    # Renewals on a node that lags.
    ('renewal_waits_for_unrelated_slots', 'server/replication/shortcut.c', E, 'last < read->slot', 'false'),
    ('renewal_trusts_a_voter_that_lags', 'server/replication/shortcut.c', E, 'end.slot < read->slot', 'false'),
    ('renewal_reports_its_old_zxid', 'server/replication/shortcut.c', E, 'end.zxid > read->zxid', 'false'),
    ('renewal_overlooks_forgotten_changes', 'server/replication/recent_changes.c', E, 'changes->older.began', '0'),
    ('renewal_overlooks_the_end_of_its_session', 'storage/state/session.c', S, 'transaction_changes_id(tree->transaction, id);', ''),
    ('renewal_overlooks_its_user', 'server/replication/shortcut.c', E, 'map_get(changed, read->ids[i])', 'map_get(changed, read->ids[0])'),
    # Sessions.
    ('touch_is_ignored', 'server/sessions/session_expiry.c', S,
     'session_clock_touch(expiry->clock, id);\n    return true;', 'return true;'),
    ('touches_are_not_sent_to_the_leader', 'server/sessions/session_expiry.c', E, '', None),
    ('pending_session_expiry_times_out', 'server/sessions/session_expiry.c', E, 'UINT64_MAX,\n', None),
    ('renewal_succeeds_while_expiry_is_pending', 'server/sessions/session_expiry.c', E, '', None),
    ('renewal_without_a_barrier', 'server/sessions/session_expiry.c', S,
     'expiry->ports.barrier(expiry->ports.context, &renewal->read);',
     'barrier_passed(&renewal->read, ERROR_OK);'),
    ('new_leader_does_not_restart_session_timeouts', 'server/sessions/session_expiry.c', S,
     'resume_clock(expiry, now_ns);', ''),
    ('clock_counts_stalls', 'server/sessions/session_clock.c', S, '', None),
    ('time_is_a_step_short', 'server/sessions/session_clock.c', E,
     'clock->step + session->steps + 1', 'clock->step + session->steps'),
    ('expiry_from_another_leader_is_applied', 'storage/state/session.c', E,
     'ballot_compare(op->session.leader, stamp->ballot) == 0', 'true'),
    ('expiry_ignores_a_newer_binding', 'storage/state/session.c', E,
     'op->session.generation == info->generation', 'true'),
    ('old_connection_closes_the_session', 'storage/state/session.c', E,
     'same_binding(&op->session.binding, &info->binding)', 'true'),
    ('ephemeral_is_left_behind', 'storage/state/session.c', E, 'remove_ephemeral(tree, &owned, stamp)', 'ERROR_OK'),
    ('session_closes_and_is_still_there', 'storage/state/session.c', E,
     'table_remove(tree->transaction, TABLE_SESSION, session_key(key, id))', 'ERROR_OK'),
    ('ended_session_may_send_commands', 'storage/state/execute.c', E, 'actor == ERROR_SESSION_DENIED', None),
    ('deleted_token_may_write', 'storage/state/access_rows.c', E,
     'error == ERROR_OK && requester->token != 0', 'false'),
    ('removed_login_may_write', 'storage/state/access_rows.c', E, 'requester->credential != 0', 'false'),
    ('login_has_two_users', 'storage/state/access.c', E, 'check_logins(step, user.id)', 'ERROR_OK'),
    ('token_outlives_its_maker', 'storage/state/access.c', E,
     'remove_dependent(step, id, maker, &removed)', 'ERROR_OK'),
    ('token_ends_before_its_time', 'storage/state/access.c', E,
     'token.due_us > step->stamp->log_time_us', 'false'),
    # Tenants: access lists, quotas, kept histories and TTLs.
    ('kept_history_counts_rolled_back_changes', 'storage/state/tree.c', S,
     'changes_forget(&tree->changes);\n    past_forget(&tree->past);', 'changes_forget(&tree->changes);'),
    ('forgotten_history_leaves_its_changes', 'storage/state/past.c', E,
     '(error = drop_oldest(tree, line)) == ERROR_OK', '(error = ERROR_MISSING) == ERROR_OK'),
    ('quota_counts_uncounted_znodes_twice', 'storage/state/quota.c', E, 'error == ERROR_OK && !ahead', 'error == ERROR_OK'),
    ('quota_has_room_for_one_more', 'storage/state/quota.c', E, 'there + (uint64_t)more > most', 'there > most'),
    ('quota_judges_each_operation_with_format_19', 'storage/state/quota.c', E, '!tallies->deferred', 'true'),
    ('quota_judges_the_end_with_format_18', 'storage/state/execute.c', E,
     'state->position.format >= FORMAT_19 && command->op_count > 1', 'command->op_count > 1'),
    ('transaction_ends_above_its_quota', 'storage/state/execute.c', E, 'exceeding != UINT32_MAX', 'false'),
    ('command_over_quota_is_not_rolled_back', 'storage/state/execute.c', E,
     'command->op_count > 1 || state->position.quota_count > 0', 'command->op_count > 1'),
    ('refused_command_leaves_its_counts', 'storage/state/execute.c', S, 'state->position = before;',
     'before.quota_count = state->position.quota_count; before.node_count = state->position.node_count;'
     ' state->position = before;'),
    ('list_outlives_its_last_znode', 'storage/state/tree.c', E, 'acl_release(tree, spot->node.acl)', 'ERROR_OK'),
    ('setting_an_access_list_needs_no_permission', 'storage/state/operations/operations.c', E,
     'step_may(step, &spot.node, op->path_length, PERMISSION_ADMIN)', 'ERROR_OK'),
    ('partial_delete_ignores_access_lists', 'storage/state/operations/deletion.c', E,
     'error = may_empty(step, &spot->node)', 'error = ERROR_OK'),
    ('partial_delete_marks_too_early', 'storage/state/operations/deletion.c', E,
     'step->tree->position->format >= FORMAT_21', 'true'),
    ('mark_outlives_its_znode', 'storage/state/tree.c', E, 'unfinished_forget(tree->transaction, path, length, stamp->zxid)', 'ERROR_OK'),
    ('reaped_before_its_time', 'storage/state/due.c', E, 'node->due_us <= log_time_us', 'true'),
    ('long_name_before_the_switch', 'storage/state/operations/operations.c', S,
     'return path_validate(result->path, result->path_length, step->tree->position->format, NULL);',
     'return path_validate(result->path, result->path_length, FORMAT_19, NULL);'),
    # Watches.
    ('watcher_keeps_revoked_permissions', 'api/watching/watch_read.c', E, 'access_renew(watch->request, view, &problem)', 'ERROR_OK'),
    ('resumed_watch_ignores_new_grants', 'api/watching/watch.c', E,
     'visible_grants_since(&watch->request->auth.principal, view) > watch->since.zxid', 'false'),
    ('hidden_changes_are_sent', 'api/watching/watch_read.c', E,
     '!visible_change(&watch->request->auth.principal, watch->filter.paths[root].length, path,\n'
     '                        length, hidden_length)', 'false'),
    ('history_begins_one_too_early', 'storage/state/history.c', S, 'position->history_start = zxid;\n    return error;\n}\n\nenum error history_trim', None),
    ('erased_value_stays_in_a_kept_history', 'storage/state/past.c', E, 'change->before.stat.data_length > 0', 'false'),
    ('history_splits_a_transaction', 'storage/state/history.c', S, 'change->last = reader_left(reader) == 0;', 'change->last = true;'),
    ('history_is_lost_with_a_checkpoint', 'storage/state/state.c', S, 'state->position = *position;',
     'state->position = *position; state->position.history_start = position->zxid;'),
    ('resumes_one_too_late', 'api/watching/watch.c', S, 'watch->position = watch->since.zxid;', 'watch->position = watch->since.zxid + 1;'),
    ('watch_resumes_on_a_lagging_node', 'api/watching/watch.c', E, '!is_reached(watch) && !pass_barrier(watch, tick)', 'false'),
    ('slow_reader_is_not_reset', 'api/watching/watch_read.c', S, '', None),
    ('id_in_the_middle_of_a_transaction', 'api/watching/watch_read.c', S,
     'event_close(&watch->writer, false);\n        watch->position = change->zxid - 1;',
     'event_close(&watch->writer, true); watch->position = change->zxid - 1;'),
    ('snapshot_misses_concurrent_changes', 'api/watching/watch_read.c', S, '', None),
    ('snapshot_does_not_ask_the_hub', 'api/watching/watch_read.c', S, '', None),
    ('rest_of_a_range_is_not_read', 'api/watching/watch_read.c', S, 'watch->last = range.last;', 'watch->last = range.first;'),
    ('hub_reports_only_the_start_of_a_gap', 'edge/hub/hub.c', E, 'note(hub, wait, first, UINT64_MAX)', 'note(hub, wait, first, first)'),
    ('hub_forgets_parents', 'edge/hub/hub_keys.c', E, '', None),
    # Locks.
    ('sum_truncates_the_old_value', 'storage/state/operations/operations.c', E, 'sum_add(old.number, added, sum)', 'sum_add(old.number % 8, added, sum)'),
    ('counter_has_a_line_end_too_early', 'storage/command/sum.c', E, 'format >= FORMAT_20', 'format >= FORMAT_19'),
    ('counter_never_has_a_line_end', 'storage/command/sum.c', E, 'format >= FORMAT_20', 'false'),
    ('kept_history_lacks_deletions', 'storage/state/past.c', E, 'kept == NULL && all == NULL',
     '(kept == NULL && all == NULL) || kind == CHANGE_DELETED'),
    ('held_without_a_renewal', 'api/resources/locks/entry_stream.c', E,
     '!has_proof(entry, confirmed_ns)', 'false'),
    ('holder_without_renewals_is_not_cut', 'api/resources/locks/entry_stream.c', E,
     'held && clock_monotonic_ns() >= renewed_until_ns(entry)', 'false'),
    ('write_is_applied_after_its_lock_ended', 'storage/state/execute.c', E, 'i < command->fence_count', 'false'),
]

# The budget of a mutant: number of seeds, mode, and further options. Most mutants are found within the first few seeds.
# A larger budget is about three times the number of seeds that was needed.
USUAL = (60, 'safety')
BUDGETS = {
    'epoch_of_a_new_leader_goes_on_behind_its_end': (120, 'safety'),
    'voter_rules_count_unfit_nodes': (700, 'safety'),
    'vote_of_another_ballot_counts': (1000, 'safety'),
    'erased_value_stays_in_a_kept_history': (200, 'safety'),
    'voters_of_a_checkpoint_are_not_taken_over': (250, 'safety'),
    'best_log_by_length_alone': (1100, 'safety'),
    'durability_by_slot': (1300, 'safety', '--strain'),
    'learn_does_not_raise_the_promise': (150, 'safety'),
    'undecided_entries_are_sent_as_decided': (900, 'safety'),
    'follower_keeps_its_whole_log': (150, 'safety'),
    'differences_are_overlooked': (700, 'safety'),
    'read_without_a_round': (150, 'safety'),
    'read_round_of_any_number': (1300, 'safety'),
    'read_answer_of_an_earlier_question': (200, 'safety'),
    'nothing_is_sent_again': (100, 'liveness'),
    'heartbeat_overwrites_the_promised_claim': (1600, 'safety'),
    'vote_of_a_learner_counts': (200, 'safety'),
    'learned_is_executed_before_its_promise_is_durable': (400, 'safety'),
    'ended_session_may_send_commands': (150, 'safety'),
    'removed_login_may_write': (200, 'safety'),
    'login_has_two_users': (200, 'safety'),
    'quota_judges_each_operation_with_format_19': (300, 'safety'),
    'token_outlives_its_maker': (400, 'safety'),
    'quota_has_room_for_one_more': (450, 'safety'),
    'reaped_before_its_time': (150, 'safety'),
    'command_over_quota_is_not_rolled_back': (300, 'safety'),
    'quota_judges_the_end_with_format_18': (300, 'safety'),
    'transaction_ends_above_its_quota': (300, 'safety'),
    'refused_command_leaves_its_counts': (300, 'safety'),
    'list_outlives_its_last_znode': (300, 'safety'),
    'counter_has_a_line_end_too_early': (250, 'safety'),
    'counter_never_has_a_line_end': (400, 'safety'),
    'partial_delete_ignores_access_lists': (500, 'safety'),
    'partial_delete_marks_too_early': (500, 'safety'),
    'mark_outlives_its_znode': (500, 'safety'),
    'watcher_keeps_revoked_permissions': (300, 'safety'),
    'hidden_changes_are_sent': (1200, 'safety'),
    'candidate_is_never_given_up': (700, 'liveness'),
    'leader_is_never_stuck': (500, 'liveness'),
    'slow_node_is_never_detected': (700, 'liveness'),
    'slow_disks_get_no_time': (12, 'quiet', '--strain'),
    'execution_is_not_watched': (600, 'liveness'),
    'heartbeats_wait_behind_values': (12, 'quiet', '--strain'),
    'clients_starve_a_node_that_catches_up': (12, 'quiet', '--strain', '--nodes', '3'),
    'pieces_in_flight_are_sent_again': (100, 'quiet', '--strain', '--nodes', '3'),
    'reply_counts_only_in_its_round': (10, 'quiet', '--distant'),
    'throttled_nodes_get_no_time': (30, 'quiet', '--distant'),
    'lost_piece_is_never_sent_again': (150, 'liveness'),
    'decisions_are_sent_to_lagging_followers': (30, 'quiet', '--strain'),
    'bulk_has_no_window': (24, 'quiet', '--strain', '--nodes', '3'),
    'bulk_does_not_wait_for_slow_voters': (24, 'quiet', '--strain', '--nodes', '3'),
    'renewal_waits_for_unrelated_slots': (24, 'quiet', '--strain', '--nodes', '3'),
    'renewal_trusts_a_voter_that_lags': (150, 'safety'),
    'renewal_reports_its_old_zxid': (150, 'safety'),
    'renewal_overlooks_forgotten_changes': (1000, 'safety'),
    'renewal_overlooks_the_end_of_its_session': (150, 'safety'),
    'renewal_overlooks_its_user': (1000, 'safety'),
    'touches_are_not_sent_to_the_leader': (60, 'quiet'),
    'pending_session_expiry_times_out': (1800, 'safety'),
    'renewal_succeeds_while_expiry_is_pending': (600, 'safety'),
    'new_leader_does_not_restart_session_timeouts': (150, 'safety'),
    'clock_counts_stalls': (150, 'safety', '--nodes', '1'),
    'expiry_from_another_leader_is_applied': (150, 'safety'),
    'expiry_ignores_a_newer_binding': (400, 'safety'),
    'id_in_the_middle_of_a_transaction': (4000, 'safety'),
    'held_without_a_renewal': (4000, 'safety', '--locks'),
    'holder_without_renewals_is_not_cut': (4600, 'safety', '--locks'),
    'snapshot_misses_concurrent_changes': (300, 'safety'),
    'hub_reports_only_the_start_of_a_gap': (300, 'safety'),
    'read_before_the_first_entry': (100, 'safety'),
    'token_ends_before_its_time': (200, 'safety'),
    'only_voter_tries_to_hand_over': (900, 'safety', '--nodes', '1'),
}

# Mutants that are easier to write as (original text, new text), where MUTANT is true if the mutant is active.
WHOLE = {
    'vote_of_another_ballot_counts': (
        '!ballot_equal(message->ballot, paxos->own))\n        return;\n    paxos__probe_answered',
        '(!MUTANT && !ballot_equal(message->ballot, paxos->own)))\n        return;\n    paxos__probe_answered'),
    'touches_are_not_sent_to_the_leader': ('while (count > 0)', 'while (!MUTANT && count > 0)'),
    'pending_session_expiry_times_out': (
        '.deadline_ns = UINT64_MAX,\n', '.deadline_ns = MUTANT ? now_ns + 1000000000 : UINT64_MAX,\n'),
    'renewal_succeeds_while_expiry_is_pending': (
        'if (ending != NULL && ballot_compare(ending->ballot, expiry->ballot) == 0)\n        return false;',
        'if (!MUTANT && ending != NULL && ballot_compare(ending->ballot, expiry->ballot) == 0)\n        return false;'),
    'clock_counts_stalls': (
        '    clock->part_ns += elapsed_ns < SESSION_STEP_NS ? elapsed_ns : SESSION_STEP_NS;\n    if (clock->part_ns',
        '    clock->part_ns += MUTANT || elapsed_ns < SESSION_STEP_NS ? elapsed_ns : SESSION_STEP_NS;\n'
        '    while (MUTANT && clock->part_ns >= 2 * SESSION_STEP_NS) {\n        clock->part_ns -= SESSION_STEP_NS;\n'
        '        clock->step++;\n        check_bucket(clock, expired, context);\n    }\n    if (clock->part_ns'),
    'ended_session_may_send_commands': (
        'if (actor != ERROR_OK) {', 'if (actor != ERROR_OK && !MUTANT) {'),
    'history_begins_one_too_early': (
        'position->history_start = zxid;\n    return error;\n}\n\nenum error history_trim',
        'position->history_start = MUTANT ? zxid - 1 : zxid;\n    return error;\n}\n\nenum error history_trim'),
    'slow_reader_is_not_reset': (
        '    if (view_history_start(view) > watch->position)',
        '    if (!(MUTANT && !listing) && view_history_start(view) > watch->position)'),
    'snapshot_does_not_ask_the_hub': (
        '    while (step == STREAM_IDLE && (watch->behind || take_range(watch)))',
        '    bool was_behind = watch->behind;\n'
        '    while (step == STREAM_IDLE && (watch->behind || (!(MUTANT && was_behind) && take_range(watch))))'),
    'snapshot_misses_concurrent_changes': (
        'enum error error = read_changes(watch, view, &full);',
        'enum error error = MUTANT && listing ? ERROR_OK : read_changes(watch, view, &full);'),
    'hub_forgets_parents': (
        'if (length > 1)\n        hub_keys_find(keys, changed',
        'if (length > (MUTANT ? 3 : 1))\n        hub_keys_find(keys, changed'),
    'promise_to_a_lower_ballot': (
        'void paxos__on_prepare(struct paxos *paxos, const struct paxos_message *message)\n{\n    if (',
        'void paxos__on_prepare(struct paxos *paxos, const struct paxos_message *message)\n{\n    if (!MUTANT && '),
    'sync_of_a_lower_ballot': (
        '    paxos_slot end = message->slot + message->entry_count;\n    bool differs;\n\n    if (ballot_less(',
        '    paxos_slot end = message->slot + message->entry_count;\n    bool differs;\n\n    if (!MUTANT && ballot_less('),
    'accept_of_a_ballot_that_is_not_the_logs': (
        'paxos__request_prepare(paxos, message->from);\n        return;\n    }\n    yield_to',
        'if (MUTANT && ballot_equal(message->ballot, paxos->acceptor.promised)) paxos->acceptor.log_ballot = message->ballot;\n'
        '        else {\n        paxos__request_prepare(paxos, message->from);\n        return;\n        }\n    }\n    yield_to'),
    'nothing_is_sent_again': (
        'replica->sent = oldest;\n}', 'if (!MUTANT) replica->sent = oldest;\n}'),
    'heartbeat_overwrites_the_promised_claim': (
        'see_ballot(paxos, message->leader);\n    if (message->round > paxos->election.round',
        'see_ballot(paxos, message->leader);\n    if (MUTANT) { peer->log_ballot = message->log_ballot;'
        ' peer->last = message->last; peer->decided = message->decided; }\n    if (message->round > paxos->election.round'),
    'promise_of_a_learner_counts': (
        '*decided = paxos->decided;\n    for (size_t i = 0; i < paxos->peer_count; i++) {\n'
        '        const struct peer *peer = &paxos->peers[i];\n        if (!peer->voter || !peer->promised)',
        '*decided = paxos->decided;\n    for (size_t i = 0; i < paxos->peer_count; i++) {\n'
        '        const struct peer *peer = &paxos->peers[i];\n        if ((!peer->voter && !MUTANT) || !peer->promised)'),
    'vote_of_a_learner_counts': (
        'if (!paxos->peers[i].voter)\n            continue;\n        size_t at = count++;',
        'if (!paxos->peers[i].voter && (!MUTANT || paxos->peers[i].match <= matches[0]))\n            continue;\n'
        '        size_t at = paxos->peers[i].voter ? count++ : 0;'),
    'always_accepts_the_leader': (
        'count_unhealthy_rounds(paxos);\n    if', 'if (MUTANT) paxos->election.accepts_leader = true;\n    count_unhealthy_rounds(paxos);\n    if'),
}
MUTANTS = [mutant for mutant in MUTANTS if mutant[4] is not None or mutant[0] in WHOLE]


def sources():
    return sorted({mutant[1] for mutant in MUTANTS})


def replace_once(text, original, replacement, name):
    if text.count(original) != 1:
        sys.exit(f'{name}: the original occurs {text.count(original)} times: {original!r}')
    return text.replace(original, replacement)


def mutated(text, file):
    groups = {}
    for number, (name, where, kind, original, replacement) in enumerate(MUTANTS, 1):
        if where != file:
            continue
        chosen = f'(mutant_chosen == {number})'
        if name in WHOLE:
            original, whole = WHOLE[name]
            text = replace_once(text, original, whole.replace('MUTANT', chosen), name)
        else:
            groups.setdefault((kind, original), []).append((name, chosen, replacement))
    for (kind, original), variants in groups.items():
        whole = f'({original})' if kind == E else f'{{ {original} }}'
        for _, chosen, replacement in variants:
            whole = (f'({chosen} ? ({replacement}) : {whole})' if kind == E
                     else f'{{ if {chosen} {{ {replacement} }} else {whole} }}')
        text = replace_once(text, original, whole, variants[0][0])
    return 'extern int mutant_chosen;\n' + text


def generate(source, out):
    out.mkdir(parents=True, exist_ok=True)
    for file in sources():
        (out / file.replace('/', '_')).write_text(mutated((source / file).read_text(), file))


def hunt(simulator, number, budget, first_seed):
    """Returns the number of seeds run and the failure that exposed the mutant, or None if it survived."""
    seeds, mode, *options = budget
    command = [simulator, '--mode', mode, '--seed', str(first_seed), '--count', str(seeds), *options]
    try:
        result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S,
                                env={**os.environ, 'CURLEW_MUTANT': str(number)})
    except subprocess.TimeoutExpired:
        return seeds, None
    if result.returncode == 0:
        return seeds, None
    output = result.stdout + result.stderr
    seed = re.search(r'^(?:FAIL|CRASH) .*?seed=(\d+)', output, re.M)
    cause = re.search(r'oracle=(\S+)|msg="assertion failed" expression="(.*?)"', output)
    return (int(seed.group(1)) - first_seed + 1 if seed else 0,
            (cause.group(1) or cause.group(2)) if cause else f'exit status {result.returncode}')


def chase(simulator, number, first_seed):
    """Runs one mutant and prints the result. Returns its name and the failure that exposed it, or None."""
    name = MUTANTS[number - 1][0]
    begun = time.monotonic()
    budget = BUDGETS.get(name, USUAL)
    seeds, cause = hunt(simulator, number, budget, first_seed)
    print(f'{number:3} {name:50} {seeds:4} of {budget[0]:4} seeds {time.monotonic() - begun:6.1f} s  '
          f'{cause or "SURVIVED"}', flush=True)
    return name, cause


def run(simulator, first_seed):
    started = time.monotonic()
    hunted = range(1, len(MUTANTS) + 1)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(lambda number: chase(simulator, number, first_seed), hunted))
    alive = [name for name, cause in results if cause is None]
    print(f'{time.monotonic() - started:.0f} s; survivors: {" ".join(alive) or "none"}')
    print(f'{len(hunted) - len(alive)} passed, {len(alive)} failed')
    return 1 if alive else 0


def main():
    command = sys.argv[1:] or ['']
    if command[0] == 'sources':
        print(' '.join(sources()))
    elif command[0] == 'generate':
        generate(pathlib.Path(command[1]), pathlib.Path(command[2]))
    elif command[0] == 'run':
        sys.exit(run(command[1], int(command[2])))
    else:
        sys.exit(__doc__)


if __name__ == '__main__':
    main()
