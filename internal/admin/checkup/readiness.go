package checkup

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
)

// readinessTimeout is how long a checkup waits for the nodes' resource agents, in addition to doctorTimeout.
const readinessTimeout = (api.MaxReadinessS + 2) * time.Second

// checkReadiness makes each node that runs cluster services test its resources. It stores the results in nodes, and
// returns the findings.
func (e *Checkup) checkReadiness(ctx context.Context, nodes []doctor.Node) []finding.Finding {
	ctx, cancel := context.WithTimeout(ctx, readinessTimeout)
	defer cancel()
	var requests sync.WaitGroup
	for i, n := range nodes {
		if e.SkipAgents || n.Facts == nil || n.Facts.Incomplete || !n.Facts.State.Running || !n.Facts.State.View.Quorate {
			continue
		}
		requests.Go(func() {
			result, err := e.targets[n.Name].Readiness(ctx)
			if failure, ok := errors.AsType[*client.Failure](err); ok && failure.Status == http.StatusNotFound {
				result.Skipped = []string{"the resources were not tested, because the node runs an older release"}
			} else if err != nil {
				result.Skipped = []string{"the resources were not tested: " + client.Reason(err)}
			}
			nodes[i].Readiness = result
		})
	}
	requests.Wait()
	return doctor.CheckReadiness(nodes)
}
