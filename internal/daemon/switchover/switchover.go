// Package switchover removes the temporary constraints of a switchover whose command was killed or lost its node.
// Package admin/switchover decides when that is safe.
package switchover

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"gpcs/internal/admin/switchover"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
)

// Cluster is the part of cluster.Cluster that Run uses.
type Cluster interface {
	CachedState() cluster.State
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
	Submit(context.Context, txn.Request) (cib.Version, error)
}

const (
	// checkInterval is the minimum time between two checks. It is longer than the command's interval, so that a
	// running command usually removes its own constraints.
	checkInterval = time.Second
	// idleInterval is the maximum time between two checks, because a rule can expire while the CIB stays the same.
	idleInterval = 10 * time.Second
)

// Run ends switchovers until ctx is done. Every member runs it, but only the DC of a partition with quorum acts.
// setWarnings replaces the warnings about switchovers that do not end. It must not block.
func Run(ctx context.Context, node string, log *slog.Logger, c Cluster, setWarnings func([]string)) error {
	docs, stop := c.WatchDocument()
	defer stop()
	for {
		var idle <-chan time.Time
		var warnings []string
		if len(switchover.Resources(c.Document())) > 0 {
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(checkInterval):
			}
			warnings = endSwitchovers(ctx, node, log, c)
			idle = time.After(idleInterval)
		}
		setWarnings(warnings)
		select {
		case <-ctx.Done():
			return nil
		case <-docs:
		case <-idle:
		}
	}
}

// endSwitchovers removes the constraints that are no longer needed. It returns a warning for each switchover
// that still needs its constraints after the agent's timeout.
func endSwitchovers(ctx context.Context, node string, log *slog.Logger, c Cluster) (warnings []string) {
	state := c.CachedState()
	if !state.Quorate() || !state.IsDC() {
		return nil
	}
	for _, id := range switchover.Resources(c.Document()) {
		doc := c.Document()
		edited := doc.Copy()
		phase, err := switchover.Advance(edited, id, time.Now())
		if phase == switchover.Holding {
			if hold, err := switchover.DescribeHold(edited, id, time.Now()); err == nil && hold.Overdue {
				warnings = append(warnings, hold.Text)
			}
		}
		if err == nil && len(switchover.ConstraintIDs(edited, id)) == len(switchover.ConstraintIDs(doc, id)) {
			continue
		}
		if err == nil {
			_, err = c.Submit(ctx, txn.Request{Client: "gpcs", Origin: node, View: state.View.Ballot.String(),
				Command: "end of the switchover of " + id, Undoes: []string{}, Automatic: true, Base: doc.Base(),
				Ops: []cib.Op{{Kind: cib.Patch, XML: string(cib.PrintPatch(cib.Diff(doc, edited)))}}})
		}
		switch {
		case err == nil:
			log.Info("removed constraints of a switchover", "rsc", id, "ended", phase.Ended(), "complete", phase == switchover.Complete)
		case ctx.Err() == nil && !errors.Is(err, cib.ErrConflict) && !errors.Is(err, txn.ErrViewChanged):
			log.Warn("failed to end a switchover; retrying", "rsc", id, "err", err)
		}
	}
	return warnings
}
