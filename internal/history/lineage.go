package history

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// reactionMS is the time in milliseconds within which the cluster is assumed to react. A cluster action without a
// recorded cause is attributed to the last possible cause within this time.
const reactionMS = 30_000

// ReactionMS is the maximum time in milliseconds between a record and its inferred cause.
const ReactionMS = reactionMS

// parents returns, for each record, the position of the record that caused it, or -1 for a root cause.
func (h *History) parents() []int {
	t := newLineage(h.Records)
	parent := make([]int, len(h.Records))
	for i := range h.Records {
		mayGuess := !h.IsPartial || h.Records[i].Kind != Transition && h.Records[i].Kind != Action // the real cause may be missing
		if parent[i] = t.recordedCause(i); parent[i] < 0 && mayGuess {
			parent[i] = t.guess(i)
		}
		if r := &h.Records[i]; r.Kind == Action && r.Result != nil && r.foundActive() && t.followsOtherFailure(parent, i) {
			parent[i] = t.recentCause(i, func(c *Record) bool { return c.byUser() && c.Touches(baseID(r.Resource)) })
		}
	}
	return parent
}

// followsOtherFailure reports whether the root cause of action i is the failure of another resource. A probe can run in the transition
// that recovers from such a failure, but the cluster's response to what it finds has another cause.
func (t *lineage) followsOtherFailure(parent []int, i int) bool {
	root := i
	for parent[root] >= 0 {
		root = parent[root]
	}
	c := &t.list[root]
	return c.Kind == Action && c.IsFault() && c.Resource != t.list[i].Resource && c.Resource != t.list[i].Node
}

// recordedCause returns the position of the first cause that record i names, or -1. For an action, the cause is the
// first transition that scheduled it.
func (t *lineage) recordedCause(i int) int {
	r := &t.list[i]
	if r.Kind == Transition && r.Trigger != "" && slices.ContainsFunc(r.Moves, func(m Move) bool { return m.PlannedIn == "" }) {
		return -1 // r.Cause covers only decisions carried over from an aborted transition
	}
	for _, id := range r.Cause {
		at := t.known.find(id, r)
		if at < 0 || at >= i { // a cause must come first, which prevents cycles
			continue
		}
		if r.Kind == Transition && t.list[at].cameWithMerge(r) {
			continue
		}
		if r.Kind == Action && t.list[at].Kind == Transition {
			if first := t.known.find(t.plannedIn(at, r), r); first >= 0 && first < i {
				return first
			}
		}
		return at
	}
	return -1
}

// cameWithMerge reports whether the DC learned of r only when two partitions merged. The merge is then the cause of the transition.
func (r *Record) cameWithMerge(transition *Record) bool {
	return (r.Kind == Change || r.Kind == Action && r.OK) && r.View != "" && r.View != transition.View
}

// changeBehind returns the ID of the last cause of a transition that has changed the given resource, or "".
func (t *lineage) changeBehind(transition *Record, id string) string {
	for _, name := range slices.Backward(transition.Cause) {
		if at := t.known.find(name, transition); at >= 0 && t.list[at].Kind == Change && t.list[at].Touches(id) {
			return t.list[at].ID
		}
	}
	return ""
}

// plannedIn returns the ID of the aborted transition that first scheduled an action (see Move.PlannedIn), or of
// the failure or change that it responds to. The result is "" if the action belongs to its own transition.
func (t *lineage) plannedIn(transition int, action *Record) string {
	byPlace, ok := t.resumed[transition]
	if !ok {
		byPlace = map[string]string{}
		interrupted := t.interruptedByElection(transition)
		for _, m := range t.list[transition].Moves {
			if at := slices.IndexFunc(interrupted.Moves, m.resumes); at >= 0 && !m.Because.IsFault() {
				m.PlannedIn = cmp.Or(interrupted.Moves[at].PlannedIn, interrupted.ID)
			}
			if m.PlannedIn == "" && m.Because.Is(cause.OperationFailed) && !t.list[transition].hasFirstCause(m.Because.Event) {
				m.PlannedIn = m.Because.Event // the transition responds to several failures
			}
			if id := m.Because.ConfiguredID(); m.PlannedIn == "" && id != "" && t.hasOtherCauses(transition) {
				m.PlannedIn = t.changeBehind(&t.list[transition], id)
			}
			if m.PlannedIn != "" {
				byPlace[baseID(m.Resource)+" "+m.From], byPlace[baseID(m.Resource)+" "+m.To] = m.PlannedIn, m.PlannedIn
			}
		}
		t.resumed[transition] = byPlace
	}
	if len(byPlace) == 0 {
		return ""
	}
	return byPlace[baseID(action.Resource)+" "+action.Node]
}

