package sched

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// Options holds the scheduler's inputs other than the CIB. The DC and all previews set only Now.
type Options struct {
	Now int64 // Unix time; the CIB's execution-date takes precedence
	// Sanitized indicates that private parameters may have been removed from the CIB, as in a bug report. A digest that
	// differs only in private parameters is then treated as unchanged.
	Sanitized bool
	// PacemakerCompat disables the rules in which gpcs intentionally differs from Pacemaker, so that the result equals
	// Pacemaker's. The rules are described in checks.go, connected.go, fencing_standby.go, order_minimal.go and
	// order_probes.go. A gpcs cluster never executes such a graph, so this option must not be used to predict what the
	// cluster will do.
	PacemakerCompat bool
	// ShowScores adds node scores and promotion scores to Result.Scores.
	ShowScores bool
	// ShowUtilization adds node capacities and resource utilization to Result.Scores.
	ShowUtilization bool
}

// Schedule computes the actions that bring the cluster into its configured state. An empty graph means that there is
// nothing to do. Transition numbers and keys are assigned later, by package transition.
func Schedule(doc *cib.Document, opts Options) (*Result, error) {
	c, err := unpack(doc, opts)
	if err != nil {
		return nil, err
	}
	return schedule(c, opts), nil
}

func unpack(doc *cib.Document, opts Options) (*model.Cluster, error) {
	if opts.PacemakerCompat {
		return model.Unpack(doc, opts.Now)
	}
	return model.UnpackForExecution(doc, opts.Now)
}

func schedule(c *model.Cluster, opts Options) *Result {
	v := variant{released: neededNodes(c, opts)}
	for {
		result, final := scheduleVariant(c, opts, v)
		postponed := final.unfencedUnderDependents()
		if len(postponed) == 0 {
			return result
		}
		v.postponed = append(v.postponed, postponed...)
	}
}

func scheduleVariant(c *model.Cluster, opts Options, v variant) (*Result, decided) {
	constraints := spareDependents(buildConstraints(newVariantWorkspace(c, opts, v)), v)
	ws := constraints.workspace
	placement := placeResources(constraints)
	actions := buildActions(placement)
	final := orderActions(actions)
	g, summary := exportGraph(final)
	return &Result{
		Cluster: c, Graph: g, Summary: summary, Scores: ws.scores, Colocations: Colocations{ws}, actions: final.actions,
	}, final
}
