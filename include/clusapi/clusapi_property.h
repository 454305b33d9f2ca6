/* SPDX-License-Identifier: MIT */
#ifndef CLUSPORT_CLUSAPI_PROPERTY_H
#define CLUSPORT_CLUSAPI_PROPERTY_H

/* This part of clusapi.h describes the buffers of control codes: property lists, value lists and
 * some structs. */

#include "clusapi_types.h"

CLUSAPI_BEGIN

/* ---- what some codes return ---- */

typedef enum CLUSTER_RESOURCE_CLASS {
    CLUS_RESCLASS_UNKNOWN = 0,
    CLUS_RESCLASS_STORAGE = 1,
    CLUS_RESCLASS_NETWORK = 2,
    CLUS_RESCLASS_USER = 32768,
} CLUSTER_RESOURCE_CLASS;

__extension__ typedef enum CLUS_RESSUBCLASS {
    CLUS_RESSUBCLASS_SHARED = 0x80000000,
} CLUS_RESSUBCLASS;

__extension__ typedef enum CLUS_RESSUBCLASS_STORAGE {
    CLUS_RESSUBCLASS_STORAGE_SHARED_BUS = 0x80000000,
    CLUS_RESSUBCLASS_STORAGE_DISK = 0x40000000,
    CLUS_RESSUBCLASS_STORAGE_REPLICATION = 0x10000000,
} CLUS_RESSUBCLASS_STORAGE;

__extension__ typedef enum CLUS_RESSUBCLASS_NETWORK {
    CLUS_RESSUBCLASS_NETWORK_INTERNET_PROTOCOL = 0x80000000,
} CLUS_RESSUBCLASS_NETWORK;

typedef enum CLUS_CHARACTERISTICS {
    CLUS_CHAR_UNKNOWN = 0x00000000,
    CLUS_CHAR_QUORUM = 0x00000001,
    CLUS_CHAR_DELETE_REQUIRES_ALL_NODES = 0x00000002,
    CLUS_CHAR_LOCAL_QUORUM = 0x00000004,
    CLUS_CHAR_LOCAL_QUORUM_DEBUG = 0x00000008,
    CLUS_CHAR_REQUIRES_STATE_CHANGE_REASON = 0x00000010,
    CLUS_CHAR_BROADCAST_DELETE = 0x00000020,
    CLUS_CHAR_SINGLE_CLUSTER_INSTANCE = 0x00000040,
    CLUS_CHAR_SINGLE_GROUP_INSTANCE = 0x00000080,
    CLUS_CHAR_COEXIST_IN_SHARED_VOLUME_GROUP = 0x100,
    CLUS_CHAR_PLACEMENT_DATA = 0x200,
    CLUS_CHAR_MONITOR_DETACH = 0x400,
    CLUS_CHAR_MONITOR_REATTACH = 0x800,
    CLUS_CHAR_OPERATION_CONTEXT = 0x1000,
    CLUS_CHAR_CLONES = 0x2000,
    CLUS_CHAR_NOT_PREEMPTABLE = 0x4000,
    CLUS_CHAR_NOTIFY_NEW_OWNER = 0x8000,
    CLUS_CHAR_SUPPORTS_UNMONITORED_STATE = 0x10000,
    CLUS_CHAR_INFRASTRUCTURE = 0x20000,
    CLUS_CHAR_VETO_DRAIN = 0x40000,
    CLUS_CHAR_DRAIN_LOCAL_OFFLINE = 0x80000,
} CLUS_CHARACTERISTICS;

typedef enum CLUS_FLAGS {
    CLUS_FLAG_CORE = 0x00000001,
} CLUS_FLAGS;

typedef enum CLUSPROP_IPADDR_ENABLENETBIOS {
    CLUSPROP_IPADDR_ENABLENETBIOS_DISABLED = 0,
    CLUSPROP_IPADDR_ENABLENETBIOS_ENABLED = 1,
    CLUSPROP_IPADDR_ENABLENETBIOS_TRACK_NIC = 2,
} CLUSPROP_IPADDR_ENABLENETBIOS;

