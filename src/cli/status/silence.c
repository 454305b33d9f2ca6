/* SPDX-License-Identifier: MIT */
#include "cli/status/silence.h"

#include "cli/text/text.h"
#include "cli/text/times.h"

#define FURTHEST_S ((7 * 24 + 1) * 3600L) /* as in the notifier's silence.py */

json_t *silence_read(HCLUSTER cluster)
{
    BYTE data[16384];
    DWORD size = sizeof(data);
    json_t *stored = NULL, *silence = NULL;
    HKEY root = GetClusterKey(cluster, KEY_READ), key;
    if (!root)
        return NULL;
    if (ClusterRegOpenKey(root, L"ClusPort\\Notify", KEY_READ, &key) == ERROR_SUCCESS) {
        if (ClusterRegQueryValue(key, L"silence", NULL, data, &size) == ERROR_SUCCESS)
            stored = json_loadb((const char *)data, size, 0, NULL);
        ClusterRegCloseKey(key);
    }
    ClusterRegCloseKey(root);
    const char *until = json_text_field(stored, "until");
    int64_t until_ms;
    const int64_t left_s = parse_json_time(until, &until_ms) ? until_ms / 1000 - time(NULL) : 0;
    if (left_s > 0 && left_s <= FURTHEST_S)
        silence = or_exit(json_pack("{s:s, s:s, s:s}", "until", until, "by",
                                    json_text_field(stored, "by"), "reason",
                                    json_text_field(stored, "reason")));
    json_decref(stored);
    return silence;
}
