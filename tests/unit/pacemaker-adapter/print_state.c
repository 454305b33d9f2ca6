/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <libxml/parser.h>

#include "base/macro.h"
#include "state_text.h"

/* print_state FEATURES FILE...: each CIB's state as compare-states and people read it, if the cluster has a Pacemaker with
 * this crm_feature_set. */

static int print_file(const char *path, const char *features)
{
    _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL;
    xmlDoc *d = xmlReadFile(path, NULL, XML_PARSE_NONET);
    xmlNode *cib = d ? xmlDocGetRootElement(d) : NULL;
    if (cib)
        xmlSetProp(cib, (const xmlChar *)"crm_feature_set", (const xmlChar *)features);
    int r = cib ? cib_state_create(cib, time(NULL), &s) : -EBADMSG;
    if (r == 0) {
        printf("file\t%s\n", path);
        print_state(stdout, s);
    }
    xmlFreeDoc(d);
    return r;
}

int main(int argc, char *argv[])
{
    int failed = 0;
    for (int i = 2; i < argc; i++) {
        int r = print_file(argv[i], argv[1]);
        if (r < 0) {
            fprintf(stderr, "%s: %s\n", argv[i], strerror(-r));
            failed = 1;
        }
    }
    return failed;
}
