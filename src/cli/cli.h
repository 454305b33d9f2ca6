/* SPDX-License-Identifier: MIT */
#ifndef CLI_CLI_H
#define CLI_CLI_H

#include <clusapi.h>

/* The command line is a table of subcommands, each in its own file, and uses only the public API.
 * A result is printed as JSON or as a table, from the same values. */

enum cli_exit {
    EXIT_DONE = 0,
    EXIT_ERROR = 1,
    EXIT_USAGE = 2,
    EXIT_FALSE = 3,
    EXIT_TIMED_OUT = 124
};

enum cli_object_type { CLI_GROUP, CLI_RESOURCE, CLI_NODE };

struct request_options {
    const char *reason; /* NULL without --reason */
    bool is_dry_run;
    bool is_safe;
    bool accepts_data_loss;
};

struct cli {
    bool json;
    bool color;
    const char *state;  /* the service's folder, for a status without the service */
    const char *socket; /* the service's socket; NULL for $CLUSPORT_SOCKET or the default */
    const char *host;   /* the service's machine; NULL for this one */
    const char *name;   /* from --cluster or $CLUSPORT_CLUSTER; NULL if the socket decides */
    const char **files; /* from --from; NULL for a live cluster */
    size_t file_count;
    HCLUSTER cluster;
    const struct command *command;
    const struct verb *verb; /* NULL if the command has no verbs */
    struct request_options request;
    bool has_changed; /* the verb has changed something, or would without --dry-run */
};

enum verb_effect {
    EFFECT_NONE,      /* the verb starts, stops and moves nothing */
    EFFECT_ACTS,      /* the verb affects only future starts; it takes --reason */
    EFFECT_PREVIEWED, /* the verb may stop or move something; it also takes --dry-run and --safe */
};

/* A verb is the second word of a command, as in `clusport group create NAME`. */
struct verb {
    const char *name;
    /* The arguments as in the usage line, where "[KEY]" is optional. main.c checks the argument
     * count against this string, unless the string contains options. */
    const char *arguments;
    int (*run)(struct cli *cli, int argc, char **argv); /* argv[0] is the verb */
    enum verb_effect effect;
    bool tells_change;  /* the JSON result reports cli->has_changed as "changed" */
    bool opens_cluster; /* the verb does so itself, after it has checked its arguments */
};

struct command {
    const char *name;
    const char *arguments; /* arguments in the usage line; NULL if the command has verbs */
    const char *summary;   /* description in one line */
    const char *help;      /* rest of the help text, or NULL */
    int (*run)(struct cli *cli, int argc, char **argv); /* argv[0] is the command's name */
    const struct verb *verbs;
    bool reads_files;                 /* it takes --from */
    enum cli_object_type object_type; /* for the verbs that groups and resources share */
};

#endif
