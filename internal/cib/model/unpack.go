package model

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cib/value"
)

// ErrNoConfiguration is returned for a CIB without a <configuration> element.
var ErrNoConfiguration = errors.New("the CIB has no configuration")

// Unpack builds the model of a CIB as of the Unix time now. If the CIB has an execution-date, that time is used
// instead. Unpack does not modify doc, and the caller must not modify it while the model is in use.
func Unpack(doc *cib.Document, now int64) (*Cluster, error) { return unpack(doc, now, unpackMode{}) }

// UnpackForExecution is like Unpack, but is meant for callers that act on the result. In particular, a guest node is
// not treated as lost until its launcher has been probed on all online cluster nodes. Pacemaker has no need to wait for
// these probes, because it fences a node whose daemons exit.
func UnpackForExecution(doc *cib.Document, now int64) (*Cluster, error) {
	return unpack(doc, now, unpackMode{forExecution: true})
}

// UnpackConfiguration is like Unpack, but ignores the status section. The model shows what the configuration alone says
// about each resource and node, for example whether it is in maintenance.
func UnpackConfiguration(doc *cib.Document, now int64) (*Cluster, error) {
	return unpack(doc, now, unpackMode{withoutStatus: true})
}

// unpackMode records which variant of Unpack builds a model.
type unpackMode struct {
	forExecution, withoutStatus bool
	mustFence                   []string // IDs of the braked nodes that are not spared; see unsafelySpared
}

// unpacker builds a Cluster. Only its methods change the state of the nodes and resources. The methods of Cluster are
// queries, which fill caches and bring RecheckBy forward, but change nothing else.
type unpacker struct {
	*Cluster
	stopLater []*Resource // connections whose containers must stop; see stopContainers
}

func unpack(doc *cib.Document, now int64, mode unpackMode) (*Cluster, error) {
	if doc.Root().SelectElement("configuration") == nil {
		return nil, ErrNoConfiguration
	}
	doc = upgrade.Readable(doc)
	c := &Cluster{
		Now: now, doc: doc, unpackMode: mode,
		read: option.NewReader(doc), tags: map[string][]string{},
		nodeByID: map[string]*Node{}, nodeByName: map[string]*Node{}, rscByID: map[string]*Resource{}, expiredEntries: map[*cib.Element]bool{},
		histories: map[*cib.Element][]*cib.HistoryEntry{},
	}
	u := &unpacker{Cluster: c}
	if at, ok := RecordedTime(doc); ok {
		c.Now = at
	}
	u.unpackConfig()
	u.unpackNodes()
	u.unpackResources()
	u.unpackTags()
	if mode.withoutStatus {
		for _, n := range c.Nodes {
			n.Maintenance = value.True(n.Attributes.Get("maintenance"))
		}
		return c, nil
	}
	u.unpackStatus()
	if ids := c.unsafelySpared(); len(ids) > 0 {
		mode.mustFence = append(ids, mode.mustFence...)
		return unpack(doc, now, mode)
	}
	u.applyFencingStandby()
	if mode.forExecution {
		u.excludeDisconnectedNodes()
	}
	return c, nil
}

// excludeDisconnectedNodes keeps resources off the remote and guest nodes that will be in standby or maintenance once
// they are connected. Pacemaker plans starts there, and relies on the new connection to abort the transition.
func (u *unpacker) excludeDisconnectedNodes() {
	for _, n := range u.Nodes {
		n.excludedOnceConnected = n.Kind != Member && !n.historyRead &&
			(value.True(n.Attributes.Get("standby")) || value.True(n.Attributes.Get("maintenance")))
	}
}

// RecordedTime returns the execution-date of a CIB as a Unix time. ok is false if the CIB has none. If it is set, it
// replaces the current time in all decisions.
func RecordedTime(doc *cib.Document) (at int64, ok bool) {
	at, ok = value.Int(cib.Value(doc.Root(), "execution-date"))
	return at, ok && at > 0
}

func (u *unpacker) unpackTags() {
	for _, e := range u.Section("tags") {
		if e.Tag != "tag" {
			continue
		}
		id := cib.Value(e, "id")
		for _, ref := range e.SelectElements("obj_ref") {
			u.tags[id] = append(u.tags[id], cib.Value(ref, "id"))
		}
	}
}

// addNode adds a node, or returns the existing node with that ID. Node.Index is valid only after sortNodes.
func (u *unpacker) addNode(id, name string, kind NodeKind, e *cib.Element) *Node {
	if n := u.nodeByID[id]; n != nil {
		return n
	}
	n := &Node{ID: id, Name: name, Kind: kind, XML: e, Unseen: true}
	n.DC = id == u.doc.Root().SelectAttrValue("dc-uuid", "-")
	n.Unclean = u.Config.Fencing && u.Config.StartupFencing && kind == Member
	if e != nil {
		n.BaseScore = ParseScore(cib.Value(e, "score"))
	}
	u.Nodes = append(u.Nodes, n)
	u.nodeByID[id], u.nodeByName[name] = n, n
	return n
}

func (u *unpacker) sortNodes() {
	slices.SortStableFunc(u.Nodes, func(a, b *Node) int { return compareNatural(a.Name, b.Name) })
	for i, n := range u.Nodes {
		n.Index = i
	}
}

// compareNatural compares two names case-insensitively and treats runs of digits as numbers. If two runs have the same
// value, the longer one sorts last ("007" after "7").
func compareNatural(a, b string) int {
	i, j := 0, 0
	for i < len(a) && j < len(b) {
		if isDigit(a[i]) && isDigit(b[j]) {
			m, x := digitRun(a[i:])
			n, y := digitRun(b[j:])
			if c := cmp.Or(cmp.Compare(len(x), len(y)), strings.Compare(x, y), cmp.Compare(m, n)); c != 0 {
				return c
			}
			i, j = i+m, j+n
			continue
		}
		x, y := lower(a[i]), lower(b[j])
		if x != y {
			return cmp.Compare(int(x), int(y))
		}
		i, j = i+1, j+1
	}
	return cmp.Compare(len(a)-i, len(b)-j)
}

func isDigit(b byte) bool { return b >= '0' && b <= '9' }

func lower(b byte) byte {
	if b >= 'A' && b <= 'Z' {
		return b + 'a' - 'A'
	}
	return b
}

// digitRun returns the length of the digits at the start of s and the digits
// without leading zeros.
func digitRun(s string) (int, string) {
	n, zeros := 0, 0
	for n < len(s) && isDigit(s[n]) {
		if s[n] == '0' && zeros == n {
			zeros++
		}
		n++
	}
	return n, s[zeros:n]
}
