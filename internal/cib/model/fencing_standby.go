package model

import (
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/option"
)

// applyFencingStandby puts the cluster nodes in standby that the DC has marked after repeated fencing.
func (u *unpacker) applyFencingStandby() {
	if u.Config.Score(option.FencingStandbyThreshold) <= 0 {
		return
	}
	for _, n := range u.Nodes {
		fencings := fencingstandby.Fencings(n.XML)
		if fencings > 0 && n.Kind == Member && !n.Standby && !fencingstandby.Ended(n.State) {
			n.Standby, n.StandbyAfterFencings = true, fencings
		}
	}
}
