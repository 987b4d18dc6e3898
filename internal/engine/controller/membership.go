package controller

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/txn"
)

// syncMembership submits the changes that bring the CIB in line with the view, if there are any, followed by extra.
// They are one request, so that the scheduler never sees a part of them, such as a join without the node's standby.
func (c *Controller) syncMembership(now time.Time, extra []cib.Op) {
	// The other changes refer to nodes by ID, so they are derived from the result of a renumbering.
	renumbering := renumberChanges(c.doc, c.view)
	if renumbering != nil && c.beginConfigAttempt(now, renumbering[:1]) {
		request := txn.Request{View: c.ballot(), Base: &cib.Base{Version: c.doc.Version()}, Ops: renumbering}
		c.membershipSeq = c.submitRequest(noStep, request)
		return
	}
	admitted := c.fencing.holdJoinsOfTargets()
	unproven := c.fencing.findUnprovenResets(now, admitted)
	var config []cib.Op
	// If a renumbering has had no effect, the status is still recorded, so that scheduling continues.
	if renumbering == nil {
		config = c.configChanges(now, unproven)
	}
	ops := slices.Concat(
		config,
		c.featureSetChanges(),
		membershipChanges(c.cfg, c.doc, admitted),
		c.requestResults(admitted),
		remotenode.ForgetRemoved(c.doc),
		c.fencing.takeAccessChecks(),
		extra,
	)
	if len(ops) == 0 {
		return
	}
	ops = append(ops, c.fencing.membershipRecords(now, unproven)...)
	c.membershipSeq = c.submitInView(ops...)
	c.resultsRequest.seq = c.membershipSeq
}

// membershipChanges returns the operations that bring the status section in line with the view, if any.
func membershipChanges(cfg Config, doc *cib.Document, v View) []cib.Op {
	var ops []cib.Op
	root := cib.NewElement("cib", "have-quorum", flag(v.Quorate), "dc-uuid", idText(v.Self))
	if !hasAttributes(doc.Root(), root) {
		ops = append(ops, modify(root))
	}
	for _, n := range v.Nodes {
		ops = append(ops, nodeStateChanges(cfg, doc, n)...)
	}
	return ops
}

// modify returns the operation that merges e into the element of the CIB that has the same tag and ID.
func modify(e *cib.Element) cib.Op { return cib.Op{Kind: cib.Modify, XML: string(cib.Print(e))} }

// flag formats a boolean as Pacemaker writes it in the status.
func flag(b bool) string {
	if b {
		return "1"
	}
	return "0"
}

// hasAttributes reports whether e has all attributes of want, with the same values.
func hasAttributes(e, want *cib.Element) bool {
	const missing = "\x00" // differs from every value, including ""
	differs := func(a cib.Attr) bool { return e.SelectAttrValue(a.Key, missing) != a.Value }
	return !slices.ContainsFunc(want.Attr, differs)
}

// nodeEntryChanges returns the operations that add a node to the configuration, or nil if it is already there. The
// entry of a former remote node with the same name is deleted.
func nodeEntryChanges(doc *cib.Document, n Node) []cib.Op {
	// A node that left cleanly had an entry before. If that is missing, the node is being removed from the cluster,
	// which must not hide the resources that it has left running.
	mayBeRemoved := n.Left && !n.Online && len(leftrunning.Of(doc, n.Name)) == 0
	if mayBeRemoved || n.isUnknown() {
		return nil
	}
	hasEntry := func(want *cib.Element) bool {
		return slices.ContainsFunc(cib.Nodes(doc), func(e *cib.Element) bool { return hasAttributes(e, want) })
	}
	entry := cib.NewElement("node", "id", n.cibID(), "uname", n.Name)
	if hasEntry(entry) {
		return nil
	}
	section := cib.NewElement("nodes")
	section.AddChild(entry)
	ops := []cib.Op{modify(section)}
	wasRemote := hasEntry(cib.NewElement("node", "id", n.Name, "type", "remote")) && !remotenode.Configured(doc)(n.Name)
	if wasRemote {
		path := fmt.Sprintf("/cib/configuration/nodes/node[@id='%s' and @type='remote']", n.Name)
		ops = append(ops, cib.Op{Kind: cib.Delete, Path: path})
	}
	return ops
}

// WantsToLeave reports whether the CIB contains a node's shutdown request. The DC erases the request when
// it records that the node has joined, even if the new daemon made the request.
func WantsToLeave(doc *cib.Document, id string) bool {
	isShutdown := func(pair *cib.Element) bool { return cib.Name(pair) == "shutdown" }
	return slices.ContainsFunc(cib.Transient(cib.NodeState(doc, id)), isShutdown)
}

// nodeStateChanges returns the operations that bring one node's entry in the status section up to date.
func nodeStateChanges(cfg Config, doc *cib.Document, n Node) []cib.Op {
	have := cib.NodeState(doc, n.cibID())
	if isFenced(have, n.Incarnation) { // a fenced daemon stays down, even if the view still contains it
		n.Online = false
		n.Left = true
	}
	if n.Online {
		return joinChanges(cfg, have, n)
	}
	return offlineChanges(doc, have, n)
}

