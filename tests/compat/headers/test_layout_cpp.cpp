/* SPDX-License-Identifier: MIT */
#include "test_layout.c"

#include <windows.h>

/* In C++ these find the size of the array; it is enough that this compiles. */
__attribute__((unused)) static inline void test_arrays()
{
    WCHAR text[8];

    wcscpy_s(text, L"a");
    wcscat_s(text, L"b");
    swprintf_s(text, L"%s%d", L"c", 1);
    swprintf_s(text, ARRAYSIZE(text), L"%s", L"d");
}
