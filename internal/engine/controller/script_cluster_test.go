package controller_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/sched"
	"gpcs/internal/fence"
)

var scriptStart = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// cluster is the world of one story in a script. It performs the effects of the controllers, and prints them.
type cluster struct {
	t     *testing.T
	now   time.Time
	doc   *cib.Document
	nodes []*node
	dc    *node
	view  controller.View // the fields that are the same on all members

	// queue holds the events that effects have caused. As in the daemon, they follow all effects of the current event.
	queue       []func()
	holdsWrites bool
	held        []write
	running     []*command
	plans       []plan
	// active holds the exit status of a probe for each resource that is really running.
	active map[instance]int
	callID int

	out     strings.Builder
	heading string // precedes the next line of output
}

// node is a cluster node. Its controller receives events only while the node is a member.
type node struct {
	controller.Node
	controller *controller.Controller
	daemon     uint64 // incarnation of the latest daemon
	wakeAt     time.Time
	isStalled  bool
	inbox      []*command // received while stalled
}

func (n *node) id() string { return fmt.Sprint(n.ID) }

type instance struct{ rsc, node string }

type write struct {
	controller.Submit
	dc *node
}

type plan struct {
	controller.Fence
	dc *node
}

type command struct {
	controller.Execute
	executor *node
	// followers holds the later commands for the same resource. An executor runs them in order.
	followers []*command
}

func newCluster(t *testing.T, size int) *cluster {
	c := &cluster{t: t, now: scriptStart, doc: cib.New("pacemaker-3.9", "3.16.1"), active: map[instance]int{}}
	for range size {
		c.addNode()
	}
	return c
}

func (c *cluster) addNode() {
	id := uint32(len(c.nodes) + 1)
	c.nodes = append(c.nodes, &node{Node: controller.Node{ID: id, Name: fmt.Sprintf("n%d", id)}})
}

func (c *cluster) node(name string) *node {
	return c.findNode(func(n *node) bool { return n.Name == name })
}

func (c *cluster) nodeByID(id uint32) *node {
	return c.findNode(func(n *node) bool { return n.ID == id })
}

func (c *cluster) findNode(match func(*node) bool) *node {
	i := slices.IndexFunc(c.nodes, match)
	if i < 0 {
		c.t.Fatal("unknown node")
	}
	return c.nodes[i]
}

func (c *cluster) members() []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return !n.Online })
}

func (c *cluster) print(format string, args ...any) {
	c.out.WriteString(c.heading + fmt.Sprintf(format, args...) + "\n")
	c.heading = ""
}

func (c *cluster) runQueue() {
	for events := 0; len(c.queue) > 0; events++ {
		if events == 1000 {
			c.t.Fatalf("the controller does not become idle:\n%s", c.out.String())
		}
		next := c.queue[0]
		c.queue = c.queue[1:]
		next()
	}
}

func (c *cluster) boot(n *node) {
	maps.DeleteFunc(c.active, func(i instance, _ int) bool { return i.node == n.Name })
	c.startDaemon(n, false)
}

func (c *cluster) startDaemon(n *node, isRestart bool) {
	c.disconnect(n)
	n.daemon++
	n.controller = controller.New(controller.Config{
		UUID: fmt.Sprintf("%s.%d", n.Name, n.daemon), Version: "3.0.2-gpcs", FeatureSet: "3.16.1", ClusterName: "c",
		Processors: 8, Resumed: isRestart, Schedule: schedule,
	})
	c.join(n)
	n.Restarted = isRestart
}

func schedule(doc *cib.Document, now int64) (*graph.Graph, error) {
	result, err := sched.Schedule(doc, sched.Options{Now: now})
	if err != nil {
		return nil, err
	}
	return result.Graph, nil
}

func (c *cluster) join(n *node) {
	n.Node = controller.Node{ID: n.ID, Name: n.Name, Online: true, Incarnation: n.daemon, Since: c.view.Number}
}

// disconnect removes a node from the view. The results of its running actions never arrive.
func (c *cluster) disconnect(n *node) {
	n.Node = controller.Node{ID: n.ID, Name: n.Name, LastView: n.LastView}
	c.running = slices.DeleteFunc(c.running, func(x *command) bool { return x.executor == n })
}

func (c *cluster) installView() {
	v := c.view
	for _, n := range c.nodes {
		if n.Online {
			n.LastView = v.Number
		}
		v.Nodes = append(v.Nodes, n.Node)
	}
	for _, n := range c.members() {
		// A node that has missed views is not the DC while it forms the next one.
		if n.Since == v.Number {
			c.perform(n, n.controller.View(c.now, controller.View{}))
			c.perform(n, n.controller.Document(c.now, c.doc))
		}
		v.Self, v.DC = n.ID, n == c.dc
		c.perform(n, n.controller.View(c.now, v))
	}
}

