/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_AGENT_SYSTEMD_FIXTURE_H
#define TESTS_UNIT_AGENT_SYSTEMD_FIXTURE_H

#include <systemd/sd-bus.h>

#include "fixture.h"

/* A message bus of the test's own, on which the test itself is systemd. The runner's retries take no time. */

#define UNIT "{\"name\": \"u\", \"agent\": \"systemd:web\"}"
#define MANAGER_PATH "/org/freedesktop/systemd1"
#define UNIT_PATH MANAGER_PATH "/unit/web_2eservice"
#define JOB_PATH MANAGER_PATH "/job/7"

struct manager {
    struct agent_fixture *f;
    pid_t daemon;
    sd_bus *bus;
    const char *active_state, *sub_state; /* a NULL active_state cannot be read */
    uint32_t job;                         /* of the unit; 0: none */
    int condition;                        /* negative: it is not met */
    int trigger;                          /* the same for a later, triggering condition */
    const char *job_result;               /* NULL: the job never ends */
    const char *refusal;                  /* an error's name, for every call */
    char last_call[128];
    const char *own_unit; /* the service's unit, or NULL */
    bool is_late;         /* the unit is ordered after every other, through late.target */
    unsigned reloads, jobs;
    bool has_booted; /* the machine has booted with systemd */
    bool runs_dpkg;
    bool subscribed;
    bool was_asked;       /* for the unit's state */
    bool was_asked_by_id; /* at the path of its own name */
};

extern struct manager *manager;

int systemd_setup(void **state);
int systemd_teardown(void **state);
void open_bus(void);
void stop_bus(void);  /* kills the bus */
void leave_bus(void); /* systemd leaves the bus */
void change_unit(const char *active_state, const char *sub_state, uint32_t job);
void end_job(const char *path, const char *result);
/* Returns when the runner's connections have handled all that systemd has sent so far. */
void exchange_messages(void);

#endif
