/* SPDX-License-Identifier: MIT */
#include "model/schema.h"

/* The common properties, by the pages "<object> Common Properties" and the CLUSREG_NAME constants
 * of the SDK, with the defaults of Windows Server 2022. Properties without a meaning here keep the
 * value that was set, so that a list that was read from a Windows cluster can be set. properties.c
 * makes the read-only ones that differ from object to object. */

#define TEXT(name) {name, PROPERTY_SZ}
#define TEXTS(name) {name, PROPERTY_MULTI_SZ}
#define NUMBER(name, value, min, max) {name, PROPERTY_DWORD, value, min, max}
#define ANY_NUMBER(name, value) NUMBER(name, value, 0, UINT32_MAX)
#define LARGE_NUMBER(name, value, max) {name, PROPERTY_ULARGE_INTEGER, value, 0, max}
#define FIXED(name, format, value) {name, format, value, .read_only = true}
#define KEPT(name) {name, ANY_FORMAT}

static const struct property_schema cluster_schema[] = {
    TEXT("Description"),
    NUMBER("AddEvictDelay", 60, 0, 600),
    NUMBER("AutoBalancerLevel", 1, 1, 3),
    NUMBER("AutoBalancerMode", 2, 0, 2),
    ANY_NUMBER("BlockCacheSize", 1024),
    NUMBER("ClusterEnforcedAntiaffinity", 0, 0, 1),
    NUMBER("ClusterGroupWaitDelay", 120, 0, 3600),
    NUMBER("ClusterLogLevel", 3, 0, 5),
    ANY_NUMBER("ClusterLogSize", 1536),
    NUMBER("ClusSvcHangTimeout", 60, 6, UINT32_MAX),
    NUMBER("CrossSiteDelay", 1000, 250, 4000),
    NUMBER("CrossSiteThreshold", 20, 1, 120),
    NUMBER("CrossSubnetDelay", 1000, 250, 4000),
    NUMBER("CrossSubnetThreshold", 20, 1, 120),
    NUMBER("DatabaseReadWriteMode", 0, 0, 2),
    NUMBER("DefaultNetworkRole", 3, 0, 3),
    NUMBER("DrainOnShutdown", 1, 0, 1),
    NUMBER("DynamicQuorum", 1, 0, 1),
    NUMBER("DynamicQuorumEnabled", 0, 0, 1), /* no vote is ever taken from a node */
    ANY_NUMBER("GroupDependencyTimeout", 600),
    NUMBER("HangRecoveryAction", 6, 0, 6),
    NUMBER("MessageBufferLength", 50, 1, 1000),
    NUMBER("MinimumNeverPreemptPriority", 3000, 0, 4999),
    NUMBER("MinimumPreemptorPriority", 1, 0, 4999),
    NUMBER("NetftIPSecEnabled", 1, 0, 1),
    NUMBER("PlacementOptions", 0, 0, 3),
    NUMBER("PlumbAllCrossSubnetRoutes", 0, 0, 3),
    TEXT("PreferredSite"),
    ANY_NUMBER("QuarantineDuration", 7200),
    ANY_NUMBER("QuarantineThreshold", 3),
    NUMBER("QuorumArbitrationTimeMax", 20, 1, 3600),
    NUMBER("QuorumArbitrationTimeMin", 7, 1, 3600),
    NUMBER("RequestReplyTimeout", 60, 5, 1440),
    ANY_NUMBER("ResiliencyDefaultPeriod", 240),
    NUMBER("ResiliencyLevel", 1, 1, 2),
    NUMBER("RouteHistoryLength", 10, 0, 80),
    NUMBER("SameSubnetDelay", 1000, 250, 2000),
    NUMBER("SameSubnetThreshold", 20, 1, 120),
    {"Security Descriptor", PROPERTY_BINARY},
    /* The next properties belong to shared volumes, Storage Spaces, cloud machines and witnesses,
     * which do not exist here. */
    NUMBER("AutoAssignNodeSite", 0, 0, 1),
    NUMBER("BackupInProgress", 0, 0, 1),
    NUMBER("CsvBalancer", 0, 0, 1),
    ANY_NUMBER("DetectManagedEvents", 0),
    ANY_NUMBER("DetectManagedEventsThreshold", 0),
    NUMBER("DisableGroupPreferredOwnerRandomization", 0, 0, 1),
    NUMBER("EnableSharedVolumes", 0, 0, 1),
    NUMBER("IgnorePersistentStateOnStartup", 0, 0, 1),
    NUMBER("LogResourceControls", 0, 0, 1),
    ANY_NUMBER("LowerQuorumPriorityNodeId", 0),
    ANY_NUMBER("ResourceDllDeadlockPeriod", 1800),
    ANY_NUMBER("RootMemoryReserved", UINT32_MAX),
    ANY_NUMBER("S2DBusTypes", 0),
    LARGE_NUMBER("S2DCacheBehavior", 0, 4),
    ANY_NUMBER("S2DCacheDesiredState", 2),
    NUMBER("S2DCacheFlashReservePercent", 0, 0, 100),
    LARGE_NUMBER("S2DCacheMetadataReserveBytes", 32ull << 30, 4ull << 40),
    ANY_NUMBER("S2DCachePageSizeKBytes", 16),
    NUMBER("S2DEnabled", 0, 0, 1),
    NUMBER("S2DIOLatencyThreshold", 10000, 50, 20000),
    ANY_NUMBER("S2DOptimizations", 0),
    NUMBER("SecurityLevel", 1, 0, 2),
    NUMBER("SecurityLevelForStorage", 0, 0, 2),
    TEXTS("SharedVolumeCompatibleFilters"),
    TEXTS("SharedVolumeIncompatibleFilters"),
    ANY_NUMBER("SharedVolumeVssWriterOperationTimeout", 1800),
    NUMBER("ShutdownTimeoutInMinutes", 20, 0, 1440),
    NUMBER("UseClientAccessNetworksForSharedVolumes", 0, 0, 2),
    NUMBER("WitnessDatabaseWriteTimeout", 300, 1, 86400),
    NUMBER("WitnessDynamicWeight", 0, 0, 1),
    NUMBER("WitnessRestartInterval", 15, 5, 1440),
    KEPT("AdminExtensions"),
    KEPT("DumpPolicy"),
    KEPT("EnabledEventLogs"),
    KEPT("FailoverMoveMigrationType"),
    KEPT("RecentEventsResetTime"),
    KEPT("Security"),
    KEPT("SharedVolumeSecurityDescriptor"),
    KEPT("SharedVolumesRoot"),
    FIXED("AdminAccessPoint", PROPERTY_DWORD, 0), /* CLUSTER_MGMT_POINT_TYPE_NONE */
    FIXED("ClusSvcRegroupOpeningTimeout", PROPERTY_DWORD, 5),
    FIXED("ClusSvcRegroupPruningTimeout", PROPERTY_DWORD, 5),
    FIXED("ClusSvcRegroupStageTimeout", PROPERTY_DWORD, 5),
    FIXED("ClusSvcRegroupTickInMilliseconds", PROPERTY_DWORD, 300),
    FIXED("DetectedCloudPlatform", PROPERTY_DWORD, 0),
    FIXED("FixQuorum", PROPERTY_DWORD, 0),
    FIXED("GracePeriodEnabled", PROPERTY_DWORD, 0), /* a lost node's groups do not wait for it */
    FIXED("GracePeriodTimeout", PROPERTY_DWORD, 0),
    FIXED("PreventQuorum", PROPERTY_DWORD, 0),
    FIXED("QuorumLogFileSize", PROPERTY_DWORD, 0),
    FIXED("QuorumTypeValue", PROPERTY_DWORD, 1), /* nodes have the votes */
    {0},
};

