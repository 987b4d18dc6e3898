package main

import (
	"time"

	"gpcs/test/internal/failover"
	"gpcs/test/safety/oracle"
)

// undoAfterBlackout is the last round. It makes a change on each node, cuts the power of all nodes, and reverts the
// changes.
func (r *run) undoAfterBlackout() error {
	for _, n := range r.nodes {
		if err := r.cluster.ChangeForUndo(n.name, "undo-"+n.name); err != nil {
			return err
		}
	}
	time.Sleep(failover.HistoryFlushTime)
	// cutPower always applies.
	blackout, _ := r.inject(fault{name: "power-all", victims: all, inject: cutPower, effect: oracle.Loss}, nil)
	time.Sleep(quietTime)
	if err := r.healAll([]injection{blackout}); err != nil {
		return err
	}
	if err := r.converge(); err != nil {
		return err
	}
	for _, n := range r.nodes {
		if err := r.cluster.CheckUndo(n.name, "undo-"+n.name); err != nil {
			return err
		}
	}
	return nil
}
