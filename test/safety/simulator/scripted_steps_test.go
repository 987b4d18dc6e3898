package simulator

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/attr"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/lrm"
)

// This file holds the configurations, commands and faults that the tests with a customCluster share.

// resource returns the XML of a primitive with a monitor. metaPairs holds the names and values of its meta attributes.
func resource(id string, metaPairs ...string) string {
	return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="heartbeat" type="Dummy">%[2]s<operations>`+
		`<op id="%[1]s-monitor" name="monitor" interval="10s"/></operations></primitive>`, id, meta(id, metaPairs...))
}

// remoteConnection returns the XML of a connection resource. An attempt to connect fails after 3 s.
func remoteConnection(id string) string {
	return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="pacemaker" type="remote"><operations>`+
		`<op id="%[1]s-start" name="start" interval="0s" timeout="3s"/>`+
		`<op id="%[1]s-monitor" name="monitor" interval="10s" timeout="5s"/></operations></primitive>`, id)
}

func group(id string, members ...string) string {
	return `<group id="` + id + `">` + strings.Join(members, "") + `</group>`
}

// cloneOf returns the XML of the clone RSC-clone.
func cloneOf(rsc string, metaPairs ...string) string {
	return `<clone id="` + rsc + `-clone">` + meta(rsc+"-clone", metaPairs...) + resource(rsc) + `</clone>`
}

// bundle returns the XML of the bundle "box", whose replicas run app, and the machines of its containers.
func bundle(replicas int) (xml string, containers []remoteSpec) {
	for i := range replicas {
		containers = append(containers, remoteSpec{name: fmt.Sprintf("box-%d", i),
			address: fmt.Sprintf("198.51.100.%d", 50+i), launcher: fmt.Sprintf("box-podman-%d", i)})
	}
	return fmt.Sprintf(`<bundle id="box"><podman image="i" replicas="%d"/>`+
			`<network ip-range-start="198.51.100.50" control-port="3121"/>%s</bundle>`, replicas, resource("app")),
		containers
}

func prefers(rsc, node string, score int) string {
	return fmt.Sprintf(`<rsc_location id="l-%[1]s-%[2]s" rsc="%[1]s" node="%[2]s" score="%[3]d"/>`, rsc, node, score)
}

func bans(rsc, node string) string { return prefers(rsc, node, -1000000) }

func ordered(first, then string) string {
	return fmt.Sprintf(`<rsc_order id="o-%[1]s-%[2]s" first="%[1]s" then="%[2]s"/>`, first, then)
}

// withRemote adds the remote node "far", whose connection prefers n2.
func (s clusterSpec) withRemote() clusterSpec {
	s.resources, s.constraints = remoteConnection("far")+s.resources, prefers("far", "n2", 50)+s.constraints
	s.remotes = append(s.remotes, remoteSpec{name: "far", address: "far"})
	return s
}

// withGuest adds the guest node "inner", whose resource "vm" prefers n2.
func (s clusterSpec) withGuest() clusterSpec {
	s.resources = resource("vm", "remote-node", "inner", "remote-connect-timeout", "3s") + s.resources
	s.constraints = prefers("vm", "n2", 50) + s.constraints
	s.remotes = append(s.remotes, remoteSpec{name: "inner", address: "inner", launcher: "vm"})
	return s
}

// webOn returns a configuration in which web prefers the given node. It includes "far" or "inner" if that is the node.
func webOn(node string, options ...string) clusterSpec {
	spec := clusterSpec{resources: resource("web"), constraints: prefers("web", node, 100), options: options}
	switch node {
	case "far":
		return spec.withRemote()
	case "inner":
		return spec.withGuest()
	}
	return spec
}

// startWebOn returns an idle cluster with the configuration of webOn. A remote or guest node is connected from n2.
func startWebOn(t *testing.T, node string, options ...string) *customCluster {
	t.Helper()
	c := startCluster(t, webOn(node, options...))
	c.wantOn("web", node)
	if c.hostNamed(node).isRemote() {
		c.want("router of "+node, c.routerOf(node), "n2")
	}
	return c
}

