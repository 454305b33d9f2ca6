/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_OBJECT_LIMITS_H
#define CHANGE_OBJECT_LIMITS_H

/* These limits of the model concern several objects together. A client that makes many changes
 * checks them before the first one. */

/* The service loads all objects at its start, and every snapshot contains them. The registry has a
 * limit of its own. */
#define MAX_OBJECTS 16384
#define MAX_DEPTH 100 /* [MS-CMRP] 3.1.4.2.20; an engine may walk the tree recursively */
/* Limit for one resource. Its expression must fit into a text on the wire even with the longest
 * names. */
#define MAX_PROVIDERS 200
#define MAX_LISTED_GROUPS 1000 /* members of a set, and groups or sets that one starts after */

#endif
