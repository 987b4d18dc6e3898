package reconnect

import (
	"context"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
)

// openPorts is a machine on which every connection succeeds.
type openPorts struct{ machine.Machine }

func (openPorts) Dial(context.Context, *net.Dialer, string, string) (net.Conn, error) {
	conn, _ := net.Pipe()
	return conn, nil
}

// dc is a cluster whose DC is node 1.
type dc struct{ doc atomic.Pointer[cib.Document] }

func (*dc) CachedState() cluster.State                   { return cluster.State{DC: 1} }
func (c *dc) Document() *cib.Document                    { return c.doc.Load() }
func (*dc) UntilBeat(period time.Duration) time.Duration { return period }

func TestRun_KeepsHistoryOfUnmanagedConnection(t *testing.T) {
	c := &dc{}
	setMaintenance := func(value string) {
		doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" admin_epoch="0" num_updates="0"><configuration><crm_config>
			<cluster_property_set id="o"><nvpair id="m" name="maintenance-mode" value="` + value + `"/></cluster_property_set></crm_config><nodes/>
			<resources><primitive id="far" class="ocf" provider="pacemaker" type="remote"/></resources><constraints/></configuration><status/></cib>`))
		if err == nil {
			doc, err = txn.Apply(doc, txn.Request{Ops: remotenode.RegisterOps(doc, "far")}, "")
		}
		if err != nil {
			t.Fatal(err)
		}
		c.doc.Store(doc)
	}
	synctest.Test(t, func(t *testing.T) {
		var refreshes atomic.Int32
		setMaintenance("true")
		go func() {
			_ = Run(t.Context(), Options{Log: slog.New(slog.DiscardHandler), Machine: openPorts{}, NodeID: 1, Cluster: c,
				Refresh: func(context.Context, api.RefreshRequest) error { refreshes.Add(1); return nil }})
		}()
		if time.Sleep(time.Minute); refreshes.Load() != 0 {
			t.Errorf("refreshes in maintenance = %d, want 0", refreshes.Load())
		}
		setMaintenance("false")
		if time.Sleep(time.Minute); refreshes.Load() != 1 {
			t.Errorf("refreshes after maintenance = %d, want 1", refreshes.Load())
		}
	})
}
