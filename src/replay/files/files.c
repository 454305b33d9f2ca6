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

/* Links within directories and archives are skipped. Reports link only to their own files, which
 * are found anyway. */

#define MAX_TEXT_MB 100
#define LOG_HEAD_SIZE 1024
#define SECTION_MARK "#==[ " /* the next line names a file or a command */
/* The parts of a CIB are its elements and attributes. */
#define MAX_XML_PARTS 4000000
#define XML_PART_SIZE 256 /* memory of a parsed part */
/* The time of libxml2 grows with the square of the attributes of one element. */
#define MAX_ATTRIBUTES 1000
#define SPARE_GB 16 /* for logs, core files and the like, however well they are packed */
#define MAX_FOUND_FILES 1000000
#define MAX_LAYERS 8 /* an input in a .tar.xz has 3 */
#define MAX_DIRECTORY_DEPTH 64

#define UNPACK_IT "; if you trust it, unpack it and name the directory"

struct search {
    files_take *take;
    files_take_line *take_line; /* or NULL */
    void *context;
    int64_t allowance; /* see struct file_stream */
    int64_t spare;     /* what is left of SPARE_GB */
    unsigned found, cibs;
    bool is_fatal; /* the error is that of a needed file */
    char *error;   /* ends the search */
};

/* The reason for which a file is read. */
enum file_role {
    ROLE_NONE,
    ROLE_NAMED,    /* the user has named it, so its content decides */
    ROLE_ARCHIVE,  /* its name is that of an archive */
    ROLE_TEXT,     /* its name is that of its kind */
    ROLE_SECTIONS, /* supportconfig has joined files and the output of commands in it */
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

/* sos names a file after its command. */
static const struct {
    enum file_role role;
    enum found_kind kind;
    const char *pattern;
} known_names[] = {
    {ROLE_ARCHIVE, FOUND_CIB, ".*[.](tar([.](gz|bz2|xz|zst))?|tgz|tbz2?|txz|zip)$"},
    {ROLE_SECTIONS, FOUND_CIB, "(ha|ntp|systemd|basic-environment)[.]txt$"},
    {ROLE_SECTIONS, FOUND_LOG, "(messages|boot)[.]txt$"},
    {ROLE_TEXT, FOUND_CIB, "cib[.]xml([.]live)?$|cibadmin_-"},
    {ROLE_TEXT, FOUND_COROSYNC, "corosync[.]conf$"},
    {ROLE_TEXT, FOUND_FENCINGS, "pcs_stonith_history|(pcs|crm)_status|crm_mon[._]|stonith_admin_"},
    {ROLE_TEXT, FOUND_LOG,
     "(local|.*[-_])?(messages|syslog)($|[-_]|[.](\\d|log|.*(txt|z2?|zst)$))"},
    {ROLE_TEXT, FOUND_CLOCK, "timedatectl|(timezone|date|time[.]txt)$"},
    {ROLE_TEXT, FOUND_LOG,
     "(.*[-_.])?(pacemaker|corosync|sbd|kern|daemon|journal\\w*)[.]log|journalctl_"},
    {ROLE_TEXT, FOUND_LOG,
     "(warn|(ha|cluster)-log|journal)($|[-._]\\d|.*("
     "txt|z2?|zst)$)"},
};

static bool is_scheduler_input(enum found_kind kind)
{
    return kind >= FOUND_INPUT && kind <= FOUND_ERROR;
}

static struct candidate classify_path(const char *path)
{
    static const char *const prefixes[] = {
        [FOUND_INPUT] = "pe-input-", [FOUND_WARNING] = "pe-warn-", [FOUND_ERROR] = "pe-error-"};
    static const char *const input_endings[] = {".bz2", "", ".xml", NULL};
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    for (enum found_kind kind = FOUND_INPUT; kind <= FOUND_ERROR; kind++) {
        if (!g_str_has_prefix(name, prefixes[kind]))
            continue;
        const char *number = name + strlen(prefixes[kind]);
        const size_t digits = strspn(number, "0123456789");
        if (digits > 0 && digits <= 10 && g_strv_contains(input_endings, number + digits))
            return (struct candidate){ROLE_TEXT, kind, path, g_ascii_strtoll(number, NULL, 10)};
    }
    for (size_t k = 0; k < ARRAY_SIZE(known_names) && strlen(name) <= NAME_MAX; k++) {
        static GRegex *compiled[ARRAY_SIZE(known_names)];
        if (!compiled[k])
            compiled[k] =
                g_regex_new(known_names[k].pattern, G_REGEX_RAW | G_REGEX_ANCHORED, 0, NULL);
        if (g_regex_match(compiled[k], name, 0, NULL))
            return (struct candidate){known_names[k].role, known_names[k].kind, path};
    }
    return (struct candidate){.path = path};
}

/* The title is like "# /usr/sbin/cibadmin -Q" or "# /var/log/messages - Last 500 Lines". */
static struct candidate classify_section(const struct candidate *file, const char *title,
                                         size_t size)
{
    g_autofree char *text = g_strchomp(g_strndup(title, size));
    g_auto(GStrv) words = g_strsplit(text + strspn(text, "# "), " ", 3);
    const bool is_command = words[0] && words[1] && strcmp(words[1], "-") != 0;
    g_autofree char *name =
        g_strconcat("/", words[0], is_command ? "_" : NULL, is_command ? words[1] : NULL, NULL);
    const struct candidate c = classify_path(name);
    const bool is_known = c.role == ROLE_TEXT && !g_str_has_suffix(text, "File not found");
    return (struct candidate){is_known ? ROLE_TEXT : ROLE_NONE, c.kind, file->path, c.number,
                              file->modified};
}

/* ---- texts ---- */

static void deliver_file(struct search *s, const struct candidate *c, enum found_kind kind,
                         const char *text, size_t size)
{
    g_autofree char *name = make_printable(c->path);
    g_autofree char *folder = g_path_get_dirname(c->path);
    s->cibs += kind <= FOUND_ERROR;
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

/* The link is not followed: the name of its target is that of the zone. Accepts a target of
 * NULL. */
static void deliver_if_zone_link(struct search *s, const char *path, const char *target)
{
    if (target && g_str_has_suffix(path, "/etc/localtime") && g_str_is_ascii(target))
        deliver_file(s, &(struct candidate){.path = path}, FOUND_CLOCK, target, strlen(target));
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

static size_t find_text_limit(const struct candidate *c)
{
    return c->kind == FOUND_LOG ? LOG_HEAD_SIZE : (size_t)MAX_TEXT_MB << 20;
}

static void deliver_text(struct search *s, const struct candidate *c, GString *text, bool is_whole)
{
    const bool has_cibs = c->kind <= FOUND_ERROR;
    if (has_cibs && text->len > find_text_limit(c)) {
        fail_search(s, c->path, "is past the limit of %d MB for a CIB", MAX_TEXT_MB);
        return;
    }
    saved_text_decode(g_string_truncate(text, find_text_limit(c)));
    if ((is_whole && has_cibs && deliver_cibs(s, c, text)) || s->allowance < 0)
        return;
    const bool may_be_conf = c->kind == FOUND_COROSYNC || (has_cibs && c->role == ROLE_NAMED);
    if (is_scheduler_input(c->kind)) {
        deliver_file(s, c, c->kind, NULL, 0);
    } else if (is_whole && (may_be_conf ? saved_text_is_corosync_conf(text) : !has_cibs)) {
        g_autofree char *valid = g_utf8_make_valid(text->str, -1);
        deliver_file(s, c, may_be_conf ? FOUND_COROSYNC : c->kind, valid, strlen(valid));
    } else if (is_whole && c->role == ROLE_NAMED) {
        fail_search(s, c->path, "%s", saved_text_explain(text));
    }
}

/* Reads a log, or a file of sections. What precedes the first section has the kind of the file. */
static void search_lines(struct search *s, const struct candidate *c, struct file_stream *in)
{
    g_autofree char *name = make_printable(c->path);
    g_autoptr(GString) text = g_string_new(NULL);
    struct found_line line = {name, c->modified, .is_first = true};
    struct candidate part = *c;
    part.role = ROLE_TEXT;
    while (!s->error) {
        line.text = file_stream_read_line(in, &line.size);
        line.number++;
        if (!line.text || (c->role == ROLE_SECTIONS && line.size > strlen(SECTION_MARK) &&
                           memcmp(line.text, SECTION_MARK, strlen(SECTION_MARK)) == 0)) {
            if (text->len > 0)
                deliver_text(s, &part, text, !in->failure);
            const char *title = line.text ? file_stream_read_line(in, &line.size) : NULL;
            if (!title)
                return;
            part = classify_section(c, title, line.size);
            g_string_truncate(text, 0);
            line.number++;
            line.is_first = true;
            continue;
        }
        if (part.role != ROLE_NONE && text->len <= find_text_limit(&part))
            g_string_append_c(g_string_append_len(text, line.text, (gssize)line.size), '\n');
        if (part.role != ROLE_NONE && part.kind == FOUND_LOG && s->take_line)
            s->take_line(&line, s->context);
        line.is_first = false;
    }
}

static void search_text(struct search *s, struct candidate c, struct file_stream *in)
{
    /* The first block is there, since the packing is known. */
    if (c.role == ROLE_NAMED && memmem(in->block, in->unread, SECTION_MARK, strlen(SECTION_MARK)))
        c.role = ROLE_SECTIONS;
    else if (c.role == ROLE_NAMED && c.kind > FOUND_ERROR && in->unread > 0 && *in->block == '<')
        c.kind = FOUND_CIB;
    else if (c.role == ROLE_NAMED && c.kind == FOUND_CIB &&
             saved_text_is_log(&(GString){in->block, in->unread}))
        c.kind = FOUND_LOG;
    if (c.role == ROLE_SECTIONS || (s->take_line && c.kind == FOUND_LOG)) {
        search_lines(s, &c, in);
    } else {
        g_autoptr(GString) text = file_stream_read_all(in, find_text_limit(&c));
        deliver_text(s, &c, text, !in->failure);
    }
}

/* ---- files that are not needed ---- */

/* Turns the error of a file inside a report into a note, unless its name or its content shows that
 * it is needed. `cibs_before` is the number of CIBs before that file. */
static void excuse_unneeded_file(struct search *s, const struct candidate *c, unsigned cibs_before)
{
    if (!s->error || s->is_fatal)
        return;
    s->is_fatal = s->cibs > cibs_before || s->allowance < 0 ||
                  (c->role == ROLE_TEXT && c->kind <= FOUND_COROSYNC) ||
                  g_str_has_suffix(c->path, "/pengine") ||
                  g_str_has_suffix(c->path, "lib/pacemaker");
    g_autofree char *why = s->is_fatal ? NULL : TAKE_PTR(s->error);
    if (why)
        deliver_file(s, c, FOUND_SKIPPED, why, strlen(why));
}

/* Lends the spare bytes to a file that is not kept in memory. Returns the value for
 * repay_spare_bytes(). */
static int64_t lend_spare_bytes(struct search *s, const struct candidate *c)
{
    if (s->allowance < 0 ||
        (c->role != ROLE_NONE && (c->kind != FOUND_LOG || c->role != ROLE_TEXT)))
        return -1;
    s->allowance += s->spare;
    return s->allowance - s->spare;
}

static void repay_spare_bytes(struct search *s, int64_t before)
{
    if (before < 0)
        return;
    s->spare = CLAMP(s->allowance - before, 0, s->spare);
    s->allowance -= s->spare;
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
        deliver_if_zone_link(s, path, archive_entry_symlink(entry));
        if (archive_entry_filetype(entry) != AE_IFREG || archive_entry_hardlink(entry))
            continue;
        struct candidate c = classify_path(path);
        c.modified = archive_entry_mtime(entry);
        const unsigned cibs_before = s->cibs;
        const int64_t allowance = lend_spare_bytes(s, &c);
        if (c.role != ROLE_NONE)
            search_stream(s, &c, in);
        file_stream_skip_member(in);
        repay_spare_bytes(s, allowance);
        excuse_unneeded_file(s, &c, cibs_before);
    }
}

static void search_stream(struct search *s, const struct candidate *c, struct file_stream *in)
{
    const enum packing packing = file_stream_detect_packing(in);
    if (packing == PACKING_NONE || (packing == PACKING_ARCHIVE && c->role == ROLE_TEXT)) {
        if (c->role != ROLE_ARCHIVE)
            search_text(s, *c, in);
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
    const int64_t allowance = lend_spare_bytes(s, &c);
    search_stream(s, &c, in);
    repay_spare_bytes(s, allowance);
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
    const unsigned cibs_before = s->cibs;
    struct stat status;
    int r = fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW);
    g_autofree char *target =
        r == 0 && S_ISLNK(status.st_mode) ? g_file_read_link(path, NULL) : NULL;
    deliver_if_zone_link(s, path, target);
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
    excuse_unneeded_file(s, &c, cibs_before);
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

char *files_read(const char *path, files_take *take, files_take_line *take_line, void *context)
{
    struct search s = {take, take_line, context, .allowance = (int64_t)FREE_UNPACKED_MB << 20,
                       .spare = (int64_t)SPARE_GB << 30};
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
