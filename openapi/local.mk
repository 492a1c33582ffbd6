# Compiles the OpenAPI contract, as YAML and as JSON, and its reference page into C arrays, so that the server can serve them.
OPENAPI_FILES = openapi/embed.py openapi/openapi.yaml openapi/reference.css openapi/reference.html openapi/reference.js
nodist_api_libapi_a_SOURCES += api/openapi_text.c
EXTRA_DIST += $(OPENAPI_FILES)
CLEANFILES += api/openapi_text.c
api/openapi_text.c: $(OPENAPI_FILES) console/icon.svg $(top_srcdir)/configure.ac
	@$(MKDIR_P) api
	$(AM_V_GEN)$(PYTHON_WITH_YAML) $(srcdir)/openapi/embed.py $(PACKAGE_VERSION) > $@.tmp && mv $@.tmp $@
