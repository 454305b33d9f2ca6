#!/bin/bash
# SPDX-License-Identifier: MIT
# Runs a lab of one clusportd with the embedded engine, without namespaces. It has the functions of nodes.sh that apply to it.
# shellcheck disable=SC2154,SC2034 # the variables are those of clusport-lab

in_node() { # node command...
    CLUSPORT_SOCKET=$lab/$1/clusport.sock PATH=$lab/sbin:$PATH exec "${@:2}"
}

# Returns whether this process descends from `supervise` or `adopt`, whose arguments name the lab.
is_supervised() {
    local pid=$PPID
    until grep -qsxzF -- "$lab" "/proc/$pid/cmdline"; do
        pid=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$pid/status" 2>/dev/null) || return 1
    done
}

up() {
    create_folder
    mkdir -p "$lab/node1/log" "$lab/adopters"
    ln -s "$build" "$lab/node1/build"
    touch "$lab/embedded" "$lab/stopped" # a service that has never started has nothing to stop
    copy_agents
    start node1
    rm "$lab/stopped"
}

# The service gets no bus, so it cannot start or stop a unit of this machine.
switch_on() {
    local node=$lab/node1
    is_off "$node/clusport" || return 0
    rm -f "$node"/{paused,off}
    install -d -m 700 "$node/clusport"
    # shellcheck disable=SC2086 # the options are words
    DBUS_SYSTEM_BUS_ADDRESS=unix:path=$lab/no-bus CLUSPORT_SOCKET=$node/clusport.sock \
        setsid "$node/build/src/service/clusportd" --engine embedded \
        --cluster-name "$name" --node-name node1 --types "$lab/types" --ocf-path "$lab/agents:/usr/lib/ocf/resource.d" \
        --state "$node/clusport" --socket "$node/clusport.sock" ${CLUSPORT_LAB_OPTIONS-} </dev/null >>"$node/log/clusportd" 2>&1 &
    echo $! >"$node/clusport/pid"
}

answers() {
    (in_node node1 clusport wait --for service --timeout 1s) >/dev/null 2>&1 && return
    ! is_off "$lab/node1/clusport" || fail "clusportd does not start: $(tail -n 5 "$lab/node1/log/clusportd")"
    return 1
}
start() {
    switch_on
    wait_until 60 answers || fail "clusportd does not answer"
}

switch_off() { # node cause
    local pid
    pid=$(pid_of "$lab/node1/clusport") || return 0
    note_cause "$@"
    end "$pid"
}
await_loss() { :; } # no other node could still show the old states
signal_node() { # signal
    kill "-$1" "$(pid_of "$lab/node1/clusport")" 2>/dev/null || fail "node1 is off; 'clusport-lab start node1' starts it"
}
status() {
    if is_off "$lab/node1/clusport"; then
        echo "node1 is off"
        sed 's/^/  /' "$lab/node1/off" 2>/dev/null ||
            echo "  clusportd has exited; see $lab/node1/log/clusportd"
    elif [ -e "$lab/node1/paused" ]; then
        echo "node1 is paused"
    else
        in_node node1 clusport status
    fi
}

# Root's mounts and addresses are those of the machine, and would outlast the processes.
stop_resources() {
    local group
    [ "$EUID" -eq 0 ] && [ ! -e "$lab/stopped" ] || return 0
    touch "$lab/stopped"
    is_off "$lab/node1/clusport" || signal_node CONT
    start
    while IFS= read -r group; do
        (in_node node1 clusport group offline "$group" --wait --timeout 30s) >/dev/null || true
    done < <(in_node node1 clusport status --format json |
        python3 -c 'import json, sys; sys.stdout.writelines(g["id"] + "\n" for g in json.load(sys.stdin)["groups"])')
}

prepare_end() {
    (save_answers) || true
    (stop_resources) || true
}

# Kills an adopter's children, whose own children take their place. Succeeds once it has exited.
drain_adopter() { # pid
    grep -qsxzF -- "$lab" "/proc/$1/cmdline" || return 0
    pkill -KILL -P "$1"
    return 1
}

down() {
    local note period=0.02
    prepare_end
    switch_off node1 "ended with the lab"
    for note in "$lab"/adopters/*; do
        wait_until 10 drain_adopter "${note##*/}" || true # a child may be another user's
    done
    (keep_logs) || true
    rm -rf --one-file-system /run/clusport-agents/*"-tmp-clusport=2Dlab=2D${name//-/=2D}-node1-clusport" # root's, on btrfs
    rm -rf --one-file-system "$lab"
}
