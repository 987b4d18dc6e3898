package recorder

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/cluster"
	"gpcs/internal/history"
)

// sentRecords is a cluster that collects the forwarded records by receiver.
type sentRecords struct {
	Cluster
	state cluster.State

	mu   sync.Mutex
	byID map[uint32][]history.Record
}

func (c *sentRecords) CachedState() cluster.State { return c.state }

func (c *sentRecords) SendJSON(_ context.Context, to uint32, _ string, message any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byID[to] = append(c.byID[to], message.(syncResponse).Records...)
	return nil
}

// Each member reports its own copy of one view to the DC, which is node 1.
func TestForward_SendsOneCopyInLargeCluster(t *testing.T) {
	for nodes, wantCopies := range map[uint32]int{4: 2, 64: 1} {
		synctest.Test(t, func(t *testing.T) {
			c := &sentRecords{byID: map[uint32][]history.Record{}}
			c.state.Self.ID = 1
			for id := range nodes {
				c.state.Members = append(c.state.Members, cluster.Member{ID: id + 1, Online: true})
			}
			r := &Recorder{ctx: t.Context(), opts: Options{Cluster: c, Group: &errgroup.Group{}}}
			for _, from := range c.state.OnlinePeers() {
				copied := history.Record{ID: "v1", Kind: history.View, At: 1000 + int64(from)}
				r.forward(syncResponse{Records: []history.Record{copied}}, from, c.state.OnlinePeers())
			}
			_ = r.opts.Group.Wait()
			if got := c.byID[2]; len(got) != wantCopies || got[len(got)-1].At != 1000+int64(nodes) {
				t.Errorf("%d nodes: node 2 received %v, want %d copies that end with the latest", nodes, got, wantCopies)
			}
		})
	}
}
