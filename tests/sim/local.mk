# The simulator: runs a cluster in one thread, with the real driver and core, in an environment driven by random
# choices. Its machine.c and tables_memory.c replace members of the archives, because they are linked first.
check_PROGRAMS += tests/sim/sim
tests_sim_sim_SOURCES = \
	tests/sim/choice.c tests/sim/choice.h \
	tests/sim/distance.c tests/sim/distance.h \
	tests/sim/epochs.c tests/sim/epochs.h \
	tests/sim/faults.c tests/sim/faults.h \
	tests/sim/main.c \
	tests/sim/network.c tests/sim/network.h \
	tests/sim/releases.c tests/sim/releases.h \
	tests/sim/shrink.c tests/sim/shrink.h \
	tests/sim/swarm.c \
	tests/sim/trigger.c tests/sim/trigger.h \
	tests/sim/uplink.c tests/sim/uplink.h \
	tests/sim/voter_changes.c tests/sim/voter_changes.h \
	tests/sim/world.c tests/sim/world.h \
	tests/sim/checks/model.c tests/sim/checks/model.h \
	tests/sim/checks/model_access.c tests/sim/checks/model_access.h \
	tests/sim/checks/model_counter.c tests/sim/checks/model_counter.h \
	tests/sim/checks/model_erase.c tests/sim/checks/model_erase.h \
	tests/sim/checks/model_tenant.c tests/sim/checks/model_tenant.h \
	tests/sim/checks/oracle.h tests/sim/checks/oracle_internal.h \
	tests/sim/checks/oracle_disk.c \
	tests/sim/checks/oracle_election.c \
	tests/sim/checks/oracle_history.c \
	tests/sim/checks/oracle_link.c \
	tests/sim/checks/oracle_log.c \
	tests/sim/checks/oracle_register.c \
	tests/sim/checks/oracle_session.c \
	tests/sim/checks/oracle_watch.c \
	tests/sim/checks/shadow.c tests/sim/checks/shadow.h \
	tests/sim/clients/lock_client.c tests/sim/clients/lock_client.h \
	tests/sim/clients/session_client.c tests/sim/clients/session_client.h \
	tests/sim/clients/tenant.c tests/sim/clients/tenant.h \
	tests/sim/clients/user_client.c tests/sim/clients/user_client.h \
	tests/sim/clients/watcher.c tests/sim/clients/watcher.h \
	tests/sim/clients/workload.c tests/sim/clients/workload.h \
	tests/sim/node/apply.c \
	tests/sim/node/bulk.c \
	tests/sim/node/catchup.c \
	tests/sim/node/flush.c \
	tests/sim/node/handshake.c tests/sim/node/handshake.h \
	tests/sim/node/history_short.c \
	tests/sim/node/hub_events.c \
	tests/sim/node/machine.c tests/sim/node/machine.h \
	tests/sim/node/node.c tests/sim/node/node.h \
	tests/sim/node/node_sessions.c tests/sim/node/node_sessions.h \
	tests/sim/node/notifier.c tests/sim/node/notifier.h \
	tests/sim/node/past_short.c \
	tests/sim/node/quota_step.c \
	tests/sim/node/tables_memory.c
EXTRA_DIST += tests/sim/README.md tests/sim/marks.py
tests_sim_sim_LDADD = server/libserver.a api/libapi.a edge/libedge.a tests/lib/libdisk.a $(STORAGE_LIBS) \
	$(JSON_LIBS) $(GNUTLS_LIBS) $(CURL_LIBS)

check_PROGRAMS += tests/sim/test_uplink
tests_sim_test_uplink_SOURCES = tests/sim/test_uplink.c tests/sim/uplink.c
tests_sim_test_uplink_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)
