/* SPDX-License-Identifier: MIT */
#include "cli/apply/plan.h"
