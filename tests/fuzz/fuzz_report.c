/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include <libxml/parser.h>

#include "engine/pacemaker/mirror.h"
#include "pacemaker-adapter/report/report.h"

/* One or two CIBs, a NUL between them: the cluster that a service shows, and how it changes. */

struct shown {
    struct model *model;
    struct reported_objects *objects;
    struct external_state around;
};

/* The first time without a report. */
static void change_model(struct model *m, const json_t *report)
{
    const struct change_actor actor = {.node = "n1", .program = "fuzz", .reason = REASON_ENGINE};
    const struct model_command form = {
        .kind = COMMAND_FORM_CLUSTER, .new_id = "c", .name = "lab", .number = 1};
    _cleanup_(model_output_fini) struct model_output out = {0};

    model_begin(m, 1, &actor, &out);
    if (report)
        mirror_apply(m, report);
    else
        CHECK(model_apply(m, &form) == 0);
    CHECK(model_end(m) == 0);
}

static void show(struct shown *f, const char *text, size_t size)
{
    _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL;
    xmlDoc *document = xmlReadMemory(text, (int)size, NULL, NULL,
                                     XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
    const xmlNode *cib = document ? xmlDocGetRootElement(document) : NULL;
    int64_t until;

    if (cib && cib_state_create(cib, 1700000000, &s) == 0) {
        json_t *report = report_state(f->objects, s, cib, &f->around, 1000, &until);
        CHECK(until > 1000);
        if (report)
            change_model(f->model, report);
        json_decref(report);
        report = report_state(f->objects, s, cib, &f->around, 1000, &until);
        CHECK(!report);
    }
    xmlFreeDoc(document);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *text = (const char *)data, *second = memchr(data, 0, size);
    const size_t length = second ? (size_t)(second - text) : size;
    struct shown f = {
        .model = model_create(), .objects = objects_create(), .around = {.fenced = json_object()}};

    CHECK(f.model && f.around.fenced);
    change_model(f.model, NULL);
    show(&f, text, length);
    if (second)
        show(&f, second + 1, size - length - 1);
    json_decref(f.around.fenced);
    objects_destroy(f.objects);
    model_destroy(f.model);
    return 0;
}
