package link

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/machine"
)

// lookupIn returns a resolver that resolves every name to the given addresses.
func lookupIn(addresses ...string) LookupFunc {
	return func(_ context.Context, network, _ string) (found []netip.Addr, err error) {
		for _, text := range addresses {
			if a := netip.MustParseAddr(text); network == "ip" || a.Is4() == (network == "ip4") {
				found = append(found, a)
			}
		}
		if found == nil {
			return nil, errors.New("no such host")
		}
		return found, nil
	}
}

func TestLookup(t *testing.T) {
	both := []string{"192.0.2.1", "2001:db8::1"}
	for _, tc := range []struct {
		host, ipVersion string
		records         []string
		want            string
	}{
		{"node1", "", both, "[2001:db8::1 192.0.2.1]"},
		{"node1", "ipv6-4", both, "[2001:db8::1 192.0.2.1]"},
		{"node1", "ipv4-6", both, "[192.0.2.1 2001:db8::1]"},
		{"node1", "ipv4", both, "[192.0.2.1]"},
		{"node1", "ipv6", both, "[2001:db8::1]"},
		{"node1", "ipv6", both[:1], "does not resolve to an IPv6 address"},
		{"node1", "ipv6-4", both[:1], "[192.0.2.1]"},
		{"node1", "", nil, "the name node1 does not resolve"},
		{"node1", "", []string{"127.0.1.1"}, "loopback address 127.0.1.1"},
		{"node1", "", []string{"::1"}, "loopback address ::1"},
		{"node1", "", []string{"::1", "127.0.1.1", "192.0.2.1"}, "[192.0.2.1]"},
		{"localhost", "", []string{"::1"}, "real name or address in corosync.conf"},
		{"127.0.0.2", "ipv6", nil, "[127.0.0.2]"},
	} {
		m := &Mesh{opt: Options{Lookup: lookupIn(tc.records...), Log: slog.New(slog.DiscardHandler)}}
		found, err := m.lookup(t.Context(), tc.host, tc.ipVersion)
		if got := fmt.Sprint(found, err); !strings.Contains(got, tc.want) {
			t.Errorf("lookup(%q, %q) with records %v = %s, want %s", tc.host, tc.ipVersion, tc.records, got, tc.want)
		}
	}
}

func TestChoosePeerAddress(t *testing.T) {
	a, b, six := netip.MustParseAddr("127.0.0.2"), netip.MustParseAddr("127.0.0.3"), netip.MustParseAddr("2001:db8::2")
	local, absent := socketSet{{own: netip.MustParseAddr("127.0.0.1")}}, socketSet{{own: netip.MustParseAddr("192.0.2.77")}}
	for _, tc := range []struct {
		name       string
		found      []netip.Addr
		sockets    socketSet
		oneWay     bool
		want       netip.Addr
		wantReason Reason
	}{
		{"the first of a common IP version", []netip.Addr{six, a, b}, local, false, a, ""},
		{"the next if the peer does not receive", []netip.Addr{six, a, b}, local, true, b, ""},
		{"no common IP version", []netip.Addr{six}, local, false, six, ReasonName},
		{"the local address is missing", []netip.Addr{a}, absent, false, a, ReasonRoute},
	} {
		got, _, err := choosePeerAddress(machine.Local, tc.found, tc.sockets, a, tc.oneWay)
		cause := &problem{}
		if errors.As(err, &cause); got != tc.want || cause.reason != tc.wantReason {
			t.Errorf("%s: choosePeerAddress(%v) = %s, %v, want %s, reason %q", tc.name, tc.found, got, err, tc.want, tc.wantReason)
		}
	}
}

