/* SPDX-License-Identifier: MIT */
#ifndef CLUSPORT_CLUSAPI_SETUP_H
#define CLUSPORT_CLUSAPI_SETUP_H

/* This part of clusapi.h declares features that only Windows clusters have, so that programs which
 * use them compile. The functions return ERROR_CALL_NOT_IMPLEMENTED. */

#include "clusapi_types.h"

CLUSAPI_BEGIN

/* ==== creating and destroying clusters ==== */

typedef enum _CLUSTER_SETUP_PHASE {
    ClusterSetupPhaseInitialize = 1,
    ClusterSetupPhaseValidateNodeState = 100,
    ClusterSetupPhaseValidateNetft = 102,
    ClusterSetupPhaseValidateClusDisk = 103,
    ClusterSetupPhaseConfigureClusSvc = 104,
    ClusterSetupPhaseStartingClusSvc = 105,
    ClusterSetupPhaseQueryClusterNameAccount = 106,
    ClusterSetupPhaseValidateClusterNameAccount = 107,
    ClusterSetupPhaseCreateClusterAccount = 108,
    ClusterSetupPhaseConfigureClusterAccount = 109,
    ClusterSetupPhaseFormingCluster = 200,
    ClusterSetupPhaseAddClusterProperties = 201,
    ClusterSetupPhaseCreateResourceTypes = 202,
    ClusterSetupPhaseCreateGroups = 203,
    ClusterSetupPhaseCreateIPAddressResources = 204,
    ClusterSetupPhaseCreateNetworkName = 205,
    ClusterSetupPhaseClusterGroupOnline = 206,
    ClusterSetupPhaseGettingCurrentMembership = 300,
    ClusterSetupPhaseAddNodeToCluster = 301,
    ClusterSetupPhaseNodeUp = 302,
    ClusterSetupPhaseMoveGroup = 400,
    ClusterSetupPhaseDeleteGroup = 401,
    ClusterSetupPhaseCleanupCOs = 402,
    ClusterSetupPhaseOfflineGroup = 403,
    ClusterSetupPhaseEvictNode = 404,
    ClusterSetupPhaseCleanupNode = 405,
    ClusterSetupPhaseCoreGroupCleanup = 406,
    ClusterSetupPhaseFailureCleanup = 999,
} CLUSTER_SETUP_PHASE;

typedef enum _CLUSTER_SETUP_PHASE_TYPE {
    ClusterSetupPhaseStart = 1,
    ClusterSetupPhaseContinue = 2,
    ClusterSetupPhaseEnd = 3,
    ClusterSetupPhaseReport = 4,
} CLUSTER_SETUP_PHASE_TYPE;

typedef enum _CLUSTER_SETUP_PHASE_SEVERITY {
    ClusterSetupPhaseInformational = 1,
    ClusterSetupPhaseWarning = 2,
    ClusterSetupPhaseFatal = 3,
} CLUSTER_SETUP_PHASE_SEVERITY;

typedef struct _CLUSTER_IP_ENTRY {
    PCWSTR lpszIpAddress;
    DWORD dwPrefixLength;
} CLUSTER_IP_ENTRY, *PCLUSTER_IP_ENTRY;

typedef enum _CLUSTER_MGMT_POINT_TYPE {
    CLUSTER_MGMT_POINT_TYPE_NONE,
    CLUSTER_MGMT_POINT_TYPE_CNO,
    CLUSTER_MGMT_POINT_TYPE_DNS_ONLY,
    CLUSTER_MGMT_POINT_TYPE_CNO_ONLY,
} CLUSTER_MGMT_POINT_TYPE;

typedef enum _CLUSTER_MGMT_POINT_RESTYPE {
    CLUSTER_MGMT_POINT_RESTYPE_AUTO,
    CLUSTER_MGMT_POINT_RESTYPE_SNN,
    CLUSTER_MGMT_POINT_RESTYPE_DNN,
} CLUSTER_MGMT_POINT_RESTYPE;

typedef struct _CREATE_CLUSTER_CONFIG {
    DWORD dwVersion;
    PCWSTR lpszClusterName;
    DWORD cNodes;
    PCWSTR *ppszNodeNames;
    DWORD cIpEntries;
    PCLUSTER_IP_ENTRY pIpEntries;
    BOOLEAN fEmptyCluster;
    CLUSTER_MGMT_POINT_TYPE managementPointType;
    CLUSTER_MGMT_POINT_RESTYPE managementPointResType;
} CREATE_CLUSTER_CONFIG, *PCREATE_CLUSTER_CONFIG;

typedef BOOL(WINAPI *PCLUSTER_SETUP_PROGRESS_CALLBACK)(PVOID pvCallbackArg,
                                                       CLUSTER_SETUP_PHASE eSetupPhase,
                                                       CLUSTER_SETUP_PHASE_TYPE ePhaseType,
                                                       CLUSTER_SETUP_PHASE_SEVERITY ePhaseSeverity,
                                                       DWORD dwPercentComplete,
                                                       PCWSTR lpszObjectName, DWORD dwStatus);

