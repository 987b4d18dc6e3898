package simulator

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

const clusterName = "sim"

// plan describes the resources that are configured in a simulated cluster.
type plan struct {
	isVirtualIP map[string]bool
	virtualIPs  []string
	single      []string // resources that must be active on exactly one node
	clones      []string // resources that must be active on every node
	fences      bool     // whether fencing is enabled
	unprobed    bool     // whether the resource "unprobed" is configured
	// takesOverAtLease is true if the cluster property takeover is "lease".
	takesOverAtLease bool
	stressors        *stressors
	remotes          *remoteSetup
	workloads        *workloads
}

func newPlan(w *world) *plan {
	if w.opt.Workloads {
		return newWorkloadPlan(w)
	}
	out := newRemoteSetup(w)
	fences := w.opt.Fencing || out != nil || w.settings.flag("fencing", w.opt.Seed/2%2 == 1 && !w.opt.QuorumDevice)
	if fences {
		w.fences = newFenceState(w, out.machines())
	}
	if w.opt.Fencing || w.opt.QuorumDevice { // a minimal configuration, so that many seeds can be run
		// As in Pacemaker, an unfencing restarts the resources that are known to be active, and each join causes an unfencing.
		withUnprobed := (!fences || w.fences.layout != storageFabric) && !w.opt.Pair && w.hasUnprobed()
		single := []string{"vip", "db"}
		if w.opt.Pair {
			single = append(single, site)
		}
		return &plan{unprobed: withUnprobed, fences: fences, takesOverAtLease: w.takesOverAtLease(), virtualIPs: []string{"vip"},
			isVirtualIP: map[string]bool{"vip": true}, single: single}
	}
	var b *stressors
	if w.opt.Stress {
		b = newStressors(w.opt, len(w.conf.nodes))
		if len(b.list) == 0 {
			w.settings.reject("unknown stressor")
		}
	}
	return &plan{unprobed: out == nil && b == nil && w.hasUnprobed(), stressors: b, remotes: out, fences: fences,
		virtualIPs: []string{"vip", "ip"}, isVirtualIP: map[string]bool{"vip": true, "ip": true},
		single: []string{"vip", "db", "ip", "app"}, clones: []string{"ping"}}
}

