/* SPDX-License-Identifier: MIT */
#include "cli/objects/control.h"

#include <stdlib.h>

#include "cli/text/text.h"

/* Calls the control function for the kind of handle that the code names. */
static DWORD control_by_code(void *handle, DWORD code, void *input, DWORD input_size, void *answer,
                             DWORD size, DWORD *ret_size)
{
    switch (CLUSCTL_GET_CONTROL_OBJECT(code)) {
    case CLUS_OBJECT_RESOURCE:
        return ClusterResourceControl(handle, NULL, code, input, input_size, answer, size,
                                      ret_size);
    case CLUS_OBJECT_GROUP:
        return ClusterGroupControl(handle, NULL, code, input, input_size, answer, size, ret_size);
    case CLUS_OBJECT_NODE:
        return ClusterNodeControl(handle, NULL, code, input, input_size, answer, size, ret_size);
    default:
        return ClusterControl(handle, NULL, code, input, input_size, answer, size, ret_size);
    }
}

DWORD send_control(void *handle, DWORD code, void *input, DWORD input_size)
{
    return control_by_code(handle, code, input, input_size, NULL, 0, NULL);
}

void *ask_object(void *handle, DWORD code, DWORD *ret_size, DWORD *ret_error)
{
    DWORD size = 4096, r;
    void *answer = NULL;
    do {
        free(answer);
        answer = or_exit(calloc(1, (size_t)size + sizeof(WCHAR)));
        r = control_by_code(handle, code, NULL, 0, answer, size, &size);
    } while (r == ERROR_MORE_DATA);
    if (r == ERROR_SUCCESS) {
        *ret_size = size;
        return answer;
    }
    free(answer);
    *ret_error = r;
    return NULL;
}
