/* SPDX-License-Identifier: MIT */
#ifndef CLUSPORT_CLUSAPI_BATCH_H
#define CLUSPORT_CLUSAPI_BATCH_H

/* This part of clusapi.h has the batches of the cluster registry: many changes as one, ports that
 * wait for them, and many reads at once. On Pacemaker a batch that sets properties can restart,
 * stop or move resources; see ClusterControl. */

#include "clusapi_types.h"

CLUSAPI_BEGIN

typedef enum _CLUSTER_REG_COMMAND {
    CLUSREG_COMMAND_NONE = 0,
    CLUSREG_SET_VALUE = 1,
    CLUSREG_CREATE_KEY = 2,
    CLUSREG_DELETE_KEY = 3,
    CLUSREG_DELETE_VALUE = 4,
    CLUSREG_SET_KEY_SECURITY = 5,
    CLUSREG_VALUE_DELETED = 6,
    CLUSREG_READ_KEY = 7,
    CLUSREG_READ_VALUE = 8,
    CLUSREG_READ_ERROR = 9,
    CLUSREG_CONTROL_COMMAND = 10,
    CLUSREG_CONDITION_EXISTS = 11,
    CLUSREG_CONDITION_NOT_EXISTS = 12,
    CLUSREG_CONDITION_IS_EQUAL = 13,
    CLUSREG_CONDITION_IS_NOT_EQUAL = 14,
    CLUSREG_CONDITION_IS_GREATER_THAN = 15,
    CLUSREG_CONDITION_IS_LESS_THAN = 16,
    CLUSREG_CONDITION_KEY_EXISTS = 17,
    CLUSREG_CONDITION_KEY_NOT_EXISTS = 18,
    CLUSREG_LAST_COMMAND = 19,
} CLUSTER_REG_COMMAND;

/* ==== a batch: all of its commands or none ====
 *
 * The changes of a batch are one transaction: other programs see all of them or none, and their
 * events follow each other. These commands change something:
 *
 *   CLUSREG_CREATE_KEY    opens the key wzName, and creates it and the keys above it if they are
 *                         missing. The following commands apply to its values
 *   CLUSREG_SET_VALUE     gives the value wzName the type dwOptions and the data lpData, cbData
 *   CLUSREG_DELETE_VALUE  deletes that value, which may be missing
 *   CLUSREG_DELETE_KEY    deletes that key, which may be missing, with all keys below it. The next
 *                         command on a value needs CLUSREG_CREATE_KEY before it
 *
 * Names of keys are relative to the batch's key. Values belong to that key until the first
 * CLUSREG_CREATE_KEY.
 *
 * A batch may set or delete values that show the properties of an object, but only those of one
 * key, and it must do nothing else: otherwise the result is ERROR_ACCESS_DENIED. If such a batch is
 * refused, no command number is returned.
 *
 * A batch is committed only if all its conditions hold in the registry as it was before the batch:
 *
 *   CLUSREG_CONDITION_EXISTS, _NOT_EXISTS          test a value
 *   CLUSREG_CONDITION_KEY_EXISTS, _KEY_NOT_EXISTS  test a key
 *   CLUSREG_CONDITION_IS_EQUAL, _IS_NOT_EQUAL,     compare a value with the command's data.
 *   _IS_GREATER_THAN, _IS_LESS_THAN                REG_DWORD and REG_QWORD are compared as numbers,
 *                                                  and all other types byte by byte. A missing
 *                                                  value, or one of another type, is not equal
 *
 * A batch has at most 4,096 commands, and changes at most 4 MiB of old and new values together
 * (ERROR_NOT_ENOUGH_QUOTA). Microsoft's manual does not explain the conditions; their meaning is
 * our choice. The sources are that manual and [MS-CMRP] 3.1.4.2.112. */

