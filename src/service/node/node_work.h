/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_NODE_WORK_H
#define SERVICE_NODE_NODE_WORK_H

#include "change/property_list.h"
#include "service/request.h"

/* Some questions are about a machine, so only its node can answer them. The program's node asks the
 * service there, where a thread does the work. A question for the program's own node runs on such a
 * thread too. */

struct node_question {
    uint32_t code;                    /* a control code, or one of the codes below */
    struct property_table properties; /* private properties of the resource */
    const void *input;
    size_t input_size;
    const struct options *options; /* options of the service that answers */
};

/* Appends the answer, and returns a Win32 code. It runs on a thread, and may block. */
typedef uint32_t (*node_work)(const struct node_question *q, struct buffer *answer);

/* Asks for the definition of an installed agent. `input` is the agent's name, without a NUL. */
#define DESCRIBE_AGENT 0
uint32_t describe_agent(const struct node_question *q, struct buffer *answer);
/* Asks what the node watches for a resource. `input` is its id, without a NUL. The answer is a text
 * with a NUL. */
#define DESCRIBE_WATCH 1
/* Asks which files exist. `input` is JSON: "names" has absolute paths and agents, and "provided"
 * the paths whose contents are skipped. The answer has a byte for each name. */
#define FIND_FILES 2
enum file_presence { PRESENCE_UNKNOWN, PRESENCE_FOUND, PRESENCE_MISSING, PRESENCE_SKIPPED };
uint32_t find_files(const struct node_question *q, struct buffer *answer);
/* Asks for the node's time of day, as a u64 of milliseconds. The devices in its configuration of
 * SBD follow, with semicolons between them and a NUL at the end. */
#define DESCRIBE_MACHINE 3
uint32_t sbd_list_devices(struct buffer *answer);
/* Asks the node to read the header of an SBD device. `input` is the path, without a NUL. The answer
 * is empty, or says what is wrong, without a NUL. */
#define READ_SBD_DEVICE 4
uint32_t sbd_read_device(const struct node_question *q, struct buffer *answer);
/* Asks which file systems some names of devices stand for. `input` is a JSON object with an empty
 * array for each name, and in the answer the arrays have identities. An identity is the UUID, and
 * " KIND:VALUE" if the storage behind the device is known. After 1.3 a name that has no identity
 * because its device hangs gets ERROR_TIMEOUT in place of its array. */
#define IDENTIFY_DISKS 5
uint32_t identify_disks(const struct node_question *q, struct buffer *answer);
/* Asks whether a resource with the question's properties would be complete. `input` is the
 * definition of its type. The answer is empty, or its flaw. Neither has a NUL. */
#define CHECK_NEW_RESOURCE 6
uint32_t check_new_resource(const struct node_question *q, struct buffer *answer);
/* Asks what is wrong with the node's service. The answer is a JSON array of conditions. */
#define LIST_CONDITIONS 7
/* Asks which block devices are mounted, in any namespace, and after 1.7 which of the named ones a
 * process holds. `input` is as for IDENTIFY_DISKS. The answer is a JSON array with the
 * fields of `struct node_mount`. */
#define LIST_MOUNTS 8
uint32_t list_node_mounts(const struct node_question *q, struct buffer *answer);
/* Asks which time limits an agent advertises. `input` is the definition of its type, without a NUL.
 * The answer has a u32 of milliseconds each for start, stop and monitor. */
#define READ_TIMEOUTS 9
uint32_t read_advertised_timeouts(const struct node_question *q, struct buffer *answer);
/* Asks systemd about units. `input` is a JSON array of their names. The answer is an object with
 * the result of a walk for each name: agent/unit_walk.h. It is empty on a machine without
 * systemd. */
#define DESCRIBE_UNITS 10
uint32_t describe_units(const struct node_question *q, struct buffer *answer);
/* Asks whether a process that nobody has accepted holds an unmounted device. `input` is as for
 * IDENTIFY_DISKS. The answer is empty, or names the process and its hold, without a NUL. */
#define FIND_DISK_HOLDER 11
uint32_t find_disk_holder(const struct node_question *q, struct buffer *answer);
/* Tells the node that a client has accepted the loss of data, so that the processes which have the
 * devices open now hold up no agent. `input` is as for IDENTIFY_DISKS. */
#define ACCEPT_DISK_HOLDERS 12
uint32_t accept_disk_holders(const struct node_question *q, struct buffer *answer);
/* Asks a single machine which names stand for the devices of a request. It works like
 * IDENTIFY_DISKS, but the request's names have `true` in `input`, an identity is the number of a
 * device, and the names of other devices get none. So those need not be read. */
#define COMPARE_DISKS 13
uint32_t compare_disks(const struct node_question *q, struct buffer *answer);
/* A node of 1.9.0 asks this before each COMMAND_RECONFIGURE, and needs an empty answer. */
#define KNOWS_RECONFIGURE 14
/* Asks the same as LIST_MOUNTS after a short pause, so that the asker can repeat it at once. */
#define LIST_MOUNTS_AGAIN 15
uint32_t list_node_mounts_again(const struct node_question *q, struct buffer *answer);
/* Asks the same as DESCRIBE_UNITS, but only for what shows which units run. Release 1.9 knows
 * neither this question nor the next two. */
#define READ_UNIT_STATES 16
uint32_t read_unit_states(const struct node_question *q, struct buffer *answer);
/* Tells the node to begin the stops of units, in the order of the JSON array in `input`. The result
 * is ERROR_IO_PENDING if systemd has not answered in time; the asker then repeats the question. */
#define STOP_UNITS 17
uint32_t stop_units(const struct node_question *q, struct buffer *answer);
/* Asks for the "Job" and "ActiveState" of these units, in the form of DESCRIBE_UNITS. The answer
 * comes after a short pause, so that the asker can repeat the question at once. While systemd
 * cannot answer, as during a reexec, the answer lacks units or the result is ERROR_IO_PENDING. */
#define READ_UNIT_JOBS 18
uint32_t read_unit_jobs(const struct node_question *q, struct buffer *answer);

/* Returns the work of a control code from their table, or NULL. It is thread-safe. */
node_work control_work(uint32_t code);

/* Asks a node. Returns 0 if call->answered() will be called, or a Win32 code. */
uint32_t node_ask(const struct request *request, const struct node *n,
                  const struct node_question *q, struct replication_call *call);
/* Does the same in the service's own name, which has no quota. */
uint32_t node_ask_as_service(struct service *s, const struct node *n, const struct node_question *q,
                             struct replication_call *call);
/* Serves the question of another node, as pipeline_options.serve. */
void node_serve(void *context, uint64_t number, const void *question, size_t size);

#endif
