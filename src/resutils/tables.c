/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "resutils/list.h"
#include "resutils/values.h"

/* A parameter block contains numbers as they are, and pointers to texts and data. After the pointer
 * of a MULTI_SZ or BINARY value comes its size in bytes. */
struct value_data {
    const void *at;
    DWORD size;
};

/* Returns the size of a number in a parameter block, or 0 if the block contains a pointer. */
static DWORD number_size(DWORD format)
{
    switch (format) {
    case CLUSPROP_FORMAT_DWORD:
    case CLUSPROP_FORMAT_LONG:
        return sizeof(DWORD);
    case CLUSPROP_FORMAT_ULARGE_INTEGER:
    case CLUSPROP_FORMAT_LARGE_INTEGER:
    case CLUSPROP_FORMAT_FILETIME:
        return sizeof(ULONGLONG);
    default:
        return 0;
    }
}

static BOOL has_size(DWORD format)
{
    return format == CLUSPROP_FORMAT_MULTI_SZ || format == CLUSPROP_FORMAT_BINARY;
}

static DWORD registry_type_of_format(DWORD format)
{
    switch (format) {
    case CLUSPROP_FORMAT_SZ:
        return REG_SZ;
    case CLUSPROP_FORMAT_EXPAND_SZ:
        return REG_EXPAND_SZ;
    case CLUSPROP_FORMAT_MULTI_SZ:
        return REG_MULTI_SZ;
    case CLUSPROP_FORMAT_BINARY:
        return REG_BINARY;
    default:
        return number_size(format) == sizeof(DWORD) ? REG_DWORD : REG_QWORD;
    }
}

static struct value_data data_of_text(LPCWSTR text)
{
    return (struct value_data){text ? text : L"",
                               ((DWORD)lstrlenW(text) + 1) * (DWORD)sizeof(WCHAR)};
}

/* ---- parameter blocks ---- */

static void *block_pointer(const RESUTIL_PROPERTY_ITEM *item, const BYTE *block)
{
    void *p;
    memcpy(&p, block + item->Offset, sizeof(p));
    return p;
}

static struct value_data block_get(const RESUTIL_PROPERTY_ITEM *item, const BYTE *block)
{
    struct value_data d = {block + item->Offset, number_size(item->Format)};

    if (d.size > 0)
        return d;
    if (!has_size(item->Format))
        return data_of_text(block_pointer(item, block));
    memcpy(&d.size, block + item->Offset + sizeof(void *), sizeof(d.size));
    d.at = block_pointer(item, block);
    return d;
}

/* Replaces a value in the block by a copy of d. */
static DWORD block_set(const RESUTIL_PROPERTY_ITEM *item, BYTE *block, struct value_data d)
{
    void *copy;

    if (number_size(item->Format) > 0) {
        memcpy(block + item->Offset, d.at, number_size(item->Format));
        return ERROR_SUCCESS;
    }
    copy = d.at ? copy_data(d.at, d.size) : NULL;
    if (d.at && !copy)
        return ERROR_NOT_ENOUGH_MEMORY;
    LocalFree(block_pointer(item, block));
    memcpy(block + item->Offset, &copy, sizeof(copy));
    if (has_size(item->Format))
        memcpy(block + item->Offset + sizeof(copy), &d.size, sizeof(d.size));
    return ERROR_SUCCESS;
}

static struct value_data default_of_item(const RESUTIL_PROPERTY_ITEM *item)
{
    if (number_size(item->Format) == sizeof(DWORD))
        return (struct value_data){&item->Default, sizeof(DWORD)};
    if (number_size(item->Format) > 0) {
        static const ULONGLONG zero;
        return (struct value_data){item->ULargeIntData ? &item->ULargeIntData->Default
                                                       : (const void *)&zero,
                                   sizeof(zero)};
    }
    if (!item->lpDefault)
        return (struct value_data){0};
    return has_size(item->Format) ? (struct value_data){item->lpDefault, item->Minimum}
                                  : data_of_text(item->lpDefault);
}

DWORD WINAPI ResUtilDupParameterBlock(LPBYTE pOutParams, const BYTE *pInParams,
                                      const RESUTIL_PROPERTY_ITEM *pPropertyTable)
{
    DWORD error = ERROR_SUCCESS;

    if (!pOutParams || !pInParams || !pPropertyTable)
        return ERROR_INVALID_PARAMETER;
    for (const RESUTIL_PROPERTY_ITEM *i = pPropertyTable; i->Name; i++)
        if (number_size(i->Format) == 0) /* the new block is not initialized yet */
            memset(pOutParams + i->Offset, 0, sizeof(void *));
    for (const RESUTIL_PROPERTY_ITEM *i = pPropertyTable; i->Name && error == ERROR_SUCCESS; i++) {
        struct value_data d = block_get(i, pInParams);

        if (number_size(i->Format) == 0 && !block_pointer(i, pInParams))
            d = (struct value_data){0};
        error = block_set(i, pOutParams, d);
    }
    if (error != ERROR_SUCCESS)
        ResUtilFreeParameterBlock(pOutParams, NULL, pPropertyTable);
    return error;
}

