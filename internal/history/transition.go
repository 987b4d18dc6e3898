package history

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/engine/sched"
)

// TransitionInfo describes a transition. The DC reports it when the transition begins and again when it ends.
type TransitionInfo struct {
	UUID     string // identifies the DC's term
	Number   int
	Document cib.Version
	// Causes holds the IDs of the records that caused the transition. Trigger describes a cause that has no record.
	Causes      []string
	Trigger     string
	TriggerKind TriggerKind
	TriggerNode string
	Decisions   []sched.Decision
	Ended       int64 // Unix ms; 0 while the transition is in progress
	Complete    bool
}

// Transition returns the record of a transition. by must have the time of its start. The record keeps the view in which the
// transition began, even if another view has ended it, because that view identifies the causes after a partition.
func (r *Recorder) Transition(d TransitionInfo, by Attribution) Record {
	e := &Decision{Trigger: r.maskCommand(d.Trigger), TriggerKind: d.TriggerKind, TriggerNode: d.TriggerNode,
		Ended: d.Ended, Complete: d.Complete}
	for _, x := range d.Decisions {
		if !x.Blocked {
			e.Moves = append(e.Moves, MoveOf(x))
		}
	}
	rec := Record{ID: cib.TransitionID(d.UUID, d.Number), Kind: Transition, Node: by.Origin, Cause: slices.Clone(d.Causes),
		Version: d.Document.String(), Decision: e, Text: e.summary()}
	// A fault that the scheduler names takes precedence over the other events since its last run.
	if i := slices.IndexFunc(rec.Cause, e.respondsTo); i > 0 {
		rec.Cause[0], rec.Cause[i] = rec.Cause[i], rec.Cause[0]
	}
	if r.latest.ID != rec.ID {
		r.previous = r.latest
	} else {
		by.View = r.latest.View
	}
	// A complete transition may have withheld actions. The next one then has no other cause.
	isContinued := r.previous.Decision != nil && !r.previous.Complete || slices.Equal(rec.Cause, []string{r.previous.ID})
	if r.previous.ID == cib.TransitionID(d.UUID, d.Number-1) && r.previous.Ended != 0 && isContinued {
		rec.markResumed(&r.previous)
	}
	r.latest = by.stamped(rec)
	return r.latest
}

// respondsTo reports whether a move names the event with the given ID as its cause.
func (d *Decision) respondsTo(id string) bool {
	return slices.ContainsFunc(d.Moves, func(m Move) bool {
		return m.Because != nil && m.Because.Event == id || m.Because.Is(cause.NodeLost) && strings.HasPrefix(id, "v")
	})
}

// markResumed links the moves of r to the transition that originally scheduled them.
//
// If a transition is aborted, the next transition schedules the unfinished moves again. The history must attribute such
// a move to its original cause, not to the event that aborted the transition. For each move of r that repeats a move of
// aborted, markResumed sets Move.PlannedIn to the ID of the original transition, and adds that ID to r.Cause.
func (r *Record) markResumed(aborted *Record) {
	earlier := make(map[string]Move, len(aborted.Moves))
	for _, m := range aborted.Moves {
		earlier[m.Resource] = m
	}
	for i, m := range r.Moves {
		old, ok := earlier[m.Resource]
		if !ok || !m.resumes(old) {
			continue
		}
		first := cmp.Or(old.PlannedIn, aborted.ID)
		r.Moves[i].PlannedIn = first
		if !slices.Contains(r.Cause, first) {
			r.Cause = append(r.Cause, first)
		}
	}
}

// resumes reports whether m continues an earlier move. A partly executed move or restart is resumed as a start. A partly executed
// start in the promoted role is resumed as a promotion.
func (m Move) resumes(old Move) bool {
	return old.Resource == m.Resource && old.To == m.To && (old.Change == m.Change || m.Change == "start" || m.Change == "promote")
}

// MoveOf converts a decision of the scheduler.
func MoveOf(d sched.Decision) Move {
	if d.IsAboutNode() {
		name, _, _ := strings.Cut(d.Resource, " ") // the name of a guest node is followed by its resource
		return Move{Resource: name, Change: "fence", Why: d.Reason, Because: d.Cause}
	}
	return Move{Resource: d.Resource, Change: strings.ToLower(d.Change), From: d.From, To: d.To, Why: d.Reason, Because: d.Cause}
}

func (d *Decision) summary() string {
	if len(d.Moves) == 0 {
		return "nothing to start, stop or move"
	}
	var list []string
	for _, m := range d.Moves {
		text := m.Change + " " + m.Resource
		switch {
		case m.From != "" && m.To != "" && m.From != m.To:
			text += " from " + m.From + " to " + m.To
		case cmp.Or(m.To, m.From) != "":
			text += " on " + cmp.Or(m.To, m.From)
		}
		if list = append(list, text); len(list) == 4 && len(d.Moves) > 5 {
			return strings.Join(list, ", ") + ", and more"
		}
	}
	return strings.Join(list, ", ")
}
