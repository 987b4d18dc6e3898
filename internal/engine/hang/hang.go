// Package hang decides when a resource with the meta attribute health-check has hung, so that its monitor must fail. A restart is
// useless if the fault is elsewhere, for example in a database. The package does no I/O.
package hang

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

const (
	// Confirmation is how long a check must fail here and pass elsewhere. After a shared fault, the nodes recover at different times.
	Confirmation = 10 * time.Second
	// ResponseTimeout is how long a resource may take to respond at all, if no other node allows a comparison.
	ResponseTimeout = 20 * time.Second
)

// Comparison holds what the other nodes know about the health check of a resource.
type Comparison struct {
	Check    string // empty if the resource has none
	PassesOn string // another node on which the check passes, or ""
	IsAlone  bool   // no other node has a verdict
}

// Compare returns the comparison for a resource instance on a node. now is the Unix time.
func Compare(doc *cib.Document, now int64, node, instance string) Comparison {
	if doc == nil || !cib.ContainsPair(doc.Configuration(), option.HealthCheck) {
		return Comparison{}
	}
	c, err := model.UnpackForExecution(doc, now)
	if err != nil {
		return Comparison{} // the scheduler reports that
	}
	at := slices.IndexFunc(c.All, func(r *model.Resource) bool {
		return r.Kind == model.Primitive && r.ConfiguredID() == model.BaseName(instance)
	})
	if at < 0 {
		return Comparison{}
	}
	result := Comparison{Check: c.All[at].HealthCheck(), IsAlone: true}
	for _, n := range c.Nodes {
		if n.Name == node || !n.Online || n.Unclean {
			continue
		}
		verdict := n.Verdict(result.Check)
		if result.IsAlone = result.IsAlone && verdict == model.VerdictUnknown; verdict == model.VerdictPassed {
			result.PassesOn = n.Name
		}
	}
	return result
}

// Finding is the conclusion from one monitor.
type Finding int

// The findings of Suspicion.Observe.
const (
	NotHung Finding = iota
	Hung
	// HungIfSilent means that the resource has hung unless it responds within ResponseTimeout. An error counts as a response.
	HungIfSilent
)

// Suspicion follows one resource on one node from its start. The zero value is for a resource whose start time is unknown.
type Suspicion struct {
	StartedAt time.Time
	// since is the first monitor that has found the present failure with the present kind of evidence. passedAt identifies the failure.
	since, passedAt time.Time
	isAlone         bool
}

// Observe returns the finding for a monitor during which the check fails on this node. passedAt is the time of its last successful run.
//
// A resource is restarted only if it has worked since its start. A slow start or a broken version therefore causes no loop.
func (s *Suspicion) Observe(now, passedAt time.Time, c Comparison) Finding {
	switch {
	case !passedAt.After(s.StartedAt), c.PassesOn == "" && !c.IsAlone:
		s.since = time.Time{}
	case s.since.IsZero() || !s.passedAt.Equal(passedAt) || s.isAlone != c.IsAlone:
		s.since, s.passedAt, s.isAlone = now, passedAt, c.IsAlone
	case now.Sub(s.since) < Confirmation:
	case c.IsAlone:
		return HungIfSilent
	default:
		return Hung
	}
	return NotHung
}
