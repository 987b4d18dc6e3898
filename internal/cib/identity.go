package cib

// The tags of the status elements that record which machine a node runs on, and which machine a BMC controls. Package
// fence defines their IDs and digests.
const (
	MachineIdentityTag = "machine_identity"
	BMCIdentityTag     = "bmc_identity"
)

// IdentityDigests returns the digests of the recorded machines and BMCs, by the ID of their element.
func IdentityDigests(doc *Document) map[string]string {
	digests := map[string]string{}
	if status := doc.Find("status"); status != nil {
		for _, e := range status.ChildElements() {
			if e.Tag == MachineIdentityTag || e.Tag == BMCIdentityTag {
				digests[ID(e)] = Value(e, "digests")
			}
		}
	}
	return digests
}
