/* SPDX-License-Identifier: MIT */
#ifndef CLUSPORT_CLUSAPI_H
#define CLUSPORT_CLUSAPI_H

/* The Windows Failover Cluster API. Names, values and behaviour are those of Microsoft's clusapi.h;
 * where a function differs, its comment says "Differs". The sources are the public pages
 * (MicrosoftDocs, "ClusAPI functions") and [MS-CMRP]. Numbers such as 3.1.4.2.1 name sections of
 * [MS-CMRP].
 *
 * These rules hold for every function:
 *   Errors       A function that returns DWORD or LONG returns ERROR_SUCCESS or an error code.
 *                After a failure a handle is NULL, a state is -1 and a BOOL is FALSE, and
 *                GetLastError() says why. Besides the errors that its comment names, each function
 *                may return ERROR_INVALID_HANDLE (the handle is closed, of another kind, or never
 *                was one), ERROR_INVALID_PARAMETER (a NULL that is not allowed, or a string of more
 *                than 65,535 WCHARs), ERROR_ACCESS_DENIED, ERROR_NOT_ENOUGH_MEMORY,
 *                ERROR_NO_UNICODE_TRANSLATION (an invalid string), ERROR_TOO_MANY_OPEN_FILES (no
 *                descriptor is left), RPC_S_SERVER_UNAVAILABLE (the service does not answer),
 *                RPC_S_CALL_FAILED and ERROR_TIMEOUT. After the last two the request may have been
 *                executed, and only its answer is unknown. After any other error nothing has
 *                changed.
 *   Blocking     A function that asks the cluster waits for the answer, and reconnects if the
 *                connection has broken. It waits 60 seconds, or as many as the environment variable
 *                CLUSPORT_CALL_TIMEOUT sets. That time starts again with each fragment of a large
 *                request or answer. Opening an enumeration asks the cluster; counting, stepping and
 *                closing do not.
 *   Threads      Any thread may call any function at any time, also with the same handle. If a
 *                thread closes a handle that another one is using, that call ends cleanly.
 *                pthread_cancel() takes effect when a thread begins a call, not within it: to end a
 *                wait in GetClusterNotify, close the port. Sleep can be cancelled.
 *   fork()       The child has no handles: its parent's give ERROR_INVALID_HANDLE. It opens the
 *                cluster again, and so does a program after daemon(). The child keeps none of the
 *                parent's connections: fork() closes their descriptors in it, and those of
 *                ClusportGetFd too.
 *   setuid()     Open handles keep working, with the rights of the user who opened the cluster.
 *                The service gives the new user no further connection for them, so threads take
 *                turns on those that exist. A call that times out uses one up; if none is left,
 *                calls give ERROR_ACCESS_DENIED. After a restart of the service the new user's
 *                rights apply. It is better to open the cluster after the change of user.
 *   Signals      No function may be called in a signal handler: closing a port there hangs. Use
 *                SetConsoleCtrlHandler of windows.h, whose handlers run in a thread. A signal does
 *                not end a wait.
 *   closefrom()  A program may close all descriptors: its handles and ports continue to work. It
 *                must then call ClusportGetFd or GetNotifyEventHandle again. It is safer to close
 *                them before the first port exists. A port's thread checks each descriptor and then
 *                uses it. If the program closes and reuses the number between these two steps, the
 *                thread uses the program's file.
 *   Handles      The caller owns and closes them. CloseCluster closes the handles of objects and
 *                keys that were opened through it; closing one of these again gives
 *                ERROR_INVALID_HANDLE. A handle follows its object through renames. When the object
 *                is deleted, its handle gives ERROR_*_NOT_AVAILABLE or _NOT_FOUND, and must still
 *                be closed. CloseHandle closes any handle. Two handles in one call must belong to
 *                the same cluster and the same user, or the result is ERROR_INVALID_HANDLE. Cluster
 *                handles share their connections.
 *   Names        An object is named by its name or its id, ignoring case. The caller owns the
 *                strings that it passes.
 *   Strings      "text+cch" means a buffer of WCHARs and a pointer to its size. The size is the
 *                buffer's capacity with the NUL before the call, and the string's length without
 *                the NUL after it. With a NULL buffer the function sets the length and succeeds.
 *                With a buffer that is too small it returns ERROR_MORE_DATA, the length without the
 *                NUL, and the part that fits. Both may be NULL; a buffer without its size is
 *                ERROR_INVALID_PARAMETER.
 *   Outputs      They change only as the comments say; after other errors they are unchanged.
 *   Not built    A function whose comment says so returns ERROR_CALL_NOT_IMPLEMENTED, and does
 *                nothing.
 *   997          ERROR_IO_PENDING means that the request is accepted and in progress. A
 *                notification port reports its end. */

#include "clusapi_batch.h"
#include "clusapi_control.h"
#include "clusapi_enum.h"
#include "clusapi_groupset.h"
#include "clusapi_names.h"
#include "clusapi_notify.h"
#include "clusapi_property.h"
#include "clusapi_setup.h"
#include "clusapi_types.h"

CLUSAPI_BEGIN

/* ==== cluster ==== */

/* Reports whether a node's cluster service is installed, configured and running. It needs no
 * cluster handle.
 *   lpszNodeName     NULL for this machine; then the function succeeds even if no service runs
 *   pdwClusterState  out: NODE_CLUSTER_STATE
 * For another node it asks the local service, and then that node itself, as OpenCluster does.
 * RPC_S_SERVER_UNAVAILABLE if neither knows the node or answers. */
CLUSAPI_FUNCTION DWORD WINAPI GetNodeClusterState(LPCWSTR lpszNodeName, LPDWORD pdwClusterState);

/* Opens a cluster, on this machine or on another one.
 *
 * The service of this machine has these names: NULL, "", ".", "localhost", the machine's short or
 * full name, each of its addresses, and the names of its node and cluster. Its socket is the one in
 * CLUSPORT_SOCKET if that is set; of several, separated by colons, the first that answers is used.
 * If CLUSPORT_CLUSTER is set, NULL and "" stand for its value.
 *
 * Any other name is that of a cluster or node on another machine, and may end with ":PORT". The
 * library finds it in /etc/clusport/clusters or in DNS, logs in with the thread's Kerberos ticket,
 * and continues on another node when one fails. docs/REMOTE.md describes that.
 *
 * Returns NULL on failure, and ClusportGetReason() of clusport.h says why.
 * RPC_S_SERVER_UNAVAILABLE: the name is unknown, or the service or a KDC does not answer.
 * ERROR_CLUSTER_OLD_VERSION: the service is too old for this library, or the reverse.
 * ERROR_ACCESS_DENIED: this user may not use the cluster or has no ticket for it; or the local
 * service runs as neither root nor the program's user, and is not trusted (a rootless container
 * needs CLUSPORT_SOCKET: see clusapi(7)). Differs: a local handle also survives a restart of the
 * service. 3.1.4.2.1. */
CLUSAPI_FUNCTION HCLUSTER WINAPI OpenCluster(LPCWSTR lpszClusterName);

/* Closes a cluster handle, and always returns TRUE. Ports that have registered it for HANDLE_CLOSE
 * get that event. Earlier changes that a slow link has not brought within three seconds are
 * reported as lost. */
CLUSAPI_FUNCTION BOOL WINAPI CloseCluster(HCLUSTER hCluster);

/* Renames the cluster. Success is always ERROR_RESOURCE_PROPERTIES_STORED: the name resource gets
 * the name when it next comes online. ERROR_INVALID_NAME, ERROR_FILENAME_EXCED_RANGE. 3.1.4.2.3. */
CLUSAPI_FUNCTION DWORD WINAPI SetClusterName(HCLUSTER hCluster, LPCWSTR lpszNewClusterName);

