/* SPDX-License-Identifier: MIT */
#ifndef CLI_CLI_H
#define CLI_CLI_H

#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include <clusapi.h>
#include <clusport.h>
#include <jansson.h>

/* The command line is a table of subcommands, each in its own file, and uses only the public API. Every result is built once
 * as JSON and then printed as JSON or as a table. */

enum cli_exit {
    EXIT_DONE = 0,
    EXIT_ERROR = 1,
    EXIT_USAGE = 2,
    EXIT_FALSE = 3,
    EXIT_TIMED_OUT = 124
};

#define NO_STATE ((DWORD)-1)
#define CORE_GROUP "Cluster Group" /* is created with the cluster, and usually stays empty */

enum cli_object_type { CLI_GROUP, CLI_RESOURCE, CLI_NODE };
struct cli_object; /* see object.h */

struct cli {
    bool json;
    bool color;
    const char *state;  /* the service's folder, for a status without the service */
    const char *socket; /* the service's socket; NULL for $CLUSPORT_SOCKET or the default */
    const char *host;   /* the service's machine; NULL for this one */
    const char *name;   /* from --cluster or $CLUSPORT_CLUSTER; NULL if the socket decides */
    HCLUSTER cluster;
    const struct command *command;
    const struct verb *verb; /* NULL if the command has no verbs */
};

/* A verb is the second word of a command, as in `clusport group create NAME`. */
struct verb {
    const char *name;
    const char *
        arguments; /* main.c checks their number unless they include options; "[KEY]" is optional */
    int (*run)(struct cli *cli, int argc, char **argv); /* argv[0] is the verb */
};

struct command {
    const char *name;
    const char *arguments; /* arguments in the usage line; NULL if the command has verbs */
    const char *summary;   /* description in one line */
    const char *help;      /* rest of the help text, or NULL */
    int (*run)(struct cli *cli, int argc, char **argv); /* argv[0] is the command's name */
    const struct verb *verbs;
    enum cli_object_type
        object_type; /* object type for the verbs that groups and resources share */
};

extern const struct command command_status, command_watch, command_wait, command_group,
    command_resource, command_export, command_node, command_network, command_registry,
    command_ports, command_recover, command_backup, command_type, command_serve, command_top,
    command_cluster, command_version;

/* ---- connection.c ---- */
/* Applies --cluster, --host and --socket. Returns 0 or an exit code. */
int cli_choose_cluster(struct cli *cli);
/* Opens the cluster unless it is open. Returns 0, or EXIT_ERROR after printing the error. */
int cli_open(struct cli *cli);
bool is_reached_by_tcp(HCLUSTER cluster);
/* Returns whether a read has failed only because the open cluster cannot be reached at the moment. */
bool is_outage(const struct cli *cli, DWORD error);
/* Returns whether the open cluster is reached by TCP or ssh. This machine's files and processes then say nothing about it. */
bool cli_is_elsewhere(const struct cli *cli);
/* Returns the answering node as a malloc'ed "node2 (10.0.0.2:12588)", or "node2" if it is one of several hosts. Returns
 * NULL for any other socket. */
char *answering_node(const struct cli *cli);

#define DEFAULT_SOCKET "/run/clusport/clusport.sock"
/* Returns the sockets where the library looks for a service, with ':' between them. */
const char *cli_socket(void);
bool cli_has_several_hosts(const struct cli *cli);
/* Forwards the socket of each host in cli->host by ssh and points CLUSPORT_SOCKET to them (host.c). Returns 0 or an exit code. */
int cli_connect_host(const struct cli *cli);

