package controller

import (
	"time"

	"gpcs/internal/cib/value"
)

// maxConnectionDelay is the maximum time for which connections to remote nodes wait for unrelated resources.
const maxConnectionDelay = 500 * time.Millisecond

// mayPostponeConnections reports whether connections to remote nodes may still wait for unrelated resources. They never
// do if the cluster relies on watchdogs, because a remote node then resets itself unless it is reconnected in time.
func (c *Controller) mayPostponeConnections(now time.Time) bool {
	return !c.reliesOnWatchdogs && (c.postponedUntil.IsZero() || now.Before(c.postponedUntil))
}

// usesWatchdogs reports whether SBD is enabled or fencing-watchdog-timeout may be other than 0.
func (o clusterOptions) usesWatchdogs() bool {
	timeout := o.Get("fencing-watchdog-timeout")
	ms, valid := value.Milliseconds(timeout)
	return o.Flag("have-watchdog") || timeout != "" && (!valid || ms != 0)
}
