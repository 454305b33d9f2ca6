/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_FILES_SAVED_TEXT_H
#define REPLAY_FILES_SAVED_TEXT_H

#include <glib.h>

/* Finds a CIB in a text as people save it: in any usual encoding, and with other lines around
 * it. */

/* Converts UTF-16 to UTF-8, and removes a byte order mark. */
void saved_text_decode(GString *text);

/* Returns the next CIB from *position on as UTF-8, and moves *position behind it. Returns NULL if
 * there is none. */
GString *saved_text_next_cib(const GString *text, size_t *position);

/* Returns whether the text is that of a corosync.conf. */
bool saved_text_is_corosync_conf(const GString *text);

/* Returns whether the beginning of a text has the stamped lines of a log, and no CIB. It needs no
 * final NUL. */
bool saved_text_is_log(const GString *text);

/* Returns a message for a text that contains no CIB: what kind of text it is, and what the user
 * should do. The message continues a sentence that begins with the file name. */
const char *saved_text_explain(const GString *text);

#endif
