package simulator

import (
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/replica"
	"gpcs/test/safety/oracle"
)

// isSurvivor reports whether this node is alone in a two-node cluster and its status shows its peer as fenced or shut
// down. A change that such a node acknowledges must never be lost.
func (d *daemon) isSurvivor() bool {
	w, v := d.h.w, d.core.View()
	// A node that is cut off from its storage stays up, and may unfence itself and fence the survivor in turn.
	if w.fences == nil || w.fences.layout == storageFabric || !w.conf.votes.TwoNode || v == nil || !v.Quorum.Quorate || len(v.Members) != 1 {
		return false
	}
	// A peer that was back during its fencing has quorum too, although it has not been admitted.
	if other := w.hosts[2-d.h.id].d; other != nil && other.core.View() != nil && other.core.View().Quorum.Quorate {
		return false
	}
	if w.hosts[2-d.h.id].editedAlone {
		return false // each node has fenced the other, and only one CIB can be kept
	}
	return d.showsPeerDown()
}

// noteLoneEdit maintains host.editedAlone. The edit may precede the fencing of the peer.
func (d *daemon) noteLoneEdit() {
	d.h.editedAlone = d.h.editedAlone || d.h.hasLoneEdit && d.showsPeerDown()
}

// showsPeerDown reports whether the status of this node of a pair shows the other one as fenced or shut down.
func (d *daemon) showsPeerDown() bool {
	peer := cib.NodeState(d.core.Document(), strconv.Itoa(int(3-d.h.id)))
	return peer != nil && peer.SelectAttrValue("expected", "") == "down"
}

// showedDiscardedEdit reports whether a read without a majority returned an edit that is not in the final CIB.
func (k *call) showedDiscardedEdit(final map[string]int64) bool {
	return k.shown != nil && slices.ContainsFunc(sortedKeys(changeMarkers(k.shown)), func(id string) bool { return final[id] == 0 })
}

// diskImage is a copy of what the cluster core keeps on a host's disk.
type diskImage struct {
	doc      *cib.Document
	lineage  membership.Lineage
	fallback membership.Lineage
	recent   []replica.Applied
	unshared replica.Unshared
	ballots  uint64
	kept     quorum.Memory
}

func (h *host) diskImage() diskImage {
	return diskImage{h.doc, h.lineage, h.fallback, h.recent, h.unshared, h.ballots, h.savedMemory}
}

// replaceDisk gives a host that is powered off a disk with other contents.
func (h *host) replaceDisk(image diskImage) {
	h.doc, h.lineage, h.fallback, h.recent, h.unshared = image.doc, image.lineage, image.fallback, image.recent, image.unshared
	h.unstored = nil
	h.ballots, h.savedMemory, h.memory, h.lastBallot = image.ballots, image.kept, image.kept.AfterBoot(), membership.Ballot{}
	h.diskGeneration++
}

// checkDiskLoss gives some nodes, possibly a majority, an empty disk or a disk restored from a snapshot, and starts
// them before the others. An empty CIB must not replace the configured one. A non-empty CIB may replace it, but
// then the replaced CIB must be saved. These faults break linearizability, so they come after the history has been checked.
func (w *world) checkDiskLoss() {
	w.mayLoseDisks = true
	hosts, restore := w.members(), w.chance(2)
	images := map[*host]diskImage{}
	for _, h := range hosts {
		images[h] = diskImage{doc: h.initialCIB}
		if restore {
			images[h] = h.diskImage()
		}
	}
	w.runClients()
	before := changeMarkers(w.first().d.core.Document())
	for _, h := range hosts {
		h.setMains(false)
	}
	w.destabilize(untilRest)
	w.opened, w.saved = nil, map[string]bool{} // ballot numbers will be reused
	fault := "empty disk"
	if restore {
		fault = "restored disk"
	}
	for _, at := range w.rnd.Perm(len(hosts))[:1+w.rnd.IntN(len(hosts)-1)] {
		w.logf("FAULT %s on %s", fault, hosts[at].name)
		w.stats.Faults++
		w.stats.ByKind[fault]++
		hosts[at].replaceDisk(images[hosts[at]])
		hosts[at].setMains(true)
	}
	w.runUntil(w.now+3*token, nil)
	edited, losses, outcome := w.chance(2), w.stats.Lost, oracle.Kept
	if restore || edited {
		outcome = oracle.Replaceable
	}
	for _, id := range sortedKeys(before) {
		w.report(oracle.Event{Kind: oracle.Change, ID: id, Node: "any node", Outcome: outcome})
	}
	if edited {
		w.runClients()
	}
	for _, h := range hosts {
		h.setMains(true)
	}
	if w.awaitRest(); w.violation != nil {
		return
	}
	w.reportStored()
	if !restore && !edited && w.stats.Lost != losses {
		w.fail("a node reports lost changes, although nothing was lost")
	}
}

// runClients lets the clients send requests for a while, and waits until all nodes have stored the changes.
func (w *world) runClients() {
	for _, c := range w.clients {
		c.stopped = false
		c.next()
	}
	w.runUntil(w.now+2*token, nil)
	w.stopClients()
	w.runUntil(w.now+token, nil)
}