// hasOtherCauses reports whether a transition is attributed to anything but a change.
func (t *lineage) hasOtherCauses(transition int) bool {
	at := t.recordedCause(transition)
	return at < 0 || t.list[at].Kind != Change || len(t.list[transition].Cause) > 1
}

func (r *Record) hasFirstCause(id string) bool { return len(r.Cause) > 0 && r.Cause[0] == id }

// interruptedByElection returns the last transition of the previous DC, if it was incomplete and the given transition follows
// it within reactionMS. Otherwise the result has no moves.
func (t *lineage) interruptedByElection(transition int) *Record {
	term, _, _ := strings.Cut(t.list[transition].ID, ".")
	at := t.recentCause(transition, func(c *Record) bool { return c.Kind == Transition && !strings.HasPrefix(c.ID, term+".") })
	if at < 0 || t.list[at].Decision == nil || t.list[at].Complete {
		return &Record{Decision: &Decision{}}
	}
	return &t.list[at]
}

// baseID returns the ID of a resource without the number of a clone instance.
func baseID(instance string) string {
	id, _, _ := strings.Cut(instance, ":")
	return id
}

// lineage infers the causes of records that do not name one.
type lineage struct {
	list  []Record
	known index
	// orphans maps the ID of each transition that has no record to the position of its first action.
	orphans map[string]int
	// firstRecords maps a record's position to the position of the first record of the same command, or of the first
	// attempt of the same fencing.
	firstRecords map[int]int
	// resumed caches, by the position of a transition, Move.PlannedIn for each resource and node.
	resumed map[int]map[string]string
	// invocations maps each pair of user and Edit.Invocation to the position of the first record of that invocation.
	invocations map[string]int
}

func newLineage(list []Record) *lineage {
	return &lineage{list: list, known: newIndex(list), orphans: map[string]int{}, firstRecords: map[int]int{},
		resumed: map[int]map[string]string{}, invocations: map[string]int{}}
}

// guess returns the position of the likely cause of record i, or -1. It is used if the record names no cause, or if
// that cause is not in the history.
func (t *lineage) guess(i int) int {
	r := &t.list[i]
	switch {
	case r.Kind == Action && len(r.Cause) > 0:
		if first, ok := t.orphans[r.Cause[0]]; ok {
			return first
		}
		t.orphans[r.Cause[0]] = i
		return t.recentCause(i, func(c *Record) bool { return c.mayCauseAction(r) })
	case r.Kind == Action && r.Result != nil && r.Disconnected: // the user may have fenced the node
		return t.recentCause(i, func(c *Record) bool { return c.changesMembership(r.Resource) })
	case r.Kind == Transition:
		return t.guessTransition(i)
	case r.Kind == View:
		if at := t.known.find(r.Previous, r); 0 <= at && at < i && r.bringsVoteFor(&t.list[at]) {
			return at
		}
		return t.guessView(i)
	case r.Kind == Fencing && r.Because.Is(cause.NodeLost):
		return t.lossOfTarget(i)
	case r.Kind == Fencing && r.Because != nil && !r.Because.Is(cause.Requested):
		return -1 // the record of the cause is missing, and no other event may take its place
	case r.Kind == Fencing && (IsUserClient(r.Requester) || r.Because != nil):
		return t.causeWithin(commandGapMS, i, func(c *Record) bool { return c.stops(r.Target) }) // search further back, because a fence device may be slow
	case r.Kind == Fencing && r.Act == fence.On:
		return t.causeWithin(commandGapMS, i, func(c *Record) bool { // the transition that has decided on it
			return c.Kind == Transition && slices.ContainsFunc(c.Moves, func(m Move) bool { return m.Change == "fence" && m.Resource == r.Target })
		})
	case r.Kind == Fencing:
		return t.guessFencing(i)
	case r.Kind == Change && !r.byUser():
		return t.recentCause(i, func(c *Record) bool { return c.Kind == Fencing || c.Kind == View && (r.View == "" || c.ID == r.View) })
	case r.isUserAction():
		return t.firstRecordOfCommand(i)
	}
	return -1
}

