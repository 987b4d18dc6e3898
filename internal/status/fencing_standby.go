package status

import (
	"fmt"
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// FencingStandbyWarnings returns a warning for each node that is braked because it was fenced repeatedly.
func (v *View) FencingStandbyWarnings() (list []finding.Finding) {
	for _, n := range v.Nodes {
		if n.brake != nil {
			list = append(list, *n.brake)
		}
	}
	return list
}

func brakeWarning(n *model.Node) *finding.Finding {
	if !n.Brake.Engaged() {
		return nil
	}
	return new(finding.NodeStandby.Warningf("Node %s %s", n.Name, n.Brake.State(n.Online)).OnNodes(n.Name).Continued(". %s.", BrakeEffect(n)).
		WithFix("Fix the cause, then run '%s'", remedy.CommandLine(BrakeRelease(n)...)))
}

// BrakeEffect returns the sentences that say what the brake does to n and its failed resources, without the last period.
func BrakeEffect(n *model.Node) string {
	text := n.Brake.Effect(n.Online)
	for _, r := range n.PresumedStopped {
		text += fmt.Sprintf(". The probe and the stop of %s failed there. It counts as stopped, because the cluster has not "+
			"started it since the fencing: make sure that it does not start at boot", r.ConfiguredID())
	}
	for _, r := range n.BlockedByBrake {
		text += fmt.Sprintf(". %s failed there and is blocked. To recover it by fencing, run 'pcs stonith fence %s'",
			r.ConfiguredID(), n.Name)
	}
	return text
}

// BrakeRelease returns the steps that remove the brake of n. They begin with the cleanup of the failures that would get
// the node fenced without it.
func BrakeRelease(n *model.Node) (steps []remedy.Step) {
	for _, r := range slices.Concat(n.PresumedStopped, n.BlockedByBrake) {
		for r.InBundle() && r.Parent != nil { // commands do not accept the implicit resources of a bundle
			r = r.Parent
		}
		steps = append(steps, remedy.Cleanup{Resource: r.ConfiguredID(), IsFenceDevice: r.IsFenceDevice})
	}
	return append(steps, remedy.EndNodeMode{Node: n.Name, Mode: "standby"})
}