/* Returns the cluster's name (text+cch) and version.
 *   lpClusterInfo  in: dwVersionInfoSize, the size of CLUSTERVERSIONINFO or of its older form
 *                  CLUSTERVERSIONINFO_NT4; out: the other members. May be NULL
 * ERROR_MORE_DATA (the version is set anyway), ERROR_INVALID_PARAMETER (any other size). */
CLUSAPI_FUNCTION DWORD WINAPI GetClusterInformation(HCLUSTER hCluster, LPWSTR lpszClusterName,
                                                    LPDWORD lpcchClusterName,
                                                    LPCLUSTERVERSIONINFO lpClusterInfo);

/* Returns the quorum resource's name, or "" if there is none, and its device, which is always ""
 * (each text+cch).
 *   lpdwMaxQuorumLogSize  out: the kind of quorum (CLUS_*_QUORUM), always 0. May be NULL
 * ERROR_MORE_DATA: both lengths are set. 3.1.4.2.6. */
CLUSAPI_FUNCTION DWORD WINAPI GetClusterQuorumResource(HCLUSTER hCluster, LPWSTR lpszResourceName,
                                                       LPDWORD lpcchResourceName,
                                                       LPWSTR lpszDeviceName,
                                                       LPDWORD lpcchDeviceName,
                                                       LPDWORD lpdwMaxQuorumLogSize);

/* Makes a resource the quorum resource. Differs: the resource only gets this designation, and need
 * not be online. A Pacemaker cluster returns ERROR_CALL_NOT_IMPLEMENTED, because the votes of
 * Corosync decide.
 *   lpszDeviceName, dwMaxQuoLogSize  have no effect
 * ERROR_NOT_QUORUM_CAPABLE (its type lacks CLUS_CHAR_QUORUM), ERROR_DEPENDENCY_NOT_ALLOWED (it
 * depends on another resource), ERROR_RESOURCE_NOT_FOUND (it was deleted). 3.1.4.2.7. */
CLUSAPI_FUNCTION DWORD WINAPI SetClusterQuorumResource(HRESOURCE hResource, LPCWSTR lpszDeviceName,
                                                       DWORD dwMaxQuoLogSize);

/* Sends a control code (CLUSCTL_CLUSTER_*) to the cluster. This comment applies to all *Control
 * functions.
 *   hHostNode                    the node that executes it, a handle of the same cluster; NULL for
 *                                the object's owner, or the node that is asked. With one node it
 *                                makes no difference
 *   dwControlCode                a code for the function's own kind of object
 *   lpInBuffer, nInBufferSize    in: the input and its size in bytes, with a string's NUL; NULL and
 *                                0 for none. More than 16 MiB (as UTF-16) is
 *                                ERROR_INVALID_PARAMETER
 *   lpOutBuffer, nOutBufferSize  out: the output, and the capacity in bytes; NULL and 0 ask for the
 *                                size
 *   lpBytesReturned              out: the output's size in bytes, with a string's NUL. After
 *                                ERROR_MORE_DATA it is the needed size, and after other errors 0.
 *                                May be NULL
 * ERROR_INVALID_FUNCTION: the code is unknown, or for another kind of object. ERROR_MORE_DATA:
 * lpOutBuffer is too small, and unchanged.
 *
 * A code that sets properties changes all or none. It may return ERROR_INVALID_DATA or
 * ERROR_INVALID_PARAMETER (treat them alike), ERROR_RESOURCE_PROPERTY_UNCHANGEABLE (a property is
 * read-only), ERROR_INSUFFICIENT_BUFFER (the list runs past the buffer), RPC_X_BAD_STUB_DATA (there
 * is no input), ERROR_RESOURCE_PROPERTIES_STORED (a success: the resource runs on a single machine,
 * and gets the values when it next comes online), or ERROR_NOT_ENOUGH_QUOTA (the object's common or
 * private properties would be more than 4096, or take more than 1 MiB in the service's list). A
 * running resource cannot lose a property that its agent needs: ERROR_INVALID_PARAMETER. 3.1.4.3.
 *
 * Differs: Pacemaker applies a change at once, so these codes can interrupt an application.
 * ClusportPreviewChange() says what they would do.
 *   CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES
 *       A new, changed or removed parameter of the agent restarts a running resource and all that
 *       depends on it, unless the agent can reload it. "Pacemaker.*" can stop or move it.
 *   CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES
 *       RestartThreshold, RestartPeriod and RestartAction can move or stop the group of a resource
 *       that has failed before.
 *   CLUSCTL_GROUP_SET_COMMON_PROPERTIES
 *       Failback, failover limits, Priority and AntiAffinityClassNames can move or stop groups.
 *   CLUSCTL_RESOURCE_SET_MAINTENANCE_MODE
 *       The end of the mode applies all changes that were made during it. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterControl(HCLUSTER hCluster, HNODE hHostNode,
                                             DWORD dwControlCode, LPVOID lpInBuffer,
                                             DWORD nInBufferSize, LPVOID lpOutBuffer,
                                             DWORD nOutBufferSize, LPDWORD lpBytesReturned);

/* Writes all that the cluster stores, with its history, to the file "clusport.db" in a directory of
 * the program's node. The backup is a consistent snapshot, and replaces an earlier one only when it
 * is complete. It contains the cluster's passwords.
 *   lpszPathName  absolute path of a directory to which only root, or the service's user, can write
 * ERROR_BAD_PATHNAME (the path is relative), ERROR_FILE_NOT_FOUND, ERROR_DIRECTORY (it is a file),
 * ERROR_ACCESS_DENIED (other users can write there), ERROR_DISK_FULL. After ERROR_TIMEOUT the
 * backup continues. Differs: since 2008 Windows refuses this function and the next one, and backs
 * up by VSS. */
CLUSAPI_FUNCTION DWORD WINAPI BackupClusterDatabase(HCLUSTER hCluster, LPCWSTR lpszPathName);

/* Replaces what the cluster of this machine stores with a backup. When the function returns, the
 * backup is verified. The service of this node then takes all its resources offline and restarts,
 * and brings online what was online in the backup. That begins a new history: open handles and
 * ports continue with it after a few seconds, and ports report a loss. The old journal stays in the
 * state directory, as "set-aside-TIME.db".
 *   lpszPathName           the directory of a backup
 *   bForce                 on a Pacemaker cluster, restores even while the services of other nodes
 *                          run. Their journals are not used until "clusport recover --join" runs
 *                          there. Pacemaker's own configuration and the applications are not
 *                          affected
 *   lpszQuorumDriveLetter  has no effect
 * ERROR_BAD_PATHNAME and the other errors of BackupClusterDatabase; ERROR_CLUSTER_NODE_UP (bForce
 * is needed), ERROR_INVALID_DATA (the backup is missing or damaged), ERROR_SHARING_VIOLATION
 * (another one is being restored). */
CLUSAPI_FUNCTION DWORD WINAPI RestoreClusterDatabase(LPCWSTR lpszPathName, BOOL bForce,
                                                     LPCWSTR lpszQuorumDriveLetter);

/* ==== enumeration ====
 *
 * Open takes a snapshot of the objects, and Enum returns its entries by index. This comment applies
 * to the enumerations of all kinds of objects.
 *   dwType    for Open: CLUSTER_ENUM_* flags, or those of the object's own enum
 *   dwIndex   zero-based; any order is allowed
 *   lpdwType  out: the one flag to which the entry belongs
 *   lpszName  text+cch: the entry's name, also for a node
 * Open returns NULL on failure. ClusterOpenEnum refuses unknown flags with ERROR_INVALID_PARAMETER,
 * and the others ignore them. Without flags there are no entries. Enum returns ERROR_NO_MORE_ITEMS
 * past the end, or ERROR_MORE_DATA (lpdwType is set). GetEnumCount returns the number of entries,
 * or 0 for an invalid handle, and then GetLastError() says why. CloseEnum returns ERROR_SUCCESS or
 * ERROR_INVALID_HANDLE. An open enumeration outlives the cluster's handle. 3.1.4.2.8. */

