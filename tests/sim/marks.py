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
              'replication'],
    'server/catchup': ['errands', 'transfer'],
    'server/replication': ['fitness', 'flush_group', 'flying', 'forwarded', 'pending', 'read_queue', 'replica', 'round'],
    'server/sessions': ['renewals', 'session_clock', 'session_keeper', 'touch_frame'],
}

# Exempt lines: (text in the line, number of following lines that are also exempt, reason and covering test).
LINES = [
    ('UNREACHABLE()', 0, 'as it says'),
    ('PAXOS_HISTORY_DIFFERS', 1, 'only a faulty peer brings it about; test_core'),
    ('PAXOS_DECIDED_MISSING', 1, 'only a disk that forgot does; test_core'),
    ('PAXOS_OTHERS_FORGOT', 1, 'likewise; test_forgotten'),
    ('contradicted(', 1, 'likewise'),
    ('return failure_set', 4, 'a damaged or foreign journal is refused before; test_recovery, test_core'),
    ('ports.fault', 1, 'likewise'),
    ('if (message == NULL)', 1, 'a step never has so many messages'),
    ('config.window = PAXOS_WINDOW', 0, 'the seed says how large it is'),
    ('output->refused = true', 1, 'the driver asks first whether there is room'),
    ('count = paxos__room(paxos) + (size_t)(paxos->log.last - keep)', 0,
     'a follower in one ballot with its leader is not that far behind; test_core'),
    ('paxos__record(paxos, RECORD_PROMISE)->ballot = install->ballot', 0,
     'seldom: a log that agrees with the checkpoint, of a node that has promised less; test_core'),
    ('hash128_equal(message->hash, paxos_log_hash(&paxos->log, message->slot)))', 1,
     'entries of another question; seldom'),
    ('if (is_too_much(paxos, message, same))', 2, 'takes megabytes of values; test_core'),
    ('return; // asked for again when there is room', 0, 'seldom'),
    ('end > PAXOS_WINDOW ? end - PAXOS_WINDOW : 0', 1, 'seldom; test_cluster'),
    ('*first = pending->oldest', 0, 'the thread that executes is an event of its own, never in between'),
    ('renew(transfer->ports.context, want->file.slot)', 0, 'seldom: a file goes bad while it is given; test_transfer'),
    ('health->flush.usual_us = USUAL_MAX_US', 0, 'only a faulty peer says so'),
    ('replica->paced_ns <= now_ns', 0, 'takes full links for seconds; tests/cluster/test_full_links.py'),
    ('if (replica->paced_ns < now_ns)', 2, 'likewise'),
    ('replica->paced_ns =', 1, 'likewise'),
    ('at = node % PAXOS_NODES_MAX', 1, 'takes more than 12 nodes that forward in one ballot; test_replica'),
    ('if (alone && paxos->peer_count > 0)', 1, 'the simulated cluster of one has no spare; test_spares'),
    ('if (scalars->sealed)', 1, 'seldom: a segment of the journal begins right behind an epoch; test_epochs'),
    ('if (entry->epoch != paxos->members.epoch || paxos__is_sealed(paxos))', 1, 'a damaged journal is refused before'),
    ('if (full && !submission->ordered)', 1, 'takes 16,384 submissions; test_replica'),
    ('if (message->slot <= paxos->decided)', 4, 'seldom: a peer that thinks that this node knows more; test_core'),
    ('buffer_deinit(&replica->batch)', 0, 'takes megabytes of commands; test_replica'),
    ('buffer_deinit(&replica->frame)', 0, 'likewise'),
    ('end = replica->sent; //', 1, 'likewise'),
    ('forget_ending(keeper, CONTAINER_OF(link, struct ending, link))', 0,
     'takes more than 256 silent sessions at once; test_session_keeper'),
    ('ASSERT(keeper->proposed > 0)', 0, 'gcov counts the branch that ends the process'),
    ('if (count == TOUCH_IDS_MAX && has_leader(status))', 1, 'takes 4,096 sessions; test_session_keeper'),
    ('if (ids[i] == 0)', 1, 'no peer says so; test_touch_frame'),
    ('"a checkpoint received from a peer was rejected"', 3, 'only a faulty peer gives one; test_transfer'),
    ('return install_again(transfer, executed)', 0, 'seldom; test_transfer'),
    ('checkpoint_part_write(incoming->part', 2, 'a disk that fills up between two looks; test_transfer'),
    ('return give_back_room(transfer);', 3, 'likewise'),
    ('return error == ERROR_MISSING ? ERROR_OK : error;', 0, 'a disk that fails just then; test_transfer'),
]
FUNCTIONS = {
    'paxos__fault': 'only a faulty peer or disk brings it about; test_core',
    'contradicted': 'likewise; test_forgotten',
    'paxos_claim': 'only a restore from several directories asks; test_choice',
    'replica_fitness': 'for people; test_node_status',
    'replica_retire': 'nobody leaves the simulated cluster; test_replica',
    'session_keeper_retire': 'likewise; test_session_keeper',
    'replica_blocked': 'only the loop of the daemon asks',
    'replica_is_asking': 'only the loop of the daemon asks',
    'session_clock_count': 'only the metrics of the daemon ask',
    'transfer_receiving': 'only the status of the daemon asks',
    'transfer_malformed': 'likewise',
    'install_again': 'seldom; test_transfer',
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
