/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_PROGRESS_H
#define CHANGE_PROGRESS_H

/* The words with which ClusportPartToOnline and ClusportPartToOffline begin: clusport.h. */

#define PROGRESS_REACHED "reached"
#define PROGRESS_UNDER_WAY "under-way"
#define PROGRESS_CHECKING "checking"
#define PROGRESS_FAILED "failed"
#define PROGRESS_BLOCKED "blocked"
#define PROGRESS_OVERTAKEN "overtaken"

/* These are parts of ClusportPartDetail by which `clusport apply` knows a resource's condition. */
#define DETAIL_IN_MAINTENANCE "in maintenance: it is not checked"
#define DETAIL_OF_LOSS "has not checked it yet"

#endif
