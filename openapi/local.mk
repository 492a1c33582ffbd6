# Compiles the OpenAPI contract into a C array, with the version filled in, so that the server can serve it.
nodist_api_libapi_a_SOURCES += api/openapi_text.c
EXTRA_DIST += openapi/openapi.yaml
CLEANFILES += api/openapi_text.c
api/openapi_text.c: $(srcdir)/openapi/openapi.yaml $(srcdir)/openapi/local.mk $(top_srcdir)/configure.ac
	@$(MKDIR_P) api
	$(AM_V_GEN){ \
	  echo '#include "api/openapi.h"'; \
	  echo 'const unsigned char openapi_text[] = {'; \
	  sed 's/@VERSION''@/$(PACKAGE_VERSION)/' $(srcdir)/openapi/openapi.yaml | od -An -v -tu1 | sed 's/\([0-9][0-9]*\)/\1,/g'; \
	  echo '};'; \
	  echo 'const size_t openapi_length = sizeof openapi_text;'; \
	} > $@.tmp && mv $@.tmp $@
