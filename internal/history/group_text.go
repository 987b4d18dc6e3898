package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
	"gpcs/internal/base/wrap"
	"gpcs/internal/cib/cause"
	"gpcs/internal/fence"
)

// maxColumns keeps the right-aligned event IDs near their text on a wide terminal.
const maxColumns = 132

// outcomeIndent is the indentation of the lines below an event.
const outcomeIndent = "            "

// Lines formats the group as the root cause and its ID, followed by the outcome. Times are shown in the time zone of
// now. columns is the width of the terminal, or 0 if lines must not be broken. Lines returns nil for a transition that
// had no effect.
func (s EventGroup) Lines(now time.Time, columns int) []string {
	outcome := s.Outcome(now)
	if s.Root.Kind == Transition && len(outcome) == 0 {
		return nil
	}
	list := aligned(formatTime(s.Root.At, now)+"  ", s.Title(), s.all.Name(s.Root.ID), columns)
	for _, line := range outcome {
		list = append(list, strings.Split(wrap.Text(outcomeIndent+printable.Line(line), columns), "\n")...)
	}
	return list
}

// aligned returns the lines of an event, with its ID at the end of the first line. On a terminal, the ID is at the right
// margin. Continuation lines start below the text.
func aligned(prefix, text, id string, columns int) []string {
	lines, indent := []string{printable.Line(text)}, strings.Repeat(" ", min(len(prefix), columns/3))
	if columns > 0 {
		columns = min(columns, maxColumns)
		lines = breakWords(lines[0], columns-len(prefix)-len(id)-2, columns-len(indent))
	}
	for i := range lines[1:] {
		lines[i+1] = indent + lines[i+1]
	}
	padding := columns - wrap.Width(prefix+lines[0]+id)
	lines[0] = prefix + lines[0] + strings.Repeat(" ", max(2, padding)) + id
	return lines
}

// breakWords breaks text between words, into a first line of one width and further lines of another. Unlike wrap.Text,
// it also breaks commands, because the history shows them as a record and not for pasting.
func breakWords(text string, first, rest int) []string {
	lines, width := []string{""}, first
	for i, word := range strings.Split(text, " ") {
		switch last := &lines[len(lines)-1]; {
		case i == 0 && wrap.Width(word) <= width:
			*last = word
		case wrap.Width(*last+" "+word) <= width:
			*last += " " + word
		default:
			lines, width = append(lines, word), rest
		}
	}
	return lines
}

// Title returns a one-line description of the root cause.
func (s *EventGroup) Title() string {
	switch r := s.Root; {
	case r.Kind == View && r.Members != nil:
		return s.viewText(r)
	case r.Edit != nil:
		return r.userPrefix() + r.commandText()
	case r.Kind == Action && r.Result != nil && r.Vanished:
		return rebootText(r.Node)
	case r.Kind == Action && r.Result != nil && r.Disconnected:
		return r.Result.Summary(r.Node)
	case r.Kind == Action && r.Result != nil && !r.OK && !r.foundActive():
		return r.Resource + " failed on " + r.Node + ": " + r.Operation + " " + r.failureText()
	case r.Kind == Transition && r.Decision != nil && r.TriggerKind == TriggerShutdown:
		return r.TriggerNode + " is shutting down"
	case r.Kind == Transition && r.Decision != nil && r.Trigger != "":
		return r.Trigger
	case r.Kind == Transition, r.Kind == Action && r.Result != nil && r.OK:
		return "cluster action with no recorded cause"
	case r.Text != "":
		return r.Text
	}
	return string(s.Root.Kind)
}

// viewText describes a membership change in the group. A node is shown as having left cleanly if the group has a leave
// record for it.
func (s *EventGroup) viewText(view *Record) string {
	m := *view.Members
	s.each(func(f *Record) {
		if f.Kind == Fencing && f.Act == fence.Leave && slices.Contains(m.Gone, f.Target) && !slices.Contains(m.Left, f.Target) {
			m.Left = append(slices.Clone(m.Left), f.Target)
		}
	})
	if rebooted := s.rebootedNodes(view); len(rebooted) > 0 && len(m.Gone) == 0 {
		return rebootText(rebooted...)
	}
	if s.all.isLosingSide(view) {
		return m.Summary() + ", as seen by " + report.JoinAnd(m.Members)
	}
	m.Quorate = m.Quorate || s.all != nil && slices.ContainsFunc(s.all.Records, func(r Record) bool { return r.bringsVoteFor(view) })
	return m.Summary()
}

