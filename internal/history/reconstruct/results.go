package reconstruct

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/history"
)

// result is the record of an agent's action.
type result struct {
	*history.Record
	seenIn   *step // the first step that has it; nil if only a log does
	isLogged bool  // At is from a log. A CIB has only whole seconds
	input    *step // the input of its transition, or nil if that is unknown
	// reportedBy is the DC whose log is the only source of a failure on another node.
	reportedBy string
}

func (r *result) key() string {
	if r.Operation == ophistory.Monitor && r.Interval == 0 {
		return resultKey("probe", r.Resource, r.Node)
	}
	return resultKey(r.Operation, r.Resource, r.Node)
}

func resultKey(operation, resource, node string) string {
	return operation + " " + resource + " " + node
}

// changesState reports whether the action starts, stops, promotes, demotes or migrates its resource.
func (r *result) changesState() bool { return r.Operation != ophistory.Monitor }

// applyLoggedInputs gives the inputs the numbers of their transitions, and their times to the millisecond.
func (b *builder) applyLoggedInputs() {
	for i, s := range b.steps {
		at := s.at
		for _, e := range b.logged(logInput, s.dc, s.at-sameEventMS, s.at+history.ReactionMS) {
			if number, err := strconv.Atoi(e.groups[0]); err == nil && e.groups[1] == s.inputName() {
				if s.numbers = append(s.numbers, number); len(s.numbers) == 1 && e.at-s.at <= sameEventMS {
					at = max(at, e.at)
				}
			}
		}
		for _, r := range s.results { // the input cannot be older than what it shows
			at = max(at, min(r.At+1, s.at+999))
		}
		if s.at = at; i > 0 {
			s.at = max(s.at, b.steps[i-1].at+1)
		}
		if s.change != nil {
			s.change.At = s.at
			b.register(s.change)
		}
	}
}

// addLoggedResults adds the results that only a log shows, because the CIB keeps only the last one. The others get the
// log's time.
func (b *builder) addLoggedResults() {
	byKey := map[string][]*result{}
	for _, r := range b.results {
		byKey[r.key()] = append(byKey[r.key()], r)
	}
	for i, e := range b.logByKind[logResult] {
		logged := parseResult(e)
		if logged == nil || isDisconnected(logged, e.groups[2]) {
			continue
		}
		if e.host != e.groups[2] {
			logged.Via = e.host
		}
		if r := counterpart(byKey[resultKey(e.groups[0], e.groups[1], e.groups[2])], logged, e.at); r != nil {
			if r.isLogged = true; e.isPrecise || e.at > r.At {
				r.At = e.at
			}
			continue
		}
		isRoutine := logged.OK || e.groups[0] == "probe" && logged.RC == ophistory.RCNotRunning || b.expectsStopped(logged)
		if logged.Operation == ophistory.Monitor && isRoutine {
			continue
		}
		if b.newest != nil {
			b.describeResource(logged)
		}
		r := &history.Record{ID: fmt.Sprint("log", i), At: e.at, Kind: history.Action, Node: e.groups[2], Result: logged, Text: logged.Summary(e.groups[2])}
		b.results = append(b.results, &result{Record: r, isLogged: true})
	}
	b.addReportedFailures()
	for _, r := range b.results {
		if b.register(r.Record); r.IsFault() {
			r.Output = b.agentOutput(r)
		}
	}
}

// isDisconnected reports whether an action has failed only because the connection to its remote node has. That says nothing about
// its resource.
func isDisconnected(r *history.Result, node string) bool {
	return cib.ExecStatus(r.Status) == cib.ExecNotConnected && r.Resource != node
}

// connectionFailure returns the ID of the last failure of a remote node's connection up to a Unix time in ms, or "".
func (b *builder) connectionFailure(node string, until int64) (id string) {
	latest := int64(0)
	for _, r := range b.results {
		if r.Resource == node && r.IsFault() && r.At <= until && r.At > latest {
			id, latest = r.ID, r.At
		}
	}
	return id
}

// maxMonitorMS is the longest time that an action is assumed to take until it fails.
const maxMonitorMS = 15 * 60_000

// counterpart returns the result from a CIB that is nearest to a logged one, or nil. The CIB may state when a failed monitor began,
// and not when it ended.
func counterpart(candidates []*result, logged *history.Result, at int64) (nearest *result) {
	for _, r := range candidates {
		isSame := r.Status == logged.Status && (r.RC == logged.RC || cib.ExecStatus(r.Status) != cib.ExecDone) || !r.OK && !logged.OK
		isNear := abs(at-r.At) <= sameEventMS || !r.OK && !logged.OK && r.ExecMS == 0 && at > r.At && at-r.At <= maxMonitorMS
		if !r.isLogged && isSame && isNear && (nearest == nil || abs(at-r.At) < abs(at-nearest.At)) {
			nearest = r
		}
	}
	return nearest
}

