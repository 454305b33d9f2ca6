/* SPDX-License-Identifier: MIT */
#include "base/shell_words.h"

#include <errno.h>
#include <string.h>

int shell_words_split(const char *line, struct buffer *ret)
{
    static const char blanks[] = " \t\n";
    for (line += strspn(line, blanks); *line; line += strspn(line, blanks)) {
        char quote = 0;
        for (; *line && (quote || !strchr(blanks, *line)); line++) {
            bool is_escape = *line == '\\' && quote != '\'' && line[1];
            if (is_escape && quote && !strchr("\"\\$`", line[1]))
                is_escape = false;
            if (quote ? *line == quote : *line == '\'' || *line == '"')
                quote = quote ? 0 : *line;
            else
                buffer_append(ret, is_escape ? ++line : line, 1);
        }
        if (quote)
            return -EINVAL;
        buffer_append(ret, "", 1);
    }
    return buffer_failed(ret) ? -ENOMEM : 0;
}

int shell_words_append(struct buffer *line, const char *word)
{
    bool is_quoted = !*word || strpbrk(word, " \t\n'\"\\");
    if (line->size > 0)
        buffer_append(line, " ", 1);
    if (!is_quoted)
        return buffer_append(line, word, strlen(word));
    buffer_append(line, "'", 1);
    for (; *word; word++)
        buffer_append(line, *word == '\'' ? "'\\''" : word, *word == '\'' ? 4 : 1);
    return buffer_append(line, "'", 1);
}
