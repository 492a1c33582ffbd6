// SPDX-License-Identifier: Apache-2.0
// Nothing can cancel getaddrinfo, so each host has a detached thread, which may outlive the call.
// The last user of an inquiry frees it.
#include "server/adopt/ports.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/condition.h"
#include "base/memory.h"

enum { ADDRESSES_MAX = 8, MS_NS = 1000000 }; // further addresses of a name are ignored

typedef enum port_answer (*examine)(const struct addrinfo *found, uint64_t until_ns);

struct question {
    struct inquiry *inquiry;
    struct host_port address;
    enum port_answer answer;
};

struct inquiry {
    examine examine;
    uint64_t until_ns;
    pthread_mutex_t mutex; // guards the answers and the next two fields
    size_t users;          // the threads and the caller
    bool accepted;
    pthread_cond_t answered;
    struct question questions[];
};

// ---- One host ----------------------------------------------------------------------------------

static int ms_until(uint64_t until_ns)
{
    uint64_t now_ns = clock_monotonic_ns();

    return now_ns < until_ns ? (int)((until_ns - now_ns + MS_NS - 1) / MS_NS) : 0;
}

// Returns the socket, or -1 with errno.
static int begin_connecting(const struct addrinfo *to)
{
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0 || connect(fd, to->ai_addr, to->ai_addrlen) == 0 || errno == EINPROGRESS)
        return fd;
    int code = errno;
    close(fd);
    errno = code;
    return -1;
}

// Closes the socket, and returns the errno of its connection.
static int end_connecting(struct pollfd *attempt)
{
    int code = EIO;

    getsockopt(attempt->fd, SOL_SOCKET, SO_ERROR, &code, &(socklen_t){sizeof code});
    close(attempt->fd);
    attempt->fd = -1;
    return code;
}

static enum port_answer connect_to_all(const struct addrinfo *found, uint64_t until_ns)
{
    struct pollfd attempts[ADDRESSES_MAX];
    size_t count = 0;
    bool accepts = false, refuses = false;

    for (; found != NULL && count < ADDRESSES_MAX && ms_until(until_ns) > 0;
         found = found->ai_next) {
        attempts[count] = (struct pollfd){.fd = begin_connecting(found), .events = POLLOUT};
        if (attempts[count].fd >= 0)
            count++;
        else
            refuses |= errno == ECONNREFUSED;
    }
    size_t waiting = count;
    while (waiting > 0 && !accepts && poll(attempts, count, ms_until(until_ns)) > 0) {
        for (size_t i = 0; i < count; i++) {
            if (attempts[i].revents == 0)
                continue;
            int code = end_connecting(&attempts[i]);
            accepts |= code == 0;
            refuses |= code == ECONNREFUSED;
            waiting--;
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (attempts[i].fd >= 0)
            close(attempts[i].fd);
    }
    return accepts ? PORT_ACCEPTS : refuses ? PORT_CLOSED : PORT_SILENT;
}

static bool is_of_interface(const struct sockaddr *address, const struct sockaddr *own)
{
    if (own == NULL || own->sa_family != address->sa_family)
        return false;
    if (address->sa_family == AF_INET6)
        return IN6_ARE_ADDR_EQUAL(&((const struct sockaddr_in6 *)(const void *)address)->sin6_addr,
                                  &((const struct sockaddr_in6 *)(const void *)own)->sin6_addr);
    in_addr_t v4 = ((const struct sockaddr_in *)(const void *)address)->sin_addr.s_addr;
    return ntohl(v4) >> 24 == IN_LOOPBACKNET ||
           v4 == ((const struct sockaddr_in *)(const void *)own)->sin_addr.s_addr;
}

// Answers PORT_ACCEPTS for an address of this machine. A trial with bind would be wrong on hosts
// that set ip_nonlocal_bind.
static enum port_answer find_interface(const struct addrinfo *found, uint64_t until_ns)
{
    struct ifaddrs *interfaces;
    bool here = false;

