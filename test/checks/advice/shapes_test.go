package advice

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/finding"
)

// helpers are shell functions for the scripts of the shapes.
const helpers = `
dummy() { id=$1; shift; pcs resource create $id ocf:pacemaker:Dummy op monitor interval=10s "$@"; }
vip() { id=$1 last=$2; shift 2; pcs resource create $id ocf:heartbeat:IPaddr2 ip=192.0.2.$last cidr_netmask=24 op monitor interval=10s "$@"; }
stateful() { id=$1; shift; pcs resource create $id ocf:pacemaker:Stateful op monitor interval=10s role=Promoted monitor interval=11s role=Unpromoted "$@"; }
bmc() { for n in "$@"; do
	pcs stonith create fence-n$n fence_ipmilan ip=198.51.100.$n username=admin password=Tulip-1 lanplus=1 pcmk_host_list=n$n pcmk_delay_base=$((n == 1 ? 5 : 0)) op monitor interval=60s
	pcs constraint location fence-n$n avoids n$n
done; }
follows() { pcs constraint colocation add $1 with $2; pcs constraint order $2 then $1; }
`

// shape is a healthy cluster.
type shape struct {
	name   string
	nodes  int
	script string
	// pinned is true if the configuration deliberately prevents a failover, which the doctor may point out.
	pinned, quorumDevice, watchdogs bool
	ticket                          string // granted to this site
}

const bundleScript = `pcs resource bundle create b container podman image=db:1 replicas=%d promoted-max=%d network control-port=3123 %s;`