func primitive(id, agent string) string {
	ops := ""
	for _, op := range []string{"start", "stop", "monitor"} {
		interval := "0s"
		if op == "monitor" {
			interval = "3s"
		}
		ops += fmt.Sprintf(`<op id="%s-%s" name="%s" interval="%s" timeout="3s"/>`, id, op, op, interval)
	}
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="heartbeat" type="%s"><operations>%s</operations></primitive>`, id, agent, ops)
}

// configure writes the plan into a new CIB. It includes everything that the controller would add, so that only clients
// change the configuration later.
func (p *plan) configure(doc *cib.Document, hosts int, f *fenceState) {
	for i := range hosts {
		doc.Section("nodes").AddChild(cib.NewElement("node", "id", fmt.Sprint(i+1), "uname", hostName(uint32(i+1))))
	}
	timeout := "8s"
	if f != nil && f.w.opt.Harmless {
		timeout = "60s"
	}
	set := cib.NewElement("cluster_property_set", "id", "cib-bootstrap-options")
	options := [][2]string{{"have-watchdog", fmt.Sprint(f != nil && f.sbd != nil)}, {"dc-version", version.DC}, {"cluster-infrastructure", "corosync"},
		{"cluster-name", clusterName}, {"stonith-enabled", fmt.Sprint(p.fences)}, {"no-quorum-policy", p.workloads.noQuorumPolicy()}, {"stonith-timeout", timeout}}
	var devices []string
	if f != nil {
		options, devices = append(options, f.options()...), f.resources()
		f.topology(doc)
	}
	if p.takesOverAtLease {
		options = append(options, [2]string{"takeover", "lease"})
	}
	for _, o := range options {
		set.AddChild(cib.NewElement("nvpair", "id", "cib-bootstrap-options-"+o[0], "name", o[0], "value", o[1]))
	}
	doc.Section("crm_config").AddChild(set)
	sticky := cib.NewElement("meta_attributes", "id", "build-resource-defaults") // the default that pcs sets for new clusters
	sticky.AddChild(cib.NewElement("nvpair", "id", "build-resource-stickiness", "name", "resource-stickiness", "value", "1"))
	doc.Section("rsc_defaults").AddChild(sticky)
	vip := primitive("vip", "IPaddr2")
	if f != nil {
		vip = strings.Replace(vip, "<operations>", `<meta_attributes id="vip-m"><nvpair id="vip-p" name="priority" value="10"/></meta_attributes><operations>`, 1)
	}
	db := primitive("db", "Dummy")
	if f != nil && p.takesOverAtLease { // db stands for the resources that only a reset stops
		db = strings.Replace(db, "<operations>", meta("db", "requires", "fencing")+"<operations>", 1)
	}
	resources := append(devices, vip, db)
	if p.isSingle(site) {
		resources = append(resources, primitive(site, "Dummy"))
	}
	if len(p.clones) > 0 {
		resources = append(resources, `<group id="web">`+primitive("ip", "IPaddr2")+primitive("app", "Dummy")+`</group>`,
			`<clone id="pings">`+primitive("ping", "Dummy")+`</clone>`)
	}
	addTo(doc, "resources", resources)
	if p.unprobed {
		configureUnprobed(doc)
	}
	p.stressors.configure(doc)
	p.remotes.configure(doc)
	p.workloads.configure(doc)
}

// checkCommand checks a command that d accepts. The command must have been decided in d's current view. A start also
// requires quorum (subject to no-quorum-policy), proof that a lost previous owner is off, and that no other member of
// the view runs the resource.
func (w *world) checkCommand(d *daemon, op ophistory.Op, decided uint64) {
	v := d.core.View()
	if decided != v.Ballot.Counter {
		w.fail("%s runs %s in %s, but the action was scheduled in view %d", d.h.name, op.Key(), v, decided)
	}
	if op.Operation == ophistory.Promote && w.plan.workloads != nil {
		w.checkPromotion(d)
	}
	if op.Operation != ophistory.Start {
		return
	}
	if !v.Quorum.Quorate && !w.plan.workloads.mayStartWithoutQuorum() && !w.plan.workloads.keepsUnpromoted(op.Rsc.ID) {
		w.fail("%s starts %s in %s, without a quorum", d.h.name, op.Rsc.ID, v)
	}
	if w.fences != nil {
		on := d.h
		if op.Node != "" {
			on = w.hostNamed(op.Node)
		}
		w.fences.checkProof(d, on, op.Rsc.ID)
	}
	// Fence devices are exempt. They are used from several nodes, and one may start before its previous node is fenced.
	if w.plan.isClone(op.Rsc.ID) || op.Rsc.Class == "stonith" {
		return
	}
	for _, h := range w.hosts {
		if h == d.h || !h.machine.active[op.Rsc.ID] || h.d == nil || h.stalled || h.cutOff {
			continue
		}
		if has := h.d.core.View(); has != nil && has.Ballot == v.Ballot {
			w.fail("%s starts %s, which is active on %s, a member of the same view", d.h.name, op.Rsc.ID, h.name)
		}
	}
}

func (p *plan) isClone(rsc string) bool {
	return slices.Contains(p.clones, rsc) || p.stressors.isClone(rsc) || p.workloads != nil && rsc == replicated
}

func (p *plan) unsettled(w *world) string {
	if p == nil {
		return ""
	}
	doc := w.hosts[0].d.core.Document()
	if p.stressors == nil && len(needingCleanup(doc)) > 0 {
		return "a start or a stop has failed"
	}
	for _, rsc := range p.single {
		if n := w.countActive(rsc); n != 1 {
			return fmt.Sprintf("%s is active on %d nodes", rsc, n)
		}
	}
	if n := w.countActive(unprobed); p.unprobed && n != 1 {
		return fmt.Sprintf("%s is active on %d nodes", unprobed, n)
	}
	for _, rsc := range p.clones {
		if n, want := w.countActive(rsc), len(w.members())+p.remotes.generalNodeCount(); n != want {
			return fmt.Sprintf("%s is active on %d of %d nodes", rsc, n, want)
		}
	}
	if why := cmp.Or(p.remotes.unsettled(w), p.workloads.unsettled(w)); why != "" {
		return why
	}
	for _, h := range w.machines() {
		if h.power && w.now <= h.machine.hangsUntil {
			return "an agent hangs on " + h.name
		}
		if h.cutOff {
			return h.name + " has no access to its storage"
		}
		if inStandby(doc, h) {
			return h.name + " is in standby"
		}
		if h.machine.active["ip"] != h.machine.active["app"] {
			return "the resources ip and app are not on the same node"
		}
	}
	return ""
}

func (w *world) countActive(rsc string) int {
	n := 0
	for _, h := range w.machines() {
		if h.machine.active[rsc] {
			n++
		}
	}
	return n
}

// heal ends all agent and fence device faults and cancels requests to leave.
func (p *plan) heal(w *world) {
	if p == nil {
		return
	}
	w.fences.heal()
	for _, h := range w.machines() {
		clear(h.machine.faults)
		if d := h.d; d != nil {
			d.runOrDefer(arrival, func() { d.engine.cancelLeave() })
		}
	}
}
