// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "edge/clients/rebind.h"

#include "base/clock.h"
#include "edge/clients/client_host.h"

// A request counts from its arrival in the kernel, because a paused node reads it late. If the
// client has closed the connection, the network may have delayed the request together with the
// close. It then counts from the earliest time at which the client can have sent it: when the
// connection was opened, or the previous reply was sent.
struct rebind_request rebind_inspect(int wire, uint64_t read_ns)
{
    uint64_t now_ns = clock_monotonic_ns();
    struct client_traffic traffic = client_host_traffic(wire);
    uint64_t age_ns = (traffic.closed ? traffic.sent_ms : traffic.received_ms) * NS_PER_MS;
    uint64_t sent_ns = age_ns < now_ns ? now_ns - age_ns : 0;

    return (struct rebind_request){.closed = traffic.closed,
                                   .sent_ns = sent_ns < read_ns ? sent_ns : read_ns};
}

// A client may close its sending half directly after the request, and still read the reply.
bool rebind_is_abandoned(struct rebind_request request, uint64_t now_ns)
{
    return request.closed && now_ns > request.sent_ns + REBIND_PATIENCE_MS * NS_PER_MS;
}

bool rebind_is_allowed(struct rebind_request request, uint64_t bound_ns, uint64_t now_ns)
{
    uint64_t news_ms = request.closed ? REBIND_CLOSED_NEWS_MS : REBIND_NEWS_MS;

    return !rebind_is_abandoned(request, now_ns) &&
           bound_ns <= request.sent_ns + news_ms * NS_PER_MS;
}

uint32_t rebind_grace_ms(struct rebind_request request, uint32_t grace_ms, uint64_t now_ns)
{
    return rebind_is_abandoned(request, now_ns) && grace_ms < REBIND_GRACE_MS ? REBIND_GRACE_MS
                                                                              : grace_ms;
}