void WINAPI ResUtilFreeParameterBlock(LPBYTE pOutParams, const BYTE *pInParams,
                                      const RESUTIL_PROPERTY_ITEM *pPropertyTable)
{
    if (!pOutParams || !pPropertyTable)
        return;
    for (const RESUTIL_PROPERTY_ITEM *i = pPropertyTable; i->Name; i++) {
        if (number_size(i->Format) > 0)
            continue;
        if (!pInParams || block_pointer(i, pInParams) != block_pointer(i, pOutParams))
            LocalFree(block_pointer(i, pOutParams));
        memset(pOutParams + i->Offset, 0, sizeof(void *));
    }
}

/* ---- from a property list to the registry ---- */

static BOOL within_limits(const RESUTIL_PROPERTY_ITEM *item, const void *data)
{
    DWORD value;
    BOOL is_signed =
        item->Format == CLUSPROP_FORMAT_LONG || (item->Flags & RESUTIL_PROPITEM_SIGNED);

    if (number_size(item->Format) != sizeof(DWORD)) {
        const RESUTIL_ULARGEINT_DATA *u = item->ULargeIntData;
        const RESUTIL_LARGEINT_DATA *s = item->LargeIntData;
        ULARGE_INTEGER large;

        if (number_size(item->Format) == 0 || !u)
            return TRUE;
        memcpy(&large, data, sizeof(large));
        return item->Format == CLUSPROP_FORMAT_LARGE_INTEGER
                   ? (LONGLONG)large.QuadPart >= s->Minimum.QuadPart &&
                         (LONGLONG)large.QuadPart <= s->Maximum.QuadPart
                   : large.QuadPart >= u->Minimum.QuadPart && large.QuadPart <= u->Maximum.QuadPart;
    }
    memcpy(&value, data, sizeof(value));
    return is_signed ? (LONG)value >= (LONG)item->Minimum && (LONG)value <= (LONG)item->Maximum
                     : value >= item->Minimum && value <= item->Maximum;
}

static const RESUTIL_PROPERTY_ITEM *find_item(const RESUTIL_PROPERTY_ITEM *table, LPCWSTR name)
{
    while (table->Name && lstrcmpiW(table->Name, name) != 0)
        table++;
    return table->Name ? table : NULL;
}

static DWORD check_property(const RESUTIL_PROPERTY_ITEM *item, const struct list_value *value)
{
    DWORD size = number_size(item->Format);

    if (item->Flags & RESUTIL_PROPITEM_READ_ONLY)
        return ERROR_RESOURCE_PROPERTY_UNCHANGEABLE;
    if (value->format != item->Format || (size > 0 && value->size != size))
        return ERROR_INVALID_DATA;
    return within_limits(item, value->data) ? ERROR_SUCCESS : ERROR_INVALID_PARAMETER;
}

/* Opens the key of an item, which is a subkey of `key` or `key` itself. */
static DWORD open_item_key(HKEY key, const RESUTIL_PROPERTY_ITEM *item, BOOL create, HKEY *ret)
{
    *ret = key;
    if (!item->KeyName)
        return ERROR_SUCCESS;
    return create
               ? (DWORD)ClusterRegCreateKey(key, item->KeyName, 0, KEY_ALL_ACCESS, NULL, ret, NULL)
               : (DWORD)ClusterRegOpenKey(key, item->KeyName, KEY_READ, ret);
}

static DWORD store_property(HKEY key, const RESUTIL_PROPERTY_ITEM *item,
                            const struct list_value *value)
{
    HKEY of_item;
    DWORD error = open_item_key(key, item, TRUE, &of_item);

    if (error != ERROR_SUCCESS)
        return error;
    error = ClusterRegSetValue(of_item, item->Name, registry_type_of_format(item->Format),
                               value->data, value->size);
    if (of_item != key)
        ClusterRegCloseKey(of_item);
    return error;
}

