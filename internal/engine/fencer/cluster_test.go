package fencer

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

const testTolerance = 4 * time.Second

// testCluster connects the cores of several nodes in virtual time. Messages arrive at once and in order.
type testCluster struct {
	t      *testing.T
	output output
	topics []string
	now    time.Time

	nodes       []*testNode
	dc          *testNode // nil while a view forms
	viewNumber  uint64
	isQuorate   bool
	noLease     bool
	suspects    []uint32
	dispensable []uint32 // only the latest suspect, so that other scripts print no expulsions

	doc   *cib.Document
	epoch int
	// elements holds the XML of the CIB, by the tag of its section and a key.
	elements map[string]map[string]string

	inTransit   []func()
	lastSeq     int
	seqByTarget map[string]int
	lastRequest string
}

type testNode struct {
	controller.Node
	daemon    uint64 // the latest incarnation, even if the node is offline
	core      *Core
	wakeAt    time.Time
	agents    []*testAgent // oldest first
	isForming bool
	dropsNext bool
	power     string // what readings report about this node
	testError error
}

// testAgent is a RunDevice effect that has not finished.
type testAgent struct {
	RunDevice
	hasAttempted bool
}

func (c *testCluster) reset(nodes int, topics []string) {
	*c = testCluster{t: c.t, output: c.output, topics: topics, now: time.Unix(1_800_000_000, 0), viewNumber: 1,
		isQuorate: true, elements: map[string]map[string]string{}, seqByTarget: map[string]int{}}
	for id := 1; id <= nodes; id++ {
		n := &testNode{Node: controller.Node{ID: uint32(id), Name: fmt.Sprint("n", id)}, power: "on"}
		n.startDaemon()
		n.join(c.viewNumber)
		c.nodes = append(c.nodes, n)
		c.setElement("nodes", n.Name, `<node id="%d" uname="%s"/>`, id, n.Name)
	}
	c.dc = c.nodes[0]
	c.updateAll()
}

func (n *testNode) startDaemon() {
	n.daemon++
	n.core = New(Config{Self: n.ID, Name: n.Name, ID: fmt.Sprintf("%s.%d", n.Name, n.daemon)})
	n.agents = nil
}

func (n *testNode) join(view uint64) {
	n.Node = controller.Node{ID: n.ID, Name: n.Name, Online: true, Incarnation: n.daemon, Since: view}
}

func (c *testCluster) findNode(name string) *testNode {
	if i := slices.IndexFunc(c.nodes, func(n *testNode) bool { return n.Name == name }); i >= 0 {
		return c.nodes[i]
	}
	return nil
}

func (c *testCluster) node(name string) *testNode {
	n := c.findNode(name)
	if n == nil {
		c.t.Fatalf("unknown node %q", name)
	}
	return n
}

func (c *testCluster) installView(cmd command) {
	c.viewNumber++
	c.isQuorate = cmd.option("quorum", "yes") == "yes"
	for _, arg := range cmd.args[1:] {
		switch change, name, _ := strings.Cut(arg, "="); change {
		case "dc":
			c.dc = c.findNode(name)
		case "lost", "left", "partitioned", "unseen":
			n := c.node(name)
			n.Node = controller.Node{ID: n.ID, Name: n.Name, Left: change == "left", LastView: c.viewNumber - 1,
				LeaseEnd: c.now.Add(cmd.duration("lease-left", "0s"))}
			if change == "partitioned" {
				c.perform(n, n.core.Cluster(c.now, c.stateAlone(n)))
			}
		case "restarted":
			c.node(name).startDaemon()
			c.node(name).join(c.viewNumber)
		case "rejoined":
			c.node(name).join(c.viewNumber)
		case "quorum", "lease-left":
		default:
			c.t.Fatalf("unknown argument %q", arg)
		}
	}
	for _, n := range c.nodes {
		n.isForming = false
	}
	c.updateAll()
}

// state returns the cluster as a member sees it.
func (c *testCluster) state(n *testNode) Cluster {
	s := Cluster{Doc: c.doc, NoLease: c.noLease, Tolerance: testTolerance, Dispensable: c.dispensable,
		View: controller.View{Number: c.viewNumber, Self: n.ID, Quorate: c.isQuorate}}
	if c.dc != nil && !n.isForming {
		s.DC = c.dc.ID
		s.View.DC = c.dc == n
	}
	if !slices.Contains(c.suspects, n.ID) {
		s.Suspects = c.suspects
	}
	for _, other := range c.nodes {
		s.View.Nodes = append(s.View.Nodes, other.Node)
	}
	return s
}

