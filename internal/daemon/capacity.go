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

const capacityEvery = 10 * time.Second

// tellCapacity tells each new DC how much this node can run at a time, and the
// present one when that changes.
func (i *instance) tellCapacity(ctx context.Context) error {
	states, stop := i.cluster.Watch()
	defer stop()
	tick := time.NewTicker(capacityEvery)
	defer tick.Stop()
	var dc uint32
	var told controller.Capacity
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		case <-i.agentsWait:
		case s := <-states:
			if !s.Open || s.DC == dc {
				continue
			}
			dc, told = s.DC, controller.Capacity{}
		}
		now := capacity()
		now.Waiting, now.ActionLimit = int(i.waitingAgents.Load()), i.settings.actionLimit
		if dc != 0 && now != told && i.sendCapacity(ctx, dc, now) == nil {
			told = now
		}
	}
}

func (i *instance) sendCapacity(ctx context.Context, dc uint32, now controller.Capacity) error {
	if dc == i.self {
		i.takeCapacity(ctx, i.self, now)
		return nil
	}
	return i.cluster.SendJSON(ctx, dc, kindCapacity, now)
}

func (i *instance) takeCapacity(ctx context.Context, from uint32, told controller.Capacity) {
	i.engine.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect { return c.Capacity(now, from, told) })
}

// countWaiting takes how many agents only wait, for the DC to send others.
func (i *instance) countWaiting(agents int) {
	i.waitingAgents.Store(int64(agents))
	select {
	case i.agentsWait <- struct{}{}:
	default: // it is about to be told
	}
}

// capacity is this node's. The load is told in tens of percent, so that it is
// not told at each look.
func capacity() controller.Capacity {
	c := controller.Capacity{Processors: runtime.NumCPU()}
	if text, err := os.ReadFile("/proc/loadavg"); err == nil {
		c.Load = loadOf(string(text), c.Processors)
	}
	return c
}

// loadOf reads proc(5)'s loadavg: the last minute's average, per processor in percent.
func loadOf(loadavg string, processors int) int {
	first, _, _ := strings.Cut(loadavg, " ")
	n, err := strconv.ParseFloat(first, 64)
	if err != nil {
		return 0
	}
	return int(n*10/float64(processors)) * 10
}
