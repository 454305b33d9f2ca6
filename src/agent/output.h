/* SPDX-License-Identifier: MIT */
#ifndef AGENT_OUTPUT_H
#define AGENT_OUTPUT_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"

/* The output of agents goes into files in a directory of the scratch folder, one for each resource
 * and operation. An agent can continue when the service ends, and a program that outlives its agent
 * may write to the inherited output for years. */

#define OUTPUT_LINE_SIZE 512
/* packaging/selinux/clusport.cil labels this directory, and its files inherit the label. */
#define OUTPUT_DIRECTORY "agent-output"

/* Creates the directory, and moves into it the files that older releases kept in the scratch folder
 * itself. Running applications still write to those, so they must still be limited. A failure loses
 * only output. */
void output_prepare(const char *scratch);
/* Opens the file for the agent, or /dev/null if there is no place for a file. Returns the
 * descriptor or -errno. */
int output_open(const char *scratch, const char *resource, const char *operation);
/* Cuts a file that has grown too large down to its last lines. Writers continue behind them.
 * Returns the size that it had. */
uint64_t output_limit(const char *scratch, const char *resource, const char *operation);
/* Frees the space of a large file, except for what output_read() reads. Unlike a cut, this loses
 * nothing that is written meanwhile, such as the reason of a failure. The file keeps its size. */
void output_free_start(const char *path);
/* Returns whether a process has the file open for writing, or that cannot be ruled out. */
bool output_has_writer(int directory, const char *name);
/* Reads the end of the file as a text that ends with a NUL. The text is "" if the file cannot be
 * read. Returns 0 or -ENOMEM. */
int output_read(const char *scratch, const char *resource, const char *operation,
                struct buffer *ret);

/* Finds why the agent failed, for people: its last "ocf-exit-reason:", else its last line, else "".
 * Logs the lines if `logged`. Returns whether the agent itself gave the reason. */
bool output_explain(const char *text, const char *resource_name, const char *operation, bool logged,
                    char ret[OUTPUT_LINE_SIZE]);

#endif
