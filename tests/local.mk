# tests/: unit/ has cmocka programs, in folders that mirror the source tree.
BASE_LIBS = base/libbase.a
PAXOS_LIBS = paxos/libpaxos.a $(BASE_LIBS)
PEERS_LIBS = paxos/net/libpeers.a $(PAXOS_LIBS) $(NGHTTP2_LIBS) $(GNUTLS_LIBS) $(UV_LIBS)
STORAGE_LIBS = storage/libstorage.a $(PAXOS_LIBS) $(LMDB_LIBS)
EDGE_LIBS = edge/libedge.a $(STORAGE_LIBS)
API_LIBS = api/libapi.a $(EDGE_LIBS) $(MHD_LIBS) $(JSON_LIBS) $(GNUTLS_LIBS)
ZOOKEEPER_LIBS = zookeeper/libzookeeper.a $(EDGE_LIBS) $(GNUTLS_LIBS)
SERVER_LIBS = server/libserver.a paxos/net/libpeers.a zookeeper/libzookeeper.a $(API_LIBS) $(NGHTTP2_LIBS) $(UV_LIBS) $(ZLIB_LIBS)
TESTS += $(check_PROGRAMS)

include $(srcdir)/tests/unit/base/local.mk
include $(srcdir)/tests/unit/paxos/local.mk
include $(srcdir)/tests/unit/paxos/net/local.mk
include $(srcdir)/tests/unit/storage/durable.mk
include $(srcdir)/tests/unit/storage/replicated.mk
include $(srcdir)/tests/unit/edge/local.mk
include $(srcdir)/tests/unit/api/local.mk
include $(srcdir)/tests/unit/zookeeper/local.mk
include $(srcdir)/tests/unit/server/local.mk
include $(srcdir)/tests/sim/local.mk
include $(srcdir)/tests/bench/local.mk
include $(srcdir)/tests/fuzz/local.mk
include $(srcdir)/tests/sim/marks.mk
include $(srcdir)/tests/mutants/local.mk
include $(srcdir)/tests/upgrades/local.mk
# ./dev test runs REPLAYS (of the fuzz corpora, which do not depend on time) and UNIT_TESTS with ASan and UBSan, and
# THREADED_TESTS with TSan. Add every new test that starts threads to THREADED_TESTS.
REPLAYS = $(filter tests/fuzz/%,$(check_PROGRAMS))
UNIT_TESTS = $(filter tests/unit/%,$(check_PROGRAMS))
THREADED_TESTS = \
	tests/unit/api/http/test_http \
	tests/unit/api/resources/test_entry_stream \
	tests/unit/api/test_read \
	tests/unit/base/test_log_queue \
	tests/unit/edge/test_door \
	tests/unit/edge/test_hangup \
	tests/unit/edge/test_hub \
	tests/unit/edge/test_door_tls \
	tests/unit/edge/test_busy \
	tests/unit/paxos/net/test_peers \
	tests/unit/paxos/net/test_tls \
	tests/unit/server/catchup/test_maintenance \
	tests/unit/server/members/test_bootstrap \
	tests/unit/server/members/test_registration \
	tests/unit/server/replication/test_core_loop \
	tests/unit/storage/durable/test_journal \
	tests/unit/storage/durable/test_journal_read \
	tests/unit/storage/state/test_view
.PHONY: all-tests threaded-tests
all-tests: $(check_PROGRAMS)
threaded-tests: $(THREADED_TESTS)

EXTRA_DIST += tests/rest tests/cli tests/console tests/zookeeper tests/crash tests/cluster tests/containers tests/conftest.py tests/pytest.ini \
	tests/suite tests/tidy.sh tests/circles.py tests/names.sh tests/lint.sh tests/lint tests/unit/cmocka_test.h tests/lib/scratch.h $(wildcard $(srcdir)/tests/lib/*.py)
