package command

import "gpcs/internal/admin/resource"

// The requests in this file have no Run or Query method, because their implementations prompt, format text for a
// terminal, or share their steps with commands that only the CLI has.
// The function that runs each of them is in the CLI, and the worker calls that function.

// ShowStatus returns the text of "pcs status".
type ShowStatus struct{ Full, HideInactive bool }

// Undo reverts a change in the history.
type Undo struct {
	Change    string // if empty, the last change that a user made
	Confirmed bool   // do not prompt
}

// CommandLine implements Described.
func (r Undo) CommandLine() Line { return pcs("undo", r.Change).flag("--yes", r.Confirmed) }

// CheckDaemons returns a map from each node to the state of its daemon, as "pcs status pcsd" shows it.
type CheckDaemons struct{ Nodes []string }

// AddRemoteNode sets up Pacemaker Remote on a host and creates its connection resource, whose ID is the node's name.
type AddRemoteNode struct {
	Resource resource.New
	Address  string // the default is the host's address in known-hosts
	NodeOverrides
}

// CommandLine implements Described.
func (r AddRemoteNode) CommandLine() Line {
	return pcs("cluster", "node", "add-remote", r.Resource.ID, r.Address).flag("--force", r.Force).flag("--skip-offline", r.SkipOffline)
}

// RemoveRemoteNode moves the resources off a remote node, removes the node and stops Pacemaker Remote on its host.
type RemoveRemoteNode struct {
	Node   string // a name or an address
	NoStop bool   // do not stop the connection resource first
	NodeOverrides
}

// CommandLine implements Described.
func (r RemoveRemoteNode) CommandLine() Line {
	return pcs("cluster", "node", "remove-remote", r.Node).flag("--force", r.Force).flag("--skip-offline", r.SkipOffline)
}
