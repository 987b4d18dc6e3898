package simulator

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// stressor is a resource or setting that is slow or cannot run, as is common in real clusters. A stressor must delay only
// the resources that depend on it.
type stressor struct {
	name        string
	resources   []string // as XML
	constraints []string
	configure   func(doc *cib.Document)  // applies any further configuration; may be nil
	agents      map[string]agentBehavior // by resource ID
	wantActive  map[string]int           // by resource ID: expected number of active instances once settled
	// independent lists the stressor's resources that depend on nothing slow or broken. They must recover within the same
	// time bound as the plan's own resources.
	independent []string
	// independentOn maps a cloned resource to a predicate that selects the nodes on which no stressor delays it.
	independentOn map[string]func(h *host) bool
	// disturb, if not nil, changes the stressor's state. It is called at random before node faults.
	disturb func(w *world)
	// resolve, if not nil, is called after the last fault. It puts the stressor into the state that wantActive describes.
	resolve func(w *world)
}

// agentBehavior describes how a resource agent deviates from one that is installed, fast and correct.
type agentBehavior struct {
	on             func(h *host) bool       // selects the affected nodes; nil means all
	absent         bool                     // not installed
	hangs          []string                 // operations that always time out
	delays         map[string]time.Duration // extra duration, by operation
	exitCodes      map[string]int           // operations that do nothing and return this exit code
	requiredConfig string                   // start fails unless the parameter "config" has this value
	startCPUTime   time.Duration            // CPU time that a start needs
}

// stressors holds all stressors of one cluster. A nil *stressors means that the cluster has none.
type stressors struct {
	list   []*stressor
	agents map[string]agentBehavior
}

func newStressors(opt Options, hosts int) *stressors {
	rnd := rand.New(rand.NewPCG(opt.Seed, 0x62757264656e))
	b := &stressors{agents: map[string]agentBehavior{}}
	kinds := slices.Clone(stressorKinds)
	rnd.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	kinds = kinds[:2+rnd.IntN(3)]
	if opt.Stressor != "" {
		kinds = slices.DeleteFunc(slices.Clone(stressorKinds), func(k stressorKind) bool { return k.name != opt.Stressor })
	}
	for _, kind := range kinds {
		created := kind.create(rnd, hosts)
		created.name = kind.name
		b.list = append(b.list, created)
		for rsc, a := range created.agents {
			b.agents[rsc] = a
		}
	}
	return b
}

// configure adds the stressors to the CIB.
func (b *stressors) configure(doc *cib.Document) {
	if b == nil {
		return
	}
	for _, one := range b.list {
		addTo(doc, "resources", one.resources)
		addTo(doc, "constraints", one.constraints)
		if one.configure != nil {
			one.configure(doc)
		}
	}
}

func addTo(doc *cib.Document, section string, list []string) {
	for _, xml := range list {
		e, err := cib.ParseElement([]byte(xml))
		if err != nil {
			panic(fmt.Sprintf("%v in %s", err, xml))
		}
		doc.Section(section).AddChild(e)
	}
}

func (b *stressors) unsettled(w *world) string {
	if b == nil {
		return ""
	}
	for _, one := range b.list {
		for _, rsc := range sortedKeys(one.wantActive) {
			if n := w.countActive(rsc); n != one.wantActive[rsc] {
				return fmt.Sprintf("%s (%s) is active on %d nodes, not %d", rsc, one.name, n, one.wantActive[rsc])
			}
		}
	}
	return ""
}

// independent returns the resources of all stressors that depend on nothing slow or broken.
func (b *stressors) independent() (list []string) {
	for _, one := range b.list {
		list = append(list, one.independent...)
	}
	return list
}

// missingInstance returns a cloned resource that no stressor delays on h but that is not active there, or "" if there
// is none.
func (b *stressors) missingInstance(h *host) string {
	for _, one := range b.list {
		for _, rsc := range sortedKeys(one.independentOn) {
			if one.independentOn[rsc](h) && !h.machine.active[rsc] {
				return rsc
			}
		}
	}
	return ""
}

