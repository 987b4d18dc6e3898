# shellcheck shell=bash disable=SC2034 # the scenarios use the variables
# Sourced by every scenario. A scenario boots new nodes, prints "ok" or "FAIL" for each check, and ends with finish.
# KEEP=1 leaves the nodes running. TOKEN is the token timeout in milliseconds.
set -u
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
PATH=$here/..:$PATH
export VMLAB_DIR=${VMLAB_DIR:-/var/lib/gpcs-test/vmlab} VMLAB_NS=${VMLAB_NS:-gpcs-vmlab}
work=$VMLAB_DIR/scenario
# acks has a line "SECONDS NODE NUMBER" for each write that a node has completed. SECONDS is the host's time.
acks=$work/acks
failures=0
marked=0
TOKEN=${TOKEN:-8000}
SHARED1=/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_shared1
SHARED2=/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_shared2
LOCAL=/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_local
ISCSI1=/dev/disk/by-path/ip-192.168.1.1:3260-iscsi-iqn.2026-01.lab:disks-lun-1
ISCSI2=/dev/disk/by-path/ip-192.168.1.1:3260-iscsi-iqn.2026-01.lab:disks-lun-2

## Checks

log() { printf '%s %s\n' "$(date +%T)" "$*"; }
step() { log "== $*"; }
detail() { log "       $*"; }
not() { ! "$@"; }

# check DESCRIPTION COMMAND... prints and counts the result of a command.
check() {
    if "${@:2}"; then
        log "ok     $1"
    else
        log "FAIL   $1"
        failures=$((failures + 1))
        return 1
    fi
}

# must DESCRIPTION COMMAND... is a check whose failure ends the scenario.
must() { check "$@" || finish; }

# within SECONDS COMMAND... repeats a command until it succeeds, and fails after the timeout.
within() {
    local deadline=$((SECONDS + $1))
    until "${@:2}" >/dev/null 2>&1; do
        ((SECONDS < deadline)) || return 1
        sleep 2
    done
}

# finish removes the nodes, and exits with 0 if all checks have passed. It calls the scenario's function cleanup, if any.
finish() {
    trap - EXIT
    if [ -z "${KEEP:-}" ]; then
        if declare -F cleanup >/dev/null; then cleanup; fi
        stop_ack_listener
        vmlab down
    fi
    log "$failures checks failed"
    exit $((failures > 0))
}

## Nodes

# boot_nodes COUNT [IMAGE] replaces all nodes with new ones. From here on, an exit without finish is a failure.
boot_nodes() {
    stop_ack_listener
    vmlab down
    rm -rf "$work"
    mkdir -p "$work"
    trap 'failures=$((failures + 1)); finish' EXIT
    must "$1 nodes boot" vmlab up "$@"
    setsid vmlab client sh -c 'socat -u UDP-RECV:7001,bind=192.168.2.1 - |
        while read -r line; do echo "$(date +%s.%2N) $line"; done' </dev/null >>"$acks" 2>&1 &
    echo $! >"$work/listener"
}

stop_ack_listener() {
    local pid
    pid=$(cat "$work/listener" 2>/dev/null) || return 0
    if grep -qsa UDP-RECV:7001 "/proc/$pid/cmdline"; then kill -- "-$pid"; fi
    rm "$work/listener"
}

# on NODE SCRIPT runs a script on a node until a command fails. LIMIT is the timeout in seconds.
on() { timeout "${LIMIT:-400}" vmlab exec "$1" bash -ec "$2" </dev/null; }

# on_both SCRIPT runs a script on node1 and node2 in parallel.
on_both() {
    local first status=0
    on node1 "$1" &
    first=$!
    on node2 "$1" || status=1
    wait $first && return $status
}

peer_of() { if [ "$1" = node1 ]; then echo node2; else echo node1; fi; }
watchdog_is() { on "$1" "grep -qx $2 /sys/class/watchdog/watchdog0/state"; }

# connect_iscsi starts the lab's iSCSI target. node1 and node2 log in to it now and at each boot.
connect_iscsi() {
    vmlab target && on_both "systemctl enable -q --now iscsid; iscsiadm -m discovery -t st -p 192.168.1.1 >/dev/null
        iscsiadm -m node -o update -n node.startup -v automatic; systemctl enable -q --now open-iscsi
        udevadm settle; sync; test -b $ISCSI1"
}

# mark starts the period that the functions for events and writes examine. Events have a resolution of one second.
mark() { sleep 1; marked=$EPOCHSECONDS; }

# events_of NODE prints the node's events since the mark, each as SECONDS-AFTER-THE-MARK:EVENT.
events_of() { vmlab events "$1" | awk -v t="$marked" '$1 >= t { printf "%s%d:%s", n++ ? " " : "", $1 - t, $2 }'; }

# had_event NODE PATTERN reports whether the node has had a matching event since the mark.
had_event() { [[ $(events_of "$1") =~ $2 ]]; }
one_is_fenced() { had_event node1 FENCED || had_event node2 FENCED; }

