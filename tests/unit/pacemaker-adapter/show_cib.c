/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/macro.h"
#include "pacemaker-adapter/report/report.h"

/* Takes the adapter's place for a service: reports the CIB in the file $CIB_file, and no change of it. */

int main(void)
{
    _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL;
    const struct external_state external = {.fenced = json_object()};
    struct reported_objects *objects = objects_create();
    const char *path = getenv("CIB_file");
    xmlDoc *document = path ? xmlReadFile(path, NULL, XML_PARSE_NONET) : NULL;
    const xmlNode *cib = document ? xmlDocGetRootElement(document) : NULL;
    int64_t until;
    int c;
    if (!cib || cib_state_create(cib, time(NULL), &s) < 0)
        return 1;
    json_t *report = report_state(objects, s, cib, &external, 0, &until);
    do { /* again for each command: the service may ask for it when it begins to lead */
        json_dumpf(report, stdout, JSON_COMPACT);
        putchar('\n');
        fflush(stdout);
        do
            c = getchar();
        while (c != EOF && c != '\n');
    } while (c != EOF);
    json_decref(report);
    json_decref(external.fenced);
    objects_destroy(objects);
    xmlFreeDoc(document);
    return 0;
}