typedef enum CLUSTER_QUORUM_VALUE {
    CLUSTER_QUORUM_MAINTAINED = 0,
    CLUSTER_QUORUM_LOST = 1,
} CLUSTER_QUORUM_VALUE;

/* GET_CLASS_INFO returns this. */
__extension__ typedef struct CLUS_RESOURCE_CLASS_INFO {
    union {
        struct {
            union {
                DWORD dw;
                CLUSTER_RESOURCE_CLASS rc;
            };
            DWORD SubClass;
        };
        ULARGE_INTEGER li;
    };
} CLUS_RESOURCE_CLASS_INFO, *PCLUS_RESOURCE_CLASS_INFO;

/* A resource's GET_FAILURE_INFO returns the number of restarts that RestartThreshold still allows,
 * and the milliseconds until the count starts over. The read-only property ResourceSpecificStatus
 * says why the resource failed. */
typedef struct RESOURCE_FAILURE_INFO {
    DWORD dwRestartAttemptsRemaining;
    DWORD dwRestartPeriodRemaining;
} RESOURCE_FAILURE_INFO, *PRESOURCE_FAILURE_INFO;

typedef struct RESOURCE_FAILURE_INFO_BUFFER {
    DWORD dwVersion;
    RESOURCE_FAILURE_INFO Info;
} RESOURCE_FAILURE_INFO_BUFFER, *PRESOURCE_FAILURE_INFO_BUFFER;

#define RESOURCE_FAILURE_INFO_VERSION_1 1

/* A group's GET_FAILURE_INFO returns the number of failovers after failures that FailoverThreshold
 * still allows, and the hours until the count starts over. A threshold of 0xFFFFFFFF stands for the
 * number of other nodes. */
typedef struct GROUP_FAILURE_INFO {
    DWORD dwFailoverAttemptsRemaining;
    DWORD dwFailoverPeriodRemaining;
} GROUP_FAILURE_INFO, *PGROUP_FAILURE_INFO;

typedef struct GROUP_FAILURE_INFO_BUFFER {
    DWORD dwVersion;
    GROUP_FAILURE_INFO Info;
} GROUP_FAILURE_INFO_BUFFER, *PGROUP_FAILURE_INFO_BUFFER;

#define GROUP_FAILURE_INFO_VERSION_1 1

/* QUERY_ and SET_MAINTENANCE_MODE use these types; QUERY returns a CLUS_MAINTENANCE_MODE_INFO. An
 * online resource in this mode is not checked until the mode or its online state ends. Windows has
 * the mode only for disks. ERROR_INVALID_STATE (the resource is not online),
 * ERROR_CLUSTER_INVALID_REQUEST (it is the quorum resource), ERROR_CALL_NOT_IMPLEMENTED (a type
 * other than MaintenanceModeTypeDisableIsAliveCheck). */
typedef enum _MAINTENANCE_MODE_TYPE_ENUM {
    MaintenanceModeTypeDisableIsAliveCheck = 1,
    MaintenanceModeTypeOfflineResource = 2,
    MaintenanceModeTypeUnclusterResource = 3,
} MAINTENANCE_MODE_TYPE_ENUM,
    *PMAINTENANCE_MODE_TYPE_ENUM;

typedef struct CLUS_MAINTENANCE_MODE_INFO {
    BOOL InMaintenance;
} CLUS_MAINTENANCE_MODE_INFO, *PCLUS_MAINTENANCE_MODE_INFO;

typedef struct _CLUS_MAINTENANCE_MODE_INFOEX {
    BOOL InMaintenance;
    MAINTENANCE_MODE_TYPE_ENUM MaintainenceModeType;
    CLUSTER_RESOURCE_STATE InternalState;
    DWORD Signature;
} CLUS_MAINTENANCE_MODE_INFOEX, *PCLUS_MAINTENANCE_MODE_INFOEX;

