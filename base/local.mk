# base/: general utilities. Depends only on libc, libxxhash, json-c and gnutls, and on no other layer.
noinst_LIBRARIES += base/libbase.a
base_libbase_a_SOURCES = \
	base/assert.c base/assert.h \
	base/blob.c base/blob.h \
	base/bytes.c base/bytes.h \
	base/clock.c base/clock.h \
	base/condition.c base/condition.h \
	base/errors.c base/errors.h \
	base/exposition.c base/exposition.h \
	base/failure.c base/failure.h \
	base/fifo.h \
	base/hash.c base/hash.h \
	base/hash_bytes.c base/hash_bytes.h \
	base/host_port.c base/host_port.h \
	base/json_tree.c base/json_tree.h \
	base/jute.c base/jute.h \
	base/libcurl.h \
	base/line_queue.c base/line_queue.h \
	base/log.c base/log.h \
	base/log_json.c base/log_json.h \
	base/mailbox.c base/mailbox.h \
	base/map.c base/map.h \
	base/memory.c base/memory.h \
	base/metrics.c base/metrics.h \
	base/needle.c base/needle.h \
	base/numbers.h \
	base/random.c base/random.h \
	base/text.c base/text.h \
	base/timestamp.c base/timestamp.h \
	base/utf8.c base/utf8.h \
	base/files/directory_lock.c base/files/directory_lock.h \
	base/files/file.c base/files/file.h \
	base/files/small_file.c base/files/small_file.h \
	base/json/strict.c base/json/strict.h base/json/tokens.h \
	base/credentials/cluster_key.c base/credentials/cluster_key.h \
	base/credentials/java_subject.c base/credentials/java_subject.h \
	base/credentials/loader.c base/credentials/loader.h \
	base/credentials/name_limits.c base/credentials/name_limits.h \
	base/credentials/reloads.c base/credentials/reloads.h \
	base/credentials/secret_text.c base/credentials/secret_text.h \
	base/credentials/subject.c base/credentials/subject.h \
	base/credentials/tls.c base/credentials/tls.h \
	base/credentials/tls_context.c base/credentials/tls_parts.h \
	base/credentials/tls_files.c base/credentials/tls_files.h
