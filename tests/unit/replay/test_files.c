/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <archive.h>
#include <archive_entry.h>
#include <cmocka.h>
#include <glib.h>

#include "replay/files/files.h"

#define CIB "<cib epoch=\"1\">\n<node uname=\"Köln\"/>\n</cib>"
#define CONF "totem {\n}\n"
#define MODIFIED 1700000000
#define NOBODY 65534

/* ---- making files ---- */

struct packed_member {
    const char *name;
    GBytes *content; /* NULL for a link to the first member */
};

static GBytes *make_bytes(const char *text)
{
    return g_bytes_new(text, strlen(text));
}

static la_ssize_t on_packed_output(struct archive *, void *array, const void *data, size_t size)
{
    g_byte_array_append(array, data, (guint)size);
    return (la_ssize_t)size;
}

/* Takes over the contents. The members end with one that has no name. */
static GBytes *pack_members(int format, int filter, const struct packed_member *members)
{
    GByteArray *packed = g_byte_array_new();
    struct archive *a = archive_write_new();
    assert_int_equal(archive_write_set_format(a, format), ARCHIVE_OK);
    assert_int_equal(archive_write_add_filter(a, filter), ARCHIVE_OK);
    archive_write_set_bytes_in_last_block(a, 1);
    assert_int_equal(archive_write_open(a, packed, NULL, on_packed_output, NULL), ARCHIVE_OK);
    for (const struct packed_member *m = members; m->name; m++) {
        gsize size = 0;
        const void *data = m->content ? g_bytes_get_data(m->content, &size) : NULL;
        struct archive_entry *entry = archive_entry_new();
        archive_entry_set_pathname(entry, m->name);
        archive_entry_set_mode(entry, AE_IFREG | 0644);
        archive_entry_set_mtime(entry, MODIFIED, 0);
        archive_entry_set_size(entry, (la_int64_t)size);
        archive_entry_set_hardlink(entry, m->content ? NULL : members->name);
        assert_int_equal(archive_write_header(a, entry), ARCHIVE_OK);
        if (size > 0)
            assert_int_equal(archive_write_data(a, data, size), size);
        archive_entry_free(entry);
        g_bytes_unref(m->content);
    }
    assert_int_equal(archive_write_free(a), ARCHIVE_OK);
    return g_byte_array_free_to_bytes(packed);
}

#define PACK(format, filter, ...)                                                                  \
    pack_members(ARCHIVE_FORMAT_##format, ARCHIVE_FILTER_##filter,                                 \
                 (struct packed_member[]){__VA_ARGS__, {0}})
#define BZIP(content) PACK(RAW, BZIP2, {"data", content})

/* Takes over the content. */
static GBytes *cut_bytes(GBytes *content, size_t size)
{
    g_autoptr(GBytes) whole = content;
    return g_bytes_new_from_bytes(whole, 0, size);
}

/* Takes over the content, and appends it several times. */
static void append_copies(const char *path, GBytes *content, unsigned count)
{
    g_autofree char *directory = g_path_get_dirname(path);
    assert_int_equal(g_mkdir_with_parents(directory, 0755), 0);
    FILE *file = fopen(path, "ae");
    assert_non_null(file);
    for (gsize size = g_bytes_get_size(content); count > 0 && size > 0; count--)
        assert_int_equal(fwrite(g_bytes_get_data(content, NULL), size, 1, file), 1);
    assert_int_equal(fclose(file), 0);
    g_bytes_unref(content);
}

static void save_bytes(const char *path, GBytes *content)
{
    unlink(path);
    append_copies(path, content, 1);
}

static GBytes *pack_report(int format, int filter)
{
    return pack_members(
        format, filter,
        (struct packed_member[]){{"a/pengine/pe-input-7.bz2", BZIP(make_bytes(CIB))},
                                 {"a/cib-3.raw", make_bytes(CIB)},
                                 {"a/cib.xml.live", make_bytes(CIB)},
                                 {"corosync.conf", make_bytes(CONF)},
                                 {0}});
}

