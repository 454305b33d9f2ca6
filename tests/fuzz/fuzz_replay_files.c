/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include <sys/mman.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>

#include "pacemaker-adapter/cib/xml.h"
#include "replay/files/corosync_conf.h"
#include "replay/files/files.h"

static void read_fuzzed_votes(const char *conf)
{
    static const char cib[] = "<cib have-quorum='1'><configuration><nodes><node id='1' uname='a'/>"
                              "<node id='2' uname='b'/></nodes></configuration><status/></cib>";
    _cleanup_(cib_state_destroyp) struct cluster_state *state = NULL;
    json_auto_t *members = json_pack("{s:b}", "1", true);
    g_autofree char *assumption = NULL;
    struct votes votes;
    CHECK(cib_state_read(cib, strlen(cib), 1700000000, &state) == 0);
    const struct cluster_snapshot snapshot = {xmlDocGetRootElement(state->document), state,
                                              .external.members = members};
    CHECK(corosync_conf_read_votes(conf, &snapshot, &votes, &assumption));
    CHECK(votes.needed > 0 && votes.count <= MAX_VOTERS);
    CHECK(corosync_conf_read_timing(conf, 2).membership_ms >= 0);
}

static void on_fuzzed_file_found(const struct found_file *file, void *)
{
    CHECK(g_utf8_validate(file->name, -1, NULL) && file->number >= 0);
    CHECK(file->text || (file->kind != FOUND_CIB && file->kind != FOUND_COROSYNC));
    if (!file->text)
        return;
    CHECK(strlen(file->text) == file->size && g_utf8_validate(file->text, -1, NULL));
    if (file->kind == FOUND_COROSYNC)
        read_fuzzed_votes(file->text);
    else if (file->kind <= FOUND_ERROR)
        CHECK(g_str_has_prefix(file->text, "<cib"));
}

static void on_fuzzed_line_found(const struct found_line *line, void *)
{
    CHECK(line->number > 0 && !memchr(line->text, '\n', line->size));
}

/* The bytes are a file that the user names. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_close_ int fd = memfd_create("file", MFD_CLOEXEC);
    g_autofree char *path = g_strdup_printf("/proc/self/fd/%d", fd);
    CHECK(fd >= 0 && write(fd, data, size) == (ssize_t)size);
    g_autofree char *error = files_read(path, on_fuzzed_file_found, on_fuzzed_line_found, NULL);
    CHECK(!error || (g_str_has_prefix(error, path) && g_utf8_validate(error, -1, NULL)));
    return 0;
}
