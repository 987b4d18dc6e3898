package controller

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
)

// renew writes a ticket renewal as the booth daemon does. ahead is the offset of the daemon's clock.
func (b *testBed) renew(ahead, lease time.Duration) {
	b.t.Helper()
	now := b.now.Add(ahead)
	b.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(
		`<status><tickets><ticket_state id="t" granted="true" last-granted="900" expires="%d" owner="5"/></tickets></status>`, now.Add(lease).Unix())})
}

func (b *testBed) granted() bool {
	return strings.Contains(string(b.doc.Bytes()), `granted="true"`)
}

// A ticket stays granted while the booth daemon renews it. If the daemon dies, the ticket is revoked when its lease
// expires, because another site may then acquire it.
func TestTicket_RevokedWhenLeaseExpires(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	for range 5 {
		b.renew(0, 20*time.Second)
		b.now = b.now.Add(10 * time.Second)
		b.do(b.c.Tick(b.now))
	}
	if end := b.now.Add(10 * time.Second); !b.granted() || !b.wake.Equal(end) {
		t.Fatalf("granted = %v, next tick at %v; want true and %v", b.granted(), b.wake, end)
	}
	runs := b.schedulerRuns
	b.now = b.wake
	b.do(b.c.Tick(b.now))
	if b.granted() || !strings.Contains(string(b.doc.Bytes()), `owner="5"`) || b.schedulerRuns == runs {
		t.Errorf("want the ticket revoked, its owner kept and a scheduler run; scheduled = %v, CIB:\n%s", b.schedulerRuns > runs, b.doc.Bytes())
	}
}

// The clock of the booth daemon's node may be skewed. A ticket that is renewed at the usual interval has not expired.
func TestTicket_ToleratesClockSkew(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, View{Number: 1, Self: 2, Nodes: []Node{node(1), node(2)}})) // not the DC yet
	for i := range 6 {
		b.renew(-15*time.Second, 20*time.Second)
		if i == 2 {
			b.do(b.c.View(b.now, view(2, node(1), node(2))))
		}
		b.now = b.now.Add(10 * time.Second)
		b.do(b.c.Tick(b.now))
		if !b.granted() {
			t.Fatalf("the ticket was revoked after renewal %d", i)
		}
	}
	b.now = b.now.Add(10 * time.Second)
	b.do(b.c.Tick(b.now))
	if b.granted() {
		t.Error("the ticket is still granted although it was not renewed")
	}
}

// A late renewal is not the usual interval, so it does not extend the next lease.
func TestTicket_LateRenewalDoesNotPostponeRevocation(t *testing.T) {
	for _, gaps := range [][]time.Duration{{10, 19, 19, 20}, {19, 20}} {
		b := newTestBed(t)
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		for _, gap := range gaps {
			b.renew(0, 20*time.Second)
			b.now = b.now.Add(gap * time.Second)
			if b.do(b.c.Tick(b.now)); b.granted() != (gap < 20) {
				t.Errorf("gaps %d: granted = %v after %d s of a lease of 20 s", gaps, b.granted(), gap)
			}
		}
	}
}