CLUSAPI_FUNCTION HCLUSENUM WINAPI ClusterOpenEnum(HCLUSTER hCluster, DWORD dwType);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGetEnumCount(HCLUSENUM hEnum);
CLUSAPI_FUNCTION DWORD WINAPI ClusterEnum(HCLUSENUM hEnum, DWORD dwIndex, LPDWORD lpdwType,
                                          LPWSTR lpszName, LPDWORD lpcchName);
CLUSAPI_FUNCTION DWORD WINAPI ClusterCloseEnum(HCLUSENUM hEnum);

/* ==== node ==== */

/* Opens a node. Returns NULL on failure: ERROR_CLUSTER_NODE_NOT_FOUND. Differs: a NULL name opens
 * the program's own node, or from another machine the node that answers. 3.1.4.2.67. */
CLUSAPI_FUNCTION HNODE WINAPI OpenClusterNode(HCLUSTER hCluster, LPCWSTR lpszNodeName);
/* Closes the handle, and leaves the object as it is. Returns TRUE, or FALSE with
 * ERROR_INVALID_HANDLE. A port that has registered the handle for HANDLE_CLOSE gets that event. The
 * CloseCluster* functions of all objects work in this way. */
CLUSAPI_FUNCTION BOOL WINAPI CloseClusterNode(HNODE hNode);
/* Returns the node's state, or ClusterNodeStateUnknown on failure, and then GetLastError() says
 * why. All Get*State functions may fail with ERROR_CLUSTER_NODE_NOT_READY: the program's node has
 * no quorum, and knows only the last state. */
CLUSAPI_FUNCTION CLUSTER_NODE_STATE WINAPI GetClusterNodeState(HNODE hNode);
/* Returns the node's id, a decimal number (text+cch). If hNode is NULL, it asks the local service
 * for the node of this machine. ERROR_MORE_DATA. */
CLUSAPI_FUNCTION DWORD WINAPI GetClusterNodeId(HNODE hNode, LPWSTR lpszNodeId, LPDWORD lpcchName);
#define GetCurrentClusterNodeId(_lpszNodeId_, _lpcchName_)                                         \
    GetClusterNodeId(NULL, (_lpszNodeId_), (_lpcchName_))
/* Returns a new handle to the object's cluster, which the caller closes with CloseCluster. So do
 * all GetClusterFrom* functions. */
CLUSAPI_FUNCTION HCLUSTER WINAPI GetClusterFromNode(HNODE hNode);
/* These pause and resume a node. A paused node keeps its groups and accepts no new ones. Pausing
 * twice succeeds. ERROR_CLUSTER_NODE_NOT_PAUSED (there is nothing to resume),
 * ERROR_CLUSTER_NODE_DOWN. 3.1.4.2.70, .71.
 * On Pacemaker a colocation can move a resource off a paused node, and groups that prefer a
 * resumed node can move back to it. */
CLUSAPI_FUNCTION DWORD WINAPI PauseClusterNode(HNODE hNode);
CLUSAPI_FUNCTION DWORD WINAPI ResumeClusterNode(HNODE hNode);
/* Opens a node by its number, like OpenClusterNode. Returns NULL on failure:
 * ERROR_CLUSTER_NODE_NOT_FOUND. */
CLUSAPI_FUNCTION HNODE WINAPI OpenClusterNodeById(HCLUSTER hCluster, DWORD nodeId);
/* Pauses a node and, with bDrainNode, moves its groups away. Returns ERROR_IO_PENDING while a
 * resource still runs there, including an instance of a clone. The node's property NodeDrainStatus
 * is "completed" when none does, and "failed" while one cannot leave because it has failed or the
 * node is down; each change raises NODE_PROPERTY. After a completed drain the groups may still be
 * starting elsewhere.
 *   dwPauseFlags      CLUSAPI_NODE_*, which have no effect: groups that cannot move stay, and stay
 *                     online
 *   hNodeDrainTarget  the destination of the groups; NULL lets the cluster choose
 * ERROR_INVALID_PARAMETER (a target without bDrainNode, or the node itself), ERROR_SHARING_PAUSED
 * or ERROR_HOST_NODE_NOT_AVAILABLE (the target), and the errors of PauseClusterNode. Differs: a
 * drained Pacemaker node is in standby, so resources that can run nowhere else stop. With one node
 * no group can leave. */
CLUSAPI_FUNCTION DWORD WINAPI PauseClusterNodeEx(HNODE hNode, BOOL bDrainNode, DWORD dwPauseFlags,
                                                 HNODE hNodeDrainTarget);
/* Resumes a node, and specifies which groups fail back.
 *   dwResumeFlagsReserved  has no effect
 * ERROR_INVALID_PARAMETER (an unknown type), and the errors of ResumeClusterNode. Differs: the type
 * has no effect. With one node no group has left, and on a Pacemaker cluster the groups'
 * preferences decide. */
CLUSAPI_FUNCTION DWORD WINAPI
ResumeClusterNodeEx(HNODE hNode, CLUSTER_NODE_RESUME_FAILBACK_TYPE eResumeFailbackType,
                    DWORD dwResumeFlagsReserved);
/* Removes a node from the cluster permanently. Its clusportd must be stopped first; the node may be
 * up. Its resources stop and move to other nodes. pcs does the work, and must be set up on all
 * nodes. It also stops Corosync and Pacemaker there, and removes their configuration.
 * ERROR_CANT_EVICT_ACTIVE_NODE (its clusportd runs, or it is the only node),
 * ERROR_CLUSTER_NODE_DOWN (another node is down, and would not learn of it),
 * ERROR_SHARING_VIOLATION (a node is being evicted), ERROR_NOT_SUPPORTED (a remote node of
 * Pacemaker), ERROR_GEN_FAILURE (pcs failed). ClusportGetReason() says what to do. After
 * ERROR_TIMEOUT the eviction continues. 3.1.4.2.72. */
CLUSAPI_FUNCTION DWORD WINAPI EvictClusterNode(HNODE hNode);
/* Works like EvictClusterNode, and reports whether the node was cleaned up.
 *   dwTimeOut         has no effect, because the clean-up comes before the node leaves
 *   phrCleanupStatus  out, may be NULL: S_OK, or a failure after
 *                     ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP
 * ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP: the node has left but still has its configuration, for
 * example because it is down. */
CLUSAPI_FUNCTION DWORD WINAPI EvictClusterNodeEx(HNODE hNode, DWORD dwTimeOut,
                                                 HRESULT *phrCleanupStatus);
/* Sends a code CLUSCTL_NODE_*; see ClusterControl. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterNodeControl(HNODE hNode, HNODE hHostNode, DWORD dwControlCode,
                                                 LPVOID lpInBuffer, DWORD nInBufferSize,
                                                 LPVOID lpOutBuffer, DWORD nOutBufferSize,
                                                 LPDWORD lpBytesReturned);
/* These enumerate the node's interfaces and the groups that it owns: CLUSTER_NODE_ENUM_*. */
CLUSAPI_FUNCTION HNODEENUM WINAPI ClusterNodeOpenEnum(HNODE hNode, DWORD dwType);
CLUSAPI_FUNCTION DWORD WINAPI ClusterNodeGetEnumCount(HNODEENUM hNodeEnum);
CLUSAPI_FUNCTION DWORD WINAPI ClusterNodeEnum(HNODEENUM hNodeEnum, DWORD dwIndex, LPDWORD lpdwType,
                                              LPWSTR lpszName, LPDWORD lpcchName);
