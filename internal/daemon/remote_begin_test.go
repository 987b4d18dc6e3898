package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/runner"
	"gpcs/internal/remote/psktls"
	"gpcs/internal/remote/remoted"
)

// fakeRemoteRunner runs the agents of a remote node. It only records the requested actions.
type fakeRemoteRunner struct {
	mu  sync.Mutex
	ran []string
	doc func() *cib.Document // returns the cluster's CIB
}

func (f *fakeRemoteRunner) Run(_ context.Context, r runner.Request) ophistory.Outcome {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ran = append(f.ran, r.Rsc.ID+" "+r.Action)
	if r.Action == ophistory.Start && f.doc().Root().FindElement("//node_state[@id='r1']//lrm_rsc_op[@operation='start'][@op-status='-1']") == nil {
		f.ran = append(f.ran, "start was not pending in the CIB")
	}
	if r.Action == ophistory.Monitor && !slices.Contains(f.ran, r.Rsc.ID+" start") {
		return ophistory.Outcome{RC: ophistory.RCNotRunning}
	}
	return ophistory.Outcome{}
}

func (f *fakeRemoteRunner) Withdraw() ([]string, error) { return nil, nil }
func (f *fakeRemoteRunner) Epoch() int64                { return 0 }

// A remote node with the start state standby never gets a resource. A start on a remote node is recorded as pending
// before it runs, because the next DC must know about it.
func TestRemoteNode_AppliesStartState(t *testing.T) {
	for state, want := range map[string]string{"standby": "[app monitor]", "": "[app monitor app start]"} {
		n := newNode(t, true)
		n.write(n.root.PacemakerAuthkey(), "key")
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		agents := fakeRemoteRunner{doc: func() *cib.Document {
			doc, err := n.Document(n.context(), false)
			must(t, err)
			return doc
		}}
		host := remoted.New(remoted.Options{Log: slog.New(slog.DiscardHandler), Runner: &agents,
			Secure: psktls.ByKey(n.root.PacemakerAuthkey()).Server, StartState: state})
		ctx, end := context.WithCancel(context.Background())
		var running sync.WaitGroup
		running.Go(func() { _ = host.Run(ctx, l) })
		t.Cleanup(func() { end(); running.Wait() })

		n.mustDo("start")
		_, err = n.Submit(n.context(), txn.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: fmt.Sprintf(`<configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<resources><primitive id="r1" class="ocf" provider="pacemaker" type="remote"><instance_attributes id="r1-i">
<nvpair id="r1-s" name="server" value="127.0.0.1"/><nvpair id="r1-p" name="port" value="%d"/></instance_attributes></primitive>
<primitive id="app" class="ocf" provider="x" type="y"/></resources>
<constraints><rsc_location id="l" rsc="app" node="alone" score="-INFINITY" resource-discovery="never"/></constraints></configuration>`, l.Addr().(*net.TCPAddr).Port)}}})
		must(t, err)
		must(t, n.Idle(n.context()))
		doc, err := n.Document(n.context(), false)
		must(t, err)
		agents.mu.Lock()
		if got := fmt.Sprint(agents.ran); got != want {
			t.Errorf("%q: ran %s, want %s\n%s", state, got, want, doc.Bytes())
		}
		agents.mu.Unlock()
	}
}
