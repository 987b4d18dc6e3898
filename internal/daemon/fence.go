package daemon

import (
	"cmp"
	"context"
	"errors"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cluster/node"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/fence"
	"gpcs/internal/status/history"
)

// fencingNode implements service.Node with the other components of an instance.
type fencingNode struct{ i *instance }

func (n fencingNode) Cluster() fencer.Cluster {
	s := n.i.cluster.CachedState()
	return fencer.Cluster{DC: s.DC, View: viewOf(s), Doc: n.i.cluster.Document()}
}

func (n fencingNode) Send(ctx context.Context, to uint32, kind string, payload []byte) error {
	return n.i.cluster.Send(ctx, to, kind, payload)
}

func (n fencingNode) Reset(from uint32) { n.i.watchdog.Reset(from) }

func (n fencingNode) Report(ctx context.Context, r fencer.Report) { n.i.engine.post(ctx, r.Deliver) }

func (i *instance) newFencing() *service.Service {
	return service.New(service.Options{Root: i.root, Log: i.fenceLog(), Node: fencingNode{i},
		Fencer: fencer.Config{Self: i.self, Name: i.name, ID: i.uuid}})
}

// watchMembershipForFencing updates the fencing service on every membership change.
// Unlike the controller, the service must also learn that a view has closed.
func (i *instance) watchMembershipForFencing(ctx context.Context) error {
	states, stop := i.cluster.Watch()
	defer stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-states:
			i.fencing.Update()
		}
	}
}

func (i *instance) fenceTests() (list []api.FenceTest) {
	for _, t := range i.fencing.Tests() {
		list = append(list, api.FenceTest{Device: t.Device, Node: t.Node, GoodMS: t.GoodMS, TriedMS: t.TriedMS, Error: t.Error})
	}
	return list
}

// Fence fences or unfences a node, confirms that a node is off, or removes records from the fencing history.
func (d *Daemon) Fence(ctx context.Context, r api.FenceRequest) error {
	i, err := d.running()
	if err != nil {
		return err
	}
	r.Client = cmp.Or(r.Client, "stonith_admin")
	if !history.IsUserClient(r.Client) {
		return i.runFenceRequest(ctx, r)
	}
	record := fenceCommand(r)
	i.recorder.CommandRan(record) // first, because this node may be the target
	if err = i.runFenceRequest(ctx, r); err != nil && ctx.Err() == nil && i.ctx.Err() == nil {
		record.Failed = true
		i.recorder.CommandRan(record)
	}
	return err
}

func (i *instance) runFenceRequest(ctx context.Context, r api.FenceRequest) error {
	if r.Do == api.FenceForget {
		ops := fence.Forget(i.cluster.Document(), r.Node)
		if len(ops) == 0 {
			return nil
		}
		_, err := i.cluster.Submit(ctx, cib.Request{Origin: i.name, Client: "stonith_admin", User: r.User, As: r.As, Ops: ops})
		return err
	}
	i.fenceLog().Info("fencing requested", "do", r.Do, "target", r.Node, "user", r.User, "program", r.Client)
	ask := controller.FenceRequest{Target: r.Node, Action: r.Action(), Client: r.Client, Confirm: r.Do == api.FenceConfirm,
		TimeoutMS: int64(r.Timeout) * 1000, ToleranceMS: int64(r.Tolerance) * 1000, NoDelay: r.Delay < 0}
	if r.Delay > 0 && !ask.Confirm && ask.Action != fence.On {
		// Wait here and not on the DC, so that the delay cannot hold up fencing that the cluster needs. If such fencing
		// happens in the meantime, it fulfills this request.
		delay := time.Duration(r.Delay) * time.Second
		ask.ToleranceMS += delay.Milliseconds()
		select {
		case <-time.After(delay):
		case <-ctx.Done():
			return ctx.Err()
		case <-i.ctx.Done():
			return &api.Error{Code: api.CodeNotRunning, Message: "cluster services on " + i.name + " stopped during the delay"}
		}
	}
	return i.requestFencing(ctx, ask)
}

// requestFencing sends a request to the DC and waits for the result.
func (i *instance) requestFencing(ctx context.Context, ask controller.FenceRequest) error {
	switch view := i.cluster.CachedState().View; {
	case ask.Action != fence.On:
	case view == nil:
		return &api.Error{Code: api.CodeBusy, Message: i.name + " is not a member of the cluster at the moment. Try again"}
	case view.Level < node.LeaseLevel: // an older DC would unfence a node while that node is being fenced
		return &api.Error{Code: api.CodeUpgrading, Message: "a member runs an older release of gpcs, which cannot unfence on request. " +
			"Finish the rolling upgrade"}
	}
	ask.Origin = i.name
	answer, err := i.fencing.Request(ctx, ask)
	switch {
	case errors.Is(err, service.ErrStopped):
		return &api.Error{Code: api.CodeNotRunning, Message: "cluster services on " + i.name + " stopped before the result was known for " +
			ask.Target + "; see 'pcs stonith history' on another node"}
	case answer.Error != "":
		return fencingError(answer.Error, answer.Cause)
	}
	return err
}

// fencingError returns the API error for a failed fencing. Its code does not depend on the cause, because clients of
// earlier releases know only api.CodeInvalid.
func fencingError(message string, cause fence.Cause) *api.Error {
	return &api.Error{Code: api.CodeInvalid, Message: message, Cause: string(cause)}
}
