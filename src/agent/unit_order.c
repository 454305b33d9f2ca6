/* SPDX-License-Identifier: MIT */
#include "agent/unit_order.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-login.h>
#include <unistd.h>

#include "agent/operation.h"
#include "agent/unit_facts.h"
#include "base/json_read.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/text.h"

#define UNITS "/run/systemd/system"
#define DROP_IN "50-clusport.conf"
#define CLAIM "clusport-resource-"

static char *unit_order_path(const char *unit)
{
    return text_format(UNITS "/%s.d/" DROP_IN, unit);
}

/* Returns 1 if it has written the file, 0 if that exists, or -errno. */
static int unit_order_write(const char *unit, const char *service)
{
    _cleanup_free_ char *path = unit_order_path(unit);
    if (!path)
        return -ENOMEM;
    if (access(path, F_OK) == 0)
        return 0;
    char *slash = strrchr(path, '/');
    *slash = '\0';
    if (mkdir(path, 0755) < 0 && errno != EEXIST)
        return -errno;
    *slash = '/';
    FILE *file = fopen(path, "we");
    if (!file)
        return -errno;
    fprintf(file, "# A resource of the cluster\n[Unit]\nBefore=%s\n", service);
    return fclose(file) == 0 ? 1 : -errno;
}

/* Returns 1 if it has removed the file, 0 if there is none, or -errno. */
static int unit_order_remove(const char *unit)
{
    _cleanup_free_ char *path = unit_order_path(unit);
    if (!path)
        return -ENOMEM;
    if (unlink(path) == 0)
        return 1;
    return errno == ENOENT ? 0 : -errno;
}

/* Without this file the drop-in only stays until the next boot. */
static void unit_order_claim(const char *unit, const char *resource_id)
{
    _cleanup_free_ char *path = text_format(UNITS "/%s.d/" CLAIM "%s", unit, resource_id);
    const int fd = path ? open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644) : -1;

    if (fd >= 0)
        close(fd);
}

/* Returns whether it has removed the drop-in in this directory. */
static bool release_unit_drop_in(const char *directory, const struct map *resource_ids)
{
    DIR *d = opendir(directory);
    bool is_released = false, is_claimed = false;

    if (!d)
        return false;
    for (const struct dirent *e; (e = readdir(d));) {
        if (strncmp(e->d_name, CLAIM, strlen(CLAIM)) != 0)
            continue;
        if (map_get(resource_ids, e->d_name + strlen(CLAIM)) &&
            unlinkat(dirfd(d), e->d_name, 0) == 0)
            is_released = true;
        else
            is_claimed = true;
    }
    const bool is_removed = is_released && !is_claimed && unlinkat(dirfd(d), DROP_IN, 0) == 0;
    closedir(d);
    if (is_released)
        rmdir(directory); /* fails while it has other files */
    return is_removed;
}

bool unit_order_release(const struct map *resource_ids)
{
    glob_t found = {0};
    bool has_changed = false;

    if (glob(UNITS "/*.d", GLOB_NOSORT, NULL, &found) == 0)
        for (size_t i = 0; i < found.gl_pathc; i++)
            has_changed |= release_unit_drop_in(found.gl_pathv[i], resource_ids);
    globfree(&found);
    return has_changed;
}

static void warn_of_unordered_unit(const char *unit, const char *problem)
{
    log_warning("unit_not_ordered unit=%s reason=%s consequence=%s", log_quote(unit),
                log_quote(problem),
                log_quote("systemd stops it on its own when the machine shuts down"));
}

static void unit_order_finish(struct unit_order *o, const char *problem)
{
    if (problem)
        warn_of_unordered_unit(o->unit, problem);
    o->done(o);
}

static int on_systemd_reloaded(sd_bus_message *m, void *userdata, sd_bus_error *)
{
    struct unit_order *o = userdata;
    o->call = sd_bus_slot_unref(o->call);
    bool failed = sd_bus_message_is_method_error(m, NULL);
    unit_order_finish(o, failed ? sd_bus_message_get_error(m)->message : NULL);
    return 0;
}

/* Returns whether a file has changed. */
static bool unit_order_update(const struct unit_order *o, const json_t *unit)
{
    const char *name = json_text_field(unit, "name"), *obstacle = NULL;

    if (units_find(o->later.units, json_text_field(unit, "Id")))
        obstacle = "the unit is ordered after the cluster service";
    else if (json_is_true(json_object_get(unit, "RefuseManualStop")))
        obstacle = "the unit has RefuseManualStop=yes";
    const int r = obstacle ? unit_order_remove(name) : unit_order_write(name, o->service);
    if (!obstacle && r >= 0)
        unit_order_claim(name, o->resource_id);
    else
        warn_of_unordered_unit(name, r < 0 ? strerror(-r) : obstacle);
    return r > 0;
}

static void on_later_units_read(struct unit_walk *w, const sd_bus_error *error)
{
    struct unit_order *o = container_of(w, struct unit_order, later);
    bool has_changed = false;

    for (size_t i = 0; !error && i < json_array_size(o->parts.units); i++)
        has_changed |= unit_order_update(o, json_array_get(o->parts.units, i));
    if (!has_changed) {
        unit_order_finish(o, error ? error->message : NULL);
        return;
    }
    const int r = sd_bus_call_method_async(o->bus, &o->call, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER,
                                           "Reload", on_systemd_reloaded, o, NULL);
    if (r < 0)
        unit_order_finish(o, strerror(-r));
}

static void on_parts_to_order_read(struct unit_walk *w, const sd_bus_error *error)
{
    static const char *const properties[] = {"Before", NULL};
    static const struct unit_query query = {.properties = properties, .links = properties};
    struct unit_order *o = container_of(w, struct unit_order, parts);

    if (error) {
        unit_order_finish(o, error->message);
        return;
    }
    int r = unit_walk_begin(&o->later, o->bus, o->service, &query, on_later_units_read);
    /* This target comes after the service as soon as that is enabled, which may happen later. */
    if (r == 0)
        r = unit_walk_add(&o->later, "multi-user.target");
    if (r < 0) {
        unit_walk_fini(&o->later);
        unit_order_finish(o, strerror(-r));
    }
}

int unit_order_begin(struct unit_order *o, sd_bus *bus)
{
    static const char *const properties[] = {"Id", "RefuseManualStop", "ConsistsOf", NULL};
    static const struct unit_query query = {.properties = properties, .links = unit_links_to_parts};

    PRE(!o->service);
    if (geteuid() != 0 || sd_pid_get_unit(0, &o->service) < 0 || !strstr(o->service, ".service"))
        return 0;
    /* systemd forgets an inactive unit, and its orders, unless a client holds a reference. */
    if (sd_bus_call_method_async(bus, NULL, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER, "RefUnit", NULL,
                                 NULL, "s", o->unit) < 0)
        return 0;
    o->bus = sd_bus_ref(bus);
    return unit_walk_begin(&o->parts, bus, o->unit, &query, on_parts_to_order_read) == 0;
}

void unit_order_fini(struct unit_order *o)
{
    if (o->bus)
        sd_bus_call_method_async(o->bus, NULL, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER, "UnrefUnit",
                                 NULL, NULL, "s", o->unit);
    unit_walk_fini(&o->parts);
    unit_walk_fini(&o->later);
    sd_bus_slot_unref(o->call);
    sd_bus_unref(o->bus);
    free(o->service);
}