CLUSAPI_FUNCTION DWORD WINAPI ClusterNodeCloseEnum(HNODEENUM hNodeEnum);

/* ==== group ==== */

/* Creates an empty, offline group on the node that is asked. Returns NULL on failure:
 * ERROR_OBJECT_ALREADY_EXISTS (the name is taken, or is another group's id), ERROR_INVALID_NAME (it
 * is empty, or has control characters), ERROR_FILENAME_EXCED_RANGE (it has more than 256 UTF-16
 * code units), ERROR_NOT_ENOUGH_QUOTA (the cluster has 16,384 objects: nodes, groups, resources,
 * their types, networks and interfaces). These rules hold for the names of all objects. 3.1.4.2.43.
 * On Pacemaker its first start can be on another node, unless the program names a node before
 * that, or moves a running resource into the group. */
CLUSAPI_FUNCTION HGROUP WINAPI CreateClusterGroup(HCLUSTER hCluster, LPCWSTR lpszGroupName);
/* Opens a group. Returns NULL on failure: ERROR_GROUP_NOT_FOUND. */
CLUSAPI_FUNCTION HGROUP WINAPI OpenClusterGroup(HCLUSTER hCluster, LPCWSTR lpszGroupName);
CLUSAPI_FUNCTION BOOL WINAPI CloseClusterGroup(HGROUP hGroup);
CLUSAPI_FUNCTION HCLUSTER WINAPI GetClusterFromGroup(HGROUP hGroup);
/* Returns the group's state, and the name of its owner (text+cch; both may be NULL). On failure the
 * state is ClusterGroupStateUnknown, and GetLastError() says why, for example ERROR_MORE_DATA. An
 * empty group is offline. Other groups follow 3.1.4.2.46: they are failed, pending, or in the state
 * of the resources without dependents. Differs: Microsoft's page calls a group partly online as
 * soon as any resource is online. */
CLUSAPI_FUNCTION CLUSTER_GROUP_STATE WINAPI GetClusterGroupState(HGROUP hGroup, LPWSTR lpszNodeName,
                                                                 LPDWORD lpcchNodeName);
/* Renames a group. The rules of CreateClusterGroup hold, but a name that is taken gives
 * ERROR_ALREADY_EXISTS. The group's own name is allowed, also with different case. 3.1.4.2.47. */
CLUSAPI_FUNCTION DWORD WINAPI SetClusterGroupName(HGROUP hGroup, LPCWSTR lpszGroupName);
/* Brings all resources of a group online, on hDestinationNode or, if that is NULL, on its current
 * node. ERROR_IO_PENDING, ERROR_INVALID_STATE (a resource is pending),
 * ERROR_HOST_NODE_NOT_AVAILABLE (its node is down, or it cannot move to the destination),
 * ERROR_SHARING_PAUSED (the node is paused). 3.1.4.2.50.
 * Differs: ERROR_DEPENDENCY_NOT_FOUND if a resource could write beneath its disk: clusport-disk(7).
 * On Pacemaker this can stop or move groups that must not share its node, or whose capacity it
 * needs. A resource that lacks a required property starts only when it gets that, and
 * ClusportGetReason() names it. If nothing else is left to start, that is ERROR_INVALID_STATE. */
CLUSAPI_FUNCTION DWORD WINAPI OnlineClusterGroup(HGROUP hGroup, HNODE hDestinationNode);
/* Takes a group offline, moves it, and brings online the resources that were online before. With a
 * NULL node the cluster chooses one. A move to the current node succeeds and does nothing.
 * ERROR_INVALID_STATE (the group is pending), ERROR_HOST_NODE_NOT_AVAILABLE (no node can take it;
 * with one node that is always the result for NULL). 3.1.4.2.52, .53.
 * The call waits until the group has arrived. Just before its time limit (see Blocking above) it
 * returns ERROR_IO_PENDING if the cluster has accepted the move, which then continues and can still
 * fail. Wait for CLUSTER_CHANGE_GROUP_STATE, and check the node too: the group stays Online on the
 * old one until a busy Pacemaker begins. A move that is not accepted by then gives ERROR_TIMEOUT.
 * On Pacemaker this can also stop, restart or move what constraints tie to the group. */
CLUSAPI_FUNCTION DWORD WINAPI MoveClusterGroup(HGROUP hGroup, HNODE hDestinationNode);
/* Takes all resources of a group offline, dependents first, and failed and pending ones too.
 * ERROR_IO_PENDING. 3.1.4.2.51.
 * On Pacemaker this also stops what is colocated with the group or ordered after it. */
CLUSAPI_FUNCTION DWORD WINAPI OfflineClusterGroup(HGROUP hGroup);
/* Deletes a group. The caller must still close the handle. ERROR_DIR_NOT_EMPTY (it has resources),
 * ERROR_CORE_RESOURCE (it is "Cluster Group"). 3.1.4.2.44.
 * On Pacemaker its constraints are deleted too, so what they tied to it can start or move. */
CLUSAPI_FUNCTION DWORD WINAPI DeleteClusterGroup(HGROUP hGroup);
/* Works like CreateClusterGroup, and gives the group a type (CLUSGROUP_TYPE), which its property
 * GroupType shows. pGroupInfo may be NULL. ERROR_INVALID_PARAMETER (another dwVersion). */
CLUSAPI_FUNCTION HGROUP WINAPI CreateClusterGroupEx(HCLUSTER hCluster, LPCWSTR lpszGroupName,
                                                    PCLUSTER_CREATE_GROUP_INFO pGroupInfo);
/* These work like the functions without Ex, with CLUSAPI_GROUP_* flags and a property list for the
 * resources. *_IGNORE_RESOURCE_STATUS works like CLUSPORT_GROUP_ACCEPT_DATA_LOSS for one call, but
 * never permits a mount that is known to be the second one. Differs: the rest has no effect,
 * because no resource locks itself, no move waits in a queue, and no agent takes instructions. */
CLUSAPI_FUNCTION DWORD WINAPI OnlineClusterGroupEx(HGROUP hGroup, HNODE hDestinationNode,
                                                   DWORD dwOnlineFlags, PBYTE lpInBuffer,
                                                   DWORD cbInBufferSize);
CLUSAPI_FUNCTION DWORD WINAPI OfflineClusterGroupEx(HGROUP hGroup, DWORD dwOfflineFlags,
                                                    PBYTE lpInBuffer, DWORD cbInBufferSize);
CLUSAPI_FUNCTION DWORD WINAPI MoveClusterGroupEx(HGROUP hGroup, HNODE hDestinationNode,
                                                 DWORD dwMoveFlags, PBYTE lpInBuffer,
                                                 DWORD cbInBufferSize);
/* Cancels a move that is in progress. Resources that were online come online on the node that has
 * the group by then.
 *   dwCancelFlags_RESERVED  must be 0, or the result is ERROR_INVALID_PARAMETER
 * ERROR_INVALID_STATE: the group is not moving, as always with one node. */
CLUSAPI_FUNCTION DWORD WINAPI CancelClusterGroupOperation(HGROUP hGroup,
                                                          DWORD dwCancelFlags_RESERVED);
/* Takes a group offline, deletes it with its resources, and returns when it is gone.
 * ERROR_CORE_RESOURCE (it is "Cluster Group"), ERROR_QUORUM_RESOURCE (it contains that resource).
 * After ERROR_RESOURCE_FAILED (a resource could not be stopped) and ERROR_RESOURCE_ONLINE (another
 * program brought one online meanwhile) the group stays, with its remaining resources. After
 * ERROR_TIMEOUT the work continues. 3.1.4.2.44.
 * On Pacemaker it affects other groups as OfflineClusterGroup and DeleteClusterGroup do. */