// guessTransition returns the position of the record that probably caused transition i, or -1.
func (t *lineage) guessTransition(i int) int {
	switch r := &t.list[i]; {
	case slices.ContainsFunc(r.Cause, func(id string) bool { at := t.known.find(id, r); return at >= 0 && t.list[at].cameWithMerge(r) }):
		return t.causeWithin(commandGapMS, i, func(c *Record) bool { return c.ID == r.View })
	case r.TriggerKind == TriggerElection:
		return t.causeWithin(commandGapMS, i, func(c *Record) bool { return c.Kind == View && (r.View == "" || c.ID == r.View) })
	case r.TriggerKind == TriggerFailure:
		return t.recentCause(i, (*Record).changesFailCount)
	case r.TriggerKind == TriggerShutdown:
		return t.recentCause(i, func(c *Record) bool { return c.stops(r.TriggerNode) })
	case r.TriggerKind == TriggerNodeState:
		return t.causeWithin(commandGapMS, i, func(c *Record) bool { // a join can wait for a fencing
			return (c.Kind == View || c.Kind == Fencing) && c.changesMembership(r.TriggerNode) || c.Kind == Action && c.Resource == r.TriggerNode
		})
	case r.TriggerKind == TriggerPromotionScore: // an agent reacts to the start, stop or loss of an instance
		return t.recentCause(i, func(c *Record) bool {
			return c.Edit == nil && c.Kind != Replication && slices.ContainsFunc(r.Moves, func(m Move) bool { return c.Touches(baseID(m.Resource)) })
		})
	}
	return -1
}

// lossOfTarget returns the position of the view that lost the target of fencing i, or -1. Attempts can be slow, and are repeated
// for minutes. An attempt that follows a failed one is attributed to the first attempt.
func (t *lineage) lossOfTarget(i int) int {
	r := &t.list[i]
	at := t.causeWithin(commandGapMS, i, func(c *Record) bool { return c.changesMembership(r.Target) })
	if at < 0 || r.Act == fence.Leave {
		return -1
	}
	switch c := &t.list[at]; {
	case c.Kind == Fencing && c.State == fence.Failed && !IsUserClient(c.Requester):
		if first, ok := t.firstRecords[at]; ok {
			at = first
		}
		t.firstRecords[i] = at
		return at
	case c.Kind == View && slices.Contains(c.Gone, r.Target) && !slices.Contains(c.Left, r.Target):
		return at
	}
	return -1
}

// guessFencing returns the position of the event that led to ledger record i, or -1. It is used for the records that have no
// cause: clean departures, and the fencings of earlier releases.
func (t *lineage) guessFencing(i int) int {
	if at := t.lossOfTarget(i); at >= 0 {
		return at
	}
	return t.recentCause(i, func(c *Record) bool { return c.leadsToFencing(t.list[i].Target) })
}

// guessView returns the position of the command or fencing that explains all membership changes in view record i, or -1.
func (t *lineage) guessView(i int) int {
	r := &t.list[i]
	if at := t.failureBehindLoss(i); at >= 0 {
		return at
	}
	changed := slices.Concat(r.Gone, r.Joined)
	// Stop at an earlier membership change of these nodes, because one command causes only one join or leave.
	at := t.recentCause(i, func(c *Record) bool { return slices.ContainsFunc(changed, c.changesMembership) })
	if at < 0 {
		return -1
	}
	var stopped, started []string
	switch c := &t.list[at]; {
	case c.Kind == Command && !c.Failed && !(c.IsOrderly && len(r.lost()) > 0):
		stopped, started = c.Stops, c.Starts
	case c.Kind == Fencing && c.State == fence.Success && c.Act != fence.On:
		stopped = []string{c.Target}
	}
	if containsAll(stopped, r.Gone) && containsAll(started, r.Joined) {
		return at
	}
	return -1
}

