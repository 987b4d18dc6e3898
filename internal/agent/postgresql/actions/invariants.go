package actions

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/invariant"
	"gpcs/internal/cib/dbrecord"
)

// This file has the assertions that guard the steps with which a commit could be lost. Only a bug in the agent can
// violate one. They read neither the cluster nor a file, so they add no way in which a step can fail.

// errInvariant marks a step that an assertion has refused. It says nothing about the health of the server.
var errInvariant = errors.New("a bug in gpcs has made the agent refuse a step")

// logViolations makes a violated assertion write to the action's standard error. Otherwise it would panic, which would
// fail the monitor of a healthy primary. The tests' model does not call it.
func (c Call) logViolations() { invariant.LogTo(slog.New(slog.NewTextHandler(c.Stderr, nil))) }

// assert returns an error unless an invariant holds. The caller must then refuse its step.
func assert(holds bool, what string) error {
	if invariant.Check(holds, what) {
		return nil
	}
	return fmt.Errorf("%w. This invariant is violated: %s", errInvariant, what)
}

// assertMayReplaceRecord guards each change of the record in the CIB. A seal and a forced promotion rely on a new
// decision having a higher generation. Only a higher confirmed position and the restoration of a node's copy need none.
func assertMayReplaceRecord(v *view, next postgresql.Record) error {
	inCIB, err := postgresql.ParseRecord(v.stored)
	isDamaged := err != nil
	isLater := next.Generation > inCIB.Generation || next.Supersedes(inCIB)
	return assert(isLater || isDamaged, "the record is replaced only by a later one")
}

// assertNeedsPeer guards a write that has a nonce or removes one, and follows no swap. The DC must not acknowledge it on
// one disk.
func assertNeedsPeer(v *view, next postgresql.Record) error {
	next.Generation = v.Record.Generation + 1
	return assert(dbrecord.NeedsMajority(v.stored, next.String()) && v.IsRecordShared(v.me.Name),
		"a write without a swap needs the disk of a peer that has compared its record")
}

// assertElected guards the record with which this node becomes the primary.
func (i *instance) assertElected(v *view, verdict postgresql.Verdict) error {
	isForced := verdict.Outcome == postgresql.Forced
	err := assert(verdict.Outcome == postgresql.Allowed || isForced, "a promotion needs an allowed or forced verdict")
	if err != nil || !v.Record.HasPrimary() { // without a primary, there is none to seal against, and no position
		return err
	}
	// A pending record has had no commit, and its promotion is repeated from the parent timeline.
	hasLowestPosition := v.me.Status.Data.End >= v.Record.Lowest() || v.Record.IsPending
	return errors.Join(
		assert(i.isSealed(v), "a candidate is sealed under the record that it replaces"),
		assert(hasLowestPosition || isForced, "only a forced promotion goes below the lowest position"),
	)
}

// assertMayLeaveRecovery guards the promotion of the server, and its start as a primary. An election that finds a final
// position in the record would not wait for this node.
func (i *instance) assertMayLeaveRecovery(v *view) error {
	return assert(i.isRecordedPrimary(v) && v.Record.Final == 0,
		"a server leaves recovery only under a record that names it as the running primary")
}

// assertMayWaitFor guards each change of the nodes whose confirmation is enough for a commit. An empty recorded set
// promises nothing, so it permits any nodes.
func (i *instance) assertMayWaitFor(v *view, nodes []string) error {
	r := v.Record
	hasOutsider := slices.ContainsFunc(nodes, func(node string) bool { return !slices.Contains(r.Standbys, node) })
	waitsForMember := len(nodes) > 0 && !hasOutsider
	return errors.Join(
		assert(i.isRecordedPrimary(v) && !r.IsPending, "commits are let through only under the primary's own record"),
		assert(len(r.Standbys) == 0 || waitsForMember, "each commit waits for a member of the recorded set"),
	)
}

// assertMayFollow guards the connection under which this node confirms commits.
func (i *instance) assertMayFollow(v *view) error {
	return assert(!i.isSealed(v) && !v.me.Status.Sealed, "a sealed standby follows no primary")
}
