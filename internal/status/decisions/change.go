package decisions

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
	"gpcs/internal/fence"
	"gpcs/internal/history/downtime"
)

// Outlook describes the predicted effects of a CIB change.
type Outlook struct {
	Changes        []string // one sentence per effect, in execution order
	Disruptive     []string // those of Changes that stop, restart or demote a resource, or fence a node
	Steps          []string // actions in execution order, such as "stop web on node1"
	AlreadyPlanned []string // what the cluster would do even without the change
	Endless        bool     // the cluster would not reach a stable state, although no fencing fails
	Interrupted    []string // resources that would be stopped or demoted temporarily
	// Outages holds the resources whose downtime can be estimated from earlier outages.
	Outages downtime.Expected
	// End is the changed CIB after all actions have run.
	End *cib.Document
}

// DeferredText ends the sentence about the steps that do not follow at once.
const DeferredText = " would wait for the next event in the cluster, or for cluster-recheck-interval."

// Change is like Forecaster.Change, and assumes that fencing succeeds.
func Change(before, after *cib.Document, now time.Time) (*Outlook, error) {
	return Forecaster{Now: now}.Change(before, after)
}

// Change predicts the effects of changing the CIB from before to after. It simulates both CIBs and compares the
// scheduler's decisions. It does not modify either CIB.
func (p Forecaster) Change(before, after *cib.Document) (*Outlook, error) {
	old, err := Forecaster{Now: p.Now, Fencing: p.Fencing}.Settle(before.Copy())
	if err != nil {
		return nil, err
	}
	f, end, err := p.settleWithRequests(after)
	if err != nil {
		return nil, err
	}
	out := &Outlook{End: end}
	out.Endless = !f.Stable && !slices.ContainsFunc(slices.Collect(maps.Keys(f.Fencing)), f.cannotFence)
	w := &describer{old: old.End, new: f.End, fencing: f.Fencing, requested: p.Requested, released: f.Released,
		prerequisites: readPrerequisites(after), decisions: f.Decisions}
	own, pending := splitDecisions(withImpliedStops(p.withRequestedFencing(f), f), withImpliedStops(old.Decisions, old))
	// A resource that is blocked in the idle cluster is not an effect of the change.
	own = slices.DeleteFunc(own, func(d sched.Decision) bool {
		return slices.ContainsFunc(old.blocked, func(b sched.Decision) bool { return keyOf(b) == keyOf(d) })
	})
	for _, d := range pending {
		out.AlreadyPlanned = append(out.AlreadyPlanned, w.sentences(d)...)
	}
	out.Changes = slices.Concat(describeQuorumLoss(old.End, f.End), describeClearedFailures(old.End, f.End))
	affected, interrupted, demoted := map[string]bool{}, map[string]bool{}, demotedClones(f.Decisions)
	for _, d := range own {
		affected[w.name(d.Resource)+"@"+d.From], affected[w.name(d.Resource)+"@"+d.To] = true, true
		if d.IsAboutNode() {
			affected[d.Resource] = true
		}
		sentences := w.sentences(d)
		out.Changes = append(out.Changes, sentences...)
		if !d.Blocked && (interrupts(d, demoted) || d.Change == "Stop" || d.Change == "Demote" || d.Fences()) {
			out.Disruptive = append(out.Disruptive, sentences[0])
		}
		if id := baseID(d.Resource); !d.Blocked && interrupts(d, demoted) && !interrupted[id] {
			interrupted[id], out.Interrupted = true, append(out.Interrupted, id)
		}
	}
	isOwn := func(a *graph.Action) bool {
		return affected[w.name(subject(a))+"@"+a.Node] || a.Rsc == nil && affected[a.Node]
	}
	for _, a := range f.Actions {
		if isOwn(a) {
			out.Steps = append(out.Steps, w.step(a))
		}
	}
	out.Changes = append(out.Changes, describeOpenPromotions(f, isOwn)...)
	var deferred []string
	for _, a := range f.Deferred {
		if name := w.name(subject(a)); isOwn(a) && !slices.Contains(deferred, name) {
			deferred = append(deferred, name)
		}
	}
	if len(deferred) > 0 {
		out.Changes = append(out.Changes, "The last steps for "+strings.Join(deferred, ", ")+DeferredText)
	}
	out.Outages = expectedOutages(own, old.End, f)
	return out, nil
}

// settleWithRequests settles a copy of doc and returns it. A requested fencing is also executed if the scheduler would
// not fence the node, as in maintenance mode.
func (p Forecaster) settleWithRequests(doc *cib.Document) (*Forecast, *cib.Document, error) {
	end := doc.Copy()
	f, err := p.Settle(end)
	if err != nil {
		return nil, nil, err
	}
	var unfenced []string
	for _, n := range f.End.Nodes {
		if _, requested := p.Requested[n.Name]; requested && n.Unclean {
			unfenced = append(unfenced, n.Name)
		}
	}
	if unfenced != nil {
		end = doc.Copy()
		NodesOff(unfenced)(end, p.Now)
		f, err = p.Settle(end)
	}
	return f, end, err
}

