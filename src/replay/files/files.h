/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_FILES_FILES_H
#define REPLAY_FILES_FILES_H

#include <stddef.h>
#include <stdint.h>

/* Finds Pacemaker's files in what the user has named: single files, directories, and archives
 * within both. It writes nothing. */

enum found_kind {
    FOUND_CIB,      /* any CIB but a scheduler input */
    FOUND_INPUT,    /* pe-input-N */
    FOUND_WARNING,  /* pe-warn-N */
    FOUND_ERROR,    /* pe-error-N */
    FOUND_COROSYNC, /* corosync.conf */
    FOUND_FOLDER,   /* a directory called pengine, which may be empty; it has no text */
    FOUND_FENCINGS, /* the output of a command that can list the fencing history */
    FOUND_CLOCK,    /* a text that can show the time zone */
    FOUND_LOG,      /* a log; `text` has only the beginning of the file */
    FOUND_SKIPPED,  /* the text is a message that says why a file was not read */
};

/* Its strings are valid only during the callback. */
struct found_file {
    enum found_kind kind;
    const char *name;   /* UTF-8 path for messages, including that of any enclosing archive */
    const char *folder; /* is equal for the files of one directory */
    int64_t number;     /* the N of a scheduler input */
    int64_t modified;   /* in seconds since 1970; the present time for a pipe */
    /* This is the unpacked content, as NUL-terminated UTF-8. The text of a CIB begins with "<cib",
     * but need not be well-formed. It is NULL for a damaged scheduler input. */
    const char *text;
    size_t size;
};

typedef void files_take(const struct found_file *file, void *context);

/* A line of a log. Its strings are valid only during the callback. */
struct found_line {
    const char *name; /* of the file, as in struct found_file */
    int64_t modified;
    int64_t number;   /* in the unpacked file, from 1 */
    bool is_first;    /* first line of a file, or of a section of a supportconfig */
    const char *text; /* any bytes, without the newline and without a final NUL; at most 64 KB */
    size_t size;
};

typedef void files_take_line(const struct found_line *line, void *context);

/* Calls take() for each file, in any order, and take_line(), unless that is NULL, for each line of
 * each log. A damaged log ends early. The path "-" is standard input. Returns NULL, or a message
 * for g_free() that names the path, the cause and what to do. */
char *files_read(const char *path, files_take *take, files_take_line *take_line, void *context);

#endif
