/* SPDX-License-Identifier: MIT */
#include "truth.h"

enum truth truth_of(DWORD error)
{
    if (error == ERROR_SUCCESS || error == ERROR_RESOURCE_PROPERTIES_STORED)
        return TRUTH_DONE;
    if (error == RPC_S_CALL_FAILED || error == ERROR_TIMEOUT)
        return TRUTH_MAY_BE_DONE;
    for (size_t i = 0; refusals[i] != error; i++)
        EXPECT(refusals[i] != 0, "no fault explains error %u", error);
    return TRUTH_NOT_DONE;
}

void expect_truth(DWORD error, bool is_done, const char *what)
{
    enum truth reported = truth_of(error);
    EXPECT(reported != TRUTH_DONE || is_done, "%s: reported as done, and it is not", what);
    EXPECT(reported != TRUTH_NOT_DONE || !is_done,
           "%s: error %u says that it is not done, but it is", what, error);
}

void expect_read(DWORD error, const char *what)
{
    truth_of(error);
    EXPECT(error == ERROR_SUCCESS || faults_hit() > 0, "%s: error %u for nothing", what, error);
}

DWORD error_of(bool success)
{
    return success ? ERROR_SUCCESS : GetLastError();
}

bool group_is_there(HCLUSTER cluster, LPCWSTR name)
{
    HGROUP found = OpenClusterGroup(cluster, name);
    EXPECT(found || GetLastError() == ERROR_GROUP_NOT_FOUND, "error %u", GetLastError());
    if (found)
        CloseClusterGroup(found);
    return found != NULL;
}

bool resource_is_there(HCLUSTER cluster, LPCWSTR name)
{
    HRESOURCE found = OpenClusterResource(cluster, name);
    EXPECT(found || GetLastError() == ERROR_RESOURCE_NOT_FOUND, "error %u", GetLastError());
    if (found)
        CloseClusterResource(found);
    return found != NULL;
}

void drop_group(HCLUSTER cluster, LPCWSTR name)
{
    HGROUP found = OpenClusterGroup(cluster, name);
    if (!found)
        return;
    EXPECT_CODE(DeleteClusterGroup(found), ERROR_SUCCESS);
    CloseClusterGroup(found);
}

void drop_resource(HCLUSTER cluster, LPCWSTR name)
{
    HRESOURCE found = OpenClusterResource(cluster, name);
    if (!found)
        return;
    EXPECT_CODE(DeleteClusterResource(found), ERROR_SUCCESS);
    CloseClusterResource(found);
}
