/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include "disk.h"

#define DEVICELESS_TYPES                                                                           \
    "none tmpfs ramfs overlay overlayfs nfs nfs4 efs aznfs smbfs smb3 cifs glusterfs ceph "        \
    "rozofs zfs cvfs lustre 9p virtiofs"

/* The names are those of ocf:heartbeat:Filesystem, and existing configurations have them. */
static const struct {
    const char *name, *type, *fallback, *description;
    bool is_required;
} parameters[] = {
    {"device", "string", "", "A path, LABEL=..., UUID=... or a network share", true},
    {"directory", "string", "", "Mount point", true},
    {"fstype", "string", "", "File system type; detected if empty"},
    {"options", "string", "", "Mount options, as in mount(8)"},
    {"statusfile_prefix", "string", ".Filesystem_status/", "Prefix of the file of check level 20"},
    {"run_fsck", "string", "auto", "Whether a start runs fsck: auto, force or no"},
    {"fast_stop", "boolean", "no", "Whether a stop gives up after 6 seconds"},
    {"force_clones", "boolean", "false", "Whether a local file system may run as a clone"},
    {"force_unmount", "string", "true", "Whether a stop terminates the users of the mount"},
    {"ignore_writers", "boolean", "false", "Whether others may have the device open for writing"},
    {"term_signals", "string", "TERM", "Signals for the users of the mount"},
    {"kill_signals", "string", "KILL", "Signals for the users that remain after half the timeout"},
    {"signal_delay", "string", "1", "Ignored: a stop continues when the users have exited"},
};

static const char *variable_or(const char *name, const char *fallback)
{
    const char *value = getenv(name);
    return value && *value ? value : fallback;
}

static int variable_as_number(const char *name)
{
    const long value = strtol(variable_or(name, "0"), NULL, 10);
    return (int)MIN(MAX(value, 0), INT_MAX);
}

static const char *parameter_value(const char *name)
{
    char variable[PATH_MAX];

    for (size_t i = 0; i < ARRAY_SIZE(parameters); i++)
        if (strcmp(parameters[i].name, name) == 0)
            return variable_or(path_format(variable, "OCF_RESKEY_%s", name),
                               parameters[i].fallback);
    abort();
}

static bool is_parameter_true(const char *name)
{
    return is_word_of(parameter_value(name), "true True TRUE yes Yes YES on On ON ja 1");
}

struct disk disk_read_parameters(void)
{
    struct disk d = {
        .instance = variable_or("OCF_RESOURCE_INSTANCE", "default"),
        .notes_directory = variable_or("HA_RSCTMP", "/run/resource-agents"),
        .device = parameter_value("device"),
        .directory = parameter_value("directory"),
        .fstype = parameter_value("fstype"),
        .options = parameter_value("options"),
        .run_fsck = parameter_value("run_fsck"),
        .statusfile_prefix = parameter_value("statusfile_prefix"),
        .term_signals = parameter_value("term_signals"),
        .kill_signals = parameter_value("kill_signals"),
        .clone_number = variable_or("OCF_RESKEY_CRM_meta_clone", ""),
        .check_level = variable_as_number("OCF_CHECK_LEVEL"),
        .timeout_ms = variable_as_number("OCF_RESKEY_CRM_meta_timeout"),
        .is_poll = variable_as_number("OCF_RESKEY_CRM_meta_interval") > 0,
        .is_clone = variable_as_number("OCF_RESKEY_CRM_meta_clone_max") > 0,
        .is_run_by_pacemaker = getenv("OCF_RESKEY_CRM_meta_on_node_uuid"),
        .may_end_processes = is_parameter_true("force_unmount") ||
                             is_word_of(parameter_value("force_unmount"), "safe move"),
        .may_be_cloned = is_parameter_true("force_clones"),
        .ignores_writers = is_parameter_true("ignore_writers"),
        .stops_fast = is_parameter_true("fast_stop"),
    };

    if (d.check_level == 0)
        d.check_level = variable_as_number("OCF_RESKEY_OCF_CHECK_LEVEL");
    if (strcmp(d.fstype, "auto") == 0)
        d.fstype = "";
    mnt_optstr_get_flags(d.options, &d.flags, mnt_get_builtin_optmap(MNT_LINUX_MAP));
    if (d.flags & MS_BIND)
        d.kind = DISK_BIND;
    else if (is_word_of(d.fstype, DEVICELESS_TYPES) || skip_prefix(d.fstype, "fuse."))
        d.kind = DISK_DEVICELESS;
    else
        d.kind = DISK_BLOCK;
    return d;
}

/* Rejects only what no node could start: this one need not see the device. */
int disk_validate(const struct disk *d)
{
    if (!*d->device)
        return because(OCF_ERR_CONFIGURED, "Device is not set");
    if (!*d->directory)
        return because(OCF_ERR_CONFIGURED, "Directory is not set");
    if (d->flags & (MS_REMOUNT | MS_MOVE))
        return because(OCF_ERR_CONFIGURED,
                       "'move' and 'remount' would change another mount; remove them from Options");
    return OCF_SUCCESS;
}

int disk_print_metadata(void)
{
    puts("<?xml version=\"1.0\"?>\n"
         "<resource-agent name=\"physical-disk\" version=\"1.1\">\n"
         "<version>1.0</version>\n"
         "<longdesc lang=\"en\">Mounts a file system on one node at a time. "
         "See clusport-disk(7).</longdesc>\n"
         "<shortdesc lang=\"en\">Manages filesystem mounts</shortdesc>\n"
         "<parameters>");
    for (size_t i = 0; i < ARRAY_SIZE(parameters); i++)
        printf("<parameter name=\"%s\" required=\"%d\">\n"
               "<longdesc lang=\"en\">%s.</longdesc>\n"
               "<shortdesc lang=\"en\">%s</shortdesc>\n"
               "<content type=\"%s\" default=\"%s\"/>\n"
               "</parameter>\n",
               parameters[i].name, parameters[i].is_required, parameters[i].description,
               parameters[i].description, parameters[i].type, parameters[i].fallback);
    puts("</parameters>\n"
         "<actions>\n"
         "<action name=\"start\" timeout=\"60s\"/>\n"
         "<action name=\"stop\" timeout=\"60s\"/>\n"
         "<action name=\"monitor\" depth=\"0\" timeout=\"40s\" interval=\"20s\"/>\n"
         "<action name=\"validate-all\" timeout=\"5s\"/>\n"
         "<action name=\"meta-data\" timeout=\"5s\"/>\n"
         "</actions>\n"
         "</resource-agent>");
    return OCF_SUCCESS;
}
