package simulator

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/fence"
)

// clusterSpec is the fixed configuration of a scripted test.
type clusterSpec struct {
	members                int    // default 3
	resources, constraints string // as XML
	// options holds cluster options as NAME=VALUE. Unless they include noFencing, the cluster has the fence device "f".
	options []string
	// remotes lists the machines of the remote nodes, guest nodes and containers in resources.
	remotes []remoteSpec
}

const noFencing = "stonith-enabled=false"

// customCluster is a scriptedCluster with the configuration of a clusterSpec. It records what the DCs order, and can
// hold back agents. All invariants of the random histories apply, but no period ends, so the oracle judges no action
// as needless.
//
// A fenced node stays off, unless the test sets stonith-action=reboot. Set SIM_TRACE=1 to print all events.
type customCluster struct {
	scriptedCluster

	// slow selects the operations that wait for release, such as "web_start_0", "n2 web_start_0" or "off n2".
	slow map[string]bool
	held []heldOperation

	actions  []string                // what the DCs have ordered, such as "n2 far_start_0" or "fence far"
	notified map[string][]string     // by node, the notifications that agents have received, such as "pre-stop n2"
	ordered  map[string]ophistory.Op // the latest operation for each entry that actions has ever had
	aborts   int                     // transitions that did not complete
	answers  []string                // errors of the responses to fencing requests; "" is a success
}

// heldOperation is a resource operation or a fencing job that matches customCluster.slow.
type heldOperation struct {
	name  string // such as "n2 web_start_0" or "off n2"
	since time.Duration
	begin func()
}

// startCluster boots a cluster and waits until it is idle. The log of actions is then empty.
func startCluster(t *testing.T, spec clusterSpec) *customCluster {
	t.Helper()
	c := newCustomCluster(t, spec)
	c.awaitIdle()
	c.clearLog()
	return c
}

// newCustomCluster returns a cluster whose machines boot as soon as time passes.
func newCustomCluster(t *testing.T, spec clusterSpec) *customCluster {
	t.Helper()
	c := &customCluster{scriptedCluster: scriptedCluster{spec.newWorld(), t},
		slow: map[string]bool{}, notified: map[string][]string{}, ordered: map[string]ophistory.Op{}}
	c.script = &script{onEffect: c.recordEffect, onAgent: c.gateAgent, onDevice: c.gateDevice}
	for _, h := range c.machines() {
		c.after(0, h.boot)
	}
	t.Cleanup(func() {
		if c.violation != nil {
			t.Error(c.violation)
		}
		if t.Failed() {
			t.Logf("actions: %s", c.log())
		}
	})
	return c
}

func (s clusterSpec) newWorld() *world {
	conf := &configuration{tolerance: token, votes: quorum.Config{Votes: map[uint32]int{}}}
	w := &world{opt: Options{Engine: true}, conf: conf, firstConf: conf, rnd: rand.New(rand.NewPCG(1, 0)),
		now: time.Second, faultsEnded: true, described: map[string]bool{}, stats: Stats{ByKind: map[string]int{}},
		views: map[term]string{}, storedCIBs: map[storedVersion][]byte{}, saved: map[string]bool{}}
	w.settings.w = w
	if os.Getenv("SIM_TRACE") != "" {
		w.opt.Trace = os.Stdout
	}
	for id := range uint32(cmp.Or(s.members, 3)) {
		conf.nodes, conf.votes.Votes[id+1] = append(conf.nodes, id+1), 1
	}
	options := s.clusterOptions()
	w.plan = &plan{fences: options["stonith-enabled"] != "false", remotes: &remoteSetup{list: s.remotes},
		workloads: &workloads{policy: options["no-quorum-policy"]},
		stressors: &stressors{list: []*stressor{{wantActive: map[string]int{}}}, agents: map[string]agentBehavior{}}}
	doc := s.initialCIB(w, options)
	if w.plan.fences {
		w.fences = newFenceState(w, w.plan.remotes.machines())
		w.fences.scenario, w.fences.unattended = scenario{}, true
		w.fences.devices = []*device{{id: "f", agent: "fence_ipmilan", feed: bmcFeed,
			unreachableFrom: map[*host]bool{}}}
		addTo(doc, "resources", w.fences.resources())
	}
	for _, id := range conf.nodes {
		h := newHost(w, id, doc)
		h.conf, w.hosts = conf, append(w.hosts, h)
	}
	w.plan.remotes.build(w)
	w.net = newNetwork(len(w.machines()) + 1)
	w.reportSetup()
	return w
}

