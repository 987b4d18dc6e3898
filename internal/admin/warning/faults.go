package warning

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
)

// maxFailures is the maximum number of failed operations that Faults names.
const maxFailures = 5

// Faults returns a warning for each node that the cluster has fenced on its own between two CIBs. If withFailures is true, it also
// names the operations that have failed.
func Faults(before, after *cib.Document, now time.Time, withFailures bool) (list report.List) {
	add := func(code, text string, payload report.Payload) {
		list = append(list, report.NewWarning(code, "While this command waited, "+text+". Run 'pcs why' for details").With(payload))
	}
	for _, r := range fence.Missing(fence.History(after), fence.History(before)) {
		if r.IsCompletedFencing() && r.IsAutomatic() {
			add("NODE_FENCED_MEANWHILE", fmt.Sprintf("node '%s' was fenced because %s", r.Target, r.Cause), report.Payload{"node": r.Target})
		}
	}
	if !withFailures {
		return list
	}
	failures := failuresIn(after, now)
	if len(failures) > 0 {
		old := failuresIn(before, now)
		failures = slices.DeleteFunc(failures, func(c cause.Cause) bool { return slices.Contains(old, c) })
	}
	for _, f := range failures[:min(len(failures), maxFailures)] {
		add("OPERATION_FAILED_MEANWHILE", f.String(), report.Payload{"resource_id": f.Resource, "node": f.Node})
	}
	return list
}

// failuresIn returns the failed operations that the status shows, except for probes.
func failuresIn(doc *cib.Document, now time.Time) (list []cause.Cause) {
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return nil
	}
	for _, f := range c.FailedOps {
		if !f.Entry.Probe() {
			list = append(list, *cause.Failure(f.Resource.ConfiguredID(), f.Node.Name, f.Entry))
		}
	}
	return list
}
