/* SPDX-License-Identifier: MIT */
#include "cli/session/own_program.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/paths.h"
#include "cli/text/text.h"

char *find_own_program(const char *const places[])
{
    _cleanup_free_ char *own = realpath("/proc/self/exe", NULL);
    if (own)
        *strrchr(own, '/') = '\0';
    for (; *places; places++) {
        char *path = **places == '/' ? or_exit(strdup(*places))
                     : own           ? join_two(own, "/", *places)
                                     : NULL;
        if (path && access(path, X_OK) == 0)
            return path;
        free(path);
    }
    return NULL;
}

char *find_helper_program(const char *source_folder, const char *name)
{
    _cleanup_free_ char *built = formatted_text("../%s/%s", source_folder, name),
                        *moved = formatted_text("../libexec/clusport/%s", name),
                        *installed = join_two(OWN_PROGRAMS, "/", name);
    return find_own_program((const char *[]){built, moved, installed, NULL});
}
