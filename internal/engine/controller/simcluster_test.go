package controller_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/ophistory/ophistorytest"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/sched"

	"gpcs/internal/fence"
)

// simCluster is a simulated cluster. Its DC, n1, runs the real controller and scheduler. Its members, remote nodes and
// guests execute actions instantly.
type simCluster struct {
	t      *testing.T
	c      *controller.Controller
	doc    *cib.Document
	now    time.Time
	wake   time.Time
	todo   []controller.Effect
	busy   bool
	number uint64
	calls  int
	online map[uint32]bool
	// minority makes the DC's partition inquorate, regardless of its size.
	minority bool
	left     bool // offline nodes have left cleanly
	// adjustView, if not nil, changes each view before it is installed.
	adjustView func(*controller.View)

	up       map[string]bool            // remote and guest nodes that accept connections
	leaves   map[string]bool            // remote nodes that power off when their connection is stopped
	routers  map[string]uint32          // member that holds the connection, by remote node
	runs     map[string]map[string]bool // active resources, by node
	monitors map[string]ophistory.Op    // active recurring monitors, by resource ID
	guests   map[string]string          // guest nodes, by the resource that hosts them

	slow          map[string]bool     // keys of operations that stay pending, such as "web_start_0" or "n2 web_start_0"
	fails         map[string]bool     // keys of operations that fail
	lacks         map[string]bool     // "NODE RESOURCE" if the resource's agent is not installed on the node
	aborts        int                 // transitions that did not complete
	pending       []func()            // each function completes one pending operation
	broken        bool                // fence devices fail
	fenceAfter    time.Duration       // how long after a view its absent nodes may be fenced
	fencingStalls bool                // all fencing stays pending
	stalledTarget string              // node whose fencing stays pending
	log           []string            // executed actions, such as "n2 far_start_0" or "fence far"
	notified      map[string][]string // by node, the notifications that were delivered, such as "pre-stop n2"
	fenceRequests []controller.Fence
	answers       map[string]string
}

const fenceDevice = `<primitive id="f" class="stonith" type="fence_x"><instance_attributes id="fi"><nvpair id="fp" name="pcmk_host_check" value="none"/>` +
	`</instance_attributes></primitive>`

