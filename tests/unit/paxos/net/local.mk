# Unit tests of paxos/net/.
PEERS_FIXTURE = tests/unit/paxos/net/party.c tests/unit/paxos/net/party.h
PEERS_TESTS = \
	tests/unit/paxos/net/test_dialler \
	tests/unit/paxos/net/test_frame tests/unit/paxos/net/test_http2 \
	tests/unit/paxos/net/test_peers tests/unit/paxos/net/test_secret \
	tests/unit/paxos/net/test_unknown_peers tests/unit/paxos/net/test_tls
check_PROGRAMS += $(PEERS_TESTS)
tests_unit_paxos_net_test_dialler_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)
tests_unit_paxos_net_test_frame_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)
tests_unit_paxos_net_test_http2_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)
tests_unit_paxos_net_test_peers_SOURCES = tests/unit/paxos/net/test_peers.c $(PEERS_FIXTURE)
tests_unit_paxos_net_test_peers_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)
tests_unit_paxos_net_test_unknown_peers_SOURCES = tests/unit/paxos/net/test_unknown_peers.c \
	tests/unit/paxos/net/fake_peer.c tests/unit/paxos/net/fake_peer.h $(PEERS_FIXTURE)
tests_unit_paxos_net_test_unknown_peers_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)
tests_unit_paxos_net_test_secret_SOURCES = tests/unit/paxos/net/test_secret.c \
	tests/unit/paxos/net/fake_peer.c tests/unit/paxos/net/fake_peer.h $(PEERS_FIXTURE)
tests_unit_paxos_net_test_secret_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)
tests_unit_paxos_net_test_tls_SOURCES = tests/unit/paxos/net/test_tls.c \
	tests/unit/paxos/net/certificates.c tests/unit/paxos/net/certificates.h \
	tests/unit/paxos/net/fake_peer.c tests/unit/paxos/net/fake_peer.h $(PEERS_FIXTURE)
tests_unit_paxos_net_test_tls_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/paxos/net/test_secret_forms
tests_unit_paxos_net_test_secret_forms_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/paxos/net/test_candidates tests/unit/paxos/net/test_stale_names
tests_unit_paxos_net_test_candidates_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)
tests_unit_paxos_net_test_stale_names_SOURCES = tests/unit/paxos/net/test_stale_names.c $(PEERS_FIXTURE)
tests_unit_paxos_net_test_stale_names_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/paxos/net/test_question
tests_unit_paxos_net_test_question_SOURCES = tests/unit/paxos/net/test_question.c \
	tests/unit/paxos/net/certificates.c tests/unit/paxos/net/certificates.h $(PEERS_FIXTURE)
tests_unit_paxos_net_test_question_LDADD = $(PEERS_LIBS) $(CMOCKA_LIBS)
