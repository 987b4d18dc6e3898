package controller

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/notification"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/transition"
)

// A transition can end in the middle of a series of notifications, for example because gpcsd restarts. The next one
// completes the series, once it knows the state of the clone:
//
//   - If it still has announced actions, it continues the series. It does not repeat the pre-notifications, and its
//     post-notifications have the original lists.
//   - If all announced actions have taken place, it sends the post-notifications first.
//   - Otherwise it drops the series, as Pacemaker does.
//
// A transition that fences a node, or has no quorum, neither records nor completes a series.

// seriesTimeout is how long a series may be inactive. It limits the wait for a hanging probe or connection, and the age
// of a pre-notification that is not repeated.
const seriesTimeout = 10 * time.Second

// seriesOrder lists the operations of a clone in the order of their notifications.
var seriesOrder = []string{ophistory.Demote, ophistory.Stop, ophistory.Start, ophistory.Promote}

// orphanedSeries returns the open series that no earlier transition is going to complete.
func (c *Controller) orphanedSeries() []*series {
	if !c.view.Quorate {
		return nil
	}
	return slices.DeleteFunc(c.series.sorted(), func(s *series) bool {
		isMember := func(a *graph.Action) bool { return slices.Contains(s.members, a) }
		return slices.Contains(c.draining, s.owner) && slices.ContainsFunc(s.owner.RemainingActions(), isMember)
	})
}

// withDueSeries returns the scheduler's input, in which the orphaned series are due.
func (c *Controller) withDueSeries(doc *cib.Document) (*cib.Document, error) {
	var due []notification.Series
	for _, s := range c.orphanedSeries() {
		due = append(due, s.Series)
		due[len(due)-1].IsDue = true
	}
	if len(due) == 0 {
		return doc, nil
	}
	return txn.Apply(doc, txn.Request{Ops: notification.ReplaceOps(due)}, "")
}

// seriesPlan holds the series of a new graph.
type seriesPlan struct {
	series  []*series
	related relations
	waiting map[string]bool // roots of the sets of related resources that wait for the state of a clone
}

// planSeries gives each notification in g its ID, and edits g so that it completes the orphaned series.
func (c *Controller) planSeries(now time.Time, g *graph.Graph, r reconciliation) seriesPlan {
	orphans := c.orphanedSeries()
	planned, due := seriesIn(g, fmt.Sprint(c.cfg.UUID, "-", c.transitionNum))
	if !c.view.Quorate || len(planned)+len(orphans) == 0 {
		return seriesPlan{}
	}
	p := seriesPlan{related: relationsOf(c.doc), waiting: map[string]bool{}}
	fencesNode := hasAction(g, isFencing)
	if !fencesNode {
		p.series = planned
	}
	for _, s := range orphans {
		s.isWaiting = false
		root := p.related.root(s.Primitive)
		isStateUnknown := r.busySets[root] || hasAction(g, s.mayLearnFrom)
		switch {
		case fencesNode || c.hasTimedOut(now, s):
			delete(c.series.byPrimitive, s.Primitive)
			skip(due[s.Primitive]...)
		case isStateUnknown:
			s.isWaiting = true
			p.waiting[root] = true
			if deadline := s.lastActive.Add(seriesTimeout); deadline.After(now) {
				c.recheckBy(deadline)
			}
		case len(due[s.Primitive]) > 0: // all announced actions have taken place
			p.complete(g, s, due[s.Primitive])
		default:
			if isResumed := p.resume(s); !isResumed {
				delete(c.series.byPrimitive, s.Primitive)
			}
		}
	}
	for _, s := range p.series {
		s.label()
	}
	return p
}

// hasTimedOut reports whether a series has been inactive for seriesTimeout. An action in flight keeps it active, unless
// that is a probe.
func (c *Controller) hasTimedOut(now time.Time, s *series) bool {
	keepsActive := func(a *graph.Action) bool { return s.concerns(a) && !isProbe(a) }
	return !now.Before(s.lastActive.Add(seriesTimeout)) && !c.anyInFlight(keepsActive)
}

// mayLearnFrom reports whether an action may change what the scheduler knows about the instances of the series.
func (s *series) mayLearnFrom(a *graph.Action) bool {
	if a.Kind != graph.RscOp {
		return false
	}
	probesInstance := isProbe(a) && s.concerns(a)
	return probesInstance || opensConnection(a)
}

// seriesIn returns the series that the scheduler has planned in g, and the due post-notifications by primitive. The IDs
// begin with prefix.
func seriesIn(g *graph.Graph, prefix string) (planned []*series, due map[string][]*graph.Action) {
	type seriesKey struct{ primitive, operation string }
	due = map[string][]*graph.Action{}
	byKey := map[seriesKey]*series{}
	for _, synapse := range g.Synapses {
		a := synapse.Actions[0]
		if a.Kind != graph.RscOp {
			continue
		}
		key := seriesKey{primitiveOf(a.Rsc.ID), a.Operation}
		if isNotification(a) {
			key.operation = a.Attr(notification.AttrPrefix + "operation")
		}
		// Only the actions of a clone with notifications have the lists.
		hasLists := slices.Contains(seriesOrder, key.operation) &&
			a.Attr(notification.AttrPrefix+key.operation+"_uname") != ""
		if !hasLists {
			continue
		}
		if a.Attr(notification.IDAttr) != "" { // the scheduler sets the ID only for a due series
			due[key.primitive] = append(due[key.primitive], a)
			continue
		}
		if byKey[key] == nil {
			byKey[key] = newSeries(prefix, key.primitive, key.operation, a)
			planned = append(planned, byKey[key])
		}
		byKey[key].members = append(byKey[key].members, a)
	}
	return planned, due
}

