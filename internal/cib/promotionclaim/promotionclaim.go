// Package promotionclaim removes the permanent promotion score of a primary that was fenced and replaced.
//
// Agents such as pgsqlms store their scores as permanent node attributes, and a fenced node cannot withdraw its own. If all
// nodes later start together, that score would promote the former primary, which lacks the commits of its successor.
//
// The proof of a fencing erases the node's operation history. It therefore also lists the scores of the node's promoted
// instances, its claims, in the node_state. Before the DC promotes an instance elsewhere, it renames the score, for example
// to replaced-master-db. That attribute has no effect, and is deleted when the node has a score again.
package promotionclaim

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

const (
	// StateAttr is the node_state attribute that lists a node's claims by the names of their scores.
	StateAttr = "promotion-claims"
	// ReplacedPrefix precedes the name of a score that has been removed.
	ReplacedPrefix = "replaced-"
	scorePrefix    = "master-"
)

// Claim is the permanent promotion score of an instance that may have been promoted when it was fenced.
type Claim struct {
	NodeID, Node string
	Attribute    string
}

// Primitive returns the ID of the resource to which the score belongs.
func (c Claim) Primitive() string {
	return model.BaseName(strings.TrimPrefix(c.Attribute, scorePrefix))
}

// Record returns the operations that record the claims of a node that has just been fenced. now is in seconds since 1970.
func Record(doc *cib.Document, node string, now int64) (ops []cib.Op) {
	if !slices.ContainsFunc(cib.Nodes(doc), func(e *cib.Element) bool { return len(pairs(e, isScore)) > 0 }) {
		return nil
	}
	c, err := model.Unpack(doc, now)
	if err != nil || c.Node(node) == nil {
		return nil
	}
	for _, n := range c.Nodes {
		var names []string
		if n.State != nil {
			names = strings.Fields(cib.Value(n.State, StateAttr))
		}
		known := len(names)
		for _, pair := range pairs(n.XML, isScore) {
			if name := cib.Name(pair); !slices.Contains(names, name) && isClaim(c, c.Node(node), Claim{n.ID, n.Name, name}) {
				names = append(names, name)
			}
		}
		if len(names) > known {
			ops = append(ops, listOp(n.ID, names))
		}
	}
	return ops
}

// isClaim reports whether a score belongs to an instance that was promoted on the fenced node or in one of its guests. The
// node with the highest score also has a claim, unless another node is clearly the primary. A failed promoted instance
// does not show that by itself, because after a cold start an earlier primary that has crashed probes as such.
func isClaim(c *model.Cluster, fenced *model.Node, claim Claim) bool {
	var isPromotable, hasPrimary, hasHealthyPrimary, isReplica bool
	for _, r := range c.All {
		if r.Kind != model.Primitive || model.BaseName(r.ID) != claim.Primitive() || !r.Top().Promotable {
			continue
		}
		isPromotable = true
		for _, n := range r.RunningOn {
			host := hostOf(n)
			holder := n
			if r.UsesHostAttributes() {
				holder = host
			}
			switch {
			case r.Role != model.RolePromoted:
				isReplica = isReplica || holder.Name == claim.Node
			case holder.Name == claim.Node:
				return n == fenced || host == fenced
			default:
				hasPrimary, hasHealthyPrimary = true, hasHealthyPrimary || !r.Failed
			}
		}
	}
	score := func(n *model.Node) int { return model.ParseScore(n.Attributes.Get(claim.Attribute)) }
	return isPromotable && !hasHealthyPrimary && !(hasPrimary && isReplica) && claim.Node == fenced.Name && score(fenced) > 0 &&
		!slices.ContainsFunc(c.Nodes, func(n *model.Node) bool { return score(n) > score(fenced) })
}

// hostOf returns the node on which a guest node runs, or else n itself.
func hostOf(n *model.Node) *model.Node {
	if n.Connection != nil && n.Connection.ContainedBy != nil && len(n.Connection.ContainedBy.RunningOn) > 0 {
		return n.Connection.ContainedBy.RunningOn[0]
	}
	return n
}

