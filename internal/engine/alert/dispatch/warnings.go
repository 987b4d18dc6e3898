package dispatch

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/engine/alert"
)

// FailuresChanged returns a channel that receives a value whenever an agent starts failing or recovers.
func (d *Dispatcher) FailuresChanged() <-chan struct{} { return d.failuresChanged }

// Warnings returns a warning for each configured alert whose agent failed the last time that it ran on this node. The
// recipient and the agent's output are omitted, because they may contain secrets.
func (d *Dispatcher) Warnings() (list []string) {
	if !d.runner.HasFailures() {
		return nil
	}
	doc := d.opts.Cluster.Document()
	if doc == nil {
		return nil
	}
	for _, t := range alert.Targets(doc, time.Now()) {
		if reason := d.runner.Failure(t); reason != "" {
			list = append(list, fmt.Sprintf("Alert '%s' was not delivered, because its agent failed: %s. "+
				"The log of gpcsd has the agent's output", t.Alert, reason))
		}
	}
	return slices.Compact(list)
}
