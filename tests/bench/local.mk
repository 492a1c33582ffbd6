# The programs that ./dev bench runs; built on demand.
EXTRA_PROGRAMS += tests/bench/baseline tests/bench/load tests/bench/streams tests/bench/callers tests/bench/zk_load tests/bench/limit
tests_bench_baseline_LDADD = $(MHD_LIBS)
tests_bench_load_SOURCES = tests/bench/load.c tests/bench/figures.c tests/bench/figures.h
tests_bench_callers_LDADD = $(GNUTLS_LIBS)
tests_bench_zk_load_SOURCES = tests/bench/zk_load.c tests/bench/figures.c tests/bench/figures.h
tests_bench_limit_SOURCES = tests/bench/limit.c tests/bench/figures.c tests/bench/figures.h
tests_bench_limit_LDADD = base/libbase.a $(GNUTLS_LIBS)
CLEANFILES += $(EXTRA_PROGRAMS)
.PHONY: bench
bench: curlewd tests/bench/baseline tests/bench/load tests/bench/streams tests/bench/callers tests/bench/zk_load tests/bench/limit
EXTRA_DIST += tests/bench/entered.c $(wildcard $(srcdir)/tests/bench/*.py)