// newSeries returns a series without members, which has the lists of the action a. Its ID begins with prefix.
func newSeries(prefix, primitive, operation string, a *graph.Action) *series {
	lists := slices.DeleteFunc(slices.Clone(a.Attrs), func(attr value.Attr) bool { return !notification.IsList(attr) })
	id := prefix + "-" + operation
	record := notification.Series{ID: id, Primitive: primitive, Operation: operation, Lists: lists}
	return &series{Series: record, delivered: map[string]bool{}}
}

// complete makes the post-notifications of s precede all actions of related resources.
func (p *seriesPlan) complete(g *graph.Graph, s *series, posts []*graph.Action) {
	for _, synapse := range g.Synapses {
		a := synapse.Actions[0]
		isDueItself := a.Attr(notification.IDAttr) != ""
		if p.follows(a, p.related.root(s.Primitive)) && !isDueItself {
			for _, post := range posts {
				addInput(synapse, post.ID)
			}
		}
	}
	s.members = posts
	p.series = append(p.series, s)
}

// follows reports whether an action has to wait for a series of the set of related resources with the given root.
// Probes and connections do not wait, because the series may be waiting for them.
func (p *seriesPlan) follows(a *graph.Action, root string) bool {
	if a.Kind != graph.RscOp {
		return false
	}
	mayBeAwaitedBySeries := isProbe(a) || transition.ManagesConnection(a) // see mayLearnFrom
	return !mayBeAwaitedBySeries && p.related.root(a.Rsc.ID) == root
}

// resume replaces the first planned series of a primitive with s, if that series has only actions that s has announced.
// It reports whether it did.
func (p *seriesPlan) resume(s *series) bool {
	own := slices.DeleteFunc(slices.Clone(p.series), func(other *series) bool { return other.Primitive != s.Primitive })
	if len(own) == 0 {
		return false
	}
	first := slices.MinFunc(own, func(a, b *series) int {
		return cmp.Compare(slices.Index(seriesOrder, a.Operation), slices.Index(seriesOrder, b.Operation))
	})
	announced, remaining := s.Announced(), first.Announced()
	isUnannounced := func(i notification.Instance) bool {
		return !slices.ContainsFunc(announced, func(was notification.Instance) bool {
			return was.Primitive() == i.Primitive() && was.Node == i.Node
		})
	}
	if first.Operation != s.Operation || slices.ContainsFunc(remaining, isUnannounced) {
		return false
	}
	isPartlyDone := len(remaining) != len(announced)
	for _, a := range first.members {
		switch {
		case !isPartlyDone || !isNotification(a):
		case strings.HasPrefix(eventOf(a), "pre-"):
			skip(a) // an announced action has taken place, so all pre-notifications have been sent
		default: // a post-notification must also name the actions that have taken place
			a.Attrs = withAttrs(a.Attrs, s.Lists...)
		}
	}
	s.members = first.members
	p.series[slices.Index(p.series, first)] = s
	return true
}

// label gives the notifications of s their IDs, and skips those that have been delivered.
func (s *series) label() {
	for _, a := range s.members {
		if !isNotification(a) {
			continue
		}
		a.Attrs = withAttrs(a.Attrs, value.Attr{Name: notification.IDAttr, Value: s.idOf(a)})
		if s.delivered[deliveryKey(a)] {
			skip(a)
		}
	}
}

// skip turns actions into ordering points.
func skip(actions ...*graph.Action) {
	for _, a := range actions {
		a.Kind = graph.Pseudo
	}
}

// withAttrs returns a sorted copy of attrs in which the given ones are set.
func withAttrs(attrs []value.Attr, set ...value.Attr) []value.Attr {
	all := slices.Concat(set, attrs)
	slices.SortStableFunc(all, func(a, b value.Attr) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b value.Attr) bool { return a.Name == b.Name })
}

// runSeries makes the current transition the owner of the planned series. Each series opens when its first member is
// ready.
func (c *Controller) runSeries(p seriesPlan) {
	for root := range p.waiting {
		c.tr.WithholdFunc(func(a *graph.Action) bool { return p.follows(a, root) })
	}
	for _, s := range p.series {
		s.owner = c.tr
		s.isInterrupted = false
		for _, a := range s.members {
			if a.Kind == graph.RscOp {
				c.tr.Defer(a.ID, func() bool { return c.series.open(s) })
			}
		}
	}
}

// dropIdleSeries closes the orphaned series when the scheduler has found nothing to do. Without a transition,
// planSeries does not run, and nothing else would close them.
func (c *Controller) dropIdleSeries() {
	for _, s := range c.orphanedSeries() {
		if !c.anyInFlight(s.concerns) {
			delete(c.series.byPrimitive, s.Primitive)
		}
	}
}
