package coordinator

import (
	"maps"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/engine/controller"
)

// Retention describes the virtual IPs that a node keeps when its lease ends. The zero value keeps none.
type Retention struct {
	// KeepsAll is true in maintenance, and if no-quorum-policy is ignore or freeze.
	KeepsAll bool `json:"keeps_all,omitempty"`
	// Unmanaged is the set of unmanaged primitives. It must not be modified.
	Unmanaged map[string]bool `json:"unmanaged,omitempty"`
	// ignoresQuorum is true if no-quorum-policy is ignore.
	ignoresQuorum bool
}

// RetentionIn returns the retention that one CIB gives a node.
func RetentionIn(doc *cib.Document, nodeName string) Retention {
	return Retention{KeepsAll: !controller.DropsWhenIsolated(doc, nodeName), Unmanaged: controller.UnmanagedResources(doc),
		ignoresQuorum: option.Read(doc, 0).Choice("no-quorum-policy") == "ignore"}
}

// Intersect returns a retention that keeps a virtual IP only if both r and other keep it. r comes from an unconfirmed edit, and
// other was in effect before that edit.
//
// If r has no-quorum-policy=ignore, the result is r. Administrators set that policy after quorum is lost, so it cannot be confirmed.
func (r Retention) Intersect(other Retention) Retention {
	if r.ignoresQuorum {
		return r
	}
	both := Retention{KeepsAll: r.KeepsAll && other.KeepsAll, Unmanaged: map[string]bool{}}
	for _, set := range []map[string]bool{r.Unmanaged, other.Unmanaged} {
		for id := range set {
			if r.keeps(id) && other.keeps(id) {
				both.Unmanaged[id] = true
			}
		}
	}
	return both
}

func (r Retention) keeps(id string) bool { return r.KeepsAll || r.Unmanaged[id] }

// Equal reports whether r and other have the same content.
func (r Retention) Equal(other Retention) bool {
	return r.KeepsAll == other.KeepsAll && maps.Equal(r.Unmanaged, other.Unmanaged)
}

// CIBSource provides a node's CIB; see replica.Core.
type CIBSource interface {
	Document() *cib.Document
	BeforeUnconfirmed() *cib.Document
}

// RetentionOf returns a node's retention. An edit that lets the node keep a virtual IP, such as the beginning of
// maintenance, applies only once it is confirmed. Otherwise the other partition may lack the edit, and add the address too.
func RetentionOf(source CIBSource, nodeName string) Retention {
	r := RetentionIn(source.Document(), nodeName)
	if before := source.BeforeUnconfirmed(); before != nil {
		return r.Intersect(RetentionIn(before, nodeName))
	}
	return r
}
