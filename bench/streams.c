// SPDX-License-Identifier: Apache-2.0
// Keeps many Server-Sent Events streams open, of watches or locks, and counts their events. It
// shares the machine with the server, so it parses only the type and the id of each event.
//
// Usage: streams HOST:PORT STREAMS PATH [HEADER_LINES]
//
// "%u" in PATH is replaced by the number of the stream. With TLS=1, every connection makes a full
// handshake, and the certificate is not checked. Prints {"ready":N} when every stream has received
// its first bookmark or nchan's greeting, or holds its lock. Then it reads one command per line
// until the end of its input, and answers each with one line of JSON:
//   zero     resets the counters
//   count    prints the counters
//   until N  prints the counters once N changes have arrived
//   leave    resets all connections, and prints the counters
//   return   follows "leave": opens all streams again with Last-Event-ID, and prints {"ready":N}
#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "bench/figures.h"

enum {
    STREAMS_MAX = 20000,
    OPENING_MAX = 100,
    RETURNING_MAX = 1000,
    REQUEST_MAX = 4096,
    LINE_MAX = 64,
    READ_MAX = 65536
};

// All servers must use the same version, group and cipher.
static const char priorities[] =
    "NORMAL:-VERS-ALL:+VERS-TLS1.3:-GROUP-ALL:+GROUP-SECP256R1:"
    "-CIPHER-ALL:+AES-128-GCM";

// The part of a reply that the next byte belongs to. UNFRAMED is a body without chunks.
enum place { HEAD, SIZE, DATA, DATA_END, UNFRAMED };

struct stream {
    int fd;               // -1 after the end of the connection
    gnutls_session_t tls; // NULL without TLS
    bool asked;           // the request has been sent
    bool chunked;
    enum place place;
    size_t left;         // bytes left in DATA or DATA_END
    size_t size;         // value of the SIZE digits read so far
    char line[LINE_MAX]; // the beginning of the current line of the head or body
    size_t line_length;
    size_t event_bytes; // of the current event, so far
    bool is_change;     // the current event
    char id[LINE_MAX];
    bool ready;
    uint64_t changes;
};

struct counters {
    uint64_t changes;
    uint64_t change_bytes;
    uint64_t bookmarks;
    uint64_t resets;
    uint64_t lost; // streams that the server has closed
    uint64_t last_ns;
};

struct client {
    struct sockaddr_in server;
    const char *host;
    const char *path;
    const char *headers;
    gnutls_certificate_credentials_t credentials; // NULL without TLS
    gnutls_priority_t priorities;
    int epoll;
    struct stream *streams;
    unsigned count;
    unsigned opening; // how many streams may be opening at a time; 0 once all are ready
    unsigned opened;
    unsigned ready;
    struct counters counters;
    uint64_t until; // N of a pending "until" command, or 0
    char command[256];
    size_t command_length;
};

static _Noreturn void give_up(const char *what, const char *detail)
{
    fprintf(stderr, "streams: %s: %s\n", what, detail);
    exit(1);
}

// ---- Parsing replies ---------------------------------------------------------------------------

static bool begins(const struct stream *stream, const char *text)
{
    size_t length = strlen(text);

    return stream->line_length >= length && strncasecmp(stream->line, text, length) == 0;
}

static void end_event(struct client *client, struct stream *stream)
{
    if (stream->is_change) {
        stream->changes++;
        client->counters.changes++;
        client->counters.change_bytes += stream->event_bytes;
        client->counters.last_ns = now_ns();
    }
    stream->is_change = false;
    stream->event_bytes = 0;
}

static void end_line(struct client *client, struct stream *stream)
{
    bool is_bookmark = begins(stream, "event: bookmark");

    client->counters.bookmarks += is_bookmark;
    if (stream->line_length == 0) {
        end_event(client, stream);
    } else if (is_bookmark || begins(stream, "event: held") || begins(stream, ": hi")) {
        client->ready += !stream->ready;
        stream->ready = true;
    } else if (begins(stream, "event: c") || begins(stream, "event: deleted")) {
        stream->is_change = true;
    } else if (begins(stream, "event: reset")) {
        client->counters.resets++;
    } else if (begins(stream, "id: ")) {
        memcpy(stream->id, stream->line + 4, stream->line_length - 4);
        stream->id[stream->line_length - 4] = '\0';
    }
    stream->line_length = 0;
}

static void take_data(struct client *client, struct stream *stream, const char *data, size_t length)
{
    const char *end = data + length;

    while (data < end) {
        const char *stop = memchr(data, '\n', (size_t)(end - data));
        size_t part = (size_t)((stop != NULL ? stop : end) - data);
        size_t room = LINE_MAX - stream->line_length;
        size_t kept = part < room ? part : room;
        memcpy(stream->line + stream->line_length, data, kept);
        stream->line_length += kept;
        stream->event_bytes += part + (stop != NULL);
        if (stop != NULL)
            end_line(client, stream);
        data += part + (stop != NULL);
    }
}

