# edge/: connections, limits and change notifications, shared by all client protocols.
noinst_LIBRARIES += edge/libedge.a
edge_libedge_a_SOURCES = \
	edge/admission.c edge/admission.h \
	edge/audit.c edge/audit.h \
	edge/audit_file.c edge/audit_file.h \
	edge/backend.h \
	edge/budget.c edge/budget.h \
	edge/client_address.c edge/client_address.h \
	edge/client_host.c edge/client_host.h \
	edge/cluster_name.c edge/cluster_name.h \
	edge/credential.c edge/credential.h \
	edge/deadlines.c edge/deadlines.h \
	edge/door.c edge/door.h \
	edge/access_mode.c edge/access_mode.h \
	edge/expiry.c edge/expiry.h \
	edge/figures.h \
	edge/hangup.c edge/hangup.h \
	edge/hub.c edge/hub.h \
	edge/hub_keys.c edge/hub_keys.h \
	edge/listen_address.c edge/listen_address.h \
	edge/listener.c edge/listener.h \
	edge/frontend.c edge/frontend.h \
	edge/monitor.c edge/monitor.h \
	edge/path_hash.c edge/path_hash.h \
	edge/protocol.h \
	edge/rates.c edge/rates.h \
	edge/rebind.c edge/rebind.h \
	edge/root_token.c edge/root_token.h \
	edge/session_changes.c edge/session_changes.h \
	edge/status.h \
	edge/submission.c edge/submission.h \
	edge/token.c edge/token.h \
	edge/tunnel.c edge/tunnel.h \
	edge/busy.c edge/busy.h \
	edge/upgrade.c edge/upgrade.h \
	edge/door_connections.c edge/door_connections.h
