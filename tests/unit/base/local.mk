# Unit tests of base/.
check_PROGRAMS += tests/unit/base/test_bytes tests/unit/base/test_text
tests_unit_base_test_bytes_SOURCES = tests/unit/base/test_bytes.c tests/unit/cmocka_test.h
tests_unit_base_test_bytes_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)
tests_unit_base_test_text_SOURCES = tests/unit/base/test_text.c tests/unit/cmocka_test.h
tests_unit_base_test_text_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/base/test_host_port
tests_unit_base_test_host_port_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/base/test_fifo
tests_unit_base_test_fifo_LDADD = $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/base/test_files
tests_unit_base_test_files_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/base/test_map
tests_unit_base_test_map_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/base/test_metrics
tests_unit_base_test_metrics_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/base/test_log_json
tests_unit_base_test_log_json_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/base/test_log_queue
tests_unit_base_test_log_queue_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/base/test_duration
tests_unit_base_test_duration_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/base/test_java_subject
tests_unit_base_test_java_subject_SOURCES = tests/unit/base/test_java_subject.c tests/lib/der.h
tests_unit_base_test_java_subject_LDADD = $(BASE_LIBS) $(GNUTLS_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/base/test_cluster_key
tests_unit_base_test_cluster_key_LDADD = $(BASE_LIBS) $(GNUTLS_LIBS) $(CMOCKA_LIBS)
