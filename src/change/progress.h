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

#endif
