#!/bin/bash
# SPDX-License-Identifier: MIT
# Runs a lab of one clusportd with the embedded engine, without namespaces. It has the functions of nodes.sh that apply to it.
# shellcheck disable=SC2154 # clusport-lab sets the variables

in_node() { # node command...
    CLUSPORT_SOCKET=$lab/$1/clusport.sock PATH=$lab/sbin:$PATH exec "${@:2}"
}

up() {
    create_folder
    mkdir -p "$lab/node1/log"
    ln -s "$build" "$lab/node1/build"
    touch "$lab/embedded" "$lab/stopped" # a service that has never started has nothing to stop
    start node1
    rm "$lab/stopped"
}

# The service gets no bus, so it cannot start or stop a unit of this machine.
switch_on() {
    local node=$lab/node1
    is_off "$node/clusport" || return 0
    rm -f "$node/paused"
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

switch_off() {
    local pid
    if pid=$(pid_of "$lab/node1/clusport"); then end "$pid"; fi
}
signal_node() { # signal
    kill "-$1" "$(pid_of "$lab/node1/clusport")" 2>/dev/null || fail "node1 is off; 'clusport-lab start node1' starts it"
}
status() {
    if is_off "$lab/node1/clusport"; then
        echo "node1 is off"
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

down() {
    (stop_resources) || true
    switch_off
    rm -rf --one-file-system /run/clusport-agents/*"-tmp-clusport=2Dlab=2D${name//-/=2D}-node1-clusport" # root's, on btrfs
    rm -rf --one-file-system "$lab"
}
