# SPDX-License-Identifier: Apache-2.0
"""Checks that the simulator runs every line of the core and the driver.

A line that never runs is dead code, or a case that the simulator does not produce. A fixed series of seeds runs in
rounds, until only the exempt lines listed below are missing.

  marks.py BUILD [ROUNDS]   runs BUILD/tests/sim/marks, which counts lines with gcov; prints the lines that
                            are missing after the last round, and fails if there are any"""
import json
import pathlib
import subprocess
import sys
import time

MODES = {'safety': 60, 'liveness': 60, 'power': 3, 'quiet': 3}  # seeds per round
ROUNDS = 30
TOGETHER = 2  # parallel processes

PARTS = {
    'paxos': ['acceptor', 'election', 'epochs', 'health', 'log', 'paxos', 'probe', 'proposer', 'reads', 'recovery',
              'replication', 'timing'],
    'server/catchup': ['catchup_tasks', 'piece', 'transfer'],
    'server/replication': ['fitness', 'flush_group', 'held_learn', 'in_flight', 'forwarded', 'pending', 'read_queue', 'recent_changes',
                           'replica', 'replica_step', 'round', 'shortcut'],
    'server/replication/bulk': ['backlog', 'bulk_queue', 'bulk_tickets', 'bulk_window'],
    'server/sessions': ['renewals', 'session_clock', 'session_expiry', 'touch_frame', 'touches'],
}

# Exempt lines: (text in the line, number of following lines that are also exempt, reason and covering test).
LINES = [
    ('UNREACHABLE()', 0, 'unreachable'),
    ('PAXOS_HISTORY_DIFFERS', 1, 'needs a faulty peer; test_core'),
    ('PAXOS_DECIDED_MISSING', 1, 'needs a disk that lost data; test_core'),
    ('PAXOS_OTHERS_FORGOT', 1, 'as above; test_stale_disk'),
    ('contradicted(', 1, 'as above'),
    ('return failure_set', 4, 'a damaged or foreign journal is refused earlier; test_recovery, test_core'),
    ('ports.fault', 1, 'as above'),
    ('if (message == NULL)', 1, 'a step never has so many messages'),
    ('config.window = PAXOS_WINDOW', 0, 'the seed always sets the window'),
    ('output->refused = true', 1, 'the driver checks for room first'),
    ('count = paxos__room(paxos) + (size_t)(paxos->log.last - keep)', 0,
     'a follower in the ballot of its leader does not lag that far; test_core'),
    ('paxos__record(paxos, RECORD_PROMISE)->ballot = install->ballot', 0,
     'rare: the log agrees with the checkpoint, but the promise is lower; test_core'),
    ('hash128_equal(message->hash, paxos_log_hash(&paxos->log, message->slot)))', 1,
     'entries that answer another request; rare'),
    ('// a higher ballot leads, or has led', 0, 'rare: other messages depose the leader first; test_replication'),
    ('if (is_too_much(paxos, message, same))', 2, 'needs megabytes of values; test_core'),
    ('return; // no room', 0, 'rare'),
    ('end > PAXOS_WINDOW ? end - PAXOS_WINDOW : 0', 1, 'rare; test_cluster'),
    ('*first = pending->oldest', 0, 'the simulated apply thread never runs in the middle of a step'),
    ('renew(transfer->ports.context, want->file.slot)', 0, 'rare: a file is damaged while it is sent; test_transfer'),
    ('health->flush.usual_us = USUAL_MAX_US', 0, 'only a faulty peer reports this'),
    ('replica->paced_ns <= now_ns', 0, 'needs links that are saturated for seconds; tests/cluster/test_full_links.py'),
    ('if (replica->paced_ns < now_ns)', 2, 'as above'),
    ('replica->paced_ns =', 1, 'as above'),
    ('at = node % PAXOS_NODES_MAX', 1, 'needs more than 12 nodes that forward in one ballot; test_replica'),
    ('if (alone && paxos->peer_count > 0)', 1, 'a simulated single node has no spare; test_spares'),
    ('if (scalars->sealed)', 1, 'rare: a journal segment begins right after the end of an epoch; test_epochs'),
    ('if (entry->epoch != paxos->members.epoch || paxos__is_sealed(paxos))', 1, 'a damaged journal is refused earlier'),
    ('else if (!backlog_add(', 1, 'needs 16,384 submissions; test_replica'),
    ('queue->connections, ', 0, 'only ZooKeeper clients keep several commands in order; test_backlog'),
    ('if (lane != NULL)', 1, 'as above'),
    ('deadlines_remove(&queue->lanes, &lane->turn);', 1, 'as above'),
    ('peer->report.round_trip_ns = shortest_ns', 0, 'simulated reports always have the same round trip; test_backlog'),
    ('(submission->connection != 0 ||', 1, 'simulated clients never disconnect; test_backlog'),
    ('push(&backlog->missed, submission)', 0, 'as above'),
    ('passes_over(backlog, ', 1, 'rare: bulk waits until it is too late; test_backlog'),
    ('if (has_chance && !is_abandoned(', 4, 'as above'),
    ('!submission_is_overdue(missed, now_ns)', 0, 'as above'),
    ('if (is_due || is_too_late(', 3, 'as above'),
    ('  submission_stores_data(submission))', 0, 'rare: bulk waits while a simulated disk is almost full; test_replica'),
    ('window->most_per_ms = window->most_per_ms != 0', 0, 'needs a narrow voter that pauses under load; test_backlog'),
    ('if (window->most_per_ms != 0)', 3, 'as above'),
    ('if (id == 0)', 1, 'no peer sends this; test_shortcut'),
    ('if (message->slot <= paxos->decided)', 4, 'rare: a peer overestimates what this node knows; test_core'),
    ('buffer_deinit(&replica->batch)', 0, 'needs megabytes of commands; test_replica'),
    ('buffer_deinit(&replica->frame)', 0, 'as above'),
    ('end = replica->sent; //', 1, 'as above'),
    ('forget_ending(expiry, CONTAINER_OF(link, struct ending, link))', 0,
     'needs more than 256 silent sessions at the same time; test_session_expiry'),
    ('ASSERT(expiry->proposed > 0)', 0, 'gcov counts the branch that ends the process'),
    ('if (ids[i] == 0)', 1, 'no peer sends this; test_touch_frame'),
    ('"a checkpoint received from a peer was rejected"', 3, 'only a faulty peer sends one; test_transfer'),
    ('if (link.busy)', 1, 'needs a node that catches up over a saturated link, as with --strain; test_transfer_journal'),
    ('if (again && outgoing->piece.link.busy)', 1, 'needs a checkpoint on a saturated link; test_transfer'),
    ('return install_again(transfer, executed)', 0, 'rare; test_transfer'),
    ('checkpoint_part_write(incoming->part', 2, 'the disk must fill up between two checks; test_transfer'),
    ('return abort_for_space(transfer);', 3, 'as above'),
    ('return error == ERROR_MISSING ? ERROR_OK : error;', 0, 'the disk must fail at this moment; test_transfer'),
]
FUNCTIONS = {
    'paxos__fault': 'needs a faulty peer or disk; test_core',
    'contradicted': 'as above; test_stale_disk',
    'paxos_claim': 'only a restore from several directories calls it; test_choice',
    'replica_fitness': 'only for status output; test_node_status',
    'replica_retire': 'needs a node that executes its own removal; test_replica',
    'session_expiry_retire': 'the simulator never calls it; test_session_expiry',
    'session_expiry_unconfirmed_ns': 'as above',
    'replica_blocked': 'only the loop of the daemon calls it',
    'replica_is_asking': 'only the loop of the daemon calls it',
    'transfer_receiving': 'only the status of the daemon calls it',
    'transfer_malformed': 'as above',
    'install_again': 'rare; test_transfer',
}