/* Creates an empty batch.
 *   hKey        must stay open until the batch is closed
 *   pHREGBATCH  out: the batch, which the caller closes with ClusterRegCloseBatch
 * ERROR_INVALID_PARAMETER (also if hKey is NULL), ERROR_INVALID_HANDLE, ERROR_NOT_ENOUGH_MEMORY. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCreateBatch(HKEY hKey, HREGBATCH *pHREGBATCH);
/* Adds a command. It does not ask the service, so a wrong name shows only when the batch is closed.
 *   wzName          a key or a value; NULL stands for the batch's key, or the default value
 *   dwOptions       a value's type, REG_*
 *   lpData, cbData  a value of at most 1 MiB; commands without a value ignore them
 * ERROR_INVALID_HANDLE, ERROR_INVALID_PARAMETER, ERROR_NO_UNICODE_TRANSLATION,
 * ERROR_NOT_ENOUGH_MEMORY (the batch can then no longer be committed). */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegBatchAddCommand(HREGBATCH hRegBatch,
                                                       CLUSTER_REG_COMMAND dwCommand,
                                                       LPCWSTR wzName, DWORD dwOptions,
                                                       const void *lpData, DWORD cbData);
/* Commits the batch (bCommit) or discards it, and closes the handle in any case.
 *   failedCommandNumber  out, may be NULL: the number of the refused command, from 0, or -1 if
 *                        there is none
 * ERROR_INVALID_HANDLE, ERROR_INVALID_DATA (a condition does not hold), ERROR_KEY_DELETED (the
 * batch's key), ERROR_INVALID_PARAMETER (a value without a key, or CLUSREG_DELETE_KEY without a
 * name), and the errors of ClusterRegCreateKey, ClusterRegSetValue, ClusterRegDeleteKey and
 * ClusterRegDeleteValue. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCloseBatch(HREGBATCH hRegBatch, BOOL bCommit,
                                                  INT *failedCommandNumber);
/* Works like ClusterRegCloseBatch. The manual does not describe the flags: here 0 discards the
 * batch, and any other value commits it. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCloseBatchEx(HREGBATCH hRegBatch, DWORD flags,
                                                    INT *failedCommandNumber);

/* ==== waiting for batches ====
 *
 * A batch port gets each batch that has changed something at a key or below it, as one
 * notification, in order, also across a restart of the service. It does not report the changes of
 * other functions; a port of CreateClusterNotifyPort reports both. The commands describe what has
 * changed, so that replaying them elsewhere gives the same result. Commands that changed nothing
 * are left out, and a deleted key has one command for each key below it. */

/* This is one command of a notification. Its pointers are valid until the notification is
 * closed. */
typedef struct _CLUSTER_BATCH_COMMAND {
    /* Besides the commands above there is CLUSREG_VALUE_DELETED, which has the old value. It comes
     * before CLUSREG_SET_VALUE and CLUSREG_DELETE_VALUE of a value that existed. */
    CLUSTER_REG_COMMAND Command;
    DWORD dwOptions;    /* the value's type, REG_* */
    LPCWSTR wzName;     /* a key's name is relative to the port's key, which is "" */
    const BYTE *lpData; /* the new or the deleted value; NULL if cbData is 0 */
    DWORD cbData;
} CLUSTER_BATCH_COMMAND;

/* Creates a port for all later batches that change hKey or the keys below it.
 *   hKey               may be closed after the call, but its cluster must stay open
 *   phBatchNotifyPort  out: the port, which the caller closes with ClusterRegCloseBatchNotifyPort
 * ERROR_INVALID_HANDLE, ERROR_INVALID_PARAMETER, ERROR_NOT_ENOUGH_MEMORY, or the service's
 * error. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCreateBatchNotifyPort(HKEY hKey,
                                                             HREGBATCHPORT *phBatchNotifyPort);
/* Closes the port. Threads that wait in ClusterRegGetBatchNotification return.
 * ERROR_INVALID_HANDLE. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCloseBatchNotifyPort(HREGBATCHPORT hBatchNotifyPort);
/* Waits for the next batch, without a time limit.
 *   phBatchNotification  out: the notification, which the caller closes with
 *                        ClusterRegBatchCloseNotification
 * ERROR_NO_MORE_ITEMS (the port was closed meanwhile), ERROR_INVALID_DATA (batches were lost,
 * because the port was not read for too long; read the key again, and continue),
 * ERROR_INVALID_HANDLE, ERROR_INVALID_PARAMETER, ERROR_NOT_ENOUGH_MEMORY (the next call returns the
 * same batch). */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegGetBatchNotification(
    HREGBATCHPORT hBatchNotify, HREGBATCHNOTIFICATION *phBatchNotification);
