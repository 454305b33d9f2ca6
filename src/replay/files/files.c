/* SPDX-License-Identifier: MIT */
#include "replay/files/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <archive_entry.h>

#include "replay/files/file_stream.h"
#include "replay/files/saved_text.h"

/* Links within directories and archives are skipped. Reports link only to their own files, which are found anyway. */

#define MAX_TEXT_MB 100
/* The parts of a CIB are its elements and attributes. */
#define MAX_XML_PARTS 4000000
#define XML_PART_SIZE 256 /* memory of a parsed part */
/* The time of libxml2 grows with the square of the attributes of one element. */
#define MAX_ATTRIBUTES 1000
#define MAX_FOUND_FILES 1000000
#define MAX_LAYERS 8 /* an input in a .tar.xz has 3 */
#define MAX_DIRECTORY_DEPTH 64

#define UNPACK_IT "; if you trust it, unpack it and name the directory"

struct search {
    files_take *take;
    void *context;
    int64_t allowance; /* see struct file_stream */
    unsigned found;
    char *error; /* ends the search */
};

/* The reason for which a file is read. */
enum file_role {
    ROLE_NONE,
    ROLE_NAMED,   /* the user has named it, so its content decides */
    ROLE_ARCHIVE, /* its name is that of an archive */
    ROLE_TEXT,    /* its name is that of its kind */
};

struct candidate {
    enum file_role role;
    enum found_kind kind;
    const char *path;
    int64_t number, modified;
};

/* Names come from strangers and go to a terminal. */
static char *make_printable(const char *text)
{
    char *valid = g_utf8_make_valid(text, -1);
    for (char *c = valid; *c; c = g_utf8_next_char(c))
        if (g_unichar_iscntrl(g_utf8_get_char(c)))
            memset(c, '?', (size_t)(g_utf8_next_char(c) - c));
    return valid;
}

static _printf_(3, 4) void fail_search(struct search *s, const char *path, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    g_autofree char *rest = g_strdup_vprintf(format, arguments);
    va_end(arguments);
    g_autofree char *message = g_strconcat(path, " ", rest, NULL);
    if (!s->error)
        s->error = make_printable(message);
}

static bool can_search_continue(const struct search *s)
{
    return !s->error && s->allowance >= 0;
}

static void fail_opening(struct search *s, const char *path, int error)
{
    fail_search(s, path, "cannot be read: %s%s", g_strerror(error),
                error == EACCES ? "; use sudo, or for Pacemaker's own directories an account in "
                                  "the group haclient"
                                : "");
}

/* ---- names ---- */

static bool has_name_among(const char *name, const char *const *patterns)
{
    for (; *patterns; patterns++)
        if (g_pattern_match_simple(*patterns, name))
            return true;
    return false;
}

static bool is_scheduler_input(enum found_kind kind)
{
    return kind != FOUND_CIB && kind != FOUND_COROSYNC;
}

static struct candidate classify_path(const char *path)
{
    static const char *const prefixes[] = {
        [FOUND_INPUT] = "pe-input-", [FOUND_WARNING] = "pe-warn-", [FOUND_ERROR] = "pe-error-"};
    static const char *const input_endings[] = {".bz2", "", ".xml", NULL};
    /* sos names a file after its command, and supportconfig has all commands in ha.txt. */
    static const char *const cibs[] = {"cib.xml", "cib.xml.live", "cibadmin_-*", "ha.txt", NULL};
    static const char *const archives[] = {"*.tar",     "*.tar.gz", "*.tar.bz2", "*.tar.xz",
                                           "*.tar.zst", "*.tgz",    "*.tbz",     "*.tbz2",
                                           "*.txz",     "*.zip",    NULL};
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    struct candidate c = {.role = ROLE_TEXT, .kind = FOUND_CIB, .path = path};
    for (enum found_kind kind = FOUND_INPUT; kind <= FOUND_ERROR; kind++) {
        if (!g_str_has_prefix(name, prefixes[kind]))
            continue;
        const char *number = name + strlen(prefixes[kind]);
        const size_t digits = strspn(number, "0123456789");
        if (digits > 0 && digits <= 10 && g_strv_contains(input_endings, number + digits))
            return (struct candidate){ROLE_TEXT, kind, path, g_ascii_strtoll(number, NULL, 10)};
    }
    if (strcmp(name, "corosync.conf") == 0)
        c.kind = FOUND_COROSYNC;
    else if (!has_name_among(name, cibs))
        c.role = has_name_among(name, archives) ? ROLE_ARCHIVE : ROLE_NONE;
    return c;
}

