package history

import "gpcs/internal/base/lazyregexp"

// Releases before Edit.Undoes and Decision.TriggerKind recorded these facts only as
// text. This file recovers them from records that such a release wrote. The
// patterns match that release's wording and must not follow later changes to it.

var (
	legacyUndoCommand     = lazyregexp.Of(`^(?:\S*/)?pcs (?:--?\S+ )*undo\b(?: --?\S+)*(?: c?([0-9][0-9a-f.]*))?`)
	legacyShutdownTrigger = lazyregexp.Of(`^attribute shutdown of node (\S+) became [1-9]\d*$`)
	legacyFailureTrigger  = lazyregexp.Of(`^attribute (fail-count|last-failure)-`)
	legacyStateTrigger    = lazyregexp.Of(`^(?:the state|attribute #\S+) of node (\S+) `)
	legacyScoreTrigger    = lazyregexp.Of(`^attribute master-`)
)

const legacyElectionTrigger = "this node is the DC"

// legacyUndo reports whether a change without the Undoes field was an undo. id is the
// change that it reverted, or "" if that was the last change by a user.
func (e *Edit) legacyUndo() (id string, ok bool) {
	if e.Undoes != nil {
		return "", false
	}
	m := legacyUndoCommand().FindStringSubmatch(e.Command)
	if m == nil || m[1] == "" {
		return "", m != nil
	}
	return "c" + m[1], true
}

// classifyLegacyTrigger sets TriggerKind and TriggerNode if the record was stored without them.
func (d *Decision) classifyLegacyTrigger() {
	if d.Trigger == "" || d.TriggerKind != "" {
		return
	}
	switch m := legacyShutdownTrigger().FindStringSubmatch(d.Trigger); {
	case m != nil:
		d.TriggerKind, d.TriggerNode = TriggerShutdown, m[1]
	case legacyFailureTrigger().MatchString(d.Trigger):
		d.TriggerKind = TriggerFailure
	case legacyStateTrigger().MatchString(d.Trigger):
		d.TriggerKind, d.TriggerNode = TriggerNodeState, legacyStateTrigger().FindStringSubmatch(d.Trigger)[1]
	case legacyScoreTrigger().MatchString(d.Trigger):
		d.TriggerKind = TriggerPromotionScore
	case d.Trigger == legacyElectionTrigger:
		d.TriggerKind = TriggerElection
	default:
		d.TriggerKind = TriggerOther
	}
}