CLUSAPI_FUNCTION DWORD WINAPI DestroyClusterGroup(HGROUP hGroup);
/* Sends a code CLUSCTL_GROUP_*; see ClusterControl.
 * On Pacemaker a code that sets properties can move or stop groups. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupControl(HGROUP hGroup, HNODE hHostNode,
                                                  DWORD dwControlCode, LPVOID lpInBuffer,
                                                  DWORD nInBufferSize, LPVOID lpOutBuffer,
                                                  DWORD nOutBufferSize, LPDWORD lpBytesReturned);
/* Sets the preferred owners of a group, the most preferred node first. Other nodes follow in any
 * order. A group goes to the first node that can host it. An empty list ends its preference.
 * ERROR_INVALID_HANDLE (the group's, or one in the list), ERROR_INVALID_PARAMETER (a count without
 * a list), ERROR_ASSERTION_FAILURE (a node is no longer in the cluster). 3.1.4.2.55.
 * Differs: on Pacemaker a running group moves to a better owner at once, unless its stickiness
 * holds it. A group made with pcs may have none, whatever its AutoFailbackType shows. */
CLUSAPI_FUNCTION DWORD WINAPI SetClusterGroupNodeList(HGROUP hGroup, DWORD NodeCount,
                                                      HNODE NodeList[]);
/* These enumerate the group's resources and its preferred owners: CLUSTER_GROUP_ENUM_*. Before
 * SetClusterGroupNodeList all nodes are preferred owners. */
CLUSAPI_FUNCTION HGROUPENUM WINAPI ClusterGroupOpenEnum(HGROUP hGroup, DWORD dwType);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupGetEnumCount(HGROUPENUM hGroupEnum);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupEnum(HGROUPENUM hGroupEnum, DWORD dwIndex,
                                               LPDWORD lpdwType, LPWSTR lpszResourceName,
                                               LPDWORD lpcchName);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupCloseEnum(HGROUPENUM hGroupEnum);

/* ==== resource ==== */

/* Creates an offline resource in a group, with the defaults of its type. All nodes may own it.
 * This stops nothing, and neither does setting its properties before its first start.
 *   lpszResourceType  a type's name ("Physical Disk"), not its display name
 *   dwFlags           CLUSTER_RESOURCE_CREATE_FLAGS; each resource always has a monitor of its own
 * Returns NULL on failure: ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, ERROR_OBJECT_ALREADY_EXISTS,
 * ERROR_GROUP_NOT_AVAILABLE, ERROR_INVALID_PARAMETER (flags), ERROR_INVALID_NAME,
 * ERROR_NOT_ENOUGH_QUOTA (see CreateClusterGroup). 3.1.4.2.10. */
CLUSAPI_FUNCTION HRESOURCE WINAPI CreateClusterResource(HGROUP hGroup, LPCWSTR lpszResourceName,
                                                        LPCWSTR lpszResourceType, DWORD dwFlags);
/* Opens a resource. Returns NULL on failure: ERROR_RESOURCE_NOT_FOUND. */
CLUSAPI_FUNCTION HRESOURCE WINAPI OpenClusterResource(HCLUSTER hCluster, LPCWSTR lpszResourceName);
CLUSAPI_FUNCTION BOOL WINAPI CloseClusterResource(HRESOURCE hResource);
CLUSAPI_FUNCTION HCLUSTER WINAPI GetClusterFromResource(HRESOURCE hResource);
/* Deletes an offline or failed resource. The caller must still close the handle.
 * ERROR_RESOURCE_ONLINE (it is in another state; Microsoft's page names ERROR_INVALID_STATE for
 * 2012), ERROR_DEPENDENT_RESOURCE_EXISTS, ERROR_QUORUM_RESOURCE, ERROR_INVALID_STATE (it has failed
 * and is being cleaned up). 3.1.4.2.11.
 * On Pacemaker its constraints are deleted too, so its group and what they tied to it can start
 * or move. */
CLUSAPI_FUNCTION DWORD WINAPI DeleteClusterResource(HRESOURCE hResource);
/* Returns the resource's state, and the names of its owner and its group (each text+cch, and each
 * may be NULL). On failure the state is ClusterResourceStateUnknown, and GetLastError() says why.
 * After ERROR_MORE_DATA both lengths are set. 3.1.4.2.13. */
CLUSAPI_FUNCTION CLUSTER_RESOURCE_STATE WINAPI GetClusterResourceState(HRESOURCE hResource,
                                                                       LPWSTR lpszNodeName,
                                                                       LPDWORD lpcchNodeName,
                                                                       LPWSTR lpszGroupName,
                                                                       LPDWORD lpcchGroupName);
/* Renames a resource. The rules of CreateClusterGroup hold, but a name that is taken gives
 * ERROR_ALREADY_EXISTS. */
CLUSAPI_FUNCTION DWORD WINAPI SetClusterResourceName(HRESOURCE hResource, LPCWSTR lpszResourceName);
/* Makes the cluster act as if the resource had failed: its policy decides between restart and
 * failover. ERROR_INVALID_STATE (it is neither online nor pending). 3.1.4.2.17.
 * Its dependents stop with it, and on Pacemaker so does what constraints tie to it. */
CLUSAPI_FUNCTION DWORD WINAPI FailClusterResource(HRESOURCE hResource);
/* Brings a resource online, its providers first. It succeeds if the resource is online already.
 * ERROR_IO_PENDING (Differs: also if it is already coming online), ERROR_INVALID_STATE (it or a
 * provider is going offline), ERROR_SHARING_PAUSED, ERROR_HOST_NODE_NOT_AVAILABLE. 3.1.4.2.18.
 * On Pacemaker this can move its group, as a failed start does, restart what is ordered after it,
 * and stop or move what must not share its node.
 * Differs: if it or a provider lacks a required property, Pacemaker gives ERROR_INVALID_STATE, and
 * ClusportGetReason() names the property. On a single machine the start fails. For
 * ERROR_DEPENDENCY_NOT_FOUND see OnlineClusterGroup(). */
CLUSAPI_FUNCTION DWORD WINAPI OnlineClusterResource(HRESOURCE hResource);
/* Takes a resource offline, its dependents first. ERROR_IO_PENDING. A failed resource goes offline
 * too, as Microsoft's page says; 3.1.4.2.19 has ERROR_RESOURCE_FAILED. Differs: a pending resource
 * goes offline too; Windows returns ERROR_INVALID_STATE.
 * On Pacemaker this also stops the later members of a group made with pcs, and what is colocated
 * with or ordered after the resource or such a group. */
CLUSAPI_FUNCTION DWORD WINAPI OfflineClusterResource(HRESOURCE hResource);
/* Moves a resource into another group, together with all resources that dependencies tie to it.
 * ERROR_HOST_NODE_NOT_GROUP_OWNER (the groups have different owners, and one of these resources is
 * not offline), ERROR_ALREADY_EXISTS (it is in that group), ERROR_GROUP_NOT_AVAILABLE. 3.1.4.2.26.
 * Differs: Windows refuses different owners for offline resources too.
 * On Pacemaker their constraints and failures then count for the new group, so either group can
 * move. A new group that has not started or moved yet accepts resources from any node. */
