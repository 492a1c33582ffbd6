// SPDX-License-Identifier: Apache-2.0
// curlew new-cluster: makes a cluster key, and the settings with which this user reaches that
// cluster. The section of the settings is written last; a failure before it removes the new files.
//
// x-browser.pem can be the file for browsers of the cluster x, or the authority of the cluster
// x-browser. The authority gets that name, and the other file is then x.browser.pem.
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/credentials/cluster_key.h"
#include "base/files/file.h"
#include "base/host_port.h"
#include "base/memory.h"
#include "base/random.h"
#include "cli/subcommands/browser_pem.h"
#include "cli/subcommands/subcommands.h"
#include "paxos/types.h"

#define BROWSER_ENDING "-browser.pem"
#define WORD           "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

enum { NAME_BYTES_MAX = 40, CLIENT_PORT = 2181 };

enum part { KEY, AUTHORITY, FOR_BROWSERS, OWN_AUTHORITY, OWN_TOKEN, PARTS };

struct plan {
    const char *name;
    struct host_port hosts[PAXOS_VOTERS_MAX];
    int host_count;
    char settings[PATH_MAX];
    char *paths[PARTS];
    char *aside; // where to move the file that is at paths[AUTHORITY]; usually NULL
    struct buffer texts[PARTS];
};

// ---- The arguments -----------------------------------------------------------------------------

// A name has no dots, so that a forgotten one does not cost the cluster its first host.
static enum status take_operands(const struct operands *operands, struct plan *plan)
{
    const char *name = plan->name = operands->at[0];

    if (name[0] == '-' || name[strspn(name, WORD)] != '\0' || strlen(name) > NAME_BYTES_MAX)
        return complain(STATUS_USAGE,
                        "\"%s\" cannot be the name of the cluster; before the hosts, give a word "
                        "of up to 40 letters, digits, - and _, such as prod",
                        brief(name).text);
    if (operands->count - 1 > PAXOS_VOTERS_MAX)
        return complain(STATUS_USAGE, "a cluster begins with at most %d hosts; add others later",
                        PAXOS_VOTERS_MAX);
    for (char **text = operands->at + 1; *text != NULL; text++) {
        struct host_port *host = &plan->hosts[plan->host_count++];
        if (browser_pem_take_host(*text, host) != STATUS_DONE)
            return STATUS_USAGE;
        for (const struct host_port *other = plan->hosts; other < host; other++) {
            if (strcmp(other->host, host->host) == 0)
                return complain(STATUS_USAGE, "%s is named twice", host->host);
        }
        if (strchr(host->host, '_') != NULL)
            notify("clients cannot use TLS with %s, because it has an underscore; use another name",
                   host->host);
    }
    return STATUS_DONE;
}

// ---- The files ---------------------------------------------------------------------------------

static bool exists(const char *path)
{
    return lstat(path, &(struct stat){0}) == 0;
}

static bool is_for_browsers(const char *path)
{
    struct small_file file = small_file_read(path);
    bool is_copy = cluster_key_is_limited_copy(&file);

    small_file_deinit(&file);
    return is_copy;
}

// An earlier file for browsers may be replaced, because its key can make it again.
static bool is_free_for_browsers(const char *path)
{
    return !exists(path) || is_for_browsers(path);
}

// Turns x-browser.pem into x.browser.pem, which no cluster's name gives. Returns false if the path
// has another ending.
static bool use_second_name(char *path)
{
    char *ending = strrchr(path, '-');

    if (ending == NULL || strcmp(ending, BROWSER_ENDING) != 0)
        return false;
    *ending = '.';
    return true;
}

static void avoid_clashes(struct plan *plan)
{
    char *aside = memory_string(plan->paths[AUTHORITY]);

    if (!is_free_for_browsers(plan->paths[FOR_BROWSERS]))
        use_second_name(plan->paths[FOR_BROWSERS]);
    if (use_second_name(aside) && is_for_browsers(plan->paths[AUTHORITY]) &&
        is_free_for_browsers(aside))
        plan->aside = aside;
    else
        free(aside);
}

