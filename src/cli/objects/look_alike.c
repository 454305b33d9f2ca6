/* SPDX-License-Identifier: MIT */
#include "cli/objects/look_alike.h"

#include <stdlib.h>
#include <string.h>
#include <unicase.h>
#include <unictype.h>
#include <uninorm.h>
#include <unistr.h>
#include <wchar.h>

#include "cli/objects/reading.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* Two names can differ for the cluster and look the same to people: by a space at the end, by the
 * encoding of a letter, or by its alphabet. */

/* Each of these Cyrillic and Greek letters looks like the Latin one at the same index. */
static const wchar_t foreign[] = L"аеорсухіјѕһԁοναικρτυχ", latin[] = L"aeopcyxijshdovaikptux";

static ucs4_t plain_letter(ucs4_t c)
{
    if (uc_is_general_category(c, UC_DASH_PUNCTUATION))
        return '-';
    c = uc_tolower(c);
    const wchar_t *found = wcschr(foreign, (wchar_t)c);
    return c && found ? (ucs4_t)latin[found - foreign] : c;
}

/* Returns whether normalization, which is slow, surely keeps the name. Nothing combines before
 * U+0300, so only a compatibility form could change it. */
static bool is_normal_latin(const uint8_t *name, size_t size)
{
    ucs4_t c, parts[UC_DECOMPOSITION_MAX_LENGTH];
    for (size_t at = 0; at < size;) {
        int tag = UC_DECOMP_CANONICAL;
        at += (size_t)u8_mbtouc(&c, name + at, size - at);
        if (c >= 0x300 ||
            (c >= 0x80 && uc_decomposition(c, &tag, parts) >= 0 && tag != UC_DECOMP_CANONICAL))
            return false;
    }
    return true;
}

char *name_appearance(const char *name)
{
    size_t size = strlen(name), used = 0;
    const uint8_t *composed = (const uint8_t *)name;
    _cleanup_free_ uint8_t *copy = NULL;
    if (!is_normal_latin(composed, size)) {
        copy = or_exit(u8_normalize(UNINORM_NFKC, composed, size, NULL, &size));
        composed = copy;
    }
    char *look = or_exit(malloc(size * 4 + 1));
    ucs4_t c;
    bool is_after_blank = true;
    for (size_t at = 0; at < size;) {
        at += (size_t)u8_mbtouc(&c, composed + at, size - at);
        if (c > ' ' && c <= '~') {
            look[used++] = (char)(c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c);
            is_after_blank = false;
        } else if (uc_is_property_white_space(c)) {
            if (!is_after_blank)
                look[used++] = ' ';
            is_after_blank = true;
        } else if (!uc_is_property_default_ignorable_code_point(c)) {
            used += (size_t)u8_uctomb((uint8_t *)look + used, plain_letter(c), 4);
            is_after_blank = false;
        }
    }
    if (used > 0 && look[used - 1] == ' ')
        used--;
    look[used] = '\0';
    return look;
}

/* Returns whether the name's appearance is just its lower case. Two such names of a cluster never
 * look alike, because they would be the same name. */
static bool is_plain_name(const char *name)
{
    for (const char *c = name; *c; c++)
        if (*c < ' ' || *c > '~' || (*c == ' ' && (c == name || c[1] == ' ' || !c[1])))
            return false;
    return true;
}

void warn_of_look_alike(struct cli *cli, DWORD type, const char *name)
{
    json_t *names = read_object_names(cli->cluster, type), *each;
    char *look = name_appearance(name);
    size_t i;
    json_array_foreach (names, i, each) {
        const char *other = json_string_value(each);
        if (is_plain_name(name) && is_plain_name(other))
            continue;
        char *other_look = name_appearance(other);
        if (strcmp(look, other_look) == 0 && strcmp(name, other) != 0)
            cli_note(cli,
                     "'%s' looks like '%s', which exists too: they differ only in spaces, or in "
                     "letters that look the same",
                     name, other);
        free(other_look);
    }
    free(look);
    json_decref(names);
}

json_t *names_that_look_alike(const struct map *objects)
{
    json_auto_t *first_of_look = or_exit(json_object());
    json_t *alike = or_exit(json_object());
    for (const struct map_entry *e = map_first(objects); e; e = map_next(objects, e)) {
        if (is_plain_name(e->key))
            continue;
        _cleanup_free_ char *look = name_appearance(e->key);
        const char *const *plain = is_plain_name(look) ? map_get(objects, look) : NULL;
        const char *first =
            plain ? *plain : json_string_value(json_object_get(first_of_look, look));
        if (first) {
            json_put(alike, first, json_true());
            json_put(alike, e->key, json_true());
        } else if (json_object_set_new_nocheck(first_of_look, look, json_string_nocheck(e->key))) {
            or_exit(NULL);
        }
    }
    return alike;
}