CLUSAPI_FUNCTION DWORD WINAPI ChangeClusterResourceGroup(HRESOURCE hResource, HGROUP hGroup);
/* Makes hResource depend on hDependsOn. ERROR_INVALID_PARAMETER (they are in different groups),
 * ERROR_DEPENDENCY_ALREADY_EXISTS, ERROR_CIRCULAR_DEPENDENCY (also for the resource itself),
 * ERROR_DEPENDENCY_NOT_ALLOWED (hResource is the quorum resource),
 * ERROR_DEPENDENCY_TREE_TOO_COMPLEX (the tree would be deeper than 100, or hResource has 200
 * dependencies), ERROR_RESOURCE_ONLINE (hResource is online or pending, and hDependsOn is not
 * online). 3.1.4.2.20.
 * On Pacemaker hResource restarts or stops too if hDependsOn is about to. In a group of pcs, a
 * dependency on an earlier member succeeds and changes nothing. */
CLUSAPI_FUNCTION DWORD WINAPI AddClusterResourceDependency(HRESOURCE hResource,
                                                           HRESOURCE hDependsOn);
/* Removes a dependency. ERROR_DEPENDENCY_NOT_FOUND, ERROR_RESOURCE_ONLINE (hResource is online, and
 * no alternative to hDependsOn is). 3.1.4.2.21.
 * On Pacemaker a resource that has waited for hDependsOn starts, which can move its group. */
CLUSAPI_FUNCTION DWORD WINAPI RemoveClusterResourceDependency(HRESOURCE hResource,
                                                              HRESOURCE hDependsOn);
/* Returns whether hResource could depend on hResourceDependent. A failure returns FALSE too; if the
 * answer is no, GetLastError() is ERROR_SUCCESS. */
CLUSAPI_FUNCTION BOOL WINAPI CanResourceBeDependent(HRESOURCE hResource,
                                                    HRESOURCE hResourceDependent);
/* Returns the resource's dependencies as an expression of names in brackets, AND, OR and
 * parentheses (text+cch), or "" if it has none. The forms are "([A] and [B])", "([A] or [B])" and
 * "([A]) and ([B] or [C])". ERROR_MORE_DATA. 3.1.4.2.110. */
CLUSAPI_FUNCTION DWORD WINAPI GetClusterResourceDependencyExpression(
    HRESOURCE hResource, LPWSTR lpszDependencyExpression, LPDWORD lpcchDependencyExpression);
/* Sets the resource's dependencies from an expression of names or ids; "" removes all. Of the
 * resources that "or" joins, one is enough. An "and" is not allowed within an "or".
 * ERROR_INVALID_PARAMETER (the expression is malformed, or names a resource of another group),
 * ERROR_RESOURCE_NOT_FOUND, and the errors of AddClusterResourceDependency. 3.1.4.2.109.
 * On Pacemaker it can restart, stop or move what adding and removing these dependencies would. */
CLUSAPI_FUNCTION DWORD WINAPI
SetClusterResourceDependencyExpression(HRESOURCE hResource, LPCWSTR lpszDependencyExpression);
/* These add a node to the possible owners of a resource, and remove one. The resource does not run
 * on other nodes, and its group does not fail over to them. ERROR_OBJECT_ALREADY_EXISTS (the node
 * is a possible owner), ERROR_CLUSTER_NODE_NOT_FOUND (it is not one, or has left the cluster),
 * ERROR_INVALID_STATE (the resource is on that node, and not offline). 3.1.4.2.23, .24.
 * Differs: on Pacemaker the running group can move to an added node. It can move or stop when
 * its node is removed, even for a resource that is offline. */
CLUSAPI_FUNCTION DWORD WINAPI AddClusterResourceNode(HRESOURCE hResource, HNODE hNode);
CLUSAPI_FUNCTION DWORD WINAPI RemoveClusterResourceNode(HRESOURCE hResource, HNODE hNode);
/* Returns the name (text+cch) of the "Network Name" on which the resource depends, directly or
 * through others. Returns FALSE on failure: ERROR_DEPENDENCY_NOT_FOUND (there is none),
 * ERROR_MORE_DATA. 3.1.4.2.112. */
CLUSAPI_FUNCTION BOOL WINAPI GetClusterResourceNetworkName(HRESOURCE hResource, LPWSTR lpBuffer,
                                                           LPDWORD nSize);
/* These work like the functions without Ex, with CLUSAPI_RESOURCE_* flags and a property list for
 * the resource. *_IGNORE_RESOURCE_STATUS works as for a group. Differs: the rest has no effect, but
 * *_DO_NOT_UPDATE_PERSISTENT_STATE gives ERROR_CALL_NOT_IMPLEMENTED. */
CLUSAPI_FUNCTION DWORD WINAPI OnlineClusterResourceEx(HRESOURCE hResource, DWORD dwOnlineFlags,
                                                      PBYTE lpInBuffer, DWORD cbInBufferSize);
CLUSAPI_FUNCTION DWORD WINAPI OfflineClusterResourceEx(HRESOURCE hResource, DWORD dwOfflineFlags,
                                                       PBYTE lpInBuffer, DWORD cbInBufferSize);
/* Takes a resource offline and brings it online again, with its dependents. ERROR_IO_PENDING. A
 * resource that is offline (ERROR_SUCCESS) or pending (ERROR_IO_PENDING) is left alone, and a
 * failed one is started.
 *   dwFlags  has no effect
 * 3.1.4.2.146.
 * On Pacemaker all that OfflineClusterResource would stop restarts too. */
CLUSAPI_FUNCTION DWORD WINAPI RestartClusterResource(HRESOURCE hResource, DWORD dwFlags);
/* Works like ChangeClusterResourceGroup. The only flag is about shared volumes, and gives
 * ERROR_CALL_NOT_IMPLEMENTED. */
CLUSAPI_FUNCTION DWORD WINAPI ChangeClusterResourceGroupEx(HRESOURCE hResource, HGROUP hGroup,
                                                           ULONGLONG Flags);
/* Sends a code CLUSCTL_RESOURCE_*; see ClusterControl. GET_RESOURCE_TYPE returns the type's name,
 * which programs compare with lstrcmpi. 3.1.4.2.74.
 * On Pacemaker a code that sets properties or ends maintenance can restart, stop or move the
 * resource and its dependents. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceControl(HRESOURCE hResource, HNODE hHostNode,
                                                     DWORD dwControlCode, LPVOID lpInBuffer,
                                                     DWORD cbInBufferSize, LPVOID lpOutBuffer,
                                                     DWORD cbOutBufferSize,
                                                     LPDWORD lpBytesReturned);
/* These enumerate the resource's providers, dependents and possible owners:
 * CLUSTER_RESOURCE_ENUM_*. */
CLUSAPI_FUNCTION HRESENUM WINAPI ClusterResourceOpenEnum(HRESOURCE hResource, DWORD dwType);
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceGetEnumCount(HRESENUM hResEnum);
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceEnum(HRESENUM hResEnum, DWORD dwIndex,
                                                  LPDWORD lpdwType, LPWSTR lpszName,
                                                  LPDWORD lpcchName);
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceCloseEnum(HRESENUM hResEnum);

/* ==== resource type: no handles; the cluster's and the type's name ==== */

/* Sends a code CLUSCTL_RESOURCE_TYPE_*; see ClusterControl.
 * ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceTypeControl(HCLUSTER hCluster,
                                                         LPCWSTR lpszResourceTypeName,
                                                         HNODE hHostNode, DWORD dwControlCode,
                                                         LPVOID lpInBuffer, DWORD nInBufferSize,
                                                         LPVOID lpOutBuffer, DWORD nOutBufferSize,
                                                         LPDWORD lpBytesReturned);
/* Creates a resource type, which stays until it is deleted.
 *   lpszResourceTypeName  1 to 256 characters; ERROR_ALREADY_EXISTS if it is taken
 *   lpszDisplayName       a human-readable name; NULL uses the type's name
 *   lpszResourceTypeDll   Differs: the type's agent, "ocf:PROVIDER:AGENT" or "systemd:UNIT"
 *   dw*PollInterval       in milliseconds; 0 selects the default, 5000 for LooksAlive and 60000 for
 *                         IsAlive
 * ERROR_INVALID_PARAMETER (the name or agent is NULL or empty), ERROR_NOT_ENOUGH_QUOTA (see
 * CreateClusterGroup). */
