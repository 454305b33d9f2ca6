#!/bin/bash
# SPDX-License-Identifier: MIT
# Carries out --keep-logs. The link `kept` in the lab's folder leads to the user's directory.
# shellcheck disable=SC2154 # clusport-lab sets the variables

# Removes the files of an earlier lab, which `clusport why` would mix with those of this one.
clear_kept_logs() { # directory
    local each
    mkdir -p -- "$1" && [ -w "$1" ] || fail "--keep-logs: cannot write to $1"
    for each in "$1"/node[1-9] "$1"/node[1-9][0-9]; do
        [ -e "$each" ] || continue
        [ -e "$each/.clusport-lab" ] ||
            fail "--keep-logs: $each is not from a lab; choose another directory"
        rm -rf --one-file-system -- "$each"
    done
    rm -f -- "$1/clusport-lab.txt"
}

save_answer() { # node file command...
    local file=$lab/$1/answers/$2
    timeout 10 "$self" "$1" "${@:3}" </dev/null >"$file" 2>/dev/null || true
    [ -s "$file" ] || rm "$file"
}

# Saves what only running nodes can tell.
save_answers() {
    local node
    [ -L "$lab/kept" ] && [ ! -e "$lab/status" ] || return 0
    timeout 10 "$self" status </dev/null >"$lab/status" 2>&1 || true
    for node in $nodes; do
        [ -d "$lab/$node" ] && [ ! -e "$lab/$node/paused" ] || continue
        mkdir "$lab/$node/answers"
        save_answer "$node" status.txt clusport status &
        save_answer "$node" history.txt clusport history &
        save_answer "$node" why.txt clusport why &
        [ "$engine" = nodes ] || continue
        save_answer "$node" cib.xml.live cibadmin --query &
        save_answer "$node" crm_mon.xml crm_mon --output-as=xml --fence-history=3 &
    done
    wait
}

give_to_sudo_user() { # path
    [ "$EUID" -ne 0 ] || [ -z "${SUDO_UID-}" ] || chown -hR -- "$SUDO_UID" "$1"
}

# Copies the files of a lab that has ended. Only the user can read the copies.
keep_logs() { # words that let a command read Pacemaker's files...
    local node part kept
    [ -L "$lab/kept" ] || return 0
    kept=$(readlink "$lab/kept")
    for node in $nodes; do
        [ -d "$lab/$node" ] || continue
        # The CIB and the scheduler's inputs have the passwords.
        install -d -m 700 "$kept/$node" && touch "$kept/$node/.clusport-lab" || return
        for part in "$lab/$node"/{log,answers/*,lib/pacemaker/pengine,etc/corosync/*.conf}; do
            "$@" test -e "$part" || continue
            "$@" cp -r --no-preserve=mode --preserve=timestamps "$part" "$kept/$node" || return
        done
        give_to_sudo_user "$kept/$node"
    done
    grep -hs '' "$lab/status" "$lab/log" | (umask 077 && cat >"$kept/clusport-lab.txt")
    give_to_sudo_user "$kept/clusport-lab.txt"
    echo "The lab's logs are in $kept" >&2
    [ "$engine" = embedded ] || printf 'Try: clusport why --logs --from %q\n' "$kept" >&2
}