var shapes = []shape{
	{name: "one node", nodes: 1, script: `pcs property set stonith-enabled=false; dummy app`},
	{name: "address and web server", nodes: 2, script: `bmc 1 2; vip ip 10; dummy web; follows web ip`},
	{name: "preferred node", nodes: 2, script: `bmc 1 2; vip ip 10; dummy web; follows web ip; pcs constraint location web prefers n1=50
		pcs resource defaults update resource-stickiness=100`},
	{name: "group", nodes: 3, script: `bmc 1 2 3; pcs resource create fs ocf:heartbeat:Filesystem device=/dev/vg/lv directory=/srv fstype=xfs op monitor interval=20s --group g
		vip ip 10 --group g; dummy app --group g`},
	{name: "cloned group", nodes: 3, script: `bmc 1 2 3; dummy lock --group locking; dummy volumes --group locking; pcs resource clone locking meta interleave=true
		dummy app; follows app locking-clone`},
	{name: "clone on fewer nodes", nodes: 3, script: `bmc 1 2 3; dummy worker clone clone-max=2`},
	{name: "unique clone", nodes: 2, script: `bmc 1 2; dummy worker clone globally-unique=true clone-max=4 clone-node-max=2`},
	{name: "primary with address", nodes: 2, script: `bmc 1 2; stateful db promotable; vip ip 10
		pcs constraint colocation add ip with Promoted db-clone; pcs constraint order promote db-clone then start ip`},
	{name: "address of the replica", nodes: 2, pinned: true, script: `bmc 1 2; stateful db promotable; vip ip 10; vip reader 11
		pcs constraint colocation add ip with Promoted db-clone; pcs constraint colocation add reader with Unpromoted db-clone`},
	{name: "several primaries", nodes: 3, script: `bmc 1 2 3; stateful db promotable promoted-max=3`},
	{name: "apart on two nodes", nodes: 2, pinned: true, script: `bmc 1 2; dummy a; dummy b; pcs constraint colocation add b with a score=-INFINITY`},
	{name: "apart on three nodes", nodes: 3, script: `bmc 1 2 3; dummy a; dummy b; pcs constraint colocation add b with a score=-INFINITY`},
	{name: "tied to one node", nodes: 2, pinned: true, script: `bmc 1 2; dummy tape; pcs constraint location tape avoids n2; dummy backup; follows backup tape`},
	{name: "node only for quorum", nodes: 3, script: `bmc 1 2 3; dummy app; pcs constraint location app avoids n3; stateful db promotable clone-max=2
		pcs constraint location db-clone avoids n3`},
	{name: "opt-in", nodes: 3, script: `pcs property set symmetric-cluster=false; bmc 1 2 3; dummy app; pcs constraint location app prefers n1=100 n2=50
		pcs constraint location fence-n1 prefers n2=1 n3=1; pcs constraint location fence-n2 prefers n1=1 n3=1; pcs constraint location fence-n3 prefers n1=1 n2=1`},
	{name: "node attributes", nodes: 3, script: `bmc 1 2 3; pcs node attribute n1 disk=ssd; pcs node attribute n2 disk=ssd; dummy db
		pcs constraint location db rule score=-INFINITY 'not_defined disk or disk ne ssd'`},
	{name: "connectivity", nodes: 2, script: `bmc 1 2; pcs resource create ping ocf:pacemaker:ping host_list=192.0.2.1 op monitor interval=10s clone
		dummy app; pcs constraint location app rule score=-INFINITY 'not_defined pingd or pingd lt 1'`},
	{name: "outside a time window", nodes: 2, script: `bmc 1 2; dummy batch; dummy report; follows report batch
		pcs constraint location batch rule score=-INFINITY 'date lt 2999-01-01'`},
	{name: "utilization", nodes: 2, pinned: true, script: `bmc 1 2; pcs property set placement-strategy=balanced; for n in n1 n2; do pcs node utilization $n cpu=2; done
		for r in a b; do dummy $r; pcs resource utilization $r cpu=2; done`},
	{name: "resource sets", nodes: 2, script: `bmc 1 2; dummy a; dummy b; dummy c; pcs constraint order set a b c; pcs constraint colocation set a b c`},
	{name: "disabled dependency", nodes: 2,
		script: `bmc 1 2; dummy a --disabled; dummy b; follows b a; dummy c --group g; dummy d --group g; pcs resource disable c`},
	{name: "active site", nodes: 2, ticket: "site", script: `bmc 1 2; dummy db; vip ip 10; follows ip db; pcs constraint ticket add site db loss-policy=fence`},
	{name: "passive site", nodes: 2, script: `bmc 1 2; dummy db; vip ip 10; follows ip db; pcs constraint ticket add site db loss-policy=stop`},
	{name: "passive site with replicas", nodes: 2, script: `bmc 1 2; stateful db promotable; vip ip 10; pcs constraint colocation add ip with Promoted db-clone
		pcs constraint ticket add site Promoted db-clone loss-policy=demote`},
	{name: "bundle", nodes: 3, script: `bmc 1 2 3;` + fmt.Sprintf(bundleScript, 3, 0, "ip-range-start=192.0.2.50") + `dummy app bundle b`},
	{name: "promotable bundle", nodes: 3, script: `bmc 1 2 3;` + fmt.Sprintf(bundleScript, 3, 1, "") + `stateful db bundle b; vip ip 10
		pcs constraint colocation add ip with Promoted b`},
	{name: "more replicas than nodes", nodes: 2, script: `bmc 1 2; pcs resource bundle create b container podman image=web:1 replicas=3`},
	{name: "remote node", nodes: 2, script: `bmc 1 2 9; pcs resource create n9 ocf:pacemaker:remote reconnect_interval=60s op monitor interval=60s
		dummy app; pcs constraint location app rule score=-INFINITY '#uname ne n9'`},
	{name: "guest node", nodes: 2, script: `bmc 1 2; dummy vm meta remote-node=guest; dummy app; pcs constraint location ` +
		`app rule score=-INFINITY '#uname ne guest'`},
	{name: "fencing levels", nodes: 2, script: `bmc 1 2; dummy app; pcs stonith create pdu fence_apc_snmp ip=198.51.100.20 'pcmk_host_map=n1:1;n2:2'
		for n in n1 n2; do pcs stonith level add 1 $n fence-$n; pcs stonith level add 2 $n pdu; done`},
	{name: "SBD with a disk", nodes: 2, script: `pcs stonith create sbd fence_sbd devices=/dev/disk/by-id/sbd pcmk_delay_max=5; dummy app`},
	{name: "SBD without a disk", nodes: 3, watchdogs: true, script: `dummy app`},
	{name: "quorum device", nodes: 2, quorumDevice: true, script: `bmc 1 2; vip ip 10; dummy web; follows web ip`},
	{name: "shutdown lock", nodes: 3, script: `bmc 1 2 3; pcs property set shutdown-lock=true; dummy app; dummy other`},
}

func (s shape) names() (names []string) {
	for i := range s.nodes {
		names = append(names, fmt.Sprint("n", i+1))
	}
	return names
}

// build returns the CIB of the shape after all of its nodes and resources have started.
func (s shape) build(t *testing.T) *cib.Document {
	t.Helper()
	doc := cib.New("", "")
	for i, name := range s.names() {
		doc.Section("nodes").AddChild(cib.NewElement("node", "id", fmt.Sprint(i+1), "uname", name))
	}
	if s.watchdogs {
		set := cib.NewElement(cib.PropertySet, "id", "watchdog")
		set.AddChild(cib.NewElement("nvpair", "id", "have", "name", "have-watchdog", "value", "true"))
		set.AddChild(cib.NewElement("nvpair", "id", "timeout", "name", "stonith-watchdog-timeout", "value", "10"))
		doc.Section("crm_config").AddChild(set)
	}
	doc = edit(t, doc, s.script)
	decisions.NodesStart(s.names())(doc, now)
	decisions.Quorum(true)(doc, now)
	if s.ticket != "" {
		decisions.Ticket(s.ticket, true)(doc, now)
	}
	settle(doc)
	return doc
}