/* ---- property lists and value lists ----
 *
 * A property list has a DWORD count, and then for each property its name, its values and an end
 * mark. A value list has values and one end mark. An entry is a CLUSPROP_SYNTAX, a DWORD cbLength,
 * the data, and zero bytes up to a multiple of 4. cbLength is in bytes, without the padding and
 * with a string's NUL. Strings are in the program's WCHARs. A property of format EXPAND_SZ is
 * returned with a second value, EXPANDED_SZ, and is set with the first alone.
 * [MS-CMRP] 2.2.3.10. */

#define CLUSPROP_SYNTAX_VALUE(type, format) ((DWORD)(((type) << 16) | (format)))

typedef enum CLUSTER_PROPERTY_TYPE {
    CLUSPROP_TYPE_UNKNOWN = -1,
    CLUSPROP_TYPE_ENDMARK = 0,
    CLUSPROP_TYPE_LIST_VALUE,
    CLUSPROP_TYPE_RESCLASS,
    CLUSPROP_TYPE_RESERVED1,
    CLUSPROP_TYPE_NAME,
    CLUSPROP_TYPE_SIGNATURE,
    CLUSPROP_TYPE_SCSI_ADDRESS,
    CLUSPROP_TYPE_DISK_NUMBER,
    CLUSPROP_TYPE_PARTITION_INFO,
    CLUSPROP_TYPE_FTSET_INFO,
    CLUSPROP_TYPE_DISK_SERIALNUMBER,
    CLUSPROP_TYPE_DISK_GUID = 11,
    CLUSPROP_TYPE_DISK_SIZE = 12,
    CLUSPROP_TYPE_PARTITION_INFO_EX = 13,
    CLUSPROP_TYPE_PARTITION_INFO_EX2 = 14,
    CLUSPROP_TYPE_STORAGE_DEVICE_ID_DESCRIPTOR = 0xf,
    CLUSPROP_TYPE_USER = 32768,
} CLUSTER_PROPERTY_TYPE;

typedef enum CLUSTER_PROPERTY_FORMAT {
    CLUSPROP_FORMAT_UNKNOWN = 0,
    CLUSPROP_FORMAT_BINARY,
    CLUSPROP_FORMAT_DWORD,
    CLUSPROP_FORMAT_SZ,
    CLUSPROP_FORMAT_EXPAND_SZ,
    CLUSPROP_FORMAT_MULTI_SZ,
    CLUSPROP_FORMAT_ULARGE_INTEGER,
    CLUSPROP_FORMAT_LONG,
    CLUSPROP_FORMAT_EXPANDED_SZ,
    CLUSPROP_FORMAT_SECURITY_DESCRIPTOR,
    CLUSPROP_FORMAT_LARGE_INTEGER,
    CLUSPROP_FORMAT_WORD,
    CLUSPROP_FORMAT_FILETIME = 12,
    CLUSPROP_FORMAT_VALUE_LIST = 0xd,
    CLUSPROP_FORMAT_PROPERTY_LIST = 0xe,
    CLUSPROP_FORMAT_USER = 32768,
} CLUSTER_PROPERTY_FORMAT;