// primitive returns the XML of a resource with a monitor. Each meta attribute has the form NAME=VALUE.
func primitive(id, kind string, meta ...string) string {
	var pairs strings.Builder
	for i, m := range meta {
		name, value, _ := strings.Cut(m, "=")
		fmt.Fprintf(&pairs, `<nvpair id="%s-m%d" name="%s" value="%s"/>`, id, i, name, value)
	}
	provider := "heartbeat"
	if kind == "remote" {
		provider = "pacemaker"
	}
	return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="%[2]s" type="%[3]s"><meta_attributes id="%[1]s-m">%[4]s</meta_attributes>`+
		`<operations><op id="%[1]s-o" name="monitor" interval="10s"/></operations></primitive>`, id, provider, kind, pairs.String())
}

// prefers returns the XML of a location constraint.
func prefers(rsc, node string, score int) string {
	return fmt.Sprintf(`<rsc_location id="l-%[1]s-%[2]s" rsc="%[1]s" node="%[2]s" score="%[3]d"/>`, rsc, node, score)
}

func newSimCluster(t *testing.T, members int, resources, constraints string, options ...string) *simCluster {
	t.Helper()
	s := &simCluster{t: t, now: time.Unix(1_790_000_000, 0), online: map[uint32]bool{}, up: map[string]bool{}, routers: map[string]uint32{},
		runs: map[string]map[string]bool{}, monitors: map[string]ophistory.Op{}, guests: map[string]string{}, slow: map[string]bool{},
		fails: map[string]bool{}, answers: map[string]string{}}
	var set, list strings.Builder
	for i, o := range options {
		name, value, _ := strings.Cut(o, "=")
		fmt.Fprintf(&set, `<nvpair id="o%d" name="%s" value="%s"/>`, i, name, value)
	}
	for i := range members {
		fmt.Fprintf(&list, `<node id="%d" uname="n%d"/>`, i+1, i+1)
		s.online[uint32(i+1)] = true
	}
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0"><configuration>` +
		`<crm_config><cluster_property_set id="p">` + set.String() + `</cluster_property_set></crm_config><nodes>` + list.String() + `</nodes><resources>` +
		resources + `</resources><constraints>` + constraints + `</constraints></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	s.doc = doc
	s.newDC("u")
	return s
}

// newDC replaces the controller, as if the daemon of n1 had restarted. The new controller knows only the CIB.
func (s *simCluster) newDC(uuid string) {
	s.c = controller.New(controller.Config{UUID: uuid, Version: "2.1.5", FeatureSet: "3.16.1", ClusterName: "c",
		Schedule: scheduleGraph})
	s.do(s.c.Document(s.now, s.doc))
}

func (s *simCluster) view() {
	s.t.Helper()
	s.number++
	v := controller.View{Number: s.number, Self: 1, DC: true}
	members := 0
	for _, id := range slices.Sorted(maps.Keys(s.online)) {
		n := controller.Node{ID: id, Name: fmt.Sprintf("n%d", id), Online: s.online[id], Left: s.left && !s.online[id]}
		if n.Online {
			n.Incarnation, members = uint64(10+id), members+1
		} else if s.fenceAfter > 0 {
			n.FenceAfter = s.now.Add(s.fenceAfter)
		}
		v.Nodes = append(v.Nodes, n)
	}
	v.Quorate = members*2 > len(v.Nodes) && !s.minority
	if s.adjustView != nil {
		s.adjustView(&v)
	}
	s.do(s.c.View(s.now, v))
}

// loseNodes installs a view without the given members. Their remote connections break and their guests die.
func (s *simCluster) loseNodes(ids ...uint32) {
	s.t.Helper()
	for _, id := range ids {
		s.online[id] = false
		maps.DeleteFunc(s.routers, func(_ string, router uint32) bool { return router == id })
		for rsc := range s.runs[fmt.Sprintf("n%d", id)] {
			s.killHost(s.guests[rsc])
		}
	}
	s.view()
}

// killHost powers off a remote or guest node. Its router notices at once.
func (s *simCluster) killHost(host string) {
	s.t.Helper()
	if !s.up[host] {
		return
	}
	s.up[host] = false
	clear(s.runs[host])
	s.breakConnection(host)
}

// breakConnection breaks the connection to a remote node, which makes the connection's monitor fail.
func (s *simCluster) breakConnection(host string) {
	s.t.Helper()
	router, held := s.routers[host]
	delete(s.routers, host)
	if m, watched := s.monitors[host]; held && watched {
		s.result(router, ophistory.Result{Op: m, Outcome: ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: "connection lost"}})
	}
}

// pass advances the clock and delivers the ticks that the controller requests.
func (s *simCluster) pass(by time.Duration) {
	s.t.Helper()
	until := s.now.Add(by)
	for ticks := 0; !s.wake.IsZero() && s.wake.After(s.now) && !s.wake.After(until); ticks++ {
		if s.now = s.wake; ticks > 500 {
			s.t.Fatalf("the cluster does not settle:\n%s", strings.Join(s.log[max(0, len(s.log)-30):], "\n"))
		}
		s.do(s.c.Tick(s.now))
	}
	s.now = until
	s.do(s.c.Tick(s.now))
}

func (s *simCluster) do(effects []controller.Effect) {
	s.t.Helper()
	if s.todo = append(s.todo, effects...); s.busy {
		return // an outer call processes the effects in order
	}
	s.busy = true
	defer func() { s.busy = false }()
	for len(s.todo) > 0 {
		next := s.todo[0]
		s.todo = s.todo[1:]
		switch e := next.(type) {
		case controller.Submit:
			s.change(e.Request.Ops...)
			if records := ophistorytest.EmptyRecords(s.doc); len(records) > 0 {
				s.change(records...)
			}
			s.do(s.c.Submitted(s.now, e.Seq, nil))
		case controller.Execute:
			s.run(e)
		case controller.Drain:
			s.logDrain(e)
		case controller.Fence:
			s.fence(e)
		case controller.FenceAnswer:
			s.answers[e.ID] = e.Error
		case controller.Finished:
			if !e.Complete {
				s.aborts++
			}
		case controller.Wake:
			s.wake = e.At
		case controller.Note:
			if testing.Verbose() {
				s.t.Log("    ", e.Text)
			}
		}
	}
}

func (s *simCluster) change(ops ...cib.Op) {
	s.t.Helper()
	next, err := txn.Apply(s.doc, txn.Request{Ops: ops}, "")
	if err != nil {
		s.t.Fatal(err)
	}
	s.doc = next
	s.do(s.c.Document(s.now, next))
}

func (s *simCluster) logf(format string, args ...any) {
	s.log = append(s.log, fmt.Sprintf(format, args...))
	if testing.Verbose() {
		s.t.Log(s.log[len(s.log)-1])
	}
}

// fence simulates a fencing plan, which stays pending, fails or succeeds depending on the cluster's fields.
func (s *simCluster) fence(e controller.Fence) {
	s.t.Helper()
	s.logf("fence %s", e.Request.Target)
	s.fenceRequests = append(s.fenceRequests, e)
	switch {
	case s.fencingStalls || e.Request.Target == s.stalledTarget:
	case s.broken || len(fence.DevicesOf(s.doc, e.Request.Now).On("")) == 0:
		s.do(s.c.Ended(s.now, e.Seq, fence.Ended{Failures: []string{"broken"}}))
	default:
		s.completeFencing(e)
	}
}

func (s *simCluster) completeFencing(e controller.Fence) {
	s.t.Helper()
	target := e.Request.Target
	s.up[target] = false
	delete(s.routers, target) // the connection's monitor has not noticed yet
	for rsc := range s.runs[target] {
		s.up[s.guests[rsc]] = false
		clear(s.runs[s.guests[rsc]])
	}
	clear(s.runs[target])
	s.do(s.c.Proven(s.now, e.Seq, fence.Proven{Proof: "off", Devices: []string{"f"}, Delegate: "n1"}))
	s.do(s.c.Ended(s.now, e.Seq, fence.Ended{OK: true}))
}

func (s *simCluster) result(by uint32, r ophistory.Result) {
	s.t.Helper()
	s.calls++
	r.CallID, r.RunAt, r.RCChange = s.calls, s.now.Unix(), s.now.Unix()
	s.change(ophistory.Batch(s.doc, ophistory.Node{ID: fmt.Sprint(by), Name: fmt.Sprintf("n%d", by)}, []ophistory.Result{r},
		func(ophistory.Op) ophistory.Agent { return ophistory.Agent{} }, s.now.Unix())...)
}

func (s *simCluster) run(e controller.Execute) {
	s.t.Helper()
	op, todo := new(ophistory.Commands).Accept(ophistory.Command{View: e.View, Key: e.Key, Action: e.Act}, e.View)
	if !s.online[e.Node] {
		s.t.Fatalf("%s for %s was sent to node %d, which is lost", op.Key(), e.Act.Node, e.Node)
	}
	s.logf("%s %s", e.Act.Node, op.Key())
	if todo != ophistory.Execute || op.Operation == ophistory.Delete {
		return
	}
	end := func() {
		r := ophistory.Result{Op: op, Outcome: s.outcome(e.Node, e.Act.Node, op)}
		if op.Operation == ophistory.Notify && r.Outcome.RC == 0 {
			s.recordNotification(e.Act)
		}
		s.result(e.Node, r)
	}
	if s.slow[op.Key()] || s.slow[e.Act.Node+" "+op.Key()] {
		s.pending = append(s.pending, end)
		s.result(e.Node, ophistory.PendingOp(op, 0, 0))
		return
	}
	end()
}

func (s *simCluster) recordNotification(a *graph.Action) {
	if s.notified == nil {
		s.notified = map[string][]string{}
	}
	operation := a.Attr("CRM_meta_notify_operation")
	s.notified[a.Node] = append(s.notified[a.Node],
		a.Attr("CRM_meta_notify_type")+"-"+operation+" "+a.Attr("CRM_meta_notify_"+operation+"_uname"))
}

// outcome simulates an operation on a member, or on a remote node through its router.
func (s *simCluster) outcome(by uint32, node string, op ophistory.Op) ophistory.Outcome {
	s.t.Helper()
	if op.Node != "" && (s.routers[op.Node] != by || !s.up[op.Node]) {
		return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecNotConnected, Reason: "no connection"}
	}
	rsc := op.Rsc.ID
	if op.Operation == ophistory.Monitor && op.IntervalMS > 0 {
		s.monitors[rsc] = op
	}
	if op.Rsc.RemoteConnection() {
		return s.connection(by, rsc, op)
	}
	if s.fails[op.Key()] {
		return ophistory.Outcome{RC: ophistory.RCError}
	}
	if s.lacks[node+" "+rsc] {
		return ophistory.Outcome{RC: ophistory.RCInstalled, Status: cib.ExecNotInstalled}
	}
	if s.runs[node] == nil {
		s.runs[node] = map[string]bool{}
	}
	switch op.Operation {
	case ophistory.Start:
		for other, active := range s.runs {
			if active[rsc] && op.Rsc.LongID == "" {
				s.t.Errorf("%s is active on %s and started on %s", rsc, other, node)
			}
		}
		s.runs[node][rsc] = true
		if guest := s.guests[rsc]; guest != "" {
			s.up[guest] = true
		}
	case ophistory.MigrateTo:
		delete(s.runs[node], rsc)
	case ophistory.MigrateFrom:
		s.runs[node][rsc] = true
	case ophistory.Stop:
		delete(s.runs[node], rsc)
		if guest := s.guests[rsc]; guest != "" {
			s.up[guest] = false
			if len(s.runs[guest]) > 0 {
				s.logf("%s takes %v with it", rsc, slices.Sorted(maps.Keys(s.runs[guest])))
			}
			clear(s.runs[guest])
			s.breakConnection(guest)
		}
	case ophistory.Monitor:
		if !s.runs[node][rsc] {
			return ophistory.Outcome{RC: ophistory.RCNotRunning}
		}
	}
	return ophistory.Outcome{}
}

func (s *simCluster) connection(by uint32, id string, op ophistory.Op) ophistory.Outcome {
	router, held := s.routers[id]
	switch op.Operation {
	case ophistory.Start, ophistory.MigrateFrom:
		if !s.up[id] {
			return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: "no answer"}
		}
		s.routers[id] = by
		if op.Operation == ophistory.Start {
			return ophistory.Outcome{ConnectionChange: ophistory.Joined}
		}
	case ophistory.Stop:
		delete(s.monitors, id)
		s.up[id] = s.up[id] && !s.leaves[id]
		if held && router == by {
			delete(s.routers, id)
			return ophistory.Outcome{ConnectionChange: ophistory.Left}
		}
		if !held {
			return ophistory.Outcome{ConnectionChange: ophistory.Left}
		}
	case ophistory.Monitor:
		if !held || router != by {
			return ophistory.Outcome{RC: ophistory.RCNotRunning}
		}
	}
	return ophistory.Outcome{}
}

// where returns the space-separated names of the nodes on which a resource is active.
func (s *simCluster) where(rsc string) string {
	var nodes []string
	for _, node := range slices.Sorted(maps.Keys(s.runs)) {
		if s.runs[node][rsc] {
			nodes = append(nodes, node)
		}
	}
	return strings.Join(nodes, " ")
}

// drainLog returns the executed actions and clears the log.
func (s *simCluster) drainLog() string {
	actions := strings.Join(s.log, ", ")
	s.log = nil
	return actions
}

func (s *simCluster) want(what, got, want string) {
	s.t.Helper()
	if got != want {
		s.t.Errorf("%s: %q, want %q; actions: %s", what, got, want, strings.Join(s.log, ", "))
	}
}

// scheduleGraph runs the scheduler as the DC does.
func scheduleGraph(doc *cib.Document, now int64) (*graph.Graph, error) {
	r, err := sched.Schedule(doc, sched.Options{Now: now})
	if err != nil {
		return nil, err
	}
	return r.Graph, nil
}