DWORD WINAPI ResUtilVerifyPropertyTable(const RESUTIL_PROPERTY_ITEM *pPropertyTable, PVOID Reserved,
                                        BOOL bAllowUnknownProperties, PVOID pInPropertyList,
                                        DWORD cbInPropertyListSize, LPBYTE pOutParams)
{
    struct list_reader r;
    struct list_property p;
    DWORD error = pPropertyTable && !Reserved ? list_open(&r, pInPropertyList, cbInPropertyListSize)
                                              : ERROR_INVALID_PARAMETER;

    while (error == ERROR_SUCCESS && (error = list_next(&r, &p)) == ERROR_SUCCESS) {
        const RESUTIL_PROPERTY_ITEM *item = find_item(pPropertyTable, p.name);

        if (item)
            error = check_property(item, &p.value);
        else if (!bAllowUnknownProperties)
            error = ERROR_INVALID_PARAMETER;
    }
    if (error == ERROR_INVALID_DATA && pPropertyTable && r.is_cut)
        return ERROR_INSUFFICIENT_BUFFER;
    if (error != ERROR_NO_MORE_ITEMS)
        return error;
    if (!pOutParams)
        return ERROR_SUCCESS;
    error = list_open(&r, pInPropertyList, cbInPropertyListSize);
    while (error == ERROR_SUCCESS && list_next(&r, &p) == ERROR_SUCCESS) {
        const RESUTIL_PROPERTY_ITEM *item = find_item(pPropertyTable, p.name);

        if (item)
            error = block_set(item, pOutParams, (struct value_data){p.value.data, p.value.size});
    }
    return error;
}

DWORD WINAPI ResUtilSetPropertyTable(HKEY hkeyClusterKey,
                                     const RESUTIL_PROPERTY_ITEM *pPropertyTable, PVOID Reserved,
                                     BOOL bAllowUnknownProperties, PVOID pInPropertyList,
                                     DWORD cbInPropertyListSize, LPBYTE pOutParams)
{
    struct list_reader r;
    struct list_property p;
    DWORD error = ResUtilVerifyPropertyTable(pPropertyTable, Reserved, bAllowUnknownProperties,
                                             pInPropertyList, cbInPropertyListSize, pOutParams);

    if (error == ERROR_SUCCESS)
        error = list_open(&r, pInPropertyList, cbInPropertyListSize);
    while (error == ERROR_SUCCESS && list_next(&r, &p) == ERROR_SUCCESS) {
        const RESUTIL_PROPERTY_ITEM *item = find_item(pPropertyTable, p.name);

        if (item)
            error = store_property(hkeyClusterKey, item, &p.value);
    }
    return error;
}

/* ---- from the registry to a parameter block ---- */

static DWORD load_property(HKEY key, const RESUTIL_PROPERTY_ITEM *item, BYTE *block,
                           BOOL check_required)
{
    HKEY of_item;
    DWORD type, size, wanted = number_size(item->Format);
    void *data;
    DWORD error = open_item_key(key, item, FALSE, &of_item);

    if (error == ERROR_SUCCESS) {
        error = registry_read_value(of_item, item->Name, &type, &data, &size);
        if (of_item != key)
            ClusterRegCloseKey(of_item);
    }
    if (error == ERROR_FILE_NOT_FOUND &&
        !(check_required && (item->Flags & RESUTIL_PROPITEM_REQUIRED)))
        return block_set(item, block, default_of_item(item));
    if (error != ERROR_SUCCESS)
        return error;
    if (type != registry_type_of_format(item->Format) || (wanted > 0 && size != wanted))
        error = ERROR_INVALID_DATA;
    else
        error = block_set(item, block, (struct value_data){data, size});
    LocalFree(data);
    return error;
}

DWORD WINAPI ResUtilGetPropertiesToParameterBlock(HKEY hkeyClusterKey,
                                                  const RESUTIL_PROPERTY_ITEM *pPropertyTable,
                                                  LPBYTE pOutParams,
                                                  BOOL bCheckForRequiredProperties,
                                                  LPWSTR *pszNameOfPropInError)
{
    if (!pPropertyTable || !pOutParams)
        return ERROR_BAD_ARGUMENTS;
    for (const RESUTIL_PROPERTY_ITEM *i = pPropertyTable; i->Name; i++) {
        DWORD error = load_property(hkeyClusterKey, i, pOutParams, bCheckForRequiredProperties);

        if (error != ERROR_SUCCESS) {
            if (pszNameOfPropInError)
                *pszNameOfPropInError = i->Name;
            return error;
        }
    }
    return ERROR_SUCCESS;
}

/* ---- output of lists ---- */

/* Writes to the caller's buffer, and also counts the bytes that do not fit. */
struct list_writer {
    BYTE *at;
    DWORD capacity, used;
};

