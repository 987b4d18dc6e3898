package status

import (
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// failures collects the failed operations. Masked probe failures are attached to their resources instead.
func (b *builder) failures() {
	for _, f := range b.cluster.FailedOps {
		o := operation(f.Entry.XML, b.nodes[f.Node])
		failed := b.resources[f.Resource]
		if o.Resource = keyResource(o.Key); o.Resource == "" {
			o.Resource = failed.ID
		}
		if o.isMaskedProbe() {
			failed.addProbe(o)
			continue
		}
		b.view.Failed = append(b.view.Failed, o)
	}
}

// isMaskedProbe reports whether o is a probe that failed because the resource cannot run on that node. Such a probe is
// not listed as a failure.
func (o Operation) isMaskedProbe() bool {
	return o.Task == "probe" && (o.RC == 2 || o.RC == 5 || o.State == 7)
}

// addProbe records a failed probe on all instances that share their operation history with r.
func (r *Resource) addProbe(o Operation) {
	scope := r
	if top := r.top(); top.Kind == Clone && !top.Unique {
		scope = top
	}
	for _, p := range scope.primitives() {
		if p.ID == r.ID {
			p.Probes = append(p.Probes, FailedProbe{Node: o.Node, RC: o.RC})
		}
	}
}

// keyResource returns the resource name in an operation key, which is the part before "_TASK_INTERVAL".
func keyResource(key string) string {
	at := strings.LastIndexByte(key, '_')
	if at < 0 {
		return ""
	}
	key = key[:at]
	for _, task := range []string{"_migrate_to", "_migrate_from", "_reload-agent"} {
		if r, ok := strings.CutSuffix(key, task); ok {
			return r
		}
	}
	return key[:max(0, strings.LastIndexByte(key, '_'))]
}

// operation converts one entry of the operation history to an Operation.
func operation(e *cib.Element, node *Node) Operation {
	h, raw := cib.ReadEntry(e), cib.ReadRawEntry(e)
	o := Operation{
		Node: node, Key: h.Key, NoKey: raw.Key == "", Call: raw.CallID, Task: h.Task,
		IntervalMS: h.IntervalMS, RC: h.ExitStatus, State: int(h.ExecStatus),
		Reason: h.ExitReason, NoReason: !raw.ExitReason.Present,
		Changed: max(0, h.LastChange), ExecMS: raw.ExecTimeMS, QueueMS: raw.QueueTimeMS,
	}
	if h.Probe() {
		o.Task = "probe"
	}
	return o
}

// histories collects the operation history of the online nodes, in CIB order.
func (b *builder) histories() {
	for _, state := range cib.NodeStates(b.doc) {
		node := b.nodeOf(state)
		if node == nil || !b.nodes[node].Online {
			continue
		}
		h := NodeHistory{Node: b.nodes[node]}
		for _, e := range cib.Histories(state) {
			r, hasOperations := b.resourceHistory(e, node)
			h.Known = append(h.Known, r.ID)
			if hasOperations || r.FailCount != "" {
				h.Resources = append(h.Resources, r)
			}
		}
		b.view.History = append(b.view.History, h)
	}
}

func (b *builder) nodeOf(state *cib.Element) *model.Node {
	for n := range b.nodes {
		if n.ID == cib.ID(state) {
			return n
		}
	}
	return b.cluster.Node(cib.NodeName(state))
}

// resourceHistory reads the operation history of one resource on a node. hasOperations reports whether there are any
// operations to show.
func (b *builder) resourceHistory(e *cib.Element, node *model.Node) (h ResourceHistory, hasOperations bool) {
	h.ID = cib.ID(e)
	h.Name = h.ID
	r := b.findByHistoryID(h.ID)
	if r == nil {
		h.Orphan = true
	} else {
		h.ID = r.ID
		b.setFailCount(&h, r, node)
	}
	for _, op := range cib.OperationsWithRecovered(e) {
		o := operation(op, b.nodes[node])
		o.Resource = h.ID
		if r != nil && o.isMaskedProbe() && !b.expired(r, o) {
			r.addProbe(o)
		}
		if o.Task == "notify" || (o.Task == "probe" && o.RC == 7) {
			continue
		}
		h.Operations = append(h.Operations, o)
	}
	sort.SliceStable(h.Operations, func(i, j int) bool { return h.Operations[i].order() < h.Operations[j].order() })
	return h, len(h.Operations) > 0
}

// expired reports whether a failure is older than the resource's failure-timeout.
func (b *builder) expired(r *Resource, o Operation) bool {
	m := b.cluster.Resource(r.Instance)
	if m == nil || o.Changed == 0 {
		return false
	}
	timeout, err := strconv.ParseInt(intervalMS(m.Meta.Get("failure-timeout")), 10, 64)
	return err == nil && timeout > 0 && b.cluster.Now >= o.Changed+timeout/1000
}

// findByHistoryID returns the resource to which an operation history belongs, or nil. The history of an anonymous clone
// may use an instance number that no longer exists.
func (b *builder) findByHistoryID(id string) *Resource {
	if b.byHistoryID == nil { // build an index, because there is one lookup for each resource on each node
		b.byHistoryID = map[string]*Resource{}
		for _, top := range b.view.Top {
			top.anyInside(func(r *Resource) bool {
				for _, name := range []string{r.ID, r.Instance} {
					if b.byHistoryID[name] == nil {
						b.byHistoryID[name] = r
					}
				}
				return false
			})
		}
	}
	if r := b.byHistoryID[id]; r != nil {
		return r
	}
	if at := strings.LastIndexByte(id, ':'); at > 0 {
		if r := b.byHistoryID[id[:at]]; r != nil && !r.Unique {
			return r
		}
	}
	return nil
}

// order returns the call ID as a sort key. A pending operation has no call ID and sorts last.
func (o Operation) order() int64 {
	n, err := strconv.ParseInt(o.Call, 10, 64)
	if err != nil || n < 0 {
		return math.MaxInt64
	}
	return n
}

// setFailCount fills in the migration threshold, the fail count and the time of the last failure.
func (b *builder) setFailCount(h *ResourceHistory, r *Resource, node *model.Node) {
	h.Threshold = "1000000"
	m := b.cluster.Resource(r.Instance)
	if m == nil {
		return
	}
	if t := m.Meta.Get("migration-threshold"); t != "" && t != "INFINITY" {
		h.Threshold = t
	}
	count, last := b.cluster.RawFailCount(m, node)
	if count > 0 {
		h.FailCount, h.LastFailure = strconv.Itoa(count), last
	}
}

func (b *builder) tickets() {
	for _, t := range b.cluster.Tickets {
		v := Ticket{ID: t.ID, Granted: t.Granted, Standby: t.Standby, LastGrant: t.State.Get("last-granted")}
		for _, s := range t.State {
			v.Attributes = append(v.Attributes, Attribute{Name: s.Name, Value: s.Value})
		}
		b.view.Tickets = append(b.view.Tickets, v)
	}
}

// bans collects the location constraints with a negative score, in reverse order.
func (b *builder) bans() {
	for _, l := range slices.Backward(b.cluster.Locations()) {
		for _, on := range slices.Backward(l.Nodes) {
			if on.Score < 0 {
				b.view.Bans = append(b.view.Bans, Ban{ID: l.ID, Resource: l.Resource.ID, Node: b.nodes[on.Node], Score: on.Score,
					PromotedOnly: l.Role == model.RolePromoted})
			}
		}
	}
}
