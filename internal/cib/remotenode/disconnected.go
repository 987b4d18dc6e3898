package remotenode

import (
	"cmp"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// Port is the default TCP port of Pacemaker Remote.
const Port = "3121"

// Host is the address of a remote node.
type Host struct {
	Node, Address, Port string
	Failed              bool // the connection has a recorded failure
	// IsUnmanaged is true if the connection is unmanaged, or the cluster is in maintenance mode.
	IsUnmanaged bool
}

// Disconnected returns the remote nodes that should be connected but are not. It skips nodes whose connection has a
// pending operation. It also skips guest nodes, which are recovered through their host resource.
func Disconnected(doc *cib.Document) (hosts []Host) {
	var reader *option.Reader
	for _, n := range Find(doc) {
		state := cib.NodeState(doc, n.Resource)
		if n.Kind != Link || state != nil && state.SelectAttrValue("in_ccm", "") == "true" {
			continue
		}
		if reader == nil {
			reader = option.NewReader(doc)
		}
		pending, failed := connectionState(doc, n.Resource)
		if pending || strings.EqualFold(reader.Inherited(n.element, cib.MetaAttributes, anyTime).Get("target-role"), "Stopped") {
			continue
		}
		params := reader.Inherited(n.element, cib.InstanceAttributes, anyTime)
		hosts = append(hosts, Host{n.Resource, cmp.Or(params.Get("server"), params.Get("addr"), n.Resource), cmp.Or(params.Get("port"), Port), failed,
			!reader.Managed(n.element) || option.Read(doc, 0).Flag("maintenance-mode")})
	}
	return hosts
}

// connectionState reports whether any member has a pending operation or a recorded failure for a connection resource.
func connectionState(doc *cib.Document, connection string) (pending, failed bool) {
	for _, state := range cib.NodeStates(doc) {
		for _, rsc := range cib.Histories(state) {
			if rsc.SelectAttrValue("id", "") != connection {
				continue
			}
			for _, op := range cib.Operations(rsc) {
				pending = pending || op.SelectAttrValue("op-status", "") == "-1"
				failed = failed || op.SelectAttrValue("id", "") == connection+"_last_failure_0"
			}
		}
	}
	return pending, failed
}
