// Package simulate simulates the execution of a transition graph. It walks the graph as the transition engine would,
// assumes that each action succeeds unless a failure is injected, and writes the results into a CIB. It implements the
// execution step of crm_simulate and runs no agents.
package simulate

import (
	"fmt"
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// Report describes a simulated transition.
type Report struct {
	Steps    []Step          // one per action, in order
	Actions  []*graph.Action // the executed actions, in order
	Complete bool            // every synapse fired or an injected failure occurred; false if the graph has a cycle
	Forgot   bool            // RunLive has deleted failures or operation history
}

// Step is one event of a simulation, as crm_simulate prints it.
type Step struct {
	Text string       // "Resource action: db  start on n1"
	XML  *cib.Element // nil if the step does not appear in XML output
}

// Run is like RunFailing without injected failures.
func Run(doc *cib.Document, g *graph.Graph, known func(id string) bool, nowS int64) Report {
	return RunFailing(doc, g, known, nowS, nil)
}

// RunFailing simulates g and writes the results into doc. The known function reports whether a resource exists under
// the given ID. A clone instance exists under the ID of its primitive. nowS is the Unix time to record for the results.
// The operations listed in fail are made to fail, and the first such failure ends the transition.
func RunFailing(doc *cib.Document, g *graph.Graph, known func(id string) bool, nowS int64, fail []Spec) Report {
	return (&runner{doc: doc, known: known, now: nowS, fail: fail}).run(g)
}

func (r *runner) run(g *graph.Graph) Report {
	r.confirmed = map[int]bool{}
	fired := make([]bool, len(g.Synapses))
	left := len(g.Synapses)
	for progress := true; progress; {
		progress = false
		for i, s := range g.Synapses {
			// After a failure, only pseudo actions still run.
			if fired[i] || !r.ready(s) || r.failed && s.Actions[0].Kind != graph.Pseudo {
				continue
			}
			if r.stalls != nil && slices.ContainsFunc(s.Actions, r.stalls) {
				continue
			}
			fired[i], progress = true, true
			left--
			for _, a := range s.Actions {
				r.execute(a)
				r.done = append(r.done, a)
				if r.failed && a.Kind != graph.Pseudo {
					break
				}
				r.confirmed[a.ID] = true
			}
		}
	}
	return Report{Steps: r.steps, Actions: r.done, Complete: left == 0 || r.failed, Forgot: r.forgot}
}

type runner struct {
	doc       *cib.Document
	known     func(id string) bool
	now       int64
	confirmed map[int]bool
	steps     []Step
	done      []*graph.Action
	fail      []Spec
	failed    bool
	// live and stalls are set by RunLive. forgot becomes Report.Forgot.
	live, forgot bool
	stalls       func(*graph.Action) bool
	// Caches for the lookups that every action needs. They are filled on first use.
	states    map[string]*cib.Element                    // by node name
	histories map[*cib.Element]map[string][]*cib.Element // by lrm_resources element, then by resource ID
}

func (r *runner) ready(s *graph.Synapse) bool {
	for _, id := range s.Inputs {
		if !r.confirmed[id] {
			return false
		}
	}
	return true
}

func (r *runner) addStep(xml *cib.Element, format string, args ...any) {
	r.steps = append(r.steps, Step{fmt.Sprintf(format, args...), xml})
}

func (r *runner) execute(a *graph.Action) {
	switch {
	case r.live && forgets(a):
		r.forget(a)
	case a.Kind == graph.Pseudo && a.Node != "":
		r.addStep(cib.NewElement("pseudo_action", "task", a.Key, "node", a.Node), "Pseudo action:   %s on %s", a.Key, a.Node)
	case a.Kind == graph.Pseudo:
		r.addStep(cib.NewElement("pseudo_action", "task", a.Key), "Pseudo action:   %s", a.Key)
	case a.Operation == "stonith":
		r.fence(a)
	case a.Kind == graph.Cluster && a.Rsc != nil:
		r.addStep(cib.NewElement("cluster_action", "task", a.Operation, "node", a.Node, "id", a.Rsc.ID),
			"Cluster action:  %s for %s on %s", a.Operation, a.Rsc.ID, a.Node)
	case a.Kind == graph.Cluster:
		r.addStep(cib.NewElement("cluster_action", "task", a.Operation, "node", a.Node), "Cluster action:  %s on %s", a.Operation, a.Node)
	default:
		r.resourceAction(a)
	}
}

func (r *runner) resourceAction(a *graph.Action) {
	name := a.Rsc.ID
	if a.Rsc.LongID != "" && !r.known(name) {
		name = a.Rsc.LongID
	}
	interval, _ := strconv.ParseInt(a.Attr("CRM_meta_interval"), 10, 64)
	xml := cib.NewElement("rsc_action", "resource", name, "op", a.Operation, "node", a.Node)
	shown := a.Operation
	if interval > 0 {
		text := strconv.FormatInt(interval, 10)
		shown += "=" + text
		xml.CreateAttr("interval", text)
	}
	r.addStep(xml, "Resource action: %-15s %s on %s", name, shown, a.Node)
	if a.Operation == "delete" {
		return
	}
	state := r.nodeState(a)
	done := resultOf(a, a.Rsc.ID, interval)
	if name != done.name && slices.ContainsFunc(cib.Histories(state), func(e *cib.Element) bool { return cib.ID(e) == name }) {
		done.name = name // an anonymous instance is recorded under its number only if its history already is
	}
	for _, s := range r.fail {
		if s.Node == a.Node && s.Task == a.Operation && s.IntervalMS == interval && (s.Resource == name || s.Resource == a.Rsc.ID) {
			r.addStep(nil, "Pretending action %d failed with rc=%d", a.ID, s.RC)
			done.rc, r.failed = s.RC, true
			r.failCount(state, s)
			break
		}
	}
	r.write(state, done)
}

// fence marks a node as down and erases its history and transient attributes. For an unfencing, see recordUnfencing.
func (r *runner) fence(a *graph.Action) {
	action := a.Attr("CRM_meta_stonith_action")
	r.addStep(cib.NewElement("fencing_action", "target", a.Node, "op", action), "Fencing %s (%s)", a.Node, action)
	if action == "on" {
		recordUnfencing(r.nodeState(a), a)
		return
	}
	e := r.nodeState(a)
	setState(e, "false", "offline", "down", "down")
	eraseNodeStatus(e)
	if len(leftrunning.Of(r.doc, a.Node)) == 0 {
		return
	}
	if c, err := model.Unpack(r.doc, r.now); err == nil && c.Node(a.Node) != nil && !c.Node(a.Node).KeepsResources {
		leftrunning.Drop(r.doc, a.Node)
	}
}

// nodeState returns the node_state of an action's node, and creates it if necessary.
func (r *runner) nodeState(a *graph.Action) *cib.Element {
	if e := r.states[a.Node]; e != nil {
		return e
	}
	if r.states == nil {
		r.states = map[string]*cib.Element{}
	}
	e := r.findState(a)
	r.states[a.Node] = e
	return e
}

func (r *runner) findState(a *graph.Action) *cib.Element {
	for _, e := range cib.NodeStates(r.doc) {
		if cib.ID(e) == a.NodeID || cib.NodeName(e) == a.Node {
			if e.SelectAttr("uname") == nil {
				e.CreateAttr("uname", a.Node)
			}
			return e
		}
	}
	e := cib.NewElement("node_state", "id", a.NodeID, "uname", a.Node)
	r.doc.Section("status").AddChild(e)
	return e
}

// history returns the lrm_resource element with the given name in list, and creates it if necessary. It returns nil if
// several elements have that name.
func (r *runner) history(list *cib.Element, name string) *cib.Element {
	byID := r.histories[list]
	if byID == nil {
		byID = map[string][]*cib.Element{}
		for _, e := range list.SelectElements("lrm_resource") {
			id := cib.ID(e)
			byID[id] = append(byID[id], e)
		}
		if r.histories == nil {
			r.histories = map[*cib.Element]map[string][]*cib.Element{}
		}
		r.histories[list] = byID
	}
	switch found := byID[name]; len(found) {
	case 0:
		e := cib.NewElement("lrm_resource", "id", name)
		list.AddChild(e)
		byID[name] = append(found, e)
		return e
	case 1:
		return found[0]
	}
	return nil
}

func ensureChild(e *cib.Element, tag, id string) *cib.Element {
	for _, k := range e.SelectElements(tag) {
		if id == "" || cib.ID(k) == id {
			return k
		}
	}
	k := cib.NewElement(tag)
	if id != "" {
		k.CreateAttr("id", id)
	}
	e.AddChild(k)
	return k
}

// onlyChild returns the first child of e with the tag, whatever its ID. If there is none, it adds one with the given ID.
func onlyChild(e *cib.Element, tag, id string) *cib.Element {
	if k := e.SelectElement(tag); k != nil {
		return k
	}
	return ensureChild(e, tag, id)
}

// origin is the crm-debug-origin of the entries that a simulation writes.
const origin = "crm_simulate"

// fakeTransitionKey returns a transition key for a simulated result.
func fakeTransitionKey(call, target int) string {
	return cib.TransitionKey{Action: call, Transition: -1, TargetRC: target, UUID: "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"}.String()
}

// nextCall returns a call ID that is higher than all call IDs in an lrm_resource element.
func nextCall(rsc *cib.Element) int {
	top := 0
	for _, op := range cib.Operations(rsc) {
		if n, err := strconv.Atoi(cib.ReadRawEntry(op).CallID); err == nil {
			top = max(top, n)
		}
	}
	return top + 1
}

// recordUnfencing updates the attributes that would make the scheduler repeat the unfencing a. As in Pacemaker, the status that
// Pacemaker has written stays as it is.
func recordUnfencing(state *cib.Element, a *graph.Action) {
	if cib.Incarnation(state) == "" {
		return
	}
	for _, pair := range cib.Transient(state) {
		switch cib.Name(pair) {
		case ophistory.UnfencingDueAttribute:
			pair.Parent().RemoveChild(pair)
		case model.AllDigestsAttribute:
			pair.CreateAttr("value", a.Attr("CRM_meta_digests_all"))
		case model.SecureDigestsAttribute:
			pair.CreateAttr("value", a.Attr("CRM_meta_digests_secure"))
		}
	}
}
