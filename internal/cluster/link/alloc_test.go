package link

import (
	"net"
	"strconv"
	"testing"
	"time"

	"gpcs/internal/cluster/lease"
)

// An iteration of the heartbeat thread does not allocate; see datagramBuffers.
func TestHeartbeatThread_DoesNotAllocate(t *testing.T) {
	m, remote := twoLinks(t)
	p := m.peers[2]
	m.resolve(t.Context(), p)
	conn, err := net.Dial("udp", net.JoinHostPort("127.0.0.1", strconv.Itoa(portOf(m.opt.Ports, 0))))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	buf, seq, key, theirs := make([]byte, maxDatagram), uint64(0), m.keys.ciphersFor(remote), new(datagramBuffers)
	round := func() {
		seq++
		beat := heartbeat{sent: seq, hears: 5, echo: 1, acked: 1, grant: lease.Grant{For: time.Second}}
		theirs.body = beat.append(theirs.body[:0])
		if _, err := conn.Write(theirs.seal(key, header{from: remote, to: 1, seq: seq}, theirs.body)); err != nil {
			t.Fatal(err)
		}
		m.alarm.wait(0, true)
		m.readAllLocked(buf)
		now := m.now()
		m.mu.Lock()
		defer m.mu.Unlock()
		m.detector.Check(now)
		m.sendHeartbeat(p, now)
		m.superviseLinksLocked(now)
		m.detector.Next(now)
		m.nextRead(now, now)
		m.publishTimingLocked()
		for range m.detector.Overdue(now) {
		}
	}
	if n := testing.AllocsPerRun(100, round); n != 0 {
		t.Errorf("one iteration allocates %v times, want 0", n)
	}
	if m.peers[2].paths[0].echo != seq {
		t.Errorf("last heartbeat read = %d, want %d", m.peers[2].paths[0].echo, seq)
	}
}
