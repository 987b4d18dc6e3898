package daemon

import (
	"cmp"
	"context"

	"gpcs/internal/api"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/engine/coordinator"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/history"
)

// fencingNode implements service.Node with the other components of an instance.
type fencingNode struct{ i *instance }

func (n fencingNode) Cluster() fencer.Cluster {
	s := n.i.cluster.CachedState()
	c := coordinator.FencerCluster(s.Status, n.i.views.of(s), n.i.cluster.HoldsLease())
	c.Doc, c.Suspects = n.i.cluster.Document(), s.Suspects
	return c
}

func (n fencingNode) Send(ctx context.Context, m fencer.Send) error {
	return n.i.cluster.Send(ctx, m.To, m.Kind, m.Payload)
}

func (n fencingNode) Reset(from uint32) { n.i.watchdog.Reset(from) }

func (n fencingNode) Expel(e fencer.Expel) { n.i.cluster.Expel(membership.Peer(e)) }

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
		return i.fenceRequests.Fence(ctx, r)
	}
	record := fenceCommand(r)
	i.recorder.CommandRan(record) // record before fencing, because this node may be the target
	if err = i.fenceRequests.Fence(ctx, r); err != nil && ctx.Err() == nil && i.ctx.Err() == nil {
		record.Failed = true
		i.recorder.CommandRan(record)
	}
	return err
}

// useFenceDevice runs a fence device action that does not fence a node.
func (d *Daemon) useFenceDevice(ctx context.Context, r api.FenceDeviceRequest) (api.FenceDeviceResult, error) {
	i, err := d.running()
	if err != nil {
		return api.FenceDeviceResult{}, err
	}
	return i.fenceRequests.UseDevice(ctx, r)
}
