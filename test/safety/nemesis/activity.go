package main

import (
	"sync/atomic"
	"time"

	"gpcs/test/safety/nemesis/history"
	"gpcs/test/safety/oracle"
)

// activity turns the samples of one resource on one node into events. It records only the time in which the resource was
// certainly active: from the end of the first sample that found it to the start of the last one.
type activity struct {
	recorder       *history.Recorder
	node, resource string
	isActive       atomic.Bool
	lastSeen       time.Duration // only the sampling goroutine uses this
}

// markSeen records that a sample which began at the given time has found the resource.
func (a *activity) markSeen(began time.Duration) {
	if a.isActive.Swap(true) {
		a.lastSeen = began
		return
	}
	a.lastSeen = a.recorder.Now()
	a.add(oracle.Active, "")
}

// end records that the resource is no longer active.
func (a *activity) end() {
	if a.isActive.Swap(false) {
		a.add(oracle.Inactive, "")
	}
}

// withdraw is like end, but also records that the cluster has removed the resource.
func (a *activity) withdraw() {
	if a.isActive.Load() {
		a.add(oracle.Call, oracle.Withdraw)
	}
	a.end()
}

func (a *activity) add(kind oracle.Kind, name string) {
	a.recorder.Add(oracle.Event{At: a.lastSeen, Kind: kind, Node: a.node, Resource: a.resource, Name: name})
}
