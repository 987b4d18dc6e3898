package model

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// unpackStatus reads the status section: first the node states, then the operation histories. The history of a remote
// or guest node can be read only after the history of another node has shown its connection to be started. The
// histories are therefore read in passes until a pass finds nothing new.
func (u *unpacker) unpackStatus() {
	states := u.withLeftRunning(u.Section("status"))
	for _, e := range states {
		switch e.Tag {
		case "tickets":
			for _, t := range e.SelectElements("ticket_state") {
				u.unpackTicket(t)
			}
		case "ticket_state":
			u.unpackTicket(e)
		}
	}
	for _, e := range states {
		if e.Tag == "node_state" {
			u.unpackNodeState(e)
		}
	}
	u.readBrakes()
	for u.readHistories(states, u.historyReadable) {
	}
	u.readHistories(states, u.historyStillApplies)
	u.stopContainers()
	for _, n := range u.Nodes {
		if n.Kind == Member {
			continue
		}
		if n.ShuttingDown && n.Connection != nil {
			n.Connection.NextRole = RoleStopped
		}
		if !n.historyRead {
			u.remoteOnline(n)
		}
	}
}

func (u *unpacker) unpackTicket(e *cib.Element) {
	id := cib.Value(e, "id")
	if id == "" {
		return
	}
	t := u.Ticket(id)
	if !slices.Contains(u.Tickets, t) {
		u.Tickets = append(u.Tickets, t)
	}
	for _, a := range e.Attr {
		t.State.Set(a.Key, a.Value)
	}
	t.Granted = value.True(t.State.Get("granted"))
	t.Standby = value.True(t.State.Get("standby"))
}

// Ticket returns the ticket with the given ID. If there is none, it returns a new, ungranted ticket that is not added
// to c.
func (c *Cluster) Ticket(id string) *Ticket {
	for _, t := range c.Tickets {
		if t.ID == id {
			return t
		}
	}
	return &Ticket{ID: id}
}

// nodeOfState returns the node that a node_state element describes, or nil. An element with an unknown ID matches by
// name, unless the node also has an element with its current ID.
func (u *unpacker) nodeOfState(e *cib.Element) *Node {
	if n := u.nodeByID[cib.Value(e, "id")]; n != nil {
		return n
	}
	n := u.nodeByName[cib.Value(e, "uname")]
	if n == nil || cib.NodeState(u.doc, n.ID) != nil {
		return nil
	}
	return n
}

func (u *unpacker) unpackNodeState(e *cib.Element) {
	n := u.nodeOfState(e)
	if n == nil {
		return
	}
	n.State = e
	n.FeatureSet = cib.Value(e, "crm_feature_set")
	if n.Kind != Member {
		fenced, _ := value.Int(cib.Value(e, "node_fenced"))
		n.Fenced = fenced > 0
		return
	}
	u.transientAttributes(n)
	n.FeatureSet = cmp.Or(n.FeatureSet, n.Attributes.Get("#feature-set"))
	n.Unclean, n.Unseen = false, false
	u.memberOnline(n)
	n.LeftInMaintenance = u.leftInMaintenance(n)
	if n.Online && !u.Quorate && u.Config.NoQuorumPolicy == QuorumFence {
		u.fenceNode(n, n.cause(cause.NoQuorum), "cluster does not have quorum", false)
	}
}

// transientAttributes merges a node's transient attributes over its permanent ones, and derives standby, maintenance
// and health from the result.
func (u *unpacker) transientAttributes(n *Node) {
	var v option.Values
	if t := n.State.SelectElement("transient_attributes"); t != nil {
		u.addSets(&v, t, "instance_attributes", &ruleEnv{node: n})
		u.addSets(&n.Utilization, t, "utilization", &ruleEnv{node: n})
	}
	n.Attributes.SetAll(v)
	n.failures = failureAttributes(n.Attributes)
	n.Standby = value.True(n.Attributes.Get("standby"))
	n.Maintenance = value.True(n.Attributes.Get("maintenance"))
	_, n.RedHealth, n.YellowHealth = u.Health(n)
}

// Health returns the combined score of a node's #health attributes, and whether the worst of them is red or yellow.
func (c *Cluster) Health(n *Node) (score int, isRed, isYellow bool) {
	base, redScore, yellowScore, greenScore := c.Config.health()
	red, yellow := 0, 0
	for _, a := range n.Attributes {
		if !strings.HasPrefix(a.Name, "#health") {
			continue
		}
		s := 0
		switch strings.ToLower(a.Value) {
		case "red":
			s, red = redScore, red+1
		case "yellow":
			s, yellow = yellowScore, yellow+1
		case "green":
			s = greenScore
		default:
			// A number has the color whose score it reaches.
			if s = ParseScore(a.Value); s <= redScore {
				red++
			} else if s <= yellowScore && yellowScore != greenScore {
				yellow++
			}
		}
		score = AddScores(score, s)
	}
	score = AddScores(base, score)
	if c.Config.HealthStrategy == "none" {
		return score, false, false
	}
	return score, red > 0, red == 0 && yellow > 0
}

