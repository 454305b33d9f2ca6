/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_FORMER_H
#define CHANGE_FORMER_H

#include "change/change.h"

/* This is a change's object as it was before. It owns `texts`, and borrows the others. */
struct former_object {
    const char *name, *group_id, *type_name;
    char *texts[2];
};
int former_object_init(struct former_object *f, const struct change *c); /* 0 or -errno */
void former_object_fini(struct former_object *f);

enum change_kind change_renaming_kind(enum object_type type); /* may be CHANGE_NONE */
/* Returns whether changes of this kind include renames. */
bool change_kind_may_rename(enum change_kind kind);
/* Returns whether it deletes an object that other changes name by its id. */
bool change_kind_deletes_named(enum change_kind kind);
/* Returns whether a record does either. If it cannot tell, it returns true. */
bool change_ends_name(const void *record, size_t size);

#endif
