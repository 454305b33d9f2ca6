/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "driver.h"
#include "pacemaker-adapter/cib/state.h"

/* A CIB is read whole or not at all, whichever allocation fails. The XML parser can do without some
 * of its own, and does not always say what it missed. */

static char *text;
static struct cluster_state *whole, *found;
static int result;

static void body(void)
{
    result = cib_state_read(text, strlen(text), 1700000000, &found);
}

static void after(void)
{
    EXPECT(result == 0 || (result < 0 && faults_hit() > 0), "%s", strerror(-result));
    EXPECT(!found == (result != 0), "what failed has touched the result");
    EXPECT(!found || found->resource_count == whole->resource_count, "resources are missing");
    for (size_t i = 0; found && i < found->resource_count; i++)
        EXPECT(strcmp(found->resources[i].name, whole->resources[i].name) == 0 &&
                   found->resources[i].role == whole->resources[i].role,
               "%s is another", found->resources[i].name);
    cib_state_destroy(found);
    found = NULL;
}

int main(int, char *argv[])
{
    static const struct fault_task task = {"cib", NULL, body, after, 1u << FAULT_MEMORY,
                                           0,     0,    true};
    size_t size = 0;
    faults_begin(argv);
    FILE *f = fopen(CIB_FILE, "re");
    EXPECT(f && getdelim(&text, &size, '\0', f) > 0, "%m");
    fclose(f);
    EXPECT(cib_state_read(text, strlen(text), 1700000000, &whole) == 0, "%m");
    faults_run(faults_own_page(), &task);
    cib_state_destroy(whole);
    free(text);
    return 0;
}
