/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_SECRETS_H
#define REPLAY_SECRETS_H

#include "pacemaker-adapter/cib/xml.h"

#include <glib.h>

/* The secrets of all CIBs so far, because a failure stays on record when a password is changed. */
struct secrets {
    GPtrArray *values;  /* interned strings for secret_hide(), in the order of their discovery */
    GHashTable *known;  /* has each of the values */
    GHashTable *agents; /* set of the agents whose secret parameters are in `marks` */
    GHashTable *marks;  /* has "AGENT PARAMETER" for each secret parameter */
};

struct secrets *secrets_create(void);
void secrets_destroy(struct secrets *s);
/* Adds the secrets below an element of a CIB. */
void secrets_learn(struct secrets *s, const xmlNode *element);

#endif
