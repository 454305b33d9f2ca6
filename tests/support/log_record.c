/* SPDX-License-Identifier: MIT */
#include "log_record.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char lines[32768];

/* The linker's option --wrap leads the calls here. */
void __wrap_log_write(enum log_level level, const char *format, ...) _printf_(2, 3);
void __wrap_log_write(enum log_level level, const char *format, ...)
{
    char line[2048];
    va_list arguments;
    if (level == LOG_LEVEL_DEBUG)
        return;
    va_start(arguments, format);
    vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    pthread_mutex_lock(&lock);
    const size_t size = strlen(lines);
    if (size + sizeof(line) + 16 < sizeof(lines))
        snprintf(lines + size, sizeof(lines) - size, "%s: %s\n",
                 level == LOG_LEVEL_ERROR     ? "error"
                 : level == LOG_LEVEL_WARNING ? "warning"
                                              : "info",
                 line);
    pthread_mutex_unlock(&lock);
}

const char *log_take(void)
{
    static char taken[sizeof(lines)];
    pthread_mutex_lock(&lock);
    memcpy(taken, lines, strlen(lines) + 1);
    lines[0] = '\0';
    pthread_mutex_unlock(&lock);
    return taken;
}
