# The simulator with line coverage for the core and the driver: see marks.py. Built on demand.
EXTRA_PROGRAMS += tests/sim/marks
MARKED = \
	paxos/acceptor.c \
	paxos/election.c \
	paxos/epochs.c \
	paxos/health.c \
	paxos/log.c \
	paxos/paxos.c \
	paxos/probe.c \
	paxos/proposer.c \
	paxos/reads.c \
	paxos/recovery.c \
	paxos/replication.c \
	paxos/timing.c \
	server/catchup/catchup_tasks.c \
	server/catchup/piece.c \
	server/catchup/transfer.c \
	server/replication/bulk/backlog.c \
	server/replication/bulk/bulk_queue.c \
	server/replication/bulk/bulk_tickets.c \
	server/replication/bulk/bulk_window.c \
	server/replication/fitness.c \
	server/replication/flush_group.c \
	server/replication/held_learn.c \
	server/replication/in_flight.c \
	server/replication/forwarded.c \
	server/replication/pending.c \
	server/replication/read_queue.c \
	server/replication/round.c \
	server/replication/recent_changes.c \
	server/replication/replica.c \
	server/replication/replica_step.c \
	server/replication/shortcut.c \
	server/sessions/renewals.c \
	server/sessions/session_clock.c \
	server/sessions/session_expiry.c \
	server/sessions/touch_frame.c \
	server/sessions/touches.c
tests_sim_marks_CFLAGS = $(AM_CFLAGS) -O0 --coverage
tests_sim_marks_LDFLAGS = --coverage
tests_sim_marks_SOURCES = $(tests_sim_sim_SOURCES) $(MARKED)
tests_sim_marks_LDADD = $(tests_sim_sim_LDADD)
CLEANFILES += paxos/tests_sim_marks-*.gc?? server/catchup/tests_sim_marks-*.gc?? server/replication/tests_sim_marks-*.gc?? server/sessions/tests_sim_marks-*.gc?? \
	tests/sim/tests_sim_marks-*.gc?? tests/sim/*/tests_sim_marks-*.gc??
