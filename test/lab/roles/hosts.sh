# Creates the lab's hosts for the runner. node1 to node3 are managed hosts, and node4 is the Ansible controller.

export LAB_DIR=${LAB_DIR:-/var/lib/gpcs-test/lab-roles} LAB_NS=${LAB_NS:-gpcs-lab-roles} LAB_SUITE=trixie
export LAB_APT_OPTS="--no-install-recommends -o Dpkg::Options::=--force-unsafe-io"
export LAB_PKGS="resource-agents fence-agents-ipmilan fence-agents-kdump fence-agents-sbd fence-virt pacemaker-common \
adduser bzip2 libnss3-tools libxml2-utils sudo openssh-server openssh-client ansible-core ansible-mitogen \
python3-apt python3-packaging python3-setuptools python3-passlib python3-pyagentx snmpd firewalld \
policycoreutils-python-utils selinux-policy-default certmonger python3-pyasn1 python3-cryptography python3-dbus \
puppet-agent puppet-module-puppetlabs-stdlib"

controller=node4
# templates holds two disks: "clean" has the gpcs repository, and "installed" also has the packages, which have never run.
templates=$LAB_DIR/templates

on() { "$LAB" exec "$@" </dev/null; }

# start_lab boots the controller, and creates the templates from node1.
start_lab() {
	stop_lab
	"$LAB" up 4 roles
	[ -e "$OUT/key" ] || ssh-keygen -q -t ed25519 -N '' -f "$OUT/key"
	"$LAB" copy node1 "$OUT/key.pub" /root/.ssh/authorized_keys
	"$LAB" copy node1 "$here/host" /root/host
	"$LAB" copy node1 "$REPOSITORY" /srv/gpcs
	# One test installs Debian's pcs-snmp, and the hosts cannot reach a mirror.
	on node1 apt-get download --print-uris pcs-snmp | tr -d "'" | while read -r url _ _ checksum; do
		/usr/lib/apt/apt-helper -qq -o APT::Sandbox::User=root download-file "$url" "$OUT/pcs-snmp.deb" "$checksum"
	done
	"$LAB" copy node1 "$OUT/pcs-snmp.deb" /srv/debian/pcs-snmp.deb
	create_template clean prepare
	create_template installed install-packages
	stop_hosts
	prepare_controller
}

# create_template NAME SCRIPT runs a script on node1, and saves the node's disk.
create_template() {
	on node1 "/root/host/$2" >"$OUT/$2.log" 2>&1 || die "cannot prepare the hosts. See $OUT/$2.log"
	mkdir -p "$templates"
	cp -a "$LAB_DIR/nodes/node1/upper" "$templates/$1"
	: >"$templates/$1/etc/machine-id"
}

stop_lab() {
	stop_hosts
	"$LAB" down
	rm -rf "$templates"
}

# stop_hosts kills the managed hosts, and releases the loop devices of the runner and of interrupted tests.
stop_hosts() {
	local node detach='for file; do losetup -n -O NAME --associated "$file" | xargs -r losetup --detach; done'
	for node in node1 node2 node3; do
		"$LAB" leader $node >/dev/null 2>&1 || continue
		on $node sh -c "set -- /tmp/*_ha_cluster_tests; $detach" || true
		"$LAB" kill $node
	done
	sh -c "$detach" - "$OUT/disk"
}

# boot_hosts TEMPLATE NODE... stops all managed hosts, and boots each NODE from a copy of the template.
boot_hosts() {
	local node
	stop_hosts
	for node in "${@:2}"; do
		"$LAB" wipe "$node"
		cp -a "$templates/$1/." "$LAB_DIR/nodes/$node/upper"
		"$LAB" boot "$node"
	done
}

# prepare_controller installs the collections that the roles name. Debian's ansible package has them all, and is too
# large to install.
prepare_controller() {
	local collections=$LAB_DIR/collections/ansible_collections
	if [ ! -d "$collections" ]; then
		rm -rf "$collections.new" && mkdir -p "$collections.new"
		(cd "$collections.new" && apt-get download -qq -o APT::Sandbox::User=root ansible && dpkg-deb --fsys-tarfile ansible_*.deb |
			tar -x --strip-components=6 --wildcards '*/ansible_collections/community/general/*' \
				'*/ansible_collections/ansible/posix/*' && rm ansible_*.deb)
		mv "$collections.new" "$collections"
	fi
	"$LAB" copy $controller "$here/play" /root/play
	"$LAB" copy $controller "$(realpath "$LAB_DIR/collections")" /root/play/collections
	"$LAB" copy $controller "$OUT/key" /root/.ssh/id_ed25519
	on $controller sh -c 'cd /root/play; for file in $(find collections -name modprobe.py); do cp modprobe.py $file; done'
	on $controller systemctl stop firewalld snmpd certmonger
}

# add_role NAME CHECKOUT installs an unmodified role on the controller.
add_role() {
	on $controller test -e "/root/play/roles/$1" && return
	[ -d "$2/tasks" ] || [ -d "$2/library" ] || die "$2 is not a checkout of the Ansible role $1"
	"$LAB" copy $controller "$(realpath "$2")" "/root/play/roles/$1"
	# Mitogen finds nested Python packages only in Ansible's own directory, and only if the role does not have them too.
	[ ! -d "$2/module_utils" ] ||
		on $controller sh -c "mv /root/play/roles/$1/module_utils/* /usr/lib/python3/dist-packages/ansible/module_utils"
}

# playbook ARGUMENT... runs ansible-playbook on the controller, with the variables in $ansible_env.
playbook() { on $controller env ${ansible_env:-} sh -c 'cd /root/play && exec timeout 900 ansible-playbook "$@"' - "$@"; }
