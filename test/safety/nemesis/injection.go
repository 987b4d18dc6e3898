package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/test/safety/nemesis/history"
	"gpcs/test/safety/oracle"
)

// injection is a fault that nemesis has applied.
type injection struct {
	fault
	nodes []string
	began time.Duration
	// recovered is when the cluster came to rest after the round, or 0.
	recovered time.Duration
	heal      healFunc
}

// inject starts a fault on random nodes. If targets is not empty, the first victim is chosen from it. inject reports
// false if the fault does not apply, for example to a node that is off.
func (r *run) inject(f fault, targets []string) (injection, bool) {
	if f.pauses {
		r.spawning.Lock()
		defer r.spawning.Unlock()
	}
	i := injection{fault: f, began: r.Now()}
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
		i.nodes = append(i.nodes, n.name)
	}
	heal, err := f.inject(r, victims)
	if err != nil {
		r.Note("skipped %s of %v: %v", f.name, i.nodes, err)
		return i, false
	}
	var ends []func()
	for _, suspects := range f.suspects(r.setup, i.nodes) {
		e := oracle.Event{At: i.began, Name: f.name, Effect: f.effect, Scope: oracle.Scope{Nodes: suspects}}
		if f.pauses {
			e.Tolerated = r.setup.toleratedPause()
		}
		ends = append(ends, r.recordFault(e))
	}
	i.heal = func() error {
		err := heal()
		for _, end := range ends {
			end()
		}
		return err
	}
	r.injections = append(r.injections, i)
	r.recordLossOfQuorum()
	r.printf("%7.1f s %s %s", i.began.Seconds(), f.name, strings.Join(i.nodes, " "))
	return i, true
}

// recordFault records a Fault event, and returns a function that records its end.
func (r *run) recordFault(e oracle.Event) (end func()) {
	e.Kind, e.ID = oracle.Fault, fmt.Sprint(r.faultCount.Add(1))
	r.Add(e)
	return func() { r.Add(oracle.Event{At: r.Now(), Kind: oracle.FaultEnd, ID: e.ID, Name: e.Name}) }
}

// recordCause records that the cluster may act within a scope until the round ends.
func (r *run) recordCause(name string, scope oracle.Scope) {
	r.Add(oracle.Event{At: r.Now(), Kind: oracle.Cause, Name: name, Scope: scope})
}

// recordLossOfQuorum records a cause if the round's commands have stopped so many nodes that the others lack quorum. The oracle
// counts no votes.
func (r *run) recordLossOfQuorum() {
	running, hasDevice := r.setup.members(), r.setup.quorumDevice
	for _, i := range r.injections[r.roundStart:] {
		if i.stopsServices {
			running = slices.DeleteFunc(running, func(name string) bool { return name == i.nodes[0] })
		}
		hasDevice = hasDevice && !i.cutsDevice
	}
	if r.setup.hasQuorum(running, hasDevice) {
		return
	}
	scope := oracle.Scope{Nodes: running}
	if r.setup.hasWatchdog() {
		scope.Fenced = running
	}
	r.recordCause("loss of quorum", scope)
}

func (r *run) healAll(active []injection) error {
	r.random.Shuffle(len(active), func(i, j int) { active[i], active[j] = active[j], active[i] })
	var errs []error
	for _, i := range active {
		if err := i.heal(); err != nil {
			errs = append(errs, fmt.Errorf("heal %s of %v: %w", i.name, i.nodes, err))
		}
		r.Add(oracle.Event{At: r.Now(), Began: i.began, Kind: history.Injection, Name: i.name, Scope: oracle.Scope{Nodes: i.nodes}})
	}
	return errors.Join(errs...)
}
