/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_UTF8_H
#define CLI_TEXT_UTF8_H

#include <clusapi.h>

/* Both functions print an error and exit if an argument is not UTF-8. */

WCHAR *wide_from_text(const char *text); /* malloc'ed; NULL stays NULL */
/* Checks all the strings. A command calls this before its first change, so that it does not exit
 * with its work half done. */
void require_utf8(int count, char **texts);

#endif
