/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PROPERTIES_STORED_TEXT_H
#define PACEMAKER_ADAPTER_PROPERTIES_STORED_TEXT_H

#include <libxml/tree.h>

/* Pacemaker changes or misreads some strings in its configuration. ClusPort encodes such a string
 * if only ClusPort reads it, and refuses it otherwise. */

/* Returns the part of `text` that the Pacemaker version of this <cib> would not preserve, as a
 * phrase that can follow "has" in a message: "a control character, which ...". Returns NULL if
 * Pacemaker preserves the whole string. */
const char *stored_text_flaw(const xmlNode *cib, const char *text);
/* Returns why a parameter would not reach its agent although stored_text_flaw() accepts its name
 * and value, or NULL. */
const char *stored_parameter_flaw(const char *name, const char *value);

/* Returns a form of the string that Pacemaker keeps, for g_free(). It is the string itself where
 * that is possible, because older releases do not decode. */
char *stored_text_encode(const xmlNode *cib, const char *text);
/* Returns the original string, for g_free(). A string of NULL becomes "". */
char *stored_text_decode(const char *stored);

#endif