def counts_of(build, part, name):
    """Returns the execution count of each code line in one source, and the lines of exempt functions."""
    notes = build / part / f'tests_sim_marks-{name}.gcno'
    out = subprocess.run(['gcov', '--json-format', '--stdout', str(notes)], cwd=build, check=True,
                         stdout=subprocess.PIPE, stderr=subprocess.DEVNULL).stdout
    counts, excused = {}, set()
    for file in json.loads(out)['files']:
        if not file['file'].endswith(f'/{name}.c'):
            continue
        for line in file['lines']:
            number = line['line_number']
            counts[number] = max(counts.get(number, 0), line['count'])
        for function in file['functions']:
            if function['name'] in FUNCTIONS:
                excused.update(range(function['start_line'], function['end_line'] + 1))
    return counts, excused


def excused_lines(text):
    """Returns the numbers of the lines that LINES exempts."""
    return {number + 1 + behind for number, line in enumerate(text) for part, more, _ in LINES if part in line
            for behind in range(more + 1)}


def look(build, root):
    """Returns the number of lines, the number that ran, and the missed lines that are not exempt."""
    marks = hit = 0
    missed = []
    for part, names in PARTS.items():
        for name in names:
            text = (root / part / f'{name}.c').read_text().splitlines()
            counts, excused = counts_of(build, part, name)
            excused |= excused_lines(text)
            for number, count in sorted(counts.items()):
                marks += 1
                hit += count > 0
                if count == 0 and number not in excused:
                    missed.append(f'{part}/{name}.c:{number}: {text[number - 1].strip()}')
    return marks, hit, missed


def run_round(build, number):
    """Runs all modes, TOGETHER at a time. Each round continues with the seeds after the previous one."""
    waiting = list(MODES.items())
    running = []
    while waiting or running:
        while waiting and len(running) < TOGETHER:
            mode, seeds = waiting.pop(0)
            running.append(subprocess.Popen(
                [build / 'tests/sim/marks', '--mode', mode, '--seed', str(1 + number * seeds), '--count', str(seeds)],
                stdout=subprocess.PIPE, text=True))
        done = running.pop(0)
        output = done.communicate()[0]
        if done.returncode != 0:
            sys.exit(output)


def main():
    build = pathlib.Path(sys.argv[1]).resolve()
    rounds = int(sys.argv[2]) if len(sys.argv) > 2 else ROUNDS
    root = pathlib.Path(__file__).resolve().parents[2]
    started = time.monotonic()
    for counts in build.glob('**/*marks-*.gcda'):
        counts.unlink()
    for number in range(rounds):
        run_round(build, number)
        marks, hit, missed = look(build, root)
        print(f'round {number + 1}: {hit} of {marks} lines run, {len(missed)} missed without a reason, '
              f'{time.monotonic() - started:.0f} s', flush=True)
        if not missed:
            break
    print('\n'.join(missed), end='\n' if missed else '')
    print('marks: 0 passed, 1 failed' if missed else 'marks: 1 passed')
    return 1 if missed else 0


if __name__ == '__main__':
    sys.exit(main())