// This test sends nothing: the sockets bind to addresses that the host does not have, and the mesh does not run.
func TestOwnName_IsResolvedAgainWhileLinkIsDown(t *testing.T) {
	m, _ := twoLinks(t)
	change := m.opt.Change
	change.Nodes = []Node{{ID: 1, Addresses: []string{"node1"}}, {ID: 2, Addresses: []string{"127.0.0.2"}}}
	m.opt.Lookup = lookupIn()
	if err := m.Configure(change); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		records              []string
		wantOwn, wantProblem string
	}{
		{nil, "node1", "does not resolve"},
		{[]string{"127.0.1.1"}, "node1", "loopback"},
		{[]string{"192.0.2.77"}, "192.0.2.77", ""},
		{nil, "192.0.2.77", ""},
		{[]string{"192.0.2.78"}, "192.0.2.78", ""},
	} {
		m.opt.Lookup = lookupIn(step.records...)
		m.refreshOwnAddress(t.Context(), 0, "node1", change)
		own, problems := m.Addresses(), strings.Join(m.OwnProblems(), "")
		if !slices.Equal(own, []string{step.wantOwn}) || !strings.Contains(problems, step.wantProblem) || (problems == "") != (step.wantProblem == "") {
			t.Errorf("with records %v: addresses %v, problems %q, want %s, %q", step.records, own, problems, step.wantOwn, step.wantProblem)
		}
	}
}

func TestOwnProblems_SoleNodeMayBeOnLoopback(t *testing.T) {
	m, _ := twoLinks(t)
	m.opt.Lookup = lookupIn("127.0.0.1")
	change := m.opt.Change
	nodes := []Node{{ID: 1, Addresses: []string{"localhost"}}, {ID: 2, Addresses: []string{"127.0.0.2"}}}
	for peers := range nodes {
		change.Nodes = nodes[:1+peers]
		if err := m.Configure(change); err != nil {
			t.Fatal(err)
		}
		if got := m.OwnProblems(); (len(got) > 0) != (peers > 0) {
			t.Errorf("with %d peers: OwnProblems = %q, want a problem only if there is a peer", peers, got)
		}
	}
}

func TestHeartbeat_SwitchesToThePeersIPVersion(t *testing.T) {
	m, remote := twoLinks(t)
	p, four := m.peers[2], netip.MustParseAddr("127.0.0.2")
	p.addrs[0], p.paths[0].otherVersion = netip.MustParseAddrPort("[2001:db8::2]:5405"), four
	m.arrivedOn = m.sockets[0][0].own
	m.handleDatagramLocked(0, new(datagramBuffers).seal(m.keys.ciphersFor(remote), header{from: remote, to: 1, seq: 1}, heartbeat{sent: 1}.append(nil)), m.now())
	m.resolve(t.Context(), p)
	if got := m.tunnel.table.Load().targets[tunnelAddr{2, 0}].to.Addr(); p.addrs[0].Addr() != four || got != four {
		t.Errorf("after a heartbeat over IPv4: heartbeats go to %s and QUIC to %s, want %s", p.addrs[0], got, four)
	}
}

func TestLinkProblem(t *testing.T) {
	const now = time.Minute
	working := path{heard: now, acked: now, since: time.Second}
	for _, tc := range []struct {
		name         string
		first, other path
		peer         *peer
		want         Reason
	}{
		{"works", working, working, &peer{}, ""},
		{"no stream", working, working, &peer{streamlessSince: time.Second}, ReasonTCPPort},
		{"no stream for a moment", working, working, &peer{streamlessSince: now - time.Second}, ""},
		{"unresolved", path{addressProblem: &problem{reason: ReasonName}}, path{}, &peer{}, ReasonName},
		{"another key", path{}, path{}, &peer{keyMismatch: keyMismatch{time.Second, now}}, ReasonKey},
		{"one way", path{heard: now, since: time.Second}, path{}, &peer{}, ReasonUDPPort},
		{"heard on another link", path{}, working, &peer{}, ReasonUDPPort},
		{"runs but is silent", path{}, path{}, &peer{diagnosis: diagnosis{reason: ReasonUDPPort, at: now}}, ReasonUDPPort},
		{"heard after the diagnosis", path{heard: now / 2}, path{}, &peer{diagnosis: diagnosis{reason: ReasonUDPPort, at: time.Second}}, ""},
	} {
		m, _ := twoLinks(t)
		tc.peer.paths = []path{tc.first, tc.other}
		if got := m.linkProblemLocked(tc.peer, 0, now); got.reason != tc.want {
			t.Errorf("%s: reason = %q, want %q", tc.name, got.reason, tc.want)
		}
	}
}
