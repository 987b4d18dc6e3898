package remotenode

import (
	"slices"
	"strconv"

	"gpcs/internal/cib"
)

// The functions in this file update the node_state of a remote node. Unlike a member's node_state, it has no crmd or
// join attribute.

// Joined returns the operations that mark a remote node as connected and clear its resource history, so that its
// resources are probed again. The Unix time now is stored as the node's incarnation number. The node's transient
// attributes are deleted unless kept is true, which means that the node kept running while it was disconnected. daemon
// identifies the remote daemon, and is "" if the daemon reports no name.
func Joined(node string, kept bool, now int64, daemon string) []cib.Op {
	var ops []cib.Op
	for _, part := range cib.PathsClearedOnJoin() {
		ops = append(ops, deleteOp(node, part))
	}
	if !kept {
		ops = append(ops, deleteOp(node, "transient_attributes"))
	}
	return append(ops, modifyStateOp(node, "in_ccm", "true", "node_fenced", "0", "incarnation", strconv.FormatInt(now, 10), daemonAttr, daemon))
}

// Resumed returns the operations that mark a remote node as connected again, if its daemon has run no operations since
// the previous connection. The resource history is still valid, so only the recurring monitors are deleted. The
// scheduler then restarts them, and they detect any failures that occurred in between.
func Resumed(node string) []cib.Op {
	monitors := cib.NodeStatePath(node) + "/lrm/lrm_resources/lrm_resource/lrm_rsc_op[@interval!='0' and not(contains(@id,'_last_failure_'))]"
	return []cib.Op{{Kind: cib.Delete, Path: monitors}, modifyStateOp(node, "in_ccm", "true", "node_fenced", "0")}
}

// daemonAttr is the node_state attribute that holds the name of the most recently connected remote daemon.
const daemonAttr = "daemon"

// Daemon returns the name of the most recently connected daemon of a remote node, or "".
func Daemon(doc *cib.Document, node string) string {
	if s := cib.NodeState(doc, node); s != nil {
		return DaemonOf(s)
	}
	return ""
}

// DaemonOf is like Daemon, but takes a node_state.
func DaemonOf(state *cib.Element) string { return cib.Value(state, daemonAttr) }

// NextIncarnation returns the incarnation for a node that connects at the Unix time now. It is always greater than the
// previous incarnation, even if the node reconnects within the same second.
func NextIncarnation(doc *cib.Document, node string, now int64) int64 {
	if doc == nil {
		return now
	}
	if s := cib.NodeState(doc, node); s != nil {
		last, _ := strconv.ParseInt(s.SelectAttrValue("incarnation", ""), 10, 64)
		return max(now, last+1)
	}
	return now
}

// Left returns the operations that record that the cluster disconnected from a node at the Unix time now. If the node
// had not yet reported any probe results, its state is still unknown, so its node_state is
// deleted, except for the marks. Resources that it may be running then wait until it is reconnected or fenced.
//
// For the same reason, nothing is recorded if a registered node has no recorded state. The status was lost then,
// and stopping a connection that failed to start says nothing about the node.
func Left(doc *cib.Document, node string, now int64) []cib.Op {
	if s := cib.NodeState(doc, node); (s == nil || s.SelectAttr("in_ccm") == nil) && Registered(doc, node) {
		return nil
	}
	if awaitsProbes(doc, node, now) {
		return forgetAllButMarks(cib.NodeState(doc, node))
	}
	return disconnectOps(node)
}

func disconnectOps(node string) []cib.Op {
	return []cib.Op{deleteOp(node, "transient_attributes"), modifyStateOp(node, "in_ccm", "false")}
}

// probeWindowSeconds is the maximum time that a newly connected node needs to report probe results. If a node has
// reported none by then, it is not being probed, because no resource may run on it.
const probeWindowSeconds = 60

// awaitsProbes reports whether a node has just connected and has not yet reported any probe results.
func awaitsProbes(doc *cib.Document, node string, now int64) bool {
	s := cib.NodeState(doc, node)
	if s == nil || s.SelectAttrValue("in_ccm", "") != "true" || now > int64(Incarnation(doc, node))+probeWindowSeconds {
		return false
	}
	for _, h := range cib.Histories(s) {
		if len(cib.Operations(h)) > 0 {
			return false
		}
	}
	return slices.ContainsFunc(cib.Resources(doc), func(e *cib.Element) bool {
		return cib.IsTag(e, "primitive") && !cib.IsFenceDevice(e) && !isConnection(e)
	})
}

// GuestStopped returns the operations that record that a guest node's host resource has stopped, and with it all
// resources on the guest.
func GuestStopped(node string) []cib.Op { return append(disconnectOps(node), deleteOp(node, "lrm")) }

// InMaintenance returns the operation that records whether a remote node is in maintenance mode.
func InMaintenance(node string, enabled bool) cib.Op {
	return modifyStateOp(node, "node_in_maintenance", map[bool]string{false: "0", true: "1"}[enabled])
}

// Fenced returns the operations that record that a node was fenced at the Unix time now and runs no resources.
func Fenced(node string, now int64) []cib.Op {
	return []cib.Op{deleteOp(node, "lrm"), deleteOp(node, "transient_attributes"),
		modifyStateOp(node, "in_ccm", "false", "node_fenced", strconv.FormatInt(now, 10))}
}

// WasFenced reports whether a node has been fenced since it was last connected.
func WasFenced(doc *cib.Document, node string) bool { return isFenced(cib.NodeState(doc, node)) }

// FencedNodes returns the IDs of all nodes for which WasFenced is true.
func FencedNodes(doc *cib.Document) map[string]bool {
	fenced := map[string]bool{}
	for _, state := range cib.NodeStates(doc) {
		if isFenced(state) {
			fenced[cib.ID(state)] = true
		}
	}
	return fenced
}

func isFenced(state *cib.Element) bool {
	return state != nil && state.SelectAttrValue("node_fenced", "0") != "0"
}

// Incarnation returns the number that identifies a remote node's current period of membership, like the incarnation of
// a member's daemon. It returns 0 if the node has none or has since been fenced.
func Incarnation(doc *cib.Document, node string) uint64 {
	s := cib.NodeState(doc, node)
	if s == nil || s.SelectAttrValue("remote_node", "") != "true" || WasFenced(doc, node) {
		return 0
	}
	since, _ := strconv.ParseUint(s.SelectAttrValue("incarnation", ""), 10, 64)
	return since
}

func deleteOp(node, part string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: cib.NodeStatePath(node) + "/" + part}
}

func modifyStateOp(node string, attrs ...string) cib.Op {
	return cib.ModifyStatus(newState(node, attrs...))
}

func newState(node string, attrs ...string) *cib.Element {
	return cib.NewElement("node_state", append([]string{"remote_node", "true", "id", node, "uname", node}, attrs...)...)
}