typedef enum CLUSTER_PROPERTY_SYNTAX {
    CLUSPROP_SYNTAX_ENDMARK = CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_ENDMARK, CLUSPROP_FORMAT_UNKNOWN),
    CLUSPROP_SYNTAX_NAME = CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_NAME, CLUSPROP_FORMAT_SZ),
    CLUSPROP_SYNTAX_RESCLASS = CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_RESCLASS, CLUSPROP_FORMAT_DWORD),
    CLUSPROP_SYNTAX_LIST_VALUE_SZ =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_SZ),
    CLUSPROP_SYNTAX_LIST_VALUE_EXPAND_SZ =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_EXPAND_SZ),
    CLUSPROP_SYNTAX_LIST_VALUE_DWORD =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_DWORD),
    CLUSPROP_SYNTAX_LIST_VALUE_BINARY =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_BINARY),
    CLUSPROP_SYNTAX_LIST_VALUE_MULTI_SZ =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_MULTI_SZ),
    CLUSPROP_SYNTAX_LIST_VALUE_LONG =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_LONG),
    CLUSPROP_SYNTAX_LIST_VALUE_EXPANDED_SZ =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_EXPANDED_SZ),
    CLUSPROP_SYNTAX_LIST_VALUE_SECURITY_DESCRIPTOR =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_SECURITY_DESCRIPTOR),
    CLUSPROP_SYNTAX_LIST_VALUE_LARGE_INTEGER =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_LARGE_INTEGER),
    CLUSPROP_SYNTAX_LIST_VALUE_ULARGE_INTEGER =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_ULARGE_INTEGER),
    CLUSPROP_SYNTAX_LIST_VALUE_WORD = 0x1000b,
    CLUSPROP_SYNTAX_LIST_VALUE_PROPERTY_LIST = 0x1000e,
    CLUSPROP_SYNTAX_DISK_SIGNATURE =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_SIGNATURE, CLUSPROP_FORMAT_DWORD),
    CLUSPROP_SYNTAX_SCSI_ADDRESS =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_SCSI_ADDRESS, CLUSPROP_FORMAT_DWORD),
    CLUSPROP_SYNTAX_DISK_NUMBER =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_DISK_NUMBER, CLUSPROP_FORMAT_DWORD),
    CLUSPROP_SYNTAX_PARTITION_INFO =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_PARTITION_INFO, CLUSPROP_FORMAT_BINARY),
    CLUSPROP_SYNTAX_FTSET_INFO =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_FTSET_INFO, CLUSPROP_FORMAT_BINARY),
    CLUSPROP_SYNTAX_DISK_SERIALNUMBER =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_DISK_SERIALNUMBER, CLUSPROP_FORMAT_SZ),
    CLUSPROP_SYNTAX_DISK_GUID = CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_DISK_GUID, CLUSPROP_FORMAT_SZ),
    CLUSPROP_SYNTAX_DISK_SIZE =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_DISK_SIZE, CLUSPROP_FORMAT_ULARGE_INTEGER),
    CLUSPROP_SYNTAX_PARTITION_INFO_EX =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_PARTITION_INFO_EX, CLUSPROP_FORMAT_BINARY),
    CLUSPROP_SYNTAX_PARTITION_INFO_EX2 =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_PARTITION_INFO_EX2, CLUSPROP_FORMAT_BINARY),
    CLUSPROP_SYNTAX_STORAGE_DEVICE_ID_DESCRIPTOR = 0xf0001,
    CLUSPROP_SYNTAX_LIST_VALUE_FILETIME =
        CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, CLUSPROP_FORMAT_FILETIME),
} CLUSTER_PROPERTY_SYNTAX;

#define ALIGN_CLUSPROP(count) (((count) + 3) & ~3)

/* These declare a member or variable that is one entry, with space for cb bytes or cch WCHARs. */
#define CLUSPROP_BINARY_DECLARE(name, cb)                                                          \
    struct {                                                                                       \
        CLUSPROP_SYNTAX Syntax;                                                                    \
        DWORD cbLength;                                                                            \
        BYTE rgb[((cb) + 3) & ~3];                                                                 \
    } name
#define CLUSPROP_SZ_DECLARE(name, cch)                                                             \
    struct {                                                                                       \
        CLUSPROP_SYNTAX Syntax;                                                                    \
        DWORD cbLength;                                                                            \
        WCHAR sz[((cch) + 1) & ~1];                                                                \
    } name
#define CLUSPROP_PROPERTY_NAME_DECLARE(name, cch) CLUSPROP_SZ_DECLARE(name, cch)

__extension__ typedef union CLUSPROP_SYNTAX {
    DWORD dw;
    struct {
        WORD wFormat;
        WORD wType;
    };
} CLUSPROP_SYNTAX, *PCLUSPROP_SYNTAX;

typedef struct CLUSPROP_VALUE {
    CLUSPROP_SYNTAX Syntax;
    DWORD cbLength;
} CLUSPROP_VALUE, *PCLUSPROP_VALUE;

/* Each of these structs begins like CLUSPROP_VALUE. Programs step over values by sizeof, so a value
 * of variable length takes no space in its struct. */
