package lab

import (
	"strings"
	"testing"
)

// crmClusterCommands lists "crm cluster" subcommands, which use systemctl and ssh. They run on node1 in this order.
// Each must succeed and print the text after "=>".
const crmClusterCommands = `
status => pacemaker        active/running/enabled
health => Diff members.txt... OK
run hostname => [node2]
copy /etc/hosts => node2
diff /etc/hosts =>
stop node2 => Cluster services stopped on node2
stop node2 => Cluster services already stopped on node2
start node2 => Cluster services started on node2
start node2 => Cluster services already started on node2
restart --all => Cluster services started on node2
wait_for_startup 30 => Online: [ node1 node2 ]
disable --all => Cluster services disabled on node2
enable --all => Cluster services enabled on node2
rename other => restart the cluster service
remove node2 -y => Removing the node node2
status => Name:
`

// crmsh manages gpcs hosts in the same way as Pacemaker hosts, and can set up a cluster itself.
func TestCRMShell(t *testing.T) {
	t.Setenv("LAB_PKGS", "pcs pacemaker corosync crmsh openssh-server openssh-client csync2 rsync resource-agents fence-agents")
	t.Setenv("LAB_APT_OPTS", "--no-install-recommends")
	l := boot(t, 2, "crmsh")
	l.on("node1", "install -d -m 700 /root/.ssh; ssh-keygen -q -t rsa -N '' -f /root/.ssh/id_rsa")
	private, public := l.on("node1", "cat /root/.ssh/id_rsa"), l.on("node1", "cat /root/.ssh/id_rsa.pub")
	for _, n := range l.names {
		l.on(n, "install -d -m 700 /root/.ssh; cd /root/.ssh; echo '"+private+"' >id_rsa; echo '"+public+"' | tee id_rsa.pub >authorized_keys; chmod 600 *; "+
			"printf 'StrictHostKeyChecking no\\nLogLevel ERROR\\n' >config")
		l.on(n, "systemctl stop corosync pacemaker; dpkg --force-depends -P sbd >/dev/null 2>&1; apt-get install -y -o "+
			"Dpkg::Use-Pty=0 /root/gpcs.deb; echo hacluster:hacluster | chpasswd; systemctl restart pcsd")
		// crmsh creates an SSH key for hacluster, but Debian has no writable directory for it.
		l.on(n, "install -d -o hacluster -g haclient -m 700 /var/lib/pacemaker/.ssh; usermod -s /bin/bash hacluster")
	}
	l.on("node1", "pcs host auth node1 node2 -u hacluster -p hacluster && pcs cluster setup --start --enable --wait "+
		"--force my_cluster node1 node2 && pcs property set stonith-enabled=false")
	for _, n := range l.names {
		l.on(n, "pgrep -x corosync && pgrep -x pacemakerd") // monitoring checks look for these process names
	}
	for line := range strings.Lines(strings.TrimSpace(crmClusterCommands)) {
		call, want, _ := strings.Cut(strings.TrimSpace(line), " =>")
		out, err := l.try("node1", "crm cluster "+call+" </dev/null 2>&1")
		if err != nil || !strings.Contains(out, strings.TrimSpace(want)) {
			t.Errorf("crm cluster %s: %v, want %q\n%s", call, err, want, out)
		}
	}
	l.wantOutput("node1", "crm_node -l", "1 node1 member")
	l.wantOutput("node2", "systemctl is-active corosync pacemaker | xargs", "inactive inactive")

	l.on("node1", "pcs cluster destroy")
	l.on("node1", "crm cluster init -y -n made -i host0 </dev/null")
	l.wantOutput("node1", "crm_node -l", "1 node1 member")
	l.wantOutput("node1", "crm configure show | grep -c 'node 1: node1'", "1")
}
