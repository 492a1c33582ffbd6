# Unit tests of the replicated state, its views and checkpoints.
STATE_FIXTURE = tests/unit/storage/fixture.c tests/unit/storage/fixture.h

check_PROGRAMS += tests/unit/storage/command/test_sum
tests_unit_storage_command_test_sum_SOURCES = tests/unit/storage/command/test_sum.c $(STATE_FIXTURE)
tests_unit_storage_command_test_sum_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/command/test_acl
tests_unit_storage_command_test_acl_SOURCES = tests/unit/storage/command/test_acl.c $(STATE_FIXTURE)
tests_unit_storage_command_test_acl_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_unfinished
tests_unit_storage_state_test_unfinished_SOURCES = tests/unit/storage/state/test_unfinished.c $(STATE_FIXTURE)
tests_unit_storage_state_test_unfinished_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/storage/state/test_erase
tests_unit_storage_state_test_erase_SOURCES = tests/unit/storage/state/test_erase.c $(STATE_FIXTURE)
tests_unit_storage_state_test_erase_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/storage/state/test_past
tests_unit_storage_state_test_past_SOURCES = tests/unit/storage/state/test_past.c $(STATE_FIXTURE)
tests_unit_storage_state_test_past_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_depth
tests_unit_storage_state_test_depth_SOURCES = tests/unit/storage/state/test_depth.c $(STATE_FIXTURE)
tests_unit_storage_state_test_depth_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)
tests_unit_storage_state_test_depth_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=table_get

check_PROGRAMS += tests/unit/storage/state/test_quota
tests_unit_storage_state_test_quota_SOURCES = tests/unit/storage/state/test_quota.c $(STATE_FIXTURE)
tests_unit_storage_state_test_quota_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/command/test_path
tests_unit_storage_command_test_path_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/command/test_command
tests_unit_storage_command_test_command_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_operations
tests_unit_storage_state_test_operations_SOURCES = tests/unit/storage/state/test_operations.c $(STATE_FIXTURE)
tests_unit_storage_state_test_operations_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_execute
tests_unit_storage_state_test_execute_SOURCES = tests/unit/storage/state/test_execute.c $(STATE_FIXTURE)
tests_unit_storage_state_test_execute_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_names
tests_unit_storage_state_test_names_SOURCES = tests/unit/storage/state/test_names.c $(STATE_FIXTURE)
tests_unit_storage_state_test_names_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_tree
tests_unit_storage_state_test_tree_SOURCES = tests/unit/storage/state/test_tree.c $(STATE_FIXTURE)
tests_unit_storage_state_test_tree_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/db/test_front
tests_unit_storage_db_test_front_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/db/test_tables
tests_unit_storage_db_test_tables_SOURCES = tests/unit/storage/db/test_tables.c $(STATE_FIXTURE)
tests_unit_storage_db_test_tables_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/view/test_timeline
tests_unit_storage_view_test_timeline_SOURCES = tests/unit/storage/view/test_timeline.c $(STATE_FIXTURE)
tests_unit_storage_view_test_timeline_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/view/test_lists
tests_unit_storage_view_test_lists_SOURCES = tests/unit/storage/view/test_lists.c $(STATE_FIXTURE)
tests_unit_storage_view_test_lists_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/view/test_view
tests_unit_storage_view_test_view_SOURCES = tests/unit/storage/view/test_view.c $(STATE_FIXTURE)
tests_unit_storage_view_test_view_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_checkpoint
tests_unit_storage_durable_test_checkpoint_SOURCES = tests/unit/storage/durable/test_checkpoint.c $(STATE_FIXTURE)
tests_unit_storage_durable_test_checkpoint_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_history
tests_unit_storage_state_test_history_SOURCES = tests/unit/storage/state/test_history.c $(STATE_FIXTURE)
tests_unit_storage_state_test_history_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_session
tests_unit_storage_state_test_session_SOURCES = tests/unit/storage/state/test_session.c $(STATE_FIXTURE)
tests_unit_storage_state_test_session_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_lock_entries
tests_unit_storage_state_test_lock_entries_SOURCES = tests/unit/storage/state/test_lock_entries.c $(STATE_FIXTURE)
tests_unit_storage_state_test_lock_entries_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_due
tests_unit_storage_state_test_due_SOURCES = tests/unit/storage/state/test_due.c $(STATE_FIXTURE)
tests_unit_storage_state_test_due_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_model
tests_unit_storage_state_test_model_SOURCES = tests/unit/storage/state/test_model.c $(STATE_FIXTURE)
tests_unit_storage_state_test_model_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/view/test_live
tests_unit_storage_view_test_live_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_state
tests_unit_storage_state_test_state_SOURCES = tests/unit/storage/state/test_state.c $(STATE_FIXTURE)
tests_unit_storage_state_test_state_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_checkpoint_draft
tests_unit_storage_durable_test_checkpoint_draft_SOURCES = \
	tests/unit/storage/durable/test_checkpoint_draft.c $(STATE_FIXTURE)
tests_unit_storage_durable_test_checkpoint_draft_LDADD = $(DISK_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_checkpoint_transfer
tests_unit_storage_durable_test_checkpoint_transfer_SOURCES = \
	tests/unit/storage/durable/test_checkpoint_transfer.c $(STATE_FIXTURE)
tests_unit_storage_durable_test_checkpoint_transfer_LDADD = $(DISK_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_restart
tests_unit_storage_state_test_restart_SOURCES = tests/unit/storage/state/test_restart.c $(STATE_FIXTURE)
tests_unit_storage_state_test_restart_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_members
tests_unit_storage_state_test_members_SOURCES = tests/unit/storage/state/test_members.c $(STATE_FIXTURE)
tests_unit_storage_state_test_members_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/command/test_grants
tests_unit_storage_command_test_grants_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_access
tests_unit_storage_state_test_access_SOURCES = tests/unit/storage/state/test_access.c $(STATE_FIXTURE)
tests_unit_storage_state_test_access_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/state/test_logins
tests_unit_storage_state_test_logins_SOURCES = tests/unit/storage/state/test_logins.c $(STATE_FIXTURE)
tests_unit_storage_state_test_logins_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)
