# Runs voxpupuli/puppet-corosync with "puppet apply" on both nodes at once.

list_steps() { echo site; }

install_tool() { :; }

run_step() {
	local node
	boot_hosts clean node1 node2
	for node in node1 node2; do
		"$LAB" copy $node "$checkout" /usr/share/puppet/modules/corosync
		"$LAB" copy $node "$here/play/site.pp" /root/site.pp
	done
	repeat_run "puppet-corosync-$1" apply_on_both_nodes
}

apply_on_both_nodes() {
	local status=0 other
	apply node2 &
	other=$!
	apply node1 || status=1
	wait $other && return $status
}

# apply NODE applies the manifest. Puppet exits with status 2 if it has changed something without errors.
apply() {
	on "$1" timeout 600 puppet apply --color=false --detailed-exitcodes /root/site.pp 2>&1 | sed "s/^/$1: /"
	case $run-${PIPESTATUS[0]} in first-2 | second-0) ;; *) return 1 ;; esac
}