# untouched NODE... reports whether no node has been reset, fenced or powered off since the mark.
untouched() {
    local node events status=0
    for node; do
        events=$(events_of "$node")
        [ -z "$events" ] || { detail "$node: $events"; status=1; }
    done
    return $status
}

# reboots_cleanly NODE reboots a node, and reports whether its shutdown completed without fencing or the watchdog.
reboots_cleanly() {
    on "$1" 'systemctl --no-block reboot' 2>/dev/null
    within 300 had_event "$1" 'RESET|FENCED' && vmlab wait "$1" && not had_event "$1" 'FENCED|WATCHDOG' &&
        on "$1" 'journalctl -b -1 -n 30 -q | grep -q "Reached target .*reboot.target"'
}

## Cluster

# setup_cluster creates a cluster of node1 and node2, and does not start it.
setup_cluster() {
    must "the cluster is set up" on node1 "pcs host auth node1 node2 -u hacluster -p hacluster >/dev/null 2>&1
        pcs cluster setup my_cluster node1 node2 totem token=$TOKEN >/dev/null 2>&1"
}

# start_with_switch starts and enables the cluster, with the lab's power switch as its fence device.
start_with_switch() {
    must "the cluster starts with a fence device" on node1 "pcs cluster start --all --wait=180 >/dev/null
        pcs cluster enable --all >/dev/null
        pcs stonith create power fence_vmlab pcmk_host_list='node1 node2' pcmk_host_argument=plug"
}

# status_matches NODE PATTERN reports whether a line of crm_mon on the node matches.
status_matches() { LIMIT=60 on "$1" 'crm_mon -1 -r' | grep -E -- "$2" >/dev/null; }

# These functions take the node to query.
both_online() { status_matches "$1" 'Online: \[ node1 node2 \]'; }
settle() { on "$1" 'crm_resource --wait --timeout=240s'; }
no_failures() { status_lacks "$1" 'Failed (Resource|Fencing) Actions'; }
no_resource_failures() { status_lacks "$1" 'Failed Resource Actions'; }

# status_lacks NODE PATTERN reports whether crm_mon works on the node and prints no matching line.
status_lacks() {
    local status
    status=$(on "$1" 'crm_mon -1') && ! grep -A12 -E -- "$2" <<<"$status"
}

## Writes

# start_writer NODE DIRECTORY [held] runs writer.py on a node, now and after each boot.
start_writer() {
    vmlab copy "$1" "$here/writer.py" /usr/local/bin/writer &&
        on "$1" "mkdir -p $2; printf '%s\n' [Service] 'ExecStart=/usr/local/bin/writer $2 ${3:-}' Restart=always \
            [Install] WantedBy=multi-user.target >/etc/systemd/system/writer.service
            systemctl enable -q --now writer; sync"
}

# is_writing NODE reports whether the node has written in the last three seconds. A write before the mark does not count.
is_writing() {
    local since=$((EPOCHSECONDS - 3 > marked ? EPOCHSECONDS - 3 : marked))
    tail -n 50 "$acks" | awk -v n="$1" -v t=$since '$2 == n && $1 >= t { f = 1 } END { exit !f }'
}
one_is_writing() { is_writing node1 || is_writing node2; }

# nothing_lost NODE DIRECTORY reports whether DIRECTORY/log on the node has every acknowledged write.
nothing_lost() {
    cut -d' ' -f2- "$acks" | sort -u >"$work/acknowledged"
    on "$1" "cat $2/log" | tr -d '\0' | sort -u | comm -23 "$work/acknowledged" - >"$work/lost"
    detail "$(wc -l <"$work/acknowledged") writes acknowledged, $(wc -l <"$work/lost") of them missing"
    [ -s "$work/acknowledged" ] && [ ! -s "$work/lost" ]
}

# writer_changes prints how often the writing node has changed since the mark. A failover is one change.
writer_changes() {
    awk -v t="$marked" '$1 >= t { n += last != "" && last != $2; last = $2 } END { print n + 0 }' "$acks"
}

# undisturbed reports whether the writing node is the same as at the mark, and neither node has had an event.
undisturbed() { untouched node1 node2 && [ "$(writer_changes)" = 0 ]; }

# longest_gap NODE prints the longest time in seconds that the node has waited for a write since the mark.
longest_gap() {
    awk -v n="$1" -v t="$marked" '$1 >= t && $2 == n { if ($1 - t > g) g = $1 - t; t = $1 } END { printf "%.0f\n", g }' "$acks"
}

# failover_checks OLD NEW: NEW takes over the writing, and OLD has been reset before its first write.
failover_checks() {
    check "$2 takes over" within 240 is_writing "$2"
    check "$1 was reset first" reset_before_write "$1" "$2"
    sleep 10 # gives a node that still runs the time to write again
    check "the writes never interleave" [ "$(writer_changes)" -le 1 ]
    detail "$1: $(events_of "$1")"
}

# reset_before_write OLD NEW: since the mark, OLD was reset no later than the second in which NEW first wrote.
reset_before_write() {
    local reset write
    reset=$(vmlab events "$1" | awk -v t="$marked" '$1 >= t && $2 == "RESET" { print $1; exit }')
    write=$(awk -v t="$marked" -v n="$2" '$1 >= t && $2 == n { print int($1); exit }' "$acks")
    [ -n "$reset" ] && [ -n "$write" ] && [ "$reset" -le "$write" ]
}

