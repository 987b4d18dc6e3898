package actions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file gathers the facts on whether a running server is of use as a primary.

// observation is a condition, and the time at which it was first seen.
type observation struct {
	Condition string
	Since     time.Time
}

// observe returns for how long the condition has been the same. The condition "" never lasts.
func (o *observation) observe(condition string) time.Duration {
	if condition == "" {
		*o = observation{}
		return 0
	}
	if condition != o.Condition || o.Since.After(time.Now()) {
		*o = observation{condition, time.Now()}
	}
	return time.Since(o.Since)
}

// refusal classifies the result of a query, and returns for how long the server has refused sessions without progress.
func (i *instance) refusal(ctx context.Context, queryErr error) (refusal postgresql.Refusal, lasted time.Duration) {
	var condition string
	if queryErr != nil {
		refusal, condition = i.server.Sessions.Refusal(ctx)
		condition = fmt.Sprint(refusal, " ", condition)
	}
	if i.updateSession(func(s *session) { lasted = s.Refusal.observe(condition) }) != nil {
		return refusal, 0
	}
	return refusal, lasted
}

// noteOutages adds to a status for how long the primary has failed its clients, given a reading of it.
func (i *instance) noteOutages(state server.PrimaryState, status *postgresql.Status) {
	var stall postgresql.Stall
	now := time.Now()
	if state.StandbyNames != "" {
		stall = i.session.Stall.Next(state.Flushed, state.Senders, now)
	}
	walStall := i.session.WALStall.Next(state.Flushed, state.Inserted, state.IsWritingWAL, now)
	if i.updateSession(func(s *session) { s.Stall, s.WALStall = stall, walStall }) != nil {
		stall, walStall = postgresql.Stall{}, postgresql.WALStall{}
	}
	status.StalledSinceMS = stall.ReportedSinceMS(now)
	status.WALStalledSinceMS = walStall.ReportedSinceMS(now)
	status.FullSinceMS = i.fullSince(state)
	if state.Admission != nil {
		i.noteRefusedLogins(*state.Admission, status)
	}
}

var errWALStalled = errors.New("PostgreSQL has been unable to write its WAL")

// checkWAL returns an error if the primary is to be recovered because it cannot write its WAL.
func (i *instance) checkWAL(v *view, state server.PrimaryState) error {
	now := time.Now()
	stall := i.session.WALStall.Next(state.Flushed, state.Inserted, state.IsWritingWAL, now)
	if i.Action != "monitor" || !v.HasWALFailed(stall, i.configuredTimeout(), now) {
		return nil
	}
	return fmt.Errorf("%w for %v", errWALStalled, now.Sub(stall.Since).Round(time.Second))
}

// fullSince returns the value of Status.FullSinceMS after a reading of the primary. It ignores a short peak.
func (i *instance) fullSince(state server.PrimaryState) (sinceMS int64) {
	const minDuration = 3 * time.Second
	var condition string
	if state.IsFull {
		condition = "full"
	}
	var lasted time.Duration
	if i.updateSession(func(s *session) { lasted = s.Full.observe(condition) }) != nil || lasted < minDuration {
		return 0
	}
	return i.session.Full.Since.UnixMilli()
}

// inspectRunning inspects a server that has answered a query. It first restores the lines for replication.
func (i *instance) inspectRunning(ctx context.Context, v *view, live server.Live) postgresql.Inspection {
	in := i.server.Access.Inspect(ctx, live)
	in.VirtualIPs = postgresql.VirtualIPs(v.model, i.primitive())
	// A name that does not resolve says nothing about a standby, whose earlier lines remain.
	if err := i.allowPeers(ctx, live); err != nil && (i.session.IsPrimary || i.session.PeerHosts != "") {
		in.PeerError = err.Error()
	}
	return in
}