// stateAlone returns the cluster as a partitioned node sees it.
func (c *testCluster) stateAlone(n *testNode) Cluster {
	s := Cluster{DC: n.ID, Doc: c.doc, View: controller.View{Number: c.viewNumber, Self: n.ID, DC: true}}
	for _, other := range c.nodes {
		s.View.Nodes = append(s.View.Nodes, controller.Node{ID: other.ID, Name: other.Name})
	}
	self := &s.View.Nodes[n.ID-1]
	self.Online, self.Incarnation, self.Since = true, n.daemon, c.viewNumber
	return s
}

// step passes the cluster state and one event to the core of a member, as the service does.
func (c *testCluster) step(n *testNode, event func(*Core) []Effect) {
	if n.Online {
		effects := n.core.Cluster(c.now, c.state(n))
		c.perform(n, append(effects, event(n.core)...))
	}
}

func (c *testCluster) tick(n *testNode) { c.step(n, func(f *Core) []Effect { return f.Tick(c.now) }) }

func (c *testCluster) updateAll() {
	for _, n := range c.nodes {
		c.tick(n)
	}
}

func (c *testCluster) perform(n *testNode, effects []Effect) {
	for ; len(effects) > 0; effects = effects[1:] {
		if text := c.describeEffect(effects[0]); text != "" {
			c.output.printf("%s: %s", n.Name, text)
		}
		switch e := effects[0].(type) {
		case Send:
			if err := c.send(n, e); err != nil {
				effects = append(effects, n.core.SendFailed(c.now, e, err)...)
			}
		case RunDevice:
			if e.Job.IsReading {
				effects = append(effects, n.core.DeviceFinished(c.now, e.ID, replies[c.node(e.Job.Target).power])...)
			} else {
				n.agents = append(n.agents, &testAgent{RunDevice: e})
			}
		case Test:
			effects = append(effects, n.core.Tested(c.now, e.Device, n.testError)...)
		case Wake:
			n.wakeAt = e.At
		}
	}
}

func (c *testCluster) send(from *testNode, s Send) error {
	to, text := c.nodes[s.To-1], describeMessage(s)
	isLost := !to.Online || !from.Online
	if text != "" {
		isLost = isLost || to.dropsNext
		to.dropsNext = false
		c.output.printf("%s -> %s: %s%s", from.Name, to.Name, text, textIf(isLost, " (not sent)"))
	}
	if isLost {
		return errors.New("no route")
	}
	c.inTransit = append(c.inTransit, func() {
		c.step(to, func(f *Core) []Effect { return f.Receive(c.now, from.ID, s.Kind, s.Payload) })
	})
	return nil
}

func (c *testCluster) deliver() {
	for len(c.inTransit) > 0 {
		receive := c.inTransit[0]
		c.inTransit = c.inTransit[1:]
		receive()
	}
}

func (c *testCluster) wait(d time.Duration) {
	start, end := c.now, c.now.Add(d)
	for {
		var next *testNode
		for _, n := range c.nodes {
			isDue := n.Online && !n.wakeAt.IsZero() && !n.wakeAt.After(end)
			if isDue && (next == nil || n.wakeAt.Before(next.wakeAt)) {
				next = n
			}
		}
		if next == nil {
			break
		}
		if next.wakeAt.After(c.now) {
			c.now = next.wakeAt
			c.output.heading = fmt.Sprintf("after %v:\n", c.now.Sub(start))
		}
		next.wakeAt = time.Time{}
		c.tick(next)
		c.deliver()
	}
	c.now = end
	c.output.heading = ""
}

// replies holds the outcomes of agents, by their names in scripts.
var replies = map[string]fence.Reply{
	"ok":      {OK: true, Verified: true},
	"failed":  {Reason: "the agent has failed"},
	"error":   {Reason: "the agent has failed"},
	"on":      {OK: true},
	"off":     {OK: true, PoweredOff: true},
	"refused": {Stale: true, Reason: fence.OutdatedReason},
}

func (c *testCluster) oldestAgent(n *testNode) *testAgent {
	if len(n.agents) == 0 {
		c.t.Fatalf("%s runs no agent", n.Name)
	}
	return n.agents[0]
}

// attempt calls BeginAttempt for the oldest agent of a node, and ends the agent if it may not act.
func (c *testCluster) attempt(n *testNode) (mayAct bool) {
	agent := c.oldestAgent(n)
	agent.hasAttempted = true
	c.step(n, func(f *Core) []Effect {
		mayAct = f.BeginAttempt(agent.ID)
		return nil
	})
	if !mayAct {
		c.output.printf("%s: the agent must not act", n.Name)
		c.finish(n, "refused")
	}
	return mayAct
}

func (c *testCluster) finish(n *testNode, outcome string) {
	reply, found := replies[outcome]
	if !found {
		c.t.Fatalf("unknown outcome %q", outcome)
	}
	agent := c.oldestAgent(n)
	mustAsk := agent.Job.Action != fence.Status && !agent.hasAttempted
	if mustAsk && !c.attempt(n) {
		return
	}
	n.agents = n.agents[1:]
	c.step(n, func(f *Core) []Effect { return f.DeviceFinished(c.now, agent.ID, reply) })
}

