package remotenode

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// ForgetRemoved returns the operations that delete the records of remote and guest nodes whose connection is no longer
// configured. A node is kept while it is connected or a resource may be active on it. Its entry in the nodes section
// is kept if it has attributes.
func ForgetRemoved(doc *cib.Document) (ops []cib.Op) {
	var configured func(node string) bool
	for _, state := range cib.NodeStates(doc) {
		if cib.Value(state, "remote_node") != "true" || cib.Value(state, "in_ccm") != "false" || cib.Value(state, "switch-on") != "" {
			continue
		}
		if configured == nil {
			configured = Configured(doc)
		}
		node := cib.ID(state)
		mayBeActive := func(history *cib.Element) bool { return !cib.Stopped(history) }
		if configured(node) || slices.ContainsFunc(cib.Histories(state), mayBeActive) || HasOtherRouter(doc, node, "") {
			continue
		}
		ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.NodeStatePath(node) + "[@in_ccm='false']"},
			cib.Op{Kind: cib.Delete, Path: fmt.Sprintf("/cib/configuration/nodes/node[@id='%s' and @type='remote' and not(*/*)]", node)})
	}
	return ops
}

// Configured returns a function that reports whether a resource defines a remote or guest node of that name.
func Configured(doc *cib.Document) func(node string) bool {
	uses, reader := Find(doc), option.NewReader(doc)
	return func(node string) bool {
		return slices.ContainsFunc(uses, func(n Use) bool {
			switch n.Kind {
			case Guest:
				return reader.Inherited(n.element, cib.MetaAttributes, anyTime).Get(guestNode) == node
			case Bundle:
				return strings.HasPrefix(node, n.Resource+"-")
			}
			return n.Resource == node
		})
	}
}

// HasOtherRouter reports whether an online member, other than the one with the given ID, has not yet stopped its connection
// to a node.
func HasOtherRouter(doc *cib.Document, node, memberID string) bool {
	return hasOtherHistory(doc, node, memberID, func(history *cib.Element) bool { return !cib.Stopped(history) })
}

// WasStartedElsewhere is like HasOtherRouter, but only for a connection that a start has opened, and not a migration.
func WasStartedElsewhere(doc *cib.Document, node, memberID string) bool {
	return hasOtherHistory(doc, node, memberID, cib.Started)
}

func hasOtherHistory(doc *cib.Document, node, memberID string, matches func(history *cib.Element) bool) bool {
	return slices.ContainsFunc(cib.NodeStates(doc), func(member *cib.Element) bool {
		history := cib.History(doc, cib.ID(member), node)
		return cib.ID(member) != memberID && cib.Value(member, "crmd") == "online" && history != nil && matches(history)
	})
}
