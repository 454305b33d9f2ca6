/* SPDX-License-Identifier: MIT */
#include "cli/objects/last_output.h"

#include "base/macro.h"
#include "base/quote.h"
#include "cli/objects/parts.h"
#include "cli/text/text.h"

json_t *read_last_outputs(HCLUSTER cluster, const json_t *resources)
{
    enum { NAME, READ_ONLY, PART_COUNT };
    static const DWORD parts[] = {[NAME] = ClusportPartName, [READ_ONLY] = ClusportPartReadOnly};
    const size_t count = json_array_size(resources);
    json_t *lines = or_exit(json_object());
    if (count == 0)
        return lines;
    json_auto_t *kept = or_exit(json_array());
    _cleanup_free_ const char **entries = or_exit(calloc(count + 1, sizeof(*entries)));
    for (size_t i = 0; i < count; i++) {
        json_push(kept,
                  json_sprintf("resource/%s", json_string_value(json_array_get(resources, i))));
        entries[i] = json_string_value(json_array_get(kept, i));
    }
    const CLUSPORT_SELECTION selection = {.cbSize = sizeof(selection), .ppszObjects = entries};
    _cleanup_parts_ CLUSPORT_OBJECTS *found = read_object_parts(
        cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                                  .pSelection = &selection,
                                  .pdwParts = parts,
                                  .cParts = PART_COUNT});
    for (size_t i = 0; found && i < found->cObjects; i++) {
        const char *const *part = found->ppszParts + i * PART_COUNT;
        const char *line = find_listed_text(part[READ_ONLY], "LastOutput");
        if (line)
            json_put(lines, part[NAME], json_string(line));
    }
    return lines;
}

char *describe_last_output(const char *resource, const char *line)
{
    if (*line)
        return formatted_text("%s printed: %s", resource, line);
    return formatted_text("an administrator sees what %s printed with `clusport status %s`",
                          resource, shell_escaped_name(resource));
}
