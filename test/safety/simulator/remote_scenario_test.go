package simulator

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/txn"
	"gpcs/test/safety/oracle"
)

// scriptedCluster is a simulated cluster without random faults or clients. A test injects its own faults.
type scriptedCluster struct {
	*world
	t *testing.T
}

// newRemoteCluster returns a settled cluster with fencing, the remote node r1 and the guest node g1. The group web runs
// on r1. Any fencing fails the test until the test clears forbidFencing.
func newRemoteCluster(t *testing.T) scriptedCluster {
	t.Helper()
	opt := Options{Remote: true}
	if os.Getenv("SIM_TRACE") != "" {
		opt.Trace = os.Stdout
	}
	w := newWorld(opt)
	for ; w.hostNamed("g1") == nil || len(w.hosts) != 3 || len(w.remotes) != 2; w = newWorld(opt) {
		opt.Seed += 8 // every eighth seed has no special quorum options
	}
	return startScripted(t, w)
}

// startScripted boots all machines of a new world and waits until the cluster has settled.
func startScripted(t *testing.T, w *world) scriptedCluster {
	t.Helper()
	w.faultsEnded = true
	for _, h := range slices.Concat(w.hosts, w.remotes) {
		w.after(0, h.boot)
	}
	c := scriptedCluster{w, t}
	t.Cleanup(func() { // a violation ends the history, so the test's own checks may have passed for that reason
		if w.violation != nil && strings.HasPrefix(fmt.Sprint(w.violation), "needless-") {
			t.Error(w.violation)
		}
	})
	w.cause(oracle.Scope{Everything: true})
	c.modify(maintenanceModeXML(false)) // a controller sees the CIB only after a change
	c.settle("the start")
	w.forbidFencing = true
	return c
}

func (c scriptedCluster) wait(d time.Duration) { c.runUntil(c.now+d, nil) }

func (c scriptedCluster) settle(after string) {
	c.t.Helper()
	if !c.runUntilOK(c.now+settleLimit, c.now+2*token, token/4, c.unsettled) && c.violation == nil {
		c.fail("not settled: %s", c.unsettled())
	}
	if c.rest(); c.violation != nil {
		c.t.Fatalf("after %s: %v", after, c.violation)
	}
}

var locationPattern = regexp.MustCompile(`<rsc_location [^>]*rsc="([^"]*)"`)

func (c scriptedCluster) modify(xml string) {
	for _, match := range locationPattern.FindAllStringSubmatch(xml, -1) {
		c.causeFor(match[1])
	}
	c.submitChange("the CIB changes", cib.Op{Kind: cib.Modify, XML: xml})
}

// wantHold checks whether the cluster would wait before it makes the given change by itself, as at an expiry.
func (c scriptedCluster) wantHold(xml string, want bool) {
	c.t.Helper()
	doc := c.quorateDC().core.Document()
	next, err := txn.Apply(doc, txn.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: xml}}}, "")
	if err != nil {
		c.t.Fatal(err)
	}
	if hold := override.Hold(doc, next, time.Unix(0, 0)); (hold != "") != want {
		c.t.Errorf("at %v: Hold() = %q, want a hold: %t", c.now, hold, want)
	}
}

// maintenanceSettings lists the ways to put a remote node into maintenance. xml returns the change that turns the
// setting on or off.
var maintenanceSettings = []struct {
	name, node string
	xml        func(on bool) string
}{
	{"node attribute", "r1", func(on bool) string { return remoteMaintenanceXML("r1", on) }},
	{"guest attribute", "g1", func(on bool) string { return remoteMaintenanceXML("g1", on) }},
	{"maintenance-mode", "r1", maintenanceModeXML},
	{"maintenance-mode with a guest", "g1", maintenanceModeXML},
	{"unmanaged connection", "r1", func(on bool) string {
		return `<resources><primitive id="r1">` + meta("r1", "is-managed", fmt.Sprint(!on)) + `</primitive></resources>`
	}},
	{"container in maintenance", "g1", func(on bool) string {
		return `<resources><primitive id="vm">` + meta("vm", "maintenance", fmt.Sprint(on)) + `</primitive></resources>`
	}},
}

func remoteMaintenanceXML(node string, on bool) string {
	return fmt.Sprintf(`<nodes><node id="%[1]s" uname="%[1]s" type="remote">%s</node></nodes>`, node, parameters(node+"-node", "maintenance", fmt.Sprint(on)))
}

