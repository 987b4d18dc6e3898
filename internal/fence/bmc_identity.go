package fence

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// A BMC reports the GUID of its machine, which Linux shows as the product UUID. Each member records the GUIDs of its
// own machine in the CIB status, where they outlive the member. A member that uses an IPMI or Redfish device records
// the GUID of its BMC. Some BMCs report an unrelated GUID, and some machines share one. Only a GUID that exactly one
// node has therefore proves anything. The CIB holds digests, because a machine ID is confidential.

// placeholderGUID is the product UUID of many mainboards whose vendor has not set one.
const placeholderGUID = "03000200040005000006000700080009"

// GUIDSpellings returns a hexadecimal GUID in the byte orders of RFC 4122, SMBIOS and IPMI. BMCs use all three. It
// returns nil for a GUID that is malformed or a placeholder.
func GUIDSpellings(guid string) []string {
	b, err := hex.DecodeString(guid)
	if err != nil || len(b) != 16 {
		return nil
	}
	if bytes.Count(b, b[:1]) == len(b) { // such as all zeros or all ones
		return nil
	}
	smbios := slices.Clone(b) // the first three fields are little-endian
	for _, field := range [][]byte{smbios[:4], smbios[4:6], smbios[6:8]} {
		slices.Reverse(field)
	}
	ipmi := slices.Clone(b)
	slices.Reverse(ipmi)
	spellings := []string{hex.EncodeToString(b), hex.EncodeToString(smbios), hex.EncodeToString(ipmi)}
	if slices.Contains(spellings, placeholderGUID) {
		return nil
	}
	return spellings
}

func shortDigest(text string) string {
	sum := sha256.Sum256([]byte("gpcs identity " + text))
	return hex.EncodeToString(sum[:8])
}

// The colons prevent a clash with configuration IDs.
func machineRecordID(node string) string { return "gpcs:machine:" + node }

const bmcRecordPrefix = "gpcs:bmc:"

func bmcRecordID(device string, bmc BMC) string {
	return bmcRecordPrefix + device + bmcRecordSuffix(bmc)
}

func bmcRecordSuffix(bmc BMC) string { return ":" + shortDigest(bmc.Host+" "+bmc.Unit) }

// Identities holds the digests of the GUIDs in a CIB, by the ID of their record.
type Identities struct {
	digests map[string]string
	nodes   []string
}

// IdentitiesOf returns the GUIDs that doc records for machines and BMCs.
func IdentitiesOf(doc *cib.Document) Identities {
	return Identities{digests: cib.IdentityDigests(doc), nodes: cib.ClusterNodeNames(doc)}
}

// RecordMachine returns the change that records the hexadecimal GUIDs of a node's machine, or nil if none is needed.
func (ids Identities) RecordMachine(node string, guids []string) []cib.Op {
	var digests []string
	for _, guid := range guids {
		for _, spelling := range GUIDSpellings(guid) {
			digests = append(digests, shortDigest(spelling))
		}
	}
	return ids.record(cib.MachineIdentityTag, machineRecordID(node), strings.Join(digests, " "))
}

// RecordBMC returns the change that records the hexadecimal GUID that a device has read from a BMC, or nil if none is
// needed.
func (ids Identities) RecordBMC(device string, bmc BMC, guid string) []cib.Op {
	return ids.record(cib.BMCIdentityTag, bmcRecordID(device, bmc), shortDigest(guid))
}

// record returns the change that gives the record id the digests, or nil if it has them.
func (ids Identities) record(tag, id, digests string) []cib.Op {
	if ids.digests[id] == digests {
		return nil
	}
	return []cib.Op{cib.ModifyStatus(cib.NewElement(tag, "id", id, "digests", digests))}
}

// HasBMC reports whether a GUID is recorded for a device's BMC.
func (ids Identities) HasBMC(device string, bmc BMC) bool {
	return ids.digests[bmcRecordID(device, bmc)] != ""
}

// NodeWithGUID returns the only node whose machine has a hexadecimal GUID, or "".
func (ids Identities) NodeWithGUID(guid string) string { return ids.nodeWithDigest(shortDigest(guid)) }

// nodeBehind returns the node that a device's BMC has identified as its machine, or "". If the device has not learned
// that itself, the other devices with that BMC decide, provided that they agree. readers lists the devices that read
// GUIDs. Other records are ignored, because nothing refreshes them.
func (ids Identities) nodeBehind(device string, bmc BMC, readers []string) (found string) {
	suffix := bmcRecordSuffix(bmc)
	nodeReadBy := func(device string) string { return ids.nodeWithDigest(ids.digests[bmcRecordPrefix+device+suffix]) }
	if node := nodeReadBy(device); node != "" && slices.Contains(readers, device) {
		return node
	}
	for _, other := range readers {
		switch node := nodeReadBy(other); {
		case node == "":
		case found == "":
			found = node
		case node != found:
			return ""
		}
	}
	return found
}

// nodeWithDigest returns the node whose machine has a GUID with the given digest. It returns "" if no node has one, or
// if several do. A GUID that two machines share does not show which of them a BMC controls.
func (ids Identities) nodeWithDigest(digest string) (found string) {
	if digest == "" {
		return ""
	}
	for _, node := range ids.nodes {
		if !strings.Contains(ids.digests[machineRecordID(node)], digest) {
			continue
		}
		if found != "" {
			return ""
		}
		found = node
	}
	return found
}
