/* SPDX-License-Identifier: MIT */
#include "cli/apply/files.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/text/input_file.h"
#include "cli/text/text.h"

constexpr size_t MAX_FILE_MIB = 64;

static int read_wanted_file(struct wanted *w, const char *path)
{
    _cleanup_(buffer_fini) struct buffer text = {};
    const int exit_code = input_file_read(w->cli, path, MAX_FILE_MIB, &text);
    return exit_code ? exit_code : wanted_add_file(w, input_file_name(path), text.data, text.size);
}

/* As in a shell, the pattern does not match hidden files, such as an editor's locks. */
static int is_script_entry(const struct dirent *entry)
{
    return fnmatch("*.sh", entry->d_name, FNM_PERIOD) == 0;
}

static bool has_visible_entry(const char *directory)
{
    DIR *d = opendir(directory);
    const struct dirent *entry = NULL;
    while (d && (entry = readdir(d)) && entry->d_name[0] == '.')
        continue;
    if (d)
        closedir(d);
    return !d || entry;
}

/* No entry is skipped because it cannot be read: its groups would seem to have left the files. */
static int read_wanted_directory(struct wanted *w, const char *directory)
{
    _cleanup_free_ struct dirent **entries = NULL;
    const int count = scandir(directory, &entries, is_script_entry, alphasort);
    if (count < 0)
        return cli_fail(w->cli, 0, "cannot read %s: %s", directory, strerror(errno));
    if (count == 0 && w->may_be_empty && has_visible_entry(directory))
        return cli_usage(w->cli,
                         "the directory %s has no *.sh file, and subdirectories are not read; if "
                         "it has no groups, add a *.sh file with only the line \"# end\"",
                         directory);
    if (count == 0)
        cli_note(w->cli, "the directory %s has no *.sh file", directory);
    const char *slash = directory[strlen(directory) - 1] == '/' ? "" : "/";
    int exit_code = 0;
    for (int i = 0; i < count; i++) {
        _cleanup_free_ char *path = join_two(directory, slash, entries[i]->d_name);
        exit_code = exit_code ? exit_code : read_wanted_file(w, path);
        free(entries[i]);
    }
    return exit_code;
}

static bool names_directory(const char *path)
{
    struct stat st;
    return strcmp(path, "-") != 0 && stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

int wanted_read(struct wanted *w, char **paths)
{
    for (; *paths; paths++) {
        const int exit_code = names_directory(*paths) ? read_wanted_directory(w, *paths)
                                                      : read_wanted_file(w, *paths);
        if (exit_code != 0)
            return exit_code;
    }
    return wanted_finish(w);
}