/* ---- texts ---- */

static void deliver_file(struct search *s, const struct candidate *c, enum found_kind kind,
                         const char *text, size_t size)
{
    g_autofree char *name = make_printable(c->path);
    g_autofree char *folder = g_path_get_dirname(c->path);
    if (++s->found > MAX_FOUND_FILES)
        fail_search(s, c->path, "is past the limit of %d files; name fewer", MAX_FOUND_FILES);
    if (can_search_continue(s))
        s->take(&(struct found_file){kind, name, folder, c->number, c->modified, text, size},
                s->context);
}

/* An empty one tells that its node has not been the DC. */
static void deliver_if_input_folder(struct search *s, const char *path)
{
    g_autofree char *name = g_path_get_basename(path);
    g_autofree char *plain = g_strdup(path);
    if (strcmp(name, "pengine") != 0)
        return;
    g_strrstr(plain, name)[strlen(name)] = '\0'; /* without final slashes */
    deliver_file(s, &(struct candidate){.path = plain}, FOUND_FOLDER, NULL, 0);
}

static size_t count_xml_attributes(const char *at, const char *end)
{
    size_t count = 0;
    for (; (at = memchr(at, '=', (size_t)(end - at))); at++)
        count += at[1] == '"' || at[1] == '\'' || g_ascii_isspace(at[1]);
    return count;
}

/* A few kilobytes of bzip2 can hold a CIB that takes gigabytes when it is parsed. */
static void check_cib_limits(struct search *s, const char *path, const GString *cib)
{
    size_t parts = 0, most = 0;
    for (const char *tag = cib->str, *end; *tag; tag = end) {
        end = strchrnul(tag + 1, '<');
        const size_t attributes = count_xml_attributes(tag, end);
        most = MAX(most, attributes);
        parts += 1 + attributes;
    }
    if (parts > MAX_XML_PARTS || most > MAX_ATTRIBUTES)
        fail_search(s, path,
                    "is past the limits for a CIB: %d elements and attributes, and %d "
                    "attributes in one element",
                    MAX_XML_PARTS, MAX_ATTRIBUTES);
    s->allowance = (int64_t)parts * XML_PART_SIZE > s->allowance ? -1 : s->allowance - MEMBER_COST;
}

/* Returns whether the text has a CIB. */
static bool deliver_cibs(struct search *s, const struct candidate *c, const GString *text)
{
    size_t position = 0;
    while (can_search_continue(s) && (position == 0 || c->kind == FOUND_CIB)) {
        g_autoptr(GString) cib = saved_text_next_cib(text, &position);
        if (!cib)
            break;
        check_cib_limits(s, c->path, cib);
        deliver_file(s, c, c->kind, cib->str, cib->len);
    }
    return position > 0;
}

static void search_text(struct search *s, const struct candidate *c, struct file_stream *in)
{
    const size_t limit = (size_t)MAX_TEXT_MB << 20;
    g_autoptr(GString) text = file_stream_read_all(in, limit);
    if (text->len > limit) {
        fail_search(s, c->path, "is past the limit of %d MB for a CIB", MAX_TEXT_MB);
        return;
    }
    saved_text_decode(text);
    if (!in->failure && c->kind != FOUND_COROSYNC && deliver_cibs(s, c, text))
        return;
    if (s->allowance < 0)
        return;
    if (is_scheduler_input(c->kind)) {
        deliver_file(s, c, c->kind, NULL, 0);
    } else if (!in->failure && saved_text_is_corosync_conf(text) &&
               (c->role == ROLE_NAMED || c->kind == FOUND_COROSYNC)) {
        g_autofree char *valid = g_utf8_make_valid(text->str, -1);
        deliver_file(s, c, FOUND_COROSYNC, valid, strlen(valid));
    } else if (!in->failure && c->role == ROLE_NAMED) {
        fail_search(s, c->path, "%s", saved_text_explain(text));
    }
}

/* ---- archives ---- */

static void search_stream(struct search *s, const struct candidate *c, struct file_stream *in);

static void search_members(struct search *s, const char *archive_path, struct file_stream *in)
{
    for (struct archive_entry *entry; !s->error && (entry = file_stream_next_member(in));) {
        const char *name = archive_entry_pathname(entry);
        g_autofree char *path = g_strconcat(archive_path, "/", name, NULL);
        if (archive_entry_filetype(entry) == AE_IFDIR)
            deliver_if_input_folder(s, path);
        if (archive_entry_filetype(entry) != AE_IFREG || archive_entry_hardlink(entry))
            continue;
        struct candidate c = classify_path(path);
        c.modified = archive_entry_mtime(entry);
        if (c.role != ROLE_NONE)
            search_stream(s, &c, in);
    }
}

