/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <libxml/parser.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/report/report.h"
#include "state_text.h"

/* check_updates FILE...: takes operations and attributes out of each CIB and puts them back, one at a time. The state that
 * follows such a change must be the one that is derived from the whole CIB, and so must the reports. */

#define UPDATES_PER_FILE 25
#define MAX_ELEMENTS 4096

static void objects_destroyp(struct reported_objects **objects)
{
    objects_destroy(*objects);
}

static char *state_text(const struct cluster_state *s)
{
    char *text = NULL;
    size_t size;
    FILE *to = open_memstream(&text, &size);
    if (!to)
        abort();
    print_state(to, s);
    fclose(to);
    return text;
}

static void print_path(FILE *to, const xmlNode *e)
{
    const char *id = cib_attribute(e, "id");
    if (e->parent && e->parent->type == XML_ELEMENT_NODE)
        print_path(to, e->parent);
    fprintf(to, id ? "/%s[@id='%s']" : "/%s", (const char *)e->name, id);
}

/* As Pacemaker announces an element that is created. */
static xmlDoc *make_patch(xmlNode *created)
{
    char *path = NULL;
    size_t size;
    FILE *to = open_memstream(&path, &size);
    xmlDoc *d;
    if (!to || cib_parse("<diff format='2'><change operation='create'/></diff>", 52, &d) < 0)
        abort();
    print_path(to, created->parent);
    fclose(to);
    xmlNode *change = cib_first(xmlDocGetRootElement(d), "change");
    xmlSetProp(change, (const xmlChar *)"path", (const xmlChar *)path);
    xmlAddChild(change, xmlDocCopyNode(created, d, 1));
    free(path);
    return d;
}

/* Returns 1 if the state followed the patch, 0 if it must be recreated, or -EBADMSG if it is wrong. */
static json_t *report(struct reported_objects *objects, const struct cluster_state *s,
                      const xmlNode *cib)
{
    int64_t until;
    struct external_state external = {.fenced = json_object()};
    json_t *j = report_state(objects, s, cib, &external, 1000, &until);
    json_decref(external.fenced);
    return j;
}

/* After a report of what was touched, a report of everything has nothing to add. */
static bool check_report(struct reported_objects *objects, struct cluster_state *s,
                         const xmlNode *cib)
{
    json_decref(report(objects, s, cib));
    s->is_update = false;
    json_t *more = report(objects, s, cib);
    if (more)
        json_dumpf(more, stderr, JSON_INDENT(2));
    json_decref(more);
    return !more;
}

static int check_update(const xmlNode *cib, xmlNode *created, int64_t now)
{
    _cleanup_(objects_destroyp) struct reported_objects *objects = objects_create();
    _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL, *whole = NULL;
    xmlNode *parent = created->parent, *next = created->next;
    xmlDoc *patch = make_patch(created);
    xmlUnlinkNode(created);
    int r = cib_state_create(cib, now, &s);
    if (r == 0)
        json_decref(report(objects, s, cib));
    bool follows = r == 0 && cib_state_touch(s, xmlDocGetRootElement(patch));
    if (next)
        xmlAddPrevSibling(next, created);
    else
        xmlAddChild(parent, created);
    xmlFreeDoc(patch);
    r = follows ? cib_state_update(s, now) : r;
    if (r < 0 || !follows)
        return r == -ESTALE ? 0 : r;
    r = cib_state_create(cib, now, &whole);
    if (r < 0)
        return r;
    _cleanup_free_ char *ours = state_text(s), *expected = state_text(whole);
    if (strcmp(ours, expected) != 0) {
        fprintf(stderr, "%s: expected\n%s\ngot\n%s\n", cib_attribute(created, "id"), expected,
                ours);
        return -EBADMSG;
    }
    return check_report(objects, s, cib) ? 1 : -EBADMSG;
}

/* Operations, and attributes of nodes. */
static void list_elements(xmlNode *parent, xmlNode *all[MAX_ELEMENTS], size_t *count)
{
    CIB_FOREACH (e, parent, NULL) {
        if (*count < MAX_ELEMENTS && (cib_is(e, "lrm_rsc_op") || cib_is(e, "nvpair")))
            all[(*count)++] = e;
        else
            list_elements(e, all, count);
    }
}

static int check_updates(const char *path, unsigned counts[2])
{
    xmlDoc *d = xmlReadFile(path, NULL, XML_PARSE_NONET);
    const xmlNode *cib = d ? xmlDocGetRootElement(d) : NULL;
    xmlNode *all[MAX_ELEMENTS];
    size_t count = 0;
    int r = d ? 0 : -EBADMSG;
    list_elements(cib_first(cib, "status"), all, &count);
    for (size_t i = 0; i < count && r >= 0; i += 1 + count / UPDATES_PER_FILE) {
        r = check_update(cib, all[i], time(NULL));
        counts[r > 0]++;
    }
    xmlFreeDoc(d);
    return r < 0 ? r : 0;
}

int main(int argc, char *argv[])
{
    unsigned counts[2] = {0};
    int failed = 0;
    for (int i = 1; i < argc; i++) {
        int r = check_updates(argv[i], counts);
        if (r < 0) {
            fprintf(stderr, "%s: %s\n", argv[i], strerror(-r));
            failed = 1;
        }
    }
    printf("%u changes touched one object, after %u the whole CIB was read\n", counts[1],
           counts[0]);
    return failed || counts[1] == 0;
}