static const struct property_schema node_schema[] = {
    TEXT("Description"),
    NUMBER("NodeWeight", 1, 0, 1),
    TEXT("FaultDomainId"),
    KEPT("AdminExtensions"),
    KEPT("EnableEventLogReplication"),
    KEPT("FaultDomain"),
    KEPT("UniqueID"),
    /* These come from the node's machine. */
    FIXED("Manufacturer", PROPERTY_SZ, 0),
    FIXED("Model", PROPERTY_SZ, 0),
    FIXED("SerialNumber", PROPERTY_SZ, 0),
    FIXED("DetectedCloudPlatform", PROPERTY_DWORD, 0),
    FIXED("DynamicWeight", PROPERTY_DWORD, 1), /* no vote is ever taken from a node */
    FIXED("NeedsPreventQuorum", PROPERTY_DWORD, 0),
    FIXED("NodeDrainStatus", PROPERTY_DWORD, 0),
    FIXED("NodeDrainTarget", PROPERTY_DWORD, UINT32_MAX),
    FIXED("StatusInformation", PROPERTY_DWORD, 0), /* neither isolated nor in quarantine */
    {0},
};

static const struct property_schema group_schema[] = {
    TEXTS("AntiAffinityClassNames"),
    NUMBER("AutoFailbackType", 0, 0, 1),
    NUMBER("ColdStartSetting", 0, 0, 2),
    ANY_NUMBER("DefaultOwner", UINT32_MAX),
    TEXT("Description"),
    NUMBER("FailbackWindowEnd", UINT32_MAX, 0, 23),
    NUMBER("FailbackWindowStart", UINT32_MAX, 0, 23),
    NUMBER("FailoverPeriod", 6, 0, 1193),
    ANY_NUMBER("FailoverThreshold", UINT32_MAX),
    NUMBER(PERSISTENT_STATE, 0, 0, 1),
    TEXT("PreferredSite"),
    NUMBER("Priority", 2000, 0, 4999),
    ANY_NUMBER("ResiliencyPeriod", 0),
    KEPT("AdminExtensions"),
    LARGE_NUMBER("CCFEpoch", 0, UINT64_MAX),
    KEPT("CCFEpochHigh"),
    KEPT("FaultDomain"),
    NUMBER("GroupStartDelay", 0, 0, 1800000),
    NUMBER("LockedFromMoving", 0, 0, 1),
    KEPT("PlacementOptions"),
    KEPT("UpdateDomain"),
    {0},
};

