// SPDX-License-Identifier: Apache-2.0
// The file that holds an undo of several transactions until it is finished. The undo's own writes
// can push the old values out of the history, so this file may be their only copy.
//
// Each cluster and path has a folder in $XDG_STATE_HOME/curlew, with one file for each unfinished
// undo. A process locks the folder while it uses any of these files. All functions report their
// failures.
#pragma once

#include <stdio.h>

#include "cli/client/client.h"
#include "cli/text/json.h"
#include "cli/text/notify.h"

struct undo_folder {
    char *name; // NULL: the folder is not open
    int descriptor;
};

struct undo_progress {
    uint64_t parts, done; // all parts of the file, and those that are finished
    uint64_t kept;        // znodes of the finished parts that kept the change of another client
    uint64_t time_ms;     // when the progress was noted
};

struct undo_file {
    FILE *stream;
    char *name;               // NULL: a temporary file, which ends with the process
    struct json_object *head; // describes the undo; "at" is its target
    struct undo_progress progress;
};

// Returns whether the path has a folder for any cluster. This needs no request.
bool undo_folder_exists(const char *path);
// Opens and locks the folder. If it is missing or unusable, `folder->name` stays NULL, and that is
// no failure. The call fails if another process has the lock.
enum status undo_folder_open(struct undo_folder *folder, const char cluster[CLUSTER_ID_MAX],
                             const char *path, bool create);
// Appends the names of the folder's files, each with a NUL.
void undo_folder_list(const struct undo_folder *folder, struct buffer *names);
// Unlocks the folder, and removes it if it is empty.
void undo_folder_close(struct undo_folder *folder);

// Begins a file, and takes ownership of `head`. Without an open folder, the file is temporary.
enum status undo_file_create(struct undo_file *file, const struct undo_folder *folder,
                             struct json_object *head);
enum status undo_file_add(struct undo_file *file, const struct buffer *part);
// Flushes the file to the disk. Only then can undo_folder_list find it.
enum status undo_file_commit(struct undo_file *file, const struct undo_folder *folder);

// Reads the head and the progress.
enum status undo_file_open(struct undo_file *file, const char *name);
// Calls `visit` with the operations of each unfinished part, until it fails. `visit` may change
// them.
typedef enum status (*undo_visit)(void *context, struct json_object *ops);
enum status undo_file_each(struct undo_file *file, undo_visit visit, void *context);
// Writes the progress to the disk.
enum status undo_file_note(struct undo_file *file);
void undo_file_remove(struct undo_file *file);
void undo_file_close(struct undo_file *file);
