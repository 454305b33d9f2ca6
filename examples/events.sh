#!/bin/bash
# SPDX-License-Identifier: MIT
# Prints the cluster's events as lines of JSON, and continues after an interruption without a gap:
#   events.sh 'http://localhost:12587/api/v1/events?initial=1&filter=group.*'
last=
while true; do
    id=$last type='' data=''
    while IFS= read -r line; do
        case $line in
        'HTTP/'*' 4'*) echo "refused: $line" >&2 && exit 1 ;; # 410: the position is gone
        'id: '*) id=${line#id: } ;;
        'event: '*) type=${line#event: } ;;
        'data: '*) data=${line#data: } ;;
        '') # the message is complete
            [ -n "$type" ] || [ -z "$data" ] || printf '%s\n' "$data"
            last=$id type='' data=''
            ;;
        esac
    done < <(curl --silent --no-buffer --include --header "Last-Event-ID: $last" "$1")
    sleep 1
done
