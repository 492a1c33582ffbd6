# admin/: the program curlewd, and everything that it does besides running a node.
noinst_LIBRARIES += admin/libadmin.a
admin_libadmin_a_SOURCES = \
	admin/adopt/admission.c admin/adopt/admission.h \
	admin/adopt/adopt.c admin/adopt/adopt.h \
	admin/adopt/digest.c admin/adopt/digest.h \
	admin/adopt/draft.c admin/adopt/draft.h \
	admin/adopt/files.c admin/adopt/files.h \
	admin/adopt/identities.c admin/adopt/identities.h \
	admin/adopt/input.c admin/adopt/input.h \
	admin/adopt/others.c admin/adopt/others.h \
	admin/adopt/ports.c admin/adopt/ports.h \
	admin/adopt/process.c admin/adopt/process.h \
	admin/adopt/properties.c admin/adopt/properties.h \
	admin/adopt/provenance.c admin/adopt/provenance.h \
	admin/adopt/reading.c admin/adopt/reading.h \
	admin/adopt/replay.c admin/adopt/replay.h \
	admin/adopt/running.c admin/adopt/running.h \
	admin/adopt/snapshot.c admin/adopt/snapshot.h \
	admin/adopt/stale.c admin/adopt/stale.h \
	admin/adopt/supers.c admin/adopt/supers.h \
	admin/adopt/survey.c admin/adopt/survey.h \
	admin/adopt/txn_log.c admin/adopt/txn_log.h \
	admin/adopt/zoo_cfg.c admin/adopt/zoo_cfg.h \
	admin/backup/check.c admin/backup/check.h \
	admin/backup/choice.c admin/backup/choice.h \
	admin/backup/export.c admin/backup/export.h \
	admin/backup/file_kind.c admin/backup/file_kind.h \
	admin/backup/restore.c admin/backup/restore.h \
	admin/backup/source.c admin/backup/source.h \
	admin/backup/survivors.c admin/backup/survivors.h \
	admin/service/defaults.c admin/service/defaults.h \
	admin/service/key_store.c admin/service/key_store.h \
	admin/service/systemctl.c admin/service/systemctl.h \
	admin/service/text_file.c admin/service/text_file.h \
	admin/service/unit.c admin/service/unit.h \
	admin/service/vacate.c admin/service/vacate.h \
	admin/takeover/armed.c admin/takeover/armed.h \
	admin/takeover/command.c admin/takeover/command.h \
	admin/takeover/host.c admin/takeover/host.h \
	admin/takeover/key_files.c admin/takeover/key_files.h \
	admin/takeover/keys.c admin/takeover/keys.h \
	admin/takeover/order.c admin/takeover/order.h \
	admin/takeover/origin.c admin/takeover/origin.h \
	admin/takeover/pact.c admin/takeover/pact.h \
	admin/takeover/reach.c admin/takeover/reach.h \
	admin/takeover/service.c admin/takeover/service.h \
	admin/takeover/serving.c admin/takeover/serving.h \
	admin/takeover/settings.c admin/takeover/settings.h \
	admin/takeover/target.c admin/takeover/target.h \
	admin/tools/dial.c admin/tools/dial.h \
	admin/tools/health.c admin/tools/health.h \
	admin/tools/key_trial.c admin/tools/key_trial.h \
	admin/tools/setup.c admin/tools/setup.h \
	admin/tools/setup_plan.c admin/tools/setup_plan.h \
	admin/tools/setup_settings.c admin/tools/setup_settings.h \
	admin/tools/task.c admin/tools/task.h

bin_PROGRAMS += curlewd
curlewd_SOURCES = admin/main.c
curlewd_LDADD = admin/libadmin.a server/libserver.a api/libapi.a zookeeper/libzookeeper.a $(SASL_LIBS) edge/libedge.a storage/libstorage.a \
	paxos/net/libpeers.a paxos/libpaxos.a base/libbase.a $(UV_LIBS) $(NGHTTP2_LIBS) $(MHD_LIBS) $(JSON_LIBS) $(GNUTLS_LIBS) $(LMDB_LIBS) $(ZLIB_LIBS) \
	$(CURL_LIBS)

# Install curlewd in bin, because cron and ordinary users have no sbin in their PATH. Add a link in sbin for units and
# scripts that use that path.
install-exec-hook:
	$(MKDIR_P) '$(DESTDIR)$(sbindir)'
	test '$(DESTDIR)$(sbindir)' -ef '$(DESTDIR)$(bindir)' || ln -sfr '$(DESTDIR)$(bindir)/curlewd' '$(DESTDIR)$(sbindir)/curlewd'
uninstall-hook:
	rm -f '$(DESTDIR)$(sbindir)/curlewd'
