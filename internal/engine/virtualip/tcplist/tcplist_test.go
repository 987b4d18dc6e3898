package tcplist

import (
	"maps"
	"net/netip"
	"testing"
)

// clients returns connections from the addresses that follow local, numbered from first.
func clients(local netip.Addr, first, count int) Set {
	s := Set{}
	for i := first; i < first+count; i++ {
		ip := local.AsSlice()
		ip[len(ip)-1] += byte(1 + i>>16)
		remote, _ := netip.AddrFromSlice(ip)
		s.Add(NewConnection(5432, netip.AddrPortFrom(remote, uint16(i))))
	}
	return s
}

func deliver(t *testing.T, store *Store, u Update) {
	t.Helper()
	for _, message := range u.Messages() {
		decoded, err := Decode(message)
		if err != nil {
			t.Fatal(err)
		}
		store.Apply(decoded)
	}
}

var v4, v6 = netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8::100")

func TestStore_FollowsUpdates(t *testing.T) {
	for _, address := range []netip.Addr{v4, v6} {
		var store Store
		deliver(t, &store, Snapshot(address, clients(address, 9000, 10))) // from the previous holder
		before, after := clients(address, 0, 3000), clients(address, 2500, 2000)
		deliver(t, &store, Snapshot(address, before))
		deliver(t, &store, Difference(address, before, after))
		if got := store.Take(address); !maps.Equal(got, after) {
			t.Errorf("%s: got %d connections, want the %d of the last list", address, len(got), len(after))
		}
		if got := store.Take(address); got != nil {
			t.Errorf("%s: the second Take() returned %d connections, want none", address, len(got))
		}
	}
}

func TestStore_LimitsAllListsTogether(t *testing.T) {
	var store Store
	deliver(t, &store, Snapshot(v4, clients(v4, 0, MaxConnections-5)))
	deliver(t, &store, Snapshot(v6, clients(v6, 0, 10)))
	if got := len(store.Take(v6)); got != 5 {
		t.Errorf("the second list has %d connections, want 5", got)
	}
	deliver(t, &store, Snapshot(v4, nil))
	deliver(t, &store, Snapshot(v6, clients(v6, 0, 10)))
	if got := len(store.Take(v6)); got != 10 {
		t.Errorf("after the first list was emptied, the second has %d connections, want 10", got)
	}
}

func TestDifference_SendsNothingWithoutChange(t *testing.T) {
	if got := Difference(v4, clients(v4, 0, 10), clients(v4, 0, 10)).Messages(); len(got) > 0 {
		t.Errorf("got %d messages, want none", len(got))
	}
}

func TestDecode_RejectsMalformedMessages(t *testing.T) {
	for _, message := range []string{"", "\x02", "\x02\x04abc", "\x02\x03abc", "\x09\x04abcd", "\x02\x04abcd1234567"} {
		if u, err := Decode([]byte(message)); err == nil {
			t.Errorf("Decode(%q) = %+v, want an error", message, u)
		}
	}
}
