package simulator

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/test/safety/oracle"
)

// remoteSpec is the configuration of a remote node, which is a physical machine, a guest or a container.
type remoteSpec struct {
	name, address string
	launcher      string // the resource that launches the node; "" for a physical machine
}

// remoteSetup describes all remote nodes of a cluster. A nil *remoteSetup means that there are none.
type remoteSetup struct {
	list        []remoteSpec
	resources   []string          // as XML
	constraints []string          // as XML
	pinned      map[string]string // maps a resource to the only remote node that can run it
	workers     int               // number of bundle replicas
	routers     map[string]uint32 // first connection host of each remote node; used by the mutant staleRouter
}

func newRemoteSetup(w *world) *remoteSetup {
	if !w.opt.Remote {
		return nil
	}
	rnd := rand.New(rand.NewPCG(w.opt.Seed, 0x72656d6f7465))
	o := &remoteSetup{pinned: map[string]string{}, routers: map[string]uint32{}}
	for i := range w.settings.number("remotes", 1+rnd.IntN(2), 1, 1, 8) {
		o.addMachine(rnd, fmt.Sprintf("r%d", i+1), fmt.Sprintf("192.0.2.%d", i+1))
	}
	o.constraints = append(o.constraints, `<rsc_location id="web-on-r1" rsc="web" node="r1" score="100"/>`)
	if w.settings.flag("guest", rnd.IntN(2) == 0) {
		o.addGuest()
	}
	if w.settings.flag("bundle", rnd.IntN(2) == 0) {
		o.addBundle()
	}
	return o
}