/* Not built: a cluster begins when its service starts, on Pacemaker with `pcs cluster setup`. */
CLUSAPI_FUNCTION HCLUSTER WINAPI CreateCluster(PCREATE_CLUSTER_CONFIG pConfig,
                                               PCLUSTER_SETUP_PROGRESS_CALLBACK pfnProgressCallback,
                                               PVOID pvCallbackArg);
/* Not built: see CreateCluster; nodes are added with `pcs cluster node add`. */
CLUSAPI_FUNCTION HNODE WINAPI AddClusterNode(HCLUSTER hCluster, PCWSTR lpszNodeName,
                                             PCLUSTER_SETUP_PROGRESS_CALLBACK pfnProgressCallback,
                                             PVOID pvCallbackArg);
/* Not built: see CreateCluster. */
CLUSAPI_FUNCTION DWORD WINAPI DestroyCluster(HCLUSTER hCluster,
                                             PCLUSTER_SETUP_PROGRESS_CALLBACK pfnProgressCallback,
                                             PVOID pvCallbackArg,
                                             BOOL fdeleteVirtualComputerObjects);

/* ==== accounts ==== */

typedef enum CLUSTER_SET_PASSWORD_FLAGS {
    CLUSTER_SET_PASSWORD_IGNORE_DOWN_NODES = 1,
} CLUSTER_SET_PASSWORD_FLAGS;

typedef struct CLUSTER_SET_PASSWORD_STATUS {
    DWORD NodeId;
    BOOLEAN SetAttempted;
    DWORD ReturnStatus;
} CLUSTER_SET_PASSWORD_STATUS, *PCLUSTER_SET_PASSWORD_STATUS;

/* Not built: the service has no password. */
CLUSAPI_FUNCTION DWORD WINAPI SetClusterServiceAccountPassword(
    LPCWSTR lpszClusterName, LPCWSTR lpszNewPassword, DWORD dwFlags,
    PCLUSTER_SET_PASSWORD_STATUS lpReturnStatusBuffer, LPDWORD lpcbReturnStatusBufferSize);

/* ==== cluster shared volumes ==== */

typedef enum _CLUSTER_SHARED_VOLUME_BACKUP_STATE {
    VolumeBackupNone = 0x00000000,
    VolumeBackupInProgress = 0x00000001,
} CLUSTER_SHARED_VOLUME_BACKUP_STATE,
    *PCLUSTER_SHARED_VOLUME_BACKUP_STATE;

typedef enum _CLUSTER_SHARED_VOLUME_SNAPSHOT_STATE {
    ClusterSharedVolumeSnapshotStateUnknown = 0x00000000,
    ClusterSharedVolumePrepareForHWSnapshot = 0x00000001,
    ClusterSharedVolumeHWSnapshotCompleted = 0x00000002,
    ClusterSharedVolumePrepareForFreeze = 0x00000003,
} CLUSTER_SHARED_VOLUME_SNAPSHOT_STATE,
    *PCLUSTER_SHARED_VOLUME_SNAPSHOT_STATE;

/* Not built: there are no shared volumes. A file system that all nodes mount is an ordinary
 * resource. */
CLUSAPI_FUNCTION DWORD WINAPI AddResourceToClusterSharedVolumes(HRESOURCE hResource);
CLUSAPI_FUNCTION DWORD WINAPI RemoveResourceFromClusterSharedVolumes(HRESOURCE hResource);
CLUSAPI_FUNCTION DWORD WINAPI IsFileOnClusterSharedVolume(LPCWSTR lpszPathName,
                                                          BOOL *pbFileIsOnSharedVolume);
CLUSAPI_FUNCTION DWORD WINAPI ClusterSharedVolumeSetSnapshotState(
    GUID guidSnapshotSet, LPCWSTR lpszVolumeName, CLUSTER_SHARED_VOLUME_SNAPSHOT_STATE state);

/* ==== notifications to a resource DLL ==== */

typedef struct CLUS_STARTING_PARAMS {
    DWORD dwSize;
    BOOL bForm;
    BOOL bFirst;
} CLUS_STARTING_PARAMS, *PCLUS_STARTING_PARAMS;

#define CLUSCTL_RESOURCE_STATE_CHANGE_REASON_VERSION_1 1

typedef enum CLUSTER_RESOURCE_STATE_CHANGE_REASON {
    eResourceStateChangeReasonUnknown = 0,
    eResourceStateChangeReasonMove = 1,
    eResourceStateChangeReasonFailover = 2,
    eResourceStateChangeReasonFailedMove = 3,
    eResourceStateChangeReasonShutdown = 4,
    eResourceStateChangeReasonRundown = 5,
} CLUSTER_RESOURCE_STATE_CHANGE_REASON;

