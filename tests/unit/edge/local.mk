# Unit tests of edge/.
check_PROGRAMS += tests/unit/edge/door/test_door
tests_unit_edge_door_test_door_SOURCES = tests/unit/edge/door/test_door.c tests/unit/api/check.h
tests_unit_edge_door_test_door_LDADD = $(EDGE_LIBS) $(GNUTLS_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/door/test_handshake_queue
tests_unit_edge_door_test_handshake_queue_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/clients/test_gradual_stop
tests_unit_edge_clients_test_gradual_stop_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/clients/test_hangup
tests_unit_edge_clients_test_hangup_SOURCES = tests/unit/edge/clients/test_hangup.c tests/unit/api/check.h
tests_unit_edge_clients_test_hangup_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/clients/test_rebind
tests_unit_edge_clients_test_rebind_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/clients/test_admission
tests_unit_edge_clients_test_admission_SOURCES = tests/unit/edge/clients/test_admission.c tests/unit/api/check.h
tests_unit_edge_clients_test_admission_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/clients/test_client_address
tests_unit_edge_clients_test_client_address_SOURCES = tests/unit/edge/clients/test_client_address.c tests/unit/api/check.h
tests_unit_edge_clients_test_client_address_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)

# This program measures the kernel's timeouts, so `./dev ci timed` runs it, and `make check` does not.
TIMED_TESTS = tests/unit/edge/clients/test_client_host
EXTRA_PROGRAMS += $(TIMED_TESTS)
tests_unit_edge_clients_test_client_host_SOURCES = tests/unit/edge/clients/test_client_host.c tests/unit/api/check.h
tests_unit_edge_clients_test_client_host_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/access/test_credential
tests_unit_edge_access_test_credential_SOURCES = tests/unit/edge/access/test_credential.c tests/unit/api/check.h
tests_unit_edge_access_test_credential_LDADD = $(EDGE_LIBS) $(GNUTLS_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/hub/test_hub
tests_unit_edge_hub_test_hub_SOURCES = tests/unit/edge/hub/test_hub.c \
	tests/unit/edge/backend.c tests/unit/edge/backend.h tests/unit/api/check.h
tests_unit_edge_hub_test_hub_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)
tests_unit_edge_hub_test_hub_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=busy_timer_begin

check_PROGRAMS += tests/unit/edge/clients/test_busy
tests_unit_edge_clients_test_busy_SOURCES = tests/unit/edge/clients/test_busy.c tests/unit/api/check.h
tests_unit_edge_clients_test_busy_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/door/test_door_tls
tests_unit_edge_door_test_door_tls_SOURCES = tests/unit/edge/door/test_door_tls.c tests/unit/api/check.h \
	tests/unit/paxos/net/certificates.c tests/unit/paxos/net/certificates.h
tests_unit_edge_door_test_door_tls_LDADD = $(EDGE_LIBS) $(GNUTLS_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/access/test_root_token
tests_unit_edge_access_test_root_token_SOURCES = tests/unit/edge/access/test_root_token.c tests/lib/scratch.h
tests_unit_edge_access_test_root_token_LDADD = $(EDGE_LIBS) $(GNUTLS_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/test_upgrade
tests_unit_edge_test_upgrade_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/test_expiry
tests_unit_edge_test_expiry_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/edge/hub/test_path_hash
tests_unit_edge_hub_test_path_hash_LDADD = $(EDGE_LIBS) $(CMOCKA_LIBS)
