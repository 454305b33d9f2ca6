/* SPDX-License-Identifier: MIT */
#ifndef CLI_UTF8_H
#define CLI_UTF8_H

#include <clusapi.h>

/* Both functions print an error and exit if an argument is not UTF-8. */

WCHAR *wide_from_text(const char *text); /* malloc'ed; NULL stays NULL */
/* Checks all texts. Commands call it before their first change, so that none ends halfway. */
void require_utf8(int count, char **texts);

#endif
