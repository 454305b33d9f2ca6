# SPDX-License-Identifier: MIT
# bash completion for clusport(1)

_clusport_ask() { # ARGUMENT...: runs clusport for the cluster that the line names
    [ "${target[0]-}" != --from ] || return 0 # reading the files would take too long
    clusport "${target[@]}" "$@" 2>/dev/null
}

_clusport_help() { # [COMMAND]: prints the help, which needs no cluster; the program may be outside PATH
    "$(type -P clusport || echo "${words[0]/#\~/$HOME}")" help "$@" 2>/dev/null
}

_clusport_commands() { # prints all commands
    _clusport_help | sed -n '/^Commands:/,/^$/s/^  \([^ ]*\).*/\1/p'
}

_clusport_verbs() { # COMMAND: prints the verbs in its usage, which ends at the first empty line
    _clusport_help "$1" | sed -n '/^$/q; s/.*clusport [^ ]* \([a-z][a-z-]*\).*/\1/p'
}

_clusport_options() { # COMMAND: prints the options in its usage
    _clusport_help "$1" | sed '/^$/q' | tr -s '][| ' '\n' | grep '^-' | sort -u
}

_clusport_clusters() { # prints the names in the list of clusters
    sed -n 's/^[[:space:]]*\([^#[:space:]]\{1,\}\).*/\1/p' "${CLUSPORT_CLUSTERS_FILE:-/etc/clusport/clusters}" 2>/dev/null
}

_clusport_names() { # COMMAND: prints the names that its `list` has
    _clusport_ask "$1" list --format json | sed -n 's/^ *"name": "\(.*\)",\{0,1\}$/\1/p'
}

_clusport_types() { # prints the defined types and the installed agents
    local agent
    {
        _clusport_names type
        # The agents of this machine say nothing about another one.
        [ "${target[0]-}" = --cluster ] || [ -n "${CLUSPORT_CLUSTER-}" ] || for agent in /usr/lib/ocf/resource.d/*/*; do
            [ -f "$agent" ] && [ -x "$agent" ] && agent=${agent#/usr/lib/ocf/resource.d/} && echo "ocf:${agent/\//:}"
        done
    } | sort -u # an agent that is in use is a type too
}

_clusport_type_of() { # RESOURCE: prints the type that has its properties
    _clusport_ask resource show "$1" --format json |
        sed -n 's/^  "\(real_\)\{0,1\}type": "\(.*\)",\{0,1\}$/\2/p' | tail -n 1
}

_clusport_properties() { # TYPE SUFFIX: prints its properties, each with the suffix
    _clusport_ask type show "$1" --format json | sed -n "s/^ \{6\}\"name\": \"\(.*\)\",\{0,1\}\$/\1$2/p"
}

_clusport_settable() { # RESOURCE SUFFIX: prints its type's properties, and the common ones if the type lists its own
    local own
    own=$(_clusport_properties "$(_clusport_type_of "$1")" "$2")
    [ -z "$own" ] || { echo "$own"; _clusport_common resource "$1" "$2"; }
}

_clusport_common() { # COMMAND NAME SUFFIX: prints the object's common properties
    _clusport_ask "$1" show "$2" --format json | sed -n "/^  \"common\": {/,/^  }/s/^ \{4\}\"\(.*\)\": .*/\1$3/p"
}

_clusport() {
    local cur prev words cword
    _init_completion -n : || return # names have colons, as in ocf:heartbeat:Dummy

    local i command='' verb='' name='' type='' common='' target=()
    for ((i = 1; i < cword; i++)); do
        case ${words[i]} in
        --cluster | --socket) # in --cluster=NAME the "=" is a word
            target=("${words[i]}")
            ((i++))
            [ "${words[i]}" != = ] || ((i++))
            target+=("${words[i]}")
            ;;
        --from) target=(--from); ((i++)) ;;
        --host | --format | --state | --object | --group | --node | --timeout | --reason | --since | --until) ((i++)) ;;
        --type) ((i++)); type=${words[i]//\\/}; type=${type//[\"\']/} ;;
        --common) common=yes ;;
        -*) ;;
        *) if [ -z "$command" ]; then command=${words[i]}; elif [ -z "$verb" ]; then verb=${words[i]}; elif [ -z "$name" ]; then name=${words[i]//\\/}; fi ;;
        esac
    done

    local IFS=$'\n' choices=''
    case $prev in
    --cluster) choices=$(_clusport_clusters) ;;
    --format) choices=$'text\njson' ;;
    --socket | --from) _filedir; return ;;
    --state)
        case $command in
        group | resource) choices=$'online\noffline\nfailed' ;;
        node) choices=$'up\ndown\npaused' ;;
        *) _filedir; return ;;
        esac
        ;;
    --group) choices=$(_clusport_names group) ;;
    --object)
        case $cur in
        resource/* | group/* | node/* | network/*) choices=$(_clusport_names "${cur%%/*}" | sed "s,^,${cur%%/*}/,") ;;
        *) choices=$(clusport watch --kinds 2>/dev/null | cut -d. -f1 | sort -u) ;;
        esac
        ;;
    --node | --to) choices=$(_clusport_names node) ;;
    --filter) choices=$(clusport watch --kinds 2>/dev/null) ;;
    --for) choices=$'state=online\nstate=offline\nstate=failed\nexists\ndeleted\nservice' ;;
    --host) declare -F _known_hosts_real >/dev/null && _known_hosts_real -- "$cur"; return ;;
    --timeout | --every | --limit | --since | --until | --count | --reason) return ;;
    --type) if [ "$command" = registry ]; then choices=$'sz\nexpand-sz\ndword\nqword'; else choices=$(_clusport_types); fi ;;
    *)
        case $command in
        '') choices=$(_clusport_commands) ;;
        apply | preview) [[ $cur == -* ]] || { _filedir; return; } ;;
        backup) [[ $cur == -* ]] || { _filedir -d; return; } ;;
        export | check) choices=$(_clusport_names group) ;;
        history | why) [ -n "$verb" ] || choices=$(_clusport_names group; _clusport_names resource; _clusport_names node) ;;
        cluster) if [ -z "$verb" ]; then choices=$(_clusport_verbs "$command"); elif [ "$verb" = maintenance ]; then choices=$'on\noff'; fi ;;
        group)
            if [ -z "$verb" ]; then choices=$(_clusport_verbs "$command")
            elif [[ $verb == owners || $verb == move ]] && [ -n "$name" ]; then choices=$(_clusport_names node)
            elif [ "$verb" = set ] && [ -n "$name" ]; then choices=$(_clusport_common group "$name" =; echo SingleNode=)
            elif [ "$verb" = unset ] && [ -n "$name" ]; then choices=$(_clusport_common group "$name" ''; echo SingleNode)
            else choices=$(_clusport_names group); fi
            ;;
        resource)
            if [ -z "$verb" ]; then choices=$(_clusport_verbs "$command")
            elif [ -n "$type" ]; then
                choices=$(_clusport_properties "$type" =)
                [ -z "$choices" ] || choices+=$'\nDescription=\nIsAlivePollInterval=\nLooksAlivePollInterval=\nPendingTimeout=\nRestartAction=\nRestartDelay=\nRestartPeriod=\nRestartThreshold=\nRetryPeriodOnFailure='
            elif [ -z "$name" ] && [ "$verb" != create ]; then choices=$(_clusport_names resource)
            elif [ "$verb" = set ] && [ -n "$common" ]; then choices=$(_clusport_common resource "$name" =)
            elif [ "$verb" = unset ] && [ -n "$common" ]; then choices=$(_clusport_common resource "$name" '')
            elif [ "$verb" = set ]; then choices=$(_clusport_settable "$name" =)
            elif [ "$verb" = unset ]; then choices=$(_clusport_settable "$name" '')
            elif [ "$verb" = owners ]; then choices=$(_clusport_names node)
            elif [ "$verb" = depend ] || [ "$verb" = undepend ]; then choices=$(_clusport_names resource); fi
            ;;
        node)
            if [ -z "$verb" ]; then choices=$(_clusport_verbs "$command"); else choices=$(_clusport_names node); fi
            ;;
        type) if [ -z "$verb" ]; then choices=$(_clusport_verbs "$command"); elif [ "$verb" = show ]; then choices=$(_clusport_types); fi ;;
        network | reader)
            if [ -z "$verb" ]; then choices=$(_clusport_verbs "$command"); else choices=$(_clusport_names "$command"); fi
            ;;
        wait)
            if [ -z "$verb" ]; then choices=$'resource\ngroup\nnode'; else choices=$(_clusport_names "$verb"); fi
            ;;
        *) [ -n "$verb" ] || choices=$(_clusport_verbs "$command") ;;
        esac
        ;;
    esac
    case $cur in
    -*)
        choices=$'--cluster\n--host\n--format\n--socket\n--help'
        case $command in
        # Their usage leaves out the rare options.
        group | resource) choices+=$'\n--all\n--any\n--wait\n--timeout\n--state\n--object\n--group\n--type\n--node\n--common\n--secret\n--secret-file\n--unchecked\n--or-update\n--force\n--recursive\n--reason\n--dry-run\n--safe\n--accept-data-loss' ;;
        apply) choices+=$'\n--reason\n--accept-data-loss\n'$(_clusport_options apply) ;;
        ?*) choices+=$'\n'$(_clusport_options "$command") ;;
        esac
        ;;
    esac

    local choice
    COMPREPLY=()
    while read -r choice; do
        [[ $choice == "$cur"* ]] && COMPREPLY+=("$(printf '%q' "$choice")")
    done <<<"$choices"
    __ltrim_colon_completions "$cur"
}

complete -F _clusport clusport
