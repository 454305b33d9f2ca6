/* SPDX-License-Identifier: MIT */
#ifndef CLUSPORT_CLUSAPI_GROUPSET_H
#define CLUSPORT_CLUSAPI_GROUPSET_H

/* This part of clusapi.h makes groups start after other groups, by dependencies of groups and by
 * sets of groups. */

#include "clusapi_control.h"
#include "clusapi_types.h"

CLUSAPI_BEGIN

/* ==== dependencies of one group on another ====
 *
 * A group starts when the groups and sets that it depends on are online. Bringing it online brings
 * them online too. Until then its resources are ClusterResourceOnlinePending. Only the start waits:
 * if a provider later goes offline or fails, the dependent stays as it is. The start does not wait
 * for a group that was deliberately taken offline, or that Pacemaker has given up on. Sets raise no
 * events. */

/* Makes a group start after another one. All functions that add a dependency have these errors:
 * ERROR_CIRCULAR_DEPENDENCY (a group would start after itself), ERROR_DEPENDENCY_ALREADY_EXISTS,
 * ERROR_DEPENDENCY_TREE_TOO_COMPLEX (more than 1000). */
CLUSAPI_FUNCTION DWORD WINAPI AddClusterGroupDependency(HGROUP hDependentGroup,
                                                        HGROUP hProviderGroup);
/* Removes a group's dependency. All functions that remove one may return
 * ERROR_DEPENDENCY_NOT_FOUND. */
CLUSAPI_FUNCTION DWORD WINAPI RemoveClusterGroupDependency(HGROUP hGroup, HGROUP hDependsOn);
/* Replaces all dependencies of a group with "[A] and [B]", with names of groups or sets; "" removes
 * all. ERROR_INVALID_PARAMETER (another form; there is no "or"), ERROR_GROUP_NOT_FOUND, and the
 * errors of AddClusterGroupDependency. */
CLUSAPI_FUNCTION DWORD WINAPI SetGroupDependencyExpression(HGROUP hGroup,
                                                           LPCWSTR lpszDependencyExpression);

/* ==== group sets ====
 *
 * The dependents of a set wait until its groups are online. A set has these common properties:
 *   StartupCount    the number of its groups that must be online; 0xffffffff for all
 *   StartupSetting  with 1, StartupDelay must pass too; with 2, 3 and 4 it need not
 *   StartupDelay    in seconds, initially 20
 *   IsGlobal        with 1, the groups of all sets that are not global start after this set
 * On a Pacemaker cluster the dependents wait for all groups of the set, without a delay: the first
 * three properties are stored, and have no effect. */

/* Creates an empty set. ERROR_OBJECT_ALREADY_EXISTS, ERROR_INVALID_NAME,
 * ERROR_FILENAME_EXCED_RANGE, ERROR_NOT_ENOUGH_QUOTA (there are 1000 sets). */
CLUSAPI_FUNCTION HGROUPSET WINAPI CreateClusterGroupSet(HCLUSTER hCluster, LPCWSTR groupSetName);
/* Opens a set by its name or id. ERROR_GROUPSET_NOT_FOUND. */
CLUSAPI_FUNCTION HGROUPSET WINAPI OpenClusterGroupSet(HCLUSTER hCluster, LPCWSTR lpszGroupSetName);
CLUSAPI_FUNCTION BOOL WINAPI CloseClusterGroupSet(HGROUPSET hGroupSet);
CLUSAPI_FUNCTION HCLUSTER WINAPI GetClusterFromGroupSet(HGROUPSET hGroupSet);
/* Deletes a set and the dependencies on it. Its groups stay. ERROR_GROUPSET_NOT_FOUND. */
CLUSAPI_FUNCTION DWORD WINAPI DeleteClusterGroupSet(HGROUPSET hGroupSet);
/* Adds a group to a set. ERROR_ALREADY_EXISTS (a group is in at most one set),
 * ERROR_CIRCULAR_DEPENDENCY. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterAddGroupToGroupSet(HGROUPSET hGroupSet, HGROUP hGroup);
/* Removes a group from its set. ERROR_GROUPSET_NOT_FOUND (it is in none). */
CLUSAPI_FUNCTION DWORD WINAPI ClusterRemoveGroupFromGroupSet(HGROUP hGroup);
/* Sends a code CLUSCTL_GROUPSET_*; see ClusterControl. A list of groups or sets is a MULTI_SZ of
 * names. */
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupSetControl(HGROUPSET hGroupSet, HNODE hHostNode,
                                                     DWORD dwControlCode, LPVOID lpInBuffer,
                                                     DWORD cbInBufferSize, LPVOID lpOutBuffer,
                                                     DWORD cbOutBufferSize,
                                                     LPDWORD lpBytesReturned);
/* These enumerate the names of all sets; see ClusterOpenEnum. */
CLUSAPI_FUNCTION HGROUPSETENUM WINAPI ClusterGroupSetOpenEnum(HCLUSTER hCluster);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupSetGetEnumCount(HGROUPSETENUM hGroupSetEnum);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupSetEnum(HGROUPSETENUM hGroupSetEnum, DWORD dwIndex,
                                                  LPWSTR lpszName, LPDWORD lpcchName);
CLUSAPI_FUNCTION DWORD WINAPI ClusterGroupSetCloseEnum(HGROUPSETENUM hGroupSetEnum);

/* ==== dependencies on sets ==== */

/* Makes every group of hDependentGroupSet start after the groups of hProviderGroupSet. */
CLUSAPI_FUNCTION DWORD WINAPI AddClusterGroupSetDependency(HGROUPSET hDependentGroupSet,
                                                           HGROUPSET hProviderGroupSet);
CLUSAPI_FUNCTION DWORD WINAPI RemoveClusterGroupSetDependency(HGROUPSET hGroupSet,
                                                              HGROUPSET hDependsOn);
/* Works like SetGroupDependencyExpression, with names of sets. ERROR_INVALID_PARAMETER,
 * ERROR_GROUPSET_NOT_FOUND. */
CLUSAPI_FUNCTION DWORD WINAPI
SetClusterGroupSetDependencyExpression(HGROUPSET hGroupSet, LPCWSTR lpszDependencyExprssion);
/* Makes hDependentGroup start after the groups of hProviderGroupSet. Differs: a group may depend on
 * several sets. */
CLUSAPI_FUNCTION DWORD WINAPI AddClusterGroupToGroupSetDependency(HGROUP hDependentGroup,
                                                                  HGROUPSET hProviderGroupSet);
CLUSAPI_FUNCTION DWORD WINAPI RemoveClusterGroupToGroupSetDependency(HGROUP hGroup,
                                                                     HGROUPSET hDependsOn);

CLUSAPI_END

#endif