// isLosingSide reports whether the members of a view were lost by another partition, which had quorum and either was the only one
// to have it, or fenced them.
func (h *History) isLosingSide(view *Record) bool {
	if h == nil || view.Previous == "" || len(view.Gone) == 0 {
		return false
	}
	var hasRival, wasFenced bool
	for i := range h.Records {
		switch r := &h.Records[i]; {
		case r.Kind == View && r.Previous == view.Previous && r.Quorate && containsAll(r.Gone, view.Members.Members):
			hasRival = true
		case r.Kind == Fencing && r.State == fence.Success && r.Because.Is(cause.NodeLost) && r.At >= view.At && r.At-view.At < commandGapMS:
			wasFenced = wasFenced || slices.Contains(view.Members.Members, r.Target)
		}
	}
	return hasRival && (!view.Quorate || wasFenced)
}

// wasFenced reports whether the group has a successful fencing of the node.
func (s *EventGroup) wasFenced(node string) bool {
	return s.Has(func(r *Record) bool {
		return r.Kind == Fencing && r.State == fence.Success && r.changesMembership(node)
	})
}

// awaitsFencing reports whether the group has a decision to fence the node, but no success.
func (s *EventGroup) awaitsFencing(node string) bool {
	return !s.wasFenced(node) && s.Has(func(r *Record) bool {
		return r.Kind == Transition && slices.ContainsFunc(r.Moves, func(m Move) bool {
			return m.Change == "fence" && m.Resource == node && m.Because.Is(cause.NodeLost)
		})
	})
}

// userPrefix returns a prefix that names the user who ran the command and the node, such as "root on node1: ".
func (e *Edit) userPrefix() string {
	switch {
	case e.User == "":
		return ""
	case e.Origin == "":
		return e.User + ": "
	}
	return e.User + " on " + e.Origin + ": "
}

func (e *Edit) commandText() string {
	if e.Command == "" && e.Client != "" {
		return "the configuration was changed with " + e.Client
	}
	return cmp.Or(e.Command, "the configuration was changed")
}

// failureText returns statusText as a verb phrase, such as `returned "not running"` or "timed out".
func (e *Result) failureText() string {
	switch text := e.statusText(); {
	case text[0] == '"':
		return "returned " + text
	case text == e.Why:
		return "failed: " + text
	default:
		return text
	}
}

// Outcome describes the consequences of the root cause, one sentence per line.
func (s *EventGroup) Outcome(now time.Time) []string {
	var list []string
	if r := s.Root; r.Edit != nil {
		if r.Reason != "" {
			list = append(list, `"`+r.Reason+`"`)
		}
		if r.Lost != "" {
			list = append(list, "discarded: overwritten by changes from other nodes; see pcs cluster lost-changes")
		}
	}
	failedFencings := map[string][]*Record{} // by target
	s.each(func(r *Record) {
		if r != s.Root && r.Kind == Fencing && r.State == fence.Failed {
			failedFencings[r.Target] = append(failedFencings[r.Target], r)
		}
	})
	s.each(func(r *Record) {
		switch {
		case r.Kind == Command && r.Failed:
			list = append(list, "the command failed")
		case r == s.Root:
		case r.Kind == Fencing && r.State == fence.Failed:
			if attempts := failedFencings[r.Target]; r == attempts[len(attempts)-1] {
				list = append(list, s.fencingText(r, len(attempts)))
			}
		case r.Kind == Fencing && r.Act != fence.Leave:
			list = append(list, s.fencingText(r, 1))
		case r.Kind == View && (!r.Quorate || len(r.Gone) != 1 || !s.wasFenced(r.Gone[0])):
			list = append(list, s.viewText(r))
		}
	})
	moved := s.outcomeLines(now)
	list = append(list, moved...)
	for _, o := range s.CommitWaits() {
		list = append(list, "commits of "+o.Resource+" waited for "+FormatDuration(o.Length(0)))
	}
	for _, o := range s.overlaps {
		list = append(list, o.Resource+" "+o.Text())
	}
	if s.Root.Kind == Change && s.Root.byUser() && len(moved) == 0 && s.Root.Lost == "" && (s.all == nil || !s.all.IsPartial) &&
		!s.Root.IsRecovered() && !s.Has(func(r *Record) bool { return r.Kind == Command }) {
		list = append(list, "nothing was restarted")
	}
	return list
}

