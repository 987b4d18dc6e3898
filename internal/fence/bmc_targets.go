package fence

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
)

// A BMC switches off its own machine, whichever node the cluster means. Its success would then prove nothing, and the
// machine that it hits may be the last healthy one. A BMC is therefore used for one node at most:
//
//   - for the node that its GUID identifies, or else
//   - for the only node that the configuration assigns to it.

// bmcTargets determines the node for which each BMC may be used.
type bmcTargets struct {
	identities Identities
	// nodes lists the cluster nodes and the remote nodes.
	nodes []string
	// guidReaders lists the IDs of the devices that can read a GUID.
	guidReaders []string
	// named holds the nodes that a host list, a host map or a fencing level assigns to each BMC. implied holds those
	// for which a device with that BMC would be tried, because it accepts any name.
	named, implied map[BMC][]string
}

// newBMCTargets returns nil if no device is a BMC. devicesOn returns the devices with the parameters that they have on
// a node. hasRules is true if those depend on the node.
func newBMCTargets(doc *cib.Document, devicesOn func(node string) []Device, hasRules bool) *bmcTargets {
	if !slices.ContainsFunc(devicesOn(AnyNode), Device.HasBMCAgent) {
		return nil
	}
	members := cib.ClusterNodeNames(doc)
	t := &bmcTargets{identities: IdentitiesOf(doc), nodes: slices.Clone(members),
		named: map[BMC][]string{}, implied: map[BMC][]string{}}
	for _, d := range devicesOn(AnyNode) {
		if d.ReportsGUID() {
			t.guidReaders = append(t.guidReaders, d.ID)
		}
	}
	for _, use := range remotenode.Find(doc) {
		if use.Kind == remotenode.Link { // a guest node is fenced through its resource
			t.nodes = append(t.nodes, use.Resource)
		}
	}
	for _, target := range t.nodes {
		inLevels := slices.Concat(Levels(doc, target)...)
		for i := range devicesOn(AnyNode) {
			for _, executor := range members {
				d := devicesOn(executor)[i]
				if executor == target || d.Banned[executor] {
					continue
				}
				t.assign(d, target, inLevels)
				if !hasRules { // the device is the same on the other executors
					break
				}
			}
		}
	}
	return t
}

// assign records the BMC that d would contact for target. inLevels lists the devices of the target's fencing levels.
func (t *bmcTargets) assign(d Device, target string, inLevels []string) {
	isInLevel := slices.Contains(inLevels, d.ID)
	isExcludedByTopology := len(inLevels) > 0 && !isInLevel
	if d.Covers(target) == No || isExcludedByTopology {
		return
	}
	assigned := t.implied
	if isInLevel || d.HostCheck() == CheckStatic {
		assigned = t.named
	}
	if bmc := d.BMCFor(target); bmc != (BMC{}) && !slices.Contains(assigned[bmc], target) {
		assigned[bmc] = append(assigned[bmc], target)
	}
}

// assignedTo returns the nodes that the configuration assigns to a BMC. Named nodes take precedence.
func (t *bmcTargets) assignedTo(bmc BMC) []string {
	if named := t.named[bmc]; len(named) > 0 {
		return named
	}
	return t.implied[bmc]
}

// WrongMachine returns a clause that says why the device must not be used for a target that it covers. It returns ""
// unless the device is a BMC that controls another machine, or may.
func (d Device) WrongMachine(target string) string {
	t := d.bmcTargets
	if t == nil || d.Covers(target) == No {
		return ""
	}
	bmc := d.BMCFor(target)
	if bmc == (BMC{}) {
		return ""
	}
	// What the BMC reports takes precedence over the configuration.
	if node := t.identities.nodeBehind(d.ID, bmc, t.guidReaders); node != "" {
		if strings.EqualFold(node, target) {
			return ""
		}
		return fmt.Sprintf("the BMC of device %s reports that it controls %s", d.ID, node)
	}
	switch assigned := t.assignedTo(bmc); {
	case len(assigned) > 1:
		return fmt.Sprintf("the BMC of device %s controls one machine, but is configured for several nodes (%s)",
			d.ID, Abbreviate(assigned))
	case len(assigned) == 1 && assigned[0] != target && slices.Contains(t.nodes, target):
		// A host outside the cluster is exempt, because the assignments cover only nodes.
		return fmt.Sprintf("the BMC of device %s controls one machine, and is configured for %s", d.ID, assigned[0])
	}
	return ""
}

// WrongMachine returns the reasons why BMCs that cover a target are not used for it, as a clause, or "".
func (s *Devices) WrongMachine(doc *cib.Document, target string) string {
	var reasons []string
	for _, d := range s.On(AnyNode) {
		if reason := d.WrongMachine(target); reason != "" && MayUse(doc, d.ID, target) {
			reasons = append(reasons, reason)
		}
	}
	return strings.Join(reasons, ", and ")
}

// SharedBMCNodes returns the nodes among which the configuration does not decide, if it assigns several to the BMC that
// the device would contact for target. It ignores what the BMC has reported.
func (d Device) SharedBMCNodes(target string) []string {
	if d.bmcTargets == nil || d.Covers(target) == No {
		return nil
	}
	if assigned := d.bmcTargets.assignedTo(d.BMCFor(target)); len(assigned) > 1 {
		return assigned
	}
	return nil
}
