#!/bin/bash
# SPDX-License-Identifier: MIT
# Does the job of balancer.py as a hook:
#   clusport watch --initial --batch --filter 'resource.*' --object 'resource/web-*' --exec 'balancer.sh FILE systemctl reload haproxy'
set -o pipefail
file=$1
shift
# With the exit code 75 the watch repeats the hook. Until then the file stays as it is.
trap 'exit 75' TERM # at the watch's time limit, as when a reload hangs
clusport resource list --object 'resource/web-*' --state Online --format json | jq -r '.resources[].name' |
    xargs -r -d '\n' -n 1 clusport resource show --format json |
    jq -r --slurp '"backend web", (map(.properties | .Address // .ip | strings) | unique[] |
                   select(test("\\A[0-9a-fA-F:.]+\\z")) | "    server \(.) \(.):80")' >"$file.new" || exit 75
cmp -s "$file.new" "$file.loaded" && exit
rm -f "$file.loaded"
mv "$file.new" "$file" || exit 75
"$@" & # unlike a command, `wait` does not hold up the trap
wait $! && cp "$file" "$file.loaded" || exit 75