// withRequestedFencing returns the decisions of f, preceded by the fencing that a user has requested. That fencing
// replaces the scheduler's for the same node, also in f.Actions and f.Fencing.
func (p Forecaster) withRequestedFencing(f *Forecast) []sched.Decision {
	decisions := slices.Clone(f.Decisions)
	for _, node := range slices.Sorted(maps.Keys(p.Requested)) {
		decisions = slices.DeleteFunc(decisions, func(d sched.Decision) bool { return d.IsAboutNode() && d.Resource == node })
		decisions = slices.Insert(decisions, 0, sched.FenceDecision(node, p.Requested[node].Action, ""))
		f.Actions = slices.DeleteFunc(f.Actions, func(a *graph.Action) bool { return a.Rsc == nil && a.Node == node })
		f.Actions = slices.Insert(f.Actions, 0, &graph.Action{Operation: graph.Fence, Node: node})
		f.Fencing[node] = p.Requested[node].Readiness
	}
	return decisions
}

// withImpliedStops adds a decision for each stop action of f that has none. The decision for a resource that is active
// on several nodes names only one of them.
func withImpliedStops(decisions []sched.Decision, f *Forecast) []sched.Decision {
	decided := map[[2]string]bool{}
	for _, d := range decisions {
		decided[[2]string{baseID(d.Resource), d.From}], decided[[2]string{baseID(d.Resource), d.To}] = true, true
	}
	for _, a := range f.Actions {
		if key := [2]string{baseID(subject(a)), a.Node}; a.Operation == "stop" && !decided[key] {
			decided[key], decisions = true, append(decisions, sched.Decision{Change: "Stop", Resource: subject(a), From: a.Node})
		}
	}
	return decisions
}

// splitDecisions separates the decisions that result from a change from those that are also made without it.
func splitDecisions(decisions, without []sched.Decision) (own, pending []sched.Decision) {
	old, seen := map[decisionKey]bool{}, map[decisionKey]bool{}
	for _, d := range without {
		old[keyOf(d)] = true
	}
	for _, d := range decisions {
		switch key := keyOf(d); {
		case d.Blocked && seen[key]: // the scheduler repeats a blocked decision in every transition
		case old[key]:
			pending = append(pending, d)
		default:
			own = append(own, d)
		}
		seen[keyOf(d)] = true
	}
	return own, pending
}

// describeOpenPromotions returns a sentence for each promotable clone whose promotion cannot be predicted. This applies
// if a selected action starts the clone, the forecast has no promoted instance, and the agent has not set a promotion
// score yet.
func describeOpenPromotions(f *Forecast, selected func(*graph.Action) bool) (out []string) {
	done := map[*model.Resource]bool{} // the clones that are promoted or already described
	for _, r := range f.End.All {
		if r.Kind == model.Primitive && r.Role == model.RolePromoted {
			done[r.Top()] = true
		}
	}
	for _, a := range f.Actions {
		if a.Operation != "start" || !selected(a) {
			continue
		}
		r := f.End.Named(subject(a))
		if r == nil {
			continue
		}
		clone := r.Top()
		scored := func(n *model.Node) bool {
			_, found := n.Attributes.Lookup("master-" + model.BaseName(r.ID))
			return found
		}
		if !clone.Promotable || clone.PromotedMax == 0 || r.TargetRole == model.RoleUnpromoted || done[clone] || slices.ContainsFunc(r.RunningOn, scored) {
			continue
		}
		done[clone] = true
		out = append(out, clone.ID+" may then be promoted. Its agent sets the promotion scores after the start, so the node cannot be predicted.")
	}
	return out
}

// baseID returns the ID of a clone instance without the instance number.
func baseID(id string) string {
	id, _, _ = strings.Cut(id, ":")
	return id
}

// decisionKey identifies a decision regardless of its reason.
type decisionKey struct {
	change, resource, from, to string
	blocked                    bool
	nextRole                   model.Role
}

func keyOf(d sched.Decision) decisionKey {
	if d.Blocked && d.Change == "Start" {
		d.To = "" // the resource stays stopped, whichever node it is assigned to
	}
	return decisionKey{d.Change, d.Resource, d.From, d.To, d.Blocked, d.NextRole}
}

// unfences reports whether a decision restores the access of a node to its storage or network.
func unfences(d sched.Decision) bool { return d.FenceAction == fence.On }

