package daemon

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cluster"
	"gpcs/internal/history/store"
)

// Refused records refused logins in the history, if cluster services are running.
func (d *Daemon) Refused(user, source string, times int) {
	if i := d.current(); i != nil {
		i.reporting.recorder.LoginRefused(user, source, times)
	}
}

// RecordCommand adds a command to the history. It fails unless cluster services are running.
func (d *Daemon) RecordCommand(c api.CommandRecord) error {
	i, err := d.running()
	if err == nil {
		i.reporting.recorder.CommandRan(c)
	}
	return err
}

// Acknowledge acknowledges incidents. It fails unless cluster services are running.
func (d *Daemon) Acknowledge(request api.AcknowledgeRequest) ([]string, error) {
	i, err := d.running()
	if err != nil {
		return nil, err
	}
	ids, err := i.reporting.incidents.Acknowledge(request)
	return append([]string{}, ids...), asInvalid(err)
}

// TestAlert sends a test message to each recipient of a built-in alert. It fails unless cluster services are running.
func (d *Daemon) TestAlert(ctx context.Context, request api.AlertTestRequest) ([]api.AlertTestResult, error) {
	i, err := d.running()
	if err != nil {
		return nil, err
	}
	results, err := i.reporting.incidents.TestAlert(ctx, request.Alert)
	return results, asInvalid(err)
}

// asInvalid returns err as the error of an invalid request, or nil.
func asInvalid(err error) error {
	if err == nil {
		return nil
	}
	return &api.Error{Code: api.CodeInvalid, Message: err.Error()}
}

// FlushHistory waits until all events that this node has seen can be read from its history.
func (d *Daemon) FlushHistory(ctx context.Context) error {
	i, err := d.running()
	if err != nil {
		return err
	}
	return i.reporting.recorder.Flush(ctx)
}

// fenceCommand returns the history's description of a fencing request.
func fenceCommand(r api.FenceRequest) api.CommandRecord {
	c := api.CommandRecord{User: r.User, Client: r.Client, Reason: r.Reason, Invocation: auth.NewUUID(),
		Command: cmp.Or(r.Command, fmt.Sprintf("fencing request (%s) for %s with %s", r.Do, cmp.Or(r.Node, "all nodes"), r.Client))}
	if r.Do != api.FenceOn && r.Do != api.FenceForget {
		c.Stops = []string{r.Node}
	}
	return c
}

// Follow returns a reader for the history events that follow the event whose ID is since.
func (d *Daemon) Follow(since string) (*store.Reader, error) {
	i, err := d.running()
	if err != nil {
		return nil, err
	}
	return i.reporting.recorder.Follow(since)
}

// uuidSearchTimeout limits how long a search of the history may delay the start of cluster services.
const uuidSearchTimeout = 250 * time.Millisecond

// newUUID returns the UUID for a run of cluster services.
func (d *Daemon) newUUID(cfg cluster.Config, self uint32) string {
	index := 0
	for _, n := range cfg.Nodes {
		if n.ID < self {
			index++
		}
	}
	return store.OpenArchive(d.opts.Root).UnusedUUID(store.UUIDsOfNode(auth.NewUUID, index, len(cfg.Nodes)), uuidSearchTimeout)
}
