# Runs linux-system-roles/ha_cluster. The roles firewall, selinux and certificate must be next to its checkout.

list_steps() {
	echo site site-qdevice site-sbd
	(cd "$checkout/tests" && ls tests_*.yml)
}

install_tool() {
	local role
	add_role ha_cluster "$checkout"
	for role in firewall selinux certificate; do add_role fedora.linux_system_roles.$role "$checkout/../$role"; done
}

run_step() {
	case $1 in
	site)
		boot_red_hat_hosts clean node1 node2
		repeat_run "$1" playbook ha_cluster.yml --limit cluster
		;;
	site-qdevice)
		boot_red_hat_hosts clean node1 node2 node3
		repeat_run "$1" playbook ha_cluster.yml -e @ha_cluster-qdevice.yml
		;;
	site-sbd)
		boot_red_hat_hosts clean node1 node2
		truncate --size 0 "$OUT/disk" && truncate --size 10M "$OUT/disk"
		repeat_run "$1" playbook ha_cluster.yml --limit cluster -e @ha_cluster-sbd.yml \
			-e "disk=$(losetup --find --show "$OUT/disk")"
		;;
	# These tests succeed without checking anything on other platforms.
	tests_bootc_*) report skip "$1" "needs buildah and a bootc image" ;;
	tests_cluster_basic_cloud_packages.yml) report skip "$1" "runs only on RHEL and CentOS" ;;
	# These tests check nothing on one node.
	tests_sbd_check_devices_count_* | tests_sbd_needs_atb_*) run_role_test "$1" node1 node2 ;;
	*) run_role_test "$1" node1 ;;
	esac
}

# run_role_test FILE NODE... runs one of the role's own tests on new hosts.
run_role_test() {
	local test=$1 password=(-e ha_cluster_hacluster_password=Secret.123)
	shift
	! grep -qx "$test" "$checkout/tests/no-vault-variables.txt" || password=()
	boot_red_hat_hosts installed "$@"
	if playbook --limit "$(printf %s, "$@")localhost" "${password[@]}" "roles/ha_cluster/tests/$test" >"$OUT/$test.log" 2>&1; then
		report ok "$test"
	else
		fail "$test" "the playbook failed" "$@"
	fi
}

# boot_red_hat_hosts TEMPLATE NODE... boots hosts on which gpcs uses Red Hat's paths for the log and the SBD settings.
boot_red_hat_hosts() {
	local node
	boot_hosts "$@"
	for node in "${@:2}"; do on "$node" sh -c 'mkdir -p /etc/sysconfig && rm /etc/debian_version'; done
}
