/* SPDX-License-Identifier: MIT */
#include <dlfcn.h>

#include "windows.h"
#include "windows/last_error.h"

#if __SIZEOF_WCHAR_T__ == 4
#define LIBRARY(name) "lib" name ".so.0"
#else
#define LIBRARY(name) "lib" name "-w16.so.0"
#endif

static const struct {
    const WCHAR *name;
    const char *library;
} libraries[] = {
    {L"clusapi", LIBRARY("clusapi")},
    {L"kernel32", LIBRARY("clusapi")},
    {L"resutils", LIBRARY("resutils")},
};

static bool is_library_name(const WCHAR *path, const WCHAR *library)
{
    const WCHAR *name = path;
    WCHAR file[16];

    for (; *path; path++)
        if (*path == '\\' || *path == '/')
            name = path + 1;
    wcscpy_s(file, ARRAYSIZE(file), library);
    if (lstrcmpiW(name, file) == 0)
        return true;
    wcscat_s(file, ARRAYSIZE(file), L".dll");
    return lstrcmpiW(name, file) == 0;
}

HMODULE WINAPI LoadLibraryW(LPCWSTR lpLibFileName)
{
    API_CALL;
    void *library = NULL;

    for (size_t i = 0; lpLibFileName && i < ARRAYSIZE(libraries); i++)
        if (is_library_name(lpLibFileName, libraries[i].name))
            library = dlopen(libraries[i].library, RTLD_NOW);
    if (!library)
        SetLastError(ERROR_MOD_NOT_FOUND);
    return (HMODULE)library;
}

FARPROC WINAPI GetProcAddress(HMODULE hModule, LPCSTR lpProcName)
{
    API_CALL;
    void *function = hModule && lpProcName ? dlsym(hModule, lpProcName) : NULL;

    if (!function)
        SetLastError(ERROR_PROC_NOT_FOUND);
    return (FARPROC)function;
}

BOOL WINAPI FreeLibrary(HMODULE hLibModule)
{
    API_CALL;

    if (hLibModule && dlclose(hLibModule) == 0)
        return TRUE;
    SetLastError(ERROR_INVALID_HANDLE);
    return FALSE;
}
