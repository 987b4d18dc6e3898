// Package tcplist defines the lists of TCP connections that the holder of a virtual IP shares with the other nodes.
package tcplist

import (
	"maps"
	"net/netip"
	"slices"
)

// MaxConnections limits the connections that a node shares, and those that it keeps for other nodes.
const MaxConnections = 1 << 17

// Connection identifies a TCP connection of one local address. It has no pointer, so a large Set costs the garbage
// collector little.
type Connection struct {
	remoteIP              [16]byte
	remotePort, LocalPort uint16
}

// NewConnection returns the connection between a local port and a client.
func NewConnection(localPort uint16, remote netip.AddrPort) Connection {
	return Connection{remoteIP: remote.Addr().As16(), remotePort: remote.Port(), LocalPort: localPort}
}

// Remote returns the client's address and port.
func (c Connection) Remote() netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom16(c.remoteIP).Unmap(), c.remotePort)
}

// Set is a set of connections.
type Set map[Connection]struct{}

// Add adds a connection.
func (s Set) Add(c Connection) { s[c] = struct{}{} }

// Has reports whether the set has a connection.
func (s Set) Has(c Connection) bool {
	_, has := s[c]
	return has
}

// Without returns the connections that other lacks.
func (s Set) Without(other Set) (list []Connection) {
	for c := range s {
		if !other.Has(c) {
			list = append(list, c)
		}
	}
	return list
}

// Update changes the list of one address.
type Update struct {
	Address netip.Addr
	// Requests is true if the sender has got the address, and the receiver must send its list of that address.
	Requests bool
	// Replaces is true if the receiver must first discard its list of the address.
	Replaces       bool
	Added, Removed []Connection
}

// Snapshot returns the update that replaces a list.
func Snapshot(address netip.Addr, s Set) Update {
	return Update{Address: address, Replaces: true, Added: slices.Collect(maps.Keys(s))}
}

// Difference returns the update that turns one list into another.
func Difference(address netip.Addr, before, after Set) Update {
	return Update{Address: address, Added: after.Without(before), Removed: before.Without(after)}
}

// Store holds the lists that other nodes have sent. A list outlasts its sender, because it is needed once that node is
// lost. The zero value is empty.
type Store struct {
	lists map[netip.Addr]Set
	size  int
}

// Apply applies an update. It ignores the connections beyond MaxConnections.
func (s *Store) Apply(u Update) {
	list := s.Take(u.Address)
	if list == nil || u.Replaces {
		list = Set{}
	}
	for _, c := range u.Removed {
		delete(list, c)
	}
	for _, c := range u.Added {
		if s.size+len(list) < MaxConnections {
			list.Add(c)
		}
	}
	if len(list) == 0 {
		return
	}
	if s.lists == nil {
		s.lists = map[netip.Addr]Set{}
	}
	s.lists[u.Address] = list
	s.size += len(list)
}

// Has reports whether the store has connections of an address.
func (s *Store) Has(address netip.Addr) bool { return len(s.lists[address]) > 0 }

// Take removes and returns the list of an address, or nil.
func (s *Store) Take(address netip.Addr) Set {
	list := s.lists[address]
	delete(s.lists, address)
	s.size -= len(list)
	return list
}
