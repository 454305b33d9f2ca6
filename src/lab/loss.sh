#!/bin/bash
# SPDX-License-Identifier: MIT
# Waits until the cluster has noticed the loss of a node, and explains why a node is off.
# shellcheck disable=SC2154,SC2034 # the variables are those of clusport-lab

# Prints what a node's service says about the lost node: stale, present or gone.
view_of() { # observer lost
    (in_node "$1" timeout 10 clusport status --format json) | python3 -IS -c '
import json, sys
status, lost = json.load(sys.stdin), sys.argv[1]
states = [each["state"] for each in status["nodes"] if each["name"] == lost]
states += [each["state"] for each in status["groups"] if each["owner"] == lost]
is_unfenced = any("fencing" in each for each in status["problems"] if each["name"] == lost)
if status["stale"] and status.get("stale_reason") != "checking":
    print("stale")
elif is_unfenced or {"Up", "Paused", "Online"} & set(states):
    print("present")
else:
    print("gone")' "$(name_in_cluster "$2")"
}

has_noticed() { # observer lost
    [ ! -e "$lab/$1/paused" ] || return 0
    (in_node "$1" pgrep -x clusportd) >/dev/null || return 0 # this node answers no client
    if ! is_off "$lab/$2"; then # fencing has rebooted it
        is_member "$2"
        return
    fi
    case $(view_of "$1" "$2") in
    gone) return 0 ;;
    # The states are also stale during an election, but the old ones are valid again after it.
    stale) ! [[ $(in_node "$1" corosync-quorumtool -s) =~ Quorate:\ +Yes ]] ;;
    *) return 1 ;;
    esac
}

await_loss() { # node...
    local lost observer limit=90 period=0.5
    [ "$(<"$lab/timing")" != cloud ] || limit=400 period=2
    for lost; do
        for observer in $nodes; do
            wait_until $limit has_noticed "$observer" "$lost" 2>/dev/null ||
                fail "$lost is off, but the cluster has not fenced it after $SECONDS s" \
                    "(fencing: $(<"$lab/fencing")); see 'clusport status'"
        done
    done
}

# Prints the scheduler's last reason to fence a node, if it is from the node's last boot.
find_fencing_reason() ( # node
    [ ! -e "$lab/untidy" ] || export TZ=IST-5:30
    newest=$(date -r "$lab/$1/pid" +%s) reason=''
    pattern=" $(name_in_cluster "$1") will be fenced: "
    while read -r month day time text; do
        at=$(date -d "$month $day $time" +%s) || continue
        [ "$at" -lt "$newest" ] || newest=$at reason=${text#*"$pattern"}
    done < <(grep -ahsF "$pattern" "$lab"/node*/log/pacemaker/pacemaker.log)
    echo "$reason"
)

explain_off() { # node
    local cause reason=''
    cause=$(cat "$lab/$1/off" 2>/dev/null) || cause="not by the lab; see $lab/$1/log"
    [[ $cause != fenced* ]] || reason=$(find_fencing_reason "$1")
    echo "  $cause${reason:+: $reason}"
}