// List returns the claims that are recorded in the CIB.
func List(doc *cib.Document) (claims []Claim) {
	for _, state := range cib.NodeStates(doc) {
		for name := range strings.FieldsSeq(cib.Value(state, StateAttr)) {
			claims = append(claims, Claim{cib.ID(state), cib.NodeName(state), name})
		}
	}
	return claims
}

// Forget returns the operations that remove claims from the list, and leave their scores unchanged.
func Forget(doc *cib.Document, claims []Claim) (ops []cib.Op) {
	for _, state := range cib.NodeStates(doc) {
		names := strings.Fields(cib.Value(state, StateAttr))
		kept := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			return slices.Contains(claims, Claim{cib.ID(state), cib.NodeName(state), name})
		})
		if len(kept) < len(names) {
			ops = append(ops, listOp(cib.ID(state), kept))
		}
	}
	return ops
}

// Revoke returns the operations that rename the score of a claim. It returns nil if the score no longer exists.
func Revoke(doc *cib.Document, claim Claim) (ops []cib.Op) {
	for _, node := range cib.Nodes(doc) {
		for _, pair := range pairs(node, func(name string) bool { return cib.NodeName(node) == claim.Node && name == claim.Attribute }) {
			id := ReplacedPrefix + cib.ID(pair)
			replaced := cib.NewElement("nvpair", "id", id, "name", ReplacedPrefix+claim.Attribute, "value", cib.PairValue(pair))
			ops = append(ops, cib.Op{Kind: cib.Delete, Path: pairPath(id)},
				cib.Op{Kind: cib.Replace, Path: pairPath(cib.ID(pair)), XML: string(cib.Print(replaced))})
		}
	}
	return ops
}

// Tidy returns the operations that delete the renamed scores of the nodes that have a score again.
func Tidy(doc *cib.Document) (ops []cib.Op) {
	for _, node := range cib.Nodes(doc) {
		for _, pair := range pairs(node, func(name string) bool { return strings.HasPrefix(name, ReplacedPrefix+scorePrefix) }) {
			score := strings.TrimPrefix(cib.Name(pair), ReplacedPrefix)
			if len(pairs(node, func(name string) bool { return name == score })) > 0 ||
				slices.ContainsFunc(cib.Transient(cib.NodeState(doc, cib.ID(node))), func(e *cib.Element) bool { return cib.Name(e) == score }) {
				ops = append(ops, cib.Op{Kind: cib.Delete, Path: pairPath(cib.ID(pair))})
			}
		}
	}
	return ops
}

// Replaced returns the value that a node's score for a primitive had when it was removed. ok is false if no score has been
// removed, or if the node has a new one.
func Replaced(n *model.Node, primitive string) (score string, ok bool) {
	if _, hasScore := n.Attributes.Lookup(scorePrefix + primitive); hasScore {
		return "", false
	}
	return n.Attributes.Lookup(ReplacedPrefix + scorePrefix + primitive)
}

func isScore(name string) bool { return strings.HasPrefix(name, scorePrefix) }

// pairs returns the permanent attributes of a node whose names satisfy match. node may be nil.
func pairs(node *cib.Element, match func(name string) bool) (found []*cib.Element) {
	if node == nil {
		return nil
	}
	for set := range node.SelectElementsSeq(cib.InstanceAttributes) {
		for pair := range set.SelectElementsSeq("nvpair") {
			if match(cib.Name(pair)) {
				found = append(found, pair)
			}
		}
	}
	return found
}

func pairPath(id string) string {
	return fmt.Sprintf("/cib/configuration/nodes/node/instance_attributes/nvpair[@id='%s']", id)
}

func listOp(nodeID string, names []string) cib.Op {
	return cib.ModifyStatus(cib.NewElement("node_state", "id", nodeID, StateAttr, strings.Join(names, " ")))
}
