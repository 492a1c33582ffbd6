// SPDX-License-Identifier: Apache-2.0
// The table of subcommands, in the order of the help.
#include "cli/subcommands/subcommands.h"

#include <string.h>

const struct subcommand subcommands[] = {
    {"get", "PATH", "Print the value of a znode", NULL, subcommand_get},
    {"put", "PATH [VALUE | @FILE | -]", "Set the value of a znode",
     "Creates the znode and its parents if they are missing. @FILE reads the value\n"
     "from a file, and - from standard input. Without a value, put creates an empty\n"
     "znode; to empty an existing one, give ''. A single argument after PATH is the\n"
     "value, even if it looks like an option, except for --new, --if-version=N,\n"
     "--dry-run, --help and -h.\n",
     subcommand_put},
    {"edit", "PATH", "Edit the value of a znode in $VISUAL or $EDITOR",
     "Saves it only if no other client has changed it in the meantime.\n", subcommand_edit},
    {"rm", "PATH", "Delete a znode", NULL, subcommand_rm},
    {"ls", "[PATH]", "List the children of a znode", NULL, subcommand_ls},
    {"tree", "[PATH]", "Show a subtree", NULL, subcommand_tree},
    {"find", "[PATH]", "Find znodes by name, by text or by time of change",
     "With --text, prints the path, the line number and an excerpt for the first match\n"
     "in each znode, and exits with status 1 if there is none. In a pipe, the fields\n"
     "are separated by tabs, and the last two are - if only the path matches.\n"
     "Without PATH, --text searches all subtrees that you may read.\n",
     subcommand_find},
    {"watch", "PATH [-- CMD...]", "Print each change of a znode, or run a command for it",
     "CMD gets the value on standard input. It runs at the start, and again whenever\n"
     "the value changes. To follow a subtree in this way, use --object instead of -r.\n"
     "With --into, CMD runs when FILE has changed, and again until it has succeeded.\n"
     "If CMD fails, FILE is restored. If CMD restarts a service, add --apply-old.\n"
     "At its start, watch waits for the cluster without a limit, unless you give\n"
     "--wait or standard error is a terminal.\n",
     subcommand_watch},
    {"run", "PATH... -- CMD...", "Run a command with the values of subtrees as its environment",
     "PATH/db/max-size becomes DB_MAX_SIZE. A later PATH overrides an earlier one.\n"
     "curlew replaces itself with CMD, and does not restart it after a change. It\n"
     "starts nothing and exits with 125 if a PATH is missing or empty, a znode cannot\n"
     "be a variable, or a variable is already set to another value. --dry-run prints\n"
     "the names. Without --prefix, a user who can write PATH can run code through\n"
     "variables such as NODE_OPTIONS. run waits for the cluster and for an unfinished\n"
     "change without a limit, unless you give --wait or standard error is a terminal.\n",
     subcommand_run},
    {"rollout", "GROUP", "Wait until all agents of a group have taken the current value",
     "The agents are those of `curlew watch --report GROUP`. Exits with status 1 at\n"
     "the first refusal, or when the time is over. Prints the agents that have refused\n"
     "or are behind, and a sum. rollout does not know of agents that have left before\n"
     "it starts, so give the expected number with --least.\n",
     subcommand_rollout},
    {"log", "[PATH]", "List recent changes in a subtree, newest first",
     "Each line is marked + (created), ~ (changed) or - (deleted), and ends with the\n"
     "zxid of the change, for `curlew undo --to`.\n"
     "Erasing is for a secret stored by mistake. It needs admin on /.\n",
     subcommand_log},
    {"undo", "PATH", "Undo the last change at or below a znode, or go back further",
     "Shows what it will change, and asks at a terminal. A second undo takes the first\n"
     "one back. To go back further, give --to a zxid from `curlew log`, or a time such\n"
     "as 10m (ago), 14:30 or 2026-12-24T14:30:00Z. Locks and ephemeral znodes stay.\n"
     "The zxid is that of the last good change, not of the mistake. A deleted subtree\n"
     "is one change, even if it went znode by znode. A large import is several, and\n"
     "needs --to. Znodes with a ttl may be the leases of other clients, and stay\n"
     "unless you give --leases. If a large undo is interrupted, run the same command\n"
     "again to finish it.\n",
     subcommand_undo},
    {"import", "FILE|DIR PATH", "Import a JSON file or a directory into a subtree",
     "FILE has one JSON object, as `curlew get --object` prints it, and may be a pipe.\n"
     "Instead of DIR, - reads JSON lines or an export of Consul or etcd from standard\n"
     "input, and zookeeper://HOST:PORT/PATH reads from ZooKeeper. --delete needs a\n"
     "complete copy. JSON lines without child counts need --yes to count as complete.\n"
     "--dry-run marks znodes that it may not read with ?, and then exits with 77.\n",
     subcommand_import},
    {"export", "PATH DIR", "Export a consistent copy of a subtree to a directory",
     "Instead of DIR, - prints JSON lines, and zookeeper://HOST:PORT/PATH writes to\n"
     "ZooKeeper.\n",
     subcommand_export},
    {"diff", "A B", "Compare two subtrees, directories or JSON files",
     "Each side is /PATH in this cluster, @CLUSTER:/PATH in another cluster,\n"
     "zookeeper://HOST:PORT/PATH, or a directory or JSON file: NAME or file:///NAME.\n"
     "Exits with status 1 if they differ, and with 77 if it may not read a znode.\n",
     subcommand_diff},
    {"lock", "PATH [--] CMD...", "Run a command while holding a cluster-wide lock",
     "Exits with the status of CMD. If the lock is lost, ends CMD and exits with 123.\n"
     "`curlew unlock` frees a stuck lock.\n"
     "\n"
     "curlew cannot reliably end a job that docker, ssh, systemd or sudo runs for CMD.\n"
     "Run curlew beside the job instead:\n"
     "    docker compose exec -T app curlew lock /jobs/report -- ./report\n"
     "\n"
     "To run a cron job on only one machine, use --keep with a time somewhat shorter\n"
     "than the interval. With -n alone, a short job runs again on a later machine.\n"
     "    0 * * * *  curlew lock --keep 50m /jobs/report -- CMD\n"
     "The lock is kept even if CMD fails, and for longer if CMD still runs.\n",
     subcommand_lock},
    {"elect", "PATH [--] CMD...", "Run a command while this process is the elected leader",
     "Like lock, but if the lock is lost, elect ends CMD, waits for the lock again and\n"
     "restarts CMD. It waits out outages of the cluster. When CMD exits by itself,\n"
     "elect exits with its status. `curlew unlock` makes the leader step down.\n"
     "At the start, the default of --wait is no limit, except at a terminal.\n",
     subcommand_elect},
    {"join", "GROUP VALUE [-- CMD...]", "Be a member of a group while a command runs",
     "VALUE is usually an address. Exits with the status of CMD. An outage never ends\n"
     "CMD: join comes back by itself. On SIGTERM, it leaves the group before CMD gets\n"
     "the signal. Without CMD, it stays a member until it is ended.\n"
     "At its start, join waits for the cluster without a limit, except at a terminal,\n"
     "but CMD starts after at most 2s. --wait replaces both times.\n"
     "\n"
     "With --check, CMD starts immediately and keeps running. VALUE is a member only\n"
     "while the check exits with status 0:\n"
     "    curlew join --check 'curl -fsS localhost/health' /web web1:80 -- ./server\n",
     subcommand_join},
    {"groups", "", "List the groups, with the number of their members",
     "Exits with 0 even if there are none. `curlew who GROUP` lists the members.\n",
     subcommand_groups},
    {"who", "[PATH]", "Show the holders and the queue of a lock, or the members of a group",
     "Exits with status 1 if there are none. In a pipe, the fields are the client or\n"
     "value, the state (holds, waits or member), the time, the token and the command.\n"
     "Without PATH, lists all locks that are held, and exits with 0 even if none is.\n"
     "The fields are then path, client, time, token and the number of waiting clients.\n"
     "A pipe gets a line for each holder. A terminal gets one for each lock, and the\n"
     "locks with waiting clients come first.\n"
     "`curlew unlock` frees a stuck lock.\n",
     subcommand_who},
    {"unlock", "PATH", "Free a stuck lock",
     "Shows the holders, asks at a terminal, and removes exactly those entries. Exits\n"
     "with status 1 if the lock is free, and 2 if another client holds it by then.\n"
     "A holder's command ends only when its client notices, so it may still run when\n"
     "the next one starts. A waiting `curlew` whose entry is removed queues again.\n",
     subcommand_unlock},
    {"status", "", "Show the health of the cluster and its nodes",
     "Exits with status 1 if a node is not healthy, a link between nodes is missing,\n"
     "there is no leader, or the URLs lead to several clusters.\n"
     "Shows the cluster's name at a terminal, and with --json.\n",
     subcommand_status},
    {"sessions", "[ID]", "List client sessions",
     "With ID, lists the ephemeral znodes of that session.\n", subcommand_sessions},
    {"api", "[METHOD] TARGET [BODY | @FILE | -]", "Send a request to the HTTP API",
     "TARGET is a path such as /v1/cluster. The default METHOD is GET.\n", subcommand_api},
    {"backup", "FILE", "Write a backup of the whole cluster",
     "If FILE is -, writes to standard output. `curlewd restore` creates a new cluster\n"
     "from a backup.\n",
     subcommand_backup},
    {"new-cluster", "NAME HOST...", "Make the key and the settings for a new cluster with TLS",
     "Works offline, and overwrites no key. Writes NAME.key, the secret for\n"
     "`curlewd setup` on each HOST, and NAME.pem, the authority for applications.\n"
     "Browsers get NAME-browser.pem instead; see `curlew help browser-pem`.\n"
     "Also adds NAME to your settings, so that `curlew @NAME` acts as root there.\n",
     subcommand_new_cluster},
    {"browser-pem", "KEY [HOST...]", "Print an authority for browsers that fits only this cluster",
     "Works offline. KEY is the file of the cluster key. The authority is valid for\n"
     "the hosts in that file, each HOST, localhost, 127.0.0.1 and ::1. A browser\n"
     "refuses a node that has any other name, even if you do not use that name. So\n"
     "give all added nodes, and all names of --allowed-host:\n"
     "    curlew browser-pem prod.key d.example lb.example >prod-browser.pem\n",
     subcommand_browser_pem},
    {"members", "[add HOST[:PORT] | remove NODE | wish NODE ROLE]",
     "List or change the members of the cluster",
     "`add` invites a new node, and `remove` removes a member permanently. `wish` sets\n"
     "a member's preferred role: voter, spare (does not vote) or as-needed (the leader\n"
     "decides). NODE is a name from the list, such as n2.\n",
     subcommand_members},
    {"upgrade", "[FORMAT]", "Show where an upgrade stands, or finish it",
     "With FORMAT, switches the cluster to that format of the state. All nodes must\n"
     "run a release that knows it. Afterwards, older releases cannot come back.\n"
     "A cluster switches by itself 72 hours after an upgrade. To prevent that, start\n"
     "a node with CURLEW_WAY_BACK=0s.\n",
     subcommand_upgrade},
    {"whoami", "[PATH]", "Show the current user and its grants",
     "With PATH, shows your permission for that path and where it comes from.\n",
     subcommand_whoami},
    {"user", "[NAME [/PATH=LEVEL...]]", "List, show, create, change or delete users",
     "With grants, such as /web=write, creates the user and prints its token. If the\n"
     "user exists, replaces its grants. LEVEL is none, read, write or admin.\n"
     "A ZooKeeper client that logs in with SASL gets the grants of the user that has\n"
     "its name as a login. Logins change only with --login or --no-logins; without\n"
     "grants, these keep the user's grants.\n",
     subcommand_user},
    {"token", "[USER]", "Create, list or revoke tokens",
     "Creates a token for USER, or for yourself, and prints it. Only users with admin\n"
     "on / can create a token without --ttl, which never expires. To list or revoke\n"
     "the tokens of another user, give USER.\n",
     subcommand_token},
    {0},
};
const struct subcommand *subcommands_find(const char *name)
{
    for (const struct subcommand *subcommand = subcommands; subcommand->name != NULL;
         subcommand++) {
        if (strcmp(subcommand->name, name) == 0)
            return subcommand;
    }
    return NULL;
}