/* Returns the batch's next command. ERROR_NO_MORE_ITEMS, ERROR_INVALID_HANDLE,
 * ERROR_INVALID_PARAMETER. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegBatchReadCommand(HREGBATCHNOTIFICATION hBatchNotification,
                                                        CLUSTER_BATCH_COMMAND *pBatchCommand);
/* Closes a notification. ERROR_INVALID_HANDLE. */
CLUSAPI_FUNCTION LONG WINAPI
ClusterRegBatchCloseNotification(HREGBATCHNOTIFICATION hBatchNotification);

/* ==== a read batch: many values from one state of the registry ==== */

/* This is one answer of a reply. Its pointers are valid until the reply is closed. */
typedef struct _CLUSTER_READ_BATCH_COMMAND {
    CLUSTER_REG_COMMAND Command; /* CLUSREG_READ_VALUE, or CLUSREG_READ_ERROR */
    DWORD dwOptions;             /* the value's type, REG_*, or the error of reading it */
    LPCWSTR wzSubkeyName;        /* the name in the request; never NULL */
    LPCWSTR wzValueName;
    const BYTE *lpData; /* NULL if cbData is 0 */
    DWORD cbData;
} CLUSTER_READ_BATCH_COMMAND;

/* Creates an empty read batch.
 *   hKey            must stay open until the batch is closed
 *   phRegReadBatch  out: the batch, which the caller closes with ClusterRegCloseReadBatch
 * ERROR_INVALID_HANDLE, ERROR_INVALID_PARAMETER, ERROR_NOT_ENOUGH_MEMORY. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCreateReadBatch(HKEY hKey, HREGREADBATCH *phRegReadBatch);
/* Adds a value to the read batch.
 *   wzSubkeyName  relative to the batch's key; NULL stands for that key
 *   wzValueName   NULL stands for the default value
 * ERROR_INVALID_HANDLE, ERROR_INVALID_PARAMETER, ERROR_NO_UNICODE_TRANSLATION,
 * ERROR_NOT_ENOUGH_MEMORY. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegReadBatchAddCommand(HREGREADBATCH hRegReadBatch,
                                                           LPCWSTR wzSubkeyName,
                                                           LPCWSTR wzValueName);
/* Reads the values, and closes the batch's handle unless the result is ERROR_INVALID_PARAMETER.
 *   phRegReadBatchReply  out: the reply, which the caller closes with ClusterRegCloseReadBatchReply
 * A missing value is not an error of the call. ERROR_INVALID_HANDLE, ERROR_KEY_DELETED (the batch's
 * key), ERROR_NOT_ENOUGH_QUOTA (more than 4,096 names, or 16 MiB), ERROR_NOT_ENOUGH_MEMORY. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCloseReadBatch(HREGREADBATCH hRegReadBatch,
                                                      HREGREADBATCHREPLY *phRegReadBatchReply);
/* Works like ClusterRegCloseReadBatch. The flags have no effect: all values always come from one
 * state. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCloseReadBatchEx(HREGREADBATCH hRegReadBatch, DWORD flags,
                                                        HREGREADBATCHREPLY *phRegReadBatchReply);
/* Returns the next answer. There is one for each name, in the order in which they were added.
 * ERROR_NO_MORE_ITEMS, ERROR_INVALID_HANDLE, ERROR_INVALID_PARAMETER. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegReadBatchReplyNextCommand(
    HREGREADBATCHREPLY hRegReadBatchReply, CLUSTER_READ_BATCH_COMMAND *pBatchCommand);
/* Closes a reply. ERROR_INVALID_HANDLE. */
CLUSAPI_FUNCTION LONG WINAPI ClusterRegCloseReadBatchReply(HREGREADBATCHREPLY hRegReadBatchReply);

CLUSAPI_END

#endif
