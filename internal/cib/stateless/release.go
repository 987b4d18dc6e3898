package stateless

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/related"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// releasesAttr is the node_state attribute in which a member announces its own result of Releasable. A lost node acts on
// the last CIB that it has received, so the current configuration alone does not show what that node does.
const releasesAttr = "releases"

// Releasable returns the primitives that the other nodes may start once the lease of the named node has ended, although
// that node is not fenced yet. The result is empty unless option.ReleasesStateless is true. Like the
// release of the virtual IPs, it does not evaluate rules for the current time.
//
// Related resources are releasable together or not at all. A virtual IP therefore waits with its database.
func Releasable(doc *cib.Document, node string) (ids []string) {
	if !option.ReleasesStateless(doc) || !option.DropsWhenIsolated(doc, node) {
		return nil
	}
	read, sets, waits := option.NewReader(doc), related.Of(doc), map[string]bool{}
	for _, e := range cib.TopResources(doc) {
		if cib.IsTag(e, "bundle", "master") {
			waits[sets.Root(cib.ID(e))] = true
		}
	}
	for _, p := range cib.AllPrimitives(doc) {
		if merged, _ := read.Primitive(p); cib.AgentClass(merged) != "stonith" {
			ids = append(ids, cib.ID(p))
		}
		if needsFencing(read, p) {
			waits[sets.Root(cib.ID(p))] = true
		}
	}
	return slices.DeleteFunc(ids, func(id string) bool { return waits[sets.Root(id)] })
}

// needsFencing reports whether a primitive keeps itself and all related resources waiting for a fencing.
func needsFencing(read *option.Reader, p *cib.Element) bool {
	merged, _ := read.Primitive(p)
	meta := read.Inherited(p, cib.MetaAttributes, read.At(0))
	switch agent := cib.AgentOf(merged); {
	case hasData(merged), value.True(meta.Get("promotable")):
		return true
	case agent.Type == trait.Remote.Type, meta.Get("remote-node") != "": // that node may run resources with data
		return true
	case agent.Has(trait.OutlastsLease), !read.Managed(p): // the end of the lease does not remove these
		return true
	}
	return slices.Contains([]string{"fencing", "unfencing"}, strings.ToLower(meta.Get("requires")))
}

// Announce returns the change that records ids as the releasable resources of the member with the given node_state. It
// returns nil if the member is not online in the CIB, or if the CIB already has the value.
func Announce(state *cib.Element, ids []string) []cib.Op {
	text := strings.Join(ids, " ")
	if state == nil || !cib.ControllerOnline(state) || cib.Value(state, releasesAttr) == text {
		return nil
	}
	change := cib.NewElement("node_state", "id", cib.ID(state))
	change.CreateAttr(releasesAttr, text)
	return []cib.Op{cib.ModifyStatus(change)}
}

// ReleasedBy returns the set of primitives that the lost member with the given node_state stops at the end of its lease.
// Both the member's announcement and the current configuration must allow that.
//
// The member must also have announced a watchdog. It does so only if it cannot keep its lease in a minority, and the
// watchdog limits how long a hung daemon keeps its virtual IPs.
func ReleasedBy(doc *cib.Document, state *cib.Element) map[string]bool {
	announced := strings.Fields(cib.Value(state, releasesAttr))
	if len(announced) == 0 || cib.WatchdogTimeoutMS(state) <= 0 || hasFailedStop(state) {
		return nil
	}
	released := map[string]bool{}
	for _, id := range Releasable(doc, cib.NodeName(state)) {
		if slices.Contains(announced, id) {
			released[id] = true
		}
	}
	return released
}

func hasFailedStop(state *cib.Element) bool {
	return slices.ContainsFunc(state.FindElements(".//lrm_rsc_op[@operation='stop']"), func(op *cib.Element) bool {
		return strings.HasSuffix(cib.ID(op), "_last_failure_0")
	})
}
