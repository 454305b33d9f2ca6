// SPDX-License-Identifier: MIT
//
// Chapter "notification": a worker thread waits for changes of groups; Ctrl+C or closing the program ends it. The
// main thread waits for both.

#include <clusapi.h>
#include <resapi.h>
#include <stdio.h>
#include <windows.h>

#define GROUP_KEY 17

static HANDLE g_hStop;
static LONG g_nEvents;

static BOOL WINAPI OnControl(DWORD dwCtrlType)
{
    if (dwCtrlType != CTRL_C_EVENT)
        return FALSE;
    SetEvent(g_hStop);
    return TRUE;
}

static LPCWSTR FilterName(DWORD dwFilter)
{
    switch (dwFilter) {
    case CLUSTER_CHANGE_GROUP_ADDED:
        return L"added";
    case CLUSTER_CHANGE_GROUP_DELETED:
        return L"deleted";
    case CLUSTER_CHANGE_GROUP_STATE:
        return L"state";
    default:
        return L"?";
    }
}

static DWORD WINAPI Watch(PCLUS_WORKER pWorker, LPVOID pParameter)
{
    HCHANGE hChange = (HCHANGE)pParameter;
    HANDLE hEvents[2];

    hEvents[0] = g_hStop;
    GetNotifyEventHandle(hChange, &hEvents[1]);
    while (!ClusWorkerCheckTerminate(pWorker) &&
           WaitForMultipleObjects(2, hEvents, FALSE, INFINITE) == WAIT_OBJECT_0 + 1) {
        WCHAR szName[MAX_PATH];
        DWORD cchName = ARRAYSIZE(szName), dwFilter;
        DWORD_PTR dwKey;

        while (GetClusterNotify(hChange, &dwKey, &dwFilter, szName, &cchName, 0) == ERROR_SUCCESS) {
            InterlockedIncrement(&g_nEvents);
            wprintf(L"%Iu %s: %s\n", dwKey, FilterName(dwFilter), szName);
            cchName = ARRAYSIZE(szName);
        }
    }
    return ERROR_SUCCESS;
}

int main(void)
{
    HCLUSTER hCluster = OpenCluster(NULL);
    HCHANGE hChange;
    CLUS_WORKER Worker;

    g_hStop = CreateEvent(NULL, TRUE, FALSE, NULL);
    hChange = CreateClusterNotifyPort((HCHANGE)INVALID_HANDLE_VALUE, hCluster,
                                      CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_DELETED |
                                          CLUSTER_CHANGE_GROUP_STATE,
                                      GROUP_KEY);
    if (hChange == NULL || !SetConsoleCtrlHandler(OnControl, TRUE) ||
        ClusWorkerCreate(&Worker, Watch, hChange) != ERROR_SUCCESS) {
        wprintf(L"failed: %lu\n", GetLastError());
        return 1;
    }
    wprintf(L"waiting\n");
    WaitForSingleObject(Worker.hThread, INFINITE);
    ClusWorkerTerminate(&Worker);
    wprintf(L"%ld events\n", g_nEvents);
    CloseClusterNotifyPort(hChange);
    CloseCluster(hCluster);
    CloseHandle(g_hStop);
    return 0;
}