CLUSAPI_FUNCTION DWORD WINAPI CreateClusterResourceType(
    HCLUSTER hCluster, LPCWSTR lpszResourceTypeName, LPCWSTR lpszDisplayName,
    LPCWSTR lpszResourceTypeDll, DWORD dwLooksAlivePollInterval, DWORD dwIsAlivePollInterval);
/* Deletes a resource type. A type with a definition file reappears when the service next starts.
 * ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, ERROR_DIR_NOT_EMPTY (resources of this type exist). */
CLUSAPI_FUNCTION DWORD WINAPI DeleteClusterResourceType(HCLUSTER hCluster,
                                                        LPCWSTR lpszResourceTypeName);
/* These enumerate the nodes that can host the type, and its resources:
 * CLUSTER_RESOURCE_TYPE_ENUM_*. ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND. */
CLUSAPI_FUNCTION HRESTYPEENUM WINAPI ClusterResourceTypeOpenEnum(HCLUSTER hCluster,
                                                                 LPCWSTR lpszResourceTypeName,
                                                                 DWORD dwType);
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceTypeGetEnumCount(HRESTYPEENUM hResTypeEnum);
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceTypeEnum(HRESTYPEENUM hResTypeEnum, DWORD dwIndex,
                                                      LPDWORD lpdwType, LPWSTR lpszName,
                                                      LPDWORD lpcchName);
CLUSAPI_FUNCTION DWORD WINAPI ClusterResourceTypeCloseEnum(HRESTYPEENUM hResTypeEnum);

/* ==== network ==== */

/* Opens a network. Returns NULL on failure: ERROR_CLUSTER_NETWORK_NOT_FOUND. */
CLUSAPI_FUNCTION HNETWORK WINAPI OpenClusterNetwork(HCLUSTER hCluster, LPCWSTR lpszNetworkName);
CLUSAPI_FUNCTION BOOL WINAPI CloseClusterNetwork(HNETWORK hNetwork);
CLUSAPI_FUNCTION HCLUSTER WINAPI GetClusterFromNetwork(HNETWORK hNetwork);
/* Returns the network's state, or ClusterNetworkStateUnknown on failure, and then GetLastError()
 * says why. */
CLUSAPI_FUNCTION CLUSTER_NETWORK_STATE WINAPI GetClusterNetworkState(HNETWORK hNetwork);
/* Renames a network. The rules of CreateClusterGroup hold, but a name that is taken gives
 * ERROR_ALREADY_EXISTS. */
CLUSAPI_FUNCTION DWORD WINAPI SetClusterNetworkName(HNETWORK hNetwork, LPCWSTR lpszName);
/* Not built, as on Windows since 2008: corosync.conf has the order in which the cluster uses its
 * internal networks. */
CLUSAPI_FUNCTION DWORD WINAPI SetClusterNetworkPriorityOrder(HCLUSTER hCluster, DWORD NetworkCount,
                                                             HNETWORK NetworkList[]);
/* Returns the network's id (text+cch). ERROR_MORE_DATA. */
CLUSAPI_FUNCTION DWORD WINAPI GetClusterNetworkId(HNETWORK hNetwork, LPWSTR lpszNetworkId,
                                                  LPDWORD lpcchName);
/* Sends a code CLUSCTL_NETWORK_*; see ClusterControl. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterNetworkControl(HNETWORK hNetwork, HNODE hHostNode,
                                                    DWORD dwControlCode, LPVOID lpInBuffer,
                                                    DWORD nInBufferSize, LPVOID lpOutBuffer,
                                                    DWORD nOutBufferSize, LPDWORD lpBytesReturned);
/* These enumerate the network's interfaces: CLUSTER_NETWORK_ENUM_*. */
CLUSAPI_FUNCTION HNETWORKENUM WINAPI ClusterNetworkOpenEnum(HNETWORK hNetwork, DWORD dwType);
CLUSAPI_FUNCTION DWORD WINAPI ClusterNetworkGetEnumCount(HNETWORKENUM hNetworkEnum);
CLUSAPI_FUNCTION DWORD WINAPI ClusterNetworkEnum(HNETWORKENUM hNetworkEnum, DWORD dwIndex,
                                                 LPDWORD lpdwType, LPWSTR lpszName,
                                                 LPDWORD lpcchName);
CLUSAPI_FUNCTION DWORD WINAPI ClusterNetworkCloseEnum(HNETWORKENUM hNetworkEnum);

/* ==== network interface ==== */

/* Opens a network interface. Returns NULL on failure: ERROR_CLUSTER_NETINTERFACE_NOT_FOUND. */
CLUSAPI_FUNCTION HNETINTERFACE WINAPI OpenClusterNetInterface(HCLUSTER hCluster,
                                                              LPCWSTR lpszInterfaceName);
/* Returns the name (text+cch) of a node's interface on a network.
 * ERROR_CLUSTER_NETINTERFACE_NOT_FOUND (also if the node or network does not exist),
 * ERROR_MORE_DATA. */
CLUSAPI_FUNCTION DWORD WINAPI GetClusterNetInterface(HCLUSTER hCluster, LPCWSTR lpszNodeName,
                                                     LPCWSTR lpszNetworkName,
                                                     LPWSTR lpszInterfaceName,
                                                     LPDWORD lpcchInterfaceName);
CLUSAPI_FUNCTION BOOL WINAPI CloseClusterNetInterface(HNETINTERFACE hNetInterface);
CLUSAPI_FUNCTION HCLUSTER WINAPI GetClusterFromNetInterface(HNETINTERFACE hNetInterface);
/* Returns the interface's state, or ClusterNetInterfaceStateUnknown on failure, and then
 * GetLastError() says why. */
CLUSAPI_FUNCTION CLUSTER_NETINTERFACE_STATE WINAPI
GetClusterNetInterfaceState(HNETINTERFACE hNetInterface);
/* Sends a code CLUSCTL_NETINTERFACE_*; see ClusterControl. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterNetInterfaceControl(HNETINTERFACE hNetInterface,
                                                         HNODE hHostNode, DWORD dwControlCode,
                                                         LPVOID lpInBuffer, DWORD nInBufferSize,
                                                         LPVOID lpOutBuffer, DWORD nOutBufferSize,
                                                         LPDWORD lpBytesReturned);

/* ==== cluster registry ====
 *
 * The registry has keys and values that all nodes share. The name of a key is a path with '\',
 * relative to the given key, ignoring case. Data is bytes; strings in it have the program's WCHARs,
 * and their NUL counts ([MS-CMRP] 3.1.4.2.29 to .41). The handle of a deleted key gives
 * ERROR_KEY_DELETED.
 *
 * Differs: samDesired and the security of keys have no effect. A user who may change the cluster
 * may change all keys, and one who may read it may read all; ERROR_ACCESS_DENIED comes when a key
 * is used. All keys and values together take at most 32 MiB, and more is ERROR_NOT_ENOUGH_QUOTA.
 * Each counts as about 256 bytes and twice its key's path.
 *
 * As on Windows, the root has the value ClusterName and the keys Groups\ID, Resources\ID,
 * ResourceTypes\NAME, Nodes\ID, Networks\ID and NetworkInterfaces\ID. Their values are the object's
 * common properties, and those of their subkey Parameters are the private ones. A group's value
 * "Contains" has the ids of its resources. Setting such a value sets the property, as a control
 * code does, and deleting it sets the default. Read-only properties, and all properties in a batch
 * with other changes, give ERROR_ACCESS_DENIED.
 * Programs can add values with other names to an object's key, and subkeys, but no subkeys to
 * Parameters. These are deleted with the object.
 *
 * A change of a private property, however it is made, raises REGISTRY_VALUE for the key Parameters
 * as well as the object's PROPERTY event: see clusapi_notify.h. Differs: a common property raises
 * only the PROPERTY event, and ports for batches report no properties. */

