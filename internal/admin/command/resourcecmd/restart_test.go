package resourcecmd

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/admin/command/commandtest"
	"gpcs/internal/cib"
	"gpcs/internal/engine/simulate"
)

// busyCluster runs the actions of its resources, but never becomes idle.
type busyCluster struct{ *commandtest.Cluster }

func (c busyCluster) ReadCIB(ctx context.Context) (*cib.Document, error) {
	_, err := c.Cluster.WaitIdle(ctx, 0)
	return c.Doc.Copy(), err
}

func (c busyCluster) WaitIdle(ctx context.Context, _ time.Duration) (bool, error) {
	select {
	case <-ctx.Done():
		return false, ctx.Err()
	case <-time.After(time.Minute):
		return false, context.DeadlineExceeded
	}
}

func TestRestartResource_BusyCluster(t *testing.T) {
	for _, failing := range []string{"", "stop", "start"} {
		synctest.Test(t, func(t *testing.T) {
			c := commandtest.NewCluster(t, commandtest.Dummy("a"), commandtest.Location("a", "n2", "-INFINITY"))
			if failing != "" {
				c.Failing = []simulate.Spec{{Resource: "a", Task: failing, Node: "n1", RC: 1}}
			}
			if err := (RestartResource{ID: "a"}).Run(t.Context(), busyCluster{c}); (err != nil) != (failing != "") {
				t.Errorf("failing operation %q: Run() = %v, want an error only after a failure", failing, err)
			}
		})
	}
}
