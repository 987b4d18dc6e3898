package fence

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// Remote describes a remote or guest node for the purpose of fencing it.
type Remote struct {
	Name           string
	Up             bool   // connected and not unclean
	Guest          bool   // fenced by stopping its container or virtual machine, not by a device
	Host           string // ID of the resource that contains the guest, or "" if it no longer exists
	ConfiguredHost string // like Host, but the ID of the bundle if Host is a bundle's container
	// Router is the name of the member that holds the connection. Unmanaged is true if the connection or the guest's
	// container is unmanaged.
	Router    string
	Unmanaged bool
}

// FindRemote returns the remote or guest node with the given name. now is in seconds since 1970.
func FindRemote(doc *cib.Document, name string, now int64) (Remote, bool) {
	cluster, err := model.Unpack(doc, now)
	if err != nil {
		return Remote{}, false
	}
	n := cluster.Node(name)
	if n == nil || n.Kind == model.Member {
		return Remote{}, false
	}
	r := Remote{Name: n.Name, Guest: n.Kind == model.GuestNode, Up: n.Online && !n.Unclean}
	connection := n.Connection
	if connection == nil {
		return r, true
	}
	r.Unmanaged = !connection.Managed
	if connection.StartPending { // a connection attempt is in progress, which can take a minute
		r.Up = false
	}
	if len(connection.RunningOn) > 0 {
		r.Router = connection.RunningOn[0].Name
	}
	if host := connection.ContainedBy; host != nil {
		r.Unmanaged = r.Unmanaged || !host.Managed
		r.Host = host.ID
		r.ConfiguredHost = host.ID
		if host.Parent != nil && host.Parent.Kind == model.Bundle {
			r.ConfiguredHost = host.Parent.ID
		}
	}
	return r, true
}

// UnreachableRemoteFilter returns a function that reports whether a resource history shows a resource that may be
// active on a disconnected remote or guest node. A lost member is unclean regardless of its resources. For a remote
// node, such a history is the only indication that the node must be fenced or reconnected before the resource starts
// elsewhere.
func UnreachableRemoteFilter(doc *cib.Document, now int64) func(state, history *cib.Element) bool {
	var cluster *model.Cluster
	return func(state, history *cib.Element) bool {
		if !cib.IsRemoteState(state) || cib.Stopped(history) {
			return false
		}
		if cluster == nil { // the CIB is unpacked once, and only if it is needed
			var err error
			cluster, err = model.Unpack(doc, now)
			if err != nil {
				return false
			}
		}
		n := cluster.Node(cib.NodeName(state))
		if n == nil || n.Connection == nil {
			return false
		}
		return !n.Online || n.Connection.Failed || n.Connection.StartPending
	}
}
