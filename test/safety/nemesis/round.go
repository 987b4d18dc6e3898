package main

import (
	"context"
	"errors"
	"os"
	"time"
)

// quietTime is the time without faults after a brief fault and after a round. It keeps two silences from adding up, and
// lets a reaction begin before the round is over.
const quietTime = 1500 * time.Millisecond

// injectFaults runs rounds of faults until the run's duration has elapsed or ctx is done. The cluster must recover
// after each round.
func (r *run) injectFaults(ctx context.Context) error {
	if r.script != nil {
		return r.script(r)
	}
	for end := time.Now().Add(r.duration); time.Now().Before(end) && ctx.Err() == nil; {
		if err := r.runRound(r.planner.next()); err != nil {
			return err
		}
		if err := r.endRound(); err != nil {
			return err
		}
		time.Sleep(r.randomDuration(2 * time.Second))
	}
	return nil
}

// endRound reverts the round's commands, and waits until the cluster has recovered.
func (r *run) endRound() error {
	time.Sleep(quietTime)
	if err := r.runRepairs(); err != nil {
		return err
	}
	return r.converge()
}

func (r *run) randomDuration(limit time.Duration) time.Duration {
	return time.Duration(r.random.Int64N(int64(limit)))
}

// runRound injects the faults of a plan, so that they overlap, and heals them in random order.
func (r *run) runRound(p plan) error {
	r.isTolerable.Store(p.isTolerable)
	if p.slowStop {
		if err := os.WriteFile(r.sharedPath(slowStopFile), nil, 0o644); err != nil {
			return err
		}
		defer os.Remove(r.sharedPath(slowStopFile))
	}
	_, targets, err := r.activeNodes()
	if err != nil {
		return err
	}
	if !p.aimsAtWriter {
		targets = nil
	}
	var active []injection
	for _, step := range p.steps {
		switch i, ok := r.inject(step.fault, targets); {
		case ok && step.severity == brief:
			time.Sleep(step.duration)
			if err := r.healAll([]injection{i}); err != nil {
				return errors.Join(err, r.healAll(active))
			}
			time.Sleep(quietTime)
		case ok:
			active = append(active, i)
			time.Sleep(r.randomDuration(700 * time.Millisecond))
		}
	}
	if len(active) == 0 {
		return nil
	}
	time.Sleep(p.duration)
	if p.awaitsService {
		r.awaitService(active[0], p.awaitsTakeover)
	}
	return r.healAll(active)
}
