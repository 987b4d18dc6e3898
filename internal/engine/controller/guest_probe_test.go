package controller_test

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
)

// All daemons restart, so the status is lost, while web keeps running in a guest on n2. The paper cluster fails the
// test if web is started a second time.
func TestController_StartWaitsUntilGuestContainerIsFound(t *testing.T) {
	const stopped = `<resources><primitive id="vm"><meta_attributes id="vm-m"><nvpair id="role" name="target-role" value="Stopped"/>` +
		`</meta_attributes></primitive></resources>`
	for name, change := range map[string]string{"the container may run": `<constraints/>`, "the container is disabled": stopped} {
		t.Run(name, func(t *testing.T) {
			p := inner(t)
			p.do(p.c.View(p.now, controller.View{}))
			p.change(cib.Op{Kind: cib.Delete, Path: "/cib/status/node_state"}, cib.Op{Kind: cib.Modify, XML: change},
				cib.Op{Kind: cib.Modify, XML: "<constraints>" + prefers("vm", "n1", 500) + prefers("web", "n3", 500) + "</constraints>"})
			clear(p.routers)
			p.slow["vm_monitor_0"], p.slow["vm_stop_0"] = true, true
			p.dc("v")
			p.view()
			for len(p.waits) > 0 {
				end := p.waits[0]
				p.waits = p.waits[1:]
				end()
				p.change(cib.Op{Kind: cib.Modify, XML: "<constraints>" + prefers("f", "n1", p.calls) + "</constraints>"}) // forces a new decision
				p.pass(time.Second)
			}
			p.pass(time.Minute)
			p.want("web", p.where("web"), "n3")
		})
	}
}