static void list_put(struct list_writer *w, const void *data, DWORD size)
{
    if (size > 0 && w->used <= w->capacity && size <= w->capacity - w->used)
        memcpy(w->at + w->used, data, size);
    w->used += size;
}

static void list_put_value(struct list_writer *w, DWORD syntax, struct value_data d)
{
    static const BYTE padding[3];

    list_put(w, &syntax, sizeof(syntax));
    list_put(w, &d.size, sizeof(d.size));
    list_put(w, d.at, d.size);
    list_put(w, padding, ALIGN_CLUSPROP(d.size) - d.size);
}

static DWORD list_finish_output(const struct list_writer *w, LPDWORD ret_written,
                                LPDWORD ret_required)
{
    BOOL fits = w->used <= w->capacity;

    if (ret_written)
        *ret_written = fits ? w->used : 0;
    if (ret_required)
        *ret_required = w->used;
    return fits ? ERROR_SUCCESS : ERROR_MORE_DATA;
}

DWORD WINAPI ResUtilEnumProperties(const RESUTIL_PROPERTY_ITEM *pPropertyTable,
                                   LPWSTR pszOutProperties, DWORD cbOutPropertiesSize,
                                   LPDWORD pcbBytesReturned, LPDWORD pcbRequired)
{
    struct list_writer w = {(BYTE *)pszOutProperties, pszOutProperties ? cbOutPropertiesSize : 0,
                            0};
    const WCHAR end = 0;

    if (!pPropertyTable)
        return ERROR_INVALID_PARAMETER;
    for (const RESUTIL_PROPERTY_ITEM *i = pPropertyTable; i->Name; i++) {
        struct value_data name = data_of_text(i->Name);
        list_put(&w, name.at, name.size);
    }
    list_put(&w, &end, sizeof(end));
    return list_finish_output(&w, pcbBytesReturned, pcbRequired);
}

DWORD WINAPI ResUtilPropertyListFromParameterBlock(const RESUTIL_PROPERTY_ITEM *pPropertyTable,
                                                   PVOID pOutPropertyList,
                                                   LPDWORD pcbOutPropertyListSize,
                                                   const BYTE *pInParams, LPDWORD pcbBytesReturned,
                                                   LPDWORD pcbRequired)
{
    struct list_writer w = {pOutPropertyList, 0, 0};
    DWORD count = 0;
    const DWORD end_mark = CLUSPROP_SYNTAX_ENDMARK;

    if (!pPropertyTable || !pInParams || !pcbOutPropertyListSize)
        return ERROR_INVALID_PARAMETER;
    w.capacity = pOutPropertyList ? *pcbOutPropertyListSize : 0;
    while (pPropertyTable[count].Name)
        count++;
    list_put(&w, &count, sizeof(count));
    for (const RESUTIL_PROPERTY_ITEM *i = pPropertyTable; i->Name; i++) {
        list_put_value(&w, CLUSPROP_SYNTAX_NAME, data_of_text(i->Name));
        list_put_value(&w, CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, i->Format),
                       block_get(i, pInParams));
        list_put(&w, &end_mark, sizeof(end_mark));
    }
    return list_finish_output(&w, pcbBytesReturned, pcbRequired);
}

DWORD WINAPI ResUtilGetProperties(HKEY hkeyClusterKey, const RESUTIL_PROPERTY_ITEM *pPropertyTable,
                                  PVOID pOutPropertyList, DWORD cbOutPropertyListSize,
                                  LPDWORD pcbBytesReturned, LPDWORD pcbRequired)
{
    SIZE_T size = 1;
    BYTE *block;
    DWORD error;

    if (!pPropertyTable)
        return ERROR_BAD_ARGUMENTS;
    for (const RESUTIL_PROPERTY_ITEM *i = pPropertyTable; i->Name; i++)
        if (size < i->Offset + 2 * sizeof(void *))
            size = i->Offset + 2 * sizeof(void *);
    block = LocalAlloc(LMEM_ZEROINIT, size);
    if (!block)
        return ERROR_NOT_ENOUGH_MEMORY;
    error = ResUtilGetPropertiesToParameterBlock(hkeyClusterKey, pPropertyTable, block, TRUE, NULL);
    if (error == ERROR_SUCCESS)
        error = ResUtilPropertyListFromParameterBlock(pPropertyTable, pOutPropertyList,
                                                      &cbOutPropertyListSize, block,
                                                      pcbBytesReturned, pcbRequired);
    ResUtilFreeParameterBlock(block, NULL, pPropertyTable);
    LocalFree(block);
    return error;
}
