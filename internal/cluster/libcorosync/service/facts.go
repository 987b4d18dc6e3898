package service

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/conf"
)

// Facts is a snapshot of the cluster state that clients can query. It must not be modified after NewFacts returns it.
type Facts struct {
	State api.State
	Ring  Ring
	// Members holds the IDs of the nodes in the view, in ascending order.
	Members []uint32
	// Keys holds the cmap keys, and Stats the keys of the statistics map. Both are sorted by name.
	Keys, Stats []Key
	// Addresses holds the addresses of each node, indexed by link number.
	Addresses map[uint32][]netip.Addr
}

// Ring is a Corosync ring ID. It identifies a view by its lowest node ID and an increasing number.
type Ring struct {
	Node   uint32
	Number uint64
}

// Key is a cmap entry.
type Key = conf.Key

// Resolve returns the address of a host named in corosync.conf, or the zero Addr if the name cannot be resolved.
type Resolve func(host string) netip.Addr

// NewFacts combines the daemon's state and corosync.conf into a snapshot.
func NewFacts(state api.State, file *conf.Corosync, resolve Resolve) *Facts {
	f := &Facts{State: state, Ring: Ring{Node: state.NodeID, Number: state.View.Counter}, Addresses: addresses(state, resolve)}
	for _, m := range state.View.Members {
		if m.Online {
			f.Members = append(f.Members, m.ID)
		}
	}
	slices.Sort(f.Members)
	if len(f.Members) > 0 {
		f.Ring.Node = f.Members[0]
	}
	f.Keys = sorted(append(file.Keys(), f.runtimeKeys(file)...))
	f.Stats = sorted(f.linkStats())
	return f
}

func sorted(keys []Key) []Key {
	slices.SortStableFunc(keys, func(a, b Key) int { return strings.Compare(a.Name, b.Name) })
	return keys
}

func addresses(state api.State, resolve Resolve) map[uint32][]netip.Addr {
	all := map[uint32][]netip.Addr{}
	add := func(node uint32, link int, host string) {
		if a := resolve(host); a.IsValid() {
			for len(all[node]) <= link {
				all[node] = append(all[node], netip.Addr{})
			}
			all[node][link] = a.Unmap()
		}
	}
	for link, host := range state.Addresses {
		add(state.NodeID, link, host)
	}
	for _, l := range state.Links {
		add(l.Peer, l.Number, l.Address)
	}
	return all
}

func number[N int | int64 | uint32 | uint64](n N) string { return strconv.FormatInt(int64(n), 10) }

// runtimeKeys returns the keys that Corosync creates at run time. See cmap_keys(7).
func (f *Facts) runtimeKeys(file *conf.Corosync) []Key {
	keys := []Key{
		{Name: "runtime.config.totem.token", Type: "u32", Value: number(f.State.Timing.TokenMS)},
		{Name: "runtime.config.totem.consensus", Type: "u32", Value: number(f.State.Timing.ConsensusMS)},
		{Name: "runtime.votequorum.this_node_id", Type: "u32", Value: number(f.State.NodeID)},
	}
	for i, n := range file.Nodes() {
		if n.ID == f.State.NodeID {
			keys = append(keys, Key{Name: "nodelist.local_node_pos", Type: "u32", Value: number(i)})
		}
	}
	if _, set := file.Option("totem", "transport"); !set {
		keys = append(keys, Key{Name: "totem.transport", Type: "str", Value: file.Transport()})
	}
	version, _ := file.Option("totem", "config_version")
	for _, m := range f.State.View.Members {
		prefix, status := "runtime.members."+number(m.ID), "left"
		if m.Online {
			status = "joined"
		}
		keys = append(keys, Key{Name: prefix + ".ip", Type: "str", Value: f.formatAddresses(m)}, Key{Name: prefix + ".status", Type: "str", Value: status},
			Key{Name: prefix + ".config_version", Type: "u64", Value: cmp.Or(version, "0")})
	}
	return keys
}

// formatAddresses formats a member's addresses as Corosync does in runtime.members.N.ip.
func (f *Facts) formatAddresses(m api.Member) string {
	text := ""
	for link, a := range f.Addresses[m.ID] {
		if a.IsValid() {
			text += "r(" + number(link) + ") ip(" + a.String() + ") "
		}
	}
	if text == "" {
		return "r(0) ip(" + m.Address + ") "
	}
	return text
}

// linkStats returns the statistics keys that describe the state and latency of each link.
func (f *Facts) linkStats() []Key {
	var keys []Key
	for _, l := range f.State.Links {
		up, prefix := "0", "stats.knet.node"+number(l.Peer)+".link"+number(l.Number)+"."
		if l.Up {
			up = "1"
		}
		keys = append(keys, Key{Name: prefix + "connected", Type: "u8", Value: up}, Key{Name: prefix + "enabled", Type: "u8", Value: "1"},
			Key{Name: prefix + "latency_ave", Type: "u32", Value: number(l.RTTus)})
	}
	return keys
}
