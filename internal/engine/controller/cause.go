package controller

import (
	"bytes"
	"cmp"
	"fmt"
	"html"
	"maps"
	"path"
	"slices"
	"strings"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbstatus"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/redact"
)

// Cause is a reason why the DC ran the scheduler. Exactly one of View, Epoch, Result, Transition and Text is set.
type Cause struct {
	View       uint64            // number of a new view
	Epoch      int64             // epoch of a new configuration
	Result     *cib.HistoryEntry // an unexpected operation result
	Transition int               // number of an earlier transition that did not complete
	Text       string            // any other cause, such as "ticket site was granted"

	// Kind classifies a cause that has a Text. Node is set for CauseShutdown and CauseNodeState.
	Kind CauseKind
	Node string
}

// CauseKind lets programs distinguish causes without reading their text.
type CauseKind int

// The kinds of causes.
const (
	CauseOther          CauseKind = iota
	CauseElection                 // this node became the DC
	CauseFailure                  // a fail count or a last-failure time changed
	CauseShutdown                 // a node requested its shutdown
	CauseNodeState                // the status of a node was reset, as after it joined or was fenced
	CausePromotionScore           // a promotion score changed
)

// reason is a Cause that has been recorded for the next scheduler run. Its Result is looked up at that run.
type reason struct {
	Cause
	path string // node/resource/operation of an unexpected result, or ""
}

// maxReasons limits the reasons that are kept for one scheduler run.
const maxReasons = 20

// addReason records a reason for the next scheduler run, unless there are maxReasons already.
func (c *Controller) addReason(r reason) {
	if len(c.reasons) < maxReasons {
		c.reasons = append(c.reasons, r)
	}
}

// takeCauses returns and clears the reasons recorded since the last scheduler run. If there are none, the cause is the
// previous transition, or this node's election if there was no transition yet.
func (c *Controller) takeCauses() []Cause {
	var list []Cause
	for _, r := range c.reasons {
		if r.path != "" {
			r.Result = c.historyEntry(r.path)
			if r.Result == nil {
				continue // the history entry has been removed since
			}
		}
		list = append(list, r.Cause)
	}
	c.reasons = nil
	switch {
	case len(list) > 0:
		return list
	case c.transitionNum > 0:
		return []Cause{{Transition: c.transitionNum}}
	}
	return []Cause{{Text: "this node is the DC", Kind: CauseElection}}
}

// historyEntry returns the history entry at a node/resource/operation path, or nil.
func (c *Controller) historyEntry(resultPath string) *cib.HistoryEntry {
	rsc := path.Dir(resultPath)
	if e := cib.FindEntry(c.doc, path.Dir(rsc), path.Base(rsc), path.Base(resultPath)); e != nil {
		return cib.ReadEntry(e)
	}
	return nil
}

// nvpair matches the node attributes in nodeSnapshot.state.
var nvpair = lazyregexp.Of(`name="([^"]*)" value="([^"]*)"`)

// attributesOf returns the node attributes in a nodeSnapshot.state, by name.
func attributesOf(state string) map[string]string {
	all := map[string]string{}
	for _, m := range nvpair().FindAllStringSubmatch(state, -1) {
		all[m[1]] = html.UnescapeString(m[2])
	}
	return all
}

// stateChange describes how the state of a node changed. It names the first attribute that differs.
func (c *Controller) stateChange(id, state string) Cause {
	name := cmp.Or(c.view.node(id).Name, id)
	was, is := attributesOf(c.snapshot.node(id).state), attributesOf(state)
	for _, attribute := range slices.Sorted(maps.Keys(is)) {
		if old, had := was[attribute]; !had || old != is[attribute] {
			return attributeCause(name, attribute, is[attribute], "became "+redact.Value(attribute, is[attribute]))
		}
	}
	for _, attribute := range slices.Sorted(maps.Keys(was)) {
		if _, has := is[attribute]; !has {
			return attributeCause(name, attribute, "", "was removed")
		}
	}
	return Cause{Text: "the state of node " + name + " changed", Kind: CauseNodeState, Node: name}
}

// attributeCause returns the cause for a node attribute that now has the given value.
func attributeCause(node, attribute, value, change string) Cause {
	cause := Cause{Text: fmt.Sprintf("attribute %s of node %s %s", attribute, node, change)}
	check, isCheck := strings.CutPrefix(attribute, option.CheckAttributePrefix)
	database, isDatabase := strings.CutPrefix(attribute, dbstatus.AttributePrefix)
	switch {
	case attribute == "shutdown" && value != "" && value != "0":
		cause.Kind = CauseShutdown
		cause.Node = node
	case strings.HasPrefix(attribute, "fail-count-"), strings.HasPrefix(attribute, "last-failure-"):
		cause.Kind = CauseFailure
	case ophistory.IsInternalAttribute(attribute): // only the cluster sets these, when a node joins
		cause.Kind = CauseNodeState
		cause.Node = node
	case strings.HasPrefix(attribute, "master-"), strings.HasPrefix(attribute, dbstatus.NonceAttributePrefix),
		strings.HasPrefix(attribute, dbstatus.PauseAttributePrefix):
		cause.Kind = CausePromotionScore
	case isDatabase: // like a score, it follows the start, stop or loss of an instance
		cause.Kind = CausePromotionScore
		cause.Text = fmt.Sprintf("%s on %s %s", database, node, dbstatus.StateOf(value).Phrase())
	case isCheck && value == option.CheckFailed:
		cause.Text = fmt.Sprintf("check %s failed on %s", check, node)
	case isCheck && value == option.CheckPassed:
		cause.Text = fmt.Sprintf("check %s passed on %s", check, node)
	}
	return cause
}

// describeRemoval returns the cause text for the removal of the history entry at a node/resource/operation path.
func (c *Controller) describeRemoval(resultPath string) string {
	id, rsc := path.Dir(path.Dir(resultPath)), path.Base(path.Dir(resultPath))
	return fmt.Sprintf("the history of %s on %s was cleared", rsc, cmp.Or(c.view.node(id).Name, id))
}

// describeTicketChanges returns the cause text for a change from one list of ticket_state elements to another.
func describeTicketChanges(before, after []*cib.Element) string {
	var changes []string
	was := map[string]*cib.Element{}
	for _, t := range before {
		was[cib.ID(t)] = t
	}
	for _, t := range after {
		id := cib.ID(t)
		if change := ticketChange(cmp.Or(was[id], cib.NewElement(t.Tag)), t); change != "" {
			changes = append(changes, "ticket "+id+" "+change)
		}
		delete(was, id)
	}
	for _, id := range slices.Sorted(maps.Keys(was)) {
		changes = append(changes, "ticket "+id+" was removed")
	}
	return cmp.Or(strings.Join(changes, "; "), "the status of the cluster changed")
}

// ticketChange returns a verb phrase for the difference between two states of a ticket, or "" if there is none.
func ticketChange(was, is *cib.Element) string {
	switch granted, standby := cib.TicketGranted(is), cib.TicketStandby(is); {
	case granted && !cib.TicketGranted(was):
		return "was granted"
	case !granted && cib.TicketGranted(was):
		return "was revoked"
	case standby && !cib.TicketStandby(was):
		return "was put in standby"
	case !standby && cib.TicketStandby(was):
		return "was taken out of standby"
	case !bytes.Equal(cib.Line(was), cib.Line(is)):
		return "was updated"
	}
	return ""
}
