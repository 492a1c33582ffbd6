# Unit tests of paxos/.
check_PROGRAMS += tests/unit/paxos/test_core
tests_unit_paxos_test_core_SOURCES = tests/unit/paxos/test_core.c tests/unit/paxos/one_core.h
tests_unit_paxos_test_core_LDADD = $(PAXOS_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/paxos/test_replication
tests_unit_paxos_test_replication_SOURCES = tests/unit/paxos/test_replication.c tests/unit/paxos/one_core.h
tests_unit_paxos_test_replication_LDADD = $(PAXOS_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/paxos/test_message
tests_unit_paxos_test_message_LDADD = $(PAXOS_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/paxos/test_cluster
tests_unit_paxos_test_cluster_SOURCES = tests/unit/paxos/test_cluster.c \
	tests/lib/paxos_cluster.c tests/lib/paxos_cluster.h
tests_unit_paxos_test_cluster_LDADD = $(PAXOS_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/paxos/test_leadership
tests_unit_paxos_test_leadership_SOURCES = tests/unit/paxos/test_leadership.c \
	tests/lib/paxos_cluster.c tests/lib/paxos_cluster.h
tests_unit_paxos_test_leadership_LDADD = $(PAXOS_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/paxos/test_spares
tests_unit_paxos_test_spares_SOURCES = tests/unit/paxos/test_spares.c tests/unit/paxos/one_core.h
tests_unit_paxos_test_spares_LDADD = $(PAXOS_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/paxos/test_epochs
tests_unit_paxos_test_epochs_SOURCES = tests/unit/paxos/test_epochs.c \
	tests/lib/paxos_cluster.c tests/lib/paxos_cluster.h
tests_unit_paxos_test_epochs_LDADD = $(PAXOS_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/paxos/test_stale_disk
tests_unit_paxos_test_stale_disk_SOURCES = tests/unit/paxos/test_stale_disk.c \
	tests/lib/paxos_cluster.c tests/lib/paxos_cluster.h
tests_unit_paxos_test_stale_disk_LDADD = $(PAXOS_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/paxos/test_timing
tests_unit_paxos_test_timing_SOURCES = tests/unit/paxos/test_timing.c \
	tests/lib/paxos_cluster.c tests/lib/paxos_cluster.h
tests_unit_paxos_test_timing_LDADD = $(PAXOS_LIBS) $(CMOCKA_LIBS)
