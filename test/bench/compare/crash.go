package main

import (
	"fmt"
	"path"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// The ways to run nginx as a resource.
const (
	kindOCF  = "ocf"
	kindUnit = "unit"
)

const (
	// monitorInterval is the interval of the tutorial's nginx monitor.
	monitorInterval = 10 * time.Second
	// crashSpacing is the minimum time between two kills. gpcs leaves more than five crashes a minute to polling.
	crashSpacing = 12 * time.Second
)

func crashCell(stack, kind string) string { return path.Join("crash", stack, kind) }

// measureCrashes measures how long the web site is down after nginx has been killed.
func (b *benchmark) measureCrashes() {
	for _, stack := range []string{stackGPCS, stackPacemaker, stackKeepalived} {
		if cell := crashCell(stack, kindOCF); b.selected(cell) {
			b.results.fail(cell, b.withNodes(setup{stack, tokenDefault, unfenced}, b.bin, func(c *cluster) error {
				if stack == stackKeepalived {
					c.product = keepalived{tracksNginx: true}
				}
				if err := c.product.create(c); err != nil {
					return fmt.Errorf("create the cluster: %w", err)
				}
				if err := c.awaitSettled(); err != nil {
					return err
				}
				return b.measureKills(cell, c.Client, c.run)
			}))
		}
		if cell := crashCell(stack, kindUnit); b.selected(cell) && stack != stackKeepalived {
			b.results.fail(cell, withUnitLab(stack, func(l lab, client *sandbox.Network) error {
				return b.measureKills(cell, client, l.run)
			}))
		}
	}
}

// measureKills kills nginx on the active node in each round. The kills are spread evenly over the monitor's interval,
// which begins when nginx has started.
func (b *benchmark) measureKills(cell string, client *sandbox.Network, run func(node, script string) error) error {
	started := time.Now()
	for round := range b.rounds {
		phase := monitorInterval * time.Duration(2*round+1) / time.Duration(2*b.rounds)
		visitors := visitSite(client)
		time.Sleep(time.Until(started.Add(phase + (crashSpacing - phase + monitorInterval - 1).Truncate(monitorInterval))))
		active, err := visitors.awaitSteady()
		var o outage
		if err == nil {
			o, err = visitors.measure("", func() error { return run(active, failover.KillNginx) })
		}
		visitors.stop()
		if err != nil {
			return fmt.Errorf("round %d, on %s: %w", round+1, active, err)
		}
		b.results.addOutage(cell, o)
		started = o.end.Add(-steadyTime)
	}
	return nil
}

func (b *benchmark) crashTable() *table {
	t := &table{results: &b.results, header: []string{"Resource", "gpcs", "Pacemaker", "keepalived, `track_file`", "Pacemaker / gpcs"}}
	for _, row := range [][2]string{{kindOCF, "`ocf:heartbeat:nginx`"}, {kindUnit, "`systemd:nginx`"}} {
		kind := row[0]
		t.text(row[1])
		t.figure(seconds, crashCell(stackGPCS, kind))
		t.figure(seconds, crashCell(stackPacemaker, kind))
		if kind == kindUnit {
			t.text("n/a: no units")
		} else {
			t.figure(seconds, crashCell(stackKeepalived, kind))
		}
		t.ratio(crashCell(stackPacemaker, kind), crashCell(stackGPCS, kind))
		t.endRow()
	}
	return t
}
