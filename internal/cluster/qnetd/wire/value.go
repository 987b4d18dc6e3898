package wire

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Ring is a Corosync ring ID, which identifies a membership.
type Ring struct {
	Node uint32
	Seq  uint64
}

// String formats the ring ID in hexadecimal, as the Corosync tools do.
func (r Ring) String() string { return fmt.Sprintf("%x.%x", r.Node, r.Seq) }

// Ring appends the ring ID option.
func (m *Message) Ring(r Ring) *Message {
	return m.Add(RingID, binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, r.Node), r.Seq))
}

// GetRing returns the ring ID and reports whether it is present.
func (m *Message) GetRing() (Ring, bool) {
	v, ok := m.Get(RingID)
	if !ok {
		return Ring{}, false
	}
	return Ring{binary.BigEndian.Uint32(v), binary.BigEndian.Uint64(v[4:])}, true
}

// TieMode selects the node that breaks a tie.
type TieMode uint8

// Tie breaker modes.
const (
	Lowest TieMode = iota + 1
	Highest
	ByID
)

// TieBreaker selects the node whose partition wins if all other criteria are equal.
type TieBreaker struct {
	Mode TieMode
	Node uint32 // set only if Mode is ByID
}

func (t TieBreaker) String() string {
	switch t.Mode {
	case Lowest:
		return "Node with lowest node ID"
	case Highest:
		return "Node with highest node ID"
	}
	return fmt.Sprintf("Node with ID %d", t.Node)
}

// Of returns the node that t selects among nodes, or 0 if there is none.
func (t TieBreaker) Of(nodes []uint32) uint32 {
	switch {
	case len(nodes) == 0:
	case t.Mode == Lowest:
		return slices.Min(nodes)
	case t.Mode == Highest:
		return slices.Max(nodes)
	case slices.Contains(nodes, t.Node):
		return t.Node
	}
	return 0
}

// TieBreaker appends the tie breaker.
func (m *Message) TieBreaker(t TieBreaker) *Message {
	return m.Add(TieBreakerKey, binary.BigEndian.AppendUint32([]byte{byte(t.Mode)}, t.Node))
}

// GetTieBreaker returns the tie breaker, and reports whether it is present and has a known mode.
func (m *Message) GetTieBreaker() (TieBreaker, bool) {
	v, ok := m.Get(TieBreakerKey)
	if !ok || v[0] < byte(Lowest) || v[0] > byte(ByID) {
		return TieBreaker{}, false
	}
	return TieBreaker{TieMode(v[0]), binary.BigEndian.Uint32(v[1:])}, true
}

// Node is an entry in a node list.
type Node struct {
	ID         uint32
	DataCentre uint32 // 0 if unknown
	State      uint8  // 1 member, 2 dead, 3 leaving; 0 if unknown
}

// Nodes appends a list of nodes.
func (m *Message) Nodes(nodes ...Node) *Message {
	for _, n := range nodes {
		inner := (&Message{}).U32(NodeID, n.ID)
		if n.DataCentre != 0 {
			inner.U32(DataCentre, n.DataCentre)
		}
		if n.State != 0 {
			inner.U8(NodeStateKey, n.State)
		}
		m.Add(NodeInfo, encode(inner.Options))
	}
	return m
}

// GetNodes returns the IDs of the listed nodes, sorted and without duplicates.
func (m *Message) GetNodes() (ids []uint32) {
	for _, o := range m.Options {
		if o.Key == NodeInfo {
			n, _ := decodeNode(o.Value) // decode has already validated the value
			ids = append(ids, n.ID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// decodeNode parses the value of a NodeInfo option. It rejects a nested NodeInfo first, because decode would otherwise
// recurse as deeply as the peer chooses.
func decodeNode(value []byte) (Node, error) {
	for i := 0; i+4 <= len(value); i += 4 + int(binary.BigEndian.Uint16(value[i+2:])) {
		if Key(binary.BigEndian.Uint16(value[i:])) == NodeInfo {
			return Node{}, fmt.Errorf("%w: nested node info", CannotDecode)
		}
	}
	options, err := decode(value)
	n := Node{
		ID:         uint32(number(options, NodeID)),
		DataCentre: uint32(number(options, DataCentre)),
		State:      uint8(number(options, NodeStateKey)),
	}
	if err == nil && n.ID == 0 {
		err = fmt.Errorf("%w: node info without an ID", CannotDecode)
	}
	return n, err
}

// SupportedTypes returns the standard message types and options that this package supports.
func SupportedTypes() (messages, options []uint16) {
	for t := range lastType + 1 {
		messages = append(messages, uint16(t))
	}
	for k := range lastKey + 1 {
		options = append(options, uint16(k))
	}
	return messages, options
}
