package lab

import "testing"

// These are the commands that the Ansible role ha_cluster runs, in order. The role runs each task on all nodes before
// the next task. Tasks whose result depends on an Ansible module use that module.
const (
	ansibleModule = "ansible localhost -c local -e ansible_python_interpreter=/usr/bin/python3 -m "

	writePermissions = `echo '{"format_version": 2, "data_version": 1, "clusters": [{"name": "site", "nodes": ["node1", "node2"]}],
		"permissions": {"local_cluster": [{"type": "group", "name": "haclient", "allow": ["grant", "read", "write"]}]}}' \
		>/var/lib/pcsd/pcs_settings.conf`

	resetWatchdogTimeout = `if test "$(systemctl show -P SubState pacemaker)" = running; then file=; else file="-f /var/lib/pacemaker/cib/cib.xml"; fi
		pcs --force $file -- property set fencing-watchdog-timeout=0 stonith-watchdog-timeout=0`

	writeCorosyncConf = `pcs cluster setup --corosync_conf /root/corosync.conf --overwrite --no-cluster-uuid -- site node1 node2 &&
		{ cmp -s /root/corosync.conf /etc/corosync/corosync.conf || cp /root/corosync.conf /etc/corosync/; }`

	authenticate = `pcs status pcsd -- node1 node2 || { test $? = 2 && printf hacluster | pcs host auth -u hacluster -- node1 node2; }`

	// pushCIB builds the configuration from scratch and applies the difference. It prints whether the CIB changed.
	pushCIB = `set -e; cd /root; cibadmin --query | tee old.xml >new.xml
		c=/cib/configuration
		CIB_file=new.xml cibadmin --force --delete-all --xpath "$c/resources/* | $c/constraints/* | $c/crm_config//nvpair[@name='stonith-enabled']"
		edit() { pcs -f new.xml -- "$@" >/dev/null 2>&1; }
		edit property set stonith-enabled=false
		edit resource create virtual_ip ocf:heartbeat:IPaddr2 ip=192.168.1.100 cidr_netmask=24
		edit resource create web_server ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf op monitor interval=10s timeout=20s
		edit resource group add site virtual_ip web_server
		if crm_diff --no-version --original old.xml --new new.xml >diff.xml; then echo unchanged; exit; fi
		cibadmin --verbose --patch --xml-file diff.xml >/dev/null 2>&1; echo changed`
)

// runRole runs the role's commands once, and checks whether they change the CIB.
func (l *testLab) runRole(wantCIB string) {
	l.t.Helper()
	first := l.names[0]
	l.onAll(ansibleModule + "apt -a name=pcs,corosync-qnetd,corosync,pacemaker,sbd && test -x /usr/sbin/gpcsd")
	l.onAll("pcs --version --full && pcsd --version --full")
	l.onAll(ansibleModule + "service -a 'name=pcsd state=stopped' | grep -q CHANGED")
	l.onAll(writePermissions)
	l.onAll(ansibleModule + "service -a 'name=pcsd state=started enabled=true'")
	l.onAll(resetWatchdogTimeout)
	l.onAll(writeCorosyncConf)
	l.on(first, authenticate)
	l.onAll("for key in /etc/corosync/authkey /etc/pacemaker/authkey; do test -e $key || (umask 377; yes | head -c 256 >$key); done")
	l.onAll("pcs -- qdevice net-client destroy")
	l.onAll("systemctl enable corosync pacemaker && systemctl disable sbd && systemctl start corosync")
	l.on(first, "corosync-cfgtool -R")
	l.onAll("systemctl start pacemaker")
	l.on(first, "pcs cluster start --all --wait")
	l.wantOutput(first, "crm_mon -X | xmllint --xpath 'count(/crm_mon/nodes/node)' -", "2")
	l.wantOutput(first, pushCIB, wantCIB)
	l.onAll("pcs --force -- qdevice destroy net")
}

func TestAnsibleRole_SecondRunLosesNoRequest(t *testing.T) {
	l := bootWithAutomation(t, 2).install()
	l.runRole("changed")
	l.awaitWeb(l.names...)
	active := l.web()
	const processes = "systemctl show -P MainPID gpcsd; cat /run/nginx.pid"
	before := l.on(active, processes)

	requests := l.watch("second run of the role")
	l.runRole("unchanged")
	l.on(active, "pcs status wait 60")
	l.wantOutput(active, processes, before)
	requests.wantNoneLost()

	// Without the apt pin, apt would replace gpcs and its empty placeholder packages with Debian's packages.
	l.on(active, "rm /etc/apt/preferences.d/gpcs && apt-get install -s pcs pacemaker corosync | grep -q '^Remv gpcs '")
}

func TestCommands_SucceedIfHostIsInTheState(t *testing.T) {
	l := up(t, 2)
	l.tutorial()
	l.on("node1", "pcs qdevice setup model net")
	for _, command := range []string{
		"host auth node1 node2 -u hacluster -p hacluster", "cluster auth -u hacluster -p hacluster",
		"qdevice enable net", "qdevice start net", "qdevice kill net", "qdevice stop net", "qdevice disable net", "qdevice destroy net",
		"booth stop", "booth disable", "stonith sbd disable",
		"node standby", "node unstandby", "node maintenance", "node unmaintenance", "cluster node clear node9",
		"cluster disable", "cluster enable", "cluster disable --all", "cluster enable --all",
		"cluster stop --force", "cluster kill", "cluster start --wait", "cluster stop node2 --force", "cluster start node2 --wait",
		"cluster stop --all", "stonith sbd disable", "cluster stop node2", "cluster start --all --wait", "cluster destroy",
	} {
		l.wantOutput("node1", "{ pcs "+command+" && pcs "+command+"; } >/root/out 2>&1 || cat /root/out - <<<failed", "")
	}
	l.on("node1", "systemctl stop gpcsd && pcs cluster stop && pcs cluster disable && pcs cluster destroy")
}
