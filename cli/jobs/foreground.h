// SPDX-License-Identifier: Apache-2.0
// Job control for a command that has its own process group. This program hands the terminal to the
// command as a shell does, so that the command can read from it and receives Ctrl-C. A command that
// needs the terminal while this program's job is in the background stays stopped until the job is
// in the foreground. SIGTSTP, SIGTTIN and SIGTTOU must be blocked in all threads.
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct foreground {
    int terminal; // -1: there is none
    pid_t job;    // process group of this program
    pid_t group;  // process group of the command; the caller sets it
    bool eager;   // the command gets the terminal whenever the job is in the foreground
    bool lent;
    bool stopped_for_tty; // the command is stopped until it gets the terminal
    bool in_background;   // the job was sent to the background
};

void foreground_init(struct foreground *foreground);
void foreground_deinit(struct foreground *foreground);
// Hands the terminal to the command if the job has it and the command needs it. Call this
// repeatedly, because no signal announces that a running job has moved to the foreground.
void foreground_lend(struct foreground *foreground);
// Takes the terminal back. Afterwards the command's process group gets it only when it needs it.
void foreground_take_back(struct foreground *foreground);
// Handles a stop of the command by signal `number`. Returns whether the command needs the terminal;
// if so, it continues once it has the terminal.
bool foreground_handle_stop(struct foreground *foreground, int number);
// Handles Ctrl-Z: stops this program, and the rest of the job if the command had the terminal. The
// job continues in the background as soon as the shell has taken the terminal, or after
// `timeout_ns`. A job that is not in the foreground is not stopped.
void foreground_to_background(struct foreground *foreground, uint64_t timeout_ns);
// Returns whether the job is in the foreground. Call foreground_take_back first.
bool foreground_is_front(const struct foreground *foreground);
// Sends SIGINT to the whole job, including this program and a calling script. Ctrl-C would have
// done that if the command had not had the terminal.
void foreground_interrupt(void);
