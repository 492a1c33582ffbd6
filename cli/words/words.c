// SPDX-License-Identifier: Apache-2.0
// The table of words, in the order of the help.
#include "cli/words/words.h"

#include <string.h>

const struct word words[] = {
    {"get", "PATH", "Prints the value of a znode", word_get},
    {"put", "PATH [VALUE | @FILE | -]",
     "Sets a value; makes the znode, and what is missing above it. Without a value it makes an "
     "empty znode, but empties none. A single argument after PATH is the value, even if it looks "
     "like an option",
     word_put},
    {"edit", "PATH",
     "Opens a value in $VISUAL and stores it if nobody else has changed it meanwhile", word_edit},
    {"rm", "PATH", "Deletes a znode", word_rm},
    {"ls", "[PATH]", "Lists the children of a znode", word_ls},
    {"tree", "[PATH]", "Shows everything below a znode", word_tree},
    {"find", "[PATH]", "Prints the paths below a znode that match", word_find},
    {"watch", "PATH [-- CMD...]",
     "Prints a line for each change; with CMD, runs it with the value on its standard input, now "
     "and whenever it is another one",
     word_watch},
    {"log", "[PATH]",
     "Prints what has changed at and below a znode, newest first, deletions included", word_log},
    {"import", "DIR PATH",
     "Makes a subtree like the files in a directory; DIR - reads JSON lines or an export of Consul "
     "or etcd, zookeeper://HOST:PORT/PATH a ZooKeeper",
     word_import},
    {"export", "PATH DIR",
     "Writes a subtree to files, all of one moment; DIR - prints JSON lines, "
     "zookeeper://HOST:PORT/PATH makes a subtree of a ZooKeeper the same",
     word_export},
    {"diff", "A B",
     "Compares two subtrees; /PATH is one of this cluster, @CLUSTER:/PATH of another, "
     "zookeeper://HOST:PORT/PATH of a ZooKeeper, and DIR, ./DIR or file:///DIR a directory",
     word_diff},
    {"lock", "PATH [--] CMD...",
     "Runs a command while nobody else in the cluster runs one under this lock", word_lock},
    {"elect", "PATH [--] CMD...",
     "Runs a command whenever this process leads; as lock, but queues again when it has lost",
     word_elect},
    {"who", "[PATH]",
     "Tells who holds a lock and who waits for it; without PATH, all locks that are held",
     word_who},
    {"status", "", "Tells how the nodes of the cluster are", word_status},
    {"sessions", "[ID]",
     "Lists the sessions, which stand for clients that are there; with ID, what that one owns",
     word_sessions},
    {"api", "[METHOD] TARGET [BODY | @FILE | -]", "Sends any request of the HTTP API", word_api},
    {"backup", "FILE",
     "Writes a backup of the whole cluster; FILE - is standard output; `curlewd restore` makes a "
     "new one of it",
     word_backup},
    {"members", "[add HOST[:PORT] | remove NODE | wish NODE ROLE]",
     "Lists who belongs to the cluster; add invites a node, remove lets one leave for good, wish "
     "says whether it is to be voter, spare or as-needed",
     word_members},
    {"whoami", "[PATH]", "Tells as whom you are known; with PATH, what you may do there, and why",
     word_whoami},
    {"user", "[NAME [/PATH=LEVEL...]]",
     "Lists users, or shows one; with grants, such as /web=write, makes him and prints his token, "
     "or replaces the grants that he has",
     word_user},
    {"token", "[USER]", "Makes a token for a user, else for yourself, and prints it", word_token},
    {0},
};
const struct word *words_find(const char *name)
{
    for (const struct word *word = words; word->name != NULL; word++) {
        if (strcmp(word->name, name) == 0)
            return word;
    }
    return NULL;
}
