// SPDX-License-Identifier: Apache-2.0
// A half-close is preserved: the client's EOF is passed on, and the reply still goes back. After
// the client is lost, the protocol's output is read and dropped until it closes, because it must
// find an open socket.
#include "api/http/tunnel.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "base/memory.h"

static void hold(struct held *held, const uint8_t *data, size_t length)
{
    held->data = memory_alloc(length);
    memcpy(held->data, data, length);
    held->length = length;
    held->done = 0;
}

static void release_held(struct held *held)
{
    free(held->data);
    *held = (struct held){0};
}

// Stops relaying to the protocol, which then reads EOF.
static void end_up(struct tunnel *tunnel)
{
    release_held(&tunnel->up);
    tunnel->up_ended = true;
    shutdown(tunnel->fd[TUNNEL_INNER], SHUT_WR);
}

// The shutdown also notifies the code that watches the client's socket (hangup.h). A client
// whose certificate is revoked has not left, and may still use its locks. Reads errno.
static void lose_client(struct tunnel *tunnel)
{
    if (errno == EKEYREVOKED && tunnel->cut != NULL)
        atomic_store(tunnel->cut, true);
    tunnel->broken = true;
    tls_abandon_writes(tunnel->tls);
    release_held(&tunnel->down);
    end_up(tunnel);
    shutdown(tunnel->fd[TUNNEL_WIRE], SHUT_RDWR);
}

static bool should_retry(int error)
{
    return error == EAGAIN || error == EINTR;
}

// Returns the number of bytes sent, or -1 if the other end is gone.
static ssize_t send_up(struct tunnel *tunnel, const uint8_t *data, size_t length)
{
    ssize_t sent = send(tunnel->fd[TUNNEL_INNER], data, length, MSG_DONTWAIT | MSG_NOSIGNAL);

    return sent < 0 && should_retry(errno) ? 0 : sent;
}

static ssize_t send_down(struct tunnel *tunnel, const uint8_t *data, size_t length)
{
    ssize_t sent = tls_write(tunnel->tls, data, length);

    return sent < 0 && should_retry(errno) ? 0 : sent;
}

static void flush_up(struct tunnel *tunnel)
{
    struct held *up = &tunnel->up;
    ssize_t sent = send_up(tunnel, up->data + up->done, up->length - up->done);

    if (sent < 0)
        end_up(tunnel);
    else if ((up->done += (size_t)sent) == up->length)
        release_held(up);
}

void tunnel_pass_up(struct tunnel *tunnel, const uint8_t *data, size_t length)
{
    ssize_t sent = send_up(tunnel, data, length);

    tunnel->received += length;
    if (sent < 0)
        end_up(tunnel);
    else if ((size_t)sent < length)
        hold(&tunnel->up, data + sent, length - (size_t)sent);
}

static void carry_up(struct tunnel *tunnel, uint8_t *scratch)
{
    ssize_t got = tls_read(tunnel->tls, scratch, TUNNEL_SCRATCH_BYTES);

    // A client that closes without close_notify may still be reading. If not, a write will fail.
    if (got == 0 || (got < 0 && errno == ECONNRESET)) {
        end_up(tunnel);
        shutdown(tunnel->fd[TUNNEL_WIRE], SHUT_RD); // lets hangup.h notice it
    } else if (got < 0) {
        if (!should_retry(errno))
            lose_client(tunnel);
    } else {
        tunnel_pass_up(tunnel, scratch, (size_t)got);
    }
}

static void finish_if_drained(struct tunnel *tunnel)
{
    if (tunnel->down_ended && tunnel->down.data == NULL)
        tunnel->over = tunnel->broken || tls_bye(tunnel->tls);
}

static void flush_down(struct tunnel *tunnel)
{
    struct held *down = &tunnel->down;
    ssize_t sent = send_down(tunnel, down->data + down->done, down->length - down->done);

    if (sent < 0)
        lose_client(tunnel);
    else if ((down->done += (size_t)sent) == down->length)
        release_held(down);
}

static void carry_down(struct tunnel *tunnel, uint8_t *scratch)
{
    ssize_t got = recv(tunnel->fd[TUNNEL_INNER], scratch, TUNNEL_SCRATCH_BYTES, MSG_DONTWAIT);

    if (got < 0 && should_retry(errno))
        return;
    if (got <= 0) {
        tunnel->down_ended = true;
    } else if (!tunnel->broken) {
        ssize_t sent = send_down(tunnel, scratch, (size_t)got);
        if (sent < 0)
            lose_client(tunnel);
        else if (sent < got)
            hold(&tunnel->down, scratch + sent, (size_t)(got - sent));
    }
}

static uint32_t wire_waits_for(const struct tunnel *tunnel)
{
    bool reads = !tunnel->up_ended && tunnel->up.data == NULL;
    bool writes = tunnel->down.data != NULL || tunnel->down_ended;

    if (tunnel->broken)
        return 0;
    return (reads ? EPOLLIN : 0u) | (writes ? EPOLLOUT : 0u);
}

uint32_t tunnel_waits_for(const struct tunnel *tunnel, enum tunnel_end end)
{
    bool reads = !tunnel->down_ended && tunnel->down.data == NULL;

    if (tunnel->over)
        return 0;
    if (end == TUNNEL_WIRE)
        return wire_waits_for(tunnel);
    return (reads ? EPOLLIN : 0u) | (tunnel->up.data != NULL ? EPOLLOUT : 0u);
}

// After a hangup or an error, an end counts as readable and writable: the attempt reveals its
// state.
void tunnel_carry(struct tunnel *tunnel, enum tunnel_end end, uint32_t events, uint8_t *scratch)
{
    uint32_t waits_for = tunnel_waits_for(tunnel, end);

    if ((events & ~(uint32_t)(EPOLLIN | EPOLLOUT)) == 0)
        waits_for &= events;
    if (end == TUNNEL_WIRE) {
        if ((waits_for & EPOLLOUT) != 0 && tunnel->down.data != NULL)
            flush_down(tunnel);
        if ((waits_for & EPOLLIN) != 0 && !tunnel->broken)
            carry_up(tunnel, scratch);
    } else {
        if ((waits_for & EPOLLOUT) != 0)
            flush_up(tunnel);
        if ((waits_for & EPOLLIN) != 0)
            carry_down(tunnel, scratch);
    }
    finish_if_drained(tunnel);
}

void tunnel_take_down(struct tunnel *tunnel, struct buffer *into, uint8_t *scratch)
{
    struct held *down = &tunnel->down;
    ssize_t got;

    if (down->data != NULL)
        buffer_append(into, down->data + down->done, down->length - down->done);
    release_held(down);
    while ((got = recv(tunnel->fd[TUNNEL_INNER], scratch, TUNNEL_SCRATCH_BYTES, MSG_DONTWAIT)) > 0)
        buffer_append(into, scratch, (size_t)got);
}

void tunnel_deinit(struct tunnel *tunnel)
{
    release_held(&tunnel->up);
    release_held(&tunnel->down);
}
