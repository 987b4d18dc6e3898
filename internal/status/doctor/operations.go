package doctor

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// Minimum safe timeouts. With a shorter timeout, an operation can fail on a busy node even though the service works.
const (
	minMonitorTimeout = time.Second
	minActionTimeout  = 5 * time.Second
)

func checkOperations(c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	for _, r := range primitives(c) {
		if r.InBundle() || r.IsRemoteConnection || r.IsFenceDevice {
			continue
		}
		id, ops := r.ConfiguredID(), c.Ops(r)
		if r.Managed && !slices.ContainsFunc(ops, func(op model.ConfiguredOp) bool { return op.Enabled && op.IntervalMS > 0 }) {
			found = append(found, finding.MonitorMissing.Warningf("The cluster would not notice a failure of %s", id).ForResource(id).
				WithEvidence("it has no enabled monitor operation").
				WithRemedy(remedy.Run(monitorSteps(r, ops)...).Or(remedy.Advise("add or enable a monitor operation; see: pcs resource config %s", id))))
		}
		for _, op := range ops {
			ms, ok := op.TimeoutMS()
			timeout, minimum := time.Duration(ms)*time.Millisecond, minActionTimeout
			if op.Name == "monitor" {
				minimum = minMonitorTimeout
			}
			if ok && op.Enabled && timeout > 0 && timeout < minimum && slices.Contains([]string{"monitor", "start", "stop", "promote", "demote"}, op.Name) {
				opID := cib.ID(op.Element)
				found = append(found, finding.TimeoutUnsafe.Warningf("The %s timeout of %s is too short for a busy node", op.Name, id).
					ForResource(id).About(opID).WithEvidence("operation %s has a timeout of %v", opID, timeout).
					WithRemedy(remedy.Run(remedy.ChangeOperation(id, false, op.Element, "timeout", "60s")).
						Or(remedy.Advise("raise the timeout of operation %s to 60s or what the agent advises, and keep its other options", opID))))
			}
		}
	}
	return found
}

// monitorSteps returns the steps that enable the disabled monitors of r, or else add one for each role. The agent's own
// advice is not known here, so a new monitor gets a generous timeout.
func monitorSteps(r *model.Resource, ops []model.ConfiguredOp) (steps []remedy.Step) {
	id := r.ConfiguredID()
	for _, op := range ops {
		if op.Name == "monitor" && op.IntervalMS > 0 {
			steps = append(steps, remedy.ChangeOperation(id, false, op.Element, "enabled", "true"))
		}
	}
	if steps != nil {
		return steps
	}
	timeout := edit.Pair{Name: "timeout", Value: "120s"}
	steps = append(steps, remedy.AddOperation(id, false, "monitor", edit.Pair{Name: "interval", Value: "30s"}, timeout))
	if r.Promotable {
		steps = append(steps, remedy.AddOperation(id, false, "monitor", edit.Pair{Name: "interval", Value: "29s"}, timeout,
			edit.Pair{Name: "role", Value: "Promoted"}))
	}
	return steps
}
