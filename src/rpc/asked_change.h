/* SPDX-License-Identifier: MIT */
#ifndef RPC_ASKED_CHANGE_H
#define RPC_ASKED_CHANGE_H

#include <stdint.h>

/* The numbers in the operations Request, PreviewRequest and PreviewChange. */

/* These are the numbers of CLUSPORT_CHANGE_KIND. */
enum change_request_kind {
    OF_PROPERTIES = 1,
    OF_OWNERS,
    OF_DEPEND,
    OF_UNDEPEND,
    OF_DEPENDENCIES,
    OF_GROUP,
    OF_MAINTENANCE_ON,
    OF_MAINTENANCE_OFF,
    OF_CLEAN_UP,
    OF_FAIL,
    OF_PAUSE,
    OF_RESUME,
    OF_EVICT,
    /* PreviewRequest numbers these from 1, as CLUSPORT_REQUEST does. PreviewChange lacks them. */
    OF_ONLINE,
    OF_OFFLINE,
    OF_MOVE,
    OF_RESTART,
    OF_DELETE,
    OF_DRAIN,
    /* ClusportReconfigureEx(): the private properties are the parts of Reconfigure. */
    OF_PARAMETERS = 0x10000,
};

/* These are the flags of ClusportRequest(). */
enum {
    ASKED_DRY_RUN = 0x1,
    ASKED_SAFE = 0x2,
    ASKED_ACCEPT_DATA_LOSS = 0x4,
    ASKED_NO_OTHER_GROUPS = 0x8,
    ASKED_BRIEF_WAIT = 0x10,
    ASKED_ALL_FLAGS = 0x1f,
};

#endif
