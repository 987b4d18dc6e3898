package proxy

import (
	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// Facts is the router's view of the cluster, from which responses are computed.
type Facts struct {
	Doc     *cib.Document // must include every change already passed to Proxy.Submitted
	Node    string        // name of the router
	DC      string        // name of the DC, or "" if there is none
	Quorate bool
	Members []Member // all cluster nodes, including offline ones
	Private crmtools.PrivateAttributes
}

// Member is a full cluster node, as opposed to a remote or guest node.
type Member struct {
	ID, Name string
	Online   bool
}

// Effect is an action that the state machine asks its caller to perform. Effects must be executed in order.
type Effect interface{ effect() }

// Answer tells the caller to send a wire.Proxy message to a remote node.
type Answer struct {
	Node    string
	Message *cib.Element
}

// Submit tells the caller to apply a CIB change, or the attribute update in Request.Dampen. The caller must always call
// Proxy.Submitted with ID, because later changes in the same queue wait for it.
type Submit struct {
	ID      int
	Request txn.Request
}

func (Answer) effect() {}
func (Submit) effect() {}
