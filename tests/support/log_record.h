/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_LOG_RECORD_H
#define TESTS_SUPPORT_LOG_RECORD_H

/* Records what the code under test logs, at the level "info" and above. */

/* Returns the lines since the last call, as "warning: event key=value\n". The text is valid until the next call. */
const char *log_take(void);

#endif
