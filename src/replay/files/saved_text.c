/* SPDX-License-Identifier: MIT */
#include "replay/files/saved_text.h"

#include <stdint.h>
#include <string.h>

#define SAVE_THE_CIB "; save the whole CIB with 'cibadmin --query > cib.xml' on a cluster node"
#define EXAMINED_SIZE 65536 /* the kind of a text shows in this many bytes */

static void convert_saved_text(GString *text, const char *encoding, size_t size)
{
    gsize used = 0, length = 0;
    g_autofree char *converted =
        g_convert(text->str, (gssize)size, "UTF-8", encoding, &used, &length, NULL);
    if (converted)
        g_string_append_len(g_string_truncate(text, 0), converted, (gssize)length);
}

void saved_text_decode(GString *text)
{
    const char *t = text->str;
    if (text->len < 4)
        return;
    if (g_str_has_prefix(t, "\xff\xfe") || (t[0] && !t[1] && t[2] && !t[3]))
        convert_saved_text(text, t[2] || t[3] ? "UTF-16LE" : "UTF-32LE", text->len);
    else if (g_str_has_prefix(t, "\xfe\xff") || (!t[0] && t[1] && !t[2] && t[3]))
        convert_saved_text(text, "UTF-16BE", text->len);
    if (g_str_has_prefix(text->str, "\xef\xbb\xbf"))
        g_string_erase(text, 0, 3);
}

/* A log quotes parts of CIBs after the prefix of its lines, so the element must begin a line or
 * follow a declaration. */
static const char *find_cib_start(const char *from, const char *end)
{
    for (const char *at = from; (at = memmem(at, (size_t)(end - at), "<cib", 4)); at++) {
        const char *before = at;
        while (before > from && (before[-1] == ' ' || before[-1] == '\t'))
            before--;
        if ((g_ascii_isspace(at[4]) || at[4] == '>') &&
            (before == from || before[-1] == '\n' || before[-1] == '\r' || before[-1] == '>'))
            return memmem(from, (size_t)(at - from), "<!DOCTYPE", 9) ? NULL : at;
    }
    return NULL;
}

/* This is several times as fast as GLib's checks. */
static bool is_saved_text_ascii(const GString *text)
{
    uint64_t all = 0, word;
    size_t i = 0;
    for (; i + sizeof(word) <= text->len; i += sizeof(word)) {
        memcpy(&word, text->str + i, sizeof(word));
        all |= word;
    }
    return !(all & 0x8080808080808080) && g_str_is_ascii(text->str + i);
}

GString *saved_text_next_cib(const GString *text, size_t *position)
{
    const char *end = text->str + text->len, *start = find_cib_start(text->str + *position, end);
    const char *closing = start ? memmem(start, (size_t)(end - start), "</cib>", 6) : NULL;
    if (!closing || memchr(start, '\0', (size_t)(closing - start)))
        return NULL;
    end = closing + strlen("</cib>");
    *position = (size_t)(end - text->str);
    GString *cib = g_string_new_len(start, end - start);
    if (!is_saved_text_ascii(cib) && !g_utf8_validate(cib->str, (gssize)cib->len, NULL))
        convert_saved_text(cib, "ISO-8859-1", cib->len);
    return cib;
}

static bool has_saved_line(const GString *text, const char *pattern)
{
    g_autoptr(GRegex) regex = g_regex_new(pattern, G_REGEX_MULTILINE | G_REGEX_RAW, 0, NULL);
    return g_regex_match_full(regex, text->str, (gssize)MIN(text->len, EXAMINED_SIZE), 0, 0, NULL,
                              NULL);
}

bool saved_text_is_corosync_conf(const GString *text)
{
    return has_saved_line(text, "^[ \t]*(totem|quorum|nodelist)[ \t]*\\{");
}

bool saved_text_is_log(const GString *text)
{
    return has_saved_line(text, "^(\\w{3} [ \\d]\\d |[\\d-]{10}[T ])\\d\\d:\\d\\d:\\d\\d") &&
           !has_saved_line(text, "(^|>)[ \t]*<cib\\s");
}

const char *saved_text_explain(const GString *text)
{
    static const struct {
        const char *pattern, *explanation;
    } kinds[] = {
        {"\\A\\s*\\z", "is empty" SAVE_THE_CIB},
        {"<!DOCTYPE", "has a document type, which no CIB has" SAVE_THE_CIB},
        {"<(crm_mon|pacemaker-result)\\b", "is the output of crm_mon, not a CIB" SAVE_THE_CIB},
        {"^[ \t]*<cib\\s", "has only the beginning of a CIB" SAVE_THE_CIB},
        {"^<(configuration|resources|constraints|nodes|status|crm_config)\\b",
         "has only one section of a CIB" SAVE_THE_CIB},
        {"Current DC:",
         "is the output of 'pcs status', 'crm status' or crm_mon, not a CIB" SAVE_THE_CIB},
        {"^(primitive |property \\S*cib-bootstrap-options)",
         "is the output of 'crm configure show', not a CIB" SAVE_THE_CIB},
        {"^Pacemaker Nodes:", "is the output of 'pcs config', not a CIB" SAVE_THE_CIB},
        {"pacemaker-(controld|schedulerd|based)|\\b(crmd|pengine)(\\[|:)",
         "is a log; name the directory /var/lib/pacemaker/pengine, or an archive of crm_report"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(kinds); i++)
        if (has_saved_line(text, kinds[i].pattern))
            return kinds[i].explanation;
    return "is not a CIB, a scheduler input, or a tar or zip archive; name the output of "
           "'cibadmin --query', the directory /var/lib/pacemaker/pengine, or an archive of "
           "crm_report";
}
