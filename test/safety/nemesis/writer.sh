#!/bin/bash
# OCF agent for nemesis. While an instance is promoted, a background process appends
# "NODE TENURE TIME" to a file that all nodes share. TENURE is unique to each promotion.
# Changes of the role and failures are appended to a second file as "NODE NAME TIME".
started=/run/nemesis-writer.started
promoted=/run/nemesis-writer.promoted
lock=/run/nemesis-writer.lock
fail=/run/nemesis-writer.fail # nemesis creates this file to make the next monitor fail

metadata() {
    cat <<'XML'
<?xml version="1.0"?>
<resource-agent name="writer" version="1.0">
<version>1.1</version>
<longdesc lang="en">Appends to a shared file while promoted.</longdesc>
<shortdesc lang="en">Shared file writer</shortdesc>
<parameters>
<parameter name="file" required="1">
<longdesc lang="en">The file to append to.</longdesc>
<shortdesc lang="en">Shared file</shortdesc>
<content type="string"/>
</parameter>
</parameters>
<actions>
<action name="start" timeout="120s"/>
<action name="stop" timeout="120s"/>
<action name="promote" timeout="120s"/>
<action name="demote" timeout="120s"/>
<action name="monitor" timeout="120s" interval="10s" role="Promoted"/>
<action name="monitor" timeout="120s" interval="11s" role="Unpromoted"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
XML
}

# The loop forks nothing: it waits by reading from a pipe that stays empty. The last write follows the demote call.
write() {
    local tenure=$EPOCHREALTIME
    exec 3<> <(:)
    {
        while [ -e $promoted ]; do
            echo "$HOSTNAME $tenure $EPOCHREALTIME"
            read -r -t 0.02 -u 3
        done
        echo "$HOSTNAME $tenure $EPOCHREALTIME"
    } >>"$OCF_RESKEY_file"
}

# Like a database, the writer keeps writing for a moment after it is told to stop. Nemesis can prolong that.
demote() {
    [ -e $promoted ] || return 0
    sleep "0.$((RANDOM % 10))"
    while [ -e "$OCF_RESKEY_file.slow-stop" ]; do sleep 0.5; done
    rm -f $promoted
    flock $lock true
}

record() { echo "$HOSTNAME $1 $EPOCHREALTIME" >>"$OCF_RESKEY_file.actions"; }

# A failure is ignored because the daemon may be down. The next monitor sets the score again.
set_score() { timeout 5 crm_attribute --promotion --update 10 >/dev/null 2>&1 || true; }

case $1 in
    meta-data) metadata ;;
    start)
        record start
        touch $started && set_score
        ;;
    stop)
        [ ! -e $started ] || record stop
        demote && rm -f $started
        ;;
    promote)
        [ -e $started ] || exit 7
        record promote
        touch $promoted
        setsid flock -n $lock "$0" write </dev/null >/dev/null 2>&1 &
        ;;
    demote)
        [ ! -e $promoted ] || record demote
        demote
        ;;
    monitor)
        [ -e $started ] || exit 7
        if [ -e $fail ] && rm $fail; then
            if [ -e $promoted ]; then record promoted-failure; else record failure; fi
            exit 1
        fi
        set_score
        [ ! -e $promoted ] || exit 8
        ;;
    write) write ;;
    validate-all) [ -n "$OCF_RESKEY_file" ] || exit 6 ;;
    *) exit 3 ;;
esac
