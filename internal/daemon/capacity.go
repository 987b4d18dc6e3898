package daemon

import (
	"context"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/engine/controller"
)

const capacityInterval = 10 * time.Second

// reportCapacity reports to the DC how many actions this node can run concurrently. It sends a report to each new DC,
// and whenever the capacity changes.
func (i *instance) reportCapacity(ctx context.Context) error {
	states, stop := i.cluster.Watch()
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
		case <-i.waitingChanged:
		case s := <-states:
			if !s.Open || s.DC == dc {
				continue
			}
			dc, reported = s.DC, controller.Capacity{}
		}
		current := capacity()
		current.Waiting, current.ActionLimit = int(i.waitingAgents.Load()), i.settings.ActionLimit
		if dc != 0 && current != reported && i.sendCapacity(ctx, dc, current) == nil {
			reported = current
		}
	}
}

func (i *instance) sendCapacity(ctx context.Context, dc uint32, current controller.Capacity) error {
	if dc == i.self {
		i.postCapacity(ctx, i.self, current)
		return nil
	}
	return i.cluster.SendJSON(ctx, dc, kindCapacity, current)
}

func (i *instance) postCapacity(ctx context.Context, from uint32, reported controller.Capacity) {
	i.engine.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
		return c.Capacity(now, from, reported)
	})
}

// setWaitingAgents records how many running agents are idle, so that the DC can send additional actions.
func (i *instance) setWaitingAgents(agents int) {
	i.waitingAgents.Store(int64(agents))
	select {
	case i.waitingChanged <- struct{}{}:
	default: // a report is already pending
	}
}

// capacity returns this node's processor count and load. The load is rounded down to a multiple of 10 percent, so that
// small fluctuations do not cause a report.
func capacity() controller.Capacity {
	c := controller.Capacity{Processors: runtime.NumCPU()}
	if text, err := os.ReadFile("/proc/loadavg"); err == nil {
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