// parseMembership parses the in_ccm or crmd attribute, which is a boolean, "online", "offline" or the time of joining.
func parseMembership(s string) bool {
	switch strings.ToLower(s) {
	case "online":
		return true
	case "offline":
		return false
	}
	if v, ok := value.Bool(s); ok {
		return v
	}
	n, ok := value.Int(s)
	return ok && n > 0
}

// readHistories reads the history of each node that passes the filter and has not been read yet. It reports whether it
// read any, in which case another pass may find more.
func (u *unpacker) readHistories(states []*cib.Element, filter func(*Node, *cib.Element) bool) bool {
	again := false
	for _, e := range states {
		if e.Tag != "node_state" {
			continue
		}
		n := u.nodeOfState(e)
		if n == nil || n.historyRead || u.awaitsName(n) || !filter(n, e) {
			continue
		}
		n.historyRead = true
		if n.Kind != Member {
			u.remoteOnline(n)
			u.remoteAttributes(n, e)
		}
		again = true
		u.unpackHistory(n, e)
	}
	return again
}

// awaitsName reports whether Pacemaker has created the state of the cluster node n, but has not recorded its name yet.
// Pacemaker ignores the history in such a state. A gpcs cluster always reads it, because resources may be active.
func (u *unpacker) awaitsName(n *Node) bool {
	return n.Kind == Member && n.State.SelectAttr("uname") == nil && !u.forExecution && !n.recordedByGPCS()
}

// remoteAttributes reads the state and transient attributes of a remote or guest node.
func (u *unpacker) remoteAttributes(n *Node, state *cib.Element) {
	n.State = state
	// Setting an attribute also creates a node_state, but says nothing about the resources of an unreachable node.
	unknown := u.forExecution && n.Kind == RemoteNode && !n.Online && state.SelectAttr("in_ccm") == nil
	if !n.RequiresReset && !unknown {
		n.Unclean, n.Unseen = false, false
	}
	u.transientAttributes(n)
	n.ShuttingDown = n.ShuttingDown || n.ShutdownRequested()
	if n.Connection != nil && !n.Connection.Managed {
		n.Maintenance = true // an unmanaged connection makes the resources on its node unmanaged too
	}
	inMaintenance, _ := value.Int(cib.Value(state, "node_in_maintenance"))
	n.RemoteMaintenance = inMaintenance != 0
}

// historyStillApplies reports whether the history of a node that historyReadable rejected must be read anyway. That is
// always the case if fencing is enabled.
//
// Unlike a cluster node, an unreachable remote node does not stop its resources. Without fencing, they must not start
// elsewhere until their state is known. This applies only to states written by gpcs.
func (u *unpacker) historyStillApplies(n *Node, state *cib.Element) bool {
	if n.KeepsResources || u.forExecution && n.Kind == GuestNode && cib.Value(state, "node_in_maintenance") == "1" {
		return true // losing the connection to a guest in maintenance does not affect its resources
	}
	return u.Config.Fencing || n.Kind == RemoteNode && n.recordedByGPCS() && cib.Value(state, "node_fenced") == "0"
}

func (u *unpacker) historyReadable(n *Node, _ *cib.Element) bool {
	conn := n.Connection
	switch n.Kind {
	case GuestNode:
		return conn != nil && conn.Role == RoleStarted && (conn.ContainedBy == nil || conn.ContainedBy.Role == RoleStarted)
	case RemoteNode:
		return conn != nil && (u.Config.ShutdownLock || conn.Role == RoleStarted)
	}
	// Without fencing, the history of an offline node is normally ignored.
	return u.Config.Fencing || u.Config.ShutdownLock || n.Online || n.LeftInMaintenance
}

// recordedByGPCS reports whether gpcs wrote the state of n. Only gpcs writes the attribute "incarnation".
func (n *Node) recordedByGPCS() bool {
	return n.State != nil && n.State.SelectAttr("incarnation") != nil
}

// leftInMaintenance returns the value of NodeStatus.LeftInMaintenance for a member.
func (u *unpacker) leftInMaintenance(n *Node) bool {
	if n.KeepsResources {
		return !n.Unclean
	}
	if n.Online || n.Unclean || !n.recordedByGPCS() {
		return false
	}
	if recorded := cib.Value(n.State, cib.LeftInMaintenance); recorded != "" {
		return recorded == "1" && (n.Maintenance || u.Config.Maintenance)
	}
	return n.Maintenance && cib.ExpectedDown(n.State) // a DC of release 0.3.0 does not write the attribute
}

// cause returns the cause of the given kind for the fencing of n.
func (n *Node) cause(kind cause.Kind) *cause.Cause { return &cause.Cause{Kind: kind, Node: n.Name} }

// LossCause returns the cause for the fencing of n if it is unreachable.
func (n *Node) LossCause() *cause.Cause {
	if n.Kind == Member {
		return n.cause(cause.NodeLost)
	}
	why := n.cause(cause.ConnectionLost)
	if n.Connection != nil && n.Connection.Failure != nil {
		why.Event = n.Connection.Failure.Event
	}
	return why
}

