package simulator

import (
	"fmt"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/lease"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/fence"
)

// This file models package daemon/release in a pair with takeover=lease. The virtual IP and a service are releasable.
// The daemon ends them with the lease, and otherwise the watchdog process resets the machine.

// site is the releasable service of a pair.
const site = "site"

// announceRelease promises to release the releasable resources, and then tells the cluster that it may rely on that.
func (f *selfFenceClient) announceRelease() {
	d, e := f.d, f.d.engine
	if !d.h.w.opt.Pair || f.announcing || !d.h.holdsLease() || d.h.isOutdated {
		return
	}
	doc := d.core.Document()
	if doc.Configuration() != f.configuration {
		f.configuration, f.releasable = doc.Configuration(), stateless.Releasable(doc, d.h.name)
	}
	f.process.hasPromised = f.process.hasPromised || len(f.releasable) > 0
	if ops := stateless.Announce(cib.NodeState(doc, d.h.idText()), f.releasable); ops != nil {
		f.announcing = true
		e.requestSeq++
		request := txn.Request{ID: fmt.Sprintf("%s-releases-%d", e.uuid, e.requestSeq), Ops: ops}
		e.submit(request, func(error) { f.announcing = false })
	}
}

// isReleaseOverdue reports whether the watchdog process must reset the machine to keep the daemon's promise.
func (p *selfFencer) isReleaseOverdue() bool {
	h := p.h
	return p.hasPromised && p.release.IsOverdue(h.now(), fence.ReleaseEvidence{
		MustRelease: h.machine.hasVirtualIP() || h.machine.active[site],
		LeaseExpiry: h.leaseExpiry,
		Guard:       lease.Guard(p.evidence.Tolerance),
	})
}

// excluded releases the promised resources of a node that has learned of its exclusion, before it can join a view.
func (d *daemon) excluded() {
	d.mustRevoke = false
	if d.selfFence == nil || !d.selfFence.process.hasPromised {
		return
	}
	d.h.w.logf("%s: learns of its exclusion", d.h.name)
	d.engine.withdraw()
}

// killsWithLease reports whether the node has promised to kill a service at the end of its lease.
func (h *host) killsWithLease(rsc string) bool {
	return rsc == site && h.watchdog.process != nil && h.watchdog.process.hasPromised
}

// killPromised kills the service that the node has promised to release. The core then stops it without a DC.
func (e *executor) killPromised() {
	if m := e.h.machine; m.active[site] && e.h.killsWithLease(site) {
		m.setActive(site, false)
		e.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect { return c.Killed(now, []lrm.KilledResource{{ID: site}}) })
	}
}

// localResultDelay returns the time until the DC learns that an action of its own has ended. It repeats a monitor that a
// killed resource refuses until that resource has stopped, so the virtual clock must advance meanwhile.
func (e *engine) localResultDelay() time.Duration {
	if e.d.h.killsWithLease(site) {
		return 2 * time.Millisecond
	}
	return 0
}
