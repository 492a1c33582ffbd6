# The programs that ./dev bench runs; built on demand.
EXTRA_PROGRAMS += bench/baseline bench/bare_loop bench/load bench/streams bench/callers bench/zk_load bench/limit bench/api_load bench/fleet_load
bench_baseline_LDADD = $(MHD_LIBS)
bench_bare_loop_SOURCES = bench/bare_loop.c bench/figures.c bench/figures.h
bench_bare_loop_LDADD = $(GNUTLS_LIBS)
bench_streams_SOURCES = bench/streams.c bench/figures.c bench/figures.h
bench_streams_LDADD = $(GNUTLS_LIBS)
bench_load_SOURCES = bench/load.c bench/figures.c bench/figures.h
bench_callers_LDADD = $(GNUTLS_LIBS)
bench_zk_load_SOURCES = bench/zk_load.c bench/figures.c bench/figures.h
bench_limit_SOURCES = bench/limit.c bench/figures.c bench/figures.h
bench_limit_LDADD = base/libbase.a $(GNUTLS_LIBS)
BENCH_CLIENT = bench/channel.c bench/channel.h bench/figures.c bench/figures.h bench/grpc.c bench/grpc.h
bench_api_load_SOURCES = bench/api_load.c $(BENCH_CLIENT)
bench_api_load_LDADD = $(NGHTTP2_LIBS) $(GNUTLS_LIBS)
bench_fleet_load_SOURCES = bench/fleet_load.c $(BENCH_CLIENT)
bench_fleet_load_LDADD = $(NGHTTP2_LIBS) $(GNUTLS_LIBS)
CLEANFILES += $(EXTRA_PROGRAMS)
.PHONY: benchmarks
benchmarks: curlewd bench/baseline bench/bare_loop bench/load bench/streams bench/callers bench/zk_load bench/limit bench/api_load bench/fleet_load
EXTRA_DIST += bench/README.md bench/entered.c bench/StarvedHolders.java bench/client_jobs.mjs bench/starved_clients.mjs bench/go_clients $(wildcard $(srcdir)/bench/*.py)
