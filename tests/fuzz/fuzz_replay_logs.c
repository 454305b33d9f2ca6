/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include "pacemaker-adapter/json_fields.h"
#include "replay/logs/ranking.h"

#define FAILED_MS INT64_C(1798542014000) /* 2026-12-29 11:00:14 UTC */
#define FROM_MS (FAILED_MS - ROUTINE_MS)
#define TO_MS (FAILED_MS + 60000)
#define SECRET "Tr0ub4dor"

static void on_fuzzed_line(const struct spooled_line *line, void *ranking)
{
    CHECK(line->at_ms >= FROM_MS && line->at_ms <= TO_MS);
    CHECK(line->fields.message >= line->text && line->fields.message <= strchr(line->text, '\0'));
    ranking_offer(ranking, line, NULL, line->at_ms);
}

/* The bytes are a log. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct spool *logs = spool_create();
    struct found_line line = {.name = "messages"};
    for (size_t at = 0; at < size; at += line.size + 1) {
        const char *end = memchr(data + at, '\n', size - at);
        line.text = (const char *)data + at;
        line.size = end ? (size_t)(end - line.text) : size - at;
        line.is_first = ++line.number == 1;
        spool_add(logs, &line);
    }
    const struct topic all[] = {
        {TOPIC_FAILURE, "node1", "server", "nginx", FAILED_MS, FAILED_MS, FAILED_MS, TO_MS},
        {TOPIC_NODE, "node1", "", "", FAILED_MS, TO_MS, FAILED_MS, TO_MS}};
    g_autoptr(GArray) topics =
        g_array_append_vals(g_array_new(FALSE, FALSE, sizeof(*all)), all, G_N_ELEMENTS(all));
    g_autoptr(GPtrArray) secrets = g_ptr_array_new();
    g_ptr_array_add(secrets, (char *)SECRET);
    struct ranking *ranking = ranking_create(topics);
    CHECK(spool_visit(logs, (struct spool_query){FROM_MS, TO_MS}, on_fuzzed_line, ranking) == 0);
    json_auto_t *quotes = ranking_finish(ranking, secrets);
    CHECK(json_array_size(quotes) <= MAX_QUOTES);
    for (size_t i = 0; i < json_array_size(quotes); i++) {
        const json_t *quote = json_array_get(quotes, i);
        const json_int_t number = json_integer_value(json_object_get(quote, "line"));
        CHECK(number >= 1 && number <= line.number &&
              !strstr(json_text_field(quote, "text"), SECRET));
    }
    spool_destroy(logs);
    return 0;
}
