/* SPDX-License-Identifier: MIT */
#ifndef MODEL_INTERNAL_H
#define MODEL_INTERNAL_H

#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "change/registry_batch.h"
#include "model/model.h"
#include "model/shown_state.h"

/* The internal functions of the model. A handler first checks everything and returns a code if it
 * refuses, then calls CHECKED, then changes the model. After that it can no longer refuse. When
 * memory runs out then, the model notes it and model_end() reports it, so the functions here need
 * not return it. */

struct model {
    struct cluster *cluster;
    struct map *by_id[OBJECT_QUORUM + 1];
    struct map *by_name[OBJECT_QUORUM + 1];
    struct registry_key *root;
    struct map *notes;    /* key → JSON */
    size_t registry_size; /* size of all keys, which the quota limits */
    uint64_t revision;
    int64_t time_ns; /* time of the current transaction, or the last one */

    /* The current transaction. */
    const struct change_actor *actor;
    struct model_output *out;
    size_t last_change; /* offset of the last change in out->changes */
    struct pointer_list touched;
    struct pointer_list removed; /* readable until the next transaction */
    bool failed;                 /* the model ran out of memory */
    bool has_new_secrets;        /* see model_has_new_secrets() */
    bool is_belated;             /* see model_mark_belated() */
    bool in_batch;               /* changes of the registry belong to a batch */

    bool group_states_are_reported; /* if false, group_refresh() derives the states */
    bool checking;                  /* see model_check() */

    struct pointer_list loading; /* load.c: objects that wait for model_load_done() */
    struct model_damage damage;  /* load.c: the object with an invalid row */
};

/* list.c */
int list_insert_object(struct pointer_list *l, void *object); /* keeps the order of creation */
void list_remove(struct pointer_list *l, const void *item);

/* model.c */
void *object_find(const struct model *m, enum object_type type, const char *id_or_name);
void *object_new(struct model *m, enum object_type type, size_t size, const char *id,
                 const char *name);
int object_register(struct model *m, struct object *o);
void object_touch(struct model *m, struct object *o);
void store_row(struct model *m, enum object_type type, const char *id, const struct object *o);
void object_remove(struct model *m, struct object *o); /* the next transaction frees it */
void object_rename(struct model *m, struct object *o, const char *name);
void object_free(struct object *o);
void objects_free_removed(struct model *m);
uint32_t name_check(const struct model *m, const struct object *self, enum object_type type,
                    const char *name);
/* Copies "" for NULL; returns NULL only when out of memory. */
char *text_copy(struct model *m, const char *s);
void text_replace(struct model *m, char **s, const char *value);
void *check_memory(struct model *m, void *p); /* notes a NULL */
void check_result(struct model *m, int r);    /* notes a negative result */
static inline const char *text_or_empty(const char *s)
{
    return s ? s : "";
}

/* changes.c: each function emits one change of the transaction. REASON_NONE stands for the actor's
 * reason. */
void emit(struct model *m, enum change_kind kind, const struct object *o,
          struct change_value old_value, struct change_value new_value, enum change_reason reason);
void emit_properties(struct model *m, enum change_kind kind, const struct object *o,
                     const struct property_table *old_values,
                     const struct property_table *new_values);
void emit_text_property(struct model *m, enum change_kind kind, const struct object *o,
                        const char *property, const char *old_text, const char *new_text);
void emit_registry(struct model *m, enum change_kind kind, const struct registry_key *key,
                   const char *value_name, struct change_value old_value,
                   struct change_value new_value);
void emit_quorum(struct model *m, struct change_value old_value, struct change_value new_value,
                 enum change_reason reason);
/* Sets ids, parent, node, name and type. */
void change_describe(const struct model *m, const struct object *o, struct change *c);
/* Adds what has failed to a described change, if its new value is a resource's state Failed. */
void change_add_failure(const struct object *o, struct change *c);
/* Sets the state of a group, resource, network, interface or node. A new detail alone is a change
 * of the property that shows it. Returns whether the state has changed. */
bool object_set_state(struct model *m, struct object *o, uint32_t state, const char *detail,
                      enum change_reason reason);
uint32_t object_derive_shown_state(const struct model *m, const struct object *o);
const char *detail_property(enum object_type type); /* returns the property that shows the detail */
/* Returns a text about the object for people: its detail, that its state is being checked, or else
 * what a resource waits for and its last failure. The text is malloc'ed, or NULL if out of
 * memory. */
char *object_status(const struct model *m, const struct object *o);
/* Updates has_unapplied. It must follow each change of the resource's private properties, of those
 * of its start, or of its type's definition. So a reader of all objects touches no property. */
void resource_compare_with_start(struct resource *r);
enum change_kind change_property_kind(enum object_type type, enum property_scope scope);
struct change_value value_none(void);
struct change_value value_number(uint32_t n);
struct change_value value_text(const char *s);
struct change_value value_text_list(const void *texts, size_t size);

/* note.c */
int note_set(struct model *m, const char *key, const char *json, size_t size); /* 0 or -ENOMEM */
void notes_free(struct model *m);

/* loss.c */
void loss_forget(struct resource *r);
/* Keeps the detail, and returns it together with the resource's loss; malloc'ed, or NULL if out of
 * memory. */
char *loss_add_to_detail(struct model *m, struct resource *r, const char *detail);

/* group.c */
void group_refresh(struct model *m, struct group *g, enum change_reason reason);
/* Does the same after a change of one resource's state, and seldom looks at all the others. */
void group_follow_resource(struct model *m, const struct resource *r, enum change_reason reason);
struct group *group_add(struct model *m, const char *id, const char *name, uint32_t type,
                        struct node *owner);