/* ---- complain.c: messages on standard error ---- */
/* Chooses whether each message is a JSON object: {"error": ..., "command": ..., "code": ..., "hint": ...}. */
void complain_as_json(bool as_json);
/* Each of these prints an error and returns the exit code for it. */
int cli_usage(const struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
int cli_bad_argument(const struct cli *cli, const char *argument);
int cli_fail(const struct cli *cli, DWORD error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Prints the last error. If it says that no object has that name, suggests a similar one. */
int cli_last_error(struct cli *cli, const char *what, const char *name);
/* Prints a message that is not an error. `cli` may be NULL. */
void cli_note(const struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns why this thread's last call failed, as a malloc'ed text for people. */
char *error_text(DWORD error);
/* Prints an error whose text already contains the reason. */
void cli_print_error(const struct cli *cli, DWORD error, const char *text);
/* Returns the CLUSTER_ENUM_* type of the object that does not exist, or 0 if the error means something else. */
DWORD missing_object_type(DWORD error);

/* ---- suggest.c ---- */
/* A suggestion collects the known word that is nearest to a mistyped one. The caller sets `given` first. */
struct suggestion {
    const char *given;
    char best[48]; /* nearest word; "" if none is near */
    size_t slips;
};
void suggestion_consider(struct suggestion *s, const char *known);
/* Returns "; did you mean 'create'?", or "". malloc'ed. */
char *suggestion_text(const struct suggestion *s);

/* ---- options.c ---- */
#define MAX_VALUES 64
struct value_list {
    const char *items[MAX_VALUES];
    int count;
};

/* An option has a name and a place for its value. Exactly one of the four pointers to places is set. */
struct option {
    const char *name; /* name with its dashes */
    bool *is_given;   /* for an option without a value */
    const char **text;
    DWORD *duration_ms;
    struct value_list *list; /* for an option that may be repeated */
    const char *wanted;      /* description of the value for error messages, or NULL */
};

enum {
    ACCEPT_DASH =
        1, /* names may begin with one "-", and those of existing groups and resources with two */
    ACCEPT_PROPERTIES = 2,    /* after the first name "--x=1" may be a property */
    ACCEPT_PROPERTY_NAMES = 4 /* after the first name "--x" may be the name of a property */
};

/* Offers the options that all commands have as candidates for the suggestion. */
void suggest_global_options(struct suggestion *s);

/* ---- times.c ---- */
/* Reads a time such as "18:00", "yesterday 18:00", "2026-12-24 18:00" or "2h ago". */
bool parse_point_in_time(const char *text, time_t now, time_t *ret);
/* Returns the local time of day, after the date if that is not today. The text is malloc'ed. */
char *local_time_text(time_t at);
/* Returns a malloc'ed copy in which each time of the service, such as "2026-12-24 18:00:00 UTC", is a local time. */
char *with_local_times(const char *text);

/* Removes the options and the first "--" from argv, wherever they are; the other arguments stay after argv[0]. No argument
 * after "--" is an option. `options` ends with an entry without a name. Returns 0 or an exit code. */
int cli_take_options(const struct cli *cli, int *argc, char **argv, const struct option *options,
                     unsigned accepted);
/* Works as cli_take_options(), for a command with exactly one name. The error for a missing name calls it `what`. */
int cli_take_name(const struct cli *cli, int *argc, char **argv, const struct option *options,
                  unsigned accepted, const char *what, const char **ret);

/* Refuses all options and arguments. Returns 0 or an exit code. */
int cli_take_no_arguments(const struct cli *cli, int argc, char **argv);

/* ---- quantity.c ---- */
/* Reads a decimal number, also with leading zeros, or a hexadecimal one after "0x". */
bool parse_unsigned(const char *text, uint64_t *ret);
/* Reads "500ms", "30s", "5 min", "0,5h", or seconds. Returns NULL, or a malloc'ed error message. */
char *read_duration(const char *text, DWORD *ret_ms);
/* Reads a value of a common property that is not a plain number: "5m" for a time, "22:00" for an hour of the day. Returns
 * NULL, or a malloc'ed error message. */
char *read_common_time(const char *name, const char *text, uint64_t *ret);
/* Returns a malloc'ed warning if the number, which counts milliseconds, was probably meant in seconds; otherwise NULL. */
char *short_time_warning(const char *name, const char *text);
/* Returns the number with its unit if the property is a time, such as "180000 ms (3 min)". malloc'ed. */
char *common_number_text(const char *name, uint64_t number);

/* ---- text.c: results are malloc'ed, and the program ends when it is out of memory ---- */
char *text_from_wide(const WCHAR *text);
WCHAR *wide_from_text(const char *text); /* NULL stays NULL */
/* Ends the program unless all texts are UTF-8. Commands call it before their first change, so that none ends halfway. */
void require_utf8(int count, char **texts);
char *join_two(const char *a, const char *between, const char *b);
/* Returns a malloc'ed copy of at most `max_size` bytes, which ends with "..." if it lacks something. */
char *shortened_text(const char *text, size_t max_size);
/* Appends `piece` to the malloc'ed *text, after `between` unless *text is empty. */
void append_piece(char **text, const char *between, const char *piece);
char *join_arguments(int count, char **texts); /* with ", " between them */
char *join_texts(const json_t *array, const char *between);
char *formatted_text(const char *format, ...) __attribute__((format(printf, 1, 2)));
char *vformatted_text(const char *format, va_list args) __attribute__((format(printf, 1, 0)));
/* Returns the result of quote_for_terminal(). All names, properties and messages are printed through
 * this function: other users choose them, and a terminal obeys control characters. */
char *escape_controls(const char *text, const char *keep);
void *or_exit(void *p);
json_t *json_wide(const WCHAR *text);                      /* JSON null for NULL */
json_t *digits_of_number(uint64_t number, bool is_signed); /* JSON text with the digits */
const char *json_text_field(const json_t *object,
                            const char *key); /* "" if the object has no such text */

/* ---- output.c ---- */
struct column {
    const char *title;
    const char *key; /* key in the JSON object of a row */
};
/* Prints an array of objects as a table, or as {"version": 1, key: array}, and releases it. Returns an exit code. */
int print_list(struct cli *cli, const char *key, json_t *array, const struct column *columns);
/* Prints an object as `key: value` lines or as JSON, and releases it. Returns an exit code. */
int print_object(struct cli *cli, json_t *object);
/* Prints an object as one line of JSON, flushes it, and releases the object. Returns an exit code. */
int print_line(struct cli *cli, json_t *object);
/* Returns malloc'ed JSON in which control characters are escaped. */
char *json_text(const json_t *j, size_t flags);
int text_width(const char *text); /* columns of a printable text; many Asian letters take two */
int terminal_width(void);         /* INT_MAX if the output is not a terminal */
/* Prints the text from `column` on, and breaks it between words at the terminal's edge. Further lines begin at `indent`.
 * Returns the column after the text. */
int print_wrapped(const char *text, int column, int indent);
int print_padded(const char *text, int width); /* returns the printed width */
/* Reports a completed action, as a text or as {"done": ..., "name": ...}. Returns an exit code. */
int print_done(struct cli *cli, const char *done, const char *name);
/* Works as print_done(), where "NAME DONE" would not be clear to people: they get the name and this text. */
int print_done_as(struct cli *cli, const char *done, const char *name, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
const char *color_of_state(const struct cli *cli, const char *state); /* "" without colour */
#define COLOR_END(cli) ((cli)->color ? "\033[0m" : "")

/* ---- names.c ---- */
const char *resource_state_name(DWORD state);
const char *group_state_name(DWORD state);
const char *node_state_name(DWORD state);
const char *network_state_name(DWORD state);
const char *netinterface_state_name(DWORD state);

/* ---- properties.c ---- */
json_t *properties_to_json(const void *list, DWORD size);
/* Returns an object with the digits of the 64-bit numbers in the list, or NULL if there are none. */
json_t *digits_of_properties(const void *list, DWORD size);
/* Returns the malloc'ed answer to a control code without input. `object` is a handle of the kind that the code is for. On
 * failure it returns NULL and sets *ret_error. */
void *ask_object(void *object, DWORD code, DWORD *ret_size, DWORD *ret_error);
json_t *ask_text(void *object, DWORD code);
/* Returns the text of a property, or "". The service keeps each name in the letter case in which it was set. */
const char *property_text(const json_t *properties, const char *name);
/* Returns the answer to a GET_*_PROPERTIES code as an object, which is empty on failure. */
json_t *ask_properties(void *object, DWORD code);
/* Sets to[key] to the result of ask_properties(), and to[key + "_digits"] to the digits of the 64-bit numbers: in JSON they
 * are signed, and many readers round them. */
void add_properties(json_t *to, const char *key, void *object, DWORD code);
/* Returns the properties of both codes in one object. */
json_t *ask_all_properties(void *object, DWORD common, DWORD read_only);
/* Returns an object whose keys are the names in the answer to a *_FMTS code. A value is false for a binary property, which
 * only programs can set. */
json_t *formats_to_json(const void *list, DWORD size);
json_t *ask_formats(void *object, DWORD code);
/* Returns whether the object has a key that is the NAME of `item`, ignoring case. `item` is NAME or NAME=VALUE. */
bool has_property_of(const json_t *properties, const char *item);
/* A property change applies to a group, a resource or the cluster. */
struct property_change {
    void *handle;
    DWORD formats_code, set_code; /* the object's GET_*_PROPERTY_FMTS and SET_*_PROPERTIES */
    bool are_common;
    char **items; /* NAME=VALUE for properties_set(), NAME for properties_unset() */
    int count;
};
/* Both print `failure` and the reason if the service refuses the change, and suggest names for mistyped ones. They return an exit
 * code. properties_unset() restores the defaults, and removes properties that have none. */
int properties_set(struct cli *cli, const struct property_change *change, const char *failure);
int properties_unset(struct cli *cli, const struct property_change *change, const char *failure);
/* Returns one malloc'ed line of standard input without its end, or NULL. A terminal does not echo the line; Ctrl-C restores
 * the echo. */
char *read_hidden_line(const char *name);

/* Returns the name of a state for a kind of object ("resource", "group", ...), or "Unknown" if it has no such state. */
const char *state_name(const char *object, DWORD state);
/* Returns the name of a CLUSTER_CHANGE flag, such as "RESOURCE_STATE", or NULL. */
const char *flag_name(DWORD flag);

/* ---- property_scope.c ---- */
/* A command can name private and common properties of a resource or the cluster together. */
struct scoped_items {
    char **items; /* NAME=VALUE, or NAME to unset; the private ones come first */
    int count, private_count;
};
/* Reorders the items: those with a name among the keys of `common` come last. */
struct scoped_items sort_by_scope(char **items, int count, const json_t *common);
/* Sets or unsets the items, and changes nothing if one of them is invalid. `object` is CLUS_OBJECT_RESOURCE or
 * CLUS_OBJECT_CLUSTER. Returns an exit code. */
int change_scoped_items(struct cli *cli, void *handle, DWORD object, const struct scoped_items *s,
                        bool unsets, const char *failure);

/* ---- status.c ---- */
/* Returns the object that `status --format json` prints; its objects are of one revision. On failure it returns NULL and
 * sets *ret_error. */
json_t *cluster_status(HCLUSTER cluster, DWORD *ret_error);
/* Returns the last known status from the database in the directory `state`, or NULL after printing the error. */
json_t *stored_cluster_status(const char *state);
/* Appends '?' to each state in a status for people, if the states are only the last known ones. */
void mark_stale_states(json_t *status);

/* ---- status_summary.c ---- */
/* Returns the number of resources in each state as a malloc'ed "2 failed, 23 online". */
char *status_counts(const json_t *status);
/* Prints a line for each object that needs attention. `cluster` is NULL if the service does not answer. */
void print_status_problems(HCLUSTER cluster, const json_t *status);

/* ---- outages.c ---- */
/* A thread with its own port reports on standard error when the service is unreachable, and when it is back. */
struct outage_reports {
    HCLUSTER cluster;
    const char *command;
    HCHANGE port; /* NULL if the thread does not run */
    pthread_t thread;
};
void outage_reports_start(struct outage_reports *o, HCLUSTER cluster, const char *command);
void outage_reports_stop(struct outage_reports *o);
/* Starts a thread with all signals blocked: they are for the main thread. */
bool start_thread(pthread_t *thread, void *(*run)(void *), void *argument);

/* ---- stored.c ---- */
/* Finds the last revision before the time `since`. Returns 0 or an exit code. */
int find_revision_before(struct cli *cli, time_t since, ULONGLONG *ret);
/* Gets the next notification, and waits for it only while the port has not reached the revision `head`: old changes come
 * from the journal, which takes time. */
DWORD next_stored_notification(HCHANGE port, ULONGLONG head, CLUSPORT_NOTIFICATION **ret);

/* ---- known_names.c ---- */
/* This table maps the ids in events to the names of groups, resources and nodes. It does not grow with objects that come and
 * go. */
struct known_names {
    HCLUSTER cluster;
    json_t *by_id;
    json_t *deleted; /* ids that the current transaction has deleted */
    ULONGLONG transaction;
    json_t *absent; /* ids that the cluster no longer had at the revision absent_at, or NULL */
    ULONGLONG absent_at;
    size_t max; /* size at which the table is compared with the cluster */
};
void known_names_read(struct known_names *k, HCLUSTER cluster);
/* Updates the table from an event, before the event is shown. */
void known_names_learn(struct known_names *k, const CLUSPORT_NOTIFICATION *n);
void known_names_fini(struct known_names *k);

/* ---- event.c ---- */
/* Converts an event to JSON. `names` maps ids to names, for the fields "group" and "owner". */
json_t *event_to_json(const CLUSPORT_NOTIFICATION *n, const json_t *names);
/* Returns the event's values as a malloc'ed text, such as "Offline → Online" or "was Offline"; "" if there are none. */
char *event_values(const CLUSPORT_NOTIFICATION *n, const json_t *names);

/* ---- actor.c ---- */
/* These facts about a cluster decide how the origin of its events is worded. */
struct actor_context {
    bool is_elsewhere;      /* this machine's accounts say nothing about the cluster's */
    bool is_single_machine; /* the cluster has nowhere to fail over to */
};
struct actor_context actor_context_of(const struct cli *cli);
/* Adds "user" to the actor of an event in JSON, if a user has asked for the change. */
void event_add_user(json_t *event, const CLUSPORT_NOTIFICATION *n, bool is_elsewhere);
/* Returns the origin of a change as a malloc'ed text, such as "request by alice" or "restart". */
char *actor_text(const CLUSPORT_NOTIFICATION *n, const struct actor_context *c);

/* ---- enums.c ---- */
/* Returns an array with the result of describe() for each object of a CLUSTER_ENUM_* type. describe() returns NULL for an
 * object that was deleted meanwhile. On failure the result is NULL, and the last error says why. */
typedef json_t *(*describe_fn)(struct cli *cli, const char *name);
json_t *cluster_objects(struct cli *cli, DWORD type, describe_fn describe);
json_t *cluster_names(struct cli *cli, DWORD type); /* returns only the names */
/* Prints the objects of a CLUSTER_ENUM_* type, as print_list() does. Returns an exit code. */
int list_objects(struct cli *cli, DWORD type, const char *key, describe_fn describe,
                 const struct column *columns);

/* ---- group.c, resource.c ---- */
json_t *group_provider_groups(HGROUP group); /* names of the groups after which it starts */
json_t *group_provider_sets(HGROUP group);   /* names of the group sets after which it starts */
/* Returns "clone", "group" and so on, malloc'ed, if Pacemaker's own tools have configured the group; otherwise NULL. */
char *pacemaker_kind(HGROUP group);
bool runs_on_several_nodes(HGROUP group); /* true for a clone or bundle */
/* Returns the resource's row in `resource list`. */
json_t *describe_resource(HRESOURCE resource, const char *name);
/* Returns whether changed properties take effect only after a restart. */
bool resource_needs_restart(HRESOURCE resource);
/* Returns the object that `resource show` prints, or NULL after printing the error. */
json_t *resource_details(struct cli *cli, const char *name);

/* ---- look_alike.c ---- */
/* Returns a malloc'ed form of the name that is equal for all names that look the same. */
char *name_appearance(const char *name);
/* Warns if a new name looks like that of another object of a CLUSTER_ENUM_* type. */
void warn_of_look_alike(struct cli *cli, DWORD type, const char *name);
/* Returns an object whose keys are the names that look like another one of that type. */
json_t *names_that_look_alike(struct cli *cli, DWORD type);

/* ---- metrics.c ---- */
/* Starts a thread that counts the cluster's events until the descriptor `end` is readable. Returns whether it runs. */
bool metrics_start(const struct cli *cli, int end);
void metrics_stop(void); /* waits for the thread */
/* Returns all metrics as a malloc'ed text for Prometheus. */
char *metrics_text(bool is_openmetrics);

/* ---- type.c ---- */
/* Returns the type's definition. On failure it returns NULL, and the last error says why. */
json_t *read_type_definition(struct cli *cli, const char *type);
/* Returns the definition's entry for the NAME of `item`, or NULL. `item` is NAME or NAME=VALUE. */
const json_t *find_type_property(const json_t *definition, const char *item);
/* Returns the properties in a type's answer to a control code, as `convert` reads them. The object is empty on failure. */
json_t *ask_type(struct cli *cli, const char *type, DWORD code,
                 json_t *(*convert)(const void *list, DWORD size));
/* Returns an object whose keys are the common properties that cannot be mistaken for private ones of a resource: neither
 * its type nor `own`, which may be NULL, has such a name. It is empty if the type accepts any name. */
json_t *unambiguous_common_names(struct cli *cli, const char *type, const json_t *own);
/* Prints a note for each name of a common property if the type accepts any name, and so takes it for a private one. */
void warn_of_common_names(struct cli *cli, const char *type, char **pairs, int count);
/* Returns a malloc'ed message if the type does not accept these NAME=VALUE pairs or, with is_new, requires more. Returns
 * NULL if it accepts them or if its properties are unknown. */
char *check_type_properties(struct cli *cli, const char *type, char **pairs, int count,
                            bool is_new);

/* ---- registry.c ---- */
json_t *registry_value_to_json(DWORD type, const BYTE *data, DWORD size);
/* Returns the digits of a 64-bit number as text; NULL for other values. */
json_t *registry_value_digits(DWORD type, const BYTE *data, DWORD size);
/* Returns whether the arguments of `registry set` are exactly KEY VALUE DATA [--type TYPE]. The three leave no room for an
 * option, so they may begin with "--". argv[0] is the verb. */
bool registry_set_is_positional(int argc, char **argv);

/* ---- reasons.c ---- */
/* Both print why a resource, or each resource of a group, waits or has failed. They return whether they printed a reason. */
bool print_wait_reasons(struct cli *cli, enum cli_object_type type, const char *name);
bool print_failure_reasons(struct cli *cli, enum cli_object_type type, const char *name);
/* Returns the reasons why a resource or group waits or has failed as one malloc'ed text, "" if there is none. */
char *explain_wait(struct cli *cli, enum cli_object_type type, const char *name);
/* Returns whether the resource depends on one that is down and is not started again soon. */
bool lacks_provider(struct cli *cli, const char *resource);

/* ---- drain.c ---- */
/* Returns the names of the groups that run on the node, or NULL after printing the error. */
json_t *groups_to_drain(struct cli *cli, const char *node);
/* Prints that the node is paused, and the resources that still run there. */
int print_paused_node(struct cli *cli, const char *node);
/* Waits until these groups have left the node and run elsewhere, and reports the progress. Returns EXIT_FALSE if one of them
 * runs nowhere, or the node is resumed before that. */
int wait_for_drain(struct cli *cli, const char *node, json_t *groups, DWORD timeout_ms);

/* ---- disk_users.c ---- */
/* Names the programs on this machine's terminals that end when a disk goes offline. `o` is a resource or a group. */
void warn_of_disk_users(struct cli *cli, const struct cli_object *o);

/* ---- wait.c ---- */
enum goal { GOAL_STATE, GOAL_EXISTS, GOAL_DELETED };

struct target {
    enum cli_object_type type;
    const char *name;
    enum goal goal;
    const char *state;
    bool ends_at_failure;         /* after a request, Failed ends the wait */
    struct sent_request *request; /* NULL for `clusport wait` */
};

/* Waits until the target meets its goal, and prints the result. Returns an exit code. */
int wait_for_condition(struct cli *cli, const struct target *t, DWORD timeout_ms);

/* Waits after a request until the object is in that state, and prints the result. Returns EXIT_FALSE if the object has
 * failed or is gone, or a later request has overtaken this one. */
int wait_for_state(struct cli *cli, const struct cli_object *o, const char *state,
                   DWORD timeout_ms);

/* Works as wait_for_state(), but prints nothing on success. */
int wait_for_state_silently(struct cli *cli, const struct cli_object *o, const char *state,
                            DWORD timeout_ms);
/* Prints what wait_for_state() prints on success. */
int print_reached_state(struct cli *cli, const struct cli_object *o, const char *state);

struct deadline {
    bool none;
    uint64_t at_ms; /* CLOCK_MONOTONIC */
};
struct deadline deadline_after(DWORD ms); /* INFINITE never expires */
DWORD deadline_left(const struct deadline *d);

#endif
