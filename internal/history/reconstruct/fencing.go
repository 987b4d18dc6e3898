package reconstruct

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
	"gpcs/internal/history"
)

// fencing is the record of an attempt to fence a node.
type fencing struct {
	*history.Record
	requestedAt int64 // Unix ms; At if it is unknown
}

// removes reports whether the fencing has taken a node down.
func (f *fencing) removes(node string) bool {
	return f.Target == node && f.State == fence.Success && f.Act != fence.On
}

// maxFencingMS is the longest time that an attempt is assumed to take.
const maxFencingMS = 20 * 60_000

// addFencings adds the attempts in the logs, and the successes that only a CIB shows. It then corrects the departures that a
// fencing has caused.
func (b *builder) addFencings() {
	for _, r := range b.reports(logFenceResult, func(e LogEntry) string { return fmt.Sprint(e.groups[0], e.groups[1], e.groups[3], isFenceSuccess(e)) }) {
		if !strings.Contains(r.groups[5], "(merged)") {
			b.addLoggedFencing(r.LogEntry)
		}
	}
	for _, s := range b.steps {
		for _, node := range slices.Sorted(maps.Keys(s.nodes)) {
			if s.previous != nil && s.nodes[node].isFenced && !s.previous.nodes[node].isFenced {
				b.addImpliedFencing(s, node)
			}
		}
	}
	slices.SortStableFunc(b.fencings, func(x, y *fencing) int { return cmp.Compare(x.At, y.At) })
	for _, f := range b.fencings {
		b.register(f.Record)
	}
	for _, d := range b.departures {
		if slices.ContainsFunc(b.fencings, func(f *fencing) bool {
			return f.removes(d.node) && !isLoss(f.Because) && f.requestedAt < d.at && d.at-f.At <= detectionMS && b.logged(logStarting, d.node, f.At, d.at) == nil
		}) {
			d.manner = beingFenced
		}
	}
}

func isFenceSuccess(e LogEntry) bool { return strings.HasPrefix(e.groups[5], "OK") }

func (b *builder) addLoggedFencing(e LogEntry) {
	origin := e.namedNode()
	f := fence.Record{Action: e.groups[0], Target: e.groups[1], Delegate: e.groups[2], Client: e.groups[3], State: fence.Success, CompletedMS: e.at}
	if strings.HasPrefix(f.Delegate, "<") { // <no-one>
		f.Delegate = ""
	}
	if pid, isOld := strings.CutPrefix(f.Client, oldNames[fenced]); isOld {
		f.Client = fenced + pid
	}
	// A node forwards the request for its own fencing to a peer's fencer, so it was still running then.
	requestedAt, isForwarded := e.at, strings.HasPrefix(f.Client, fenced)
	if isForwarded {
		requestedAt, origin = e.at-detectionMS, f.Target
	}
	for _, request := range b.logged(logFenceRequest, origin, e.at-maxFencingMS, e.at) {
		if request.groups[1] == f.Target && (isForwarded || request.groups[0] == f.Client) {
			f.Client, requestedAt = request.groups[0], request.at
		}
	}
	if !isFenceSuccess(e) {
		f.State, f.Reason = fence.Failed, strings.NewReplacer(" (Done)", "", " (complete)", "").Replace(e.groups[5])
	}
	for _, device := range b.logged(logFenceDevice, "", min(requestedAt, e.at-sameEventMS), e.at+1000) {
		if f.State == fence.Success && device.groups[0] == f.Target && !slices.Contains(strings.Split(f.Device, ","), device.groups[1]) {
			f.Device = strings.TrimPrefix(f.Device+","+device.groups[1], ",")
		}
	}
	if program, _, _ := strings.Cut(f.Client, "."); history.IsUserClient(f.Client) {
		f.Cause = &cause.Cause{Kind: cause.Requested, Client: program, Node: origin}
	} else if f.Action != fence.On {
		f.Cause = b.fenceCause(f.Target, origin, requestedAt)
	}
	b.addFencing(f, requestedAt)
}

func (b *builder) addFencing(f fence.Record, requestedAt int64) {
	f.ID = fmt.Sprint("f", len(b.fencings)+1)
	if f.Cause.Is(cause.ConnectionLost) && b.byID[f.Cause.Event] == nil {
		f.Cause = &cause.Cause{Kind: cause.ConnectionLost, Node: f.Target, Event: b.connectionFailure(f.Target, f.CompletedMS)}
	}
	r := b.recorder.Fencing(f, history.Attribution{})
	b.fencings = append(b.fencings, &fencing{&r, requestedAt})
}

// fenceCause returns why the DC origin has requested a fencing at a Unix time in ms, or nil.
func (b *builder) fenceCause(target, origin string, at int64) *cause.Cause {
	if s := b.inputBefore(at+1000, origin); s != nil && at-s.at <= maxFencingMS {
		if d := cmp.Or(s.fenceDecision(target), s.previous.lastInput().fenceDecision(target)); d != nil {
			return d.Cause
		}
	}
	// Without the input, only a logged reason and the two causes that always lead to a fencing are certain.
	for _, r := range slices.Backward(b.results) {
		if r.Node == target && r.Operation == ophistory.Stop && !r.OK && r.At <= at+1000 && at-r.At <= detectionMS {
			return r.asCause()
		}
	}
	if logged := b.loggedFenceCause(target, at); logged != nil {
		return logged
	}
	if d := b.lastDeparture(target, at+1000); d != nil && d.manner == lost && !b.hasReturned(d, at) {
		return &cause.Cause{Kind: cause.NodeLost, Node: target}
	}
	return nil
}

// hasReturned reports whether a log shows that a node has joined between its departure and a Unix time in ms.
func (b *builder) hasReturned(d *departure, until int64) bool {
	return slices.ContainsFunc(b.logged(logNodeJoined, "", d.at, until), func(e LogEntry) bool { return e.groups[0] == d.node })
}

// addImpliedFencing adds the fencing that has erased a node's state between a step and the previous one, unless it is known already.
// A user's confirmation leaves the same state, so the record names no device.
func (b *builder) addImpliedFencing(s *step, node string) {
	input := s.previous.lastInput()
	planned := input.fenceDecision(node)
	isKnown := slices.ContainsFunc(b.fencings, func(f *fencing) bool {
		return f.Target == node && f.State == fence.Success && f.At >= s.previous.at-detectionMS && f.At <= s.at+sameEventMS
	})
	was := s.previous.nodes[node]
	if isKnown || planned == nil && (!was.isMember || !was.isOnline || was.isShuttingDown || !s.hasHistory) {
		return
	}
	f := fence.Record{Action: fence.Reboot, Target: node, State: fence.Success, Proof: "the CIB shows it", CompletedMS: s.at - 1}
	if planned != nil {
		f.Action, f.Cause = planned.FenceAction, planned.Cause
		for _, r := range s.results { // a start that recovers one of the node's resources has waited for the fencing
			if d := input.decisionOn(r); r.Operation == ophistory.Start && d != nil && d.From == node && !r.Fences {
				f.CompletedMS = max(input.at+1, min(f.CompletedMS, r.At-r.ExecMS-1))
			}
		}
	}
	b.addFencing(f, min(f.CompletedMS, s.previous.at+1))
}
