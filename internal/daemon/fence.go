package daemon

import (
	"cmp"
	"context"

	"gpcs/internal/api"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/daemon/driver"
	"gpcs/internal/engine/coordinator"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/fence/selffence/member"
	"gpcs/internal/history"
)

// fencingNode implements service.Node. The fencing service is created before the components that it uses, so cluster,
// watchdog and driver are set later. They are all set before cluster services start.
type fencingNode struct {
	views    *viewCache
	cluster  *cluster.Cluster
	watchdog *member.Service
	driver   *driver.Driver
}

func (n *fencingNode) Cluster() fencer.Cluster {
	s := n.cluster.CachedState()
	c := coordinator.FencerCluster(s.Status, n.views.of(s), n.cluster.HoldsLease())
	c.Doc, c.Suspects = n.cluster.Document(), s.Suspects
	return c
}

func (n *fencingNode) Send(ctx context.Context, m fencer.Send) error {
	return n.cluster.Send(ctx, m.To, m.Kind, m.Payload)
}

func (n *fencingNode) Reset(from uint32) { n.watchdog.Reset(from) }

func (n *fencingNode) Expel(e fencer.Expel) {
	n.cluster.Expel(membership.Peer{ID: e.ID, Incarnation: e.Incarnation}, e.IfSilent)
}

func (n *fencingNode) Report(ctx context.Context, r fencer.Report) { n.driver.Post(ctx, r.Deliver) }

func (n *fencingNode) Submit(ctx context.Context, r txn.Request) error {
	_, err := n.cluster.Submit(ctx, r)
	return err
}

// watchMembershipForFencing updates the fencing service on every membership change.
// Unlike the controller, the service must also learn that a view has closed.
func watchMembershipForFencing(ctx context.Context, c *cluster.Cluster, fencing *service.Service) error {
	states, stop := c.Watch()
	defer stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-states:
			fencing.Update()
		}
	}
}

func fenceTests(fencing *service.Service) (list []api.FenceTest) {
	for _, t := range fencing.Tests() {
		list = append(list, api.FenceTest{Device: t.Device, Node: t.Node, GoodMS: t.GoodMS, TriedMS: t.TriedMS, Error: t.Error,
			ReportsOff: t.ReportsOff})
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
		return i.fencing.requests.Fence(ctx, r)
	}
	record := fenceCommand(r)
	i.reporting.recorder.CommandRan(record) // record before fencing, because this node may be the target
	if err = i.fencing.requests.Fence(ctx, r); err != nil && ctx.Err() == nil && i.life.ctx.Err() == nil {
		record.Failed = true
		i.reporting.recorder.CommandRan(record)
	}
	return err
}

// useFenceDevice runs a fence device action that does not fence a node.
func (d *Daemon) useFenceDevice(ctx context.Context, r api.FenceDeviceRequest) (api.FenceDeviceResult, error) {
	i, err := d.running()
	if err != nil {
		return api.FenceDeviceResult{}, err
	}
	if r.Do == api.DeviceRetest {
		return api.FenceDeviceResult{}, asInvalid(i.fencing.service.Retest(r.Device))
	}
	return i.fencing.requests.UseDevice(ctx, r)
}
