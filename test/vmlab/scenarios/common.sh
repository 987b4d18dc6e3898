# Sourced by every scenario in this directory. It adds to the lab's own library.
. "${VMLAB:?is not set. Start scenarios with test/vmlab/run}/scenarios/lib.sh"

# failover_checks OLD NEW: NEW takes over the writing, and OLD has been reset before its first write.
failover_checks() {
    check "$2 takes over" within 240 writes "$2"
    check "$1 was reset first" reset_before_write "$1" "$2"
    sleep 10 # gives a node that still runs the time to write again
    check "the writes never interleave" [ "$(turns)" -le 1 ]
    say "       $1: $(since "$1")"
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
    for node; do must "$node has a writer" writer "$node" /data; done
}

watchdog_active() { on "$1" 'grep -qx active /sys/class/watchdog/watchdog0/state'; }

# split_cluster: node1 and node2 no longer reach each other, but both reach the iSCSI target. heal_split reverts it.
split_cluster() {
    on node1 'nft "add table inet split
        add chain inet split in { type filter hook input priority 0; }
        add chain inet split out { type filter hook output priority 0; }
        add rule inet split in ip saddr 192.168.1.11 drop
        add rule inet split out ip daddr 192.168.1.11 drop"'
}
heal_split() { on node1 'nft delete table inet split'; }

# site [ADDRESS]: prints the name of the node that serves the virtual address.
site() { vmlab client curl -fs -m 2 "http://${1:-192.168.1.100}/"; }
served_by() { [ "$(site "${2:-}")" = "$1" ]; }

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
