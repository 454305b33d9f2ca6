/* SPDX-License-Identifier: MIT */
#ifndef BASE_LOG_H
#define BASE_LOG_H

#include "base/macro.h"

/* Only programs log, and the library never does. Each message is one line on stderr of the form
 * `event key=value key=value`, with the prefix "<N>" if systemd's journal reads stderr. The caller
 * quotes values that may contain spaces with log_quote(). */

enum log_level {
    LOG_LEVEL_ERROR = 3,
    LOG_LEVEL_WARNING = 4,
    LOG_LEVEL_INFO = 6,
    LOG_LEVEL_DEBUG = 7
};

void log_set_level(enum log_level max);
/* Returns the level named "error", "warning", "info" or "debug", or -EINVAL. */
int log_level_from_name(const char *name);
/* Returns whether systemd's journal reads stderr. */
bool log_goes_to_journal(void);
void log_write(enum log_level level, const char *format, ...) _printf_(2, 3);

/* Writes whole lines to stderr, and never waits for its reader. What the reader does not accept
 * waits in a queue. If that is full, lines are dropped, and "log_lines_lost count=N" takes their
 * place. exit() waits a second for the queue. Any thread may call this. */
void log_output_write(const char *line, size_t size);

/* Quotes a value, as in `log_info("started name=%s", log_quote(name))`. The text is valid until the
 * end of the block. NULL gives "". */
#define LOG_QUOTE_SIZE 1024
const char *log_quote_into(char out[LOG_QUOTE_SIZE], const char *value);
#define log_quote(value) log_quote_into((char[LOG_QUOTE_SIZE]){0}, (value))

#define log_error(...) log_write(LOG_LEVEL_ERROR, __VA_ARGS__)
#define log_warning(...) log_write(LOG_LEVEL_WARNING, __VA_ARGS__)
#define log_info(...) log_write(LOG_LEVEL_INFO, __VA_ARGS__)
#define log_debug(...) log_write(LOG_LEVEL_DEBUG, __VA_ARGS__)

#endif
