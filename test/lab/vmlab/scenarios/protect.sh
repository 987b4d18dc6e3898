# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# The steps of the scenarios protect-*. The tutorial's pair gets node3 as its witness. A file system on a shared disk
# then shows which node writes.

recovered() { must "both nodes are online, and one writes" within 300 eval 'one_is_writing && both_online node1'; }
writing_node() { if is_writing node1; then echo node1; else echo node2; fi; }
has_vote() { on "$1" 'pcs quorum status' | grep -q 'Total votes: *3'; }

# poll_site FILE requests the site five times a second, and appends the exit status of each request to the file.
poll_site() {
    while [ ! -e "$1.end" ]; do
        vmlab client curl -fs -o /dev/null -m 10 http://192.168.1.100/
        echo $? >>"$1"
        sleep 0.2
    done
}

# protect_pair IDENTITY runs the tutorial and then "pcs cluster protect", which must choose a watchdog with that identity.
protect_pair() {
    setup_cluster
    must "the cluster starts without fencing" on node1 'pcs cluster start --all --wait=180; pcs cluster enable --all
        pcs property set stonith-enabled=false no-quorum-policy=ignore'
    create_site
    step "pcs cluster protect"; mark
    poll_site "$work/requests" &
    must "the command succeeds" on node1 'pcs cluster protect --witness node3 -u hacluster -p hacluster --yes'
    check "a second run changes nothing" on node2 'pcs cluster protect --witness node3 | grep "Nothing was changed"'
    sleep 20 # longer than the watchdog timeout
    touch "$work/requests.end"; wait $!
    check "none of $(wc -l <"$work/requests") requests is lost" not grep -qvx 0 "$work/requests"
    check "no node is reset" untouched node1 node2
    check "both nodes use the $1" on_both "cd /sys/class/watchdog/watchdog0; grep -qx '$1' identity; grep -qx active state"
}

create_file_system() {
    must "the file system resource is created" on node1 "mkdir -p /tmp/seed; touch /tmp/seed/log
        mkfs.ext4 -q -d /tmp/seed $SHARED1 200M
        pcs resource create data ocf:heartbeat:Filesystem device=$SHARED1 directory=/data fstype=ext4"
    start_writers node1 node2
    recovered
}

lose_witness() {
    step "the witness loses its power"; mark
    vmlab kill node3
    sleep 45 # longer than the tolerance plus the watchdog timeout
    check "no node is reset and nothing moves" undisturbed
    vmlab boot node3
    must "the witness votes again after its boot" within 120 eval 'has_vote node1 && has_vote node2'
}

cut_writer() {
    local old
    old=$(writing_node)
    step "$old is partitioned"; mark
    vmlab cut "$old"
    failover_checks "$old" "$(peer_of "$old")"
    vmlab heal "$old"; vmlab wait "$old"; recovered
    check "the watchdog of $old is armed after its boot" watchdog_is "$old" active
}

power_off_writer() {
    local old new
    old=$(writing_node); new=$(peer_of "$old")
    step "$old loses its power"; mark
    vmlab kill "$old"
    check "$new takes over" within 240 is_writing "$new"
    check "$new is not reset" untouched "$new"
    vmlab boot "$old"; recovered
    check "no acknowledged write is lost" nothing_lost "$new" /data
}

# pause_writer HOW pauses the writing node until the other has taken over. With HOW=process, the machine's clocks keep
# running. With HOW=guest they stop, as after "virsh suspend". No watchdog can prevent a write in the first moments after
# the pause, so the function reports such writes instead of failing.
pause_writer() {
    local old new resumed
    old=$(writing_node); new=$(peer_of "$old")
    step "$old is paused ($1)"; mark
    if [ "$1" = guest ]; then vmlab qmp "$old" '{"execute": "stop"}'; else vmlab pause "$old"; fi
    check "$new takes over" within 240 is_writing "$new"
    mark; resumed=$EPOCHREALTIME
    if [ "$1" = guest ]; then vmlab qmp "$old" '{"execute": "cont"}'; else vmlab resume "$old"; fi
    check "$old is reset" within 90 had_event "$old" RESET
    detail "$old: $(events_of "$old"); $(awk -v n="$old" -v t="$resumed" '$1 >= t && $2 == n { c++; last = $1 - t }
        END { printf "%d writes after the takeover, the last %.1f s after the pause", c, last }' "$acks")"
    check "$new is not reset" untouched "$new"
    vmlab wait "$old"; recovered
}

drill_fencing() {
    step "the drill that the command offers, for node2"; mark
    check "the drill passes" on node1 'pcs cluster drill node2 --scenarios fence --yes'
    check "node2 was reset" had_event node2 RESET
    recovered
}

# change_speed checks that --fast and --no-fast keep the scenario's own token, and the timeout of the watchdogs.
change_speed() {
    local option
    step "pcs cluster protect --fast and --no-fast"; mark
    for option in --fast --no-fast; do
        check "$option succeeds" on node1 "pcs cluster protect $option --yes"
        check "both nodes keep the token" on_both "grep -qx '[[:space:]]*token: $TOKEN' /etc/corosync/corosync.conf"
        check "both watchdogs have 15 s" on_both 'grep -qx 15 /sys/class/watchdog/watchdog0/timeout'
    done
    check "no node is reset and nothing moves" undisturbed
}

inject_faults() {
    create_file_system
    change_speed
    drill_fencing
    stop_in_maintenance "$(writing_node)"
    lose_witness
    cut_writer
    power_off_writer
    pause_writer process # the pauses come last, because a late write can damage the file system
    pause_writer guest
}