static const struct property_schema resource_schema[] = {
    NUMBER("DeadlockTimeout", 300000, 1000, UINT32_MAX),
    TEXT("Description"),
    NUMBER("EmbeddedFailureAction", 2, 0, 2),
    ANY_NUMBER("IsAlivePollInterval", UINT32_MAX),
    ANY_NUMBER("LooksAlivePollInterval", UINT32_MAX),
    NUMBER("PendingTimeout", 180000, 10, UINT32_MAX),
    NUMBER(PERSISTENT_STATE, 0, 0, 1),
    NUMBER("RestartAction", RESTART_NOTIFY, RESTART_NOT, RESTART_NOTIFY),
    ANY_NUMBER("RestartDelay", DEFAULT_RESTART_DELAY_MS),
    ANY_NUMBER("RestartPeriod", DEFAULT_RESTART_PERIOD_MS),
    ANY_NUMBER("RestartThreshold", DEFAULT_RESTART_THRESHOLD),
    ANY_NUMBER("RetryPeriodOnFailure", DEFAULT_RETRY_PERIOD_MS),
    NUMBER("SeparateMonitor", 0, 0, 1),
    TEXT(RESOURCE_TYPE_NAME),
    TEXT("DebugPrefix"),
    TEXTS("DumpServices"),
    KEPT("AdminExtensions"),
    KEPT("MaximumMonitors"),
    FIXED("LastOperationStatusCode", PROPERTY_ULARGE_INTEGER, 0),
    FIXED("MonitorProcessId", PROPERTY_DWORD, 0), /* there are no resource monitors */
    FIXED("ResourceSpecificData1", PROPERTY_ULARGE_INTEGER, 0),
    FIXED("ResourceSpecificData2", PROPERTY_ULARGE_INTEGER, 0),
    {0},
};

static const struct property_schema resource_type_schema[] = {
    TEXTS("AdminExtensions"),
    NUMBER("DeadlockTimeout", 300000, 30000, UINT32_MAX),
    TEXT("Description"),
    ANY_NUMBER("IsAlivePollInterval", 60000),
    ANY_NUMBER("LooksAlivePollInterval", 5000),
    NUMBER("PendingTimeout", 180000, 10, UINT32_MAX),
    NUMBER("DebugControlFunctions", 0, 0, 1),
    TEXT("DebugPrefix"),
    TEXTS("DumpLogQuery"),
    LARGE_NUMBER("DumpPolicy", 0, UINT64_MAX),
    TEXTS("DumpServices"),
    TEXTS("EnabledEventLogs"),
    KEPT("MaximumMonitors"),
    KEPT("WprProfiles"),
    KEPT("WprStartAfter"),
    {0},
};

static const struct property_schema network_schema[] = {
    NUMBER("AutoMetric", 1, 0, 1),
    TEXT("Description"),
    ANY_NUMBER("Metric", 100),
    NUMBER("Role", 3, 0, 3),
    /* These describe the subnet of the interface's address. */
    FIXED("Address", PROPERTY_SZ, 0),
    FIXED("AddressMask", PROPERTY_SZ, 0),
    FIXED("IPv4Addresses", PROPERTY_MULTI_SZ, 0),
    FIXED("IPv4PrefixLengths", PROPERTY_MULTI_SZ, 0),
    FIXED("IPv6Addresses", PROPERTY_MULTI_SZ, 0),
    FIXED("IPv6PrefixLengths", PROPERTY_MULTI_SZ, 0),
    {0},
};

static const struct property_schema netinterface_schema[] = {
    TEXT("Description"),
    FIXED("DhcpEnabled", PROPERTY_DWORD, 0),
    {0},
};

const struct list_schema schema_lists[] = {
    {PREFERRED_OWNERS, OBJECT_GROUP, CHANGE_GROUP_PREFERRED_OWNERS},
    {0},
};

const struct property_schema *schema_common(enum object_type type)
{
    static const struct property_schema *const by_type[] = {
        [OBJECT_CLUSTER] = cluster_schema,
        [OBJECT_GROUP] = group_schema,
        [OBJECT_RESOURCE] = resource_schema,
        [OBJECT_RESOURCE_TYPE] = resource_type_schema,
        [OBJECT_NETWORK_INTERFACE] = netinterface_schema,
        [OBJECT_NETWORK] = network_schema,
        [OBJECT_NODE] = node_schema,
    };
    return type < ARRAY_SIZE(by_type) ? by_type[type] : NULL;
}

const struct property_schema *schema_find(enum object_type type, const char *name)
{
    const struct property_schema *s = schema_common(type);
    while (s && s->name && !text_equal(s->name, name))
        s++;
    return s && s->name ? s : NULL;
}