/* Opens the root key, or returns NULL on failure. The caller closes each key with
 * ClusterRegCloseKey. */
CLUSAPI_FUNCTION HKEY WINAPI GetClusterKey(HCLUSTER hCluster, REGSAM samDesired);
/* These open the key of an object, whose contents are described above. They return NULL on failure:
 * the error of a deleted object (ERROR_GROUP_NOT_AVAILABLE and so on), or
 * ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND. */
CLUSAPI_FUNCTION HKEY WINAPI GetClusterGroupKey(HGROUP hGroup, REGSAM samDesired);
CLUSAPI_FUNCTION HKEY WINAPI GetClusterResourceKey(HRESOURCE hResource, REGSAM samDesired);
CLUSAPI_FUNCTION HKEY WINAPI GetClusterResourceTypeKey(HCLUSTER hCluster, LPCWSTR lpszTypeName,
                                                       REGSAM samDesired);
CLUSAPI_FUNCTION HKEY WINAPI GetClusterNodeKey(HNODE hNode, REGSAM samDesired);
CLUSAPI_FUNCTION HKEY WINAPI GetClusterNetworkKey(HNETWORK hNetwork, REGSAM samDesired);
CLUSAPI_FUNCTION HKEY WINAPI GetClusterNetInterfaceKey(HNETINTERFACE hNetInterface,
                                                       REGSAM samDesired);
/* Opens a key, and creates it and the keys above it if they are missing.
 *   dwOptions             REG_OPTION_NON_VOLATILE (0); _VOLATILE is ERROR_INVALID_PARAMETER
 *   lpSecurityAttributes  is ignored, as on Windows; ClusterRegSetKeySecurity sets a key's security
 *   phkResult             out: the key
 *   lpdwDisposition       out: REG_CREATED_NEW_KEY or REG_OPENED_EXISTING_KEY; may be NULL
 * ERROR_INVALID_NAME: a part of the path is empty or longer than 255, or the whole path from the
 * root is longer than 32,767 UTF-16 code units or deeper than 512. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCreateKey(HKEY hKey, LPCWSTR lpszSubKey, DWORD dwOptions,
                                                 REGSAM samDesired,
                                                 LPSECURITY_ATTRIBUTES lpSecurityAttributes,
                                                 PHKEY phkResult, LPDWORD lpdwDisposition);
/* Opens a key; "" opens the same key again. ERROR_FILE_NOT_FOUND. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegOpenKey(HKEY hKey, LPCWSTR lpszSubKey, REGSAM samDesired,
                                               PHKEY phkResult);
/* Deletes a key with its values. ERROR_ACCESS_DENIED (it has subkeys), ERROR_FILE_NOT_FOUND,
 * ERROR_INVALID_PARAMETER (the name is ""). */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegDeleteKey(HKEY hKey, LPCWSTR lpszSubKey);
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCloseKey(HKEY hKey);
/* Returns the name (text+cch) of a subkey by its zero-based index. ERROR_NO_MORE_ITEMS,
 * ERROR_MORE_DATA.
 *   hKey               NULL stands for the root of the cluster that OpenCluster(NULL) opens
 *   lpftLastWriteTime  out, may be NULL: when the key or one of its values was last written */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegEnumKey(HKEY hKey, DWORD dwIndex, LPWSTR lpszName,
                                               LPDWORD lpcchName, PFILETIME lpftLastWriteTime);
/* Sets a value to cbData bytes. Its type is REG_* or any other number. ERROR_INVALID_NAME (the name
 * is longer than 16,383). ERROR_INVALID_PARAMETER: the data has more than 1 MiB (as UTF-16); or,
 * with 32-bit WCHARs, the type is one for strings, and the data is not a string or its size not a
 * multiple of four. Programs with 16-bit WCHARs may set any data: other programs then get an
 * unpaired surrogate as U+FFFD, and an odd last byte as a WCHAR.
 * On Pacemaker a value that is a property can restart, stop or move resources; see
 * ClusterControl. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterRegSetValue(HKEY hKey, LPCWSTR lpszValueName, DWORD dwType,
                                                 const BYTE *lpData, DWORD cbData);
/* Deletes a value. ERROR_FILE_NOT_FOUND.
 * On Pacemaker it can restart, stop or move resources, as ClusterRegSetValue can. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterRegDeleteValue(HKEY hKey, LPCWSTR lpszValueName);
/* Reads a value. ERROR_FILE_NOT_FOUND.
 *   lpdwValueType  out, may be NULL: REG_*
 *   lpData         out: the data; NULL asks only for the size
 *   lpcbData       in: lpData's capacity in bytes; out: the data's size. May be NULL if lpData is
 * ERROR_MORE_DATA: *lpcbData is the needed size. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegQueryValue(HKEY hKey, LPCWSTR lpszValueName,
                                                  LPDWORD lpdwValueType, LPBYTE lpData,
                                                  LPDWORD lpcbData);
/* Reads a value by its zero-based index: its name (text+cch), and the rest as ClusterRegQueryValue
 * does. ERROR_NO_MORE_ITEMS. ERROR_MORE_DATA if a buffer is too small; then both sizes are set. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterRegEnumValue(HKEY hKey, DWORD dwIndex, LPWSTR lpszValueName,
                                                  LPDWORD lpcchValueName, LPDWORD lpdwType,
                                                  LPBYTE lpData, LPDWORD lpcbData);
/* Returns information about a key; each output may be NULL. They are the number of subkeys, the
 * length of the longest subkey's name, the number of values, the length of the longest value's name
 * (both in WCHARs without the NUL), the sizes of the largest data and of the key's security (in
 * bytes), and when the key was last written. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegQueryInfoKey(HKEY hKey, LPDWORD lpcSubKeys,
                                                    LPDWORD lpcchMaxSubKeyLen, LPDWORD lpcValues,
                                                    LPDWORD lpcchMaxValueNameLen,
                                                    LPDWORD lpcbMaxValueLen,
                                                    LPDWORD lpcbSecurityDescriptor,
                                                    PFILETIME lpftLastWriteTime);
/* Returns those parts of the key's security that RequestedInformation (*_SECURITY_INFORMATION)
 * names, in self-relative form.
 *   lpcbSecurityDescriptor  in: the capacity in bytes; out: the descriptor's size
 * ERROR_INSUFFICIENT_BUFFER: *lpcbSecurityDescriptor is the needed size. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegGetKeySecurity(HKEY hKey,
                                                      SECURITY_INFORMATION RequestedInformation,
                                                      PSECURITY_DESCRIPTOR pSecurityDescriptor,
                                                      LPDWORD lpcbSecurityDescriptor);
/* Sets parts of the key's security. ERROR_INVALID_PARAMETER: the descriptor is not a valid
 * self-relative one, or has more than 64 KiB. The entries of its lists are not checked. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegSetKeySecurity(HKEY hKey,
                                                      SECURITY_INFORMATION SecurityInformation,
                                                      PSECURITY_DESCRIPTOR pSecurityDescriptor);
/* Waits until this node has all earlier writes to the registry, from any node. A write is on disk
 * when its function returns, but another node may read the old value for a moment. Differs: the
 * flags are ignored. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegSyncDatabase(HCLUSTER hCluster, DWORD flags);

CLUSAPI_END

#include "clusapi_pointers.h"

#endif
