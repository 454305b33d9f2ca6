/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECT_H
#define CLI_OBJECT_H

#include "base/macro.h"
#include "cli.h"

/* The API has one function for groups, one for resources and one for nodes where they do the same. These functions choose the
 * right one, so that commands need to be written only once. */

struct cli_object {
    enum cli_object_type type;
    const char *name; /* name or id as the caller gave it */
    union {
        void *handle; /* NULL if the object is not open */
        HGROUP group;
        HRESOURCE resource;
        HNODE node;
    };
};

#define _cleanup_object_ _cleanup_(cli_object_close)

/* ---- object.c ---- */
const char *object_type_word(enum cli_object_type type); /* "group", "resource" or "node" */
/* Opens the object. On failure its handle is NULL, and the last error says why. */
struct cli_object cli_object_find(HCLUSTER cluster, enum cli_object_type type, const char *name);
/* Opens the object, and prints the error on failure. */
struct cli_object cli_object_open(struct cli *cli, enum cli_object_type type, const char *name);
/* Closes the object if it is open. Keeps the last error. */
void cli_object_close(struct cli_object *o);
/* Returns the object's state, or NO_STATE with the last error set. */
DWORD cli_object_state(const struct cli_object *o);
/* Returns the names in an enumeration of a group or resource, such as CLUSTER_RESOURCE_ENUM_DEPENDS. The array is empty on
 * failure. */
json_t *cli_object_related_names(const struct cli_object *o, DWORD kind);
/* Returns the names of a group's resources, or the name of a resource itself, in an array. */
json_t *cli_object_resource_names(const struct cli_object *o);

/* ---- object_verbs.c: groups and resources share these verbs; cli->command->object_type says which is meant ---- */
int verb_object_rename(struct cli *cli, int argc, char **argv);
/* Parses the arguments of `depend`, and leaves the two names in argv[1] and argv[2]. Returns 0 or an exit code. */
int take_dependency(struct cli *cli, int *argc, char **argv, bool *ret_may_exist);
int add_object_dependency(struct cli *cli, char **argv, bool may_exist);
int verb_object_undepend(struct cli *cli, int argc, char **argv);
int verb_object_online(struct cli *cli, int argc, char **argv);
int verb_object_offline(struct cli *cli, int argc, char **argv);
int verb_group_move(struct cli *cli, int argc, char **argv);
int verb_resource_restart(struct cli *cli, int argc, char **argv);

/* ---- overtaken.c ---- */
/* A request for online or offline whose result a command waits for. */
struct sent_request {
    enum cli_object_type type;
    json_t *id; /* id of the resource or group, which may get another name meanwhile */
    bool wants_online;
    json_t *members;    /* names of the resources at the time of the request, as keys */
    bool has_instances; /* the group is a clone or bundle */
    bool was_wanted;    /* the group's PersistentState has shown the request */
};

struct sent_request sent_request_begin(const struct cli_object *o, bool wants_online);
const char *sent_request_id(const struct sent_request *r);
/* Returns what the request that has overtaken r asks for, such as "take it offline", malloc'ed. Returns NULL if there is none. */
char *sent_request_find_later(struct cli *cli, struct sent_request *r);
void sent_request_fini(struct sent_request *r);
/* Returns whether the last request for a resource or group was that for online, or for offline. False on failure. */
bool has_persistent_state(const struct cli_object *o, bool is_online);

/* Returns a common property of a group, or a read-only one of a resource; -1 if it has none or is gone. */
json_int_t read_number_property(HCLUSTER cluster, enum cli_object_type type, const json_t *row,
                                const char *key);

#endif