// edit runs a script. Each command that creates something gets --force, because no agents are installed.
func edit(t *testing.T, doc *cib.Document, script string) *cib.Document {
	t.Helper()
	w := newWorkspace(t, doc)
	for _, args := range splitCommands(t, helpers+script) {
		if args[1] == "create" || args[1] == "clone" || args[1] == "level" {
			args = append(args, "--force")
		}
		if out, ok := w.pcs(t, args...); !ok {
			t.Fatalf("pcs %s: %s", strings.Join(args, " "), out)
		}
	}
	return w.read()
}

// settle runs the cluster until it is idle. The agents set their attributes once they have started.
func settle(doc *cib.Document) {
	must(decisions.Settle(doc, now.Unix()))
	for _, n := range must(model.Unpack(doc.Copy(), now.Unix())).Nodes {
		state := cib.NodeStateByName(doc, n.Name)
		if state == nil || !n.Online || n.Attributes.Get("pingd") != "" {
			continue
		}
		id := cib.ID(state)
		state.AddChild(cib.NewTransient(id, cib.NewTransientPair(id, "pingd", "1"), cib.NewTransientPair(id, "master-db", "10")))
	}
	must(decisions.Settle(doc, now.Unix()))
}

// stop simulates a clean shutdown of a node.
func stop(doc *cib.Document, node string) {
	decisions.NodesStop([]string{node})(doc, now)
	settle(doc)
	decisions.NodesOff([]string{node})(doc, now)
}

// rebooting puts the node in a phase of a rolling reboot.
func rebooting(t *testing.T, doc *cib.Document, node string, phase rebootjob.Phase) *cib.Document {
	t.Helper()
	doc = edit(t, doc, "pcs node attribute "+node+" standby="+rebootjob.Standby)
	if settle(doc); phase == rebootjob.PhaseRebooting {
		stop(doc, node)
	}
	job := &rebootjob.Job{ID: "1", State: rebootjob.Running, Nodes: []rebootjob.Node{{Name: node, Phase: phase, OwnStandby: true}}}
	rebootjob.Write(doc, job)
	return doc
}

func TestDoctor_LeavesHealthyClustersAlone(t *testing.T) {
	for _, s := range shapes {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			healthy := s.build(t)
			// check allows one warning, with the command that ends the chosen state.
			check := func(state string, doc *cib.Document, code finding.Code, fix string) {
				settle(doc)
				for _, f := range examine(doctorInput(doc, s.quorumDevice)) {
					isNote := f.Severity == finding.Note && f.Code != finding.CheckIncomplete && !offeredCommand.MatchString(f.Fix)
					isChosen := f.Severity == finding.Warning && f.Code == code && (f.Fix == fix || fix == "" && f.Action == nil)
					isPinned := s.pinned && f.Code == finding.NoFailoverTarget && !offeredCommand.MatchString(f.Fix)
					if !isNote && !isChosen && !isPinned {
						t.Errorf("%s: %s %s: %s %q; fix: %s", state, f.Severity, f.Code, f.Summary, f.Evidence, f.Fix)
					}
				}
			}
			check("running", healthy.Copy(), "", "")
			check("maintenance", edit(t, healthy, "pcs property set maintenance-mode=true"), finding.Maintenance, "pcs property set maintenance-mode=false")
			for _, n := range slices.Compact([]string{"n1", s.names()[s.nodes-1]}) {
				check(n+" in standby", edit(t, healthy, "pcs node standby "+n), finding.NodeStandby, "pcs node unstandby "+n)
				check(n+" in maintenance", edit(t, healthy, "pcs node maintenance "+n), finding.Maintenance, "pcs node unmaintenance "+n)
				if s.nodes == 1 {
					continue
				}
				check(n+" drained", rebooting(t, healthy, n, rebootjob.PhaseDraining), "", "")
				check(n+" rebooting", rebooting(t, healthy, n, rebootjob.PhaseRebooting), "", "")
				stopped := healthy.Copy()
				stop(stopped, n)
				check(n+" stopped", stopped, finding.QuorumAtRisk, "")
			}
		})
	}
}