static void take_head(struct stream *stream, char byte)
{
    if (byte != '\n') {
        if (byte != '\r' && stream->line_length < LINE_MAX - 1)
            stream->line[stream->line_length++] = byte;
        return;
    }
    stream->line[stream->line_length] = '\0';
    if (begins(stream, "HTTP/") && !begins(stream, "HTTP/1.1 2"))
        give_up("a stream was refused", stream->line);
    if (begins(stream, "Transfer-Encoding: chunked"))
        stream->chunked = true;
    if (stream->line_length == 0)
        stream->place = stream->chunked ? SIZE : UNFRAMED;
    stream->line_length = 0;
}

static void take_size(struct stream *stream, char byte)
{
    if (byte == '\n') {
        stream->place = DATA;
        stream->left = stream->size;
        stream->size = 0;
    } else if (byte != '\r') {
        char digit[2] = {byte, '\0'};
        stream->size = stream->size * 16 + strtoul(digit, NULL, 16);
    }
}

static void take(struct client *client, struct stream *stream, const char *bytes, size_t length)
{
    for (size_t at = 0; at < length;) {
        size_t part = length - at < stream->left ? length - at : stream->left;
        switch (stream->place) {
        case HEAD:
            take_head(stream, bytes[at++]);
            break;
        case SIZE:
            take_size(stream, bytes[at++]);
            break;
        case DATA:
            take_data(client, stream, bytes + at, part);
            at += part;
            stream->left -= part;
            if (stream->left == 0) {
                stream->place = DATA_END;
                stream->left = 2;
            }
            break;
        case DATA_END:
            at += part;
            stream->left -= part;
            if (stream->left == 0)
                stream->place = SIZE;
            break;
        case UNFRAMED:
            take_data(client, stream, bytes + at, length - at);
            return;
        }
    }
}

// ---- Connections -------------------------------------------------------------------------------

static size_t write_request(const struct client *client, const struct stream *stream, char *request)
{
    const char *mark = strstr(client->path, "%u");
    int front = mark != NULL ? (int)(mark - client->path) : (int)strlen(client->path);
    bool locks = strncmp(client->path, "/v1/locks/", 10) == 0;
    char digits[12] = "", resume[2 * LINE_MAX] = "";

    if (mark != NULL)
        snprintf(digits, sizeof digits, "%u", (unsigned)(stream - client->streams));
    if (stream->id[0] != '\0')
        snprintf(resume, sizeof resume, "Last-Event-ID: %s\r\n", stream->id);
    int length =
        snprintf(request, REQUEST_MAX,
                 "%s %.*s%s%s HTTP/1.1\r\nHost: %s\r\nAccept: text/event-stream\r\n%s%s%s\r\n",
                 locks ? "POST" : "GET", front, client->path, digits, mark != NULL ? mark + 2 : "",
                 client->host, client->headers, resume, locks ? "Content-Length: 0\r\n" : "");
    if (length >= REQUEST_MAX)
        give_up("the request is too long", client->path);
    return (size_t)length;
}

// Continues the handshake, if there is one, and sends the request after it.
static void ask(const struct client *client, struct stream *stream)
{
    char request[REQUEST_MAX];
    int code = stream->tls != NULL ? gnutls_handshake(stream->tls) : 0;

    if (code == GNUTLS_E_AGAIN)
        return;
    if (code < 0)
        give_up("TLS handshake", gnutls_strerror(code));
    size_t length = write_request(client, stream, request);
    ssize_t sent = stream->tls != NULL ? gnutls_record_send(stream->tls, request, length)
                                       : send(stream->fd, request, length, MSG_NOSIGNAL);
    if (sent != (ssize_t)length)
        die("send");
    stream->asked = true;
}

static void open_stream(struct client *client, struct stream *stream)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = stream};
    struct stream fresh = {.fd = connect_to(&client->server), .changes = stream->changes};

    memcpy(fresh.id, stream->id, sizeof fresh.id);
    *stream = fresh;
    fcntl(stream->fd, F_SETFL, O_NONBLOCK);
    if (client->credentials != NULL) {
        gnutls_init(&stream->tls, GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL);
        gnutls_priority_set(stream->tls, client->priorities);
        gnutls_credentials_set(stream->tls, GNUTLS_CRD_CERTIFICATE, client->credentials);
        gnutls_transport_set_int(stream->tls, stream->fd);
    }
    ask(client, stream);
    epoll_ctl(client->epoll, EPOLL_CTL_ADD, stream->fd, &event);
}

static void reset_stream(struct stream *stream)
{
    const struct linger none = {.l_onoff = 1};

    if (stream->fd < 0)
        return;
    if (stream->tls != NULL)
        gnutls_deinit(stream->tls);
    setsockopt(stream->fd, SOL_SOCKET, SO_LINGER, &none, sizeof none);
    close(stream->fd);
    stream->fd = -1;
}