func (c *testCluster) editCIB(cmd command) {
	args := cmd.args[1:]
	switch cmd.args[0] {
	case "device":
		c.setElement("resources", args[0], "%s", deviceXML(cmd))
	case "level":
		index := len(c.elements["fencing-topology"]) + 1
		c.setElement("fencing-topology", fmt.Sprint(index),
			`<fencing-level id="level-%d" index="%[1]d" target="%s" devices="%s"/>`,
			index, args[0], strings.Join(args[1:], ","))
	case "ban":
		c.setElement("constraints", args[0]+args[1],
			`<rsc_location id="ban-%s-%s" rsc="%[1]s" node="%[2]s" score="-INFINITY"/>`, args[0], args[1])
	case "property":
		name, value, _ := strings.Cut(args[0], "=")
		c.setElement("cluster_property_set", name, `<nvpair id="%s" name="%[1]s" value="%s"/>`, name, value)
	case "cib":
		c.editStatus(cmd)
	}
}

func (c *testCluster) editStatus(cmd command) {
	name := cmd.args[2]
	setState := func(n *testNode, attrs, content string) {
		c.setElement("status", n.Name, `<node_state id="%d" uname="%s" %s>%s</node_state>`,
			n.ID, n.Name, attrs, content)
	}
	switch cmd.args[1] {
	case "started":
		setState(c.node(cmd.args[3]), "", `<lrm><lrm_resources><lrm_resource id="`+name+`">`+
			`<lrm_rsc_op id="op" operation="start" rc-code="0" call-id="1"/></lrm_resource></lrm_resources></lrm>`)
	case "joined":
		setState(c.node(name), fmt.Sprintf(`incarnation="%d-1"`, c.node(name).daemon), "")
	case "fenced":
		setState(c.node(name), fmt.Sprintf(`incarnation="%d-1" fenced="%[1]d-1"`, c.node(name).daemon), "")
	case "remote":
		c.setElement("status", name, `<node_state id="%s" uname="%[1]s" remote_node="true" in_ccm="true" `+
			`incarnation="1" node_fenced="%s"/>`, name, textIf(cmd.has("fenced"), "180000000")+"0")
	case "pending":
		c.setElement("status", "pending", `<fence_history id="history">%s</fence_history>`,
			textIf(name != "none", `<fence_pending id="pending-1" target="`+name+`" action="reboot"/>`))
	default:
		c.t.Fatalf("unknown command %q", cmd.args)
	}
}

func deviceXML(cmd command) string {
	id := cmd.args[1]
	var params, meta, operations string
	for _, arg := range append([]string{"pcmk_host_check=none"}, cmd.args[2:]...) {
		name, value, _ := strings.Cut(arg, "=")
		pair := fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, id, name, value)
		switch name {
		case "agent", "monitor", "cloned":
		case "provides", "target-role", "is-managed", "maintenance":
			meta += pair
		default:
			params += pair
		}
	}
	for interval := range strings.SplitSeq(cmd.option("monitor", "60s"), ",") {
		operations += fmt.Sprintf(`<op id="%s-%s" name="monitor" interval="%[2]s"/>`, id, interval)
	}
	xml := fmt.Sprintf(`<primitive id="%s" class="stonith" type="%s">`+
		`<instance_attributes id="%[1]s-params">%[3]s</instance_attributes>`+
		`<meta_attributes id="%[1]s-meta">%[4]s</meta_attributes><operations>%s</operations></primitive>`,
		id, cmd.option("agent", "fence_x"), params, meta, operations)
	if cmd.has("cloned") {
		return fmt.Sprintf(`<clone id="%s-clone">%s</clone>`, id, xml)
	}
	return xml
}

// setElement adds or replaces an element of a section, and rebuilds the CIB.
func (c *testCluster) setElement(section, key, format string, args ...any) {
	if c.elements[section] == nil {
		c.elements[section] = map[string]string{}
	}
	c.elements[section][key] = fmt.Sprintf(format, args...)
	if section != "status" {
		c.epoch++
	}
	content := func(tag string) (xml string) {
		for _, key := range slices.Sorted(maps.Keys(c.elements[tag])) {
			xml += c.elements[tag][key]
		}
		return xml
	}
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib admin_epoch="0" epoch="%d" num_updates="0"><configuration>`+
		`<crm_config><cluster_property_set id="options">%s</cluster_property_set></crm_config>`+
		`<nodes>%s</nodes><resources>%s</resources><constraints>%s</constraints>`+
		`<fencing-topology>%s</fencing-topology></configuration><status>%s</status></cib>`,
		c.epoch, content("cluster_property_set"), content("nodes"), content("resources"), content("constraints"),
		content("fencing-topology"), content("status")))
	if err != nil {
		c.t.Fatal(err)
	}
	c.doc = doc
}