/* ---- reading them ---- */

static void on_test_file_found(const struct found_file *file, void *lines)
{
    static const char *const kinds[] = {"cib",    "input",    "warning", "error", "corosync",
                                        "folder", "fencings", "clock",   "log",   "skipped"};
    g_autofree char *folder = g_path_get_dirname(file->name);
    assert_true(g_utf8_validate(file->name, -1, NULL));
    if (file->kind != FOUND_SKIPPED)
        assert_string_equal(file->folder, folder);
    if (file->text && file->kind <= FOUND_COROSYNC) {
        assert_string_equal(file->text, file->kind == FOUND_COROSYNC ? CONF : CIB);
        assert_int_equal(file->size, strlen(file->text));
    }
    if (g_str_has_prefix(file->name, "report/"))
        assert_int_equal(file->modified, MODIFIED);
    g_ptr_array_add(
        lines, g_strdup_printf("%s %s %d%s\n", file->name, kinds[file->kind], (int)file->number,
                               file->text || file->kind == FOUND_FOLDER ? "" : " damaged"));
}

static int compare_found_lines(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void assert_found(const char *path, const char *expected)
{
    g_autoptr(GPtrArray) lines = g_ptr_array_new_with_free_func(g_free);
    g_autofree char *error = files_read(path, on_test_file_found, NULL, lines);
    g_ptr_array_sort(lines, compare_found_lines);
    g_ptr_array_add(lines, NULL);
    g_autofree char *found = g_strjoinv("", (char **)lines->pdata);
    assert_string_equal(error ? error : found, expected);
}

static void on_test_file_ignored(const struct found_file *, void *)
{
}

static void assert_reading_fails(const char *path, const char *part)
{
    g_autofree char *error = files_read(path, on_test_file_ignored, NULL, NULL);
    if (!error || !g_str_has_prefix(error, path) || !strstr(error, part))
        fail_msg("%s: expected \"%s\", got: %s", path, part, error ? error : "no error");
}

/* ---- tests ---- */

static void test_directory(void **)
{
    save_bytes("d/a/pengine/pe-input-12.bz2", BZIP(make_bytes(CIB)));
    save_bytes("d/a/pengine/pe-warn-0", make_bytes(CIB));
    save_bytes("d/a/pengine/pe-error-3.bz2", cut_bytes(BZIP(make_bytes(CIB)), 40));
    save_bytes("d/a/pengine/pe-input-13.bz2", make_bytes(""));
    save_bytes("d/a/pengine/pe-input-12.dot", make_bytes(CIB));
    save_bytes("d/a/cib-1.raw", make_bytes(CIB));
    save_bytes("d/a/cib.xml.live", make_bytes("Could not connect to the CIB\n"));
    save_bytes("d/b/cibadmin_-Q", make_bytes(CIB));
    save_bytes("d/b/ha.txt", make_bytes("# cibadmin -Q\n" CIB "\n# cib.xml\n" CIB "\n"));
    save_bytes("d/c.zip",
               PACK(ZIP, NONE, {"inner.tgz", PACK(TAR, GZIP, {"cib.xml", make_bytes(CIB)})}));
    save_bytes("outside/cib.xml", make_bytes(CIB));
    assert_int_equal(symlink("../outside", "d/link") + symlink("../outside/cib.xml", "d/cib.xml") +
                         symlink(".", "d/loop") + mkfifo("d/corosync.conf", 0600),
                     0);
    assert_found("d", "d/a/pengine folder 0\n"
                      "d/a/pengine/pe-error-3.bz2 error 3 damaged\n"
                      "d/a/pengine/pe-input-12.bz2 input 12\n"
                      "d/a/pengine/pe-input-13.bz2 input 13 damaged\n"
                      "d/a/pengine/pe-warn-0 warning 0\n"
                      "d/b/cibadmin_-Q cib 0\n"
                      "d/b/ha.txt cib 0\n"
                      "d/b/ha.txt cib 0\n"
                      "d/c.zip/inner.tgz/cib.xml cib 0\n");
    assert_found("d/link", "d/link/cib.xml cib 0\n");
    assert_found("d/a/cib-1.raw", "d/a/cib-1.raw cib 0\n");
}

static void test_unreadable_directory(void **)
{
    assert_int_equal(mkdir("closed", 0755) + mkdir("closed/pengine", 0), 0);
    const int before = setfsuid(NOBODY); /* has an effect only for root */
    g_autofree char *error = files_read("closed", on_test_file_ignored, NULL, NULL);
    setfsuid((uid_t)before);
    assert_int_equal(rmdir("closed/pengine"), 0);
    assert_non_null(error);
    assert_true(g_pattern_match_simple("closed/pengine cannot be read*haclient*", error));
    assert_reading_fails("absent", "cannot be read");
}

static void test_archives_whole_and_cut(void **)
{
    static const int kinds[][2] = {{ARCHIVE_FORMAT_TAR, ARCHIVE_FILTER_NONE},
                                   {ARCHIVE_FORMAT_TAR_GNUTAR, ARCHIVE_FILTER_GZIP},
                                   {ARCHIVE_FORMAT_TAR, ARCHIVE_FILTER_BZIP2},
                                   {ARCHIVE_FORMAT_TAR, ARCHIVE_FILTER_XZ},
                                   {ARCHIVE_FORMAT_TAR, ARCHIVE_FILTER_ZSTD},
                                   {ARCHIVE_FORMAT_ZIP, ARCHIVE_FILTER_NONE}};
    for (size_t i = 0; i < G_N_ELEMENTS(kinds); i++) {
        g_autoptr(GBytes) whole = pack_report(kinds[i][0], kinds[i][1]);
        save_bytes("report", g_bytes_ref(whole));
        assert_found("report", "report/a/cib.xml.live cib 0\n"
                               "report/a/pengine/pe-input-7.bz2 input 7\n"
                               "report/corosync.conf corosync 0\n");
        /* The plain tar file is cut between two members. */
        save_bytes("report",
                   g_bytes_new_from_bytes(whole, 0, i == 0 ? 1024 : g_bytes_get_size(whole) / 2));
        assert_reading_fails("report", "incomplete or damaged");
    }
}

static void test_names_in_archives(void **)
{
    save_bytes("report",
               PACK(TAR_GNUTAR, NONE, {"a/cib.xml", make_bytes(CIB)}, {"a/pe-input-1", NULL},
                    {"\033[2J\xff.zip", cut_bytes(pack_report(ARCHIVE_FORMAT_ZIP, 0), 50)}));
    assert_found("report", "report/?[2J\xef\xbf\xbd.zip skipped 0\nreport/a/cib.xml cib 0\n");
    save_bytes("report", PACK(TAR, NONE, {"../cib.xml", make_bytes(CIB)}, {"a/pe-input-1", NULL}));
    assert_found("report", "report/../cib.xml cib 0\n");

    gsize size;
    char *zip = g_bytes_unref_to_data(PACK(ZIP, NONE, {"K??ln/cib.xml", make_bytes(CIB)}), &size);
    char *name = memmem(zip, size, "??", 2);
    name[0] = "ö"[0];
    name[1] = "ö"[1];
    zip[7] |= 8; /* the name is UTF-8 */
    save_bytes("report", g_bytes_new_take(zip, size));
    assert_found("report", "report/Köln/cib.xml cib 0\n");
}

static void test_pipe(void **)
{
    g_autoptr(GBytes) packed = PACK(TAR, GZIP, {"cib.xml", make_bytes(CIB)});
    const size_t size = g_bytes_get_size(packed);
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(write(ends[1], g_bytes_get_data(packed, NULL), size), size);
    assert_int_equal(dup2(ends[0], STDIN_FILENO), STDIN_FILENO);
    close(ends[0]);
    close(ends[1]);
    assert_found("-", "standard input/cib.xml cib 0\n");
}

static void test_saved_cibs(void **)
{
    static const char *const cases[][2] = {
        {"UTF-8", "\xef\xbb\xbf" CIB},
        {"UTF-8", "[root@a ~]# cibadmin -Q\r\n" CIB "\r\n[root@a ~]# "},
        {"UTF-16LE", "\xef\xbb\xbf" CIB},
        {"UTF-16LE", CIB},
        {"UTF-16BE", "\xef\xbb\xbf<?xml version='1.0' encoding='UTF-16'?>" CIB},
        {"ISO-8859-1", "<?xml version='1.0' encoding='ISO-8859-1'?>\n" CIB},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        gsize size = 0;
        char *saved = g_convert(cases[i][1], -1, cases[i][0], "UTF-8", NULL, &size, NULL);
        save_bytes("saved", g_bytes_new_take(saved, size));
        assert_found("saved", "saved cib 0\n");
    }
    save_bytes("saved", make_bytes(CONF));
    assert_found("saved", "saved corosync 0\n");
    save_bytes("saved", make_bytes("May  1 10:00:00 a kernel: hello\n"));
    assert_found("saved", "saved log 0\n");
    append_copies("saved", make_bytes(CIB), 1);
    assert_found("saved", "saved cib 0\n");
}

static void test_other_texts(void **)
{
    static const char *const cases[][2] = {
        {"\n", "is empty"},
        {"<cib epoch='1'>\n<configuration>", "only the beginning"},
        {"<resources>\n</resources>", "only one section"},
        {"<!DOCTYPE cib [<!ENTITY e SYSTEM 'file'>]>\n<cib>&e;</cib>", "document type"},
        {"node 1: a\nprimitive db Dummy\n", "'crm configure show', not a CIB; save"},
        {"Cluster Summary:\n  * Current DC: a\n", "'pcs status'"},
        {"<pacemaker-result request='crm_mon'/>", "crm_mon"},
        {"May 1 pacemaker-based [7] info: " CIB, "is a log"},
        {"hello", "is not a CIB"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        save_bytes("other", make_bytes(cases[i][0]));
        assert_reading_fails("other", cases[i][1]);
    }
}

static GBytes *repeat_text(const char *text, unsigned count)
{
    GString *all = g_string_new(NULL);
    while (count-- > 0)
        g_string_append(all, text);
    return g_string_free_to_bytes(all);
}

#define ZSTD(content) PACK(RAW, ZSTD, {"data", content})

static void save_repetitive_cib(const char *path, const char *start, GBytes *part, unsigned count)
{
    save_bytes(path, ZSTD(make_bytes(start)));
    append_copies(path, ZSTD(part), count);
    append_copies(path, ZSTD(make_bytes("></cib>")), 1);
}

static void test_limits_of_files(void **)
{
    const size_t chunk = 10 << 20;
    append_copies("large", ZSTD(g_bytes_new_take(g_malloc0(chunk), chunk)), 11);
    assert_reading_fails("large", "limit of 100 MB");

    /* A tar file may end with any number of zeros. */
    save_bytes("bomb", PACK(TAR, ZSTD, {"cib.xml", make_bytes(CIB)}));
    append_copies("bomb", ZSTD(g_bytes_new_take(g_malloc0(chunk), chunk)), 40);
    assert_reading_fails("bomb", "unpacks to more than 256 MB");

    save_repetitive_cib("wide", "<cib", repeat_text(" a=''", 1001), 1);
    assert_reading_fails("wide", "limits for a CIB");
    save_repetitive_cib("dense", "<cib>", repeat_text("<a/>", 100000), 20);
    assert_reading_fails("dense", "unpacks to more");

    GBytes *layers = make_bytes(CIB);
    for (int i = 0; i < 8; i++)
        layers = PACK(RAW, GZIP, {"data", layers});
    save_bytes("layers", g_bytes_ref(layers));
    assert_found("layers", "layers cib 0\n");
    save_bytes("layers", PACK(RAW, GZIP, {"data", layers}));
    assert_reading_fails("layers", "8 layers");

    g_autofree char *deep = g_strnfill(2 * 66, 'x');
    for (char *slash = deep + 1; slash < deep + 2L * 66; slash += 2)
        *slash = '/';
    assert_int_equal(g_mkdir_with_parents(deep, 0755), 0);
    deep[2 * 66 - 1] = '\0';
    g_autofree char *skipped = g_strconcat(deep, " skipped 0\n", NULL);
    assert_found("x", skipped);
}

static void test_unneeded_files(void **)
{
    const size_t huge = 300 << 20;
    save_bytes("report", PACK(TAR, ZSTD, {"lastlog", g_bytes_new_take(g_malloc0(huge), huge)},
                              {"messages.1.bz2", cut_bytes(BZIP(make_bytes(CIB)), 40)},
                              {"cib.xml", make_bytes(CIB)}));
    assert_found("report", "report/cib.xml cib 0\nreport/messages.1.bz2 skipped 0\n");
    save_bytes("report", PACK(TAR, NONE,
                              {"needed.tar", cut_bytes(pack_report(ARCHIVE_FORMAT_TAR, 0), 1024)}));
    assert_reading_fails("report", "needed.tar is incomplete");
}

static void on_test_line_found(const struct found_line *line, void *all)
{
    g_string_append_printf(all, "%s%d:%.*s ", line->is_first ? "first " : "", (int)line->number,
                           (int)MIN(line->size, 3), line->text);
}

#define SECTION(title) "#==[ Command ]====#\n# " title "\n"

static void test_sections_and_lines(void **)
{
    g_autoptr(GString) lines = g_string_new(NULL);
    save_bytes("scc/ha.txt", make_bytes(SECTION("/var/log/pacemaker.log - Last 500 Lines") "a\n"));
    append_copies("scc/ha.txt", repeat_text("long", 50000), 1);
    append_copies("scc/ha.txt",
                  make_bytes("\nb\n" SECTION("/etc/corosync/corosync.conf") CONF SECTION(
                      "/usr/sbin/crm_mon -r -1") "c\n" SECTION("/usr/sbin/cibadmin -Q") CIB
                             "\n" SECTION("") "d\n"),
                  1);
    for (int i = 0; i < 2; i++)
        assert_found(
            i ? "scc" : "scc/ha.txt",
            "scc/ha.txt cib 0\nscc/ha.txt corosync 0\nscc/ha.txt fencings 0\nscc/ha.txt log 0\n");
    save_bytes("report",
               PACK(ZIP, NONE, {"messages_node2.2.bz2", BZIP(make_bytes("e\n\nf"))},
                    {"cron.log", make_bytes("g\n")}, {"node2_kern.log", make_bytes("h\n")}));
    assert_null(files_read("scc", on_test_file_ignored, on_test_line_found, lines));
    assert_null(files_read("report", on_test_file_ignored, on_test_line_found, lines));
    assert_string_equal(lines->str, "first 3:a 4:lon 5:b first 1:e 2: 3:f first 1:h ");
}

static int enter_scratch_directory(void **state)
{
    umask(022);
    *state = g_dir_make_tmp("clusport-files-XXXXXX", NULL);
    return *state && chmod(*state, 0755) == 0 ? chdir(*state) : -1;
}

static int remove_scratch_directory(void **state)
{
    g_autofree char *directory = *state;
    return !g_spawn_sync("/", (char *[]){"rm", "-rf", directory, NULL}, NULL, G_SPAWN_SEARCH_PATH,
                         NULL, NULL, NULL, NULL, NULL, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_directory),
        cmocka_unit_test(test_unreadable_directory),
        cmocka_unit_test(test_archives_whole_and_cut),
        cmocka_unit_test(test_names_in_archives),
        cmocka_unit_test(test_pipe),
        cmocka_unit_test(test_saved_cibs),
        cmocka_unit_test(test_other_texts),
        cmocka_unit_test(test_limits_of_files),
        cmocka_unit_test(test_unneeded_files),
        cmocka_unit_test(test_sections_and_lines),
    };
    return cmocka_run_group_tests(tests, enter_scratch_directory, remove_scratch_directory);
}
