package model

import (
	"cmp"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// unpackNodes reads the nodes section. It also adds the nodes defined by ocf:pacemaker:remote primitives, remote-node
// meta-attributes and bundles.
func (u *unpacker) unpackNodes() {
	for _, e := range u.Section("nodes") {
		name, id := cib.Value(e, "uname"), cib.Value(e, "id")
		if e.Tag != "node" || id == "" {
			continue
		}
		name = cmp.Or(name, id)
		kind := Member
		if strings.EqualFold(cib.Value(e, "type"), "remote") {
			kind = RemoteNode
		}
		n := u.addNode(id, name, kind, e)
		n.XML, n.Name = e, name
		u.addSets(&n.Attributes, e, "instance_attributes", &ruleEnv{node: n})
		n.failures = failureAttributes(n.Attributes)
		u.addSets(&n.Utilization, e, "utilization", &ruleEnv{node: n})
	}
	u.unpackRemoteNodes(u.Section("resources"))
	u.sortNodes()
}

func (u *unpacker) unpackRemoteNodes(list []*cib.Element) {
	for _, e := range list {
		switch e.Tag {
		case "primitive":
			if isGuestConnection(e) { // crm_simulate saves the implicit connections
				u.addNode(cib.ID(e), cib.ID(e), GuestNode, nil).Kind = GuestNode
			} else if isRemoteAgent(e) {
				id := cib.Value(e, "id")
				n := u.addNode(id, id, RemoteNode, nil)
				// Like a cluster node, a remote node is unclean until its state is known.
				n.Kind, n.Unclean = RemoteNode, u.Config.Fencing && u.Config.StartupFencing
			} else if guest := guestName(e); guest != "" {
				u.addNode(guest, guest, GuestNode, nil).Kind = GuestNode
			}
		case "bundle":
			u.addBundleNodes(e)
		case "group":
			u.unpackRemoteNodes(e.ChildElements())
		}
	}
}

func isRemoteAgent(e *cib.Element) bool {
	return cib.Value(e, "type") == "remote" && cib.Value(e, "class") == "ocf" &&
		cib.Value(e, "provider") == "pacemaker"
}

// isGuestConnection reports whether e is a remote connection to a node that another resource launches.
func isGuestConnection(e *cib.Element) bool {
	return isRemoteAgent(e) && e.FindElement("meta_attributes/nvpair[@name='container']") != nil
}

// guestName returns the name of the guest node that a primitive defines, or "".
func guestName(e *cib.Element) string {
	for _, set := range e.SelectElements("meta_attributes") {
		for _, p := range set.SelectElements("nvpair") {
			if cib.Value(p, "name") == "remote-node" {
				return cib.Value(p, "value")
			}
		}
	}
	return ""
}

// guestConnection returns the definition of the implicit connection resource for a guest node.
func guestConnection(e *cib.Element, meta option.Values) *cib.Element {
	name := meta.Get("remote-node")
	p := cib.NewElement("primitive", "id", name, "class", "ocf", "provider", "pacemaker", "type", "remote")
	m := cib.NewElement("meta_attributes", "id", name+"-meta_attributes")
	pair := func(set *cib.Element, key, value string) {
		set.AddChild(cib.NewElement("nvpair", "id", cib.Value(set, "id")+"-"+key, "name", key, "value", value))
	}
	pair(m, "internal_rsc", "true")
	pair(m, "container", cib.Value(e, "id"))
	for from, to := range map[string]string{"remote-allow-migrate": "allow-migrate", "is-managed": "is-managed"} {
		if v, ok := meta.Lookup(from); ok {
			pair(m, to, v)
		}
	}
	p.AddChild(m)
	ops := cib.NewElement("operations")
	ops.AddChild(cib.NewElement("op", "id", name+"-monitor-interval-30s", "name", "monitor", "interval", "30s", "timeout", "30s"))
	ops.AddChild(cib.NewElement("op", "id", name+"-start-interval-0", "name", "start", "interval", "0",
		"timeout", cmp.Or(meta.Get("remote-connect-timeout"), "60s")))
	p.AddChild(ops)
	inst := cib.NewElement("instance_attributes", "id", name+"-instance_attributes")
	for _, from := range []string{"remote-addr", "remote-port"} {
		if v, ok := meta.Lookup(from); ok {
			pair(inst, strings.TrimPrefix(from, "remote-"), v)
		}
	}
	if len(inst.ChildElements()) > 0 {
		p.AddChild(inst)
	}
	return p
}

// memberOnline determines whether a cluster node is online, and schedules fencing if its state requires that.
func (u *unpacker) memberOnline(n *Node) {
	join := strings.ToLower(cib.Value(n.State, "join"))
	expected := strings.ToLower(n.State.SelectAttrValue("expected", "down"))
	inCCM, crmd := parseMembership(cib.Value(n.State, "in_ccm")), parseMembership(cib.Value(n.State, "crmd"))
	if n.ShutdownRequested() {
		n.ShuttingDown = true
	} else {
		n.ExpectedUp = expected == "member"
	}
	if u.Config.Fencing {
		n.Online = u.onlineWithFencing(n, inCCM, crmd, join, expected)
		u.findReleased(n)
	} else {
		n.Online = inCCM && crmd && join == "member"
		if inCCM && !crmd && n.ExpectedUp {
			u.fenceNode(n, n.cause(cause.NotJoined), "peer is unexpectedly down", false)
		}
	}
	if !n.Online || n.ShuttingDown {
		n.BaseScore = -Infinity
	}
}

// ShutdownRequested reports whether the node's shutdown attribute is set.
func (n *Node) ShutdownRequested() bool {
	s := n.Attributes.Get("shutdown")
	return s != "" && s != "0"
}

func (u *unpacker) onlineWithFencing(n *Node, inCCM, crmd bool, join, expected string) bool {
	terminate := n.Attributes.Get("terminate")
	num, _ := value.Int(terminate)
	// gpcs records a clean departure in "expected". A node that waits for the end of its fencing can request its shutdown
	// although it is recorded as lost, or not at all.
	isAdmitted := crmd || !n.recordedByGPCS() && (!u.forExecution || n.State.SelectAttr("in_ccm") != nil)
	switch {
	case n.ShuttingDown && isAdmitted:
		return crmd
	case n.State.SelectAttr("in_ccm") == nil:
		u.fenceNode(n, n.cause(cause.NodeUnseen), "peer has not been seen by the cluster", false)
		return false
	case join == "nack" || join == "banned":
		u.fenceNode(n, n.cause(cause.NotJoined), "peer failed Pacemaker membership criteria", false)
		return inCCM
	case (value.True(terminate) || num > 0) && (inCCM || crmd || join != "down"):
		u.fenceNode(n, n.cause(cause.Terminated), "fencing was requested", false)
		return inCCM
	case expected == "down":
		if u.pendingTooLong(n, inCCM, crmd) {
			u.fenceNode(n, n.cause(cause.NotJoined), "peer pending timed out on joining the process group", true)
		} else if inCCM || crmd {
			n.Pending, n.Standby = true, true
		}
		return inCCM
	case !inCCM:
		u.fenceNode(n, n.cause(cause.NodeLost), "peer is no longer part of the cluster", true)
	case !crmd:
		u.fenceNode(n, n.cause(cause.NotJoined), "peer process is no longer available", false)
	case join == "member":
	case join == "pending" || join == "down":
		n.Pending, n.Standby = true, true
	default:
		u.fenceNode(n, n.cause(cause.NotJoined), "peer was in an unknown state", false)
	}
	return inCCM
}

// pendingTooLong reports whether a node has been in the membership for longer than node-pending-timeout without joining
// the process group.
func (u *unpacker) pendingTooLong(n *Node, inCCM, crmd bool) bool {
	limit := u.Config.Milliseconds("node-pending-timeout") / 1000
	at, _ := value.Int(cib.Value(n.State, "in_ccm"))
	if limit <= 0 || !inCCM || crmd || at <= 1 {
		return false
	}
	if u.Now-at >= limit {
		return true
	}
	u.recheck(at + limit)
	return false
}

// remoteOnline derives the state of a remote or guest node from its connection.
func (u *unpacker) remoteOnline(n *Node) {
	conn := n.Connection
	if conn == nil {
		n.Online = false
		return
	}
	container := conn.ContainedBy
	if conn.Role == RoleStarted {
		n.Online, n.ShuttingDown = true, n.ShuttingDown || conn.NextRole == RoleStopped
	}
	switch {
	case container != nil && container.Failed:
		n.Online, n.RequiresReset = false, true
	case conn.Failed:
		n.Online = false
	case u.forExecution && connectionPredatesFencing(n, conn):
		n.Online, conn.Failed, conn.StopIfFailed = false, true, true
		u.earlyStop(conn, conn.RunningOn[0])
	case conn.Role == RoleStopped || container != nil && container.Role == RoleStopped:
		n.Online, n.RequiresReset = false, false
	case container != nil && len(conn.RunningOn) == 1 && !conn.RunningOn[0].Online && conn.RunningOn[0].Unclean:
		n.Online, n.RequiresReset = false, true
	}
}

// connectionPredatesFencing reports whether conn was established before its node was fenced and is therefore dead. A
// new connection would have cleared n.Fenced. Pacemaker's controller reports this situation as a failed monitor.
func connectionPredatesFencing(n *Node, conn *Resource) bool {
	return n.Kind == RemoteNode && n.Fenced && conn.Role == RoleStarted && !conn.StartPending && len(conn.RunningOn) > 0
}
