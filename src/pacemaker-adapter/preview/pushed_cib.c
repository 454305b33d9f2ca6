/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/preview/pushed_cib.h"

#include <stdlib.h>
#include <string.h>

#include "pacemaker-adapter/cib/apply.h"

static xmlNode *copy_element_into(xmlDoc *doc, const xmlNode *n, bool with_children)
{
    xmlNode *copy = xmlDocCopyNode((xmlNode *)n, doc, with_children ? 1 : 2);
    if (!copy)
        abort();
    return copy;
}

static bool has_node_named(const xmlNode *nodes, const char *name)
{
    CIB_FOREACH (n, nodes, "node") {
        if (cib_has(n, "uname", name))
            return true;
    }
    return false;
}

/* Pacemaker adds each member of Corosync that a configuration lacks, without its attributes. */
static void restore_members(xmlNode *configuration, const xmlNode *live)
{
    xmlNode *nodes = cib_first(configuration, "nodes");
    CIB_FOREACH (n, cib_first(cib_first(live, "configuration"), "nodes"), "node") {
        const char *name = cib_attribute(n, "uname");
        if (nodes && name && !cib_has(n, "type", "remote") && !has_node_named(nodes, name))
            xmlAddChild(nodes, copy_element_into(nodes->doc, n, false));
    }
}

/* The tools raise the schema of a file that uses a newer feature, and never lower the cluster's. */
static void take_newer_schema(xmlNode *cib, const xmlNode *file)
{
    const char *own = cib_attribute(cib, "validate-with");
    const char *other = cib_attribute(file, "validate-with");
    if (own && other && strncmp(other, "pacemaker-", strlen("pacemaker-")) == 0 &&
        strverscmp(other, own) > 0 &&
        !xmlSetProp(cib, (const xmlChar *)"validate-with", (const xmlChar *)other))
        abort();
}

static bool has_earlier_version(const xmlNode *file, const xmlNode *live)
{
    static const char *const parts[] = {"admin_epoch", "epoch"};
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        const int64_t present = cib_number(cib_attribute(live, parts[i]), 0);
        const int64_t given = cib_number(cib_attribute(file, parts[i]), present);
        if (given != present)
            return given < present;
    }
    return false;
}

static xmlDoc *join_configuration_and_status(const xmlNode *configuration, const xmlNode *live)
{
    xmlDoc *doc = xmlNewDoc((const xmlChar *)"1.0");
    if (!doc)
        abort();
    xmlNode *cib = copy_element_into(doc, live, false);
    xmlDocSetRootElement(doc, cib);
    restore_members(xmlAddChild(cib, copy_element_into(doc, configuration, true)), live);
    if (cib_first(live, "status"))
        xmlAddChild(cib, copy_element_into(doc, cib_first(live, "status"), true));
    return doc;
}

struct pushed_cib pushed_cib_create(const xmlNode *live, const char *text, size_t size)
{
    xmlDoc *file = NULL;
    if (cib_parse(text, size, &file) < 0)
        return (struct pushed_cib){.refusal = "the file is not a CIB in XML; 'pcs cluster cib "
                                              "FILE' or 'crm cib new NAME' makes one"};
    const xmlNode *root = xmlDocGetRootElement(file);
    const xmlNode *configuration = cib_is(root, "cib") ? cib_first(root, "configuration") : root;
    struct pushed_cib pushed = {};
    if (configuration && cib_is(configuration, "configuration")) {
        pushed.doc = join_configuration_and_status(configuration, live);
        pushed.is_outdated = has_earlier_version(root, live);
        take_newer_schema(xmlDocGetRootElement(pushed.doc), root);
    } else {
        pushed.refusal = "the file is neither a whole CIB nor its <configuration>; 'pcs cluster "
                         "cib FILE' or 'crm cib new NAME' makes one";
    }
    xmlFreeDoc(file);
    return pushed;
}
