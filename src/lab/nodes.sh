#!/bin/bash
# SPDX-License-Identifier: MIT
# Runs a lab of Pacemaker nodes.
#
# A lab is a process with its own process ids, mounts and network: it is the nodes' switch and the power switch that their
# fence agent asks. Each node is such a process inside it. So killing one process ends a node, or the lab, with all it has.
# An ordinary user is root in a user namespace around all that, where subordinate ids give Pacemaker its own user.
# shellcheck disable=SC2154,SC2034 # the variables are those of clusport-lab

as_root=()
[ "$EUID" -eq 0 ] || as_root=(--map-root-user --map-auto)

# Runs a command in the namespaces of a process, and in its root folder: in a container the machine's own may be
# another one. The command ends when its caller is killed.
enter() { # pid command...
    local kind kinds=() restore=() folder=$PWD
    [ -d "/proc/$1/root$folder" ] || folder=/
    for kind in user uts ipc; do # an ordinary user may not enter those of the machine, not even from within
        [ "/proc/$1/ns/$kind" -ef "/proc/self/ns/$kind" ] || kinds+=("--$kind")
    done
    if [ -t 0 ]; then # Ctrl-C would kill nsenter, and with it the command during its cleanup
        trap '' INT
        restore=(env --default-signal=INT)
    fi
    exec nsenter --target "$1" "${kinds[@]}" --preserve-credentials --mount --net --pid --root --wdns="$folder" \
        "${restore[@]}" setpriv --pdeathsig TERM "${@:2}"
}
in_node() { # node command...
    local pid
    pid=$(pid_of "$lab/$1") || fail "$1 is off; 'clusport-lab start $1' starts it"
    export CLUSPORT_SOCKET=$lab/$1/clusport.sock PATH=/run/bin:$PATH
    [ ! -e "$lab/untidy" ] || export TZ=IST-5:30
    enter "$pid" "${@:2}"
}

check_machine() {
    local tool file said user advice=''
    for tool in corosync pacemakerd crm_mon nft ip unshare; do
        command -v $tool >/dev/null ||
            fail "$tool is missing; nodes need the packages corosync, pacemaker, pacemaker-cli-utils, nftables, iproute2 and util-linux"
    done
    [[ $(nsenter --help 2>&1) == *--wdns* ]] || fail "nodes need util-linux 2.38 or later, for 'nsenter --wdns'"
    for tool in ${qdevice:+corosync-qdevice corosync-qnetd}; do
        command -v "$tool" >/dev/null || fail "$tool is missing; install the package of that name"
    done
    if [ "$EUID" -ne 0 ]; then
        user=$(id -un 2>/dev/null) || fail "without root, nodes need a user with a name; add uid $EUID to /etc/passwd"
        command -v newuidmap >/dev/null || fail "newuidmap is missing; without root, nodes need the package uidmap (or shadow-utils)"
        for file in /etc/sub{u,g}id; do
            grep -qsE "^($user|$EUID):" "$file" || fail "$user has no subordinate ids in $file; add a range that is free there, as in" \
                "'sudo usermod --add-subuids 1000000-1065535 --add-subgids 1000000-1065535 $user'"
        done
        advice='Run the lab with sudo, or allow user namespaces (sysctl user.max_user_namespaces). '
        ! grep -qs 1 /proc/sys/kernel/apparmor_restrict_unprivileged_userns ||
            advice="Run the lab with sudo, or allow them with 'sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0'. "
    fi
    said=$(unshare "${as_root[@]}" --mount --net --pid --fork --mount-proc true 2>&1) ||
        fail "nodes need namespaces, which are not allowed here ($said). ${advice}In Docker, use --privileged." \
            "'clusport-lab run' without --nodes needs none"
}