// repeatsEffect matches the log messages that say nothing beyond the other lines of output.
var repeatsEffect = regexp.MustCompile(
	`^transition (started|complete|stopped)|^fencing of .* started$|^\w+ of \w+ succeeded|^failed to update the CIB`)

// perform prints the effects of the controller on the node from, and queues their consequences.
func (c *cluster) perform(from *node, effects []controller.Effect) {
	for _, effect := range effects {
		switch e := effect.(type) {
		case controller.Wake:
			from.wakeAt = e.At
		case controller.Note:
			if !repeatsEffect.MatchString(e.Text) {
				c.print("log: %s", strings.Replace(e.Text, "this node", from.Name, 1))
			}
		case controller.Submit:
			c.submit(write{e, from})
		case controller.Execute:
			c.send(&command{Execute: e, executor: c.nodeByID(e.Node)})
		case controller.Query:
			c.query(from, e)
		case controller.Drain:
			c.print("%s", describeDrain(c.nodeByID(e.Node).Name, e))
		case controller.Fence:
			c.plans = append(c.plans, plan{e, from})
			c.print("%s", describePlan(e.Request, c.now))
		case controller.Spare:
			c.print("spare %s unless a device has run", c.targetOf(from, e.Seq))
		case controller.StopFencing:
			c.print("cancel the plan for %s", c.targetOf(from, e.Seq))
		case controller.Lost:
			for _, id := range e.Nodes {
				c.print("tell the plan for %s that %s is gone", c.targetOf(from, e.Seq), c.nodeByID(id).Name)
			}
		case controller.FenceAnswer:
			c.print("%s", describeAnswer(e))
		}
	}
}

func (c *cluster) targetOf(dc *node, seq int) string {
	for _, p := range slices.Backward(c.plans) {
		if p.dc == dc && p.Seq == seq {
			return p.Request.Target
		}
	}
	return "every node"
}

func (c *cluster) submit(w write) {
	if c.holdsWrites {
		c.print("write in flight: %s", c.describeRequest(w.Request))
		c.held = append(c.held, w)
		return
	}
	c.queue = append(c.queue, func() { c.commit(w, false) })
}

// commit applies a write as the current DC would, and returns the outcome to its author.
func (c *cluster) commit(w write, wasHeld bool) {
	next, err := txn.Apply(c.doc, w.Request, "")
	if !w.Request.AppliesInView(fmt.Sprintf("%d.%d", c.view.Number, c.dc.ID), c.dc.ID) {
		err = txn.ErrViewChanged
	}
	switch {
	case err != nil:
		c.print("write of %s rejected: %s", w.dc.Name, describeRejection(err))
	case wasHeld:
		c.print("write stored: %s", c.describeRequest(w.Request))
		c.publish(next)
	default:
		c.print("write: %s", c.describeRequest(w.Request))
		c.publish(next)
	}
	if w.dc.Online {
		c.perform(w.dc, w.dc.controller.Submitted(c.now, w.Seq, err))
	}
}

// change applies operations that do not come from a controller.
func (c *cluster) change(ops ...cib.Op) {
	next, err := txn.Apply(c.doc, txn.Request{Ops: ops, Automatic: true}, "")
	if err != nil {
		c.t.Fatal(err)
	}
	c.publish(next)
}

func (c *cluster) publish(doc *cib.Document) {
	doc.Share()
	c.doc = doc
	for _, n := range c.members() {
		c.perform(n, n.controller.Document(c.now, doc))
		c.queue = append(c.queue, func() { c.sendRecord(n) })
	}
}

// sendRecord submits the operation record or the queued results of a node, if the DC is waiting for them.
func (c *cluster) sendRecord(n *node) {
	state := cib.NodeState(c.doc, n.id())
	isJoining := ophistory.RecordAwaited(state)
	if n.isStalled || !(isJoining || ophistory.ResultsAwaited(state)) {
		return
	}
	record := &ophistory.NodeRecord{Life: cib.Incarnation(state), Update: !isJoining}
	for i := range c.active {
		if isJoining && i.node == n.Name && fence.MayUnfence(c.doc) {
			record.KeptResources = true
		}
	}
	batch := []ophistory.Result{{Record: record}}
	ops := ophistory.Batch(c.doc, ophistory.Node{ID: n.id(), Name: n.Name}, batch, nil, 0)
	c.change(append(ops, setTransient(n.id(), ophistory.RunAttribute, "run"))...)
}

