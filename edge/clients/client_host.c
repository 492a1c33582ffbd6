// SPDX-License-Identifier: Apache-2.0
// TCP_USER_TIMEOUT counts from the moment the window closes, even if the host answers the probes.
// The kernel also probes no later than when that timeout expires. So it is kept a third of the
// client's timeout ahead of the pause. Probes are then frequent enough, and a host that misses two
// gets no more time.
#include "edge/clients/client_host.h"

#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "base/clock.h"

enum {
    WINDOW_LEAST_BYTES = 1024, // a receive window this small counts as closed
    PROBED_MS = 2000, // allowed time since the answer to a probe; the kernel probes every second
    ESTABLISHED = 1,  // a value of tcpi_state; linux/tcp.h has no name for it
};

void client_host_set_timeout(int fd, uint32_t milliseconds)
{
    int value = (int)milliseconds;

    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &value, sizeof value);
}

// Old kernels do not report the window, which then counts as open. If the call fails, the last
// acknowledgement also counts as very old.
static struct tcp_info ask_kernel(int fd)
{
    struct tcp_info info = {.tcpi_snd_wnd = UINT32_MAX, .tcpi_last_ack_recv = UINT32_MAX};
    socklen_t length = sizeof info;

    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length);
    return info;
}

// A window of one scale unit counts as closed: it keeps reopening even when the client's host has
// no memory left for the data.
static bool is_open(const struct tcp_info *info)
{
    uint32_t unit = 1u << info->tcpi_snd_wscale;

    return info->tcpi_snd_wnd > (unit > WINDOW_LEAST_BYTES ? unit : WINDOW_LEAST_BYTES);
}

bool client_host_has_room(int fd)
{
    struct tcp_info info = ask_kernel(fd);

    return is_open(&info);
}

uint64_t client_host_received(int fd)
{
    return ask_kernel(fd).tcpi_bytes_received;
}

struct client_traffic client_host_traffic(int fd)
{
    struct tcp_info info = ask_kernel(fd);

    return (struct client_traffic){.closed = info.tcpi_state > ESTABLISHED,
                                   .received_ms = info.tcpi_last_data_recv,
                                   .sent_ms = info.tcpi_last_data_sent};
}

// Sets keepalive probes to every second, whatever `milliseconds` is. Returns whether the host has
// answered recently.
static bool is_probed(int fd, const struct tcp_info *info, uint32_t milliseconds)
{
    int every_s = 1;

    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &every_s, sizeof every_s);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &every_s, sizeof every_s);
    return info->tcpi_last_ack_recv <= (milliseconds > PROBED_MS ? milliseconds : PROBED_MS);
}

bool client_host_has_taken_all(int fd)
{
    int left = 0;

    return ioctl(fd, SIOCOUTQ, &left) == 0 && left == 0;
}

bool client_host_answers(int fd, uint32_t milliseconds)
{
    struct tcp_info info = ask_kernel(fd);

    if (!is_open(&info))
        return is_probed(fd, &info, milliseconds);
    return client_host_has_taken_all(fd) || info.tcpi_last_ack_recv <= milliseconds;
}

// ---- Readers that pause ------------------------------------------------------------------------

void pausing_reader_check(struct pausing_reader *reader, int fd, uint64_t now_ns,
                          uint32_t timeout_ms, bool spared)
{
    if (client_host_has_taken_all(fd)) {
        reader->since_ns = 0;
        return;
    }
    struct tcp_info info = ask_kernel(fd);
    if (reader->since_ns == 0 || info.tcpi_bytes_acked != reader->taken) {
        reader->taken = info.tcpi_bytes_acked;
        reader->since_ns = now_ns;
    }
    uint32_t probe_ms = reader->probe_ms != 0 ? reader->probe_ms : timeout_ms;
    // The window may have closed just after the previous check.
    uint64_t paused_ms = (now_ns - reader->since_ns) / NS_PER_MS + probe_ms / PAUSING_READER_CHECKS;
    uint64_t ahead_ms = paused_ms + probe_ms / 3;
    bool under_way = info.tcpi_unacked > 0 && is_open(&info);
    if (!spared || under_way || ahead_ms <= probe_ms)
        client_host_set_timeout(fd, timeout_ms);
    else if (info.tcpi_last_ack_recv <= timeout_ms / 3 * 2)
        client_host_set_timeout(fd, (uint32_t)ahead_ms);
}