typedef struct _CLUSCTL_RESOURCE_STATE_CHANGE_REASON_STRUCT {
    DWORD dwSize;
    DWORD dwVersion;
    CLUSTER_RESOURCE_STATE_CHANGE_REASON eReason;
} CLUSCTL_RESOURCE_STATE_CHANGE_REASON_STRUCT, *PCLUSCTL_RESOURCE_STATE_CHANGE_REASON_STRUCT;

typedef struct _CLUS_PROVIDER_STATE_CHANGE_INFO {
    DWORD dwSize;
    CLUSTER_RESOURCE_STATE resourceState;
    WCHAR szProviderId[1];
} CLUS_PROVIDER_STATE_CHANGE_INFO, *PCLUS_PROVIDER_STATE_CHANGE_INFO;

typedef struct CLUS_FORCE_QUORUM_INFO {
    DWORD dwSize;
    DWORD dwNodeBitMask;
    DWORD dwMaxNumberofNodes;
    WCHAR multiszNodeList[1];
} CLUS_FORCE_QUORUM_INFO, *PCLUS_FORCE_QUORUM_INFO;

/* ==== disks ==== */

typedef struct CLUS_FTSET_INFO {
    DWORD dwRootSignature;
    DWORD dwFtType;
} CLUS_FTSET_INFO, *PCLUS_FTSET_INFO;

typedef struct _CLUS_STORAGE_GET_AVAILABLE_DRIVELETTERS {
    DWORD AvailDrivelettersMask;
} CLUS_STORAGE_GET_AVAILABLE_DRIVELETTERS, *PCLUS_STORAGE_GET_AVAILABLE_DRIVELETTERS;

typedef struct _CLUS_STORAGE_REMAP_DRIVELETTER {
    DWORD CurrentDriveLetterMask;
    DWORD TargetDriveLetterMask;
} CLUS_STORAGE_REMAP_DRIVELETTER, *PCLUS_STORAGE_REMAP_DRIVELETTER;

typedef struct _CLUS_STORAGE_SET_DRIVELETTER {
    DWORD PartitionNumber;
    DWORD DriveLetterMask;
} CLUS_STORAGE_SET_DRIVELETTER, *PCLUS_STORAGE_SET_DRIVELETTER;

/* ==== network names and their accounts ==== */

#define MAX_CO_PASSWORD_LENGTH 16
#define MAX_CREATINGDC_LENGTH 256
#define MAX_OBJECTID 64

typedef struct CLUS_NETNAME_PWD_INFO {
    DWORD Flags;
    WCHAR Password[MAX_CO_PASSWORD_LENGTH];
    WCHAR CreatingDC[MAX_CREATINGDC_LENGTH + 2];
    WCHAR ObjectGuid[MAX_OBJECTID];
} CLUS_NETNAME_PWD_INFO, *PCLUS_NETNAME_PWD_INFO;

typedef struct CLUS_NETNAME_VS_TOKEN_INFO {
    DWORD ProcessID;
    DWORD DesiredAccess;
    BOOL InheritHandle;
} CLUS_NETNAME_VS_TOKEN_INFO, *PCLUS_NETNAME_VS_TOKEN_INFO;

/* ==== file shares ==== */

#define NNLEN 80

typedef enum _FILESHARE_CHANGE_ENUM {
    FILESHARE_CHANGE_NONE = 0,
    FILESHARE_CHANGE_ADD = 1,
    FILESHARE_CHANGE_DEL = 2,
    FILESHARE_CHANGE_MODIFY = 3,
} FILESHARE_CHANGE_ENUM;

typedef struct _FILESHARE_CHANGE {
    FILESHARE_CHANGE_ENUM Change;
    WCHAR ShareName[NNLEN + 4];
} FILESHARE_CHANGE, *PFILESHARE_CHANGE;

__extension__ typedef struct _FILESHARE_CHANGE_LIST {
    DWORD NumEntries;
    FILESHARE_CHANGE ChangeEntry[];
} FILESHARE_CHANGE_LIST, *PFILESHARE_CHANGE_LIST;

CLUSAPI_END

/* ==== requests for a resource type to check something ====
 *
 * These are outside of extern "C", where C++ compilers warn of empty structs. */

__extension__ typedef struct _CLUSTER_VALIDATE_PATH {
    WCHAR szPath[0];
} CLUSTER_VALIDATE_PATH, *PCLUSTER_VALIDATE_PATH;

__extension__ typedef struct _CLUSTER_VALIDATE_DIRECTORY {
    WCHAR szPath[0];
} CLUSTER_VALIDATE_DIRECTORY, *PCLUSTER_VALIDATE_DIRECTORY;

__extension__ typedef struct _CLUSTER_VALIDATE_NETNAME {
    WCHAR szNetworkName[0];
} CLUSTER_VALIDATE_NETNAME, *PCLUSTER_VALIDATE_NETNAME;

#endif
