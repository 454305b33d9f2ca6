/* SPDX-License-Identifier: MIT */
#include "cli/utf8.h"

#include <stdlib.h>

#include "cli/cli.h"
#include "cli/diagnostics.h"
#include "cli/text.h"

WCHAR *wide_from_text(const char *text)
{
    if (!text)
        return NULL;
    size_t length = mbstowcs(NULL, text, 0);
    if (length == (size_t)-1) {
        cli_fail(NULL, ERROR_SUCCESS,
                 "an argument is not valid UTF-8; if it comes from a file, save the file as UTF-8");
        exit(EXIT_USAGE);
    }
    WCHAR *out = or_exit(calloc(length + 1, sizeof(*out)));
    mbstowcs(out, text, length + 1);
    return out;
}

void require_utf8(int count, char **texts)
{
    for (int i = 0; i < count; i++)
        free(wide_from_text(texts[i]));
}
