package model

import (
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
)

// Transient node attributes that record the parameters with which a node was unfenced.
// Each holds one entry per device, and each entry ends with a comma.
const (
	AllDigestsAttribute    = "#digests-all"
	SecureDigestsAttribute = "#digests-secure"
)

// UnfencingDigests returns the entries that the unfencing attributes would hold for a device with its current
// parameters. The entries have no trailing comma.
func (c *Cluster) UnfencingDigests(device *Resource, n *Node) (all, secure string) {
	values := c.OpParams(n, c.FindOp(device, "on", 0, true))
	values.SetDefaults(c.Params(device, n))
	prefix := device.ID + ":" + device.Type + ":"
	return prefix + digest.Operation(values, 0), prefix + digest.Secure(WithoutFencerParams(values), SecretParams)
}

// UnfencedWith reports whether a node was last unfenced with the current parameters of a device.
func (c *Cluster) UnfencedWith(device *Resource, n *Node) bool {
	all, _ := c.UnfencingDigests(device, n)
	return strings.Contains(","+n.Attributes.Get(AllDigestsAttribute), ","+all+",")
}

// CarryOverUnfencing updates the status section of after so that changing a device's parameters does not trigger
// unfencing again. A node that was unfenced with the old parameters (in before) is recorded as unfenced with the new
// ones. now is a Unix time.
func CarryOverUnfencing(before, after *cib.Document, id string, nodes []string, now int64) error {
	was, err := Unpack(before, now)
	if err != nil {
		return err
	}
	is, err := Unpack(after, now)
	if err != nil {
		return err
	}
	for _, name := range nodes {
		oldNode, newNode := was.Node(name), is.Node(name)
		for _, oldDevice := range was.All {
			newDevice := is.Resource(oldDevice.ID)
			if oldDevice.ConfiguredID() != id || newDevice == nil || newNode == nil || oldNode == nil || !was.UnfencedWith(oldDevice, oldNode) {
				continue
			}
			oldAll, oldSecure := was.UnfencingDigests(oldDevice, oldNode)
			newAll, newSecure := is.UnfencingDigests(newDevice, newNode)
			state := cib.NodeState(after, newNode.ID)
			replaceDigest(state, AllDigestsAttribute, oldAll, newAll)
			replaceDigest(state, SecureDigestsAttribute, oldSecure, newSecure)
		}
	}
	return nil
}

func replaceDigest(state *cib.Element, attribute, from, to string) {
	if state == nil {
		return
	}
	for _, pair := range state.FindElements("transient_attributes/instance_attributes/nvpair") {
		if cib.Value(pair, "name") == attribute {
			pair.CreateAttr("value", strings.Replace(","+cib.Value(pair, "value"), ","+from+",", ","+to+",", 1)[1:])
		}
	}
}