func (b *stressors) isSingle(rsc string) bool {
	return b != nil && slices.ContainsFunc(b.list, func(one *stressor) bool { return one.wantActive[rsc] == 1 })
}

func (b *stressors) isClone(rsc string) bool {
	return b != nil && slices.ContainsFunc(b.list, func(one *stressor) bool { return one.wantActive[rsc] > 1 })
}

// behaviorOf returns the behavior of a resource's agent on this machine.
func (m *machine) behaviorOf(rsc string) (a agentBehavior) {
	if b := m.h.w.plan.stressors; b != nil {
		a = b.agents[rsc]
	}
	if a.on != nil && !a.on(m.h) {
		return agentBehavior{}
	}
	return a
}

// stressorOutcome returns the outcome and duration of an operation that a stressor overrides. ok is false if the agent
// behaves normally.
func (m *machine) stressorOutcome(op ophistory.Op) (out ophistory.Outcome, after time.Duration, ok bool) {
	a := m.behaviorOf(op.Rsc.ID)
	code, hasCode := a.exitCodes[op.Operation]
	switch {
	case a.absent:
		return ophistory.Outcome{RC: ophistory.RCInstalled, Status: cib.ExecNotInstalled, Reason: "agent is not installed"}, time.Millisecond, true
	case slices.Contains(a.hangs, op.Operation):
		return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout, Reason: "agent hangs"}, timeoutOf(op), true
	case hasCode:
		return ophistory.Outcome{RC: code, Reason: "simulated exit code"}, 20 * time.Millisecond, true
	case a.requiredConfig != "" && op.Operation == ophistory.Start && op.Attr("config") != a.requiredConfig:
		return ophistory.Outcome{RC: ophistory.RCError, Reason: "invalid configuration"}, 20 * time.Millisecond, true
	case a.startCPUTime > 0 && op.Operation == ophistory.Start && m.elapsedUnderLoad(a.startCPUTime) > timeoutOf(op):
		return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout, Reason: "timed out under load"}, timeoutOf(op), true
	}
	return out, 0, false
}

// extraDuration returns the time that a stressor adds to an operation.
func (m *machine) extraDuration(op ophistory.Op) time.Duration {
	a := m.behaviorOf(op.Rsc.ID)
	if a.startCPUTime > 0 && op.Operation == ophistory.Start {
		return m.elapsedUnderLoad(a.startCPUTime)
	}
	return a.delays[op.Operation]
}

const cpusPerHost = 2

// elapsedUnderLoad returns how long the given amount of CPU time takes while other agents compete for the CPUs.
func (m *machine) elapsedUnderLoad(work time.Duration) time.Duration {
	busy := 0
	for _, until := range m.busyUntil {
		if until > m.h.w.now {
			busy++
		}
	}
	return work * time.Duration(max(busy+1, cpusPerHost)) / cpusPerHost
}

func timeoutOf(op ophistory.Op) time.Duration {
	if op.TimeoutMS == 0 {
		return 20 * time.Second
	}
	return time.Duration(op.TimeoutMS) * time.Millisecond
}

// primitiveWithTimeout returns the XML of a primitive whose operations have the given timeout. The children are
// inserted before the operations.
func primitiveWithTimeout(id, agent string, timeout time.Duration, children ...string) string {
	xml := strings.ReplaceAll(primitive(id, agent), `timeout="3s"`, fmt.Sprintf(`timeout="%ds"`, int(timeout.Seconds())))
	return strings.Replace(xml, "<operations>", strings.Join(children, "")+"<operations>", 1)
}

func meta(id string, pairs ...string) string {
	return nvpairs("meta_attributes", id+"-meta", pairs)
}

func parameters(id string, pairs ...string) string {
	return nvpairs("instance_attributes", id+"-params", pairs)
}

func nvpairs(tag, id string, pairs []string) string {
	var s strings.Builder
	for i := 0; i < len(pairs); i += 2 {
		fmt.Fprintf(&s, `<nvpair id="%s-%s" name="%s" value="%s"/>`, id, pairs[i], pairs[i], pairs[i+1])
	}
	return fmt.Sprintf(`<%s id="%s">%s</%s>`, tag, id, s.String(), tag)
}
