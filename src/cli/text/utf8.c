/* SPDX-License-Identifier: MIT */
#include "cli/text/utf8.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cli/cli.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

WCHAR *wide_from_text(const char *text)
{
    if (!text)
        return NULL;
    const size_t size = strlen(text);
    if (!text_is_utf8(text, size)) {
        cli_fail(NULL, ERROR_SUCCESS,
                 "an argument is not valid UTF-8; if it comes from a file, save the file as UTF-8");
        exit(EXIT_USAGE);
    }
    WCHAR *out = or_exit(calloc(size + 1, sizeof(*out)));
    for (size_t at = 0, length = 0; at < size; length++) {
        uint32_t c = 0;
        at += utf8_decode(text + at, size - at, &c);
        out[length] = (WCHAR)c;
    }
    return out;
}

void require_utf8(int count, char **texts)
{
    for (int i = 0; i < count; i++)
        free(wide_from_text(texts[i]));
}