// joinChanges returns the operations that record the join of a member, or nil if its node_state, which may be nil,
// already has that membership. The DC then waits for the node's operation record. History from before the join is
// deleted, because resources may have started or stopped there unseen.
func joinChanges(cfg Config, have *cib.Element, n Node) []cib.Op {
	id := n.cibID()
	want := cib.NewElement("node_state", "id", id, "in_ccm", "true", "crmd", "online",
		"join", "member", "expected", "member", "incarnation", n.membershipID())
	var ops []cib.Op
	if have != nil {
		// The name is not compared, because the node overwrites it with the name under which it knows itself.
		if hasAttributes(have, want) {
			return nil
		}
		for _, part := range partsClearedOnJoin(have, n) {
			ops = append(ops, deleteUnlessCurrent(want, part))
		}
	}
	want.Attr = slices.Insert(want.Attr, 1, cib.Attr{Key: "uname", Value: n.Name})
	want.CreateAttr("crm-debug-origin", "do_state_transition")
	featureSet := cib.NewTransientPair(id, "#feature-set", cmp.Or(n.FeatureSet, cfg.FeatureSet))
	want.AddChild(cib.NewTransient(id, featureSet, ophistory.AwaitRecord(id, n.membershipID())))
	want.AddChild(cib.NewHistories(id))
	return append(ops, cib.ModifyStatus(want))
}

// partsClearedOnJoin returns the paths in the node_state of a joining node that are deleted. If only its daemon has
// restarted, and no DC has recorded the node as lost, those are the parts that end with a daemon. The node deletes
// whatever else its operation record does not confirm.
func partsClearedOnJoin(state *cib.Element, n Node) []string {
	// If the CIB already has this daemon, the node has rejoined for another reason, such as a partition.
	isRestart := n.Restarted && !isOfIncarnation(cib.Incarnation(state), n.Incarnation)
	wasRecordedAsLost := !cib.ControllerOnline(state)
	canCheckStatus := ophistory.RunOf(state) != "" // the node can tell whether the status is its own
	if !isRestart || wasRecordedAsLost || !canCheckStatus {
		return append(cib.PathsClearedOnJoin(), "transient_attributes")
	}
	const connections = "lrm/lrm_resources/lrm_resource[@provider='pacemaker' and @type='remote']"
	daemonAttributes := fmt.Sprintf("transient_attributes/instance_attributes/"+
		"nvpair[@name!='%s' and (%s or starts-with(@name,'%s') or @name='shutdown')]",
		ophistory.RunAttribute, ophistory.InternalAttributeTest, option.CheckAttributePrefix)
	return []string{connections, daemonAttributes}
}

// deleteUnlessCurrent returns an operation that deletes a child of a node_state, unless the node_state already matches
// want when the operation is applied. If the view changes first, the next DC may have written the same state, and new
// history may have been added since.
func deleteUnlessCurrent(want *cib.Element, part string) cib.Op {
	var same []string
	for _, a := range want.Attr {
		if a.Key != "id" {
			same = append(same, fmt.Sprintf("@%s='%s'", a.Key, a.Value))
		}
	}
	return cib.Op{Kind: cib.Delete, Path: fmt.Sprintf("/cib/status/node_state[@id='%s' and not(%s)]/%s",
		cib.ID(want), strings.Join(same, " and "), part)}
}

// offlineChanges returns the operations that mark a node as offline. have is its node_state, or nil. The node counts as
// unclean as long as its attribute "expected" is "member". A node that was never seen has no node_state and gets none.
func offlineChanges(doc *cib.Document, have *cib.Element, n Node) []cib.Op {
	if mayHaveBeenAdmitted(have, n) {
		want := newOfflineState(n)
		want.CreateAttr("expected", "member")
		want.CreateAttr("incarnation", n.Unrecorded.id())
		return markOffline(n, want)
	}
	if have == nil {
		return nil
	}
	// An attribute or a result creates a node_state too. Marking that as offline would declare an unseen node clean.
	hasRecordedMembership := cib.RecordedUp(have) || cib.RecordedDown(have)
	if !n.Left && !hasRecordedMembership {
		isWrittenByNode := n.Incarnation != 0 || have.SelectAttr("watchdog") != nil // it is or was a member
		if isWrittenByNode {
			return nil
		}
		return []cib.Op{{Kind: cib.Delete, Path: cib.NodeStatePath(n.cibID()) + "[not(@in_ccm)]"}}
	}
	want := offlineState(doc, have, n)
	if hasAttributes(have, want) {
		return nil
	}
	return markOffline(n, want)
}

// newOfflineState returns a node_state with the attributes that all offline nodes have.
func newOfflineState(n Node) *cib.Element {
	return cib.NewElement("node_state", "id", n.cibID(), "uname", n.Name,
		"in_ccm", "false", "crmd", "offline", "join", "down")
}

// offlineState returns the attributes that the node_state have must get, now that its node is offline.
func offlineState(doc *cib.Document, have *cib.Element, n Node) *cib.Element {
	want := newOfflineState(n)
	if n.Left {
		want.CreateAttr("expected", "down")
	}
	if value, isNeeded := leftInMaintenance(doc, have, n); isNeeded {
		want.CreateAttr(cib.LeftInMaintenance, value)
	}
	return want
}

// leftInMaintenance returns the value of cib.LeftInMaintenance for an offline node, and whether it has to be written.
func leftInMaintenance(doc *cib.Document, have *cib.Element, n Node) (value string, isNeeded bool) {
	stored := cib.Value(have, cib.LeftInMaintenance)
	// Once the maintenance has ended, the resources are recovered. A later maintenance must not revive their history.
	isGoingOffline := cib.RecordedUp(have)
	if !isGoingOffline && stored != "1" {
		return "", false
	}
	isInMaintenance := option.InMaintenance(doc, n.Name)
	return flag(isInMaintenance), isInMaintenance || stored != ""
}

// markOffline returns the operations that write the node_state of an offline node, and delete its transient attributes.
// As in Pacemaker, those end with the node's membership.
func markOffline(n Node, state *cib.Element) []cib.Op {
	state.CreateAttr("crm-debug-origin", "post_cache_update")
	return []cib.Op{deleteNodeSection(n.cibID(), "transient_attributes"), cib.ModifyStatus(state)}
}
