package tcp

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/engine/virtualip/tcplist"
)

// testTimeout only ends a test that has failed.
const testTimeout = 30 * time.Second

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// connect returns both ends of a connection to a loopback address that no other test uses. The server's socket is an
// IPv6 socket if the host has IPv6.
func connect(t *testing.T, address netip.Addr) (client, server net.Conn) {
	t.Helper()
	listener, err := net.Listen("tcp", ":0")
	must(t, err)
	defer listener.Close()
	target := netip.AddrPortFrom(address, listener.Addr().(*net.TCPAddr).AddrPort().Port())
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}}
	client, err = dialer.Dial("tcp", target.String())
	must(t, err)
	server, err = listener.Accept()
	must(t, err)
	t.Cleanup(func() { _, _ = client.Close(), server.Close() })
	must(t, errors.Join(client.SetDeadline(time.Now().Add(testTimeout)), server.SetDeadline(time.Now().Add(testTimeout))))
	return client, server
}

func transfer(t *testing.T, from, to net.Conn) {
	t.Helper()
	_, err := from.Write([]byte{'x'})
	must(t, err)
	_, err = io.ReadFull(to, make([]byte, 1))
	must(t, err)
}

// ownAddress returns a loopback address that differs between concurrent runs of the tests.
func ownAddress(number byte) netip.Addr {
	return netip.AddrFrom4([4]byte{127, 100 + number, byte(os.Getpid() >> 8), byte(os.Getpid())})
}

func TestActivity_ChangesWithNewConnection(t *testing.T) {
	before := Activity()
	connect(t, ownAddress(9))
	if after := Activity(); after == before || after == "" {
		t.Errorf("Activity() = %q before and %q after a new connection", before, after)
	}
}

func needRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: needs root")
	}
}

func TestList_ReturnsOnlySocketsOfAddress(t *testing.T) {
	address := ownAddress(1)
	client, _ := connect(t, address)
	connect(t, ownAddress(2))
	sockets, total, err := List(address)
	must(t, err)
	want := tcplist.NewConnection(client.RemoteAddr().(*net.TCPAddr).AddrPort().Port(), client.LocalAddr().(*net.TCPAddr).AddrPort())
	if len(sockets) != 1 || sockets[0].LocalIP() != address || sockets[0].Connection() != want || total < 4 {
		t.Errorf("List() = %v of %d, want only %v of at least 4", sockets, total, want)
	}
}

func TestReset_EndsOnlyGivenSockets(t *testing.T) {
	needRoot(t)
	address := ownAddress(3)
	client, _ := connect(t, address)
	sockets, _, err := List(address)
	must(t, err)
	laterClient, laterServer := connect(t, address)
	must(t, Reset(t.Context(), slices.Repeat(sockets, 5000))) // the kernel's errors about the repetitions must not block
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, unix.ECONNRESET) {
		t.Errorf("Read() = %v, want a reset", err)
	}
	transfer(t, laterClient, laterServer)
}

func TestListOrphanedClients_OmitsClientWithServer(t *testing.T) {
	address := ownAddress(6)
	connect(t, address)
	servers, _, err := List(address)
	must(t, err)
	got, err := ListOrphanedClients(address, tcplist.Set{servers[0].Connection(): {}})
	if err != nil || len(got) > 0 {
		t.Errorf("ListOrphanedClients() = %v, %v; want none", got, err)
	}
}

func TestTickle_KeepsLiveConnection(t *testing.T) {
	needRoot(t)
	address := ownAddress(4)
	for _, flags := range []Flags{ACK, SYNACK} {
		client, server := connect(t, address)
		sockets, _, err := List(address)
		must(t, err)
		live := tcplist.Set{}
		for _, s := range sockets {
			live.Add(s.Connection())
		}
		must(t, Tickle(t.Context(), address, live, flags))
		transfer(t, client, server)
		transfer(t, server, client)
	}
}

func TestAwaitRequests_WaitsForReply(t *testing.T) {
	address := ownAddress(5)
	client, server := connect(t, address)
	transfer(t, client, server)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if must(t, AwaitRequests(ctx, address)); ctx.Err() == nil {
		t.Error("the wait has ended before the reply")
	}

	transfer(t, server, client)
	ctx, cancel = context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	if must(t, AwaitRequests(ctx, address)); ctx.Err() != nil {
		t.Error("the wait has outlasted the reply")
	}
}

func TestTraffic_IsBusy(t *testing.T) {
	for name, tc := range map[string]struct {
		receivedBytes            uint64
		receivedAgoMS, sentAgoMS uint32
		unacknowledged           uint32
		want                     bool
	}{
		"new connection":            {0, 5, 5, 0, false},
		"first request":             {9, 5, 5, 0, true},
		"later request":             {9, 5, 900, 0, true},
		"answered request":          {9, 20, 10, 0, false},
		"old request":               {9, 9000, 9500, 0, false},
		"reply is being downloaded": {9, 9000, 0, 1, true},
	} {
		info := unix.TCPInfo{Bytes_received: tc.receivedBytes, Last_data_recv: tc.receivedAgoMS, Last_data_sent: tc.sentAgoMS}
		if got := (traffic{info, tc.unacknowledged}).isBusy(); got != tc.want {
			t.Errorf("%s: isBusy() = %t, want %t", name, got, tc.want)
		}
	}
}

func TestTraffic_HasReplied(t *testing.T) {
	counts := func(received, acknowledged uint64, unacknowledged uint32) traffic {
		return traffic{unix.TCPInfo{Bytes_received: received, Bytes_acked: acknowledged}, unacknowledged}
	}
	for name, tc := range map[string]struct {
		earlier, later traffic
		want           bool
	}{
		"no reply":                       {counts(9, 0, 0), counts(9, 0, 0), false},
		"upload":                         {counts(9, 0, 0), counts(900, 0, 0), false},
		"reply on its way":               {counts(9, 0, 0), counts(9, 0, 50), false},
		"acknowledged reply":             {counts(9, 0, 0), counts(9, 50, 0), true},
		"next request has its reply too": {counts(9, 0, 50), counts(18, 50, 50), true},
		"download":                       {counts(9, 0, 500), counts(9, 900, 500), false},
		"download with flow control":     {counts(9, 0, 500), counts(18, 100, 500), false},
	} {
		if got := tc.later.hasReplied(tc.earlier); got != tc.want {
			t.Errorf("%s: hasReplied() = %t, want %t", name, got, tc.want)
		}
	}
}
