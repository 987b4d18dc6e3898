package controller

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/remotenode"
)

// membership returns the operations that bring the status section in line with the view, if any.
func membership(cfg Config, doc *cib.Document, v View) []cib.Op {
	var ops []cib.Op
	if root := cib.NewElement("cib", "have-quorum", flag(v.Quorate), "dc-uuid", idText(v.Self)); !hasAttributes(doc.Root(), root) {
		ops = append(ops, modify(root))
	}
	for _, n := range v.Nodes {
		ops = append(ops, nodeState(cfg, doc, n)...)
	}
	return ops
}

func modify(e *cib.Element) cib.Op { return cib.Op{Kind: cib.Modify, XML: string(cib.Print(e))} }

func flag(b bool) string {
	if b {
		return "1"
	}
	return "0"
}

// hasAttributes reports whether e has all attributes of want, with the same values.
func hasAttributes(e, want *cib.Element) bool {
	return !slices.ContainsFunc(want.Attr, func(a cib.Attr) bool { return e.SelectAttrValue(a.Key, "\x00") != a.Value })
}

// nodeEntry returns the operations that add a node to the configuration, or nil if it is already there. A node that
// left cleanly is not added: it had an entry before, so it is being removed from the cluster. That does not apply if it has
// left resources running. The entry of a former remote node with the same name is deleted.
func nodeEntry(doc *cib.Document, n Node) []cib.Op {
	if n.Left && !n.Online && len(leftrunning.Of(doc, n.Name)) == 0 || n.isUnknown() {
		return nil
	}
	want := cib.NewElement("node", "id", idText(n.ID), "uname", n.Name)
	if slices.ContainsFunc(cib.Nodes(doc), func(e *cib.Element) bool { return hasAttributes(e, want) }) {
		return nil
	}
	section := cib.NewElement("nodes")
	section.AddChild(want)
	ops := []cib.Op{modify(section)}
	remote := cib.NewElement("node", "id", n.Name, "type", "remote")
	if slices.ContainsFunc(cib.Nodes(doc), func(e *cib.Element) bool { return hasAttributes(e, remote) }) && !remotenode.Configured(doc)(n.Name) {
		ops = append(ops, cib.Op{Kind: cib.Delete, Path: fmt.Sprintf("/cib/configuration/nodes/node[@id='%s' and @type='remote']", n.Name)})
	}
	return ops
}

// WantsToLeave reports whether the CIB contains a node's shutdown request. The DC erases the request when
// it records that the node has joined, even if the new daemon made the request.
func WantsToLeave(doc *cib.Document, id string) bool {
	return slices.ContainsFunc(cib.Transient(cib.NodeState(doc, id)), func(pair *cib.Element) bool { return cib.Name(pair) == "shutdown" })
}

// nodeState brings one node's entry in the status section up to date. The DC then waits for the operation record of
// a joining node.
func nodeState(cfg Config, doc *cib.Document, n Node) []cib.Op {
	id := idText(n.ID)
	have := cib.NodeState(doc, id)
	if isFenced(have, n.Incarnation) {
		n.Online, n.Left = false, true
	}
	if !n.Online {
		return offline(doc, have, n)
	}
	want := cib.NewElement("node_state", "id", id, "in_ccm", "true", "crmd", "online",
		"join", "member", "expected", "member", "incarnation", n.membershipID())
	// The name is not compared, because the node overwrites it with the name under which it knows itself.
	if have != nil && hasAttributes(have, want) {
		return nil
	}
	var ops []cib.Op
	if have != nil {
		for _, part := range partsClearedOnJoin(have, n) {
			ops = append(ops, deleteUnlessCurrent(want, part))
		}
	}
	want.Attr = slices.Insert(want.Attr, 1, cib.Attr{Key: "uname", Value: n.Name})
	want.CreateAttr("crm-debug-origin", "do_state_transition")
	want.AddChild(cib.NewTransient(id, cib.NewTransientPair(id, "#feature-set", cmp.Or(n.FeatureSet, cfg.FeatureSet)),
		ophistory.AwaitRecord(id, n.membershipID())))
	want.AddChild(cib.NewHistories(id))
	return append(ops, cib.ModifyStatus(want))
}

// partsClearedOnJoin returns the paths in the node_state of a joining node that are deleted. If only its daemon has restarted,
// and no DC has recorded the node as lost, those are the parts that end with a daemon. The node deletes whatever else its
// operation record does not confirm.
func partsClearedOnJoin(state *cib.Element, n Node) []string {
	if !n.Restarted || !cib.ControllerOnline(state) || ophistory.RunOf(state) == "" ||
		isOfIncarnation(cib.Incarnation(state), n.Incarnation) {
		return append(cib.PathsClearedOnJoin(), "transient_attributes")
	}
	return []string{
		"lrm/lrm_resources/lrm_resource[@provider='pacemaker' and @type='remote']",
		fmt.Sprintf("transient_attributes/instance_attributes/nvpair[@name!='%s' and (%s or starts-with(@name,'%s') or @name='shutdown')]",
			ophistory.RunAttribute, ophistory.InternalAttributeTest, option.CheckAttributePrefix),
	}
}

func deleteNodeSection(id, part string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: cib.NodeStatePath(id) + "/" + part}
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

// offline returns the operations that mark a node as offline. A node that was never seen has no node_state and gets
// none.
func offline(doc *cib.Document, have *cib.Element, n Node) []cib.Op {
	want := cib.NewElement("node_state", "id", idText(n.ID), "uname", n.Name, "in_ccm", "false", "crmd", "offline", "join", "down")
	if mayHaveBeenAdmitted(have, n) {
		want.CreateAttr("expected", "member")
		want.CreateAttr("incarnation", n.Unrecorded.id())
		return markOffline(n, want)
	}
	if have == nil {
		return nil
	}
	// An attribute or a result creates a node_state too. Marking that as offline would declare an unseen node clean.
	if !n.Left && !cib.RecordedUp(have) && !cib.RecordedDown(have) {
		if n.Incarnation != 0 || have.SelectAttr("watchdog") != nil { // written by the node itself, which is or was a member
			return nil
		}
		return []cib.Op{{Kind: cib.Delete, Path: cib.NodeStatePath(idText(n.ID)) + "[not(@in_ccm)]"}}
	}
	if n.Left {
		want.CreateAttr("expected", "down")
	}
	// Once the maintenance has ended, the resources are recovered. A later maintenance must not revive their history.
	if was := cib.Value(have, cib.LeftInMaintenance); was == "1" || cib.RecordedUp(have) {
		if is := option.InMaintenance(doc, n.Name); is || was != "" {
			want.CreateAttr(cib.LeftInMaintenance, flag(is))
		}
	}
	if hasAttributes(have, want) {
		return nil
	}
	return markOffline(n, want)
}

func markOffline(n Node, state *cib.Element) []cib.Op {
	state.CreateAttr("crm-debug-origin", "post_cache_update")
	return []cib.Op{deleteNodeSection(idText(n.ID), "transient_attributes"), cib.ModifyStatus(state)}
}
