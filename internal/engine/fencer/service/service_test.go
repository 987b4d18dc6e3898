package service

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/leasefile"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/fence"
	"gpcs/internal/fence/ledger"
)

// fakeNode is node 1 of a cluster without a DC.
type fakeNode struct{ cluster fencer.Cluster }

func (n *fakeNode) Cluster() fencer.Cluster                 { return n.cluster }
func (*fakeNode) Send(context.Context, fencer.Send) error   { return errors.New("no peers") }
func (*fakeNode) Reset(uint32)                              {}
func (*fakeNode) Expel(fencer.Expel)                        {}
func (*fakeNode) Submit(context.Context, txn.Request) error { return errors.New("no DC") }
func (*fakeNode) Report(context.Context, fencer.Report)     {}

func newRoot(t *testing.T) paths.Root {
	root := paths.Root(t.TempDir())
	if err := errors.Join(os.MkdirAll(root.RunDir(), 0o755), os.MkdirAll(root.StateDir(), 0o755)); err != nil {
		t.Fatal(err)
	}
	return root
}

func newService(root paths.Root, doc *cib.Document) (*Service, *fakeNode) {
	node := &fakeNode{fencer.Cluster{Doc: doc, View: controller.View{Self: 1}}}
	return New(Options{Root: root, Log: slog.New(slog.DiscardHandler), Fencer: fencer.Config{Self: 1, Name: "n1"}, Node: node}), node
}

// run starts the service and returns a function that stops it.
func run(t *testing.T, s *Service) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- s.Run(ctx) }()
	return func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("Run() = %v, want nil", err)
		}
	}
}

func document(t *testing.T, status string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="s">
		<nvpair id="w" name="have-watchdog" value="true"/><nvpair id="t" name="stonith-watchdog-timeout" value="10s"/>
		</cluster_property_set></crm_config></configuration><status>` + status + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestService_AskReturnsWhenServiceStops(t *testing.T) {
	s, _ := newService(newRoot(t), document(t, ""))
	stop := run(t, s)
	result := make(chan error)
	go func() {
		_, err := s.Request(t.Context(), controller.FenceRequest{Target: "n2"})
		result <- err
	}()
	stop()
	if err := <-result; !errors.Is(err, ErrStopped) {
		t.Errorf("Ask() = %v, want %v", err, ErrStopped)
	}
}

func TestService_RestoreDeparted(t *testing.T) {
	for _, tc := range []struct {
		name     string
		deadtime string
		change   func(s *Service, node *fakeNode) error
		want     int
	}{
		{"restart", "1h", func(*Service, *fakeNode) error { return nil }, 1},
		{"down for longer than dc-deadtime", "1ms", func(*Service, *fakeNode) error { return nil }, 0},
		{"cluster services were stopped", "1h", func(s *Service, _ *fakeNode) error { return ForgetDeparted(s.opt.Root) }, 0},
		{"the node rejoined", "1h", func(s *Service, node *fakeNode) error {
			node.cluster.View.Nodes = []controller.Node{{ID: 2, Online: true, Incarnation: 5}}
			s.Update()
			return nil
		}, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			root, doc := newRoot(t), document(t, `<node_state id="2" uname="n2" in_ccm="false" expected="down"/>`)
			doc.Find("crm_config").SelectElement("cluster_property_set").
				AddChild(cib.NewElement("nvpair", "id", "d", "name", "dc-deadtime", "value", tc.deadtime))
			lease, err := leasefile.Open(machine.Local, root)
			if err != nil {
				t.Fatal(err)
			}
			defer lease.Close()
			lease.SetLoopTime(machine.Local.SinceBoot() - time.Second)
			s, node := newService(root, doc)
			s.Update()
			if err := tc.change(s, node); err != nil {
				t.Fatal(err)
			}
			for range 2 { // the stale record must stay deleted after a second start too
				next, _ := newService(root, doc)
				if got := next.RestoreDeparted(doc); len(got) != tc.want {
					t.Errorf("RestoreDeparted() returned %d entries, want %d", len(got), tc.want)
				}
				lease.SetLoopTime(machine.Local.SinceBoot())
			}
		})
	}
}

func TestService_WatchdogTimeoutsSurviveColdStart(t *testing.T) {
	root := newRoot(t)
	for _, status := range []string{
		`<node_state id="1" uname="n1" watchdog="5000"/><node_state id="2" uname="n2" incarnation="7-1"/>`,
		`<node_state id="1" uname="n1" watchdog="4000"/>`,
		`<node_state id="1" uname="n1" in_ccm="false" expected="down" fenced=""/>`,
	} {
		doc := document(t, status)
		s, _ := newService(root, doc)
		stop := run(t, s)
		s.Document(doc)
		stop()
	}
	s, _ := newService(root, nil)
	if got, want := s.Watchdogs(), (fence.Watchdogs{"n1": 4000, "n2": 0}); !maps.Equal(got, want) {
		t.Errorf("Watchdogs() = %v, want %v", got, want)
	}
}

func TestService_HungDiskBlocksNeitherDocumentNorStop(t *testing.T) {
	root, doc := newRoot(t), document(t, "")
	s, _ := newService(root, doc)
	// A write that exceeds the buffer of a FIFO blocks until the FIFO is read.
	if err := syscall.Mkfifo(ledger.File(root), 0o600); err != nil {
		t.Fatal(err)
	}
	stop := run(t, s)
	for _, id := range []string{"a", "b"} {
		var err error
		record := fence.Record{ID: id, Target: "n2", Reason: strings.Repeat("x", 2<<20)}
		if doc, err = txn.Apply(doc, txn.Request{Ops: fence.Append(doc, record)}, ""); err != nil {
			t.Fatal(err)
		}
		s.Document(doc)
	}
	stop()
	if got := len(s.Records()); got != 2 {
		t.Errorf("len(Records()) = %d, want 2", got)
	}
}

func TestService_StartsWithUnreadableLedger(t *testing.T) {
	root := newRoot(t)
	if err := os.Mkdir(ledger.File(root), 0o755); err != nil {
		t.Fatal(err)
	}
	doc := document(t, `<fence_history><fence_event id="a" target="n2"/></fence_history>`)
	s, _ := newService(root, doc)
	s.Document(doc)
	if got := len(s.Records()); got != 1 {
		t.Errorf("len(Records()) = %d, want 1", got)
	}
}
