/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/secret_value.h"
#include "model/internal.h"

/* Readers and events get masks and empty values in place of secrets. This file keeps those from
 * being stored when a program or a script sends them back. */

/* A property list that a program sets, beside what the object has. */
struct returned_list {
    enum property_scope scope;
    struct property_table asked, stored;
    struct property_table shown; /* the stored properties as readers get them */
};

static void returned_list_fini(struct returned_list *l)
{
    property_table_fini(&l->asked);
    property_table_fini(&l->stored);
    property_table_fini(&l->shown);
}

static bool has_masked_string(const struct property *p)
{
    const char *data = p->data;
    for (size_t at = 0; has_property_strings(p) && at < p->size; at += strlen(data + at) + 1)
        if (secret_is_masked(data + at))
            return true;
    return false;
}

/* Returns whether the list repeats all properties that readers get. Only that tells a reader's copy
 * from a request to empty a secret. Programs may leave out Pacemaker's settings, and one that was
 * refused may have left out another secret. */
static bool is_whole_list(const struct object *o, const struct returned_list *l)
{
    for (size_t i = 0; i < l->stored.count; i++) {
        const char *name = l->stored.items[i].name;
        if (!property_find(&l->asked, name) && !model_is_withheld(o, name) &&
            strncmp(name, "Pacemaker.", strlen("Pacemaker.")) != 0)
            return false;
    }
    return l->asked.count > 1;
}

/* Returns whether the list has a stored value that readers do not get, so that it is no reader's
 * copy. */
static bool has_hidden_value(const struct returned_list *l)
{
    for (size_t i = 0; i < l->asked.count; i++) {
        const struct property *p = &l->asked.items[i];
        const struct property *stored = property_find(&l->stored, p->name);
        if (stored && property_equal(stored, p) &&
            !property_equal(stored, property_find(&l->shown, p->name)))
            return true;
    }
    return false;
}

/* Returns the words that follow the property's name in a refusal, or NULL if it may be stored. */
static const char *explain_masked_property(const struct object *o, const struct returned_list *l,
                                           const struct property *p)
{
    const struct property *stored = property_find(&l->stored, p->name);
    const struct property *shown = property_find(&l->shown, p->name);
    if (stored && property_equal(stored, p))
        return NULL;
    const bool is_hidden = stored && !property_equal(stored, shown);
    const bool is_as_shown = is_hidden && property_equal(shown, p);
    /* An administrator may empty a command line in a list that has the other one. That is no proof
     * for a secret, because a node of 1.8.0 gives readers the command lines. */
    if (is_as_shown && !model_is_secret(o, p->name) && model_is_withheld(o, p->name) &&
        has_hidden_value(l))
        return NULL;
    /* Readers get a secret property empty, so any stars in it are the user's own. */
    if (model_is_secret(o, p->name) || (is_as_shown && model_is_withheld(o, p->name)))
        return is_as_shown && is_whole_list(o, l)
                   ? "is empty, as readers get it, which would erase a secret; leave it out of the "
                     "list, or set it alone"
                   : NULL;
    /* A short password has fewer stars than a mask. A withheld property is hidden without one. */
    if (is_as_shown || (is_hidden && !model_is_withheld(o, p->name) && has_masked_string(p)))
        return "has stars in place of its password, as readers get it; give the real password, or "
               "leave the property out";
    /* Stars do no harm in a description, nor where they are stored already. */
    if (l->scope == PROPERTIES_COMMON || !has_masked_string(p) ||
        (stored && has_masked_string(stored)))
        return NULL;
    return "has *** in place of a password, as readers get it; give the real password, or put "
           "stars that you mean in quotes";
}

uint32_t model_check_unmasked(const struct model *m, const struct object *o,
                              enum property_scope scope, const void *list, size_t size,
                              char **ret_reason)
{
    _cleanup_(returned_list_fini) struct returned_list l = {.scope = scope};
    const int r = property_list_decode(list, size, &l.asked);
    if (r < 0) /* the command itself refuses a malformed list */
        return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
    if (model_properties(m, o, scope, &l.stored) < 0 || model_properties(m, o, scope, &l.shown) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    model_blank_secrets(o, &l.shown);
    for (size_t i = 0; i < l.asked.count; i++) {
        const char *why = explain_masked_property(o, &l, &l.asked.items[i]);
        if (why) {
            *ret_reason = text_format("%s %s", l.asked.items[i].name, why);
            return ERR_INVALID_PARAMETER;
        }
    }
    return ERR_SUCCESS;
}