// describer formats the scheduler's decisions and actions as sentences.
type describer struct {
	old, new      *model.Cluster // stable state without and with the change
	fencing       map[string]fence.TargetReadiness
	requested     map[string]RequestedFencing
	released      map[string][]string
	prerequisites map[string][]prerequisite
	decisions     []sched.Decision // all decisions with the change
}

// resource returns the resource with an ID, or nil. It prefers the state with the change.
func (w *describer) resource(id string) *model.Resource {
	if r := w.new.Named(id); r != nil {
		return r
	}
	return w.old.Named(id)
}

// name returns the display name of a resource. A clone instance is shown with the ID of its clone. The instance number
// of an anonymous clone is meaningless and is omitted.
func (w *describer) name(id string) string {
	r := w.resource(id)
	if r == nil || r.Number < 0 {
		return id
	}
	if !r.Unique {
		id = r.ConfiguredID()
	}
	return fmt.Sprintf("%s (of %s)", id, r.Top().ID)
}

// sentences describes a decision. For a fencing, it adds whether the fencing can succeed, if that is known, and which
// resources do not wait for it.
func (w *describer) sentences(d sched.Decision) []string {
	sentences := []string{w.sentence(d)}
	if !d.Fences() {
		return append(sentences, w.certainFailure(d)...)
	}
	node := d.Resource
	readiness, isKnown := w.fencing[node]
	_, isRequested := w.requested[node]
	switch {
	case isKnown && isRequested && readiness.Readiness == fence.Failing:
		sentences = append(sentences, "Fencing of "+node+" would probably fail. The rest of this plan applies only if it succeeds.")
	case isKnown:
		sentences = append(sentences, describeReadiness(readiness))
	}
	if released := w.released[node]; released != nil {
		sentences = append(sentences, fmt.Sprintf("%s would not wait for that, but only for the end of the lease of %s.", joinNames(released), node))
	}
	return sentences
}

// certainFailure returns a sentence if a decision starts a virtual IP whose address is invalid.
func (w *describer) certainFailure(d sched.Decision) []string {
	r := w.new.Resource(d.Resource)
	if r == nil || d.To == "" || d.Blocked || r.Agent().Details().AddressParameter == "" {
		return nil
	}
	address := w.new.Params(r, w.new.Node(d.To)).Get(r.Agent().Details().AddressParameter)
	if _, err := netip.ParseAddr(address); err == nil || address == "" {
		return nil
	}
	return []string{fmt.Sprintf("That start would fail, because %q is not an IP address. What depends on it would stay stopped.", address)}
}

func (w *describer) sentence(d sched.Decision) string {
	if unfences(d) {
		return d.Resource + " would be unfenced" + reasonSuffix(d.Reason) + "."
	}
	if d.IsAboutNode() {
		verb := "would be"
		if d.Blocked {
			verb = "needs to be"
		}
		return fmt.Sprintf("%s %s fenced (%s)%s.", d.Resource, verb, d.FenceAction, reasonSuffix(d.Reason))
	}
	text := w.name(d.Resource) + " " + describeDecision(d)
	if d.Blocked {
		text = w.name(d.Resource) + " needs to " + strings.TrimPrefix(describeDecision(d), "would ") + ", but that is blocked"
	}
	return text + w.reason(d) + "."
}

func describeDecision(d sched.Decision) string {
	promoted := ""
	if d.NextRole == model.RolePromoted {
		promoted = " and be promoted there"
	}
	switch d.Change {
	case "Start":
		return "would start on " + d.To + promoted
	case "Stop":
		return "would stop on " + d.From
	case "Move":
		return "would move from " + d.From + " to " + d.To + promoted
	case "Migrate":
		return "would migrate live from " + d.From + " to " + d.To
	case "Recover":
		if d.To != "" && d.From != d.To {
			return "would be recovered from " + d.From + " to " + d.To + promoted
		}
		return "would be recovered (stopped and started again) on " + d.From
	case "Restart":
		return "would be restarted on " + d.From
	case "Reload":
		return "would reload its parameters without a restart on " + d.From
	case "Promote":
		return "would be promoted on " + d.To
	case "Demote":
		return "would be demoted on " + d.From
	case "Re-promote":
		return "would be demoted and promoted again on " + d.From
	}
	return "would change: " + d.Change + " " + d.Details
}

// stepNames maps internal operation names to the verbs shown to users.
var stepNames = map[string]string{"migrate_to": "migrate", "reload-agent": "reload"}

func (w *describer) step(a *graph.Action) string {
	if a.Rsc == nil {
		return "fence " + a.Node
	}
	op := cmp.Or(stepNames[a.Operation], a.Operation)
	text := op + " " + w.name(subject(a)) + " on " + a.Node
	if to := a.Attr("CRM_meta_migrate_target"); op == "migrate" && to != "" {
		text = "migrate " + w.name(subject(a)) + " from " + a.Node + " to " + to
	}
	return text
}