static bool is_available(const struct plan *plan, enum part part)
{
    if (part == FOR_BROWSERS)
        return is_free_for_browsers(plan->paths[part]);
    return !exists(plan->paths[part]) || (part == AUTHORITY && plan->aside != NULL);
}

// The settings get their own copies, so that the files here can be moved.
static enum status choose_paths(struct plan *plan)
{
    const char *problem = settings_file_problem();

    settings_file_name(plan->settings);
    int directory = (int)(strrchr(plan->settings, '/') - plan->settings);
    plan->paths[KEY] = memory_format("%s.key", plan->name);
    plan->paths[AUTHORITY] = memory_format("%s.pem", plan->name);
    plan->paths[FOR_BROWSERS] = memory_format("%s" BROWSER_ENDING, plan->name);
    plan->paths[OWN_AUTHORITY] =
        memory_format("%.*s/%s-authority.pem", directory, plan->settings, plan->name);
    plan->paths[OWN_TOKEN] =
        memory_format("%.*s/%s-root.token", directory, plan->settings, plan->name);
    if (problem != NULL)
        return complain(STATUS_OUTPUT, "%s cannot be used: %s", plan->settings, problem);
    avoid_clashes(plan);
    for (enum part part = 0; part < PARTS; part++) {
        if (!is_available(plan, part))
            return complain(STATUS_CONFLICT,
                            "%s exists; choose another name. If no cluster uses this one, you can "
                            "instead delete %s, %s, [%s] in %s, and the two files named there",
                            plan->paths[part], plan->paths[KEY], plan->paths[AUTHORITY], plan->name,
                            plan->settings);
    }
    if (settings_has(plan->name))
        return complain(STATUS_CONFLICT, "%s has [%s] already; choose another name, or remove it",
                        plan->settings, plan->name);
    return STATUS_DONE;
}

static enum status compose(struct plan *plan, struct buffer *section)
{
    struct buffer peers = {0};
    char address[HOST_PORT_MAX], token[40];

    buffer_printf(section, "\n[%s]\nurl = ", plan->name);
    for (int i = 0; i < plan->host_count; i++) {
        host_port_text(plan->hosts[i].host, CLIENT_PORT, address);
        buffer_printf(section, "%shttps://%s", i > 0 ? "," : "", address);
        buffer_printf(&peers, "%s%.*s", i > 0 ? "," : "", (int)(strrchr(address, ':') - address),
                      address);
    }
    buffer_printf(section, "\nauthority = %s\ntoken-file = %s\n", plan->paths[OWN_AUTHORITY],
                  plan->paths[OWN_TOKEN]);
    buffer_u8(&peers, 0);
    snprintf(token, sizeof token, "clw_%016" PRIx64 "%016" PRIx64, random_u64(), random_u64());
    cluster_key_generate(plan->name, (const char *)peers.data, token, &plan->texts[KEY],
                         &plan->texts[AUTHORITY]);
    buffer_append(&plan->texts[OWN_AUTHORITY], plan->texts[AUTHORITY].data,
                  plan->texts[AUTHORITY].length);
    buffer_printf(&plan->texts[OWN_TOKEN], "%s\n", token);
    buffer_deinit(&peers);
    *buffer_reserve(&plan->texts[KEY], 1) = '\0';
    const struct small_file key = {.path = plan->paths[KEY],
                                   .bytes = (char *)plan->texts[KEY].data,
                                   .length = plan->texts[KEY].length};
    return browser_pem_make(&key, (char *[]){NULL}, &plan->texts[FOR_BROWSERS]);
}

