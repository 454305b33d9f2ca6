#!/bin/bash
# SPDX-License-Identifier: MIT
# Does the job of balancer.py. If the reload fails or hangs, the reconciler runs this script again:
#   clusport reconcile --object 'resource/web-*' --exec 'balancer.sh FILE systemctl reload haproxy'
set -e
file=$1
shift
jq -r '"backend web", ([.objects[] | select(.state == "Online") | .properties | .Address // .ip | strings] | unique[] |
       select(test("\\A[0-9a-fA-F:.]+\\z")) | "    server \(.) \(.):80")' >"$file.new"
cmp -s "$file.new" "$file.loaded" && exit # the change does not concern the balancer
rm -f "$file.loaded"
mv "$file.new" "$file"
"$@"
cp "$file" "$file.loaded"
