# Checks that a second run of a tool changes nothing and loses no request.

site=http://192.168.1.100/

# repeat_run NAME COMMAND... runs a command that creates a web site on node1 and node2, and then runs it again while a
# client polls the site. The command finds "first" or "second" in $run.
repeat_run() {
	local name=$1 logs=$OUT/$1 run=first problem='' poller lost
	shift
	if ! "$@" >"$logs-first.log" 2>&1; then
		problem="the first run failed"
	elif ! await_site || ! cluster_state >"$logs-first.state"; then
		problem="the site does not work after the first run"
	else
		run=second
		"$LAB" client "${LAB%/*}/httpwatch" $site 100 2000 >"$logs.requests" &
		poller=$!
		"$@" >"$logs-second.log" 2>&1 || problem="the second run failed or reported a change"
		on node1 pcs status wait 60 >/dev/null 2>&1 && cluster_state >"$logs-second.state" &&
			cmp -s "$logs-first.state" "$logs-second.state" || problem=${problem:-the second run changed the cluster}
		kill $poller
		wait $poller
		lost=$(awk '$3 == "0"' "$logs.requests" | wc -l)
		[ "$lost" = 0 ] || problem="${problem:+$problem; }the second run lost $lost requests"
	fi
	if [ -n "$problem" ]; then
		fail "$name" "$problem" node1 node2
	else
		report ok "$name" "no change; $(grep -c . "$logs.requests") requests, none lost"
	fi
}

await_site() {
	"$LAB" client curl -fs -o /dev/null --max-time 2 --retry 60 --retry-delay 1 --retry-all-errors $site &&
		on node1 pcs status wait 60 >/dev/null 2>&1
}

cluster_state() { on node1 /root/host/state && on node2 /root/host/state; }
