/* SPDX-License-Identifier: MIT */
#include "shipped.h"

#include "support/service.h"
#include "support/test.h"

static char definition[8192];

const char *shipped(const char *file)
{
    char path[64];
    FILE *f;
    size_t n;

    snprintf(path, sizeof(path), "agents/types/%s.json", file);
    f = fopen(source_path(path), "re");
    assert_non_null(f);
    n = fread(definition, 1, sizeof(definition) - 1, f);
    assert_true(n > 0 && n < sizeof(definition) - 1);
    definition[n] = '\0';
    fclose(f);
    return definition;
}

void set(struct agent_fixture *f, const char *name, const char *value)
{
    assert_int_equal(property_set_text(&f->properties, name, value), 0);
}

void path_in(struct agent_fixture *f, const char *name, char out[256])
{
    snprintf(out, 256, "%s/%s", f->folder, name);
}

void remove_notes(const struct agent_fixture *f)
{
    char command[300];
    snprintf(command, sizeof(command), "cd %s/*.agents/* && rm -rf ./*", f->folder);
    assert_int_equal(system(command), 0);
}