// loggedStatus matches a result as Pacemaker logs it: "ok", "Timed Out after 20s (reason)", or "7 (not running)" before 2.1.
var loggedStatus = lazyregexp.Of(`^(?:(\d+) \(.*\)|((?i:promoted \((?:failed|degraded)\))|[^(]+?)(?: after \S+)?(?: \((.*)\))?)$`)

// parseResult returns the result in a log entry, or nil if the history has no use for it.
func parseResult(e LogEntry) *history.Result {
	m := loggedStatus().FindStringSubmatch(e.groups[3])
	if m == nil || e.groups[0] == ophistory.Notify || strings.EqualFold(m[2], "cancelled") || strings.EqualFold(m[2], "pending") {
		return nil
	}
	r := &history.Result{Resource: e.groups[1], Operation: e.groups[0], RC: -1, Why: m[3]}
	if r.Operation == "probe" {
		r.Operation = ophistory.Monitor
	} else if r.Operation == ophistory.Monitor {
		r.Interval = 1 // recurring; describeResource may know better
	}
	if m[1] != "" {
		r.RC, _ = strconv.Atoi(m[1])
	}
	for _, rc := range []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, ophistory.RCDegraded, ophistory.RCDegradedProm} {
		if m[2] == ophistory.ExitText(rc) || m[2] == ophistory.ExitText3(rc) {
			r.RC = rc
		}
	}
	switch {
	case m[2] == "master":
		r.RC = ophistory.RCPromoted
	case strings.EqualFold(m[2], "timed out"):
		r.RC, r.Status = ophistory.RCError, int(cib.ExecTimeout)
	case strings.EqualFold(m[2], cib.ExecNotConnected.String()):
		r.RC, r.Status = ophistory.RCError, int(cib.ExecNotConnected)
	case r.RC < 0:
		r.RC, r.Status, r.Why = ophistory.RCError, int(cib.ExecError), cmp.Or(r.Why, m[2])
	}
	r.OK = r.RC == ophistory.RCOK || r.RC == ophistory.RCPromoted && r.Operation == ophistory.Monitor
	return r
}

// expectsStopped reports whether a monitor's result may be the expected one of a monitor for the role Stopped.
func (b *builder) expectsStopped(r *history.Result) bool {
	if b.newest == nil || r.RC != ophistory.RCNotRunning {
		return false
	}
	resource := b.newest.Find(r.Resource)
	return resource != nil && slices.ContainsFunc(b.newest.Ops(resource), func(op model.ConfiguredOp) bool { return op.Role() == model.RoleStopped })
}

// describeResource adds what the log omits to a result: whether the resource is a fence device, and its longest monitor interval.
func (b *builder) describeResource(r *history.Result) {
	resource := b.newest.Find(r.Resource)
	if resource == nil {
		return
	}
	r.Fences = resource.IsFenceDevice
	for _, op := range b.newest.Ops(resource) {
		if r.Interval > 0 && op.Name == ophistory.Monitor {
			r.Interval = max(r.Interval, op.IntervalMS)
		}
	}
}

// agentOutput returns the last errors that an agent has logged during a failed action.
func (b *builder) agentOutput(r *result) (lines []string) {
	const maxLines = 6
	for _, e := range b.logged(logAgentOutput, r.Node, r.At-r.ExecMS-1500, r.At+1500) {
		if line := b.quote(e); e.groups[0] == r.Resource && !strings.Contains(line, "ocf-exit-reason:") && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines[max(0, len(lines)-maxLines):]
}

// quote returns the text of a log entry with its secrets masked.
func (b *builder) quote(e LogEntry) string {
	return truncate(string(b.secrets.Hide([]byte(e.text))), 300)
}

// actionOrder lists the actions of one resource in the order in which a transition runs them.
var actionOrder = []string{ophistory.Demote, ophistory.MigrateTo, ophistory.MigrateFrom, ophistory.Stop, ophistory.Start, ophistory.Promote, ophistory.Monitor}

// orderWithinSeconds corrects the times of results that a CIB has rounded down. No action precedes its transition, and the actions of
// one resource follow each other.
func (b *builder) orderWithinSeconds(list []*result) {
	slices.SortStableFunc(list, func(x, y *result) int {
		return cmp.Or(cmp.Compare((x.At-x.ExecMS)/1000, (y.At-y.ExecMS)/1000), slices.Index(actionOrder, x.Operation)-slices.Index(actionOrder, y.Operation))
	})
	last := map[string]int64{}
	for _, r := range list {
		earliest := r.input.at + r.ExecMS + 1
		if r.changesState() {
			earliest = max(earliest, last[r.Resource]+1)
		}
		if !r.isLogged && earliest-r.At < 2000 {
			r.At = max(r.At, earliest)
		}
		last[r.Resource] = max(last[r.Resource], r.At)
	}
}