// submit returns as soon as the DC has applied a change.
func (c *customCluster) submit(ops ...cib.Op) {
	c.t.Helper()
	c.requestSeq++
	done := false
	c.dc().engine.submit(txn.Request{ID: fmt.Sprintf("change-%d", c.requestSeq), Ops: ops}, func(err error) {
		if done = true; err != nil {
			c.fail("change the CIB: %v", err)
		}
	})
	c.waitUntil("the CIB has changed", func() bool { return done })
}

// change submits a change and waits for the cluster's reaction.
func (c *customCluster) change(ops ...cib.Op) {
	c.t.Helper()
	c.submit(ops...)
	c.react()
}

func modification(xml string) cib.Op { return cib.Op{Kind: cib.Modify, XML: xml} }

func deletion(path string) cib.Op { return cib.Op{Kind: cib.Delete, Path: path} }

func addition(resources, constraints string) cib.Op {
	return modification("<configuration><resources>" + resources + "</resources><constraints>" + constraints +
		"</constraints></configuration>")
}

func constraint(xml string) cib.Op { return addition("", xml) }

func optionChange(name, value string) cib.Op {
	return modification("<crm_config>" + nvpairs("cluster_property_set", "options", []string{name, value}) +
		"</crm_config>")
}

func metaChange(kind, id string, pairs ...string) cib.Op {
	return addition(fmt.Sprintf(`<%[1]s id="%[2]s">%[3]s</%[1]s>`, kind, id, meta(id, pairs...)), "")
}

// reschedule makes the DC abort its transition, by changing an option that has no other effect.
func (c *customCluster) reschedule() {
	c.t.Helper()
	c.change(optionChange("pe-input-series-max", fmt.Sprint(c.requestSeq+1)))
}

// nodeID returns the ID of a node in the CIB.
func (c *customCluster) nodeID(node string) string {
	if h := c.hostNamed(node); !h.isRemote() {
		return h.idText()
	}
	return node
}

func (c *customCluster) setAttribute(node, name, value string) {
	c.t.Helper()
	c.change(attr.Set(c.nodeID(node), name, value))
}

func (c *customCluster) standby(node, value string) {
	c.t.Helper()
	c.change(standbyOp(c.hostNamed(node), value))
}

// forget returns the operations of a refresh or cleanup.
func (c *customCluster) forget(r controller.Refresh) []cib.Op {
	c.t.Helper()
	_, ops, err := controller.Forget(c.cib(), c.wall().Unix(), r)
	if err != nil {
		c.t.Fatalf("Forget(%+v): %v", r, err)
	}
	return ops
}

func (c *customCluster) refresh(r controller.Refresh) {
	c.t.Helper()
	if ops := c.forget(r); len(ops) > 0 {
		c.change(ops...)
	}
}

// requestFencing sends an administrator's request to the DC, and returns the error in the response.
func (c *customCluster) requestFencing(r controller.FenceRequest) string {
	c.t.Helper()
	c.answers = nil
	if e := c.dc().engine; e.fencing != nil {
		c.fences.isRequested[r.Target] = true
		e.fencing.request(r)
	} else { // a simulated cluster without fencing has no fencer
		r.ID, r.Origin, r.Client = "request", e.d.h.name, "stonith_admin"
		e.step(e.ctl.RequestFencing(c.wall(), r))
	}
	c.waitUntil("the fencing request has a response", func() bool { return len(c.answers) > 0 })
	c.react()
	return c.answers[0]
}

// confirmOff powers a node off, and confirms that to the cluster.
func (c *customCluster) confirmOff(node string) {
	c.t.Helper()
	c.switchOff(node)
	c.want("error of the confirmation", c.requestFencing(controller.FenceRequest{Target: node, Action: "off",
		Confirm: true}), "")
}

// crash makes a resource on a member exit. Its monitor notices at once.
func (c *customCluster) crash(rsc, node string) {
	h := c.hostNamed(node)
	h.machine.setActive(rsc, false)
	h.d.engine.executor.step(func(core *lrm.Core, now lrm.Now) []lrm.Effect { return core.RunMonitorsNow(now, rsc) })
}

