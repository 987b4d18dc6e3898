package tool

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
)

// ResolveNode returns place with the ID and the name of a node filled in. An empty name selects the calling agent's
// node, or else the local node. If the CIB is a file, the name of the local node is the host name.
func (t *Invocation) ResolveNode(ctx context.Context, doc *cib.Document, place crmtools.AttributePlace, node string) (crmtools.AttributePlace, error) {
	if node == "" || node == "auto" || node == "localhost" {
		if node = callingAgentNode(); node == "" && t.CIBFile() != "" {
			node, _ = os.Hostname()
		} else if node == "" {
			state, err := t.RunningState(ctx)
			if err != nil {
				return place, console.Fail("Could not get node name: the cluster is stopped on this node")
			}
			node = state.Node
		}
	}
	id := crmtools.NodeID(doc, node, t.CIBFile() == "")
	if id == "" {
		return place, console.Fail("Could not map name=%s to a UUID", node)
	}
	place.NodeID, place.NodeName = id, node
	return place, nil
}

// callingAgentNode returns the default node for a resource agent's attributes, or "" if the caller is not an agent. It
// is the node on which the agent runs or, in a bundle with container-attribute-target=host, the container's host.
func callingAgentNode() string {
	const meta = "OCF_RESKEY_CRM_meta_"
	if host := os.Getenv(meta + "physical_host"); host != "" && strings.EqualFold(os.Getenv(meta+"container_attribute_target"), "host") {
		return host
	}
	return os.Getenv(meta + "on_node")
}

// MemberOf returns the cluster member with the given decimal node ID.
func MemberOf(state api.State, id string) (m api.Member, known bool) {
	i := slices.IndexFunc(state.View.Members, func(m api.Member) bool { return fmt.Sprint(m.ID) == id })
	if i < 0 {
		return m, false
	}
	return state.View.Members[i], true
}
