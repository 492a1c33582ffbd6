# The simulator: runs a cluster in one thread, with the real driver and core, in an environment driven by random
# choices. Its machine.c and tables_memory.c replace members of the archives, because they are linked first.
check_PROGRAMS += tests/sim/sim
tests_sim_sim_SOURCES = \
	tests/sim/trigger.c tests/sim/trigger.h \
	tests/sim/apply.c \
	tests/sim/node_sessions.c tests/sim/node_sessions.h \
	tests/sim/bulk.c \
	tests/sim/choice.c tests/sim/choice.h \
	tests/sim/catchup.c \
	tests/sim/epochs.c tests/sim/epochs.h \
	tests/sim/faults.c tests/sim/faults.h \
	tests/sim/flush.c \
	tests/sim/user_client.c tests/sim/user_client.h \
	tests/sim/history_short.c \
	tests/sim/session_client.c tests/sim/session_client.h \
	tests/sim/hub_events.c \
	tests/sim/handshake.c tests/sim/handshake.h \
	tests/sim/machine.c tests/sim/machine.h \
	tests/sim/main.c \
	tests/sim/model.c tests/sim/model.h \
	tests/sim/model_access.c tests/sim/model_access.h \
	tests/sim/model_counter.c tests/sim/model_counter.h \
	tests/sim/model_erase.c tests/sim/model_erase.h \
	tests/sim/model_tenant.c tests/sim/model_tenant.h \
	tests/sim/network.c tests/sim/network.h \
	tests/sim/node.c tests/sim/node.h \
	tests/sim/notifier.c tests/sim/notifier.h \
	tests/sim/oracle.h tests/sim/oracle_internal.h \
	tests/sim/oracle_disk.c \
	tests/sim/oracle_election.c \
	tests/sim/oracle_history.c \
	tests/sim/oracle_link.c \
	tests/sim/oracle_log.c \
	tests/sim/oracle_register.c \
	tests/sim/oracle_session.c \
	tests/sim/oracle_watch.c \
	tests/sim/past_short.c \
	tests/sim/quota_step.c \
	tests/sim/releases.c tests/sim/releases.h \
	tests/sim/shadow.c tests/sim/shadow.h \
	tests/sim/shrink.c tests/sim/shrink.h \
	tests/sim/voter_changes.c tests/sim/voter_changes.h \
	tests/sim/swarm.c \
	tests/sim/tables_memory.c \
	tests/sim/lock_client.c tests/sim/lock_client.h \
	tests/sim/tenant.c tests/sim/tenant.h \
	tests/sim/uplink.c tests/sim/uplink.h \
	tests/sim/watcher.c tests/sim/watcher.h \
	tests/sim/workload.c tests/sim/workload.h \
	tests/sim/world.c tests/sim/world.h
EXTRA_DIST += tests/sim/README.md tests/sim/marks.py
tests_sim_sim_LDADD = server/libserver.a api/libapi.a edge/libedge.a tests/lib/libdisk.a $(STORAGE_LIBS) \
	$(JSON_LIBS) $(GNUTLS_LIBS)
