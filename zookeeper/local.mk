# zookeeper/: ZooKeeper's protocol, serving the same znodes as api/.
# GSSAPI comes first: GNU SASL brings libgssglue, which has the same function names.
SASL_LIBS = $(GSSAPI_LIBS) $(GSASL_LIBS)
noinst_LIBRARIES += zookeeper/libzookeeper.a
zookeeper_libzookeeper_a_SOURCES = \
	zookeeper/auditing.c zookeeper/auditing.h \
	zookeeper/call.c zookeeper/call.h \
	zookeeper/client.c zookeeper/client.h \
	zookeeper/conversation.c zookeeper/conversation.h \
	zookeeper/identity.c zookeeper/identity.h \
	zookeeper/handshake.c zookeeper/handshake.h \
	zookeeper/jute.c zookeeper/jute.h \
	zookeeper/logins.c zookeeper/logins.h \
	zookeeper/long_read.c zookeeper/long_read.h \
	zookeeper/queue.c zookeeper/queue.h \
	zookeeper/quota_text.c zookeeper/quota_text.h \
	zookeeper/quotas.c zookeeper/quotas.h \
	zookeeper/read.c zookeeper/read.h \
	zookeeper/refusals.c zookeeper/refusals.h \
	zookeeper/sasl/digest.c zookeeper/sasl/kerberos.c zookeeper/sasl/login.h \
	zookeeper/sasl/mechanisms.c zookeeper/sasl/mechanisms.h \
	zookeeper/sasl/passwords.c zookeeper/sasl/passwords.h \
	zookeeper/sasl/sasl.c zookeeper/sasl/sasl.h \
	zookeeper/service.h zookeeper/settings.h \
	zookeeper/watching.c zookeeper/watching.h \
	zookeeper/watches.c zookeeper/watches.h \
	zookeeper/wire.h \
	zookeeper/four_letter.c zookeeper/four_letter.h \
	zookeeper/worker.c zookeeper/worker.h \
	zookeeper/write.c zookeeper/write.h \
	zookeeper/zookeeper.c zookeeper/zookeeper.h
