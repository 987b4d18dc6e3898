package e2e

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// These scripts run the commands of the Ansible role ha_cluster, in the role's order, for its documented examples. Each
// script prints one line for each change that it made.
const (
	// playNodes authenticates the nodes and writes /root/corosync.conf. $QDEVICE holds the arguments for a quorum
	// device.
	playNodes = `set -eu
pcs --version --full | grep -q pcmk.properties.resource-defaults.multiple
pcsd --version --full | grep -q corosync.qdevice.model.net.certificates
if pcs status pcsd -- "$@" | grep -vq ': Online$'; then
	auth=; for n; do auth="$auth $n addr=$n"; done
	printf hacluster | pcs host auth -u hacluster -- $auth >&2
	echo auth
fi
addr=; for n; do addr="$addr $n addr=$n"; done
pcs cluster setup --corosync_conf /root/corosync.conf --overwrite --no-cluster-uuid -- playbook $addr >&2
[ -z "${QDEVICE:-}" ] || pcs quorum device add --corosync_conf /root/corosync.conf -- $QDEVICE >&2
cmp -s /root/corosync.conf /etc/corosync/corosync.conf || echo corosync.conf
`
	// playHost installs the cluster files on a host, from a tar archive on standard input.
	playHost = `set -eu
[ -n "${QDEVICE:-}" ] || pcs -- qdevice net-client destroy
tar -C / -x
`
	playStart = `set -eu
pcs cluster start --all --wait=60 >&2
corosync-cfgtool -R >&2
pcs cluster enable --all >&2
crm_mon -X >/root/mon.xml
for n in $(sed -n 's/^ *<node name="\([^"]*\)".*id="[0-9]*".*online=.*/\1/p' /root/mon.xml); do
	case " $* " in *" $n "*) ;; *) pcs -- cluster node clear $n >&2; echo "cleared $n" ;; esac
done
`
	// playResources rebuilds the whole configuration in a file and applies the difference.
	playResources = `set -eu
cibadmin --query >/root/old.xml
cp /root/old.xml /root/new.xml
kept='@name="cluster-infrastructure" or @name="cluster-name" or @name="dc-version" or @name="have-watchdog" or @name="last-lrm-refresh" or @name="stonith-watchdog-timeout"'
c=/cib/configuration
CIB_file=/root/new.xml cibadmin --force --delete-all --xpath "$c/acls/*|$c/alerts/*|$c/constraints/*|$c/crm_config/cluster_property_set/nvpair[not($kept)]|$c/fencing-topology/*|$c/op_defaults/*|$c/resources/*|$c/rsc_defaults/*|$c/tags/*|$c/nodes/node/instance_attributes/*|$c/nodes/node/utilization/*"
p() { pcs -f /root/new.xml "$@" >&2; }
p -- property set stonith-enabled=false no-quorum-policy=stop
p -- node attribute node1 rack=a room=b
p -- node utilization node1 cpu=2 memory=4096
p -- resource defaults set create id=cib-defaults meta resource-stickiness=100
p -- resource op defaults set create meta timeout=30s
p --force --no-default-ops -- resource create web ocf:pacemaker:Dummy op monitor interval=10s id=web-watch meta priority=2
p --force --no-default-ops -- resource create db ocf:pacemaker:Dummy fake=a
p --force --no-default-ops -- resource create first ocf:pacemaker:Dummy
p --force --no-default-ops -- resource create second ocf:pacemaker:Dummy
p --force --no-default-ops -- resource create everywhere ocf:pacemaker:Dummy
p --force --no-default-ops -- resource create replicated ocf:pacemaker:Stateful
p --force --no-default-ops -- stonith create xvm fence_xvm timeout=20
p -- resource group add pair first second
p -- resource meta pair target-role=Started
p -- resource clone everywhere all interleave=true clone-max=2
p -- resource promotable replicated promoted-max=1
p -- resource utilization web cpu=1
p -- stonith level add 1 node1 xvm
p --force -- stonith level add 1 'regexp%node\d' xvm
p -- constraint location add prefers-node2 db node2 50 resource-discovery=never
p -- constraint colocation add Started web with Started db 20 id=near
p -- constraint order start db then start web id=later kind=Optional
p -- constraint ticket add tickets web loss-policy=stop id=needs
p -- constraint colocation set web db setoptions score=20 id=near-all
p -- constraint order set db pair sequential=false set web setoptions id=later-all symmetrical=false
p -- acl role create readers description=x read xpath /cib
p -- acl user create bob readers
p -- alert create id=told path=/bin/true options a=b meta timeout=5s
p -- alert recipient add told value=/tmp/x id=told-x options q=w meta timeout=9s
status=0; crm_diff --no-version --original /root/old.xml --new /root/new.xml >/root/diff.xml || status=$?
case $status in
0) ;;
1) cibadmin --verbose --patch --xml-file /root/diff.xml >&2; echo cib ;;
*) exit $status ;;
esac
`
	playSBD = `set -eu
mkdir -p /etc/sysconfig
printf 'SBD_PACEMAKER=yes\nSBD_STARTMODE=always\nSBD_DELAY_START=no\nSBD_WATCHDOG_DEV=/dev/watchdog\nSBD_WATCHDOG_TIMEOUT=5\n' >/root/sbd
cmp -s /root/sbd /etc/sysconfig/sbd || { cp /root/sbd /etc/sysconfig/sbd; echo sbd; }
systemctl enable sbd >&2
`
)

