package driver

import (
	"context"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"gpcs/internal/engine/controller"
)

const capacityInterval = 10 * time.Second

// CapacityReporter reports to the DC how many actions this node can run concurrently. It is safe for concurrent use.
type CapacityReporter struct {
	cluster     Cluster
	link        *Link
	actionLimit int
	hasLoad     bool

	waitingAgents  atomic.Int64
	waitingChanged chan struct{} // signaled when waitingAgents changes
}

// NewCapacityReporter returns a reporter that sends through link. For actionLimit, see controller.Capacity. hasLoad
// is false on a simulated machine.
func NewCapacityReporter(cluster Cluster, link *Link, actionLimit int, hasLoad bool) *CapacityReporter {
	return &CapacityReporter{cluster: cluster, link: link, actionLimit: actionLimit, hasLoad: hasLoad,
		waitingChanged: make(chan struct{}, 1)}
}

// Run sends a report to each new DC, and whenever the capacity changes.
func (r *CapacityReporter) Run(ctx context.Context) error {
	states, stop := r.cluster.Watch()
	defer stop()
	tick := time.NewTicker(capacityInterval)
	defer tick.Stop()
	var dc uint32
	var reported controller.Capacity
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		case <-r.waitingChanged:
		case s := <-states:
			if !s.Open || s.DC == dc {
				continue
			}
			dc, reported = s.DC, controller.Capacity{}
		}
		current := r.capacity()
		current.Waiting, current.ActionLimit = int(r.waitingAgents.Load()), r.actionLimit
		if dc != 0 && current != reported && r.link.reportCapacity(ctx, dc, current) == nil {
			reported = current
		}
	}
}

// SetWaitingAgents records how many running agents are idle, so that the DC can send additional actions.
func (r *CapacityReporter) SetWaitingAgents(agents int) {
	r.waitingAgents.Store(int64(agents))
	select {
	case r.waitingChanged <- struct{}{}:
	default: // a report is already pending
	}
}

// capacity returns this node's processor count and load. The load is rounded down to a multiple of 10 percent, so that
// small fluctuations do not cause a report.
func (r *CapacityReporter) capacity() controller.Capacity {
	c := controller.Capacity{Processors: runtime.NumCPU()}
	if text, err := os.ReadFile("/proc/loadavg"); err == nil && r.hasLoad {
		c.Load = parseLoad(string(text), c.Processors)
	}
	return c
}

// parseLoad returns the one-minute load average from the content of /proc/loadavg, in percent per processor.
func parseLoad(loadavg string, processors int) int {
	first, _, _ := strings.Cut(loadavg, " ")
	n, err := strconv.ParseFloat(first, 64)
	if err != nil {
		return 0
	}
	return int(n*10/float64(processors)) * 10
}
