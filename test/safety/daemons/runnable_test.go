package daemons

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
	"gpcs/test/safety/oracle"
)

// This file decides whether everything that can run does so. It gives the configuration to the scheduler, whose decisions
// test/compare checks against Pacemaker. The status for that comes only from the agents and the hosts, and not from the cluster.

// truth is the input for that run of the scheduler.
type truth struct {
	doc *cib.Document
	// held lists the resources that the administrator must attend to, such as after a failure with on-fail=stop.
	held []string
	// displaced lists the resources that a failure may keep from their preferred node.
	displaced []string
}

// linked returns a resource, and those that groups and constraints connect with it in either direction.
func linked(resources []oracle.Resource, names ...string) []string {
	base := func(name string) string { return strings.TrimSuffix(name, oracle.Promoted("")) }
	found := slices.Clone(names)
	for size := 0; size < len(found); {
		size = len(found)
		for _, r := range resources {
			group := slices.Concat([]string{r.Name}, r.After, r.With)
			if !slices.ContainsFunc(group, func(name string) bool { return slices.Contains(found, base(name)) }) {
				continue
			}
			for _, name := range group {
				if !slices.Contains(found, base(name)) {
					found = append(found, base(name))
				}
			}
		}
	}
	return found
}

// deviationLocked describes one way in which the agents' state differs from what the configuration asks for, or returns "".
func (c *cluster) deviationLocked(config *configuration) string {
	configured, err := model.UnpackConfiguration(config.doc, time.Now().Unix())
	check(err)
	t, isKnown := c.truthLocked(config, configured)
	if !isKnown {
		return ""
	}
	result, err := sched.Schedule(t.doc, sched.Options{Now: time.Now().Unix()})
	check(err)
	resources := config.describe()
	held, displaced := linked(resources, t.held...), linked(resources, t.displaced...)
	for _, d := range result.Summary {
		rsc, _, _ := strings.Cut(d.Resource, ":")
		isGain := d.From == "" || d.NextRole == model.RolePromoted && !c.isPromotedLocked(rsc)
		switch {
		case d.Blocked || slices.Contains(held, rsc) || d.From == d.To && d.Role == d.NextRole:
		case isGain || !slices.Contains(displaced, rsc):
			return fmt.Sprintf("the cluster omits: %s %s (%s)", d.Change, d.Resource, d.Details)
		}
	}
	for _, n := range c.nodes {
		for rsc, i := range n.instances {
			want := config.settings[setting{"resources", rsc, "mode"}]
			if config.manages(rsc, n) && !slices.Contains(held, rsc) && c.isAvailableLocked(n) && i.mode != want {
				return fmt.Sprintf("%s runs on %s with mode=%s instead of %s", rsc, n.Name, i.mode, want)
			}
		}
	}
	return ""
}

func (c *cluster) isPromotedLocked(rsc string) bool {
	return slices.ContainsFunc(c.nodes, func(n *node) bool { return n.instances[rsc] != nil && n.instances[rsc].isPromoted && !n.isCutOff })
}

// isAvailableLocked reports whether a node can run resources, whatever the configuration says.
func (c *cluster) isAvailableLocked(n *node) bool {
	isDisconnected := c.admin.config.settings[setting{"resources", n.Name, "target-role"}] == "Stopped"
	return n.IsOn() && !isDisconnected && n.services == running && (!n.isMember || slices.Contains(c.admin.members, n.Name))
}

// truthLocked returns a CIB in which remote and guest nodes are ordinary members. isKnown is false if no member can be expected
// to connect to them.
func (c *cluster) truthLocked(config *configuration, configured *model.Cluster) (t truth, isKnown bool) {
	isRouter := func(n *node) bool {
		return !config.isInMaintenance(n) && !config.isInStandby(n)
	}
	routers := slices.DeleteFunc(c.runningMembersLocked(), func(n *node) bool { return !isRouter(n) })
	for _, n := range c.nodes[:c.members] {
		if n.instances["vm"] != nil && !slices.Contains(routers, n) || c.remote && (len(routers) == 0 || config.isInMaintenance(n)) {
			return t, false
		}
	}
	t.doc = config.doc.Copy()
	t.flatten(config)
	for _, n := range c.nodes {
		if !n.isMember || slices.Contains(c.admin.members, n.Name) {
			c.addNodeLocked(&t, n, config, configured)
		}
	}
	for _, f := range c.agents.failures {
		responses := append(config.responses(f.rsc), f.onFail)
		if c.isUnfenced && slices.Contains(responses, "fence") {
			responses = append(responses, "stop")
		}
		t.addFailure(f, responses, configured)
	}
	return t, true
}

// flatten removes the fencing, the connections and the status.
func (t *truth) flatten(config *configuration) {
	root := t.doc.Root()
	root.CreateAttr("have-quorum", "1")
	for _, path := range []string{"status/*", "configuration/fencing-topology", "//nvpair[@name='remote-node']", "//nvpair[@name='stonith-enabled']",
		"//primitive[@class='stonith']", "//primitive[@type='remote']", "//rsc_location[@rsc='" + remoteNode + "']"} {
		for _, e := range root.FindElements(path) {
			e.Parent().RemoveChild(e)
		}
	}
	addXML(t.doc.Section("crm_config"), "%s", pairs("cluster_property_set", "truth", "stonith-enabled", "false"))
	if config.find("resources", "vm") != nil {
		t.ban("vm", guestNode)
	}
}

