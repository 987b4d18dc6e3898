package controller_test

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
)

// Without fencing, a resource whose operation was in flight when its remote node was partitioned may still be active
// there. The order of the three events that follow must not matter.
func TestController_OperationLostOnRemoteNodeBlocksRecovery(t *testing.T) {
	events := map[string]func(*paper){
		"disable": func(p *paper) {
			p.change(cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="far"><meta_attributes id="far-m">` +
				`<nvpair id="role" name="target-role" value="Stopped"/></meta_attributes></primitive></resources>`})
		},
		"abandon": func(p *paper) {
			clear(p.slow)
			for _, finish := range p.waits {
				finish()
			}
		},
		"disconnect": func(p *paper) { p.cut("far") },
	}
	for _, inFlight := range []string{"web_start_0", "web_monitor_10000"} {
		for _, order := range []string{
			"disable abandon disconnect", "disable disconnect abandon", "abandon disable disconnect",
			"abandon disconnect disable", "disconnect disable abandon", "disconnect abandon disable",
		} {
			t.Run(inFlight+" "+order, func(t *testing.T) {
				p := newPaper(t, 3, primitive("far", "remote")+primitive("web", "Dummy"), prefers("web", "n2", 50), noFencing)
				p.up["far"] = true
				p.view()
				p.pass(time.Second)
				p.slow[inFlight] = true
				p.change(cib.Op{Kind: cib.Modify, XML: `<constraints>` + prefers("web", "far", 100) + `</constraints>`})
				p.pass(time.Second)
				p.runs["far"]["web"], p.up["far"], p.slow["web_stop_0"] = true, false, true
				for event := range strings.FieldsSeq(order) {
					events[event](p)
					p.pass(time.Second)
				}
				p.pass(time.Minute)
				p.want("web while the connection is disabled", p.where("web"), "far")

				p.change(cib.Op{Kind: cib.Delete, Path: "//nvpair[@id='role']"})
				p.pass(time.Minute)
				p.want("web after the connection was enabled", p.where("web"), "far")

				p.reachable("far")
				p.pass(time.Minute)
				if p.routers["far"] == 0 || len(strings.Fields(p.where("web"))) != 1 {
					t.Errorf("after the partition: router = %d, web is on %q, want a router and one node; done: %s",
						p.routers["far"], p.where("web"), p.did())
				}
			})
		}
	}
}

// A node that leaves while it is in maintenance does not stop its resources.
func TestController_NodeLeftInMaintenanceKeepsItsResources(t *testing.T) {
	for _, fencing := range []string{noFencing, "stonith-enabled=true"} {
		t.Run(fencing, func(t *testing.T) {
			p := newPaper(t, 3, fenceDevice+`<group id="g">`+primitive("ip", "Dummy")+primitive("web", "Dummy")+`</group>`,
				prefers("f", "n3", 50)+prefers("g", "n2", 50), fencing)
			p.view()
			p.pass(time.Minute)
			p.change(cib.Op{Kind: cib.Modify, XML: `<nodes><node id="2"><instance_attributes id="a">` +
				`<nvpair id="am" name="maintenance" value="on"/></instance_attributes></node></nodes>`})
			p.pass(time.Minute)
			p.did()
			p.left = true
			p.loses(2)
			p.pass(time.Hour)
			_, refresh, err := controller.Forget(p.doc, p.now.Unix(), controller.Refresh{})
			if err != nil {
				t.Fatal(err)
			}
			p.want("actions while n2 is offline", p.did(), "")

			p.change(refresh...)
			p.pass(time.Minute)
			p.want("web after a refresh", p.where("web"), "n2")

			p.online[2] = true
			p.view()
			p.pass(time.Minute)
			p.want("web after n2 rejoined", p.where("web"), "n2")

			p.loses(2)
			clear(p.runs["n2"])
			p.want("answer to the confirmation", p.ask("n2", "off", true), "")
			p.pass(time.Minute)
			p.want("web after n2 was confirmed to be off", p.where("web"), "n1")
		})
	}
}

// However a connection is deleted, the records of its node follow once nothing can run there.
func TestController_ForgetsRemovedRemoteNodes(t *testing.T) {
	deleteFar := cib.Op{Kind: cib.Delete, Path: "//resources/primitive[@id='far']"}
	for name, c := range map[string]struct {
		begin     func(*testing.T) *paper
		node      string
		deletion  cib.Op
		forgotten bool
	}{
		"connected": {func(t *testing.T) *paper { return far(t) }, "far", deleteFar, true},
		"never answered": {func(t *testing.T) *paper {
			p := newPaper(t, 3, fenceDevice+primitive("far", "remote")+primitive("web", "Dummy"), "")
			p.view()
			p.pass(time.Minute)
			return p
		}, "far", deleteFar, true},
		"guest": {func(t *testing.T) *paper { return inner(t) }, "inner", cib.Op{Kind: cib.Delete, Path: "//nvpair[@name='remote-node']"}, true},
		"partitioned with a resource": {func(t *testing.T) *paper {
			p := far(t, noFencing)
			p.up["far"] = false
			p.cut("far")
			p.pass(time.Minute)
			return p
		}, "far", deleteFar, false},
	} {
		t.Run(name, func(t *testing.T) {
			p := c.begin(t)
			p.change(cib.Op{Kind: cib.Delete, Path: "//rsc_location[@rsc='" + c.node + "' or @node='" + c.node + "']"}, c.deletion)
			p.pass(time.Hour)
			text := string(p.doc.Bytes())
			if forgotten := !strings.Contains(text, `id="`+c.node+`"`); forgotten != c.forgotten {
				t.Errorf("forgotten = %t, want %t; done: %s\n%s", forgotten, c.forgotten, p.did(), text)
			}
			if web := p.where("web"); len(strings.Fields(web)) != 1 || (web != c.node) != c.forgotten || !p.c.Idle() {
				t.Errorf("web is on %q, idle = %t; done: %s", web, p.c.Idle(), p.did())
			}
		})
	}
}
