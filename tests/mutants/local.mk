# The simulator, built from mutated sources. It is built on demand; ./dev ci mutants runs it.
EXTRA_PROGRAMS += tests/mutants/sim
MUTATED = tests/mutants/generated
MUTATED_SOURCES = \
	$(MUTATED)/api_resources_locks_entry_stream.c \
	$(MUTATED)/api_watching_watch.c \
	$(MUTATED)/api_watching_watch_read.c \
	$(MUTATED)/edge_hub_hub_keys.c \
	$(MUTATED)/edge_upgrade.c \
	$(MUTATED)/paxos_acceptor.c \
	$(MUTATED)/paxos_election.c \
	$(MUTATED)/paxos_epochs.c \
	$(MUTATED)/paxos_health.c \
	$(MUTATED)/paxos_paxos.c \
	$(MUTATED)/paxos_proposer.c \
	$(MUTATED)/paxos_reads.c \
	$(MUTATED)/paxos_recovery.c \
	$(MUTATED)/paxos_replication.c \
	$(MUTATED)/paxos_timing.c \
	$(MUTATED)/server_catchup_catchup_tasks.c \
	$(MUTATED)/server_catchup_piece.c \
	$(MUTATED)/server_members_voter_rules.c \
	$(MUTATED)/server_replication_bulk_bulk_window.c \
	$(MUTATED)/server_replication_bulk_pace.c \
	$(MUTATED)/server_replication_flush_group.c \
	$(MUTATED)/server_replication_read_queue.c \
	$(MUTATED)/server_replication_recent_changes.c \
	$(MUTATED)/server_replication_replica.c \
	$(MUTATED)/server_replication_replica_step.c \
	$(MUTATED)/server_replication_shortcut.c \
	$(MUTATED)/server_sessions_session_clock.c \
	$(MUTATED)/server_sessions_session_expiry.c \
	$(MUTATED)/storage_command_sum.c \
	$(MUTATED)/storage_durable_journal.c \
	$(MUTATED)/storage_state_access.c \
	$(MUTATED)/storage_state_access_rows.c \
	$(MUTATED)/storage_state_due.c \
	$(MUTATED)/storage_state_execute.c \
	$(MUTATED)/storage_state_operations_deletion.c \
	$(MUTATED)/storage_state_operations_operations.c \
	$(MUTATED)/storage_state_session.c \
	$(MUTATED)/storage_state_state.c \
	$(MUTATED)/storage_state_tree.c
# Sources of the simulator #include these files, so they are not compiled separately.
MUTATED_PARTS = $(MUTATED)/edge_hub_hub.c $(MUTATED)/storage_state_history.c $(MUTATED)/storage_state_past.c $(MUTATED)/storage_state_quota.c
tests_mutants_sim_CFLAGS = $(AM_CFLAGS) -Wno-parentheses \
	-DHUB_SOURCE='"$(MUTATED)/edge_hub_hub.c"' -DHISTORY_SOURCE='"$(MUTATED)/storage_state_history.c"' \
	-DPAST_SOURCE='"$(MUTATED)/storage_state_past.c"' -DQUOTA_SOURCE='"$(MUTATED)/storage_state_quota.c"'
tests_mutants_sim_SOURCES = $(tests_sim_sim_SOURCES) tests/mutants/chosen.c
nodist_tests_mutants_sim_SOURCES = $(MUTATED_SOURCES)
tests_mutants_sim_LDADD = $(tests_sim_sim_LDADD)
# The empty recipe forces make to check the timestamps of the generated files again.
$(MUTATED_SOURCES) $(MUTATED_PARTS): $(MUTATED)/stamp
	@:
$(MUTATED)/stamp: $(srcdir)/tests/mutants/mutants.py $(wildcard $(srcdir)/api/*/*.c $(srcdir)/api/*/*/*.c $(srcdir)/edge/*.c $(srcdir)/edge/*/*.c $(srcdir)/paxos/*.c $(srcdir)/server/*/*.c $(srcdir)/storage/*/*.c $(srcdir)/storage/*/*/*.c)
	$(AM_V_GEN)/usr/bin/python3 $(srcdir)/tests/mutants/mutants.py generate $(srcdir) $(MUTATED) && touch $@
tests/sim/node/tests_mutants_sim-hub_events.$(OBJEXT): $(MUTATED)/edge_hub_hub.c
tests/sim/node/tests_mutants_sim-history_short.$(OBJEXT): $(MUTATED)/storage_state_history.c
tests/sim/node/tests_mutants_sim-past_short.$(OBJEXT): $(MUTATED)/storage_state_past.c
tests/sim/node/tests_mutants_sim-quota_step.$(OBJEXT): $(MUTATED)/storage_state_quota.c
CLEANFILES += $(MUTATED_SOURCES) $(MUTATED_PARTS) $(MUTATED)/stamp
EXTRA_DIST += tests/mutants/mutants.py
