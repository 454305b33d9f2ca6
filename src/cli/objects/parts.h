/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_PARTS_H
#define CLI_OBJECTS_PARTS_H

#include <string.h>

#include <clusport.h>

#include "base/buffer.h"

/* Helps to read the answers of ClusportReadObjects(). */

/* Returns the answer, or NULL and sets the last error. The query needs no cbSize. */
CLUSPORT_OBJECTS *read_object_parts(HCLUSTER cluster, CLUSPORT_QUERY query);

/* Returns the text of a part, or what the functions for states tell without quorum: nothing. */
const char *known_part(const CLUSPORT_OBJECTS *objects, DWORD part, const char *text);

static inline void free_object_partsp(CLUSPORT_OBJECTS **objects)
{
    LocalFree(*objects);
}
#define _cleanup_parts_ __attribute__((cleanup(free_object_partsp)))

static inline const char *next_listed(const char *text)
{
    return text + strlen(text) + 1;
}

enum listed_kind { LISTED_TEXT, LISTED_NUMBER, LISTED_LIST, LISTED_BYTES };

struct listed_property {
    const char *name;
    DWORD format; /* CLUSPROP_FORMAT_* */
    enum listed_kind kind;
    const char *value; /* of a list: the first item, or "" */
    const char *items; /* "=VALUE" for each item, as far as a string begins with "=" */
};

/* Reads the property at *list, and advances that. Returns false at the end of the list. */
bool next_listed_property(const char **list, struct listed_property *ret);
/* Returns a number as JSON has it, where the largest unsigned ones are negative. */
int64_t listed_number(const struct listed_property *p);
void put_listed_value(struct buffer *json, const struct listed_property *p);
/* Returns the value of a property that is a string, or NULL. */
const char *find_listed_text(const char *properties, const char *name);

#endif