up() { # count
    local i node
    check_machine
    create_folder src/pacemaker-adapter/clusport-pacemaker src/replication/clusport-corosync.so
    echo "Starting $1 node(s) with Corosync and Pacemaker in the lab '$name'"
    # The agents cover the installed ones in a node, and Pacemaker's user has to reach them, so links do not work.
    mv "$lab/agents/clusport" "$lab/agent-links"
    install -D -t "$lab/agents/clusport" "$lab"/agent-links/{.attend,.owned,*}
    install -t "$lab/sbin" "$here/fence_lab"
    copy_agents
    install -d -m 1777 "$lab/shared"
    echo works >"$lab/fencing"
    echo "$timing" >"$lab/timing"
    [ -z "$qdevice" ] || touch "$lab/qdevice"
    [ -z "$untidy" ] || touch "$lab/untidy"
    write_configuration "$1"
    for ((i = 1; i <= $1; i++)); do
        node=$lab/node$i
        install -d "$node"/{etc/{corosync/uidgid.d,pacemaker},lib/{corosync,pcsd},log/{corosync,crmsh,pacemaker,pcsd}}
        install -d -m 1777 "$node/local"
        cp "$lab/corosync.conf" "$node/etc/corosync/"
        ln -s "$build" "$node/build"
        install -d -m 750 "$node"/lib/pacemaker{,/cib,/cores,/pengine,/blackbox}
        install -m 600 "$lab/cib.xml" "$node/lib/pacemaker/cib/"
    done
    read -r _ < <(exec </dev/null 2>"$lab/log" setsid unshare "${as_root[@]}" --mount --net --pid --fork "$self" run-lab "$lab") || {
        cat "$lab/log" >&2
        "$self" down
        fail "the lab needs a bridge and nftables, which this machine or container does not allow"
    }
    [ -z "$qdevice" ] || "$self" qdevice on
    # shellcheck disable=SC2046 # the names are words
    "$self" start $(seq -f node%g "$1")
    echo "The cluster has quorum and a DC after $SECONDS s"
}

prepare_end() {
    local pid
    (save_answers) || true
    pid=$(pid_of "$lab") || return 0
    # nsenter stops when `pause` stops its command. It would never reap it, and outlive the lab.
    pkill -CONT -f "^nsenter --target $pid " || true
}

down() {
    local pid
    ! is_in_lab || fail "'down' cannot remove the lab from its own network; leave 'outside' first"
    prepare_end
    if pid=$(pid_of "$lab"); then end "$pid"; fi
    (keep_logs unshare "${as_root[@]}") || true
    rm -rf --one-file-system "$lab" 2>/dev/null || unshare "${as_root[@]}" rm -rf --one-file-system "$lab" # some files are Pacemaker's
}

# Starts a node and its daemons, those that do not run.
boot() { # node
    local pid log=$lab/$1/log/boot
    if flock 8 && is_off "$lab/$1"; then # a fencing and a user may start it at the same time
        read -r pid < <(exec </dev/null 8<&- 2>>"$log" \
            setsid unshare --mount --uts --ipc --net --pid --fork "$self" run-node "$lab/$1") ||
            fail "$1 does not start: $(tail -n 5 "$log")"
        rm -f "$lab/$1"/{paused,off}
        ip link add "$1" type veth peer name eth0 netns "$pid"
        ip link set "$1" master lan up
        echo "$pid" >"$lab/$1/pid"
    fi 8<"$lab/$1"
    { (in_node "$1" "$self" run-daemons); } 2>>"$log" # returns also when fencing kills the node
}

switch_off() { # node cause
    local pid
    pid=$(pid_of "$lab/$1") || return 0
    note_cause "$@"
    ip link delete "$1" 2>/dev/null || true # this comes first: the node may be started again as soon as it is off
    end "$pid"
}

is_online_in_pacemaker() { # node
    local state
    state=$(in_node "$1" crm_mon --one-shot --output-as=xml 2>/dev/null) &&
        grep -q '<current_dc present="true".* with_quorum="true"' <<<"$state" &&
        grep -q "<node name=\"$(name_in_cluster "$1")\" .*online=\"true\".* pending=\"false\"" <<<"$state"
}

