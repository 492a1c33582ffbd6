# edge/: connections, limits and change notifications, shared by all client protocols.
noinst_LIBRARIES += edge/libedge.a
edge_libedge_a_SOURCES = \
	edge/backend.h \
	edge/cluster_name.c edge/cluster_name.h \
	edge/expiry.c edge/expiry.h \
	edge/figures.h \
	edge/frontend.c edge/frontend.h \
	edge/monitor.c edge/monitor.h \
	edge/protocol.h \
	edge/status.h \
	edge/submission.c edge/submission.h \
	edge/upgrade.c edge/upgrade.h \
	edge/access/access_mode.c edge/access/access_mode.h \
	edge/access/audit.c edge/access/audit.h \
	edge/access/audit_file.c edge/access/audit_file.h \
	edge/access/credential.c edge/access/credential.h \
	edge/access/rates.c edge/access/rates.h \
	edge/access/root_token.c edge/access/root_token.h \
	edge/access/token.c edge/access/token.h \
	edge/clients/admission.c edge/clients/admission.h \
	edge/clients/budget.c edge/clients/budget.h \
	edge/clients/busy.c edge/clients/busy.h \
	edge/clients/client_address.c edge/clients/client_address.h \
	edge/clients/client_host.c edge/clients/client_host.h \
	edge/clients/gradual_stop.c edge/clients/gradual_stop.h \
	edge/clients/hangup.c edge/clients/hangup.h \
	edge/clients/rebind.c edge/clients/rebind.h \
	edge/clients/refusal_log.c edge/clients/refusal_log.h \
	edge/clients/transport.c edge/clients/transport.h \
	edge/door/door.c edge/door/door.h \
	edge/door/door_connections.c edge/door/door_connections.h \
	edge/door/door_log.c edge/door/door_log.h \
	edge/door/handshake_queue.c edge/door/handshake_queue.h \
	edge/door/handshaker.c edge/door/handshaker.h \
	edge/door/listen_address.c edge/door/listen_address.h \
	edge/door/listener.c edge/door/listener.h \
	edge/hub/deadlines.c edge/hub/deadlines.h \
	edge/hub/hub.c edge/hub/hub.h \
	edge/hub/hub_keys.c edge/hub/hub_keys.h \
	edge/hub/path_hash.c edge/hub/path_hash.h \
	edge/hub/session_changes.c edge/hub/session_changes.h
