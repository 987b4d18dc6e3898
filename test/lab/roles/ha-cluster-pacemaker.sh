# Runs OndrejHome/ansible.ha-cluster-pacemaker. The role ansible.pcs-modules-2 must be next to its checkout.

list_steps() { echo site; }

install_tool() {
	add_role ha-cluster-pacemaker "$checkout"
	add_role ondrejhome.pcs-modules-2 "$checkout/../ansible.pcs-modules-2"
}

run_step() {
	boot_hosts clean node1 node2
	repeat_run "ha-cluster-pacemaker-$1" run_playbook
}

run_playbook() {
	# ansible-core 2.19 refuses the role's conditionals that yield strings. It also refuses to append the role's random
	# number to a string, and a variable from -e is a string.
	local ansible_env=ANSIBLE_ALLOW_BROKEN_CONDITIONALS=true output status=0
	output=$(playbook ha-cluster-pacemaker.yml -e rand_id=1) || status=$?
	echo "$output"
	[ $status = 0 ] && { [ $run = first ] || ! grep -q ' changed=[1-9]' <<<"$output"; }
}