var powerStates = map[string]string{fence.Reboot: "rebooted", fence.Off: "off", fence.On: "on"}

// fencingText describes a fencing action. It omits the target if the title of the group already names it.
// attempts is the number of failed attempts of which r is the last, or 1.
func (s *EventGroup) fencingText(r *Record, attempts int) string {
	text := "fenced"
	if s.Root.Kind != View || !slices.Equal(s.Root.lost(), []string{r.Target}) {
		text = r.Target + " was fenced"
	}
	if r.State != fence.Success {
		text = "fencing of " + r.Target
	}
	if r.Device != "" {
		text += " by " + strings.ReplaceAll(r.Device, ",", ", ")
	}
	if r.Delegate != "" {
		text += " from " + r.Delegate
	}
	after := " after " + FormatDuration(r.At-s.Root.At)
	if r.State != fence.Success {
		if attempts > 1 {
			after = fmt.Sprintf(" %d times in %s", attempts, FormatDuration(r.At-s.Root.At))
		}
		text += " failed" + after
		if r.Failure != "" {
			text += ": " + r.Failure
		}
		return text
	}
	if r.Because != nil && !s.titleStates(r.Because) {
		after += ", because " + r.Because.String()
	}
	if r.Proof == fence.WatchdogProof { // nothing has observed the node, which may have no power
		return text + ": assumed reset" + after
	}
	if r.Device == "" && r.Proof != "" {
		return text + ": " + r.Proof + after
	}
	return text + ": " + cmp.Or(powerStates[r.Act], r.Act) + after
}

// titleStates reports whether the root of the group is the given cause, so that repeating it would add nothing.
func (s *EventGroup) titleStates(c *cause.Cause) bool {
	switch c.Kind {
	case cause.NodeLost:
		return s.Root.Kind == View && slices.Contains(s.Root.lost(), c.Node)
	case cause.Requested:
		return s.Root.Kind == Command
	}
	return c.Kind == cause.OperationFailed && c.Event == s.Root.ID
}

// DetailLines formats every record of the group with its time and ID. See Lines for columns.
func (s EventGroup) DetailLines(now time.Time, columns int) []string {
	var list []string
	s.Tree(func(r *Record, text string, depth int) {
		at := formatTime(r.At, now) + fmt.Sprintf(".%03d", r.At%1000)
		list = append(list, aligned(at+strings.Repeat("  ", depth+1), text, s.all.Name(r.ID), columns)...)
		if r.Result != nil {
			for _, line := range r.Output {
				list = append(list, strings.Repeat(" ", len(at)+2*depth+4)+"| "+printable.Line(line))
			}
		}
	})
	return list
}

// Tree calls visit with the text of each record in the group, in depth-first order. Each record is one level deeper
// than its cause.
func (s *EventGroup) Tree(visit func(r *Record, text string, depth int)) {
	var walk func(s *EventGroup, depth int)
	walk = func(s *EventGroup, depth int) {
		text := s.Root.Text
		if depth == 0 {
			text = s.Title()
		}
		visit(s.Root, text, depth)
		for i := range s.Follows {
			walk(&s.Follows[i], depth+1)
		}
	}
	walk(s, 0)
}

// Summary formats the record with its time and ID. See EventGroup.Lines for now and columns.
func (r *Record) Summary(now time.Time, columns int) string {
	text := r.Text
	if r.Edit != nil {
		text = r.userPrefix() + r.commandText()
	}
	return strings.Join(aligned(formatTime(r.At, now)+"  ", text, Short(r.ID), columns), "\n")
}

// Line formats the gap as a single line.
func (g Gap) Line(now time.Time) string {
	text := fmt.Sprintf("%s to %s: ", formatTime(g.From, now), formatTime(g.To, now))
	switch g.Lost {
	case 0:
		text += "events were not recorded"
	case 1:
		text += "1 event was not recorded"
	default:
		text += fmt.Sprintf("%d events were not recorded", g.Lost)
	}
	if g.Why != "" {
		text += " (" + g.Why + ")"
	}
	return printable.Line(text)
}
