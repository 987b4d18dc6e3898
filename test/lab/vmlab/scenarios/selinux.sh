# shellcheck shell=bash disable=SC2154 # derive_image sets root
# Runs a scenario with Red Hat's targeted policy in enforcing mode, once for each policy in SELINUX_POLICIES.
# Sourced after common.sh. node1 and node2 have PostgreSQL in RHEL's layout, without a database.
. "$here/image.sh"
if [ $# = 0 ]; then
    [ -n "${SELINUX_POLICIES:-}" ] || { log "NOT RUN: SELINUX_POLICIES is not set"; exit 77; }
    status=0
    for policy in $SELINUX_POLICIES; do "$0" "$policy" || status=1; done
    exit $status
fi
policy=$1
repository=$(cd "$here/../../../.." && pwd)

# The policy confines PostgreSQL only at RHEL's paths, so Debian's programs are moved there. They then look for their libraries in /usr/lib.
add_postgresql() {
    mkdir -p "$root/etc/postgresql-common" && echo 'create_main_cluster = false' >"$root/etc/postgresql-common/createcluster.conf" &&
        install_in_image -o Dpkg::Options::=--force-confold postgresql-15 || return
    in_image bash -ec 'systemctl disable postgresql.service; mv -f /usr/lib/postgresql/15/bin/* /usr/bin/; mv /usr/lib/postgresql/15/lib/* /usr/lib/
        rm -r /usr/lib/postgresql /etc/postgresql /var/lib/postgresql /etc/init.d/postgresql /lib/systemd/system{,-generators}/postgresql*
        usermod -d /var/lib/pgsql postgres; install -d -o postgres -g postgres -m 700 /var/lib/pgsql /var/lib/pgsql/data' || return
    cat >"$root/usr/lib/systemd/system/postgresql.service" <<'UNIT'
[Service]
Type=notify
User=postgres
Environment=PGDATA=/var/lib/pgsql/data
ExecStart=/usr/bin/postgres -D ${PGDATA}
KillMode=mixed
KillSignal=SIGINT
[Install]
WantedBy=multi-user.target
UNIT
}

# The rpm's scriptlet installs the module. Debian cannot boot under this policy, so a unit switches to enforcing mode
# after the boot and before any part of gpcs starts.
add_policy() {
    install_in_image policycoreutils selinux-utils && add_postgresql || return
    cp -a "$policy/etc/selinux/targeted" "$root/etc/selinux/" && mkdir -p "$root/var/lib/selinux" &&
        cp -a "$policy/var/lib/selinux/targeted" "$root/var/lib/selinux/" || return
    printf '%s\n' SELINUX=permissive SELINUXTYPE=targeted >"$root/etc/selinux/config"
    in_image sh -s 1 <"$repository/packaging/rpm/post" || return
    cat >"$root/etc/systemd/system/enforce.service" <<UNIT
[Unit]
After=networking.service vmlab.service dbus.service
Before=gpcsd.service pcsd.service corosync.service sbd.service corosync-qnetd.service pacemaker_remote.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/setenforce 1
[Install]
WantedBy=multi-user.target
UNIT
    in_image systemctl enable enforce.service && in_image systemctl disable pcsd.service &&
        in_image setfiles -m -F -e /proc /etc/selinux/targeted/contexts/files/file_contexts /
}

denials() { on "$1" 'journalctl -q -o cat --grep "avc: +denied|op=security_bounded_transition" || true'; }
# no_denials NODE...: nothing was denied to gpcs or to a service that it runs, or to another process for an object of the cluster.
no_denials() {
    local node log found=
    for node; do
        log=$(denials "$node") || return
        # boot_enforcing causes a denial with runcon.
        grep -E 'cluster_|gpcs|pcs|corosync|pacemaker|crm_|sbd|stonith|postgres|httpd_t' <<<"$log" |
            grep -v 'comm="runcon"' | sort -u | sed "s/^/$node: /" | grep . && found=yes
    done
    [ -z "$found" ]
}
# confined NODE: SELinux is enforcing, and every process of gpcsd is in cluster_t.
confined() {
    on "$1" '[ $(getenforce) = Enforcing ]
        labels=$(for process in /proc/[0-9]*; do [ ! $process/exe -ef /usr/sbin/gpcsd ] || cut -d: -f3 $process/attr/current; done | sort -u)
        [ "$labels" = cluster_t ] || { echo "gpcsd runs in:" $labels; exit 1; }'
}
# prints_nothing NODE SCRIPT: the script succeeds without output.
prints_nothing() {
    local output
    output=$(on "$1" "$2") && ! grep . <<<"$output"
}
labelled() { prints_nothing "$1" 'restorecon -Rinv /run/gpcs /run/pcsd.socket /var/lib/{gpcs,pcsd,pacemaker,corosync} /etc/{corosync,pacemaker}'; }

# boot_enforcing boots three nodes with the policy, and starts pcsd.
boot_enforcing() {
    local node
    step "policy $policy"
    check "the image is built" derive_image selinux add_policy || exit 1
    boot_nodes 3 selinux
    on node1 'runcon system_u:system_r:httpd_t:s0 /usr/sbin/nginx -t -c /etc/shadow' 2>/dev/null
    must "a denial reaches the log" within 20 eval 'denials node1 | grep "httpd_t.*permissive=0"'
    for node in node1 node2 node3; do must "pcsd starts on $node" on $node 'systemctl enable -q --now pcsd'; done
}