// failureBehindLoss returns the position of the failure for which the only lost node of view record i was fenced, or -1. The
// fencing may be recorded only after the view, if that node was the DC.
func (t *lineage) failureBehindLoss(i int) int {
	lost := t.list[i].lost()
	for j := i + 1; len(lost) == 1 && j < len(t.list) && t.list[j].At-t.list[i].At <= reactionMS; j++ {
		if r := &t.list[j]; r.Kind == Fencing && r.Target == lost[0] && r.Act != fence.Leave {
			if r.Because.Is(cause.OperationFailed) && r.View == t.list[i].ID {
				if at := t.known.find(r.Because.Event, r); at < i {
					return at
				}
			}
			break
		}
	}
	return -1
}

func containsAll(list, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(s string) bool { return !slices.Contains(list, s) })
}

// changesMembership reports whether r is a command, fencing or view that removes the node or adds it.
func (r *Record) changesMembership(node string) bool {
	switch r.Kind {
	case Command:
		return slices.Contains(r.Stops, node) || slices.Contains(r.Starts, node)
	case View:
		return slices.Contains(r.Gone, node) || slices.Contains(r.Joined, node)
	}
	return r.Kind == Fencing && r.Target == node && r.Act != fence.Leave
}

// stops reports whether r is a command that stops or fences the node.
func (r *Record) stops(node string) bool { return r.Kind == Command && slices.Contains(r.Stops, node) }

// recentCause returns the position of the last record within reactionMS before record i that satisfies match, or -1.
func (t *lineage) recentCause(i int, match func(*Record) bool) int {
	return t.causeWithin(reactionMS, i, match)
}

// causeWithin is like recentCause, but searches the given number of milliseconds.
func (t *lineage) causeWithin(ms int64, i int, match func(*Record) bool) int {
	for j := i - 1; j >= 0 && t.list[i].At-t.list[j].At <= ms; j-- {
		if match(&t.list[j]) {
			return j
		}
	}
	return -1
}

// mayCauseAction reports whether the event r concerns the resource of an action, or the view in which it ran.
func (r *Record) mayCauseAction(action *Record) bool {
	switch r.Kind {
	case View:
		return action.View == "" || r.ID == action.View
	case Fencing:
		return action.View == "" || r.View == action.View
	case Change:
		return r.byUser() && !r.IsRecovered() && r.Touches(baseID(action.Resource))
	}
	return r.stops(action.Node) || r.changesFailCount() && r.Touches(baseID(action.Resource))
}

// changesFailCount reports whether r is a failed action or a cleanup.
func (r *Record) changesFailCount() bool {
	return r.Kind == Command && r.Client == cleanupClient || r.Kind == Action && !r.OK && r.Operation != ophistory.Notify
}

func (r *Record) leadsToFencing(node string) bool {
	switch r.Kind {
	case View:
		return slices.Contains(r.Gone, node)
	case Action:
		return !r.OK && (r.Node == node || r.Resource == node) // a remote node is named after its connection
	}
	return false
}

// clusterClients lists the client names that the cluster itself uses for its requests.
var clusterClients = []string{"", "crmd", "attrd", "gpcsd", "pacemaker-controld", "pacemaker-fenced", "pacemaker-attrd", "dlm_stonith"}

// IsUserClient reports whether a program acts for a user and not for the cluster.
func IsUserClient(program string) bool {
	program, _, _ = strings.Cut(program, ".") // remove the process ID
	return !slices.Contains(clusterClients, program)
}

func (r *Record) byUser() bool { return r.Edit != nil && (r.Command != "" || IsUserClient(r.Client)) }
