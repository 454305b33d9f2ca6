/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/report/author.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"

/* Pacemaker increments `epoch` with each change of the configuration, and `num_updates` with all
 * other changes. */
static bool changes_configuration(const xmlNode *patch)
{
    const xmlNode *version = cib_first(patch, "version");
    const xmlNode *from = cib_first(version, "source"), *to = cib_first(version, "target");
    return cib_number(cib_attribute(from, "epoch"), 0) !=
               cib_number(cib_attribute(to, "epoch"), 0) ||
           cib_number(cib_attribute(from, "admin_epoch"), 0) !=
               cib_number(cib_attribute(to, "admin_epoch"), 0);
}

json_t *author_of_cib(const xmlNode *cib)
{
    json_t *author = json_must(json_object());
    const char *program = cib_attribute(cib, "update-client");
    const char *user = cib_attribute(cib, "update-user");
    bool is_user = program && user && strcmp(program, user) == 0;
    json_set_text(author, "node", cib_attribute(cib, "update-origin"));
    json_set_text(author, "program", is_user ? "" : program);
    if (user)
        json_set_text(author, "user", user);
    return author;
}

json_t *author_of_change(const xmlNode *message)
{
    if (!changes_configuration(cib_first(cib_first(message, "cib_update_result"), NULL)))
        return NULL;
    /* Up to 2.1.9 the message has the attributes of the changed <cib>. From 2.1.7 on it names the
     * program. */
    json_t *author = author_of_cib(cib_first(cib_first(message, "cib_generation"), NULL));
    const char *node = cib_attribute(message, "src");
    const char *program = cib_attribute(message, "cib_clientname");
    if (node)
        json_set_text(author, "node", node);
    if (program)
        json_set_text(author, "program", program);
    return author;
}