#define CLUSPROP_STRUCT(name, member)                                                              \
    __extension__ typedef struct name {                                                            \
        CLUSPROP_SYNTAX Syntax;                                                                    \
        DWORD cbLength;                                                                            \
        member;                                                                                    \
    } name, *P##name

CLUSPROP_STRUCT(CLUSPROP_BINARY, BYTE rgb[]);
CLUSPROP_STRUCT(CLUSPROP_WORD, WORD w);
CLUSPROP_STRUCT(CLUSPROP_DWORD, DWORD dw);
CLUSPROP_STRUCT(CLUSPROP_LONG, LONG l);
CLUSPROP_STRUCT(CLUSPROP_SZ, WCHAR sz[]);
CLUSPROP_STRUCT(CLUSPROP_ULARGE_INTEGER, ULARGE_INTEGER li);
CLUSPROP_STRUCT(CLUSPROP_LARGE_INTEGER, LARGE_INTEGER li);
CLUSPROP_STRUCT(CLUSPROP_FILETIME, FILETIME ft);
CLUSPROP_STRUCT(CLUSPROP_RESOURCE_CLASS, CLUSTER_RESOURCE_CLASS rc);
typedef CLUSPROP_SZ CLUSPROP_MULTI_SZ, *PCLUSPROP_MULTI_SZ;
typedef CLUSPROP_SZ CLUSPROP_PROPERTY_NAME, *PCLUSPROP_PROPERTY_NAME;
typedef CLUSPROP_DWORD CLUSPROP_DISK_NUMBER, *PCLUSPROP_DISK_NUMBER;
typedef CLUSPROP_DWORD CLUSPROP_DISK_SIGNATURE, *PCLUSPROP_DISK_SIGNATURE;
CLUSPROP_STRUCT(CLUSPROP_FTSET_INFO, DWORD dwRootSignature; DWORD dwFtType);

/* CLUSCTL_RESOURCE_STORAGE_GET_DISK_INFO gives a value list of a disk, also offline if a node sees
 * its device. It begins with CLUSPROP_SYNTAX_DISK_GUID, a string without braces, or a
 * CLUSPROP_DISK_SIGNATURE if the disk has no GPT: without any partition table it is a number of the
 * file system. Then come CLUSPROP_DISK_NUMBER (the kernel's: the driver's number in the upper 12
 * bits), DISK_SIZE (of the whole disk, in bytes), CLUSPROP_SCSI_ADDRESS if it has one, and
 * CLUSPROP_PARTITION_INFO. A file system without a disk of this machine, such as NFS, has neither
 * number nor size. STORAGE_GET_DISK_INFO_EX has CLUSPROP_PARTITION_INFO_EX instead, _EX2
 * CLUSPROP_PARTITION_INFO_EX2, STORAGE_GET_DISK_NUMBER_INFO only the number, and
 * CLUSCTL_RESOURCE_TYPE_STORAGE_GET_AVAILABLE_DISKS has all of this for each disk that nothing
 * uses, and of which no resource owns a part. */
__extension__ typedef enum CLUSPROP_PIFLAGS {
    CLUSPROP_PIFLAG_STICKY = 1, /* always, as is USABLE */
    CLUSPROP_PIFLAG_REMOVABLE = 2,
    CLUSPROP_PIFLAG_USABLE = 4,
    CLUSPROP_PIFLAG_DEFAULT_QUORUM = 8,
    CLUSPROP_PIFLAG_USABLE_FOR_CSV = 0x10,
    CLUSPROP_PIFLAG_ENCRYPTION_ENABLED = 0x20,
    CLUSPROP_PIFLAG_RAW = 0x40,
    CLUSPROP_PIFLAG_UNKNOWN = 0x80000000,
} CLUSPROP_PIFLAGS;

#ifndef FS_CASE_SENSITIVE /* Windows has these in another header */
#define FS_CASE_SENSITIVE 0x00000001
#define FS_CASE_IS_PRESERVED 0x00000002
#define FS_UNICODE_STORED_ON_DISK 0x00000004
#define FS_PERSISTENT_ACLS 0x00000008
#endif

