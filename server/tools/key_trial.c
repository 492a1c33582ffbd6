// SPDX-License-Identifier: Apache-2.0
// With TLS 1.3, the other side judges this side's certificate after this side's handshake has
// ended. So the verdict is the first thing that arrives: an alert, or the settings of HTTP/2.
#include "server/tools/key_trial.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "base/credentials/tls.h"
#include "paxos/net/peers.h"
#include "server/tools/dial.h"

enum { STEP_MS = 3000, STEPS_MAX = 20 };

// A node without TLS is SILENT too: it is about to get the key.
enum verdict { SILENT, ACCEPTED, FOREIGN, REFUSED };

static bool await(int fd, short events)
{
    return poll(&(struct pollfd){.fd = fd, .events = events}, 1, STEP_MS) > 0;
}

static enum verdict converse(struct tls *tls, int fd)
{
    char ignored[TLS_READ_LEAST];
    enum tls_step step = TLS_WANTS_WRITE;
    unsigned steps = 0;

    while (step != TLS_DONE && step != TLS_FAILED && steps++ < STEPS_MAX &&
           await(fd, step == TLS_WANTS_READ ? POLLIN : POLLOUT))
        step = tls_handshake(tls);
    if (step == TLS_FAILED && tls_has_other_key(tls))
        return FOREIGN;
    while (step == TLS_DONE && steps++ < STEPS_MAX && await(fd, POLLIN)) {
        if (tls_read(tls, ignored, sizeof ignored) > 0)
            return ACCEPTED;
        if (errno != EAGAIN)
            return errno == EPROTO ? REFUSED : SILENT;
    }
    return SILENT;
}

static enum verdict try_node(struct tls_context *context, const struct peer_entry *entry,
                             struct failure *why)
{
    char port[8];
    int fd;

    snprintf(port, sizeof port, "%u", (unsigned)entry->port);
    if (dial(entry->host, port, &fd, why) != ERROR_OK)
        return SILENT;
    fcntl(fd, F_SETFL, O_NONBLOCK);
    struct tls *tls = tls_new(context, fd, entry->host);
    enum verdict verdict = converse(tls, fd);
    failure_set(why, ERROR_IO, "%s port %s: %s", entry->host, port, tls_problem(tls));
    tls_free(tls);
    close(fd);
    return verdict;
}

enum error key_trial_run(const struct small_file *key, const struct peer_list *list, uint16_t own,
                         unsigned *accepted, struct failure *silent, struct failure *failure)
{
    struct tls_context *context = NULL;
    enum error error = tls_context_from_key(key, PEER_ALPN, &context, failure);

    *accepted = 0;
    for (size_t i = 0; i < list->count && error == ERROR_OK; i++) {
        const struct peer_entry *entry = &list->entries[i];
        struct failure why = {0};
        if (entry->node == own)
            continue;
        enum verdict verdict = try_node(context, entry, &why);
        *accepted |= (unsigned)(verdict == ACCEPTED) << i;
        if (verdict == SILENT && silent->text[0] == '\0')
            *silent = why;
        if (verdict == FOREIGN)
            error = failure_set(failure, ERROR_FOREIGN,
                                "the node at %s has another cluster key. Use that of its cluster; "
                                "if its key is the wrong one, stop curlewd there first",
                                entry->host);
        if (verdict == REFUSED)
            error = failure_set(failure, ERROR_FOREIGN,
                                "a node does not accept this cluster key (%.400s). Check the "
                                "clocks. To replace a key, first give all nodes the old one "
                                "followed by the new one",
                                why.text);
    }
    tls_context_free(context);
    return error;
}
