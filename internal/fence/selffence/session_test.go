package selffence

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/cluster/leasefile"
	"gpcs/internal/fence/sbd"
)

// fakeNode counts the notifications that it receives.
type fakeNode struct {
	observation              Observation
	fenced, exits, refreshes int
}

func (n *fakeNode) Observe() Observation { return n.observation }
func (n *fakeNode) Fenced()              { n.fenced++ }
func (n *fakeNode) Exit()                { n.exits++ }
func (n *fakeNode) WarningsChanged()     { n.refreshes++ }

// newSessionWithoutProcesses returns a Session and its log. The test plays the part of the processes.
func newSessionWithoutProcesses(t *testing.T, disks ...string) (*Session, *strings.Builder) {
	root, log := newNode(t, ""), &strings.Builder{}
	s := &Session{opts: options(root)}
	s.opts.Machine, s.opts.Log = machine.Local, slog.New(slog.NewTextHandler(log, nil))
	var err error
	s.state, err = createState(machine.Local, root, config{Timeout: time.Minute, Disks: disks})
	must(t, err)
	s.lease, err = leasefile.Open(machine.Local, root)
	must(t, err)
	t.Cleanup(func() { _ = s.lease.Close() })
	return s, log
}

func TestSession_PublishesEvidenceWithItsAge(t *testing.T) {
	s, _ := newSessionWithoutProcesses(t)
	node := &fakeNode{observation: Observation{Idle: true, TwoNode: true, Tolerance: 3 * time.Second, PeerOnline: true, PeerSilent: time.Second}}
	before := machine.Local.SinceBoot()
	s.publish(node)
	first := s.state.evidence(0)
	if first.Idle < before || first.PeerSeen != first.Idle-time.Second || !first.TwoNode || first.Tolerance != 3*time.Second || s.HeldLease() {
		t.Errorf("evidence = %+v with HeldLease() = %t after %+v at %v", first, s.HeldLease(), node.observation, before)
	}
	s.RenewLease(func() bool { return true }, time.Second)
	s.publish(&fakeNode{})
	if got := s.state.evidence(0); got.Idle != 0 || got.PeerSeen != first.PeerSeen || !s.HeldLease() {
		t.Errorf("evidence of a busy node with a lease and without a peer = %+v with HeldLease() = %t", got, s.HeldLease())
	}
}

func TestSession_RelaysEachMessageOnce(t *testing.T) {
	s, log := newSessionWithoutProcesses(t, "/dev/a")
	disk, node := &diskObserver{state: s.state, disk: &s.state.disks[0]}, &fakeNode{}
	for n, step := range []struct {
		message, wantFatal               sbd.Message
		wantLines, wantExits, wantFenced int
	}{
		{message: sbd.Clear},
		{message: sbd.Test, wantLines: 1},
		{message: sbd.Test, wantLines: 2},
		{message: sbd.Exit, wantLines: 3, wantExits: 1},
		{message: sbd.Exit, wantLines: 3, wantExits: 1},
		{sbd.Off, sbd.Off, 4, 1, 1},
		{sbd.Clear, sbd.Off, 4, 1, 1}, // nothing revokes a fence message
		{sbd.Test, sbd.Off, 4, 1, 1},
	} {
		at := time.Duration(n + 1)
		disk.Read(at, sbd.Mail{Message: step.message})
		s.relayMessages(node)
		lines, fatal := strings.Count(log.String(), "\n"), s.state.fatalMessage()
		if lines != step.wantLines || node.exits != step.wantExits || node.fenced != step.wantFenced || fatal != step.wantFatal {
			t.Errorf("step %d: %d log lines, %+v and the fatal message %v, want %+v", n, lines, node, fatal, step)
		}
		if got := s.state.evidence(0).DiskRead[0]; got != at {
			t.Errorf("step %d: read time = %v, want %v", n, got, at)
		}
	}
}

func TestSession_LogsStarvationOnlyIfNodeIsAtRisk(t *testing.T) {
	for _, c := range []struct{ idle, ordered, want bool }{{want: true}, {idle: true}, {idle: true, ordered: true, want: true}} {
		s, log := newSessionWithoutProcesses(t)
		node := &fakeNode{observation: Observation{Idle: c.idle}}
		s.publish(node)
		s.state.ordered.Store(c.ordered)
		for _, starving := range []bool{true, true, false} {
			s.state.starving.Store(starving)
			s.logChanges(node)
		}
		isLoggedOnce := strings.Count(log.String(), "not being fed") == 1 && strings.Count(log.String(), "fed again") == 1
		if isLoggedOnce != c.want || node.refreshes != 0 {
			t.Errorf("%+v: log = %q with %d refreshes of the warnings", c, log, node.refreshes)
		}
	}
}

func TestSession_CountsCopyOfDiskOnce(t *testing.T) {
	s, _ := newSessionWithoutProcesses(t, "/dev/a", "/dev/copy", "/dev/b")
	for n, id := range []byte{1, 1, 2} {
		disk := &diskObserver{state: s.state, disk: &s.state.disks[n]}
		must(t, disk.Accept(sbd.NewHeader(512, testTimeouts, [16]byte{id})))
		disk.Read(machine.Local.SinceBoot(), sbd.Mail{})
	}
	if got := s.state.evidence(0).DiskRead; got[0] == 0 || got[1] != 0 || got[2] == 0 {
		t.Errorf("read times = %v, want none for the copy", got)
	}
	if got := s.Warnings(); len(got) != 1 || !strings.Contains(got[0], "the same disk as /dev/a") {
		t.Errorf("Warnings() = %q, want one about the copy", got)
	}
}