# create_filesystem DEVICE NODE: a resource for 200 MiB of ext4 on /data. It prefers NODE and has the writers' file.
create_filesystem() {
    must "the file system resource is created" on node1 "mkdir -p /tmp/seed; touch /tmp/seed/log
        mkfs.ext4 -q -d /tmp/seed $1 200M
        pcs resource create data ocf:heartbeat:Filesystem device=$1 directory=/data fstype=ext4 --disabled
        pcs constraint location data prefers $2=100; pcs resource enable data"
}

# start_writers NODE...: each node writes to /data/log whenever it has that file.
start_writers() {
    local node
    for node; do must "$node has a writer" start_writer "$node" /data; done
}

# stop_in_maintenance NODE [tie-breaker] stops cluster services under the writing node's file system, which disarms its
# watchdog. The peer must not mount the file system, even after its own reboot and the end of the maintenance.
# With a tie breaker, the stop needs --force, because its check counts only votes. A node that has booted alone wins no tie,
# as in Corosync, so the peer gets quorum from the administrator.
stop_in_maintenance() {
    local peer tie_breaker=${2:-}
    peer=$(peer_of "$1")
    step "$1 stops in maintenance, and $peer reboots"; mark
    must "cluster services stop" on "$1" "pcs node maintenance $1 --wait=120
        set -o pipefail; pcs cluster stop ${tie_breaker:+--force} 2>&1 | tee /tmp/stop; ! grep -q 'other nodes do not know' /tmp/stop"
    check "the watchdog of $1 is disarmed" watchdog_is "$1" inactive
    vmlab kill "$peer"; vmlab boot "$peer"
    if [ -n "$tie_breaker" ]; then
        must "$peer has no quorum alone" within 300 status_matches "$peer" 'partition WITHOUT quorum'
        must "the expected votes are lowered" on "$peer" 'pcs quorum expected-votes 1'
    fi
    must "$peer has quorum" within 300 status_matches "$peer" 'partition with quorum'
    must "the maintenance ends" on "$peer" "pcs node unmaintenance $1 --wait=300"
    check "the status says what still runs" on "$peer" 'pcs status | grep "may still be running there"'
    on "$1" 'pcs cluster start'
    must "$1 rejoins" within 300 on "$peer" 'pcs status >/tmp/status; ! cibadmin --query | grep -q left_running'
    check "$1 is not reset" untouched "$1"
    check "only $1 has written" eval "is_writing $1 && [ $(writer_changes) = 0 ]"
    check "the watchdog of $1 is armed again" watchdog_is "$1" active
}

## Partitions

# split_cluster: node1 and node2 no longer reach each other, but both reach the iSCSI target. heal_split reverts it.
split_cluster() {
    on node1 'nft "add table inet split
        add chain inet split in { type filter hook input priority 0; }
        add chain inet split out { type filter hook output priority 0; }
        add rule inet split in ip saddr 192.168.1.11 drop
        add rule inet split out ip daddr 192.168.1.11 drop"'
}
heal_split() { on node1 'nft delete table inet split'; }

## Web site and login

# site [ADDRESS]: prints the name of the node that serves the virtual address.
site() { vmlab client curl -fs -m 2 "http://${1:-192.168.1.100}/"; }
served_by() { [ "$(site "${2:-}")" = "$1" ]; }
nginx_pid() { on "$1" 'cat /run/nginx.pid'; }

# create_site: the tutorial's resources and constraints.
create_site() {
    must "the tutorial's resources are created" on node1 '
        pcs resource create virtual_ip ocf:heartbeat:IPaddr2 ip=192.168.1.100 cidr_netmask=24 op monitor interval=10s
        pcs resource create web_server ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf op monitor timeout=20s interval=10s
        pcs constraint colocation add web_server with virtual_ip INFINITY
        pcs constraint order virtual_ip then web_server
        pcs resource defaults update resource-stickiness=100'
    must "the site answers" within 120 site
}

# directory_login is a script for a node. A user without an entry in /etc/shadow logs in through PAM and uses the token.
directory_login=$(cat <<'SCRIPT'
set -e
echo "dora:x:4711:$(grep ^haclient: /etc/group | cut -d: -f3)::/:/bin/false" >>/etc/passwd
printf '%s\n' '#!/bin/sh' 'tr -d "\0" | grep -qx right' >/usr/sbin/check-password; chmod +x /usr/sbin/check-password
printf '%s\n' 'auth required pam_exec.so expose_authtok /usr/sbin/check-password' 'account required pam_permit.so' >/etc/pam.d/pcsd
login() { curl -sk -d username=dora -d password=$1 https://localhost:2224/remote/auth; }
[ -z "$(login wrong)" ]
token=$(login right)
sleep 6 # the state of an account is cached for 5 s
curl -fsk -o /dev/null -b token=$token https://localhost:2224/remote/check_auth
SCRIPT
)
