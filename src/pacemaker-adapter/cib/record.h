/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_RECORD_H
#define PACEMAKER_ADAPTER_CIB_RECORD_H

#include "pacemaker-adapter/cib/xml.h"

/* Reads the record of an operation, an <lrm_rsc_op>. */

struct cib_activation;
struct cib_resource;

/* These are values of "op-status". */
enum {
    CIB_STATUS_PENDING = -1,
    CIB_STATUS_DONE = 0,
    CIB_STATUS_CANCELLED = 1,
    CIB_STATUS_TIMEOUT = 2,
    CIB_STATUS_NOT_SUPPORTED = 3,
    CIB_STATUS_NOT_INSTALLED = 7,
    CIB_STATUS_NOT_CONNECTED = 8
};

struct cib_key_field {
    const char *text; /* points into the key, and is not terminated */
    int length;
};

/* A transition key is "ACTION:TRANSITION:EXPECTED:CONTROLLER", where EXPECTED is an exit code. Each
 * caller decides what a malformed key means. */
struct cib_transition_key {
    /* The numbers are read from the left until the key is malformed. The others are -1. */
    int transition, expected;
    bool has_numbers;    /* all three were read */
    bool is_well_formed; /* the controller follows them */
    /* These texts are NULL unless the key has four fields, whatever those contain. */
    struct cib_key_field transition_field, expected_field;
    const char *controller;
};

struct cib_transition_key cib_record_parse_key(const char *key); /* accepts NULL */
/* Sets failed_operation, failed_reason, may_quote_program, failed_result and failed_status. The
 * texts belong to the record. The operation is NULL if the record names none. */
void cib_record_read_failure(const xmlNode *record, struct cib_resource *to);
/* The name of the operation belongs to the record. */
struct cib_activation cib_record_read_activation(const xmlNode *record);

#endif
