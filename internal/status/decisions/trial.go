package decisions

import (
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/status/remedy"
)

// Each trial runs the scheduler, so the number of trials is limited to these figures divided by the number of
// resources. The overview has the lower limit, because gpcsd computes it after every change.
const (
	explanationTrialWork = 10000
	overviewTrialWork    = 1000
)

// judge tries the remedies of an explainer.
type judge struct {
	before   *explainer
	trial    *remedy.Trial
	left     int                   // number of trials
	outcomes map[string]*explainer // by command line; nil if the steps were rejected
}

func (e *explainer) newJudge(apply remedy.Applier, work int) *judge {
	return &judge{before: e, trial: remedy.NewTrial(e.doc, apply, e.now), left: max(1, work/max(1, len(e.c.All))), outcomes: map[string]*explainer{}}
}

// offer returns the first alternative of r that does no harm, and after which solved returns true.
func (j *judge) offer(r remedy.Remedy, solved func(after *explainer) bool) remedy.Remedy {
	return r.Offer(func(steps []remedy.Step) bool {
		after := j.outcome(steps)
		return after != nil && solved(after)
	})
}

// outcome returns the explainer for the cluster after the steps, or nil if they must not be offered.
func (j *judge) outcome(steps []remedy.Step) *explainer {
	key := remedy.CommandLine(steps...)
	after, known := j.outcomes[key]
	if known || j.left == 0 {
		return after
	}
	j.left--
	if doc, err := j.trial.Try(steps); err == nil {
		if after, err = newExplainer(doc, j.before.now); err != nil || disrupts(j.before, after) {
			after = nil
		}
	}
	j.outcomes[key] = after
	return after
}

// disrupts reports whether the cluster would fence a node or stop an active resource for good in after, but not in before.
func disrupts(before, after *explainer) bool {
	for _, d := range after.result.Summary {
		if d.Fences() && !slices.Contains(before.result.Summary, d) {
			return true
		}
	}
	assigned := map[string]bool{}
	for _, r := range after.c.All {
		if r.Kind == model.Primitive && after.result.Assigned(r) != nil {
			assigned[r.ConfiguredID()] = true
		}
	}
	return slices.ContainsFunc(before.c.All, func(r *model.Resource) bool {
		return r.Kind == model.Primitive && !r.Removed && len(r.RunningOn) > 0 && before.result.Assigned(r) != nil && !assigned[r.ConfiguredID()]
	})
}

// offerRemedies keeps the commands in chain that remove their cause.
func (j *judge) offerRemedies(chain *Chain) {
	for i := range chain.Causes {
		cause := &chain.Causes[i]
		cause.Undo = j.offer(cause.Undo, func(after *explainer) bool {
			next := after.explainAny(chain.Resource)
			return next != nil && !slices.ContainsFunc(next.Causes, cause.isRepeatedBy)
		})
		for _, from := range cause.From {
			j.offerRemedies(from)
		}
	}
}

// isRepeatedBy reports whether other has the same reason as c, on one of the same nodes.
func (c *Cause) isRepeatedBy(other Cause) bool {
	nodes := strings.Split(c.Where, ", ")
	return c.Kind == other.Kind && c.Subject == other.Subject && (c.Kind != NodeMode || c.Text == other.Text) &&
		slices.ContainsFunc(strings.Split(other.Where, ", "), func(node string) bool { return slices.Contains(nodes, node) })
}
