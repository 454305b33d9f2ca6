/* SPDX-License-Identifier: MIT */
#include "base/flag_name.h"

#include <stddef.h>

const char *flag_name(uint32_t flag)
{
    static const char *const names[32] = {"NODE_STATE",
                                          "NODE_DELETED",
                                          "NODE_ADDED",
                                          "NODE_PROPERTY",
                                          "REGISTRY_NAME",
                                          "REGISTRY_ATTRIBUTES",
                                          "REGISTRY_VALUE",
                                          "REGISTRY_SUBTREE",
                                          "RESOURCE_STATE",
                                          "RESOURCE_DELETED",
                                          "RESOURCE_ADDED",
                                          "RESOURCE_PROPERTY",
                                          "GROUP_STATE",
                                          "GROUP_DELETED",
                                          "GROUP_ADDED",
                                          "GROUP_PROPERTY",
                                          "RESOURCE_TYPE_DELETED",
                                          "RESOURCE_TYPE_ADDED",
                                          "RESOURCE_TYPE_PROPERTY",
                                          "CLUSTER_RECONNECT",
                                          "NETWORK_STATE",
                                          "NETWORK_DELETED",
                                          "NETWORK_ADDED",
                                          "NETWORK_PROPERTY",
                                          "NETINTERFACE_STATE",
                                          "NETINTERFACE_DELETED",
                                          "NETINTERFACE_ADDED",
                                          "NETINTERFACE_PROPERTY",
                                          "QUORUM_STATE",
                                          "CLUSTER_STATE",
                                          "CLUSTER_PROPERTY",
                                          "HANDLE_CLOSE"};
    return flag != 0 && (flag & (flag - 1)) == 0 ? names[__builtin_ctz(flag)] : NULL;
}