// clusterOptions returns the options by name. The short recheck interval lets a test see within a minute what a cluster
// would do in an hour.
func (s clusterSpec) clusterOptions() map[string]string {
	options := map[string]string{"stonith-action": "off", "stonith-timeout": "30min", "no-quorum-policy": "stop",
		"cluster-recheck-interval": "10s"}
	for _, option := range s.options {
		name, value, _ := strings.Cut(option, "=")
		options[name] = value
	}
	return options
}

func (s clusterSpec) initialCIB(w *world, options map[string]string) *cib.Document {
	var pairs []string
	for _, name := range sortedKeys(options) {
		pairs = append(pairs, name, options[name])
	}
	nodes := ""
	for _, id := range w.conf.nodes {
		nodes += fmt.Sprintf(`<node id="%d" uname="%s"/>`, id, hostName(id))
	}
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib validate-with="%s" crm_feature_set="%s" admin_epoch="0" epoch="1" `+
		`num_updates="0"><configuration><crm_config>%s</crm_config><nodes>%s</nodes><resources>%s</resources>`+
		`<constraints>%s</constraints><op_defaults>%s</op_defaults></configuration><status/></cib>`,
		version.Schema, version.Features, nvpairs("cluster_property_set", "options", pairs), nodes, s.resources,
		s.constraints, meta("ops", "timeout", "30min")))
	if err != nil {
		panic(err)
	}
	return doc
}

func (c *customCluster) recordEffect(effect any) {
	switch e := effect.(type) {
	case controller.Execute:
		op, _ := new(ophistory.Commands).Accept(ophistory.Command{View: e.View, Key: e.Key, Action: e.Act}, e.View)
		if op.Rsc.Class == "stonith" {
			return // the device moves to the node with the fewest resources, which no test is about
		}
		action := e.Act.Node + " " + op.Key()
		c.actions, c.ordered[action] = append(c.actions, action), op
		c.declare(op)
	case controller.Fence:
		if len(e.Request.SwitchOn) > 0 {
			c.actions = append(c.actions, "power on "+e.Request.Target)
		} else {
			c.actions = append(c.actions, "fence "+e.Request.Target)
		}
	case controller.Drain:
		var names []string
		for _, drain := range e.Order.Drains {
			if drain.PromotedOnly {
				drain.Resource += "/promoted"
			}
			names = append(names, drain.Resource)
		}
		c.actions = append(c.actions, fmt.Sprintf("%s drains %v", hostName(e.Node), names))
	case controller.Finished:
		if !e.Complete {
			c.aborts++
		}
	case controller.FenceAnswer:
		if c.fences == nil { // otherwise the fencer forwards the response
			c.answers = append(c.answers, e.Error)
		}
	case fencer.Answer:
		c.answers = append(c.answers, e.Error)
	}
}

// declare tells the simulator's invariants whether the resource of op may be active on several nodes.
func (c *customCluster) declare(op ophistory.Op) {
	instances := c.plan.stressors.list[0].wantActive
	switch {
	case isConnection(op.Rsc):
	case op.Attr("CRM_meta_clone_max") != "":
		instances[op.Rsc.ID] = len(c.machines())
	default:
		instances[op.Rsc.ID] = max(instances[op.Rsc.ID], 1)
	}
}

func (c *customCluster) gateAgent(h *host, op ophistory.Op, begin func()) {
	c.gate(h.name+" "+op.Key(), op.Key(), func() {
		switch rsc := op.Rsc.ID; {
		case op.Operation == ophistory.Notify:
			operation := op.Attr("CRM_meta_notify_operation")
			c.notified[h.name] = append(c.notified[h.name],
				op.Attr("CRM_meta_notify_type")+"-"+operation+" "+op.Attr("CRM_meta_notify_"+operation+"_uname"))
		case op.Operation == ophistory.Start && c.plan.isSingle(rsc) && c.where(rsc) != "":
			c.fail("%s starts on %s while it is active on %s", rsc, h.name, c.where(rsc)) // also without fencing
		}
		begin()
	})
}

func (c *customCluster) gateDevice(job fence.Job, begin func()) {
	c.gate(job.Action+" "+job.Target, job.Action, begin)
}

func (c *customCluster) gate(name, key string, begin func()) {
	if c.slow[name] || c.slow[key] {
		c.held = append(c.held, heldOperation{name, c.now, begin})
		return
	}
	begin()
}

// release lets the oldest held operation with the given name begin, and waits for the cluster's reaction.
func (c *customCluster) release(name string) {
	c.t.Helper()
	i := slices.IndexFunc(c.held, func(op heldOperation) bool { return op.name == name })
	if i < 0 {
		c.t.Fatalf("%s is not in flight", name)
	}
	begin := c.held[i].begin
	c.held = slices.Delete(c.held, i, i+1)
	begin()
	c.react()
}

// releaseAll lets all held and future operations begin, and waits for the cluster's reaction.
func (c *customCluster) releaseAll() {
	held := c.held
	c.held = nil
	clear(c.slow)
	for _, op := range held {
		op.begin()
	}
	c.react()
}

// react waits for as long as a fencing and a series of fast agents take.
func (c *customCluster) react() { c.wait(2 * time.Second) }

// waitForRechecks waits until the DC has retried its failed actions and has run the scheduler by its timer.
func (c *customCluster) waitForRechecks() { c.wait(25 * time.Second) }

func (c *customCluster) waitUntil(what string, done func() bool) {
	c.t.Helper()
	if !done() && !c.runUntil(c.now+2*time.Minute, done) {
		c.t.Fatalf("timed out waiting until %s", what)
	}
}

// awaitIdle waits until all running members are in one view and have nothing to do.
func (c *customCluster) awaitIdle() {
	c.t.Helper()
	c.react()
	c.waitUntil("the cluster is idle", func() bool {
		dc := c.quorateDC()
		return dc != nil && !slices.ContainsFunc(c.hosts, func(h *host) bool {
			return h.d != nil && (!dc.h.hasMember(h) || !h.d.core.Open() || h.d.engine.unsettled() != "")
		})
	})
}

// dc returns the DC of the partition with quorum.
func (c *customCluster) dc() *daemon {
	c.t.Helper()
	c.waitUntil("there is a DC with quorum", func() bool { return c.quorateDC() != nil })
	return c.quorateDC()
}

func (c *customCluster) cib() *cib.Document { return c.dc().core.Document() }

// where returns the machines that run rsc as a sorted list, for example "n1 n3".
func (c *customCluster) where(rsc string) string {
	var names []string
	for _, h := range c.machines() {
		if h.machine.active[rsc] {
			names = append(names, h.name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// routerOf returns the name of the member that is connected to a remote node, or "".
func (c *customCluster) routerOf(remote string) string {
	if h := c.hostNamed(remote).router(); h != nil {
		return h.name
	}
	return ""
}

func (c *customCluster) log() string { return strings.Join(c.actions, ", ") }

func (c *customCluster) clearLog() {
	c.actions = nil
	clear(c.notified)
}

func (c *customCluster) want(what, got, want string) {
	c.t.Helper()
	if got != want {
		c.t.Errorf("%s = %q, want %q", what, got, want)
	}
}

func (c *customCluster) wantOn(rsc, nodes string) {
	c.t.Helper()
	c.want("nodes of "+rsc, c.where(rsc), nodes)
}

func (c *customCluster) wantNotified(node, want string) {
	c.t.Helper()
	c.want("notifications on "+node, strings.Join(c.notified[node], ", "), want)
}

// wantActions checks that the log consists of the given actions, in any order.
func (c *customCluster) wantActions(want ...string) {
	c.t.Helper()
	if !slices.Equal(slices.Sorted(slices.Values(c.actions)), slices.Sorted(slices.Values(want))) {
		c.t.Errorf("actions = %q, want %q in any order", c.actions, want)
	}
}

// wantInOrder checks that the log contains the given actions in this order, among others.
func (c *customCluster) wantInOrder(want ...string) {
	c.t.Helper()
	rest := c.actions
	for _, action := range want {
		i := slices.Index(rest, action)
		if i < 0 {
			c.t.Errorf("actions = %q, want %q in this order", c.actions, want)
			return
		}
		rest = rest[i+1:]
	}
}

// wantNone checks that no action in the log contains one of the given texts.
func (c *customCluster) wantNone(texts ...string) {
	c.t.Helper()
	for _, text := range texts {
		if strings.Contains(c.log(), text) {
			c.t.Errorf("actions = %q, want none with %q", c.actions, text)
		}
	}
}

func (c *customCluster) wantHeld(want ...string) {
	c.t.Helper()
	var got []string
	for _, op := range c.held {
		got = append(got, op.name)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		c.t.Fatalf("operations in flight = %q, want %q", got, want)
	}
}
