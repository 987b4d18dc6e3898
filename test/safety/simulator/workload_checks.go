package simulator

import (
	"maps"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/quorum"
)

// hostOf returns the first node on which a resource is active, or nil.
func (w *world) hostOf(rsc string) *host {
	if i := slices.IndexFunc(w.hosts, func(h *host) bool { return h.machine.active[rsc] }); i >= 0 {
		return w.hosts[i]
	}
	return nil
}

// checkLiveMigration checks that standby moves the migratable resource without a restart.
func (w *world) checkLiveMigration() {
	source, before := w.hostOf(migratable), w.stats.Migrations
	w.submitStandby(source, "on")
	w.runUntil(w.now+3*token, nil)
	if target := w.hostOf(migratable); target == nil || target == source || w.stats.Migrations != before+1 {
		w.fail("standby of %s led to %d live migrations of %s, want 1", source.name, w.stats.Migrations-before, migratable)
	}
	w.submitStandby(source, "off")
	w.awaitRest()
}

// checkMaintenanceMode checks that neither failures nor a daemon restart change any resource in maintenance-mode, and
// that the failures are recovered afterwards.
func (w *world) checkMaintenanceMode() {
	w.submitChange("maintenance-mode begins", cib.Op{Kind: cib.Modify, XML: maintenanceModeXML(true)})
	w.runUntil(w.now+token, nil)
	w.hostOf("db").machine.crash("db")
	w.hostOf(promotedRole).machine.crash(promotedRole)
	before := w.activeResources()
	w.restart(w.hosts[w.rnd.IntN(len(w.hosts))], w.between(0, token/4))
	w.runUntil(w.now+5*token, nil)
	w.expectActive("in maintenance-mode", before)
	w.submitChange("maintenance-mode ends", cib.Op{Kind: cib.Delete, Path: maintenancePath})
	w.awaitRest()
}

// activeResources returns the sorted names of the active resources of each node, without fence devices.
func (w *world) activeResources() map[*host][]string {
	active := map[*host][]string{}
	for _, h := range w.hosts {
		active[h] = slices.DeleteFunc(slices.Sorted(maps.Keys(h.machine.active)), func(rsc string) bool {
			return rsc != replicated && !w.plan.isSingle(rsc)
		})
	}
	return active
}

func (w *world) expectActive(when string, want map[*host][]string) {
	got := w.activeResources()
	for _, h := range w.hosts {
		if !slices.Equal(got[h], want[h]) {
			w.fail("%s, %s runs %q, want %q", when, h.name, got[h], want[h])
		}
	}
}

// checkNoQuorumPolicy partitions every node from every other, and checks that each node applies no-quorum-policy.
func (w *world) checkNoQuorumPolicy() {
	votes, policy := w.conf.votes, w.plan.workloads.policy
	quorateAlone := func(id uint32) bool { return votes.IsQuorum([]uint32{id}, quorum.Memory{Last: w.conf.nodes}, false) }
	if votes.LastManStanding || slices.ContainsFunc(w.conf.nodes, quorateAlone) {
		return
	}
	want, boots := w.activeResources(), map[*host]int{}
	for _, h := range w.hosts {
		boots[h] = h.boots
		switch policy {
		case "stop":
			want[h] = nil
		case "demote":
			want[h] = []string{replicated}
		}
	}
	w.logf("FAULT every node is partitioned, with no-quorum-policy=%s", policy)
	fences := policy == "fence" || policy == "ignore"
	w.forbidFencing = !fences
	w.destabilize(untilRest)
	for _, a := range w.hosts {
		for _, b := range w.hosts {
			if a != b {
				*w.net.blockCount(a.index, b.index)++
			}
		}
	}
	if fences {
		// With "ignore", the nodes fence each other until one is left or the partition ends.
		unfenced := func() int {
			return len(slices.DeleteFunc(slices.Clone(w.hosts), func(h *host) bool { return h.boots != boots[h] }))
		}
		survivors := map[string]int{"fence": 0, "ignore": 1}[policy]
		if !w.runUntil(w.now+2*fencingAllowance, func() bool { return unfenced() <= survivors }) {
			w.fail("with no-quorum-policy=%s, %d partitioned nodes were not fenced, want at most %d", policy, unfenced(), survivors)
		}
	} else {
		w.runUntil(w.now+8*token, nil)
		w.expectActive("without quorum and with no-quorum-policy="+policy, want)
	}
	w.forbidFencing = false // the first nodes to regain quorum may fence those that are still missing
	clear(w.net.blocked)
	w.awaitRest()
}
