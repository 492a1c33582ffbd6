// SPDX-License-Identifier: Apache-2.0
// The lines and their order are ZooKeeper's: some tools look for names, and others count lines.
#include "zookeeper/four_letter.h"

#include <inttypes.h>
#include <string.h>

#include "edge/monitor.h"

typedef void (*word_answer)(struct buffer *text, const struct monitor *monitor);

// As in ZooKeeper, it only says that the process is alive, because liveness probes restart a node
// that does not answer.
static void answer_ruok(struct buffer *text, const struct monitor *monitor)
{
    (void)monitor;
    buffer_text(text, "imok");
}

static void answer_isro(struct buffer *text, const struct monitor *monitor)
{
    buffer_text(text, monitor->mode != NULL ? "rw" : "null");
}

static void write_server(struct buffer *text, const struct monitor *monitor)
{
    const struct client_figures *clients = &monitor->figures.clients;
    const struct summary_reading *latency = &clients->latency_us;
    const struct summary_reading *sizes = &monitor->figures.entry_bytes;
    char average[MONITOR_TEXT_MAX];

    buffer_printf(text, "Latency min/avg/max: %" PRIu64 "/%s/%" PRIu64 "\n", latency->least / 1000,
                  monitor_average_ms(latency, average), latency->most / 1000);
    buffer_printf(text, "Received: %" PRIu64 "\nSent: %" PRIu64 "\n", clients->received,
                  clients->sent);
    buffer_printf(text, "Connections: %" PRIu64 "\nOutstanding: %" PRIu64 "\n",
                  clients->connections, clients->outstanding);
    buffer_printf(text, "Zxid: 0x%" PRIx64 "\nMode: %s\nNode count: %" PRIu64 "\n",
                  monitor->status.zxid, monitor->mode, monitor->figures.znodes);
    if (monitor->leads)
        buffer_printf(text, "Proposal sizes last/min/max: %" PRIu64 "/%" PRIu64 "/%" PRIu64 "\n",
                      sizes->last, sizes->least, sizes->most);
}

static void answer_srvr(struct buffer *text, const struct monitor *monitor)
{
    buffer_printf(text, "Zookeeper version: %s\n", monitor->version);
    write_server(text, monitor);
}

// The list of clients stays empty, because the command needs no authentication.
static void answer_stat(struct buffer *text, const struct monitor *monitor)
{
    buffer_printf(text, "Zookeeper version: %s\nClients:\n\n", monitor->version);
    write_server(text, monitor);
}

static void write_line(void *context, const char *name, const char *value, bool is_number)
{
    (void)is_number;
    buffer_printf(context, "zk_%s\t%s\n", name, value);
}

static void answer_mntr(struct buffer *text, const struct monitor *monitor)
{
    monitor_list(monitor, write_line, text);
}

static void answer_envi(struct buffer *text, const struct monitor *monitor)
{
    buffer_printf(text, "Environment:\nzookeeper.version=%s\n", monitor->version);
}

static void answer_conf(struct buffer *text, const struct monitor *monitor)
{
    const struct client_figures *clients = &monitor->figures.clients;

    buffer_printf(
        text, "minSessionTimeout=%" PRIu32 "\nmaxSessionTimeout=%" PRIu32 "\nserverId=%u\n",
        clients->timeout_least_ms, clients->timeout_most_ms, (unsigned)monitor->status.node);
}

static const struct word {
    char letters[ZK_FOUR_LETTER_BYTES + 1];
    bool any_time;      // answered even while the node does not serve
    word_answer answer; // NULL: refused, like a command that is not in ZooKeeper's whitelist
} words[] = {
    {"ruok", true, answer_ruok},  {"isro", true, answer_isro},  {"srvr", false, answer_srvr},
    {"stat", false, answer_stat}, {"mntr", false, answer_mntr}, {"envi", true, answer_envi},
    {"conf", false, answer_conf}, {"cons", false, NULL},        {"crst", false, NULL},
    {"srst", false, NULL},        {"dump", false, NULL},        {"wchs", false, NULL},
    {"wchc", false, NULL},        {"wchp", false, NULL},        {"dirs", false, NULL},
    {"hash", false, NULL},        {"gtmk", false, NULL},        {"stmk", false, NULL},
};

static const struct word *find_word(const void *bytes, size_t length)
{
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (memcmp(words[i].letters, bytes, length) == 0)
            return &words[i];
    }
    return NULL;
}

bool zk_four_letter_know(const char *bytes, size_t length)
{
    return find_word(bytes, length < ZK_FOUR_LETTER_BYTES ? length : ZK_FOUR_LETTER_BYTES) != NULL;
}

bool zk_four_letter_take(struct zk_client *client)
{
    const struct zk_service *service = client->ports->service;
    const struct word *word = NULL;
    struct monitor monitor;

    if (client->in.length >= ZK_FOUR_LETTER_BYTES)
        word = find_word(client->in.data, ZK_FOUR_LETTER_BYTES);
    if (word == NULL)
        return false;
    client->phase = ZK_CLOSING;
    monitor_read(&service->backend, service->frontend, &monitor);
    if (word->answer == NULL)
        buffer_printf(&client->out, "%s is not executed because it is not in the whitelist.\n",
                      word->letters);
    else if (monitor.mode != NULL || word->any_time)
        word->answer(&client->out, &monitor);
    else
        buffer_text(&client->out, MONITOR_NOT_SERVING "\n");
    return true;
}
