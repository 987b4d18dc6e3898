package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
)

// Outlook describes the predicted effects of a CIB change.
type Outlook struct {
	Changes        []string // one sentence per resource or node, in execution order
	Steps          []string // actions in execution order, such as "stop web on node1"
	AlreadyPlanned []string // what the cluster would do even without the change
	Endless        bool     // the cluster would not reach a stable state
	Interrupted    []string // resources that would be stopped or demoted temporarily
}

// Change predicts the effects of changing the CIB from before to after. It simulates both CIBs and compares the
// scheduler's decisions. It does not modify either CIB.
func Change(before, after *cib.Document, now time.Time) (out *Outlook, err error) {
	old, err := Settle(before.Copy(), now.Unix())
	if err != nil {
		return nil, err
	}
	end := after.Copy()
	f, err := Settle(end, now.Unix())
	if err != nil {
		return nil, err
	}
	w := &describer{old: old.End, new: f.End}
	out = &Outlook{Endless: !f.Stable, Changes: describeQuorumLoss(old.End, f.End)}
	own := map[string]bool{}
	for i, d := range f.Decisions {
		if d.Blocked && slices.ContainsFunc(f.Decisions[:i], func(o sched.Decision) bool { return sameDecision(o, d) }) {
			continue // the scheduler repeats a blocked decision in every transition
		}
		if slices.ContainsFunc(old.Decisions, func(o sched.Decision) bool { return sameDecision(o, d) }) {
			out.AlreadyPlanned = append(out.AlreadyPlanned, w.sentence(d))
			continue
		}
		for _, node := range []string{d.From, d.To} {
			own[w.name(d.Resource)+"@"+node] = true
		}
		if d.Node {
			own[d.Resource] = true
		}
		out.Changes = append(out.Changes, w.sentence(d))
		if id := baseID(d.Resource); !d.Blocked && interrupts(d, f.Decisions) && !slices.Contains(out.Interrupted, id) {
			out.Interrupted = append(out.Interrupted, id)
		}
	}
	for _, a := range f.Actions {
		if own[w.name(subject(a))+"@"+a.Node] || a.Rsc == nil && own[a.Node] {
			out.Steps = append(out.Steps, w.step(a))
		}
	}
	out.Changes = append(out.Changes, describeOpenPromotions(f, func(a *graph.Action) bool { return own[w.name(subject(a))+"@"+a.Node] })...)
	return out, nil
}

// describeOpenPromotions returns a sentence for each promotable clone whose promotion cannot be predicted. This applies
// if a selected action starts the clone, the forecast has no promoted instance, and the agent has not set a promotion
// score yet.
func describeOpenPromotions(f *Forecast, selected func(*graph.Action) bool) (out []string) {
	for _, a := range f.Actions {
		if a.Operation != "start" || !selected(a) {
			continue
		}
		r := f.End.Named(subject(a))
		if r == nil {
			continue
		}
		clone := r.Top()
		promoted := func(k *model.Resource) bool {
			return k.Kind == model.Primitive && k.Top() == clone && k.Role == model.RolePromoted
		}
		scored := func(n *model.Node) bool {
			_, found := n.Attributes.Lookup("master-" + model.BaseName(r.ID))
			return found
		}
		if !clone.Promotable || clone.PromotedMax == 0 || r.TargetRole == model.RoleUnpromoted ||
			slices.ContainsFunc(f.End.All, promoted) || slices.ContainsFunc(r.RunningOn, scored) {
			continue
		}
		text := clone.ID + " may then be promoted. Its agent sets the promotion scores after the start, so the node cannot be predicted."
		if !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	return out
}

// interrupts reports whether decision d makes a resource temporarily unavailable. A promotion counts as an interruption
// if it replaces another promoted instance of the same clone.
func interrupts(d sched.Decision, all []sched.Decision) bool {
	if d.Change == "Promote" {
		return slices.ContainsFunc(all, func(o sched.Decision) bool {
			return o.Role == model.RolePromoted && o.NextRole != model.RolePromoted && baseID(o.Resource) == baseID(d.Resource)
		})
	}
	return slices.Contains([]string{"Move", "Recover", "Restart", "Re-promote"}, d.Change)
}

// baseID returns the ID of a clone instance without the instance number.
func baseID(id string) string {
	id, _, _ = strings.Cut(id, ":")
	return id
}

// sameDecision reports whether two decisions are equal, ignoring their reasons.
func sameDecision(a, b sched.Decision) bool {
	return a.Change == b.Change && a.Blocked == b.Blocked && a.Resource == b.Resource && a.From == b.From && a.To == b.To && a.NextRole == b.NextRole
}

// describer formats the scheduler's decisions and actions as sentences.
type describer struct {
	old, new *model.Cluster // stable state without and with the change
}

// name returns the display name of a resource. A clone instance is shown with the ID of its clone. The instance number
// of an anonymous clone is meaningless and is omitted.
func (w *describer) name(id string) string {
	r := w.new.Named(id)
	if r == nil {
		r = w.old.Named(id)
	}
	if r == nil || r.Number < 0 {
		return id
	}
	if !r.Unique {
		id = r.ConfiguredID()
	}
	return fmt.Sprintf("%s (of %s)", id, r.Top().ID)
}

func (w *describer) sentence(d sched.Decision) string {
	if d.Node {
		return fmt.Sprintf("%s would be fenced (%s)%s.", d.Resource, strings.TrimSuffix(strings.TrimPrefix(d.Change, "Fence ("), ")"), reasonSuffix(d.Reason))
	}
	text := w.name(d.Resource) + " " + describeDecision(d)
	if d.Blocked {
		text = w.name(d.Resource) + " needs to " + strings.TrimPrefix(describeDecision(d), "would ") + ", but that is blocked"
	}
	return text + reasonSuffix(d.Reason) + "."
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

func reasonSuffix(reason string) string {
	if reason == "" || reason == "node availability" {
		return "" // "node availability" adds nothing; LeftStopped gives the real cause
	}
	return "; reason: " + reason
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

// LeftStopped returns one explanation for each primitive that a change leaves stopped, including new primitives that do
// not start. before is the CIB without the change, and end is the CIB with the change after Settle. It does not modify
// either CIB.
func LeftStopped(before, end *cib.Document, now time.Time) ([]string, error) {
	old, err := Settle(before.Copy(), now.Unix())
	if err != nil {
		return nil, err
	}
	f, err := Settle(end.Copy(), now.Unix())
	if err != nil {
		return nil, err
	}
	var out []string
	for _, r := range f.End.All {
		if r.Kind != model.Primitive || r.Number > 0 || r.Removed || anyActive(f.End, r) {
			continue
		}
		// The cluster does not recover an unmanaged resource that has failed, so it may or may not be running.
		if was := old.End.Resource(r.ID); was != nil && (!anyActive(old.End, was) || !was.Managed && was.Failed) {
			continue
		}
		why, err := Why(end, r.ConfiguredID(), now)
		if err != nil {
			return nil, err
		}
		out = append(out, why.Short())
	}
	return out, nil
}

// anyActive reports whether any instance of the primitive r is active on a node that is online. The cluster regards a
// resource as active on a lost node until that node is fenced, but the resource provides no service there.
func anyActive(c *model.Cluster, r *model.Resource) bool {
	active := func(k *model.Resource) bool {
		return slices.ContainsFunc(k.RunningOn, func(n *model.Node) bool { return n.Online })
	}
	return active(r) || slices.ContainsFunc(c.All, func(k *model.Resource) bool {
		return k.Kind == model.Primitive && k.ConfiguredID() == r.ConfiguredID() && active(k)
	})
}