// `flag` is O_EXCL or O_APPEND. A failure leaves the file as it was, and sets errno.
static bool store(const char *path, int flag, mode_t mode, const struct buffer *text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | flag, mode);

    if (fd < 0)
        return false;
    off_t before = lseek(fd, 0, SEEK_END);
    bool stored =
        file_write(fd, text->data, text->length) && fsync(fd) == 0 && file_flush_name(path);
    int saved = errno;
    if (!stored && (flag == O_EXCL ? unlink(path) : ftruncate(fd, before)) != 0)
        notify("%s is incomplete", path);
    close(fd);
    errno = saved;
    return stored;
}

static void make_directories(const char *file)
{
    char *path = memory_string(file);

    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = '\0';
        mkdir(path, 0700);
    }
    free(path);
}

static enum status make_room(const struct plan *plan)
{
    const char *for_browsers = plan->paths[FOR_BROWSERS];

    if (unlink(for_browsers) != 0 && errno != ENOENT)
        return complain_of_file(for_browsers);
    if (strstr(for_browsers, BROWSER_ENDING) == NULL)
        notify("the file for browsers is %s, because %s" BROWSER_ENDING " has other contents",
               for_browsers, plan->name);
    if (plan->aside == NULL)
        return STATUS_DONE;
    if (rename(plan->paths[AUTHORITY], plan->aside) != 0)
        return complain_of_file(plan->aside);
    notify("renamed %s, another cluster's file for browsers, to %s", plan->paths[AUTHORITY],
           plan->aside);
    return STATUS_DONE;
}

static enum status write_all(const struct plan *plan, const struct buffer *section)
{
    enum status status = STATUS_DONE;
    size_t done = 0;

    make_directories(plan->settings);
    while (done < PARTS &&
           store(plan->paths[done], O_EXCL, done == KEY || done == OWN_TOKEN ? 0600 : 0644,
                 &plan->texts[done]))
        done++;
    if (done < PARTS || !store(plan->settings, O_APPEND, 0600, section))
        status = complain_of_file(done < PARTS ? plan->paths[done] : plan->settings);
    while (status != STATUS_DONE && done > 0)
        unlink(plan->paths[--done]);
    return status;
}

static void print_next_steps(const struct plan *plan)
{
    printf("Wrote %s, which is secret, %s for applications, and [%s] in %s.\n", plan->paths[KEY],
           plan->paths[AUTHORITY], plan->name, plan->settings);
    puts("Install Curlew on the hosts, and then run:\n");
    for (int i = 0; i < plan->host_count; i++)
        printf("    ssh root@%s curlewd setup %s<%s\n", plan->hosts[i].host, i == 0 ? "--new " : "",
               plan->paths[KEY]);
    printf("    curlew @%s status\n", plan->name);
    if (isatty(STDOUT_FILENO)) // scripts may run the last lines
        printf("\nFor the web console, import %s into your browser.\n", plan->paths[FOR_BROWSERS]);
}

enum status subcommand_new_cluster(struct call *call)
{
    struct plan plan = {0};
    struct buffer section = {0};
    enum status status;

    if (!call_parse(call, NULL, 2, -1, &status))
        return status;
    status = take_operands(&call->operands, &plan);
    if (status == STATUS_DONE)
        status = choose_paths(&plan);
    if (status == STATUS_DONE && plan.host_count % 2 == 0)
        notify("%d hosts survive no more failures than %d, and only %d of them will vote",
               plan.host_count, plan.host_count - 1, plan.host_count - 1);
    if (status == STATUS_DONE &&
        call_permits(call, false, "write %s, %s, %s and [%s] in %s", plan.paths[KEY],
                     plan.paths[AUTHORITY], plan.paths[FOR_BROWSERS], plan.name, plan.settings)) {
        status = compose(&plan, &section);
        if (status == STATUS_DONE)
            status = make_room(&plan);
        if (status == STATUS_DONE)
            status = write_all(&plan, &section);
        if (status == STATUS_DONE)
            print_next_steps(&plan);
    }
    for (enum part part = 0; part < PARTS; part++) {
        free(plan.paths[part]);
        buffer_deinit(&plan.texts[part]);
    }
    free(plan.aside);
    buffer_deinit(&section);
    return status;
}