void group_set_owner(struct model *m, struct group *g, struct node *n);

/* load.c */
void load_forget(struct model *m);

/* group_set.c */
void group_set_fini(struct group_set *s);
void group_set_drop_index(struct cluster *c); /* called when the sets change */

/* expression.c: parses an expression as expression_parse() does, for objects that find() returns by
 * name or id, or NULL. */
typedef void *expression_find(const struct model *m, const char *name);
uint32_t expression_read(const struct model *m, expression_find *find, const char *text,
                         size_t size, struct dependencies *ret);

/* reader.c */
void reader_fini(struct cluster_reader *r);

/* record.c */
const char *role_name(bool is_promoted);

/* resource.c: appends the ids of the possible owners, each with its NUL. Returns 0 or -ENOMEM. */
int resource_append_owners(const struct model *m, const struct resource *r, struct buffer *out);

/* dependency.c */
int resource_append_dependents(const struct resource *r, struct buffer *out); /* as the owners */
/* Returns 1 if `from` is `to` or depends on it, also indirectly; otherwise 0 or -ENOMEM. */
int dependency_reaches(const struct resource *from, const struct resource *to);
void dependency_unlink(struct model *m, struct resource *r, struct resource *provider);

/* registry_part.c */
/* Returns the part for a new value with this name and size. */
size_t registry_part_next(const struct registry_key *k, const char *name, size_t size);
int registry_part_add(struct registry_key *k,
                      size_t part); /* adds the map's last value to the part; 0, -ENOMEM */
void registry_part_remove(struct registry_key *k,
                          /* Called before the value leaves the map. */
                          const struct registry_value *v);
/* Redistributes the values if necessary, when one of the part `changed` is set or removed. */
void registry_part_arrange(struct model *m, struct registry_key *k, size_t changed);
void registry_part_truncate(struct registry_key *k, size_t last); /* removes the later parts */
/* Marks the row of one part to be stored, or of all parts. The first part is in the key's own
 * row. */
void registry_part_touch(struct model *m, const struct registry_key *k, size_t part);
void registry_part_touch_all(struct model *m, const struct registry_key *k);
/* Removes the values of a part that another model has deleted. */
void registry_part_delete(const struct model *m, const char *row_key);
/* These iterate over the values of a part, in their order. */
const struct map_entry *registry_part_first(const struct registry_key *k, size_t part);
const struct map_entry *registry_part_following(const struct registry_key *k,
                                                const struct map_entry *e);

/* registry.c */
struct registry_key *registry_find(const struct model *m, const char *path);
struct registry_key *registry_add(struct model *m, struct registry_key *parent, const char *name);
/* Updates the registry's size after a change of k. */
void registry_account(struct model *m, struct registry_key *k);
/* Sets a value, in `part` if it is new. Returns 0 or -ENOMEM. */
int registry_put(struct registry_key *k, const char *name, uint32_t type, const void *data,
                 size_t size, size_t part);
struct registry_key *registry_parent(const struct model *m, const char *path);
/* Removes the values of a part from `first` on, up to the one with this name. Returns that one, or
 * NULL if it has removed all. Both `first` and `name` may be NULL. */
const struct map_entry *registry_clear_until(struct registry_key *k, const struct map_entry *first,
                                             const char *name);
void registry_remove(struct model *m, struct registry_key *k); /* k is not the root */
void registry_delete(struct model *m,
                     /* Deletes the keys below it too, and emits the changes. */
                     struct registry_key *k);
void registry_value_free(struct registry_value *v);
const struct registry_value *registry_value(const struct model *m, const char *path,
                                            const char *name);
/* Requests have two steps. First a check returns a Win32 code, and adds the needed size to *cost.
 * Then the change is made. */
bool registry_has_room(const struct model *m, size_t size);
uint32_t registry_check_create(const struct model *m, const char *path, size_t *cost);
void registry_create(struct model *m, const char *path);
uint32_t registry_check_set(const struct model *m, const char *path,
                            const struct registry_command *in, size_t *cost);
void registry_set(struct model *m, const char *path, const struct registry_command *in);
/* The value may be missing. */
void registry_unset(struct model *m, const char *path, const char *name);

/* object_key.c */
/* Returns whether programs may write a value of the key, or create and delete the key if `value` is
 * NULL. Returns a Win32 code. */
uint32_t object_key_check(const struct model *m, const char *path, const char *value);
/* Deletes the values and subkeys of programs. */
void object_key_remove(struct model *m, const struct object *o);

#define CHARACTERISTIC_QUORUM 1u /* CLUS_CHAR_QUORUM */
/* resource_type.c: parses a definition. Returns 0, -EBADMSG or -ENOMEM. */
int resource_type_parse(struct resource_type *t, const char *json, size_t size);
/* Exchanges the definitions of t and `from`, which the caller then frees. */
void resource_type_redefine(struct model *m, struct resource_type *t, struct resource_type *from);

/* Ends a handler after its checks if model_check() has called it. */
#define CHECKED(m)                                                                                 \
    do {                                                                                           \
        if ((m)->checking)                                                                         \
            return ERR_SUCCESS;                                                                    \
    } while (0)

/* The handlers of commands.def. */
#define MODEL_COMMAND(symbol, name, reach)                                                         \
    uint32_t handle_##name(struct model *m, const struct model_command *in);
#define ENGINE_COMMAND(symbol, name, reach)
#include "model/commands.def"
#undef MODEL_COMMAND
#undef ENGINE_COMMAND

/* Returns whether the property is a string, or a list of them. */
bool has_property_strings(const struct property *p);

#endif
