/* SPDX-License-Identifier: MIT */
#include "agent/unit_file.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/unit_facts.h"
#include "base/macro.h"
#include "base/text.h"

bool unit_name_is_valid(const char *name)
{
    const char *c = name;
    while (isalnum((unsigned char)*c) || (*c && strchr(":-_.\\@", *c)))
        c++;
    return *name && !*c && c - name <= 255;
}

static bool unit_exists(const char *name)
{
    static const char *const folders[] = {
        "/etc/systemd/system",           "/run/systemd/system",     "/run/systemd/generator",
        "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system",
    };
    struct stat st;

    for (size_t i = 0; i < ARRAY_SIZE(folders); i++) {
        _cleanup_free_ char *path = text_format("%s/%s", folders[i], name);

        if (path && stat(path, &st) == 0)
            return true;
    }
    return false;
}

/* An instance is found by its template: a@b.service by a@.service. */
int unit_file_find(const char *spec)
{
    _cleanup_free_ char *unit = systemd_unit_name(spec), *template = NULL;
    const char *at, *suffix;

    if (!unit_name_is_valid(spec))
        return -EINVAL;
    if (!unit)
        return -ENOMEM;
    if (unit_exists(unit))
        return 0;
    at = strchr(unit, '@');
    suffix = strrchr(unit, '.');
    if (!at || suffix < at)
        return -ENOENT;
    template = text_format("%.*s@%s", (int)(at - unit), unit, suffix);
    return !template ? -ENOMEM : unit_exists(template) ? 0 : -ENOENT;
}