// assessStandby adds to a status whether the standby could take over.
func (i *instance) assessStandby(ctx context.Context, v *view, state server.StandbyState, status *postgresql.Status) {
	in := i.inspectRunning(ctx, v, state.Live)
	in.LacksSlots = i.lastSlotRound(v).IsFull && len(i.server.Slots.ConsumerNames()) > 0
	var position string
	if state.Streaming && state.Known > state.Replayed && !state.IsHeld() {
		position = state.Replayed.String()
	}
	err := i.updateSession(func(s *session) { in.IsStalled = s.Replay.observe(position) > postgresql.ReplayStallTime })
	if err != nil {
		i.logf("%v", err)
	}
	status.Certificate = i.describeCertificate(in)
	i.surveyStandby(ctx, state, status)
	i.inheritLockout(v)
	// A seal stops a server whose replay is held up, and one with an error in its files would not start again.
	wouldStayStopped := in.FileError != "" && state.IsHeld()
	status.HasConfigError = state.ConfigError != "" || wouldStayStopped
	if obstacle, kind := v.Obstacle(i.node(), in); obstacle != "" {
		status.IsUnready = true
		status.IsAdvice = true
		status.Note, status.NoteKind = obstacle, kind
	} else if advice := i.archiveAdvice(); advice != "" && state.Streaming && status.Note == "" {
		// From its time as the primary.
		status.IsAdvice = true
		status.Note = advice
	}
	if c, err := i.corosync(); err == nil && c.Device() != nil {
		output, _ := i.tool(ctx, "corosync-quorumtool", "-s") // after an error, the output shows no missing vote
		status.LacksVote = postgresql.LacksDeviceVote(output)
	}
}

// reassess repeats the check before a demotion. A lower score makes the scheduler drop a switchover to this node.
func (i *instance) reassess(ctx context.Context, v *view) error {
	short, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	status := v.me.Status
	if state, err := i.server.SQL.ReadStandby(short); err == nil && status.State == postgresql.Streaming {
		i.assessStandby(ctx, v, state, &status)
		if !status.IsSound() {
			return i.report(ctx, v, status, postgresql.IneligibleScore)
		}
	}
	return nil
}

// unreachableStandbys returns the value of Status.Unreachable for the primary.
func (i *instance) unreachableStandbys(ctx context.Context, v *view, senders []postgresql.Sender) string {
	const interval = 10 * time.Second
	if !isDue(i.session.ProbedAt, interval) {
		return v.me.Status.Unreachable
	}
	var nodes []string
	for _, n := range v.Nodes {
		peer, err := i.peer(v.Record, n.Name)
		isFollowing := isConnected(n.Name, senders) && n.Status.State == postgresql.Streaming
		if err == nil && isFollowing && !i.server.Peers.CanReach(ctx, peer) {
			nodes = append(nodes, n.Name)
		}
	}
	if nodes == nil { // otherwise the next monitor tries again
		_ = i.updateSession(func(s *session) { s.ProbedAt = time.Now() }) // so it does after an error
	}
	return strings.Join(nodes, " ")
}

// disconnectedStandbys returns the value of Status.Disconnected. A WAL receiver that is frozen never notices the end of its connection.
func (i *instance) disconnectedStandbys(v *view, senders []postgresql.Sender) string {
	const minDuration = 10 * time.Second // several monitors of the standby
	var nodes []string
	for _, n := range v.Nodes {
		if n.Status.State == postgresql.Streaming && !isConnected(n.Name, senders) {
			nodes = append(nodes, n.Name)
		}
	}
	names := strings.Join(nodes, " ")
	var lasted time.Duration
	if i.updateSession(func(s *session) { lasted = s.Disconnected.observe(names) }) != nil || lasted < minDuration {
		return ""
	}
	return names
}

func isConnected(node string, senders []postgresql.Sender) bool {
	return slices.ContainsFunc(senders, func(s postgresql.Sender) bool { return s.Name == postgresql.StandbyName(node) })
}

// isDue reports whether an interval has passed, or the clock has been set back.
func isDue(last time.Time, interval time.Duration) bool {
	return time.Since(last) >= interval || time.Since(last) < 0
}

// checkSessions returns an error if a running standby, which has no primary, opens no session because it is damaged.
func (i *instance) checkSessions(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if refusal, _ := i.server.Sessions.Refusal(ctx); refusal != postgresql.Damaged {
		return nil
	}
	if _, err := i.server.SQL.ReadStandby(ctx); err != nil && !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("PostgreSQL opens no session: %w", err)
	}
	return nil
}

// noteFailedPromotion makes this node the last choice until the record changes. The cluster restarts the instance after
// the failure, and could otherwise choose it again and again.
func (i *instance) noteFailedPromotion(r postgresql.Record) error {
	dir, name := i.lastingFile("failure")
	return dir.store(name, r.Decision())
}

func (i *instance) hasFailedPromotion(r postgresql.Record) bool {
	var decision string
	dir, name := i.lastingFile("failure")
	dir.load(name, &decision)
	return r.HasPrimary() && decision == r.Decision()
}