    (void)until_ns;
    if (getifaddrs(&interfaces) != 0)
        return PORT_SILENT;
    for (; found != NULL; found = found->ai_next) {
        for (const struct ifaddrs *own = interfaces; own != NULL; own = own->ifa_next)
            here |= is_of_interface(found->ai_addr, own->ifa_addr);
    }
    freeifaddrs(interfaces);
    return here ? PORT_ACCEPTS : PORT_CLOSED;
}

// ---- All hosts at the same time ----------------------------------------------------------------

// Requires the mutex, and releases it.
static void leave(struct inquiry *inquiry)
{
    bool is_last = --inquiry->users == 0;

    pthread_cond_signal(&inquiry->answered);
    pthread_mutex_unlock(&inquiry->mutex);
    if (!is_last)
        return;
    pthread_cond_destroy(&inquiry->answered);
    pthread_mutex_destroy(&inquiry->mutex);
    free(inquiry);
}

static void *ask(void *context)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct question *question = context;
    struct inquiry *inquiry = question->inquiry;
    enum port_answer answer = PORT_SILENT;
    struct addrinfo *found;
    char port[8];

    snprintf(port, sizeof port, "%u", (unsigned)question->address.port);
    if (getaddrinfo(question->address.host, port, &hints, &found) == 0) {
        answer = inquiry->examine(found, inquiry->until_ns);
        freeaddrinfo(found);
    }
    pthread_mutex_lock(&inquiry->mutex);
    question->answer = answer;
    inquiry->accepted |= answer == PORT_ACCEPTS;
    leave(inquiry);
    return NULL;
}

// The thread blocks all signals, because another thread may wait for them.
static bool start_asking(struct question *question)
{
    sigset_t all, before;
    pthread_t thread;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool started = pthread_create(&thread, NULL, ask, question) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (started)
        pthread_detach(thread);
    return started;
}

static void inquire(examine how, const struct host_port *addresses, size_t count,
                    uint64_t timeout_ms, enum port_answer *answers)
{
    struct inquiry *inquiry = memory_zalloc(sizeof *inquiry + count * sizeof(struct question));
    const struct timespec deadline = condition_after(timeout_ms * MS_NS);

    inquiry->examine = how;
    inquiry->until_ns = clock_monotonic_ns() + timeout_ms * MS_NS;
    inquiry->users = 1;
    pthread_mutex_init(&inquiry->mutex, NULL);
    condition_init(&inquiry->answered);
    pthread_mutex_lock(&inquiry->mutex);
    for (size_t i = 0; i < count; i++) {
        inquiry->questions[i] = (struct question){inquiry, addresses[i], PORT_SILENT};
        inquiry->users += start_asking(&inquiry->questions[i]);
    }
    while (inquiry->users > 1 && !inquiry->accepted &&
           pthread_cond_timedwait(&inquiry->answered, &inquiry->mutex, &deadline) == 0)
        continue;
    for (size_t i = 0; i < count; i++)
        answers[i] = inquiry->questions[i].answer;
    leave(inquiry);
}

void ports_probe(const struct host_port *addresses, size_t count, uint64_t timeout_ms,
                 enum port_answer *answers)
{
    inquire(connect_to_all, addresses, count, timeout_ms, answers);
}

bool ports_any_accepts(const struct host_port *addresses, size_t count, uint64_t timeout_ms,
                       size_t *which)
{
    enum port_answer *answers = memory_alloc((count + 1) * sizeof *answers);
    size_t at = 0;

    ports_probe(addresses, count, timeout_ms, answers);
    while (at < count && answers[at] != PORT_ACCEPTS)
        at++;
    free(answers);
    if (at < count)
        *which = at;
    return at < count;
}

bool ports_host_is_here(const char *host, uint64_t timeout_ms)
{
    struct host_port address = {0};
    enum port_answer answer;

    snprintf(address.host, sizeof address.host, "%s", host);
    inquire(find_interface, &address, 1, timeout_ms, &answer);
    return answer == PORT_ACCEPTS;
}