// addMachine adds a physical remote node and its connection resource.
func (o *remoteSetup) addMachine(rnd *rand.Rand, name, address string) {
	params := []string{"server", address}
	if rnd.IntN(2) == 0 {
		params = append(params, "reconnect_interval", "4s")
	}
	every := []time.Duration{3 * time.Second, 30 * time.Second}[rnd.IntN(2)]
	o.list = append(o.list, remoteSpec{name: name, address: address})
	o.resources = append(o.resources, fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="remote">%s<operations>`+
		`<op id="%s-start" name="start" interval="0s" timeout="20s"/><op id="%s-monitor" name="monitor" interval="%v" timeout="5s"/></operations></primitive>`,
		name, parameters(name, params...), name, name, every))
}

// addGuest adds a guest node and a resource that can run only there.
func (o *remoteSetup) addGuest() {
	o.list = append(o.list, remoteSpec{name: "g1", address: "g1", launcher: "vm"})
	o.resources = append(o.resources, primitiveWithTimeout("vm", "VirtualDomain", 10*time.Second,
		meta("vm", "remote-node", "g1", "remote-connect-timeout", "20s")),
		primitive("tenant", "Dummy"))
	o.constraints = append(o.constraints, `<rsc_location id="tenant-in-g1" rsc="tenant"><rule id="tenant-in-g1-r" score="-INFINITY">`+
		`<expression id="tenant-in-g1-e" attribute="#uname" operation="ne" value="g1"/></rule></rsc_location>`)
	o.pinned["tenant"] = "g1"
}

// addBundle adds a bundle with two replicas.
func (o *remoteSetup) addBundle() {
	o.workers = 2
	for i := range o.workers {
		o.list = append(o.list, remoteSpec{name: fmt.Sprintf("box-%d", i), address: fmt.Sprintf("198.51.100.%d", 50+i), launcher: fmt.Sprintf("box-podman-%d", i)})
	}
	o.resources = append(o.resources, `<bundle id="box"><podman image="web:1" replicas="2"/><network ip-range-start="198.51.100.50" control-port="3121"/>`+
		primitive("worker", "Dummy")+`</bundle>`)
}

// configure adds the remote nodes to the CIB. It includes the node entries that the cluster would create on the first
// connection.
func (o *remoteSetup) configure(doc *cib.Document) {
	if o == nil {
		return
	}
	addTo(doc, "resources", o.resources)
	addTo(doc, "constraints", o.constraints)
	for _, name := range o.machines() {
		doc.Section("nodes").AddChild(cib.NewElement("node", "id", name, "type", "remote", "uname", name))
	}
}

// isSingle reports whether rsc must have at most one instance. That is true for resources that are pinned to a remote
// node and for those that launch one.
func (o *remoteSetup) isSingle(rsc string) bool {
	return o != nil && (o.pinned[rsc] != "" || slices.ContainsFunc(o.list, func(p remoteSpec) bool { return p.launcher == rsc }))
}

// describe adds to r what it launches, and the link between a container and its address.
func (o *remoteSetup) describe(r *oracle.Resource) {
	if o == nil {
		return
	}
	for _, p := range o.list {
		switch r.Name {
		case p.launcher:
			if r.Guest = p.name; p.name != p.address {
				r.With = []string{"box-ip-" + p.address}
			}
		case "box-ip-" + p.address:
			r.With = []string{p.launcher}
		}
	}
}

func (o *remoteSetup) firstRouter(node string, router uint32) uint32 {
	if o.routers[node] == 0 {
		o.routers[node] = router
	}
	return o.routers[node]
}

// machines returns the names of the physical remote nodes, which fence devices can control.
func (o *remoteSetup) machines() (names []string) {
	if o != nil {
		for _, p := range o.list {
			if p.launcher == "" {
				names = append(names, p.name)
			}
		}
	}
	return names
}

// generalNodeCount returns the number of remote nodes that can run any resource. It excludes bundle containers.
func (o *remoteSetup) generalNodeCount() int {
	if o == nil {
		return 0
	}
	return len(o.list) - o.workers
}

// build creates the hosts of the remote nodes. Guests and containers are initially off.
func (o *remoteSetup) build(w *world) {
	if o == nil {
		return
	}
	for _, p := range o.list {
		h := newHost(w, uint32(len(w.hosts)+len(w.remotes)+1), nil)
		h.name, h.remote = p.name, p
		if p.launcher != "" {
			h.power, h.mains = false, false
		}
		w.remotes = append(w.remotes, h)
	}
}

// isRemote reports whether the host is a remote node.
func (h *host) isRemote() bool { return h.remote.name != "" }

// machines returns the hosts of all cluster nodes and remote nodes.
func (w *world) machines() []*host {
	if len(w.remotes) == 0 {
		return w.hosts
	}
	return slices.Concat(w.hosts, w.remotes)
}

// remoteAt returns the remote node with the given address, or nil.
func (w *world) remoteAt(address string) *host {
	for _, h := range w.remotes {
		if h.remote.address == address {
			return h
		}
	}
	return nil
}

// setGuestPower starts or stops the guest or container that rsc launches on a host.
func (w *world) setGuestPower(on *host, rsc string, up bool) {
	for _, h := range w.remotes {
		if h.remote.launcher != rsc {
			continue
		}
		if h.parent = nil; up {
			h.parent = on
		}
		h.setMains(up)
	}
}

// networkIndex returns the host's index in the network. A guest or container shares the index of its host.
func (h *host) networkIndex() int {
	for h.parent != nil {
		h = h.parent
	}
	return h.index
}

// unsettled returns the reason why the remote nodes have not settled, or "" if they have.
func (o *remoteSetup) unsettled(w *world) string {
	if o == nil {
		return ""
	}
	for _, h := range w.remotes {
		switch {
		case !h.power:
			return h.name + " is off"
		case h.remoted == nil:
			return "Pacemaker Remote does not run on " + h.name
		case len(h.remoted.clients) != 1:
			return fmt.Sprintf("%s has %d connections", h.name, len(h.remoted.clients))
		}
	}
	for _, rsc := range sortedKeys(o.pinned) {
		if !w.hostNamed(o.pinned[rsc]).machine.active[rsc] {
			return fmt.Sprintf("%s is not active on %s", rsc, o.pinned[rsc])
		}
	}
	if n := w.countActive("worker"); n != o.workers {
		return fmt.Sprintf("worker is active in %d containers", n)
	}
	return ""
}
