# paxos/: the pure core of consensus. It uses no clock, socket, file or thread.
noinst_LIBRARIES += paxos/libpaxos.a
paxos_libpaxos_a_SOURCES = \
	paxos/acceptor.c \
	paxos/core.h \
	paxos/election.c \
	paxos/epochs.c \
	paxos/health.c \
	paxos/probe.c \
	paxos/log.c paxos/log.h \
	paxos/message.c paxos/message.h \
	paxos/paxos.c paxos/paxos.h \
	paxos/proposer.c \
	paxos/reads.c \
	paxos/recovery.c \
	paxos/replication.c \
	paxos/timing.c \
	paxos/types.c paxos/types.h
