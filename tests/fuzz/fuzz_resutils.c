/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include <resapi.h>
#include <stdlib.h>

struct block {
    LPWSTR text;
    DWORD number;
    LPBYTE data;
    DWORD size;
};

/* A program's WCHARs are the wire's here, so the lists are those of the seeds for property_list. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const RESUTIL_PROPERTY_ITEM table[] = {
        {.Name = (LPWSTR)L"Name",
         .Format = CLUSPROP_FORMAT_SZ,
         .Offset = offsetof(struct block, text)},
        {.Name = (LPWSTR)L"Number",
         .Format = CLUSPROP_FORMAT_DWORD,
         .Maximum = MAXDWORD,
         .Offset = offsetof(struct block, number)},
        {.Name = (LPWSTR)L"Data",
         .Format = CLUSPROP_FORMAT_BINARY,
         .Offset = offsetof(struct block, data)},
        {0},
    };
    void *list = malloc(size + 1); /* aligned, and a checker sees what is read behind it */
    struct block b = {0};
    LPWSTR text = NULL;
    DWORD error;

    memcpy(list, data, size);
    error = ResUtilVerifyPrivatePropertyList(list, (DWORD)size);
    CHECK(error == ERROR_SUCCESS || error == ERROR_INVALID_DATA);
    if (ResUtilFindSzProperty(list, (DWORD)size, L"Name", &text) == ERROR_SUCCESS)
        CHECK((size_t)lstrlenW(text) * sizeof(WCHAR) < size);
    LocalFree(text);
    if (ResUtilVerifyPropertyTable(table, NULL, TRUE, list, (DWORD)size, (LPBYTE)&b) ==
        ERROR_SUCCESS)
        CHECK(b.size < size);
    ResUtilFreeParameterBlock((LPBYTE)&b, NULL, table);
    free(list);
    return 0;
}
