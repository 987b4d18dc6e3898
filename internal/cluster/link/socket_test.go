package link

import (
	"net"
	"strconv"
	"testing"
	"time"
)

// On a busy machine, the heartbeat thread may read datagrams late. They are timestamped with their arrival time, not
// with the time of the read.
func TestReadAll_UsesArrivalTime(t *testing.T) {
	m, remote := twoLinks(t)
	m.lastRead = m.now()
	conn, err := net.Dial("udp", net.JoinHostPort("127.0.1.1", strconv.Itoa(portOf(m.opt.Ports, 1))))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	for seq := range uint64(3) {
		h := header{from: remote, to: 1, link: 1, seq: seq + 1}
		if _, err := conn.Write(new(datagramBuffers).seal(m.keys.ciphersFor(remote), h, heartbeat{sent: seq + 1, hears: 5}.append(nil))); err != nil {
			t.Fatal(err)
		}
	}
	arrived := m.now()
	time.Sleep(50 * time.Millisecond) // the datagrams wait unread
	read := m.now()
	m.readAllLocked(make([]byte, maxDatagram))
	path := &m.peers[2].paths[1]
	if path.echo != 3 {
		t.Fatalf("last heartbeat read = %d, want 3", path.echo)
	}
	if path.heard > (arrived+read)/2 {
		t.Errorf("a datagram that arrived before %v and was read at %v counts as heard at %v, want its arrival time", arrived, read, path.heard)
	}
	if m.lastRead < read {
		t.Errorf("time of the last read = %v, want at least %v", m.lastRead, read)
	}
}

// Arrival times come from the wall clock. Even if that clock is set, they are neither before the previous read nor in
// the future.
func TestArrivalTime_IsClamped(t *testing.T) {
	for _, tc := range []struct{ ago, want time.Duration }{
		{0, 10 * time.Second},
		{30 * time.Millisecond, 9970 * time.Millisecond},
		{time.Hour, 9900 * time.Millisecond},
		{-time.Hour, 10 * time.Second},
	} {
		if got := arrivalTime(tc.ago, 9900*time.Millisecond, 10*time.Second); got != tc.want {
			t.Errorf("arrival time for an age of %v = %v, want %v", tc.ago, got, tc.want)
		}
	}
}
