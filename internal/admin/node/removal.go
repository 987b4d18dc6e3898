package node

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// NeedFencing returns the named cluster nodes that must be fenced before the cluster may forget them, unless they are
// known to have stopped. Deleting such a node from the CIB would start its resources a second time.
func NeedFencing(doc *cib.Document, names []string, now time.Time) (found []*model.Node) {
	c, err := model.Unpack(doc, now.Unix())
	if err != nil || !c.Config.Fencing {
		return nil
	}
	for _, n := range c.Nodes {
		mayRun := func(r *model.Resource) bool {
			return r.Kind == model.Primitive && !r.IsFenceDevice && slices.Contains(r.RunningOn, n)
		}
		unknown := n.Unclean && len(cib.Histories(n.State)) == 0 &&
			slices.ContainsFunc(c.All, func(r *model.Resource) bool { return r.Kind == model.Primitive && !r.IsFenceDevice })
		if n.Kind == model.Member && slices.Contains(names, n.Name) && (n.Online || n.Unclean) &&
			(unknown || slices.ContainsFunc(c.All, mayRun)) {
			found = append(found, n)
		}
	}
	return found
}

// MarkLost returns the operation that records a member as lost. The DC does not do that for a node that is no longer in
// corosync.conf.
func MarkLost(n *model.Node) cib.Op {
	return cib.ModifyStatus(cib.NewElement("node_state", "id", n.ID, "in_ccm", "false", "crmd", "offline", "join", "down"))
}
