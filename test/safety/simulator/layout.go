package simulator

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/test/safety/histories"
)

// layoutOptions lists the options of a layout line. The seed determines the timing, and the details that have no option: the
// parameters of the stressors and of the remote connections.
const layoutOptions = "seed nodes spares tolerance weighted weight tie-breaker last-man-standing wait-for-all two-node large-cluster " +
	"clients fencing unprobed policy devices delay protected action-off trusted sbd watchdog disks delay-start stressor remotes guest bundle " +
	"algorithm tie keep-active timeout heuristics upstream outdated-qnetd takeover tls outdated database"

// newWorld returns a cluster whose machines have not booted yet.
func newWorld(opt Options) *world {
	w := &world{conf: &configuration{}, rnd: rand.New(rand.NewPCG(opt.Seed, 0x67706373)), now: time.Second, described: map[string]bool{},
		views: map[term]string{}, storedCIBs: map[storedVersion][]byte{}, saved: map[string]bool{}, stats: Stats{ByKind: map[string]int{}}}
	w.setOptions(opt)
	n := w.pickClusterSize()
	w.stats.Nodes = n
	w.configure(n)
	if w.reconfigures {
		w.spareHosts = 1 + w.rnd.IntN(2)
	}
	w.spareHosts = w.settings.number("spares", w.spareHosts, 0, 0, 2)
	w.reconfigures = w.spareHosts > 0
	w.largeCluster = w.settings.number("large-cluster", int(opt.Seed%4), 0, 0, 16)
	doc := w.initialCIB()
	if w.fences != nil && !opt.Harmless && opt.Seed%3 != 2 {
		w.conf.tolerance = 3 * token
	}
	w.conf.tolerance = max(w.settings.duration("tolerance", w.conf.tolerance, token), token/2)
	w.addHosts(n+w.spareHosts, doc)
	clients := 2 + w.rnd.IntN(3)
	if w.opt.Fencing || opt.QuorumDevice || opt.Remote || opt.Workloads { // each change makes every engine read the CIB again
		clients = 1
	}
	for i := range w.settings.number("clients", clients, 0, 0, 8) {
		w.clients = append(w.clients, &client{w: w, n: i})
	}
	w.chooseOutdatedNodes()
	w.reportSetup()
	return w
}

// setOptions sets w.settings, and w.opt with the options that its kind implies.
func (w *world) setOptions(opt Options) {
	w.settings = options{w, opt.layout, opt.layout == nil}
	if opt.layout == nil {
		w.settings.line = histories.Line{opt.Kind(), fmt.Sprint("seed=", opt.Seed)}
		if opt.Stressor != "" {
			w.settings.line = append(w.settings.line, "stressor="+opt.Stressor)
		}
	}
	if opt.Harmless {
		sbd := w.settings.choice("sbd", []int{0, 1, 2, 0, 1, 0}[opt.Seed%6], "none", "watchdogs", "disks")
		opt.Fencing, opt.Watchdogs, opt.Disks = true, sbd == 1, sbd == 2
	}
	if opt.Pair {
		opt.Watchdogs, opt.QuorumDevice = true, true
	}
	opt.Fencing = opt.Fencing || opt.Disks || opt.Watchdogs
	opt.Engine = opt.Engine || opt.Fencing || opt.Stress || opt.Remote || opt.QuorumDevice || opt.Workloads
	w.opt = opt
}

// pickClusterSize returns the number of nodes. It also chooses the quorum options that depend on it.
func (w *world) pickClusterSize() int {
	opt, votes := w.opt, &w.conf.votes
	n := 3 + w.rnd.IntN(3)
	if w.chance(5) {
		n = 6 + w.rnd.IntN(2)
	}
	w.reconfigures = !opt.Engine && (opt.Seed%11 == 2 || opt.Seed%11 == 5)
	switch {
	case opt.Pair:
		w.setUpQuorumDevice(2)
		return 2
	case opt.Harmless:
		n = 2 + w.rnd.IntN(3)
		w.reconfigures = n > 2
	case opt.Fencing && opt.Seed%2 == 0 && !opt.Watchdogs, !opt.Engine && !w.reconfigures && opt.Seed%8 == 1:
		n = 2
	case opt.QuorumDevice:
		n = []int{2, 2, 2, 4, 4, 3}[w.rnd.IntN(6)]
	case opt.Fencing || opt.Remote || opt.Workloads: // more members would only add replication work
		n = 3 + w.rnd.IntN(4)/3
	}
	if n = w.settings.number("nodes", n, 3, 2, 16); opt.QuorumDevice {
		w.setUpQuorumDevice(n)
	} else if n == 2 && !opt.Watchdogs {
		votes.TwoNode = option(&w.settings, "two-node", true, true, strconv.ParseBool)
	}
	return n
}

// harmlessTolerance returns token + consensus for n nodes, with Corosync's defaults or a token that vendors recommend.
func (w *world) harmlessTolerance(n int) time.Duration {
	configured := []time.Duration{3 * time.Second, 3 * time.Second, time.Second, 5 * time.Second}[w.rnd.IntN(4)]
	return (configured + time.Duration(n-2)*650*time.Millisecond) * 22 / 10
}

// initialCIB returns the CIB that all nodes start with.
func (w *world) initialCIB() *cib.Document {
	doc := cib.New(version.Schema, version.Features)
	if w.opt.Engine {
		w.plan = newPlan(w)
		w.plan.configure(doc, len(w.conf.nodes), w.fences)
	}
	doc.Section("crm_config").AddChild(cib.NewElement("cluster_property_set", "id", "sim"))
	w.configureDatabase(doc)
	return doc
}

// addHosts creates the machines and their network. n is the number of cluster nodes, including the spare ones.
func (w *world) addHosts(n int, doc *cib.Document) {
	for id := range uint32(n) {
		w.hosts = append(w.hosts, newHost(w, id+1, doc))
	}
	if w.plan != nil {
		w.plan.remotes.build(w)
	}
	if w.qnetd != nil {
		w.qnetd.h = newHost(w, uint32(len(w.hosts)+len(w.remotes)+1), nil)
		w.qnetd.h.name = "qnetd"
	}
	w.net, w.firstConf = newNetwork(len(w.machines())+1), w.conf
	for _, h := range w.members() {
		h.conf = w.conf
	}
}
