package lrm

import (
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// A node that loses its lease removes its virtual IPs, and other nodes may take over its connections to remote nodes.
// The monitors of those resources would then report failures. Instead, the resources are probed when the lease is back.

// Withdrawn records the resources whose virtual IP was removed because this node is isolated. Their monitors continue,
// but a "not running" result is not a failure and is not reported until Recheck.
func (c *Core) Withdrawn(now Now, resources []string) {
	c.endRelease(now)
	for _, rsc := range resources {
		c.withdrawn[rsc] = true
	}
}

// Recheck probes the withdrawn resources. Call it when the node has regained its lease. A probe is used so that the DC
// sees the resource as stopped and starts it again without counting a failure.
func (c *Core) Recheck(now Now) []Effect {
	for _, rsc := range slices.Sorted(maps.Keys(c.withdrawn)) {
		delete(c.withdrawn, rsc)
		if r := c.resources[rsc]; r != nil {
			c.schedule(now, noDelay, r, newJob(now, r.unscheduledProbe(), c.newCallID()))
		}
	}
	return c.advance(now)
}

// unscheduledProbe returns a probe of the resource that does not belong to any transition.
func (r *resource) unscheduledProbe() ophistory.Op {
	key := cib.TransitionKey{TargetRC: ophistory.RCNotRunning, UUID: cib.NoTransition}
	return ophistory.Op{
		Rsc:           r.rsc,
		Operation:     ophistory.Monitor,
		Attrs:         withoutMeta(r.params),
		TransitionKey: key.String(),
	}
}

// releaseLag is how long after a release the core may still lack the call of Withdrawn or Killed. The heartbeat thread releases the
// resources, and another goroutine tells the core.
const releaseLag = 2 * time.Second

func (c *Core) noteEpoch(now Now) {
	if now.Epoch != c.epoch {
		c.epoch, c.releasingSince = now.Epoch, now.Time
	}
}

// endRelease notes that the latest release has no effects that the core does not know.
func (c *Core) endRelease(now Now) { c.epoch, c.releasingSince = now.Epoch, time.Time{} }

// isCausedByWithdrawal reports whether the monitor j may have found a resource stopped only because the node has released it.
// A release during the run or just before it counts too, even if the resource is not in c.withdrawn at its end.
func (c *Core) isCausedByWithdrawal(now Now, r *resource, j *job, out ophistory.Outcome) bool {
	c.noteEpoch(now)
	isNearRelease := now.Epoch != j.began.Epoch || j.began.Sub(c.releasingSince).Abs() < releaseLag
	return notRunning(out) && (c.withdrawn[r.rsc.ID] || isNearRelease)
}
