/* SPDX-License-Identifier: MIT */
#include <getopt.h>
#include <malloc.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/signals.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/report/text.h"
#include "replay/files/corosync_conf.h"
#include "replay/logs/evidence.h"
#include "replay/outlook.h"
#include "replay/own_logs.h"
#include "replay/source.h"

#include <crm/common/logging.h>

/* clusport-replay turns Pacemaker's files into a journal. README.md describes it. */

#define JOURNAL_NAME "clusport.db"
#define PROGRESS_MS 200

struct replay_options {
    const char *folder;
    struct selection selection;
    bool wants_forecast, wants_logs, wants_own_logs;
};

static struct spool *spooled_logs; /* NULL without --logs */

/* ---- progress ---- */

static bool has_shown_progress;

static void _printf_(1, 2) show_replay_progress(const char *format, ...)
{
    static int64_t shown_ms;
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    shown_ms = shown_ms ? shown_ms : now_ms;
    if (now_ms - shown_ms < PROGRESS_MS)
        return;
    shown_ms = now_ms;
    if (!isatty(STDERR_FILENO))
        return;
    va_list arguments;
    va_start(arguments, format);
    g_autofree char *text = g_strdup_vprintf(format, arguments);
    va_end(arguments);
    fprintf(stderr, "\r\033[K%s", text);
    has_shown_progress = true;
}

static void on_file_found(const struct found_file *file, void *inputs)
{
    struct inputs *in = inputs;
    inputs_add(in, file);
    show_replay_progress("reading: %u files", in->all->len);
}

static void on_log_line_found(const struct found_line *line, void *)
{
    spool_add(spooled_logs, line);
}

static void on_file_played(unsigned done, unsigned total)
{
    show_replay_progress("explaining: file %u of %u", done + 1, total);
}

/* ---- the work ---- */

static json_t *describe_replay_error(char *message)
{
    g_autofree char *valid = g_utf8_make_valid(message, -1);
    g_free(message);
    return json_must(json_pack("{s:s}", "error", valid));
}

static char *check_last_input(const struct inputs *in, const struct input *last)
{
    xmlDoc *doc = inputs_parse(in, last);
    char *trouble = doc ? outlook_check_scheduler(xmlDocGetRootElement(doc)) : NULL;
    xmlFreeDoc(doc);
    return trouble;
}

static json_t *finish_replay(const struct replay_options *o, const struct inputs *in,
                             const struct player_options *parts, const struct player *player,
                             json_t *source)
{
    g_autofree char *assumption = NULL;
    g_autofree char *path = g_build_filename(o->folder, JOURNAL_NAME, NULL);
    json_auto_t *forecast =
        o->wants_forecast && !parts->lacks_scheduler
            ? outlook_compute(player_snapshot(player), in->corosync_conf, &assumption)
            : json_must(json_pack("{s:s, s:s}", "state", "unknown", "detail",
                                  parts->lacks_scheduler ? json_text_field(source, "scheduler")
                                                         : "it was not computed"));
    json_set_value(source, "assumption", assumption ? json_string(assumption) : json_null());
    json_set_value(source, "has_logs", json_boolean(in->has_logs));
    recording_finish(parts->recording, player_now_ms(player), json_text_field(source, "dc"),
                     forecast);
    char *error = recording_store(parts->recording, path);
    return error ? describe_replay_error(error) : json_incref(source);
}

static json_t *replay_inputs(const struct replay_options *o, const struct inputs *in,
                             const struct sequence *sequence)
{
    const struct input *last = sequence_at(sequence, sequence->links->len - 1)->input;
    g_autofree char *trouble = check_last_input(in, last);
    struct player_options parts = {.cluster =
                                       last->cluster && *last->cluster ? last->cluster : "cluster",
                                   .scrutiny = scrutiny_create(&o->selection),
                                   .lacks_scheduler = trouble,
                                   .has_quorum = sequence_at(sequence, 0)->input->has_quorum};
    if (in->corosync_conf)
        parts.timing = corosync_conf_read_timing(in->corosync_conf, (unsigned)last->node_count);
    struct player *player = NULL;
    struct replay_result played;
    do {
        player_destroy(player);
        recording_destroy(parts.recording);
        parts.recording = recording_create();
        player = player_create(&parts);
        played = replay_sequence(in, sequence, player, on_file_played);
    } while (scrutiny_review(parts.scrutiny, recording_rows(parts.recording)));

    json_auto_t *source = played.last ? source_describe(in, sequence, &played, player) : NULL;
    if (source)
        json_set_value(source, "scheduler", trouble ? json_string(trouble) : json_null());
    json_t *answer = source ? finish_replay(o, in, &parts, player, source)
                            : describe_replay_error(g_strdup_printf(
                                  "%s is not a well-formed CIB; copy it again", last->name));
    player_destroy(player);
    recording_destroy(parts.recording);
    scrutiny_destroy(parts.scrutiny);
    return answer;
}

