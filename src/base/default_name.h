/* SPDX-License-Identifier: MIT */
#ifndef BASE_DEFAULT_NAME_H
#define BASE_DEFAULT_NAME_H

#define DEFAULT_CLUSTER_NAME "cluster"

#endif