func (c *cluster) send(x *command) {
	if !isBackground(x.Act) {
		c.print("%s", describeAction(x.Act))
	}
	if x.executor.isStalled {
		x.executor.inbox = append(x.executor.inbox, x)
		return
	}
	c.queue = append(c.queue, func() { c.begin(x) })
}

// isBackground reports whether an action is irrelevant to all stories. It is not printed, and succeeds at once.
func isBackground(a *graph.Action) bool {
	return ophistory.FromAction(a, "").IntervalMS > 0 || (a.Rsc != nil && a.Rsc.Class == "stonith")
}

func (c *cluster) resume(n *node) {
	inbox := n.inbox
	n.inbox, n.isStalled = nil, false
	for _, x := range inbox {
		c.begin(x)
	}
	c.sendRecord(n)
}

// begin starts a command on its executor.
func (c *cluster) begin(x *command) {
	op := ophistory.FromAction(x.Act, x.Key)
	earlier := slices.IndexFunc(c.running, func(other *command) bool {
		return other.Act.Node == x.Act.Node && other.Act.Rsc.ID == op.Rsc.ID
	})
	switch {
	case x.Act.Kind != graph.RscOp:
	case earlier >= 0:
		c.running[earlier].followers = append(c.running[earlier].followers, x)
	case op.Probe():
		rc, isActive := c.active[instance{op.Rsc.ID, x.Act.Node}]
		if !isActive {
			rc = ophistory.RCNotRunning
		}
		c.record(x.executor, op, ophistory.Outcome{RC: rc})
	case isBackground(x.Act):
		c.record(x.executor, op, ophistory.Outcome{RC: ophistory.TargetRC(x.Key)})
	default:
		c.running = append(c.running, x)
		if op.RecordsPending() {
			c.record(x.executor, op, ophistory.Outcome{RC: ophistory.RCUnknown, Status: cib.ExecPending})
		}
	}
}

// finish ends a running command with an exit status.
func (c *cluster) finish(x *command, rc int) {
	c.running = slices.DeleteFunc(c.running, func(other *command) bool { return other == x })
	op := ophistory.FromAction(x.Act, x.Key)
	outcome, here := ophistory.Outcome{RC: rc}, instance{op.Rsc.ID, x.Act.Node}
	switch {
	case rc != ophistory.RCOK:
	case op.Rsc.RemoteConnection():
		outcome.ConnectionChange = connectionChange(op)
	case op.Operation == ophistory.Start, op.Operation == ophistory.Demote:
		c.active[here] = ophistory.RCOK
	case op.Operation == ophistory.Promote:
		c.active[here] = ophistory.RCPromoted
	case op.Operation == ophistory.Stop:
		delete(c.active, here)
	case op.Operation == ophistory.MigrateTo:
		delete(c.active, here)
		c.active[instance{op.Rsc.ID, op.Attr("CRM_meta_migrate_target")}] = ophistory.RCOK
	}
	c.record(x.executor, op, outcome)
	c.perform(c.dc, c.dc.controller.Finished(c.now, []string{x.Key}))
	for _, next := range x.followers {
		c.begin(next)
	}
}

// connectionChange returns the effect of a successful operation of a connection on its remote node.
func connectionChange(op ophistory.Op) ophistory.ConnectionChange {
	switch op.Operation {
	case ophistory.Start:
		return ophistory.Rejoined
	case ophistory.Stop:
		return ophistory.Left
	}
	return ophistory.Unchanged
}

func (c *cluster) record(n *node, op ophistory.Op, outcome ophistory.Outcome) {
	c.callID++
	now := c.now.Unix()
	result := ophistory.Result{Op: op, Outcome: outcome, CallID: c.callID, RunAt: now, RCChange: now}
	c.change(ophistory.Changes(c.doc, ophistory.Node{ID: n.id(), Name: n.Name}, result, ophistory.Agent{}, now)...)
}

// query responds with the actions that are not in progress on a node.
func (c *cluster) query(dc *node, q controller.Query) {
	n := c.nodeByID(q.Node)
	c.print("ask %s about its actions in flight", n.Name)
	c.queue = append(c.queue, func() {
		known := slices.Concat(c.running, n.inbox)
		for _, x := range c.running {
			known = append(known, x.followers...)
		}
		unknown := slices.DeleteFunc(slices.Clone(q.Keys), func(key string) bool {
			return slices.ContainsFunc(known, func(x *command) bool { return x.Key == key })
		})
		c.perform(dc, dc.controller.Finished(c.now, unknown))
	})
}