// GnuTLS reads one record and no further, so epoll reports the next one.
static void receive(struct client *client, struct stream *stream)
{
    static char bytes[READ_MAX];
    ssize_t got = stream->tls != NULL ? gnutls_record_recv(stream->tls, bytes, sizeof bytes)
                                      : recv(stream->fd, bytes, sizeof bytes, 0);

    if (got > 0) {
        take(client, stream, bytes, (size_t)got);
    } else if (got == 0 || (stream->tls != NULL ? got != GNUTLS_E_AGAIN : errno != EAGAIN)) {
        client->counters.lost++;
        reset_stream(stream);
    }
}

// ---- Commands ----------------------------------------------------------------------------------

static void tell(struct client *client)
{
    const struct counters *counters = &client->counters;
    unsigned reached = 0;

    for (unsigned i = 0; i < client->count; i++)
        reached += client->streams[i].changes > 0;
    printf("{\"changes\":%" PRIu64 ",\"change_bytes\":%" PRIu64 ",\"bookmarks\":%" PRIu64
           ",\"resets\":%" PRIu64 ",\"lost\":%" PRIu64 ",\"last_ns\":%" PRIu64 ",\"reached\":%u}\n",
           counters->changes, counters->change_bytes, counters->bookmarks, counters->resets,
           counters->lost, counters->last_ns, reached);
    fflush(stdout);
}

static void zero(struct client *client)
{
    client->counters = (struct counters){0};
    for (unsigned i = 0; i < client->count; i++)
        client->streams[i].changes = 0;
}

static void leave(struct client *client)
{
    for (unsigned i = 0; i < client->opened; i++)
        reset_stream(&client->streams[i]);
    client->opened = client->ready = 0;
}

static void obey(struct client *client, const char *command)
{
    if (strncmp(command, "until ", 6) == 0) {
        client->until = strtoull(command + 6, NULL, 10);
        return;
    }
    if (strcmp(command, "return") == 0) {
        client->opening = RETURNING_MAX;
        return;
    }
    if (strcmp(command, "leave") == 0)
        leave(client);
    if (strcmp(command, "zero") == 0)
        zero(client);
    tell(client);
}

static void read_commands(struct client *client)
{
    char *end;
    ssize_t got = read(STDIN_FILENO, client->command + client->command_length,
                       sizeof client->command - 1 - client->command_length);

    if (got <= 0)
        exit(0);
    client->command_length += (size_t)got;
    client->command[client->command_length] = '\0';
    while ((end = strchr(client->command, '\n')) != NULL) {
        *end = '\0';
        obey(client, client->command);
        client->command_length -= (size_t)(end + 1 - client->command);
        memmove(client->command, end + 1, client->command_length + 1);
    }
}

// ---- Startup and main loop ---------------------------------------------------------------------

static void look(struct client *client)
{
    struct epoll_event events[1024];
    int count = epoll_wait(client->epoll, events, 1024, -1);
    bool has_commands = false;

    for (int i = 0; i < count; i++) {
        struct stream *stream = events[i].data.ptr;
        if (stream == NULL)
            has_commands = true;
        else if (stream->asked)
            receive(client, stream);
        else
            ask(client, stream);
    }
    if (has_commands) // last, because a command can close the streams of `events`
        read_commands(client);
    if (client->until != 0 && client->counters.changes >= client->until) {
        client->until = 0;
        tell(client);
    }
}

static void open_more(struct client *client)
{
    if (client->counters.lost > 0)
        give_up("a stream was closed", client->path);
    while (client->opened < client->count && client->opened < client->ready + client->opening)
        open_stream(client, &client->streams[client->opened++]);
    if (client->ready < client->count)
        return;
    client->opening = 0;
    printf("{\"ready\":%u}\n", client->ready);
    fflush(stdout);
}

int main(int argc, char **argv)
{
    static struct client client = {.opening = OPENING_MAX};
    struct epoll_event input = {.events = EPOLLIN, .data.ptr = NULL};

    if (argc != 4 && argc != 5)
        return 64;
    client.host = strdup(argv[1]);
    client.count = (unsigned)strtoul(argv[2], NULL, 10);
    client.path = argv[3];
    client.headers = argc == 5 ? argv[4] : "";
    if (servers_parse(argv[1], &client.server, 1) != 1 || client.count == 0 ||
        client.count > STREAMS_MAX)
        return 64;
    if (number_from("TLS", 0) != 0 &&
        (gnutls_certificate_allocate_credentials(&client.credentials) != 0 ||
         gnutls_priority_init(&client.priorities, priorities, NULL) != 0))
        give_up("GnuTLS does not start with", priorities);
    client.streams = calloc(client.count, sizeof *client.streams);
    client.epoll = epoll_create1(EPOLL_CLOEXEC);
    if (epoll_ctl(client.epoll, EPOLL_CTL_ADD, STDIN_FILENO, &input) != 0)
        die("standard input");
    for (;;) {
        if (client.opening > 0)
            open_more(&client);
        look(&client);
    }
}