// runTwice starts a second copy of a resource on n1 without the cluster, and makes the cluster probe it there.
func (c *customCluster) runTwice(rsc string) {
	c.t.Helper()
	c.hostNamed("n1").machine.active[rsc] = true
	c.submit(deletion(cib.HistoryPath("1", rsc)))
}

// switchOff powers a machine off. The fence device can still reach it. The router of a remote node notices at once.
func (c *customCluster) switchOff(node string) {
	h := c.hostNamed(node)
	c.breakConnection(node)
	h.chassis = false
	h.applyPower()
}

// lose powers members off, and returns as soon as another member has opened a view without them.
func (c *customCluster) lose(nodes ...string) {
	c.t.Helper()
	for _, node := range nodes {
		c.switchOff(node)
	}
	c.awaitLoss(nodes...)
}

func (c *customCluster) awaitLoss(nodes ...string) {
	c.t.Helper()
	c.waitUntil(fmt.Sprint(nodes, " are lost"), func() bool {
		return slices.ContainsFunc(c.hosts, func(h *host) bool {
			return h.d != nil && h.d.core.Open() &&
				!slices.ContainsFunc(nodes, func(node string) bool { return h.d.core.View().Has(c.hostNamed(node).id) })
		})
	})
}

// breakConnection closes the connections to a remote or guest node. The routers notice at once.
func (c *customCluster) breakConnection(node string) {
	if s := c.hostNamed(node).remoted; s != nil {
		for _, client := range slices.Clone(s.clients) {
			if router := client.conn.ends[0]; !router.program().dead {
				router.handleFrame(client.conn, frame{kind: frameEnd})
			}
		}
	}
}

// setBlocked blocks or unblocks all traffic of a machine. Its resources keep running.
func (c *customCluster) setBlocked(node string, blocked bool) {
	h, count := c.hostNamed(node), 0
	if blocked {
		count = 1
	}
	for _, other := range c.machines() {
		if other != h {
			*c.net.blockCount(h.index, other.index), *c.net.blockCount(other.index, h.index) = count, count
		}
	}
}

// disconnect partitions a remote node. Its router notices at once.
func (c *customCluster) disconnect(remote string) {
	c.setBlocked(remote, true)
	c.breakConnection(remote)
}

// makeReachable powers a remote node on and ends its partition. It then clears the history of the connection, as the
// daemon does for a host that responds again.
func (c *customCluster) makeReachable(remote string) {
	c.t.Helper()
	h := c.hostNamed(remote)
	c.setBlocked(remote, false)
	h.chassis = true
	h.applyPower()
	c.waitUntil(remote+" has booted", func() bool { return h.remoted != nil })
	c.refresh(controller.Refresh{Resource: remote})
}

// beginShutdown tells a member to leave for good, or announces the shutdown of a remote node.
func (c *customCluster) beginShutdown(node string) {
	c.t.Helper()
	h := c.hostNamed(node)
	if h.isRemote() {
		c.submit(attr.Set(node, "shutdown", fmt.Sprint(c.wall().Unix())))
		return
	}
	h.d.engine.leave(h.d)
	h.conf = nil // keeps the daemon from starting again
}

// shutDown shuts a node down cleanly. A remote node powers off when its connection has stopped.
func (c *customCluster) shutDown(node string) {
	c.t.Helper()
	h := c.hostNamed(node)
	c.beginShutdown(node)
	c.waitUntil(node+" has left", func() bool { return h.d == nil && h.router() == nil })
	if h.isRemote() {
		c.switchOff(node)
	}
	c.react()
}

// rejoin starts the daemon of a member that has left.
func (c *customCluster) rejoin(node string) {
	h := c.hostNamed(node)
	h.conf = c.conf
	h.boot()
}

// replaceDC restarts the daemon of the DC. The next controller knows only the CIB.
func (c *customCluster) replaceDC() {
	c.t.Helper()
	old := c.dc()
	c.restart(old.h, 0)
	c.waitUntil("the DC has rejoined", func() bool {
		dc := c.quorateDC()
		return dc != nil && dc != old &&
			dc.h.hasMember(old.h)
	})
	c.react()
}
