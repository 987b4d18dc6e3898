package decisions

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/remedy"
)

// WhyStillActive explains why resources are still active on nodes that are shutting down. It returns one chain for each
// such resource and node. doc must already contain the nodes' shutdown requests.
func WhyStillActive(doc *cib.Document, nodes []string, apply remedy.Applier, now time.Time) ([]Chain, error) {
	e, err := newExplainer(doc, now)
	if err != nil {
		return nil, err
	}
	var out []Chain
	j := e.newJudge(apply, overviewTrialWork)
	for _, r := range e.c.All {
		if r.Kind != model.Primitive {
			continue
		}
		for _, n := range r.RunningOn {
			if slices.Contains(nodes, n.Name) {
				cause := e.whyNotStopped(r, n)
				cause.Undo = j.offer(cause.Undo, func(after *explainer) bool {
					same := after.c.Resource(r.ID)
					return same == nil || after.whyNotStopped(same, after.c.Node(n.Name)).Text != cause.Text
				})
				out = append(out, Chain{Resource: r.ID, State: "is active on " + n.Name, Causes: []Cause{cause}})
			}
		}
	}
	return out, nil
}

// Sentence formats a chain from WhyStillActive as one sentence without a final period.
func (c Chain) Sentence() string {
	text := c.Resource + " " + c.State
	for _, cause := range c.Causes {
		text += ": " + cause.Text
		if undo := cause.Undo.String(); undo != "" {
			text += " (" + undo + ")"
		}
	}
	return text
}

// whyNotStopped explains why r has not yet stopped on n.
func (e *explainer) whyNotStopped(r *model.Resource, n *model.Node) Cause {
	if f := e.lastFailure(r, n); f != nil && f.Entry.Task == "stop" {
		return Cause{Kind: Failure, Text: e.describeFailure(f) + "; the cluster is waiting for it to be stopped manually",
			Undo: remedy.Advise("stop it, then run: %s", remedy.CommandLine(cleanup(r)))}
	}
	if cause := e.notManaged(r); cause != nil {
		return *cause
	}
	if !e.c.Quorate && e.c.Config.NoQuorumPolicy != model.QuorumIgnore {
		return Cause{Kind: NoQuorum, Text: "this partition has no quorum", Undo: remedy.Advise("pcs quorum status")}
	}
	if n.Unclean {
		return Cause{Kind: NodeFailed, Text: "the node is unclean and must be fenced first", Undo: remedy.Advise("pcs why %s", n.Name)}
	}
	for _, d := range e.result.Summary {
		if d.Resource == r.ID && d.Blocked {
			return Cause{Text: fmt.Sprintf("it needs to stop, but that is blocked%s", reasonSuffix(d.Reason)), Undo: remedy.Advise("pcs why %s", r.ConfiguredID())}
		}
	}
	return Cause{Text: "its stop operation has not finished yet"}
}