/* Prints and frees an answer. Returns whether it is a success. */
static bool send_replay_answer(json_t *taken)
{
    json_auto_t *answer = taken;
    if (has_shown_progress)
        fputs("\r\033[K", stderr);
    has_shown_progress = false;
    return json_dumpf(answer, stdout, JSON_COMPACT) == 0 && puts("") >= 0 && fflush(stdout) == 0 &&
           !json_object_get(answer, "error");
}

static bool replay_paths(const struct replay_options *o, char **paths)
{
    _cleanup_(inputs_fini) struct inputs in;
    char *error = NULL;
    inputs_init(&in);
    for (; *paths && !error; paths++)
        error = files_read(*paths, on_file_found, o->wants_logs ? on_log_line_found : NULL, &in);
    error = error ? error : inputs_check(&in);
    if (error)
        return send_replay_answer(describe_replay_error(error));
    _cleanup_(sequence_fini) struct sequence sequence;
    sequence_init(&sequence, &in);
    if (!send_replay_answer(replay_inputs(o, &in, &sequence)))
        return false;
    /* The command finds its incident in the journal, and sends it back through our output, which is
     * a socket. */
    json_auto_t *incident = o->wants_logs ? json_loadfd(STDOUT_FILENO, 0, NULL) : NULL;
    return !incident ||
           send_replay_answer(evidence_collect(spooled_logs, &in, &sequence, incident));
}

static bool answer_with_own_logs(void)
{
    json_auto_t *incident = json_loadfd(STDIN_FILENO, 0, NULL);
    return incident && send_replay_answer(own_logs_quote(incident));
}

/* ---- the program ---- */

static bool parse_replay_options(struct replay_options *o, int argc, char *argv[])
{
    static const struct option options[] = {{"into", required_argument, NULL, 'd'},
                                            {"since", required_argument, NULL, 's'},
                                            {"until", required_argument, NULL, 'u'},
                                            {"name", required_argument, NULL, 'n'},
                                            {"id", required_argument, NULL, 'i'},
                                            {"outage", required_argument, NULL, 'o'},
                                            {"newest", no_argument, NULL, 'l'},
                                            {"forecast", no_argument, NULL, 'f'},
                                            {"logs", no_argument, NULL, 'g'},
                                            {"own-logs", no_argument, NULL, 'w'},
                                            {0}};
    struct selection *s = &o->selection;
    for (int option; (option = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        const int64_t number = optarg ? strtoll(optarg, NULL, 10) : 0;
        if (option == '?')
            return false;
        o->folder = option == 'd' ? optarg : o->folder;
        s->name = option == 'n' ? optarg : s->name;
        s->since_ms = option == 's' ? number / NS_PER_MS : s->since_ms;
        s->until_ms = option == 'u' ? number / NS_PER_MS : s->until_ms;
        s->id = option == 'i' ? number : s->id;
        s->outage_id = option == 'o' ? number : s->outage_id;
        s->is_newest |= option == 'l';
        o->wants_forecast |= option == 'f';
        o->wants_logs |= option == 'g';
        o->wants_own_logs |= option == 'w';
    }
    return o->wants_own_logs || (o->folder && optind < argc);
}

int main(int argc, char *argv[])
{
    struct replay_options o = {0};
    signals_reset_inherited(NULL);
    if (!parse_replay_options(&o, argc, argv)) {
        fputs("clusport starts this program for its option --from; see clusport-history(1).\n",
              stderr);
        return 2;
    }
    /* Each file needs its memory for a moment. Getting that from the kernel again would take half
     * of the time. */
    mallopt(M_TRIM_THRESHOLD, 16 << 20);
    mallopt(M_MMAP_THRESHOLD, 8 << 20);
    log_set_level(LOG_LEVEL_ERROR);
    crm_log_preinit("clusport-replay", 0, NULL); /* this prepares the XML functions of Pacemaker */
    if (o.wants_own_logs)
        return answer_with_own_logs() ? EXIT_SUCCESS : EXIT_FAILURE;
    failure_keep_output();
    spooled_logs = o.wants_logs ? spool_create() : NULL;
    return replay_paths(&o, argv + optind) ? EXIT_SUCCESS : EXIT_FAILURE;
}
