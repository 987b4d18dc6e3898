package decisions

import (
	"slices"

	"gpcs/internal/status/remedy"
)

// Cause is one reason for the state or placement of a resource.
type Cause struct {
	Kind CauseKind
	// Subject names the origin of the cause: a constraint or one of its rules, a resource, a ticket, a property, or the nodes
	// in Where.
	Subject string
	Where   string // node names, or "" if the cause applies to all nodes
	Text    string // description without a final period
	Undo    remedy.Remedy
	From    []*Chain // underlying causes in other resources
}

// CauseKind classifies a cause. The JSON output has the values.
type CauseKind string

// Causes that the administrator chose, and that end without a repair.
const (
	Disabled      CauseKind = "disabled"       // Subject is a resource, a property or "resource defaults"
	Unmanaged     CauseKind = "unmanaged"      // Subject is as for Disabled
	NodeMode      CauseKind = "node-mode"      // the node Subject is in standby or in maintenance mode
	NodeStopped   CauseKind = "node-stopped"   // the node Subject is stopping, has stopped cleanly, or is joining
	TicketMissing CauseKind = "ticket-missing" // Subject is the ticket
	TimeWindow    CauseKind = "time-window"    // Subject is a location constraint that depends on the time
	InstanceLimit CauseKind = "instance-limit" // Subject is a clone or a bundle
	Expiry        CauseKind = "expiry"         // says when an override ends
)

// Causes that are faults.
const (
	Failure       CauseKind = "failure" // an operation of Subject failed, or its agent is unusable
	NodeFailed    CauseKind = "node-failed"
	NodeUnhealthy CauseKind = "node-unhealthy"
	CheckFailed   CauseKind = "check-failed" // Subject is a check that fails, or the constraint that tests its attribute
	NoQuorum      CauseKind = "no-quorum"
	NoFenceDevice CauseKind = "no-fence-device"
	OrderCycle    CauseKind = "order-cycle"        // Subject is a constraint in the cycle
	Replication   CauseKind = "replication"        // the database Subject runs, but its replication has a problem
	NoPromotion   CauseKind = "no-promotion-score" // the agent of Subject has not asked for a promotion
)

// Causes that follow from the configuration. They are mistakes only if nothing else explains a stopped resource.
const (
	Location       CauseKind = "location"   // Subject is a constraint that bans or avoids a node
	Preference     CauseKind = "preference" // Subject is a constraint that prefers a node
	OptIn          CauseKind = "opt-in"
	Colocation     CauseKind = "colocation" // Subject is the constraint
	Ordering       CauseKind = "ordering"   // Subject is the constraint
	Container      CauseKind = "container"  // Subject is the group, host or connection on which the resource depends
	Capacity       CauseKind = "capacity"
	Stickiness     CauseKind = "stickiness"      // Subject is the resource that is sticky
	PromotionScore CauseKind = "promotion-score" // Subject is the resource
	CheckUnknown   CauseKind = "check-unknown"   // Subject is a check that has no verdict
	Tie            CauseKind = "tie"             // several nodes have the same score
	Score          CauseKind = "score"           // the scores decide, for a reason that is not known
)

// IsChosen reports whether k is a state that the administrator chose.
func (k CauseKind) IsChosen() bool {
	return slices.Contains([]CauseKind{Disabled, Unmanaged, NodeMode, NodeStopped, TicketMissing, TimeWindow, InstanceLimit}, k)
}

// IsFault reports whether k needs a repair.
func (k CauseKind) IsFault() bool {
	return slices.Contains([]CauseKind{Failure, NodeFailed, NodeUnhealthy, CheckFailed, NoQuorum, NoFenceDevice, OrderCycle, NoPromotion, Replication}, k)
}

// find returns the first cause of a matching kind among c and its underlying causes, or nil.
func (c *Cause) find(matches func(CauseKind) bool) *Cause {
	if matches(c.Kind) {
		return c
	}
	for _, chain := range c.From {
		if found := findCause(chain.Causes, matches); found != nil {
			return found
		}
	}
	return nil
}

func findCause(list []Cause, matches func(CauseKind) bool) *Cause {
	for i := range list {
		if found := list[i].find(matches); found != nil {
			return found
		}
	}
	return nil
}

// RootCause returns the cause to act on: the first fault, or else the first chosen state, or else the origin of the
// first cause. list must not be empty.
func RootCause(list []Cause) Cause {
	isFailure := func(k CauseKind) bool { return k == Failure }
	for _, matches := range []func(CauseKind) bool{isFailure, CauseKind.IsFault, CauseKind.IsChosen} {
		if found := findCause(list, matches); found != nil {
			return *found
		}
	}
	if from := list[0].From; len(from) > 0 && len(from[0].Causes) > 0 {
		return RootCause(from[0].Causes)
	}
	return list[0]
}

// Sentence returns the text of c, preceded by its nodes.
func (c Cause) Sentence() string {
	if c.Where == "" {
		return c.Text
	}
	return "on " + c.Where + ", " + c.Text
}

// mergeByNode merges causes that differ only in their node.
func mergeByNode(list []Cause) []Cause {
	var out []Cause
	for _, c := range list {
		i := slices.IndexFunc(out, func(o Cause) bool {
			sameSubject := o.Subject == c.Subject || o.Subject == o.Where && c.Subject == c.Where
			return o.Where != "" && c.Where != "" && o.Kind == c.Kind && o.Text == c.Text && sameSubject && o.Undo.Key() == c.Undo.Key() &&
				o.From == nil && c.From == nil
		})
		if i >= 0 {
			if c.Subject == c.Where {
				out[i].Subject += ", " + c.Subject
			}
			out[i].Where += ", " + c.Where
			continue
		}
		out = append(out, c)
	}
	return out
}

// WithoutNode returns the causes other than the absence of node. It modifies causes.
func WithoutNode(causes []Cause, node string) []Cause {
	causes = slices.DeleteFunc(causes, func(c Cause) bool { return c.Where == node && c.Subject == node })
	for _, cause := range causes {
		for _, chain := range cause.From {
			chain.Causes = WithoutNode(chain.Causes, node)
		}
	}
	return causes
}
