#!/bin/bash
# Fence agent for nemesis that stands for a storage fabric. It only keeps track of which nodes have access,
# and appends each change to the log of the writer's agent as "NODE on|off TIME".
dir=/usr/lib/gpcs

if [ "$1" = -o ]; then
    cat <<'XML'
<?xml version="1.0"?>
<resource-agent name="fence_fabric" shortdesc="Simulated storage fabric">
<longdesc>Records which nodes have access to the storage.</longdesc>
<parameters/>
<actions>
<action name="on" on_target="1" automatic="1"/>
<action name="off"/>
<action name="status"/>
<action name="monitor"/>
<action name="metadata"/>
</actions>
</resource-agent>
XML
    exit
fi

while IFS='=' read -r name value; do
    case $name in
        action) action=$value ;;
        nodename) node=$value ;;
    esac
done
record() { echo "$node $action $EPOCHREALTIME" >>$dir/writes.actions; }

case $action in
    on) record && rm -f "$dir/$node.cut-off" ;;
    off) : >"$dir/$node.cut-off" && record ;;
    status) [ ! -e "$dir/$node.cut-off" ] || exit 2 ;;
    monitor) ;;
    *) exit 1 ;;
esac
