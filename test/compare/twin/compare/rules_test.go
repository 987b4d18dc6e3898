package compare

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"gpcs/test/compare/twin/sequence"
)

func TestRules_MatchThePage(t *testing.T) {
	page, err := os.ReadFile("../rules.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "## Differences that the twin test accepts")
	section, _, _ = strings.Cut(section, "\n## ")
	if rows, listed := strings.Count(section, "\n| `"), len(Rules(section)); rows != len(allRules) || listed != len(allRules) {
		t.Errorf("the page has %d rows, of which %d name a rule; want %d of each", rows, listed, len(allRules))
	}
	if rules := Rules("the text mentions `remote-node-entry`"); len(rules) != 0 {
		t.Errorf("a page without rows enables %d rules, want none", len(rules))
	}
}

// snapshot describes an observation of a cluster with the nodes node1 and node2, the remote node node3, a guest node, and the
// resources db, vm and job. db is promotable. An order constraint makes job depend on db.
type snapshot struct {
	status     int
	output     string
	calls      string // separated by commas
	active     string // "resource@node", separated by spaces
	shown      string // like active, according to crm_mon and the CIB; the default is active
	offline    string
	unclean    string
	fenced     string
	attributes string // "name@node", separated by spaces
	failure    string // "op_key@node"
	meta       string // XML in the primitive vm
	config     string // XML in the constraints section
	nodes      string // XML in the nodes section
	history    string // XML in the history of vm on node1
	unmanaged  bool

	maintenance string // a node in maintenance
	exitCode    string // of failure; the default is 1
	node2First  bool   // the order of the node states
}

func (s snapshot) observation() Observation {
	o := Observation{ExitStatus: s.status, Output: s.output, Fenced: strings.Fields(s.fenced), Active: map[string]string{}}
	if s.calls != "" {
		o.Calls = strings.ReplaceAll(s.calls, ", ", "\n") + "\n"
	}
	for _, instance := range strings.Fields(s.active) {
		o.Active[instance] = "started"
	}
	var nodes, resources, states, failures string
	names := []string{"node1", "node2", "node3"}
	if s.node2First {
		slices.Reverse(names[:2])
	}
	for _, node := range names {
		nodes += fmt.Sprintf(`<node name="%s" online="%t" unclean="%t" maintenance="%t"/>`, node, !strings.Contains(s.offline, node),
			s.unclean == node, s.maintenance == node)
		states += s.nodeState(node)
	}
	nodes += fmt.Sprintf(`<node name="guest" online="%t"/>`, !strings.Contains(s.offline, "guest"))
	for _, instance := range strings.Fields(cmp.Or(s.shown, s.active)) {
		id, node, _ := strings.Cut(instance, "@")
		role := map[bool]string{true: "Stopped", false: "Started"}[node == ""]
		resources += fmt.Sprintf(`<resource id="%s" role="%s" managed="%t"><node name="%s"/></resource>`, id, role, !s.unmanaged, node)
	}
	if key, node, ok := strings.Cut(s.failure, "@"); ok {
		failures = fmt.Sprintf(`<failure op_key="%s" node="%s" exitcode="%s"/>`, key, node, cmp.Or(s.exitCode, "1"))
	}
	o.Status = `<r><nodes>` + nodes + `</nodes><resources>` + resources + `</resources><failures>` + failures + `</failures></r>`
	o.CIB = `<cib have-quorum="1" validate-with="pacemaker-4.0"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="node1" uname="node1"/><node id="node2" uname="node2"/>` + s.nodes + `</nodes><resources>
<clone id="db-clone"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/><nvpair id="m2" name="clone-max" value="1"/>
</meta_attributes><primitive id="db" ` + agent + `/></clone>
<primitive id="vm" ` + agent + `>` + s.meta + `</primitive><primitive id="job" ` + agent + `/></resources>
<constraints><rsc_order id="order" first="db-clone" then="job"/>` + s.config + `</constraints><rsc_defaults><meta_attributes id="d">
<nvpair id="d1" name="resource-stickiness" value="1"/></meta_attributes></rsc_defaults></configuration><status>` + states + `</status></cib>`
	return o
}

const agent = `class="ocf" provider="twin" type="Service"`

func (s snapshot) nodeState(node string) string {
	var pairs, histories string
	for _, attribute := range strings.Fields(s.attributes) {
		if name, ok := strings.CutSuffix(attribute, "@"+node); ok {
			pairs += `<nvpair name="` + name + `" value="1"/>`
		}
	}
	for _, id := range []string{"db", "vm", "job"} {
		operation, extra := "stop", ""
		if slices.Contains(strings.Fields(cmp.Or(s.shown, s.active)), id+"@"+node) {
			operation = "start"
		}
		if id == "vm" && node == "node1" {
			extra = s.history
		}
		histories += fmt.Sprintf(`<lrm_resource id="%s" %s><lrm_rsc_op id="%[1]s_last_0" operation="%[3]s" call-id="9" `+
			`rc-code="0" op-status="0" interval="0" transition-key="1:1:0:u"/>%s</lrm_resource>`,
			id, agent, operation, extra)
	}
	return fmt.Sprintf(`<node_state id="%[1]s" uname="%[1]s" in_ccm="true" crmd="online" join="member" expected="member"><transient_attributes>
<instance_attributes>%s</instance_attributes></transient_attributes><lrm><lrm_resources>%s</lrm_resources></lrm></node_state>`, node, pairs, histories)
}

// TestRules_AreNarrow gives each rule a step that it must accept, and similar steps that no rule may accept.
func TestRules_AreNarrow(t *testing.T) {
	const (
		all       = "db@node1 vm@node1 job@node1"
		vmMoved   = "db@node1 vm@node2 job@node1"
		noVM      = "db@node1 job@node1"
		dbRestart = "node1 db stop 0, node1 db start 0"
		vmRestart = "node1 vm stop 0, node1 vm start 0"
		vmDetour  = ", node1 vm stop 0, node2 vm start 0, node2 vm stop 0, node1 vm start 0"
		vmMove    = "node1 vm stop 0, node2 vm start 0"
		entry     = `<node id="node3" type="remote" uname="node3"/>`
		emptyMeta = `<meta_attributes id="vm-meta_attributes"/>`
		disabled  = `<meta_attributes id="vm-meta_attributes"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes>`
		migration = `<lrm_rsc_op id="vm_migrate_to_0" operation="migrate_to"/>`
		pinned    = `<rsc_location id="cli-prefer-vm"/>`
		move      = "pcs resource move-with-constraint vm node1"

		afterPromotion = `<rsc_order id="promoted" first="db-clone" first-action="promote" then="vm"/>`
		foundPromoted  = "node1 db probe 8"
		vmFailCount    = "fail-count-vm#monitor_3000@node3"
		boxRestart     = "node1 box stop 0, node1 box start 0"
		announced      = "node2 db notify 0 pre-demote node1"
		demoteFirst    = "node1 db demote 0, node2 db stop 0"
		stopFirst      = "node2 db stop 0, node1 db demote 0"
	)
	type S = snapshot
	covered := map[string]bool{}
	for i, test := range []struct {
		want, step         string // step is a command, or a kind and a node
		before, real, gpcs S
	}{
		{want: "remote-node-entry", gpcs: S{nodes: entry}},
		{real: S{nodes: entry}},

		{want: "missed-monitor-failure", step: "overlap job", real: S{calls: "node1 job monitor 1"},
			gpcs: S{calls: "node1 job monitor 1", attributes: "fail-count-job#monitor_3000@node1"}},
		{step: "overlap job", gpcs: S{attributes: "fail-count-job#monitor_3000@node1"}},
		{step: "overlap job", real: S{calls: "node1 job monitor 1", attributes: "fail-count-job#monitor_3000@node1"}, gpcs: S{calls: "node1 job monitor 1"}},

		{want: "missed-connection-loss", step: "kill-container guest", real: S{attributes: "fail-count-box#monitor_60000@node1"},
			gpcs: S{attributes: "fail-count-guest#monitor_30000@node1"}},
		{step: "kill-container guest", gpcs: S{attributes: "fail-count-guest#monitor_30000@node1"}},
		{step: "kill-container guest", real: S{attributes: "fail-count-guest#monitor_30000@node1"}, gpcs: S{attributes: "fail-count-box#monitor_60000@node1"}},

		{want: "other-replica", step: "kill-container guest", real: S{active: "box-0@node1"}, gpcs: S{active: "box-1@node1"}},
		{step: "kill-container guest", real: S{active: "box-0@node1"}, gpcs: S{active: "box-1@node2"}},
		{real: S{active: "box-0@node1"}, gpcs: S{active: "box-1@node1"}},

		{want: "stop-before-fencing", real: S{fenced: "node2", calls: "node2 vm stop 0"}, gpcs: S{fenced: "node2"}},
		{real: S{fenced: "node2", calls: "node1 vm stop 0"}, gpcs: S{fenced: "node2"}},
		{real: S{fenced: "node2"}, gpcs: S{fenced: "node2", calls: "node2 vm start 0"}},
		{real: S{fenced: "node2"}, gpcs: S{fenced: "node2", calls: "node2 vm stop 1"}},

		{want: "remote-history-kept", before: S{shown: "guest@node1"}, real: S{shown: "guest@node2", calls: "guest vm probe 7"}, gpcs: S{shown: "guest@node2"}},
		{before: S{shown: "guest@node1"}, real: S{shown: "guest@node1", calls: "guest vm probe 7"}, gpcs: S{shown: "guest@node1"}},

		{want: "disabled-by-failed-delete", step: "pcs resource delete vm", real: S{status: 1, meta: disabled}, gpcs: S{status: 1}},
		{step: "pcs resource delete vm", real: S{status: 1}, gpcs: S{status: 1, meta: disabled}},
		{step: "pcs resource disable vm", real: S{status: 1, meta: disabled}, gpcs: S{status: 1}},

		{want: "announced-action-not-run", step: "overlap", real: S{offline: "node2", calls: "node1 db notify 0 post-stop node2"}, gpcs: S{offline: "node2"}},

		{want: "failure-hidden-by-maintenance", real: S{active: noVM, shown: vmMoved, maintenance: "node2", node2First: true},
			gpcs: S{active: noVM, shown: vmMoved, maintenance: "node2", failure: "vm_monitor_3000@node1", exitCode: "7"}},
		{real: S{active: vmMoved, maintenance: "node2"}, gpcs: S{active: vmMoved, maintenance: "node2", failure: "vm_monitor_3000@node1", exitCode: "7"}},
		{real: S{active: vmMoved, maintenance: "node2", node2First: true}, gpcs: S{active: vmMoved, maintenance: "node2", failure: "vm_monitor_3000@node1"}},
		{real: S{active: vmMoved, node2First: true}, gpcs: S{active: vmMoved, failure: "vm_monitor_3000@node1", exitCode: "7"}},

		{want: "attributes-kept", step: "power-off node2", real: S{offline: "node2", attributes: "fail-count-vm#start_0@node2"}, gpcs: S{offline: "node2"}},
		{step: "power-off node2", real: S{offline: "node2", attributes: "fail-count-vm#start_0@node1"}, gpcs: S{offline: "node2"}},
		{step: "power-off node2", real: S{offline: "node2"}, gpcs: S{offline: "node2", attributes: "fail-count-vm#start_0@node2"}},

		{want: "announced-action-not-run", step: "overlap", real: S{calls: "node1 db notify 0 post-start node2"}},
		{step: "overlap", gpcs: S{calls: "node1 db notify 0 post-start node2"}},
		{step: "overlap", real: S{calls: "node1 db notify 0 post-stop node2"}},

		{want: "remote-returns", step: "start-node", before: S{offline: "node3"}, real: S{offline: "node3"}},
		{step: "start-node", before: S{offline: "node3"}, gpcs: S{offline: "node3"}},

		{want: "remote-not-reconnected", step: "--cleanup -r node3", real: S{offline: "node3"}},
		{step: "--cleanup -r node3", before: S{attributes: "fail-count-node3#start_0@node1"}, real: S{offline: "node3"}},
		{step: "--cleanup -r node3", gpcs: S{offline: "node3"}},

		{want: "remote-reconnect", real: S{offline: "node3"},
			gpcs: S{offline: "node3", failure: "node3_start_0@node1", attributes: "fail-count-node3#start_0@node1"}},
		{gpcs: S{failure: "node3_start_0@node1"}},
		{real: S{offline: "node3"}, gpcs: S{offline: "node3", failure: "vm_start_0@node1"}},

		{want: "remote-fenced-while-down", real: S{fenced: "node3 node3"}, gpcs: S{fenced: "node3"}},
		{want: "remote-fenced-while-down", step: "stop-node node3", real: S{fenced: "node3"}},
		{step: "power-off node3", real: S{fenced: "node3"}},
		{real: S{fenced: "node2 node2"}, gpcs: S{fenced: "node2"}},
		{step: "stop-node node3", gpcs: S{fenced: "node3"}},

		{want: "fenced-connection-failure", real: S{attributes: "fail-count-node3#monitor_3000@node1", failure: "node3_monitor_3000@node1"},
			gpcs: S{attributes: "fail-count-node3#asyncmon_0@node1", failure: "node3_asyncmon_0@node1"}},
		{gpcs: S{attributes: "fail-count-node3#asyncmon_0@node1"}},
		{real: S{attributes: "fail-count-node3#monitor_3000@node1"},
			gpcs: S{attributes: "fail-count-node3#asyncmon_0@node1 fail-count-node3#monitor_3000@node1"}},
		{real: S{attributes: "fail-count-vm#monitor_3000@node1"}, gpcs: S{attributes: "fail-count-vm#asyncmon_0@node1"}},

		{want: "controller-crash", before: S{shown: "node3@node1", unmanaged: true}, real: S{fenced: "node3", calls: "node1 vm probe 7"},
			gpcs: S{fenced: "node3", attributes: "master-db@node1"}},
		{before: S{shown: "node3@node1"}, real: S{fenced: "node3", calls: "node1 vm probe 7"}, gpcs: S{fenced: "node3"}},
		{before: S{shown: "node3@node1", unmanaged: true}, real: S{fenced: "node3", calls: "node2 vm probe 7"}, gpcs: S{fenced: "node3"}},
		{before: S{shown: "node3@node1", unmanaged: true}, real: S{fenced: "node3"}, gpcs: S{fenced: "node3", attributes: "master-db@node1"}},

		{want: "restart-before-probe", step: "refresh", real: S{config: afterPromotion, calls: foundPromoted + ", " + vmRestart},
			gpcs: S{config: afterPromotion, calls: foundPromoted}},
		{step: "refresh", real: S{config: afterPromotion, calls: foundPromoted}, gpcs: S{config: afterPromotion, calls: foundPromoted + ", " + vmRestart}},
		{step: "refresh", real: S{calls: foundPromoted + ", " + vmRestart}, gpcs: S{calls: foundPromoted}},
		{step: "refresh", real: S{config: afterPromotion, calls: "node1 db probe 7, " + vmRestart},
			gpcs: S{config: afterPromotion, calls: "node1 db probe 7"}},

		{want: "remote-history-kept", before: S{shown: "node3@node1"}, real: S{offline: "node1", shown: "node3@node2", calls: "node3 vm probe 0"},
			gpcs: S{offline: "node1", shown: "node3@node2"}},
		{before: S{shown: "node3@node1"}, real: S{shown: "node3@node2", calls: "node3 vm probe 0"}, gpcs: S{shown: "node3@node2"}},
		{before: S{shown: "node3@node1"}, real: S{offline: "node2", shown: "node3@node1", calls: "node3 vm probe 0"},
			gpcs: S{offline: "node2", shown: "node3@node1"}},

		{want: "remote-history-kept", before: S{shown: "node3@node1"}, real: S{offline: "node1", shown: "node3@node2", attributes: vmFailCount},
			gpcs: S{offline: "node1", shown: "node3@node2", attributes: vmFailCount, failure: "vm_monitor_3000@node3"}},
		{before: S{shown: "node3@node1"}, real: S{offline: "node1", shown: "node3@node2"},
			gpcs: S{offline: "node1", shown: "node3@node2", failure: "vm_monitor_3000@node3"}},
		{real: S{attributes: vmFailCount}, gpcs: S{attributes: vmFailCount, failure: "vm_monitor_3000@node3"}},

		{want: "group-not-shown", real: S{offline: "node2"}, gpcs: S{offline: "node2", shown: "vm@node2", unmanaged: true}},
		{real: S{offline: "node2"}, gpcs: S{offline: "node2", shown: "vm@node2"}},
		{gpcs: S{shown: "vm@node2", unmanaged: true}},

		{want: "repeated-action", step: "overlap", real: S{calls: "node1 vm stop 0, " + vmRestart}, gpcs: S{calls: vmRestart}},
		{step: "overlap", real: S{calls: vmRestart}, gpcs: S{calls: "node1 vm stop 0, " + vmRestart}},
		{step: "overlap", real: S{calls: vmRestart + ", node1 vm start 0"}, gpcs: S{calls: vmRestart}},
		{real: S{calls: "node1 vm stop 0, " + vmRestart}, gpcs: S{calls: vmRestart}},

		{want: "connection-to-dead-container", step: "kill-container guest", real: S{attributes: "fail-count-guest#start_0@node1"}},
		{step: "kill-container guest", gpcs: S{attributes: "fail-count-guest#start_0@node1"}},
		{step: "kill-container guest", real: S{attributes: "fail-count-guest#start_0@node1"}, gpcs: S{offline: "guest"}},
		{step: "kill-container guest", real: S{attributes: "fail-count-guest#start_0@node1 fail-count-vm#start_0@node1"}},
		{real: S{attributes: "fail-count-guest#start_0@node1"}},

		{want: "guest-restarted-by-cleanup", step: "cleanup", real: S{calls: boxRestart + ", guest vm probe 7"}},
		{step: "cleanup", gpcs: S{calls: boxRestart}},
		{step: "cleanup", before: S{offline: "guest"}, real: S{calls: boxRestart}},
		{real: S{calls: boxRestart}},

		{want: "attribute-of-remote-node", step: "attrd_updater -N node3 -n link", gpcs: S{attributes: "link@node3"}},
		{step: "attrd_updater -N node2 -n link", gpcs: S{attributes: "link@node2"}},
		{step: "crm_attribute -N node3 -n link", gpcs: S{attributes: "link@node3"}},

		{want: "probe-after-cleanup", step: "cleanup", real: S{calls: "node1 vm start 0"}, gpcs: S{calls: "node1 vm probe 7, node1 vm start 0"}},
		{want: "probe-after-cleanup", step: "cleanup", before: S{attributes: "fail-count-vm#monitor_3000@node1"}, gpcs: S{calls: "node1 vm probe 7"}},
		{step: "cleanup", gpcs: S{calls: "node1 vm probe 7"}},
		{step: "cleanup", real: S{calls: "node1 vm probe 7, node1 vm start 0"}, gpcs: S{calls: "node1 vm start 0"}},

		{want: "probe-after-unfinished-migration", real: S{calls: "node1 vm migrate_to 0"}, gpcs: S{calls: "node1 vm migrate_to 0, node2 vm probe 7"}},
		{real: S{calls: "node1 vm migrate_to 0, node2 vm migrate_from 0"}, gpcs: S{calls: "node1 vm migrate_to 0, node2 vm migrate_from 0, node2 vm probe 0"}},

		{want: "repeated-probe", step: "start-node", before: S{offline: "node2"}, real: S{calls: "node1 vm probe 7"}},
		{step: "start-node", before: S{offline: "node2"}, real: S{calls: "node2 vm probe 7"}},
		{step: "refresh", real: S{calls: "node1 vm probe 7"}},
		{want: "failure-found-by-repeated-probe", step: "start-node", real: S{calls: "node1 vm probe 1", failure: "vm_monitor_0@node1"}},
		{step: "start-node", real: S{calls: "node1 vm probe 0", failure: "vm_monitor_0@node1"}},

		{want: "post-notification", real: S{calls: "node1 vm start 0"}, gpcs: S{calls: "node1 vm start 0, node2 vm notify 0 post-start node1"}},
		{real: S{calls: "node1 vm start 0, node2 vm notify 0 post-start node1"}, gpcs: S{calls: "node1 vm start 0"}},
		{gpcs: S{calls: "node2 vm notify 0 post-start node1"}},

		{want: "announced-action-not-run", real: S{calls: "node2 vm notify 0 pre-stop node1"}},
		{want: "announced-action-not-run", real: S{calls: "node1 vm probe 0"}, gpcs: S{calls: "node2 vm notify 0 pre-start node1, node1 vm probe 0"}},
		{gpcs: S{calls: "node2 vm notify 0 pre-start node1"}},
		{real: S{calls: "node2 vm notify 0 pre-stop node1", fenced: "node1"}, gpcs: S{fenced: "node1"}},
		{real: S{calls: "node2 vm notify 0 pre-stop node1, node1 vm stop 0"}, gpcs: S{calls: "node1 vm stop 0"}},

		{want: "stop-parameters", before: S{calls: "node1 vm start 0 data=a timeout=1"},
			real: S{calls: "node1 vm stop 0 data=b timeout=1"}, gpcs: S{calls: "node1 vm stop 0 data=a timeout=1"}},
		{before: S{calls: "node1 vm start 0 data=a timeout=1"},
			real: S{calls: "node1 vm stop 0 data=a timeout=1"}, gpcs: S{calls: "node1 vm stop 0 data=b timeout=1"}},
		{real: S{calls: "node1 vm stop 0 timeout=2"}, gpcs: S{calls: "node1 vm stop 0 timeout=1"}},

		{want: "delete-missing-attribute", step: "crm_resource --meta -d x", real: S{status: 105}},
		{step: "crm_resource --meta -p x", real: S{status: 105}},

		{want: "attribute-of-down-node", real: S{offline: "node2"}, gpcs: S{offline: "node2", attributes: "link@node2"}},
		{real: S{offline: "node2"}, gpcs: S{offline: "node2", attributes: "master-db@node2"}},
		{gpcs: S{attributes: "link@node2"}},
		{step: "start-node", before: S{offline: "node2"}, real: S{attributes: "link@node2"}},

		{want: "move-error-status", step: "crm_resource --move", real: S{status: 109}, gpcs: S{status: 108}},
		{step: "crm_resource --move", real: S{status: 109}},

		{want: "move-that-returns", step: "pcs resource move vm", real: S{status: 1, calls: vmDetour[2:]}, gpcs: S{status: 1}},
		{step: "pcs resource move vm", real: S{status: 1}, gpcs: S{status: 1, calls: vmDetour[2:]}},
		{step: "pcs resource move vm", real: S{calls: vmDetour[2:]}},

		{want: "switchover-tried", step: "pcs resource move db", real: S{status: 1, output: "Unable to ensure that moved resource"},
			gpcs: S{calls: "node2 db promote 0"}},
		{step: "pcs resource move db", real: S{status: 1, output: "Unable to ensure that moved resource"}, gpcs: S{calls: vmMove}},
		{step: "pcs resource move db", real: S{status: 1}, gpcs: S{calls: "node2 db promote 0"}},

		{want: "restart-without-effect", step: "pcs resource restart vm", gpcs: S{status: 1}},
		{step: "pcs resource restart vm", real: S{calls: vmRestart}, gpcs: S{status: 1, calls: vmRestart}},
		{want: "empty-meta-attributes", real: S{meta: emptyMeta}},
		{real: S{meta: `<meta_attributes id="vm-meta_attributes"><nvpair id="x"/></meta_attributes>`}},

		{want: "restart-after-migration", step: "cleanup", before: S{history: migration}, real: S{calls: "node1 vm probe 0, " + vmRestart},
			gpcs: S{calls: "node1 vm probe 0"}},
		{step: "cleanup", real: S{calls: "node1 vm probe 0, " + vmRestart}, gpcs: S{calls: "node1 vm probe 0"}},

		{want: "receiver-stopped-first", step: "restart", real: S{calls: announced + ", " + demoteFirst}, gpcs: S{calls: stopFirst}},
		{want: "receiver-stopped-first", step: "restart", real: S{calls: stopFirst}, gpcs: S{calls: announced + ", " + demoteFirst}},
		{step: "restart", real: S{calls: announced + ", " + demoteFirst}, gpcs: S{calls: demoteFirst}},
		{real: S{calls: announced + ", " + demoteFirst}, gpcs: S{calls: stopFirst}},

		{want: "intermediate-moves", real: S{calls: dbRestart + vmDetour}, gpcs: S{calls: dbRestart}},
		{real: S{calls: vmDetour[2:]}},
		{real: S{calls: dbRestart + " data=a"}, gpcs: S{calls: dbRestart + " data=b"}},
		{before: S{offline: "node3"}, real: S{offline: "node3"}, gpcs: S{offline: "node3", calls: vmDetour[2:]}},
		{real: S{calls: "node1 job stop 0, " + dbRestart + ", node1 job start 0"}, gpcs: S{calls: dbRestart}},
		{step: "pcs resource restart vm", real: S{calls: dbRestart + vmDetour}, gpcs: S{calls: dbRestart}},
		{real: S{calls: dbRestart}, gpcs: S{calls: dbRestart + ", node2 vm start 0, node1 vm stop 0, node2 vm stop 0, node1 vm start 0"}},
		{real: S{calls: dbRestart}, gpcs: S{calls: dbRestart + ", node1 vm stop 0, node2 vm start 1, node1 vm start 0"}},

		{want: "equivalent-placement", real: S{calls: dbRestart, active: all}, gpcs: S{calls: dbRestart + ", " + vmMove, active: vmMoved}},
		{real: S{active: all}, gpcs: S{calls: vmMove, active: vmMoved}},
		{real: S{calls: dbRestart, active: all}, gpcs: S{calls: dbRestart, active: noVM}},
		{real: S{calls: dbRestart, active: all}, gpcs: S{calls: dbRestart, active: all + " vm@node2"}},

		{want: "actions-left-for-recheck", real: S{active: noVM}, gpcs: S{calls: "node2 vm start 0", active: vmMoved}},
		{real: S{calls: "node2 vm start 0", active: vmMoved}, gpcs: S{active: noVM}},
		{real: S{active: noVM}, gpcs: S{calls: "node1 vm start 0", active: all}},

		{want: "move-to-current-node", step: move, real: S{status: 1, output: "already exists"}, gpcs: S{config: pinned}},
		{step: move, real: S{status: 1}, gpcs: S{config: pinned}},

		{want: "left-in-maintenance", step: "stop-node node1", real: S{active: "vm@node1", shown: "vm@"}, gpcs: S{active: "vm@node1"}},
		{step: "stop-node node1", real: S{active: "vm@node1"}, gpcs: S{active: "vm@node1", shown: "vm@"}},

		{want: "lost-in-maintenance", real: S{offline: "node1", shown: "vm@", unmanaged: true}, gpcs: S{offline: "node1", shown: "vm@node1", unmanaged: true}},
		{real: S{offline: "node1", shown: "vm@"}, gpcs: S{offline: "node1", shown: "vm@node1"}},
		{real: S{offline: "node1", shown: "vm@node1", unmanaged: true}, gpcs: S{offline: "node1", shown: "vm@", unmanaged: true}},

		{want: "remote-unclean-without-fencing", real: S{offline: "node3", unclean: "node3", shown: "node3@node1"}, gpcs: S{offline: "node3", shown: "node3@"}},
		{real: S{offline: "node3", unclean: "node3", shown: "vm@node3"}, gpcs: S{offline: "node3", shown: "vm@"}},
		{real: S{offline: "node3"}, gpcs: S{offline: "node3", unclean: "node3"}},

		{want: "unreachable-remote", real: S{offline: "node3", active: "vm@node3", shown: "vm@"}, gpcs: S{offline: "node3", active: "vm@node3"}},
		{real: S{offline: "node3", active: "vm@node3"}, gpcs: S{offline: "node3", active: "vm@node3", shown: "vm@"}},
		{real: S{offline: "node3", shown: "vm@"}, gpcs: S{offline: "node3", shown: "vm@node3"}},

		{want: "connection-with-unmanaged-resource", real: S{active: "vm@node3", shown: "node3@ vm@node3", offline: "node3", unmanaged: true},
			gpcs: S{active: "vm@node3", shown: "node3@node1 vm@node3", unmanaged: true}},
		{real: S{active: "vm@node3", shown: "node3@ vm@node3", offline: "node3"}, gpcs: S{active: "vm@node3", shown: "node3@node1 vm@node3"}},
	} {
		covered[test.want] = true
		result := compareSnapshots(t, test.step, [2]S{test.before, test.real}, [2]S{test.before, test.gpcs})
		if accepted := result.Steps == 2; accepted != (test.want != "") || accepted && result.Accepted[test.want] != 1 {
			t.Errorf("case %d, %+v:\nresult = %+v, want rule %q", i, test, result, test.want)
		}
	}
	for _, rule := range allRules {
		if !covered[rule.Name] && rule.Name != "attribute-after-join" && rule.Name != "placement-by-status-order" {
			t.Errorf("rule %s has no test case", rule.Name)
		}
	}
}

func TestRules_AttributeAfterJoin(t *testing.T) {
	real := [2]snapshot{{offline: "node2"}, {attributes: "link@node2"}}
	gpcs := [2]snapshot{{offline: "node2", attributes: "link@node2"}, {}}
	if result := compareSnapshots(t, "start-node", real, gpcs); result.EndedBy != "attribute-after-join" {
		t.Errorf("result = %+v, want it to be ended by attribute-after-join", result)
	}
}

func TestRules_PlacementByStatusOrder(t *testing.T) {
	const others, both = "db@node1 vm@node2 ", "job@node1 job@node2"
	for _, test := range []struct {
		name           string
		realNode2First bool
		real, gpcs     string // where job runs after the step
		want           string
	}{
		{"each stack chooses its first node", true, "job@node2", "job@node1", "placement-by-status-order"},
		{"the order is the same", false, "job@node2", "job@node1", ""},
		{"each stack chooses its last node", true, "job@node1", "job@node2", ""},
		{"gpcs leaves the resource stopped", true, "job@node2", "", ""},
		{"gpcs leaves both instances running", true, "job@node2", both, ""},
	} {
		real := [2]snapshot{{active: others + both, node2First: test.realNode2First}, {active: others + test.real, node2First: test.realNode2First}}
		gpcs := [2]snapshot{{active: others + both}, {active: others + test.gpcs}}
		if result := compareSnapshots(t, "pcs resource unclone job", real, gpcs); result.EndedBy != test.want || (result.Steps == 2) != (test.want != "") {
			t.Errorf("%s: result = %+v, want rule %q", test.name, result, test.want)
		}
	}
}

func TestRules_RemoteReturnIsComparedWithNextStep(t *testing.T) {
	seq := sequence.Sequence{Remote: "node3", Steps: []sequence.Step{{}, {Kind: sequence.StartNode}, {}}}
	down, idle, probed := snapshot{offline: "node3"}.observation(), snapshot{}.observation(), snapshot{calls: "node3 vm probe 7"}.observation()
	for wantSteps, connecting := range map[int]Observation{3: probed, 2: idle} {
		result, err := Sequence(seq, []Observation{down, down, probed}, []Observation{down, connecting, idle}, allRules)
		if err != nil || result.Steps != wantSteps {
			t.Errorf("with the calls %q: result = %+v, %v, want %d steps", connecting.Calls, result, err, wantSteps)
		}
	}
}

// compareSnapshots compares the observations before and after a step.
func compareSnapshots(t *testing.T, step string, real, gpcs [2]snapshot) Result {
	t.Helper()
	second := sequence.Step{Kind: sequence.Command, Argv: strings.Fields(step)}
	if kind, node, _ := strings.Cut(step, " "); strings.HasSuffix(kind, "-node") || kind == "power-off" || kind == "restart" || kind == "kill-container" {
		second = sequence.Step{Kind: sequence.Kind(kind), Node: node}
	} else if kind == "overlap" {
		second = sequence.Step{Kind: sequence.Overlap, Resource: "vm", Hold: "stop", Second: &sequence.Step{Kind: sequence.PowerOff}}
		if node != "" {
			second.Second = &sequence.Step{Kind: sequence.FailResource, Resource: node}
		}
	}
	seq := sequence.Sequence{Members: []string{"node1", "node2"}, Remote: "node3", Guests: []sequence.Guest{{Node: "guest", Container: "box"}},
		Steps: []sequence.Step{{}, second}}
	observations := func(s [2]snapshot) []Observation { return []Observation{s[0].observation(), s[1].observation()} }
	result, err := Sequence(seq, observations(real), observations(gpcs), allRules)
	if err != nil {
		t.Fatal(err)
	}
	return result
}
