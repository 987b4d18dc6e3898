package resource

import (
	"fmt"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/trait"
)

// notSufficient returns a forceable error that tells the user to add or remove the node with "pcs cluster node".
func notSufficient(what, command string, force bool) report.Report {
	return report.NewOverridable("USE_COMMAND_"+command, fmt.Sprintf(
		"this command is not sufficient for %s, use 'pcs cluster node %s'", what, command), report.Force, force)
}

// checkDefinesNode checks whether a new resource defines a remote or guest node. If so, it refers the user to the
// dedicated command and checks that the node's name and address are not in use.
func checkDefinesNode(doc *cib.Document, r New) report.List {
	if r.NodeCommand {
		return nil
	}
	if trait.Agent(r.Agent.Name) == trait.Remote {
		out := report.List{notSufficient("creating a remote connection", "add-remote", r.Allow.UnsuitableCommand)}
		addr, given := r.Attributes.Get("server")
		if !given {
			addr = r.ID
		}
		return append(out, addressFree(doc, addr, "")...)
	}
	if node, given := r.Meta.Get("remote-node"); given && node != "" {
		return GuestChange(doc, r.ID, r.Meta, r.Allow.UnsuitableCommand)
	}
	return nil
}

// GuestChange validates meta attributes that add or remove a guest node.
func GuestChange(doc *cib.Document, rscID string, meta edit.Pairs, force bool) report.List {
	node, _ := meta.Get("remote-node")
	if node == "" {
		return report.List{notSufficient("removing a guest node", "remove-guest", force)}
	}
	out := report.List{notSufficient("creating a guest node", "add-guest", force)}
	if edit.IDExists(doc, node) {
		return append(out, report.NewError("GUEST_NODE_NAME_ALREADY_EXISTS", fmt.Sprintf(
			"Cannot set name of the guest node to '%s' because that ID already exists in the cluster configuration.", node)))
	}
	addr, given := meta.Get("remote-addr")
	if !given {
		addr = node
	}
	return append(out, addressFree(doc, addr, rscID)...)
}

// addressFree returns an error if a remote or guest node has the address addr. It ignores the resource with the ID
// except.
func addressFree(doc *cib.Document, addr, except string) report.List {
	for _, r := range cib.Resources(doc) {
		if cib.ID(r) != except && NodeAddress(r) == addr {
			return report.List{report.NewError("NODE_ADDRESSES_ALREADY_EXIST", fmt.Sprintf(
				"Node address '%s' is already used by existing nodes; please, use other address", addr))}
		}
	}
	return nil
}

// NodeAddress returns the address of the remote or guest node that r defines, or "" if r does not define a node.
func NodeAddress(r *cib.Element) string {
	if edit.IsRemote(r) {
		if server, given := edit.NvsetValue(r, "instance_attributes", "server"); given {
			return server
		}
		return cib.ID(r)
	}
	node, guest := edit.NvsetValue(r, "meta_attributes", "remote-node")
	if !guest {
		return ""
	}
	if addr, given := edit.NvsetValue(r, "meta_attributes", "remote-addr"); given {
		return addr
	}
	return node
}