#define CLUSPROP_PARTITION_FIELDS                                                                  \
    DWORD dwFlags;                    /* CLUSPROP_PIFLAG_* */                                      \
    WCHAR szDeviceName[MAX_PATH];     /* the mount point, or the device's path */                  \
    WCHAR szVolumeLabel[MAX_PATH];    /* "" if the volume has no label */                          \
    DWORD dwSerialNumber;             /* the file system's serial number */                        \
    DWORD rgdwMaximumComponentLength; /* longest name of a file, in bytes */                       \
    DWORD dwFileSystemFlags;          /* FS_* */                                                   \
    WCHAR szFileSystem[32]            /* for example "ext4" */

typedef struct CLUS_PARTITION_INFO {
    CLUSPROP_PARTITION_FIELDS;
} CLUS_PARTITION_INFO, *PCLUS_PARTITION_INFO;

__extension__ typedef struct CLUSPROP_PARTITION_INFO {
    CLUSPROP_SYNTAX Syntax;
    DWORD cbLength;
    CLUSPROP_PARTITION_FIELDS;
} CLUSPROP_PARTITION_INFO, *PCLUSPROP_PARTITION_INFO;

/* STORAGE_GET_DISK_INFO_EX returns these members. */
#define CLUSPROP_PARTITION_FIELDS_EX                                                               \
    CLUSPROP_PARTITION_FIELDS;                                                                     \
    ULARGE_INTEGER TotalSizeInBytes;                                                               \
    ULARGE_INTEGER FreeSizeInBytes;                                                                \
    DWORD DeviceNumber;                                                                            \
    DWORD PartitionNumber;                                                                         \
    GUID VolumeGuid

typedef struct CLUS_PARTITION_INFO_EX {
    CLUSPROP_PARTITION_FIELDS_EX;
} CLUS_PARTITION_INFO_EX, *PCLUS_PARTITION_INFO_EX;

__extension__ typedef struct _CLUSPROP_PARTITION_INFO_EX {
    CLUSPROP_SYNTAX Syntax;
    DWORD cbLength;
    CLUSPROP_PARTITION_FIELDS_EX;
} CLUSPROP_PARTITION_INFO_EX, *PCLUSPROP_PARTITION_INFO_EX;

/* STORAGE_GET_DISK_INFO_EX2 returns these flags and members. */
#define BitLockerEnabled 0x00000001
#define BitLockerDecrypted 0x00000004
#define BitlockerEncrypted 0x00000008
#define BitLockerDecrypting 0x00000010
#define BitlockerEncrypting 0x00000020
#define BitLockerPaused 0x00000040
#define BitLockerStopped 0x00000080

#define CLUSPROP_PARTITION_FIELDS_EX2                                                              \
    GUID GptPartitionId;                                                                           \
    WCHAR szPartitionName[MAX_PATH]; /* the partition's name in a GPT */                           \
    DWORD EncryptionFlags            /* BitLockerEnabled | BitlockerEncrypted with dm-crypt, or 0 */

typedef struct CLUS_PARTITION_INFO_EX2 {
    CLUSPROP_PARTITION_FIELDS_EX2;
} CLUS_PARTITION_INFO_EX2, *PCLUS_PARTITION_INFO_EX2;

__extension__ typedef struct _CLUSPROP_PARTITION_INFO_EX2 {
    CLUSPROP_SYNTAX Syntax;
    DWORD cbLength;
    CLUSPROP_PARTITION_FIELDS_EX;
    CLUSPROP_PARTITION_FIELDS_EX2;
} CLUSPROP_PARTITION_INFO_EX2, *PCLUSPROP_PARTITION_INFO_EX2;

#define CLUS_SCSI_ADDRESS_FIELDS                                                                   \
    union {                                                                                        \
        struct {                                                                                   \
            UCHAR PortNumber;                                                                      \
            UCHAR PathId;                                                                          \
            UCHAR TargetId;                                                                        \
            UCHAR Lun;                                                                             \
        };                                                                                         \
        DWORD dw;                                                                                  \
    }

