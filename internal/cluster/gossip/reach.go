package gossip

import (
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// Each node publishes the peers that it cannot reach in its memberlist metadata. Gossip carries these reports around
// failed links, so every node has the reachability matrix of the cluster. A report is a zero byte followed by 32-bit node
// ids.

// reports holds the reports of all nodes. It implements memberlist.Delegate and
// memberlist.EventDelegate.
type reports struct {
	changed func() // called when a node joins or leaves the roster

	mu          sync.Mutex
	own         []byte
	unreachable map[uint32][]uint32 // by reporting node; the lists are never modified
	changedAt   time.Time           // when a report last changed
}

func encodeReport(unreachable []uint32) []byte {
	b := []byte{0}
	for _, id := range unreachable {
		b = binary.BigEndian.AppendUint32(b, id)
	}
	if len(b) > memberlist.MetaMaxSize {
		return nil // a truncated list would imply that the omitted nodes are reachable
	}
	return b
}

func decodeReport(b []byte) (unreachable []uint32, ok bool) {
	if len(b)%4 != 1 || b[0] != 0 {
		return nil, false
	}
	for word := range slices.Chunk(b[1:], 4) {
		unreachable = append(unreachable, binary.BigEndian.Uint32(word))
	}
	return unreachable, true
}

// SetUnreachable publishes the configured peers that this node cannot reach. It does not block.
func (r *Roster) SetUnreachable(ids []uint32) {
	report := encodeReport(ids)
	r.reports.mu.Lock()
	defer r.reports.mu.Unlock()
	if !slices.Equal(report, r.reports.own) {
		r.reports.own, r.reports.changedAt = report, time.Now()
		select {
		case r.reportChanged <- struct{}{}:
		default:
		}
	}
}

// Unreachable returns, for each node in the roster that has published a report, the peers that it cannot reach. It also
// returns the time since a report last changed. Reports take a few seconds to spread.
func (r *Roster) Unreachable() (reports map[uint32][]uint32, unchangedFor time.Duration) {
	r.reports.mu.Lock()
	defer r.reports.mu.Unlock()
	return maps.Clone(r.reports.unreachable), time.Since(r.reports.changedAt)
}

// record stores or deletes the report of a node.
func (r *reports) record(name string, meta []byte) {
	id, err := strconv.ParseUint(name, 10, 32)
	if err != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if list, ok := decodeReport(meta); ok {
		r.unreachable[uint32(id)], r.changedAt = list, time.Now()
	} else {
		delete(r.unreachable, uint32(id))
	}
}

func (r *reports) NotifyJoin(n *memberlist.Node)   { r.record(n.Name, n.Meta); r.changed() }
func (r *reports) NotifyLeave(n *memberlist.Node)  { r.record(n.Name, nil); r.changed() }
func (r *reports) NotifyUpdate(n *memberlist.Node) { r.record(n.Name, n.Meta) }

func (r *reports) NodeMeta(int) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.own
}

func (*reports) NotifyMsg([]byte)                  {}
func (*reports) GetBroadcasts(_, _ int) [][]byte   { return nil }
func (*reports) LocalState(bool) []byte            { return nil }
func (*reports) MergeRemoteState(_ []byte, _ bool) {}
