package fence

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// MayUnfence reports whether the configuration may have a device with provides=unfencing. It does not unpack the CIB.
func MayUnfence(doc *cib.Document) bool { return cib.ContainsPair(doc.Find("resources"), "provides") }

// IsOnlyCutOff reports whether the node's last fencing has cut it off from its storage, and is not known to have
// removed its power too. It is false once the cluster has unfenced the node. Such a node may still be running, and can
// regain its access.
func IsOnlyCutOff(doc *cib.Document, node string) bool {
	if CutOffBy(doc, node) == "" {
		return false
	}
	r, found := lastFencing(doc, node)
	return found && UsedFabric(doc, r) && !r.usedDevice(doc, Device.OffMeansNoPower)
}

// lastFencing returns the record of the node's latest successful fencing.
func lastFencing(doc *cib.Document, node string) (Record, bool) {
	for _, r := range slices.Backward(Records(doc)) {
		if r.Target == node && r.IsCompletedFencing() {
			return r, true
		}
	}
	return Record{}, false
}

// usedDevice reports whether the record names a device that is still configured and satisfies match.
func (r Record) usedDevice(doc *cib.Document, match func(Device) bool) bool {
	used := strings.Split(r.Device, ",")
	return slices.ContainsFunc(DevicesOf(doc, unknownTime).On(AnyNode), func(d Device) bool {
		return slices.Contains(used, d.ID) && match(d)
	})
}

// WasFabricFenced reports whether the node's last successful fencing used a device with provides=unfencing. Such a node
// may have stayed up.
func WasFabricFenced(doc *cib.Document, node string) bool {
	r, found := lastFencing(doc, node)
	return found && UsedFabric(doc, r)
}

// CutOffBy returns the ID of the latest record in which a device with provides=unfencing has fenced the node or
// reported it as fenced, if the cluster has yet to unfence it. Otherwise it returns "". Such a node may still run
// resources that have since been recovered elsewhere.
func CutOffBy(doc *cib.Document, node string) string {
	// Each node calls this function for every new CIB. These checks avoid parsing the records and unpacking the CIB.
	if n, _ := Count(doc); n == 0 || !MayUnfence(doc) {
		return ""
	}
	for _, r := range slices.Backward(Records(doc)) {
		if r.Target != node {
			continue
		}
		if r.isUnfencingOf(node) {
			return ""
		}
		if r.showsCutOff(doc) && !Disabled(doc, unknownTime) { // without fencing, nothing would ever unfence the node
			return r.ID
		}
	}
	return ""
}

// showsCutOff reports whether a record other than a successful unfencing shows that its target has lost its storage.
func (r Record) showsCutOff(doc *cib.Document) bool {
	if r.Action == On { // the unfencing has failed, because a device reported the target as cut off
		return r.Fabric
	}
	return r.IsCompletedFencing() && UsedFabric(doc, r)
}

// LastUnfencing returns the ID of the record of the node's latest unfencing, or "".
func LastUnfencing(doc *cib.Document, node string) string {
	if doc == nil || !MayUnfence(doc) {
		return ""
	}
	for _, r := range slices.Backward(Records(doc)) {
		if r.isUnfencingOf(node) {
			return r.ID
		}
	}
	return ""
}

// IsUnfencingOutdated reports whether the node's devices have changed since its latest unfencing, or have never
// unfenced it. digest is the Record.Digest that an unfencing would have now. A record without a digest, such as one
// from release 0.3.0, shows nothing about the parameters. The devices' status could then be about other disks than
// those that the node uses.
func IsUnfencingOutdated(doc *cib.Document, node, digest string) bool {
	records := Records(doc)
	mayBeUnfenced := MayLackOlder(records) // the record may have been dropped from the CIB
	recorded := digest
	for _, r := range records {
		if r.isUnfencingOf(node) {
			mayBeUnfenced = true
			recorded = cmp.Or(r.Digest, recorded)
		}
	}
	// A digest has one entry for each device, which ends with a comma. A device that has been removed does not matter.
	isUnrecorded := func(entry string) bool { return !strings.Contains(","+recorded, ","+entry) }
	return !mayBeUnfenced || slices.ContainsFunc(strings.SplitAfter(digest, ","), isUnrecorded)
}

// isUnfencingOf reports whether the record is that of a successful unfencing of the node.
func (r Record) isUnfencingOf(node string) bool {
	return r.Target == node && r.Action == On && r.State == Success
}

// CarryOverDigests updates the records in after to match model.CarryOverUnfencing, which has changed the nodes'
// digests. A node's next unfencing is then still recognized as a repetition.
func CarryOverDigests(before, after *cib.Document) {
	for _, state := range cib.NodeStates(after) {
		newEntries := digestEntries(after, cib.ID(state))
		for i, oldEntry := range digestEntries(before, cib.ID(state)) {
			if oldEntry != "" && i < len(newEntries) && oldEntry != newEntries[i] {
				replaceDigest(after, cib.NodeName(state), oldEntry, newEntries[i])
			}
		}
	}
}

// digestEntries returns the entries, one for each device, of the digest in a node's attribute.
func digestEntries(doc *cib.Document, nodeID string) []string {
	digest := ""
	for _, pair := range cib.Transient(cib.NodeState(doc, nodeID)) {
		if cib.Name(pair) == model.SecureDigestsAttribute {
			digest = cib.PairValue(pair)
			break
		}
	}
	return strings.SplitAfter(digest, ",")
}

// UsedFabric reports whether a fencing used a device with provides=unfencing. The record remembers that, because the
// device can be replaced while its target is cut off. For the records of earlier releases, the configuration decides.
func UsedFabric(doc *cib.Document, r Record) bool {
	if r.Fabric {
		return true
	}
	return MayUnfence(doc) && r.usedDevice(doc, func(d Device) bool { return d.Unfences })
}
