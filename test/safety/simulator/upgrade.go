package simulator

import (
	"slices"

	"gpcs/internal/base/version"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/membership"
)

// This file simulates rolling upgrades. An outdated node runs this release's code, but supports only the feature level of the
// previous release. The code therefore takes the paths for a mixed cluster. "make compat" runs the real previous release.

// chooseOutdatedNodes applies the layout option "outdated". One seed in five has such nodes.
func (w *world) chooseOutdatedNodes() {
	var drawn []*host
	if w.opt.Seed%5 == 4 {
		for _, i := range w.rnd.Perm(len(w.hosts))[:1+w.rnd.IntN(len(w.hosts))] {
			drawn = append(drawn, w.hosts[i])
		}
	}
	for _, h := range w.settings.nodes("outdated", drawn) {
		h.isOutdated, w.hadOutdatedNodes = true, true
	}
}

// features returns the features of the release that is installed on h.
func (h *host) features() membership.Features {
	f := membership.Features{Level: cluster.FeatureLevel, Oldest: cluster.OldestLevel, Set: version.Features}
	if h.isOutdated {
		f.Level = cluster.OldestLevel
	}
	return f
}

// upgradeStep installs this release and restarts the daemon, as the package does. Resources keep running.
func (w *world) upgradeStep(s *step) {
	s.h.isOutdated = false
	w.restartStep(s)
}

// checkViewLevel checks that a view works at the highest feature level that all its members support.
func (w *world) checkViewLevel(v *membership.View) {
	want := cluster.FeatureLevel
	if slices.ContainsFunc(v.Members, func(m membership.Peer) bool { return w.hosts[m.ID-1].wasOutdated[m.Incarnation] }) {
		want = cluster.OldestLevel
	}
	if v.Level != want {
		w.fail("view %s has the feature level %d, but its members support %d", v, v.Level, want)
	}
}

// rollingUpgrade upgrades the outdated nodes one at a time. Each period is calm, so the oracle allows no stop and no fencing.
func (g *generator) rollingUpgrade() {
	for _, h := range g.w.hosts {
		if h.isOutdated {
			g.addOn(h, "upgrade "+shortOption)
			g.add("settle")
		}
	}
}
