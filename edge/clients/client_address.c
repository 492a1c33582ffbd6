// SPDX-License-Identifier: Apache-2.0
// A wildcard listener uses IPv6 sockets, on which IPv4 clients appear as ::ffff:10.0.0.7.
#include "edge/clients/client_address.h"

#include <arpa/inet.h>
#include <linux/rtnetlink.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

uint8_t client_address_bytes(const struct client_address *address, uint8_t into[16])
{
    const struct in6_addr *v6 = &address->v6.sin6_addr;

    if (address->any.sa_family == AF_INET)
        memcpy(into, &address->v4.sin_addr, 4);
    else if (address->any.sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(v6))
        memcpy(into, &v6->s6_addr[12], 4);
    else if (address->any.sa_family == AF_INET6)
        memcpy(into, v6->s6_addr, 16);
    else
        return 0;
    return address->any.sa_family == AF_INET6 && !IN6_IS_ADDR_V4MAPPED(v6) ? 16 : 4;
}

void client_address_write(const struct client_address *address, char into[INET6_ADDRSTRLEN])
{
    uint8_t bytes[16];
    uint8_t length = client_address_bytes(address, bytes);

    into[0] = '\0';
    if (length > 0)
        inet_ntop(length == 4 ? AF_INET : AF_INET6, bytes, into, INET6_ADDRSTRLEN);
}

bool client_address_is_local(const struct client_address *address)
{
    const struct in6_addr *v6 = &address->v6.sin6_addr;

    if (address->any.sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(v6))
        return v6->s6_addr[12] == IN_LOOPBACKNET;
    if (address->any.sa_family == AF_INET6)
        return IN6_IS_ADDR_LOOPBACK(v6);
    return ntohl(address->v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}

// ---- Detecting a router -------------------------------------------------------------------------

// A netlink request for the route to an address, as in `ip route get`. Its cost does not depend on
// the number of interfaces.
struct route_question {
    struct nlmsghdr header;
    struct rtmsg route;
    struct rtattr attribute;
    uint8_t address[16];
};

static bool has_router(const struct nlmsghdr *answer)
{
    const struct rtmsg *route = NLMSG_DATA(answer);
    const struct rtattr *attribute = RTM_RTA(route);
    size_t left = RTM_PAYLOAD(answer);

    for (; RTA_OK(attribute, left); attribute = RTA_NEXT(attribute, left)) {
        if (attribute->rta_type == RTA_GATEWAY || attribute->rta_type == RTA_VIA)
            return true;
    }
    return false;
}

// Returns the length of the answer. The kernel answers during send(), so this never blocks.
static ssize_t ask_kernel(const struct route_question *question, void *answer, size_t size)
{
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);

    if (fd < 0)
        return -1;
    ssize_t length = send(fd, question, question->header.nlmsg_len, 0);
    if (length > 0)
        length = recv(fd, answer, size, MSG_DONTWAIT);
    close(fd);
    return length;
}

bool client_address_is_near(const struct client_address *address)
{
    struct route_question question = {
        .header = {.nlmsg_type = RTM_GETROUTE, .nlmsg_flags = NLM_F_REQUEST}};
    uint8_t length = client_address_bytes(address, question.address);
    union {
        struct nlmsghdr header;
        uint8_t bytes[4096];
    } answer;

    if (length == 0 || client_address_is_local(address))
        return length != 0;
    question.route.rtm_family = length == 4 ? AF_INET : AF_INET6;
    question.route.rtm_dst_len = (uint8_t)(8 * length);
    question.attribute = (struct rtattr){(uint16_t)RTA_LENGTH(length), RTA_DST};
    question.header.nlmsg_len = (uint32_t)offsetof(struct route_question, address) + length;
    ssize_t got = ask_kernel(&question, &answer, sizeof answer);
    return got <= 0 || !NLMSG_OK(&answer.header, (size_t)got) ||
           answer.header.nlmsg_type != RTM_NEWROUTE || !has_router(&answer.header);
}