# A node that has started again before it hears of its own fencing stays on, but Pacemaker then ends itself and Corosync.
# That leaves only clusportd, which a boot starts last.
needs_boot() { # node
    is_off "$lab/$1" || (in_node "$1" sh -c 'pgrep -x clusportd && ! pgrep -x "corosync|pacemakerd"') >/dev/null 2>&1
}

# The node and its clusportd see it as a member of a cluster with quorum and a DC. If the others fence it only now for its last failure,
# it is started again. So are the nodes that start with it, because it may need their votes.
is_member() { # node [companion...]
    local member each
    member=$(name_in_cluster "$1")
    for each; do
        if needs_boot "$each"; then boot "$each"; fi
    done
    is_online_in_pacemaker "$1" &&
        ( (in_node "$1" clusport wait --for state=up node "$member" --timeout 5s) ||
            (in_node "$1" clusport wait --for state=paused node "$member" --timeout 0s) ) >/dev/null 2>&1
}

explain_absence() { # node
    if is_online_in_pacemaker "$1"; then
        echo "$1 is in a cluster with quorum, but its clusportd has not joined after $SECONDS s; 'clusport status' there says:"
        (in_node "$1" timeout 20 clusport status) || true
        tail -v -n 5 "$lab/$1/log/clusportd"
    else
        echo "Pacemaker on $1 is not in a cluster with quorum after $SECONDS s; the node's logs end with:"
        tail -n 5 "$lab/$1"/log/{boot,clusportd,corosync/corosync.log,pacemaker/pacemaker.log}
    fi
}

switch_on() { # node...
    local node
    for node; do
        [ -z "$given_build" ] || ln -sfn "$(realpath "$given_build")" "$lab/$node/build"
        boot "$node" &
    done
    wait
}

start() { # node...
    local node limit=90
    switch_on "$@"
    [ "$(<"$lab/timing")" = fast ] || local limit=400 period=2 # the wait for a DC, a new membership and a fencing may come first
    for node; do
        wait_until $limit is_member "$node" "$@" || fail "$(explain_absence "$node" 2>&1)"
        echo "$node is a member"
    done
}

# Divides the nodes into two sides. (Corosync finds no stable membership while a third node reaches both ends of a cut.)
cut() { # node...
    local node other
    for node; do
        for other in $nodes; do
            [[ " $* " == *" $other "* ]] || nft add element bridge lab cut "{ $node . $other, $other . $node }"
        done
    done
}

# The server of the quorum device runs in the lab, outside the nodes.
qdevice() { # on|off
    [ -e "$lab/qdevice" ] || fail "this lab has no quorum device; 'clusport-lab up 2 --qdevice' makes one that has"
    case ${1-} in
    on)
        setsid corosync-qnetd -f -s off -l 10.0.0.254 -S "lock_file=$lab/qnetd.pid,local_socket_file=$lab/qnetd.sock" \
            </dev/null >>"$lab/log" 2>&1 &
        ;;
    off) kill "$(cat "$lab/qnetd.pid")" ;;
    *) fail "qdevice what? on or off" ;;
    esac
}

status() {
    local node asked=''
    for node in $nodes; do
        if is_off "$lab/$node"; then
            echo "$node is off"
            explain_off "$node"
        elif [ -e "$lab/$node/paused" ]; then
            echo "$node is paused"
        else
            echo "$node runs"
            asked=${asked:-$node}
        fi
    done
    nft list set bridge lab cut | tr , '\n' | awk -F '"' '$2 < $4 { print "the network is cut between " $2 " and " $4 }'
    echo "fencing: $(cat "$lab/fencing")"
    [ -z "$asked" ] || in_node "$asked" crm_mon --one-shot
}

# In a node, -1 means the processes of that node except its first.
signal_node() { # signal node
    (in_node "$2" bash -c "kill -$1 -1")
}
