# Unit tests of cli/.
check_PROGRAMS += tests/unit/cli/jobs/test_holder
tests_unit_cli_jobs_test_holder_SOURCES = tests/unit/cli/jobs/test_holder.c cli/jobs/holder.c
tests_unit_cli_jobs_test_holder_LDADD = $(BASE_LIBS) $(CMOCKA_LIBS)