__extension__ typedef struct CLUS_SCSI_ADDRESS {
    CLUS_SCSI_ADDRESS_FIELDS;
} CLUS_SCSI_ADDRESS, *PCLUS_SCSI_ADDRESS;

__extension__ typedef struct CLUSPROP_SCSI_ADDRESS {
    CLUSPROP_SYNTAX Syntax;
    DWORD cbLength;
    CLUS_SCSI_ADDRESS_FIELDS;
} CLUSPROP_SCSI_ADDRESS, *PCLUSPROP_SCSI_ADDRESS;

__extension__ typedef struct CLUSPROP_SECURITY_DESCRIPTOR {
    CLUSPROP_SYNTAX Syntax;
    DWORD cbLength;
    union {
        SECURITY_DESCRIPTOR_RELATIVE sd;
        BYTE rgbSecurityDescriptor[1];
    };
} CLUSPROP_SECURITY_DESCRIPTOR, *PCLUSPROP_SECURITY_DESCRIPTOR;

__extension__ typedef struct CLUSPROP_RESOURCE_CLASS_INFO {
    CLUSPROP_SYNTAX Syntax;
    DWORD cbLength;
    union {
        struct {
            union {
                DWORD dw;
                CLUSTER_RESOURCE_CLASS rc;
            };
            DWORD SubClass;
        };
        ULARGE_INTEGER li;
    };
} CLUSPROP_RESOURCE_CLASS_INFO, *PCLUSPROP_RESOURCE_CLASS_INFO;

typedef union CLUSPROP_REQUIRED_DEPENDENCY {
    CLUSPROP_VALUE Value;
    CLUSPROP_RESOURCE_CLASS ResClass;
    CLUSPROP_SZ ResTypeName;
} CLUSPROP_REQUIRED_DEPENDENCY, *PCLUSPROP_REQUIRED_DEPENDENCY;

__extension__ typedef struct CLUSPROP_LIST {
    DWORD nPropertyCount;
    CLUSPROP_PROPERTY_NAME PropertyName;
} CLUSPROP_LIST, *PCLUSPROP_LIST;

/* This union lets a program walk a list with one pointer. */
typedef union CLUSPROP_BUFFER_HELPER {
    BYTE *pb;
    WORD *pw;
    DWORD *pdw;
    LONG *pl;
    LPWSTR psz;
    PCLUSPROP_LIST pList;
    PCLUSPROP_SYNTAX pSyntax;
    PCLUSPROP_PROPERTY_NAME pName;
    PCLUSPROP_VALUE pValue;
    PCLUSPROP_BINARY pBinaryValue;
    PCLUSPROP_WORD pWordValue;
    PCLUSPROP_DWORD pDwordValue;
    PCLUSPROP_LONG pLongValue;
    PCLUSPROP_ULARGE_INTEGER pULargeIntegerValue;
    PCLUSPROP_LARGE_INTEGER pLargeIntegerValue;
    PCLUSPROP_SZ pStringValue;
    PCLUSPROP_MULTI_SZ pMultiSzValue;
    PCLUSPROP_SECURITY_DESCRIPTOR pSecurityDescriptor;
    PCLUSPROP_RESOURCE_CLASS pResourceClassValue;
    PCLUSPROP_RESOURCE_CLASS_INFO pResourceClassInfoValue;
    PCLUSPROP_REQUIRED_DEPENDENCY pRequiredDependencyValue;
    PCLUSPROP_DISK_SIGNATURE pDiskSignatureValue;
    PCLUSPROP_DISK_NUMBER pDiskNumberValue;
    PCLUSPROP_SCSI_ADDRESS pScsiAddressValue;
    PCLUSPROP_PARTITION_INFO pPartitionInfoValue;
    PCLUSPROP_PARTITION_INFO_EX pPartitionInfoValueEx;
    PCLUSPROP_FTSET_INFO pFtSetInfoValue;
    PCLUSPROP_FILETIME pFileTimeValue;
} CLUSPROP_BUFFER_HELPER, *PCLUSPROP_BUFFER_HELPER;

CLUSAPI_END

#endif
