package controller

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/sched"
)

// newScheduledBed returns a test bed that runs the real scheduler, with the given cluster option, a fence device and
// further resources. Probes are disabled, because nothing executes the actions in a test bed.
func newScheduledBed(t *testing.T, option, value, resources string) *testBed {
	b := newTestBed(t)
	b.c.cfg.Schedule = func(doc *cib.Document, now int64) (*graph.Graph, error) {
		r, err := sched.Schedule(doc, sched.Options{Now: now})
		if err != nil {
			return nil, err
		}
		return r.Graph, nil
	}
	b.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<configuration><crm_config><cluster_property_set id="p">
		<nvpair id="probes" name="enable-startup-probes" value="false"/><nvpair id="option" name="%s" value="%s"/>
		</cluster_property_set></crm_config><resources><primitive id="f" class="stonith" type="fence_x">
		<instance_attributes id="fi"><nvpair id="fp" name="pcmk_host_check" value="none"/></instance_attributes>
		</primitive>%s</resources></configuration>`, option, value, resources)})
	return b
}

// advance moves the clock forward, and delivers the ticks that the controller requests.
func (b *testBed) advance(by time.Duration) {
	b.t.Helper()
	until := b.now.Add(by)
	for b.wake.After(b.now) && b.wake.Before(until) {
		b.now = b.wake
		b.do(b.c.Tick(b.now))
	}
	b.now = until
	b.do(b.c.Tick(b.now))
}

// fencedNodes returns the target of each Fence effect so far.
func (b *testBed) fencedNodes() (targets []string) {
	for _, f := range b.fenced {
		targets = append(targets, f.Request.Target)
	}
	return targets
}

func (b *testBed) hasSent(key string) bool {
	return slices.ContainsFunc(b.sent, func(e Execute) bool { return e.Act.Key == key })
}
