# cli/: the `curlew` command, a client of the HTTP API. Of the daemon's code, it links only base/ and the rules for
# paths.
bin_PROGRAMS += curlew
curlew_SOURCES = \
	cli/acl.c cli/acl.h \
	cli/agent.c cli/agent.h \
	cli/arguments.c cli/arguments.h \
	cli/call.c cli/call.h \
	cli/client.c cli/client.h \
	cli/complete.c cli/complete.h \
	cli/copy.c cli/copy.h \
	cli/copy_files.h cli/copy_names.c cli/copy_read.c cli/copy_write.c \
	cli/copy_lines.h cli/copy_lines.c cli/copy_foreign.c \
	cli/curl_line.c cli/curl_line.h \
	cli/ensemble.c cli/ensemble.h \
	cli/ensemble_copy.c \
	cli/exchange.c cli/exchange.h \
	cli/descendants.c cli/descendants.h \
	cli/foreground.c cli/foreground.h \
	cli/grants.c cli/grants.h \
	cli/guarded.c cli/guarded.h \
	cli/health.c cli/health.h \
	cli/json.c cli/json.h \
	cli/kept_file.c cli/kept_file.h \
	cli/lines.h \
	cli/main.c \
	cli/membership.c cli/membership.h \
	cli/merge.c cli/merge.h cli/merge_cluster.c cli/merge_ensemble.c \
	cli/notify.c cli/notify.h \
	cli/outage.c cli/outage.h \
	cli/output.c cli/output.h \
	cli/pages.c cli/pages.h \
	cli/lock_entry.c cli/lock_entry.h \
	cli/plan.c cli/plan.h \
	cli/problem.c cli/problem.h \
	cli/process.c cli/process.h \
	cli/settings.c cli/settings.h \
	cli/source.c cli/source.h \
	cli/stream.c cli/stream.h \
	cli/target.c cli/target.h \
	cli/token_source.c cli/token_source.h \
	cli/subcommands/api.c \
	cli/subcommands/backup.c \
	cli/subcommands/changes.c cli/subcommands/changes.h \
	cli/subcommands/diff.c \
	cli/subcommands/edit.c \
	cli/subcommands/export.c \
	cli/subcommands/find.c \
	cli/subcommands/get.c \
	cli/subcommands/groups.c \
	cli/subcommands/hit.c cli/subcommands/hit.h \
	cli/subcommands/import.c \
	cli/subcommands/join.c \
	cli/subcommands/lock.c \
	cli/subcommands/log.c \
	cli/subcommands/ls.c \
	cli/subcommands/members.c \
	cli/subcommands/put.c \
	cli/subcommands/rm.c \
	cli/subcommands/sessions.c \
	cli/subcommands/status.c \
	cli/subcommands/token.c \
	cli/subcommands/tree.c \
	cli/subcommands/unlock.c \
	cli/subcommands/undo.c \
	cli/subcommands/upgrade.c \
	cli/subcommands/user.c \
	cli/subcommands/watch.c \
	cli/subcommands/who.c cli/subcommands/who.h \
	cli/subcommands/whoami.c \
	cli/subcommands/subcommands.c cli/subcommands/subcommands.h
curlew_LDADD = storage/libstorage.a base/libbase.a $(CURL_LIBS) $(JSON_LIBS) $(GNUTLS_LIBS)

dist_man_MANS += cli/curlew.1

bashcompletiondir = $(datadir)/bash-completion/completions
dist_bashcompletion_DATA = cli/completion/curlew
zshcompletiondir = $(datadir)/zsh/site-functions
dist_zshcompletion_DATA = cli/completion/_curlew
fishcompletiondir = $(datadir)/fish/vendor_completions.d
dist_fishcompletion_DATA = cli/completion/curlew.fish
