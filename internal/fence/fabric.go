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

// IsOnlyCutOff reports whether the node's last fencing has cut it off from its storage, and is not known to have removed its
// power too. It is false once the cluster has unfenced the node.
func IsOnlyCutOff(doc *cib.Document, node string) bool {
	if CutOffBy(doc, node) == "" {
		return false
	}
	for _, r := range slices.Backward(Records(doc)) {
		if r.Target == node && r.IsCompletedFencing() {
			used := strings.Split(r.Device, ",")
			return UsedFabric(doc, r) && !slices.ContainsFunc(DevicesOf(doc, 0).On(""), func(d Device) bool {
				return d.OffMeansNoPower() && slices.Contains(used, d.ID)
			})
		}
	}
	return false
}

// WasFabricFenced reports whether the node's last successful fencing used a device with provides=unfencing. Such a node
// may have stayed up.
func WasFabricFenced(doc *cib.Document, node string) bool {
	for _, r := range slices.Backward(Records(doc)) {
		if r.Target == node && r.IsCompletedFencing() {
			return UsedFabric(doc, r)
		}
	}
	return false
}

// CutOffBy returns the ID of the latest record in which a device with provides=unfencing has fenced the node or reported
// it as fenced, if the cluster has yet to unfence it. Otherwise it returns "". Such a node may still run resources that
// have since been recovered elsewhere.
func CutOffBy(doc *cib.Document, node string) string {
	// Each node calls this function for every new CIB. These checks avoid parsing the records and unpacking the CIB.
	if n, _ := Count(doc); n == 0 || !MayUnfence(doc) {
		return ""
	}
	for _, r := range slices.Backward(Records(doc)) {
		switch {
		case r.Target != node:
		case r.Action == On && r.State == Success:
			return ""
		case (r.Action == On && r.Fabric || r.IsCompletedFencing() && UsedFabric(doc, r)) && !Disabled(doc, 0):
			return r.ID
		}
	}
	return ""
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

// IsUnfencingOutdated reports whether the node's devices have changed since its latest unfencing, or have never unfenced it. digest
// is the Record.Digest that an unfencing would have now. A record without a digest, such as one from
// release 0.3.0, shows nothing about the parameters.
func IsUnfencingOutdated(doc *cib.Document, node, digest string) bool {
	records := Records(doc)
	isKnown, recorded := MayLackOlder(records), digest
	for _, r := range records {
		if r.isUnfencingOf(node) {
			isKnown, recorded = true, cmp.Or(r.Digest, recorded)
		}
	}
	return !isKnown ||
		slices.ContainsFunc(strings.SplitAfter(digest, ","), func(device string) bool { return !strings.Contains(","+recorded, ","+device) })
}

func (r Record) isUnfencingOf(node string) bool {
	return r.Target == node && r.Action == On && r.State == Success
}

// CarryOverDigests updates the records in after to match model.CarryOverUnfencing, which has changed the nodes' digests. A node's
// next unfencing is then still recognized as a repetition.
func CarryOverDigests(before, after *cib.Document) {
	digestOf := func(doc *cib.Document, nodeID string) string {
		for _, pair := range cib.Transient(cib.NodeState(doc, nodeID)) {
			if cib.Name(pair) == model.SecureDigestsAttribute {
				return cib.PairValue(pair)
			}
		}
		return ""
	}
	for _, state := range cib.NodeStates(after) {
		is := strings.SplitAfter(digestOf(after, cib.ID(state)), ",")
		for i, was := range strings.SplitAfter(digestOf(before, cib.ID(state)), ",") {
			if was != "" && i < len(is) && was != is[i] {
				replaceDigest(after, cib.NodeName(state), was, is[i])
			}
		}
	}
}

// UsedFabric reports whether a fencing used a device with provides=unfencing. The record remembers that, because the device
// can be replaced while its target is cut off. For the records of earlier releases, the configuration decides.
func UsedFabric(doc *cib.Document, r Record) bool {
	if r.Fabric || !MayUnfence(doc) {
		return r.Fabric
	}
	used := strings.Split(r.Device, ",")
	return slices.ContainsFunc(DevicesOf(doc, 0).On(""), func(d Device) bool { return d.Unfences && slices.Contains(used, d.ID) })
}