// fenceNode marks a node as unclean and adds an EarlyAction to fence it. reason is Pacemaker's text for why.
func (u *unpacker) fenceNode(n *Node, why *cause.Cause, reason string, delay bool) {
	n.FenceCause = cmp.Or(n.FenceCause, why)
	var conn, launcher *ResourceStatus
	if n.Connection != nil {
		conn, launcher = &n.Connection.ResourceStatus, n.Connection.ContainedBy.status()
	}
	if n.MarkUnclean(n.Kind, conn, launcher) {
		u.EarlyActions = append(u.EarlyActions, EarlyAction{Node: n, Task: graph.Fence, Reason: reason, Optional: true, Delay: delay && n.Kind == Member})
	}
}

// MarkUnclean marks a node as requiring fencing and reports whether the caller must create a fencing action. A guest
// node needs none, because it is fenced by recovering its launcher. conn and launcher are the states of the node's
// connection and launcher. Either is nil if the node has none.
func (s *NodeStatus) MarkUnclean(kind NodeKind, conn, launcher *ResourceStatus) bool {
	switch kind {
	case GuestNode:
		switch {
		case conn == nil:
		case launcher == nil: // the launcher was removed, so the guest is gone too
			conn.Failed, conn.StopIfFailed = true, true
		case !launcher.Failed && launcher.Managed:
			launcher.Failed, launcher.StopIfFailed = true, true
			s.RequiresReset = true
		}
		return false
	case RemoteNode:
		s.Unclean = true
		s.RequiresReset = s.RequiresReset || conn == nil || conn.Managed
		return true
	}
	was := s.Unclean
	s.Unclean = true
	return !was
}

// stopContainers schedules a stop for each bundle container whose connection failed. It must be called after all
// histories have been read, because it needs the container's node.
func (u *unpacker) stopContainers() {
	for _, r := range u.stopLater {
		if r.ContainedBy != nil && len(r.ContainedBy.RunningOn) > 0 {
			u.earlyStop(r.ContainedBy, r.ContainedBy.RunningOn[0])
		}
	}
}

// EarlyAction is an action that follows directly from the status section. The scheduler creates these actions before
// all others, in the order of Cluster.EarlyActions.
type EarlyAction struct {
	Resource   *Resource
	Node       *Node
	Task       string
	IntervalMS int64
	Optional   bool
	Delay      bool // priority-fencing-delay applies
	Reason     string
}

func (u *unpacker) earlyStop(r *Resource, n *Node) {
	u.EarlyActions = append(u.EarlyActions, EarlyAction{Resource: r, Node: n, Task: ophistory.Stop})
}

// banFrom bans r and its descendants from n, or from all nodes if n is nil.
func (u *unpacker) banFrom(r *Resource, n *Node) { u.addScore(r, n, -Infinity) }

// addScore adds score for n to the node tables of r and its descendants. If n is nil, it does so for all nodes.
func (u *unpacker) addScore(r *Resource, n *Node, score int) {
	for _, k := range r.Children {
		u.addScore(k, n, score)
	}
	u.AddNodeScore(r.Allowed, n, score)
}

// AddNodeScore adds score for n to a node table. If n is nil, it does so for all nodes.
func (c *Cluster) AddNodeScore(t NodeTable, n *Node, score int) {
	for _, m := range c.Nodes {
		if n == nil || n == m {
			t.addFor(m, score)
		}
	}
}

// FencingPossible reports whether n could be fenced. The online function reports whether a node is online.
//
// A guest node is fenced by stopping its launcher. Without quorum, a remote node is fenced only if
// fence-remote-without-quorum is set, because it may be running resources for the quorate partition. Pacemaker also
// fences an online remote node if no cluster node is missing. A gpcs cluster makes no such exception.
func (c *Cluster) FencingPossible(n *Node, online func(*Node) bool) bool {
	return c.fencingPossible(n, online, nil)
}

// fencingPossible implements FencingPossible. inside lists the guests that run on n, directly or nested. A history can
// claim that a guest runs inside itself, as after a false result of a probe.
func (c *Cluster) fencingPossible(n *Node, online func(*Node) bool, inside []*Node) bool {
	if slices.Contains(inside, n) {
		return true // it ends with its other hosts
	}
	if n.Kind == GuestNode {
		return n.Connection != nil && n.Connection.ContainedBy != nil && !slices.ContainsFunc(n.Connection.ContainedBy.RunningOn,
			func(host *Node) bool { return !online(host) && !c.fencingPossible(host, online, append(inside, n)) })
	}
	if !c.Config.Fencing || !c.HasDevice || c.Quorate || c.Config.NoQuorumPolicy == QuorumIgnore {
		return c.Config.Fencing && c.HasDevice
	}
	if n.Kind == RemoteNode {
		return c.Config.Flag("fence-remote-without-quorum") || !c.forExecution && online(n) && c.allMembersOnline()
	}
	return online(n)
}

func (c *Cluster) allMembersOnline() bool {
	return !slices.ContainsFunc(c.Nodes, func(n *Node) bool { return n.Kind == Member && !n.Online })
}
