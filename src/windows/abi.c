/* SPDX-License-Identifier: MIT */
#include "clusapi_windows.h"

/* windows.h makes each program refer to the symbol of its WCHAR width. The library exports only the
 * symbol of its own width, so a program with the wrong width fails to link. */
const char CLUSAPI_WCHAR_SYMBOL = 1;