func addXML(parent *cib.Element, format string, args ...any) *cib.Element {
	e, err := cib.ParseElement(fmt.Appendf(nil, format, args...))
	check(err)
	parent.AddChild(e)
	return e
}

func (t *truth) ban(rsc, node string) {
	constraints := t.doc.Section("constraints")
	addXML(constraints, `<rsc_location id="truth-%d" rsc="%s" node="%s" score="-INFINITY"/>`, len(constraints.Child), rsc, node)
}

func (t *truth) entryOf(n *node) *cib.Element {
	nodes := t.doc.Section("nodes")
	entry := nodes.FindElement("node[@uname='" + n.Name + "']")
	if entry == nil {
		entry = addXML(nodes, `<node id="%s" uname="%[1]s"/>`, n.Name)
	}
	entry.RemoveAttr("type")
	return entry
}

func (c *cluster) addNodeLocked(t *truth, n *node, config *configuration, configured *model.Cluster) {
	id := cib.ID(t.entryOf(n))
	if !c.isAvailableLocked(n) {
		addXML(t.doc.Section("status"), `<node_state id="%s" uname="%s" in_ccm="false" crmd="offline" join="down" expected="down"/>`, id, n.Name)
		// See docs/operate/maintenance.md for the resources that an absent node holds.
		kept := n.leftRunning
		if c.isUnfenced && (config.isInMaintenance(n) || n.IsOn()) {
			kept = slices.Concat(kept, slices.Collect(maps.Keys(n.vanished)), slices.Collect(maps.Keys(n.instances)))
		}
		for _, rsc := range kept {
			if !n.isCutOff && (!c.hasDevice() || !config.manages(rsc, n)) {
				t.held = append(t.held, rsc)
			}
		}
		return
	}
	state := addXML(t.doc.Section("status"), `<node_state id="%s" uname="%s" in_ccm="true" crmd="online" join="member" expected="member"/>`, id, n.Name)
	history := addXML(state, `<lrm id="%s"><lrm_resources/></lrm>`, id).SelectElement("lrm_resources")
	instances := n.instances
	for rsc, i := range n.vanished {
		if r := configured.Find(rsc); r != nil && (!config.manages(rsc, n) || !hasMonitor(configured, r, i)) {
			t.held = append(t.held, rsc) // the cluster cannot know that it has ended
		}
	}
	for _, rsc := range slices.Sorted(maps.Keys(instances)) {
		code := map[bool]int{true: 8}[instances[rsc].isPromoted]
		agent := `class="ocf" provider="sim" type="service"`
		if r := configured.Find(rsc); r != nil {
			agent = fmt.Sprintf(`class="%s" provider="%s" type="%s"`, r.Class, r.Provider, r.Type)
		}
		addXML(history, `<lrm_resource id="%s" %s><lrm_rsc_op id="%[1]s_last_0" operation="monitor" interval="0" call-id="1" op-status="0" rc-code="%[3]d" `+
			`transition-key="1:1:%[3]d:%s"/></lrm_resource>`, rsc, agent, code, cib.NoTransition)
	}
	var attributes []string
	if i := instances["db"]; i != nil && !c.permanentScores {
		score := cmp.Or(n.score, map[bool]string{true: "1000", false: fmt.Sprint(50 - slices.Index(c.nodes, n))}[i.isPromoted])
		attributes = append(attributes, "master-db", score)
	}
	if c.awaitsBlockedStopLocked(n) {
		attributes = append(attributes, "shutdown", "1")
	}
	addXML(state, `<transient_attributes id="%s">%s</transient_attributes>`, id,
		pairs("instance_attributes", "status-"+id, attributes...))
}

// awaitsBlockedStopLocked reports whether a node continues a stop whose command has failed, because resources are still
// active on one of the command's nodes. The scheduler then checks that those resources really cannot stop.
func (c *cluster) awaitsBlockedStopLocked(n *node) bool {
	isStopping := func(n *node) bool { return n.mayStop && n.isShuttingDown }
	isBlocked := func(n *node) bool { return isStopping(n) && len(n.instances) > 0 }
	return isStopping(n) && slices.ContainsFunc(c.nodes, isBlocked)
}

func hasMonitor(configured *model.Cluster, r *model.Resource, i *instance) bool {
	return slices.ContainsFunc(configured.Ops(r), func(op model.ConfiguredOp) bool {
		return op.Name == "monitor" && op.Enabled && op.IntervalMS > 0 && (op.SelectAttrValue("role", "") == "Promoted") == i.isPromoted
	})
}

// addFailure assumes the worst about a failure, because the cluster may or may not remember it.
func (t *truth) addFailure(f failure, responses []string, configured *model.Cluster) {
	r := configured.Find(f.rsc)
	isHeld := func(onFail string) bool {
		return slices.Contains([]string{"stop", "block", "ignore", "demote"}, onFail)
	}
	switch {
	case r == nil || f.action == "stop" || slices.ContainsFunc(responses, isHeld):
		t.held = append(t.held, f.rsc)
	case f.action == "start" || r.MigrationThreshold < 1000:
		t.ban(r.Top().ID, f.node.Name)
		t.displaced = append(t.displaced, f.rsc)
	}
	if slices.Contains(responses, "standby") {
		for _, r := range configured.All {
			t.ban(r.Top().ID, f.node.Name)
			t.displaced = append(t.displaced, r.ConfiguredID())
		}
	}
}
