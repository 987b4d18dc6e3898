package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/test/safety/nemesis/history"
)

// quietTime is the time without faults after a brief fault and after a round. It keeps two silences from adding up, and
// lets a reaction begin before the round is over.
const quietTime = 1500 * time.Millisecond

// injectFaults runs rounds of faults until the run's duration has elapsed or ctx is done. The cluster must recover
// after each round.
func (r *run) injectFaults(ctx context.Context) error {
	for end := time.Now().Add(r.duration); time.Now().Before(end) && ctx.Err() == nil; {
		if err := r.runRound(r.planner.next()); err != nil {
			return err
		}
		time.Sleep(quietTime)
		if err := r.runRepairs(); err != nil {
			return err
		}
		if err := r.converge(); err != nil {
			return err
		}
		time.Sleep(r.randomDuration(2 * time.Second))
	}
	return nil
}

func (r *run) randomDuration(limit time.Duration) time.Duration {
	return time.Duration(r.random.Int64N(int64(limit)))
}

// runRound injects the faults of a plan, so that they overlap, and heals them in random order.
func (r *run) runRound(p plan) error {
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

func (r *run) healAll(active []injection) error {
	r.random.Shuffle(len(active), func(i, j int) { active[i], active[j] = active[j], active[i] })
	var errs []error
	for _, i := range active {
		if err := i.heal(); err != nil {
			errs = append(errs, fmt.Errorf("heal %s of %v: %w", i.event.Name, i.event.Nodes, err))
		}
		i.event.Ended = r.Now()
		r.Add(i.event)
	}
	return errors.Join(errs...)
}

// injection is a fault that is in effect.
type injection struct {
	event history.Event
	heal  healFunc
}

// inject starts a fault on random nodes. If targets is not empty, the first victim is chosen from it. inject reports
// false if the fault does not apply, for example to a node that is off.
func (r *run) inject(f fault, targets []string) (injection, bool) {
	if f.effect == history.Pauses {
		r.spawning.Lock()
		defer r.spawning.Unlock()
	}
	i := injection{event: history.Event{
		Kind: history.Fault, Name: f.name, Begun: r.Now(), Orderly: f.orderly, Effect: f.effect,
	}}
	victims := slices.Clone(r.nodes)
	if f.changesNodes {
		victims = victims[1:]
	}
	r.random.Shuffle(len(victims), func(i, j int) { victims[i], victims[j] = victims[j], victims[i] })
	if t := slices.IndexFunc(victims, func(n *node) bool { return slices.Contains(targets, n.name) }); t > 0 {
		victims[0], victims[t] = victims[t], victims[0]
	}
	victims = victims[:f.victims(len(victims))]
	for _, n := range victims {
		i.event.Nodes = append(i.event.Nodes, n.name)
	}
	var err error
	if i.heal, err = f.inject(r, victims); err != nil {
		r.Note("skipped %s of %v: %v", f.name, i.event.Nodes, err)
		return i, false
	}
	r.printf("%7.1f s %s %s", i.event.Begun.Seconds(), f.name, strings.Join(i.event.Nodes, " "))
	return i, true
}
