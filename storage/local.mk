# storage/: the replicated state and the durable files. Only this layer includes <lmdb.h>.
noinst_LIBRARIES += storage/libstorage.a
storage_libstorage_a_SOURCES = \
	storage/command/acl.c storage/command/acl.h \
	storage/command/batch.c \
	storage/command/command.c storage/command/command.h \
	storage/command/container.h \
	storage/command/format.c storage/command/format.h \
	storage/command/grants.c storage/command/grants.h \
	storage/command/logins.c storage/command/logins.h \
	storage/command/op_table.h \
	storage/command/path.c storage/command/path.h \
	storage/command/principal.c storage/command/principal.h \
	storage/command/result.c \
	storage/command/sum.c storage/command/sum.h \
	storage/db/front.c storage/db/front.h \
	storage/db/room.h \
	storage/db/tables.h \
	storage/db/undo.c storage/db/undo.h \
	storage/durable/backup_check.c storage/durable/backup_check.h \
	storage/durable/checkpoint.c storage/durable/checkpoint.h \
	storage/durable/checkpoint_directory.c \
	storage/durable/checkpoint_format.c storage/durable/checkpoint_format.h \
	storage/durable/checkpoint_transfer.c storage/durable/checkpoint_transfer.h \
	storage/durable/checkpoint_write.c \
	storage/durable/disk.c storage/durable/disk.h \
	storage/durable/disk_posix.c storage/durable/disk_posix.h \
	storage/durable/download.c storage/durable/download.h \
	storage/durable/identity.c storage/durable/identity.h \
	storage/durable/journal.c storage/durable/journal.h \
	storage/durable/journal_damage.c \
	storage/durable/journal_directory.c \
	storage/durable/journal_format.c storage/durable/journal_format.h \
	storage/durable/journal_group.c \
	storage/durable/journal_internal.h \
	storage/durable/journal_owner.c \
	storage/durable/journal_read.c storage/durable/journal_read.h \
	storage/durable/journal_recovery.c \
	storage/durable/journal_rules.c storage/durable/journal_rules.h \
	storage/durable/journal_segments.c \
	storage/durable/journal_skip.c \
	storage/state/access.c storage/state/access.h \
	storage/state/access_rows.c storage/state/access_rows.h \
	storage/state/acl_rows.c storage/state/acl_rows.h \
	storage/state/adopt.c storage/state/adopt.h \
	storage/state/changes.h \
	storage/state/due.c storage/state/due.h \
	storage/state/former_lists.c storage/state/former_lists.h \
	storage/state/execute.c \
	storage/state/gaps.c storage/state/gaps.h \
	storage/state/history.c storage/state/history.h \
	storage/state/keys.c storage/state/keys.h \
	storage/state/lock_entries.c storage/state/lock_entries.h \
	storage/state/lock_queue.c storage/state/lock_queue.h \
	storage/state/member_rows.h \
	storage/state/members.c storage/state/members.h \
	storage/state/names.c storage/state/names.h \
	storage/state/operations/deletion.c storage/state/operations/deletion.h \
	storage/state/operations/erase.c storage/state/operations/erase.h \
	storage/state/operations/operations.c storage/state/operations/operations.h \
	storage/state/operations/step.c storage/state/operations/step.h \
	storage/state/origins.c storage/state/origins.h \
	storage/state/past.c storage/state/past.h \
	storage/state/position.c storage/state/position.h \
	storage/state/quota.c storage/state/quota.h storage/state/quota_rows.h \
	storage/state/redo.c storage/state/redo.h \
	storage/state/restart.c storage/state/restart.h \
	storage/state/session.c storage/state/session.h \
	storage/state/sessions.h \
	storage/state/state.c storage/state/state.h \
	storage/state/state_internal.h \
	storage/state/tree.c storage/state/tree.h \
	storage/state/unfinished.c storage/state/unfinished.h storage/state/unfinished_rows.h \
	storage/state/znode.h \
	storage/view/access.c storage/view/access.h \
	storage/view/changes.c storage/view/changes.h \
	storage/view/history.c storage/view/history.h \
	storage/view/live.c storage/view/live.h \
	storage/view/history_room.c storage/view/history_room.h \
	storage/view/lists.c storage/view/lists.h \
	storage/view/lock_entries.c storage/view/lock_entries.h \
	storage/view/quota.c storage/view/quota.h \
	storage/view/sessions.c storage/view/sessions.h \
	storage/view/timeline.c storage/view/timeline.h \
	storage/view/tree.c \
	storage/view/unfinished.c storage/view/unfinished.h \
	storage/view/view.c storage/view/view.h \
	storage/view/view_internal.h
# `curlew` links a few files of this archive, and builds without LMDB.
if SERVER
storage_libstorage_a_SOURCES += storage/db/tables.c storage/db/tables_internal.h storage/db/tables_pages.c \
	storage/db/tables_room.c
endif