static void search_stream(struct search *s, const struct candidate *c, struct file_stream *in)
{
    const enum packing packing = file_stream_detect_packing(in);
    if (packing == PACKING_NONE || (packing == PACKING_ARCHIVE && c->role == ROLE_TEXT)) {
        if (c->role != ROLE_ARCHIVE)
            search_text(s, c, in);
        return;
    }
    if (in->depth == MAX_LAYERS) {
        fail_search(s, c->path, "is past the limit of %d layers of packing" UNPACK_IT, MAX_LAYERS);
        return;
    }
    g_autoptr(file_stream_t) content = file_stream_unpack(in);
    if (packing == PACKING_ARCHIVE)
        search_members(s, c->path, content);
    else
        search_stream(s, c, content);
    /* A failure of `in` is reported by its owner, and a damaged input is a gap. */
    if (content->failure && !in->failure && s->allowance >= 0 &&
        (packing == PACKING_ARCHIVE || !is_scheduler_input(c->kind)))
        fail_search(s, c->path,
                    "is incomplete or damaged (%s); copy it again, or unpack what is left of it "
                    "and name the directory",
                    content->failure);
}

/* ---- files and directories ---- */

static void search_file(struct search *s, struct candidate c, int fd, const struct stat *status)
{
    g_autoptr(file_stream_t) in = file_stream_open(fd, &s->allowance);
    c.modified = S_ISREG(status->st_mode) ? status->st_mtime : time(NULL);
    search_stream(s, &c, in);
    if (in->failure)
        fail_search(s, c.path, "cannot be read: %s", in->failure);
    if (s->allowance < 0)
        fail_search(s, c.path, "unpacks to more than %d MB and %d times its size" UNPACK_IT,
                    FREE_UNPACKED_MB, MAX_UNPACKED_RATIO);
}

static void search_directory(struct search *s, const char *path, int fd, unsigned depth);

static void search_directory_entry(struct search *s, const char *path, int directory,
                                   const char *name, unsigned depth)
{
    const struct candidate c = classify_path(path);
    struct stat status;
    int r = fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW);
    if (r == 0 && !S_ISDIR(status.st_mode) && (!S_ISREG(status.st_mode) || c.role == ROLE_NONE))
        return;
    _cleanup_close_ int fd =
        r < 0 ? -1 : openat(directory, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0 && errno != ENOENT) /* a running Pacemaker deletes files */
        fail_opening(s, path, errno);
    else if (fd >= 0 && S_ISDIR(status.st_mode))
        search_directory(s, path, TAKE_FD(fd), depth + 1);
    else if (fd >= 0)
        search_file(s, c, fd, &status);
}

/* Closes the descriptor. */
static void search_directory(struct search *s, const char *path, int fd, unsigned depth)
{
    DIR *directory = fdopendir(fd);
    if (!directory) {
        fail_opening(s, path, errno);
        close(fd);
        return;
    }
    deliver_if_input_folder(s, path);
    if (depth > MAX_DIRECTORY_DEPTH)
        fail_search(s, path, "is past the limit of %d nested directories; name a deeper one",
                    MAX_DIRECTORY_DEPTH);
    for (const struct dirent *entry; !s->error && (errno = 0, entry = readdir(directory));) {
        static const char *const skipped[] = {".", "..", "lost+found", NULL};
        g_autofree char *inner = g_build_filename(path, entry->d_name, NULL);
        if (!g_strv_contains(skipped, entry->d_name))
            search_directory_entry(s, inner, fd, entry->d_name, depth);
    }
    if (errno)
        fail_opening(s, path, errno);
    closedir(directory);
}

char *files_read(const char *path, files_take *take, void *context)
{
    struct search s = {take, context, .allowance = (int64_t)FREE_UNPACKED_MB << 20};
    const bool is_stdin = strcmp(path, "-") == 0;
    _cleanup_close_ int fd = is_stdin ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                      : open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    struct candidate c = classify_path(is_stdin ? "standard input" : path);
    struct stat status;
    c.role = ROLE_NAMED;
    if (c.kind == FOUND_COROSYNC)
        c.kind = FOUND_CIB;
    if (fd < 0 || fstat(fd, &status) < 0)
        fail_opening(&s, c.path, errno);
    else if (S_ISDIR(status.st_mode))
        search_directory(&s, c.path, TAKE_FD(fd), 0);
    else
        search_file(&s, c, fd, &status);
    return s.error;
}
