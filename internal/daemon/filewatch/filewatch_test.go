package filewatch

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/admin/files/runner"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/controller"
)

// loneNode is a cluster without peers.
type loneNode struct{ doc *cib.Document }

func (loneNode) CachedState() (s cluster.State) {
	s.Open = true
	return s
}
func (n loneNode) Document() *cib.Document                           { return n.doc }
func (loneNode) SendJSON(context.Context, uint32, string, any) error { return nil }

func TestWatcher_HungDiskDelaysNoOtherResource(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes>
<resources><primitive id="hung" class="ocf" provider="heartbeat" type="apache"/><primitive id="web" class="ocf" provider="heartbeat" type="nginx"/>
</resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		scans := map[string]int{}
		w := New(Options{Log: slog.New(slog.DiscardHandler), NodeName: "n1", Cluster: loneNode{doc},
			View: func(cluster.State) controller.View { return controller.View{} },
			Scan: func(ctx context.Context, job runner.Job) (runner.Result, error) {
				id := job.Sets[0].Resource
				mu.Lock()
				scans[id]++
				if mu.Unlock(); id == "hung" {
					<-ctx.Done()
				}
				return runner.Result{Summaries: []runner.Summary{{FileSummary: api.FileSummary{Resource: id}}}}, nil
			}})
		go func() { _ = w.Run(t.Context()) }()
		time.Sleep(10*minPause + 2*tick) // the clock is simulated
		found := w.Differences()
		mu.Lock()
		defer mu.Unlock()
		if scans["hung"] != 1 || scans["web"] < 9 || scans["web"] > 11 {
			t.Errorf("scans = %v, want one of hung, and about ten of web", scans)
		}
		if len(found) != 1 || found[0].Resource != "hung" || !strings.Contains(found[0].Problems[0], "hang") {
			t.Errorf("Differences() = %+v, want only the problem of hung", found)
		}
	})
}
