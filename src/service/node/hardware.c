/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "service/service.h"

/* The sources of a node's properties: the firmware's tables, or the device tree that small machines
 * have instead. */
static const struct {
    const char *name;
    const char *paths[2];
} sources[] = {
    {"Manufacturer", {"/sys/class/dmi/id/sys_vendor"}},
    {"Model", {"/sys/class/dmi/id/product_name", "/proc/device-tree/model"}},
    {"SerialNumber", {"/sys/class/dmi/id/product_serial", "/proc/device-tree/serial-number"}},
};

/* Reads the first line of a file. Returns false if there is none. */
static bool read_hardware_line(const char *path, char *line, size_t size)
{
    _cleanup_close_ int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    const ssize_t length = fd < 0 ? -1 : read(fd, line, size - 1);
    line[MAX(length, 0)] = '\0';
    line[strcspn(line, "\n")] = '\0';
    text_make_utf8(line);
    return *line != '\0';
}

void hardware_describe(struct service *s)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    char line[256] = "";
    for (size_t i = 0; i < ARRAY_SIZE(sources); i++) {
        if (!read_hardware_line(sources[i].paths[0], line, sizeof(line)))
            read_hardware_line(sources[i].paths[1], line, sizeof(line));
        property_set_text(&t, sources[i].name, line);
    }
    if (property_list_encode(&t, &list) == 0)
        own_request(s, &(struct model_command){.kind = COMMAND_DESCRIBE_NODE,
                                               .object_id = s->options->node_name,
                                               .data = list.data,
                                               .size = list.size});
}