// playExport lists the commands whose JSON output the role's facts module reads.
var playExport = []string{"cluster config", "resource config", "stonith config", "property config", "resource defaults config",
	"resource op defaults config", "stonith level config", "node attribute", "node utilization", "constraint --all", "alert config", "tag config"}

// playKnown prints the node addresses in known-hosts, which the facts module reads.
const playKnown = `sed -n 's/^ *"addr": "\(.*\)",$/\1/p' /var/lib/pcsd/known-hosts | sort | xargs`

// playbook runs the role on the nodes of a cluster.
type playbook struct {
	*failover.Cluster
	t       *testing.T
	qdevice string
}

func (p *playbook) on(node, script string) (changed string) {
	p.t.Helper()
	return sh(p.t, p.Cluster, node, "QDEVICE='"+p.qdevice+"'; export QDEVICE; set -- "+strings.Join(p.Nodes(), " ")+"; "+script)
}

// run performs one run of the role and returns what it changed.
func (p *playbook) run(sbd bool) string {
	p.t.Helper()
	changed := []string{p.on("node1", playNodes)}
	files := sh(p.t, p.Cluster, "node1", `mkdir -p /root/files/etc/corosync /root/files/etc/pacemaker; cd /root/files
cp /root/corosync.conf etc/corosync; for f in etc/corosync/authkey etc/pacemaker/authkey; do [ -e $f ] || head -c 256 /dev/urandom >$f; chmod 400 $f; done
tar -c etc | base64 -w0`)
	for _, node := range p.Nodes() {
		p.on(node, "echo "+files+" | base64 -d | ("+playHost+")")
		if sbd {
			changed = append(changed, p.on(node, playSBD))
		}
	}
	if strings.Join(changed, "") != "" { // the role restarts the cluster if its files have changed
		p.on("node1", "pcs cluster stop --all >&2 || true")
	}
	changed = append(changed, p.on("node1", playStart), p.on("node1", playResources))
	for _, what := range playExport {
		if out := p.on("node1", "pcs "+what+" --output-format=json"); !json.Valid([]byte(out)) {
			p.t.Errorf("pcs %s: no JSON: %s", what, out)
		}
	}
	if known, all := p.on("node1", playKnown), strings.Join(p.Nodes(), " "); !strings.HasPrefix(known, all) {
		p.t.Errorf("known hosts are %q, want %q", known, all)
	}
	return strings.Join(strings.Fields(strings.Join(changed, " ")), " ")
}

// The first run of the role creates the cluster, and the second changes nothing. Later runs add SBD and a quorum
// device. Finally the cluster is destroyed.
func TestAnsible_HAClusterRole(t *testing.T) {
	fullTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 3, Watchdog: true})
	c.QnetdNode = "node3"
	p := &playbook{Cluster: c, t: t}
	expect := func(what, got, want string) {
		t.Helper()
		if got != want {
			t.Errorf("%s changed %q, want %q", what, got, want)
		}
	}
	expect("the first run", p.run(false), "auth corosync.conf cib")
	expect("a second run", p.run(false), "")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	expect("a run while the resources run", p.run(false), "")

	unit, err := os.ReadFile("../../packaging/systemd/sbd.service")
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range p.Nodes() {
		install(t, c, node, "/etc/systemd/system/sbd.service", string(unit))
	}
	sbd := runOn(t, c, "node1", "sh", "-c", "command -v systemctl").Code == 0
	if sbd {
		expect("a run with SBD", p.run(true), "sbd sbd")
		if out := must(t, c, "node1", "pcs", "stonith", "sbd", "status"); strings.Count(out, "YES | YES | YES") != 2 {
			t.Errorf("SBD is not used:\n%s", out)
		}
		expect("a second run with SBD", p.run(true), "")
	} else {
		t.Log("NOT RUN: the part with SBD: the role needs systemctl, which is not installed")
	}

	must(t, c, "node3", "pcs", "--", "qdevice", "setup", "model", "net")
	qnetdOn("node3").start(t, c, gpcsQnetd)
	sh(t, c, "node1", "printf hacluster | pcs host auth -u hacluster -- node3 addr=node3")
	p.qdevice = "model net host=node3 algorithm=ffsplit"
	for _, node := range p.Nodes() {
		if out := sh(t, c, node, "pcs -- quorum device check_local_qnetd_certs node3 playbook"); out != "certificate missing" {
			t.Errorf("certificate check on %s = %q, want \"certificate missing\"", node, out)
		}
		must(t, c, node, "pcs", "--", "quorum", "device", "setup_local_qnetd_certs", "node3", "playbook")
	}
	expect("a run with a quorum device", p.run(sbd), "corosync.conf")
	(&qdeviceCluster{Cluster: c, t: t}).awaitVote()
	expect("a second run with a quorum device", p.run(sbd), "")

	for _, node := range p.Nodes() {
		must(t, c, node, "pcs", "cluster", "destroy")
		if out := sh(t, c, node, "ls /etc/corosync/corosync.conf /etc/corosync/authkey /etc/pacemaker/authkey 2>/dev/null || true"); out != "" {
			t.Errorf("%s keeps %s", node, out)
		}
	}
}
