/* SPDX-License-Identifier: MIT */
#ifndef PORT_FILTER_H
#define PORT_FILTER_H

#include "port/port.h"

/* The flags of events that the port itself makes. No change has them. */
#define V1_REGISTRY_SUBTREE 0x00000080u
#define V1_CLUSTER_RECONNECT 0x00080000u
#define V1_CLUSTER_STATE 0x20000000u
#define V1_HANDLE_CLOSE 0x80000000u

#define V2_CLUSTER_RECONNECT 0x1
#define V2_CLUSTER_STATE 0x2
#define V2_CLUSTER_LOST_NOTIFICATIONS 0x200
#define V2_REGISTRY_SUBTREE 0x4

/* A registration of a port. Callers describe one in a struct port_registration. */
struct registration {
    uint64_t kinds[PORT_KIND_WORDS];           /* kinds that the flags ask for */
    uint64_t parameter_kinds[PORT_KIND_WORDS]; /* kinds that it gets as changes of values */
    struct kind_set initial_kinds;             /* kinds that it gets from a snapshot */
    int64_t v2_flags;
    uint32_t v2_type;
    uint32_t v1_flags; /* as registered, including those of synthetic events */
    unsigned currency; /* bits of port_currency */
    uint64_t key, owner, parent;
    char *object_id, *owner_name;
    struct selected *selected; /* NULL without a selection */
    enum port_verdict verdict; /* on the change at hand */
    /* Valid for revisions from <= r < until; `until` may be one of the two below. */
    uint64_t from, until;
    int64_t closed_ns;     /* time of the close, for PORT_UNRESOLVED */
    uint32_t close_serial; /* number of HANDLE_CLOSE among the synthetic events */
    bool subtree;          /* includes the registry keys below */
    bool is_cut;           /* ended by port_cut_closes(), so the loss at `until` is its own */
    uint8_t pending;       /* undelivered synthetic events */
    uint8_t repeated;      /* those of them that correct an outdated one, and come at once */
};

#define PORT_OPEN UINT64_MAX
#define PORT_UNRESOLVED (UINT64_MAX - 1) /* closed at a revision that is still unknown */

#define SYNTHETIC_CLUSTER_STATE 1 /* happened at port.cluster_lost */
#define SYNTHETIC_RECONNECT 2     /* happened at port.reconnected */
#define SYNTHETIC_HANDLE_CLOSE 4  /* happened at registration.until */
#define SYNTHETIC_QUORUM 8        /* happened at port.quorum_changed */
#define SYNTHETIC_ALL 15

/* Returns the flag of HANDLE_CLOSE, or 0 if the type has none. */
int64_t filter_v2_handle_close(uint32_t v2_type);

/* Sets kinds, flags and subtree. Returns 0, -EINVAL or -EBADF as port_add() does. */
int registration_set_events(struct registration *r, const struct port_registration *wanted,
                            enum port_version version);
/* Sets parameter_kinds of the registrations that a program has made with one call. */
void registrations_set_parameter_kinds(struct registration *const *all, size_t count,
                                       enum port_version version);

bool registration_matches(const struct registration *r, enum port_version version,
                          const struct change *c);
/* Returns whether it gets this change as changes of values. `path` is from parameters_path(). */
bool registration_matches_parameters(const struct registration *r, const struct change *c,
                                     const char *path);
/* Returns whether the object of a snapshot's record is one of the registration's. */
bool registration_selects(const struct registration *r, const struct change *c);
bool registration_matches_initial(const struct registration *r, const struct change *c);
bool registration_asks_for(const struct registration *r, enum port_version version,
                           unsigned synthetic);
bool registration_asks_for_lost(const struct registration *r, enum port_version version);

static inline bool filter_has_kind(const uint64_t *kinds, unsigned kind)
{
    return kind < CHANGE_KIND_COUNT && (kinds[kind / 64] >> kind % 64 & 1);
}

bool filter_has_type(const uint64_t *kinds, enum object_type type); /* has a kind of that type */

static inline void filter_add_kind(uint64_t *kinds, unsigned kind)
{
    kinds[kind / 64] |= 1ull << kind % 64;
}

#endif
