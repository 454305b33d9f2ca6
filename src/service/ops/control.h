/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_CONTROL_H
#define SERVICE_OPS_CONTROL_H

#include "service/node/node_work.h"
#include "service/request.h"

/* A call with a control code. control.c has the table of all codes, and answers from the model.
 * control_node.c has the codes that only a certain node can answer, and control_disk.c those that
 * ask several nodes. */

struct control {
    struct request *request;
    const struct model *model;
    const struct object *object;
    const struct node *host; /* the node that the program names, or NULL */
    uint32_t code;
    const struct rpc_bytes *input;
    struct rpc_bytes own_input; /* input for the asked node, in place of the program's */
    struct rpc_bytes *output;
    uint32_t *required;
    struct buffer out;
};

/* Makes a struct control without an object from a request and the arguments of its control
 * operation. */
#define CONTROL_OF(r, a)                                                                           \
    (struct control)                                                                               \
    {                                                                                              \
        .request = (r), .model = request_model(r), .code = (a)->code, .input = &(a)->input,        \
        .output = &(a)->output, .required = &(a)->required                                         \
    }

/* Copies an answer into the reply, and sets the size that it needs. Returns a Win32 code. */
uint32_t control_return(const struct request *r, const void *data, size_t size,
                        struct rpc_bytes *output, uint32_t *required);
/* Returns the type of a resource, the object itself if it is a type, or NULL. */
const struct resource_type *control_type(const struct control *c);
bool control_is_storage(const struct control *c);
uint32_t control_flags(const struct object *o); /* returns CLUS_FLAGS */
/* Treats the properties of a new resource as the codes that set them do. Returns REQUEST_PENDING or
 * a Win32 code. */
uint32_t control_prepare_creation(struct request *r, const struct model_command *command);
/* Does what the code that sets an object's common or private properties does. The list's data must
 * last until the reply. Returns REQUEST_PENDING or a Win32 code. */
uint32_t control_set_properties(struct request *r, const struct object *o, bool is_common,
                                const struct rpc_bytes *list, struct model_command *command);

/* These choose a node and send it a question. They return REQUEST_PENDING or a Win32 code. */
uint32_t ask_node(const struct control *c, const struct node *n,
                  const struct property_table *properties);
uint32_t ask_disk(struct control *c);
uint32_t ask_disk_info(struct control *c);
uint32_t ask_disk_for_partition(struct control *c);
uint32_t ask_disk_for_path(struct control *c);
uint32_t ask_for_disks(struct control *c);
uint32_t ask_for_path(struct control *c);
/* Sets private properties that name a disk by its signature alone, and adds those that mount it.
 * Returns ERROR_SUCCESS without doing anything if the properties are not of that kind, and else as
 * above. The command's data ends with c->input. */
uint32_t set_disk_by_signature(struct control *c, const struct model_command *command);
uint32_t ask_for_account(struct control *c);
uint32_t ask_for_move_time(struct control *c);
uint32_t control_get_timeouts(struct control *c); /* asks only if the engine does not know them */
uint32_t pass_to_agent(struct control *c);        /* for codes that agents define */

/* These are of the type node_work, and run on the asked node. disk.h has those for disks. */
uint32_t account_name(const struct node_question *q, struct buffer *answer);
uint32_t move_time(const struct node_question *q, struct buffer *answer);
uint32_t ask_agent(const struct node_question *q, struct buffer *answer);

#endif