func TestRemote_DaemonRestartInMaintenanceDisturbsNothing(t *testing.T) {
	for _, setting := range maintenanceSettings {
		for _, downtime := range []time.Duration{2 * time.Second, 90 * time.Second} { // 90 s is longer than every start timeout
			t.Run(fmt.Sprint(setting.name, "/", downtime), func(t *testing.T) {
				c := newRemoteCluster(t)
				before := c.stats
				c.modify(setting.xml(true))
				c.wait(token)
				c.wantHold(setting.xml(false), false)
				c.restart(c.hostNamed(setting.node), downtime)
				c.wait(downtime - time.Second)
				c.wantHold(setting.xml(false), true)
				c.wait(time.Second + 2*token)
				connectionUnmanaged := strings.HasPrefix(setting.name, "maintenance-mode") ||
					setting.name == "unmanaged connection"
				c.wantHold(setting.xml(false), connectionUnmanaged)
				c.modify(setting.xml(false))
				c.settle("the maintenance")
				if starts, stops := c.stats.Starts-before.Starts, c.stats.Stops-before.Stops; starts+stops > 0 {
					t.Errorf("got %d starts and %d stops, want none", starts, stops)
				}
			})
		}
	}
}

func TestRemote_NodeUnreachableAfterMaintenanceIsFenced(t *testing.T) {
	for _, setting := range maintenanceSettings {
		if setting.node != "r1" {
			continue
		}
		t.Run(setting.name, func(t *testing.T) {
			c := newRemoteCluster(t)
			r1 := c.hostNamed("r1")
			c.modify(setting.xml(true))
			c.wait(token)
			r1.kill()
			c.wait(30 * token)
			c.forbidFencing = false
			c.modify(setting.xml(false))
			if !c.runUntil(c.now+2*settleLimit, func() bool { return c.stats.Fenced > 0 }) {
				t.Fatalf("r1 was not fenced (violation: %v)", c.violation)
			}
		})
	}
}

// A second CIB change aborts the transition that moves a remote connection. The test repeats this for each point in the
// move.
func TestRemote_InterruptedConnectionMoveFencesNobody(t *testing.T) {
	ban := func(rsc string, from ...*host) (xml string) {
		for _, h := range from {
			xml += fmt.Sprintf(`<rsc_location id="ban-%[1]s-%[2]s" rsc="%[1]s" node="%[2]s" score="-INFINITY"/>`, rsc, h.name)
		}
		return xml
	}
	for name, second := range map[string]func(c scriptedCluster, target *host) string{
		"no node is left":        func(c scriptedCluster, _ *host) string { return ban("r1", c.hosts...) },
		"another target is left": func(c scriptedCluster, target *host) string { return ban("r1", target) + ban("web", c.hostNamed("r1")) },
		"the target stays":       func(c scriptedCluster, _ *host) string { return ban("web", c.hostNamed("r1")) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newRemoteCluster(t)
			for delay := time.Duration(0); delay < 8*time.Millisecond; delay += 500 * time.Microsecond {
				source := c.hostNamed("r1").router()
				target := c.hosts[(source.index+1)%len(c.hosts)]
				c.modify(fmt.Sprintf(`<constraints><rsc_location id="ban-source" rsc="r1" node="%s" score="-INFINITY"/>`+
					`<rsc_location id="ban-others" rsc="r1" node="%s" score="1000"/></constraints>`, source.name, target.name))
				c.wait(delay)
				c.cause(oracle.Scope{Nodes: []string{"r1"}}) // each second change moves resources off r1
				c.modify("<constraints>" + second(c, target) + "</constraints>")
				c.wait(5 * token)
				c.submitChange("the bans are removed", cib.Op{Kind: cib.Delete, Path: "/cib/configuration/constraints/rsc_location[starts-with(@id,'ban-')]"})
				c.settle(fmt.Sprintf("a second change %v after the first", delay))
			}
		})
	}
}

// A remote node reboots while its connection is being moved, and the old router does not report the loss. gpcs's remote
// daemon reports an identity and Pacemaker's does not, so the test covers both a changed identity and a restart without
// one.
func TestRemote_RebootDuringConnectionMoveIsNoticed(t *testing.T) {
	c := newRemoteCluster(t)
	r1 := c.hostNamed("r1")
	for _, named := range []bool{true, false, false} {
		source := r1.router()
		c.fault(oracle.Loss, untilRest, c.lossOf(r1))
		r1.setMains(false)
		c.modify(fmt.Sprintf(`<constraints><rsc_location id="ban" rsc="r1" node="%s" score="-INFINITY"/></constraints>`, source.name))
		c.wait(token / 2)
		r1.setMains(true)
		c.runUntil(c.now+settleLimit, func() bool { return r1.remoted != nil })
		r1.remoted.reportsIdentity = named
		c.settle(fmt.Sprintf("a reboot with named = %v", named))
	}
}
