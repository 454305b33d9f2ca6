#!/bin/bash
# SPDX-License-Identifier: MIT
# Writes the first configuration of Corosync and Pacemaker.
# shellcheck disable=SC2154 # clusport-lab sets the variables

name_in_cluster() { # node
    if [ -e "$lab/untidy" ]; then echo "$1-hb.example.com"; else echo "$1"; fi
}

write_configuration() { # count
    local i id quorum="two_node: $(($1 == 2))"
    local option totem='' state='' options=(stonith-action=off)
    case $timing in
    fast) totem="token: ${CLUSPORT_LAB_TOKEN:-1000}" options=(dc-deadtime=2s "${options[@]}") ;; # by default nodes wait 20 seconds for an existing DC
    cloud) totem=$'token: 30000\n    consensus: 36000' options=(stonith-timeout=900s) ;;
    esac
    # Newer packages leave this mount point of the nodes to systemd, and only root can create it.
    mkdir -p /var/lib/corosync 2>/dev/null || state='state_dir: /var/lib/pacemaker'
    [ ! -e "$lab/qdevice" ] || quorum="device {
        model: net
        votes: 1
        timeout: 2000
        sync_timeout: 6000
        net {
            host: 10.0.0.254
            tls: off
            algorithm: ffsplit
        }
    }"
    {
        cat <<CONF
totem {
    version: 2
    cluster_name: $name
    transport: knet
    crypto_cipher: none
    crypto_hash: none
    $totem
}
system {
    move_to_root_cgroup: no
    # As real-time processes, those of several nodes would leave no time to the nodes' other processes.
    sched_rr: no
    # Only the machine's root may enlarge the buffers of sockets.
    allow_knet_handle_fallback: yes
    $state
}
logging {
    to_syslog: no
    to_logfile: yes
    logfile: /var/log/corosync/corosync.log
    timestamp: hires
}
quorum {
    provider: corosync_votequorum
    $quorum
}
nodelist {
CONF
        for ((i = 1; i <= $1; i++)); do
            id=$i
            [ ! -e "$lab/untidy" ] || id=$((i % $1 + 1))
            printf '%s\n' "    node {" "        nodeid: $id" "        name: $(name_in_cluster "node$i")" \
                "        ring0_addr: 10.0.0.$i" "    }"
        done
        echo '}'
    } >"$lab/corosync.conf"

    # Stock agents reach a primary by its node's name. The machine's own names stay, unless a node has the same.
    {
        for ((i = 1; i <= $1; i++)); do
            echo "10.0.0.$i $(name_in_cluster "node$i")"
            [ ! -e "$lab/untidy" ] || echo "10.0.0.$i node$i"
        done
        [ ! -e /etc/hosts ] || awk '{ for (i = 2; i <= NF; i++) if ($i ~ /^node[0-9]+$/) $i = "" } 1' /etc/hosts
    } >"$lab/hosts"
    chmod 644 "$lab/hosts"

    # This is the oldest schema with the role "Promoted". It still accepts "Master".
    cat >"$lab/cib.xml" <<CIB
<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="lab">
$(for option in "${options[@]}"; do echo "<nvpair id='lab-${option%=*}' name='${option%=*}' value='${option#*=}'/>"; done)
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <primitive id="fencing" class="stonith" type="fence_lab">
        <instance_attributes id="fencing-parameters">
          <nvpair id="fencing-host-check" name="pcmk_host_check" value="none"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
  <status/>
</cib>
CIB
}
