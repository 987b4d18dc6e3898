package console

import (
	"context"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/status/nodestate"
)

// silencePollInterval is how often a read that is waiting for the DC checks whether members are silent.
const silencePollInterval = 250 * time.Millisecond

// liveOrLocalCIB is like LiveCIB, but does not wait for the end of an outage. If the DC does not respond and a member is
// silent, it prints a warning and returns this node's copy.
func liveOrLocalCIB(ctx context.Context, c *Call) (*cib.Document, error) {
	daemon, err := c.Cluster()
	if err != nil {
		return nil, err
	}
	readCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	var local *cib.Document
	var silent []string
	polled := make(chan struct{})
	go func() {
		defer close(polled)
		for local == nil {
			if !ctxtime.Sleep(readCtx, silencePollInterval) {
				return
			}
			state, _ := daemon.State(readCtx) // after an error, the read keeps waiting for the DC
			if silent = nodestate.SilentMembers(state); len(silent) > 0 {
				local, _ = daemon.CIB(readCtx, true)
			}
		}
		cancel()
	}()
	doc, err := LiveCIB(readCtx, c)
	cancel()
	if <-polled; err == nil || local == nil {
		return doc, err
	}
	c.Report(report.NewWarning("", "This node does not hear from "+report.Quote(silent)+
		". Showing this node's copy of the CIB, which may lack the latest changes"))
	return local, nil
}
