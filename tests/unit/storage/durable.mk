# Unit tests of storage/durable/, except those of checkpoints, which are in replicated.mk.
check_LIBRARIES += tests/lib/libdisk.a
tests_lib_libdisk_a_SOURCES = \
	tests/lib/disk_fake.c tests/lib/disk_fake.h \
	tests/lib/disk_fake_file.c tests/lib/disk_fake_file.h \
	tests/lib/journal_fixture.c tests/lib/journal_fixture.h
DISK_LIBS = tests/lib/libdisk.a $(STORAGE_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_disk
tests_unit_storage_durable_test_disk_LDFLAGS = -Wl,--wrap=fsync
tests_unit_storage_durable_test_disk_LDADD = $(DISK_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_identity
tests_unit_storage_durable_test_identity_LDADD = $(DISK_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_journal
tests_unit_storage_durable_test_journal_SOURCES = tests/unit/storage/durable/test_journal.c \
	tests/unit/storage/durable/opened_journal.h
tests_unit_storage_durable_test_journal_LDADD = $(DISK_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_journal_recovery
tests_unit_storage_durable_test_journal_recovery_SOURCES = tests/unit/storage/durable/test_journal_recovery.c \
	tests/unit/storage/durable/opened_journal.h
tests_unit_storage_durable_test_journal_recovery_LDADD = $(DISK_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_journal_rules
tests_unit_storage_durable_test_journal_rules_LDADD = $(STORAGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_journal_damage
tests_unit_storage_durable_test_journal_damage_SOURCES = tests/unit/storage/durable/test_journal_damage.c \
	tests/unit/storage/durable/opened_journal.h
tests_unit_storage_durable_test_journal_damage_LDADD = $(DISK_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_journal_skip
tests_unit_storage_durable_test_journal_skip_LDADD = $(DISK_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/storage/durable/test_journal_read
tests_unit_storage_durable_test_journal_read_SOURCES = tests/unit/storage/durable/test_journal_read.c \
	tests/unit/storage/durable/opened_journal.h
tests_unit_storage_durable_test_journal_read_LDADD = $(DISK_LIBS) $(CMOCKA_LIBS)
