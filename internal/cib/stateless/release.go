package stateless

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/related"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// releasesAttr is the node_state attribute in which a member announces its own result of Releasable. A lost node acts on
// the last CIB that it has received, so the current configuration alone does not show what that node does.
const releasesAttr = "releases"

// Releasable returns the primitives that the other nodes may start once the lease of the named node has ended, although
// that node is not fenced yet. Those are the resources without data, and with takeover=lease the databases for which
// cannotCommitAlone is true. The result is empty unless option.ReleasesStateless is true. Like the release of the virtual
// IPs, it does not evaluate rules for the current time.
//
// Related resources are releasable together or not at all. A virtual IP therefore waits with its file system.
func Releasable(doc *cib.Document, node string) []string {
	if !option.ReleasesStateless(doc) || !option.DropsWhenIsolated(doc, node) {
		return nil
	}
	releasable, _ := classify(doc, func(database string) bool {
		return option.TakesOverAtLease(doc) && cannotCommitAlone(doc, database)
	})
	return releasable
}

// NeverReleasable returns the primitives that wait for a fencing even with takeover=lease, and whatever the records of
// the databases say.
func NeverReleasable(doc *cib.Document) []string {
	_, waiting := classify(doc, func(string) bool { return true })
	return waiting
}

// cannotCommitAlone reports whether a replaced primary of a database can acknowledge no commit, even if it has been
// paused and has missed its release. Its commits wait for a standby, and only a change of the record ends that wait.
// The witness's nonce prevents that change in a pair, and the need for a majority does in an odd number of nodes. The
// CIB does not show other quorum rules, so the agent checks those.
func cannotCommitAlone(doc *cib.Document, database string) bool {
	members := len(slices.DeleteFunc(slices.Clone(cib.Nodes(doc)), cib.IsRemoteEntry))
	needsMajority := members >= 3 && members%2 == 1
	return dbrecord.IsSynchronous(doc, database) && (dbrecord.HasNonce(doc, database) || needsMajority)
}

// classify divides the primitives other than fence devices into the releasable ones and the others. isReleasable decides
// that for the PostgreSQL databases, which have data.
func classify(doc *cib.Document, isReleasable func(database string) bool) (releasable, waiting []string) {
	read, sets, waits := option.NewReader(doc), related.Of(doc), map[string]bool{}
	for _, e := range cib.TopResources(doc) {
		if cib.IsTag(e, "bundle", "master") {
			waits[sets.Root(cib.ID(e))] = true
		}
	}
	databases := slices.DeleteFunc(dbrecord.Primitives(doc), func(id string) bool { return !isReleasable(id) })
	var ids []string
	for _, p := range cib.AllPrimitives(doc) {
		id := cib.ID(p)
		if merged, _ := read.Primitive(p); cib.AgentClass(merged) != "stonith" {
			ids = append(ids, id)
		}
		mayLoseData := mayHaveData(read, p) && !slices.Contains(databases, id)
		if mayLoseData || needsFencing(read, p) {
			waits[sets.Root(id)] = true
		}
	}
	for _, id := range ids {
		if waits[sets.Root(id)] {
			waiting = append(waiting, id)
		} else {
			releasable = append(releasable, id)
		}
	}
	return releasable, waiting
}

// mayHaveData reports whether the agent of a primitive may have data, or the primitive has a promoted role.
func mayHaveData(read *option.Reader, p *cib.Element) bool {
	merged, _ := read.Primitive(p)
	return hasData(merged) || value.True(read.Inherited(p, cib.MetaAttributes, read.At(0)).Get("promotable"))
}

// needsFencing reports whether a primitive waits for a fencing for a reason other than its own data.
func needsFencing(read *option.Reader, p *cib.Element) bool {
	merged, _ := read.Primitive(p)
	meta := read.Inherited(p, cib.MetaAttributes, read.At(0))
	switch agent := cib.AgentOf(merged); {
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
// watchdog process resets it if its daemon does not stop the resources.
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
