package checkup

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/doctor"
)

// retestTimeout limits the wait for the new tests of the fence devices. A slower test continues, and counts in the next checkup.
const retestTimeout = 5 * time.Second

// retestDevices repeats the failed tests of the fence devices that run nowhere. The cluster does not test such a device, so its
// results may be long outdated. retestDevices reports whether a device works again.
//
// A device may allow only one session, and may lock its account. The nodes therefore test it in turn, until one of them fails.
func (e *Checkup) retestDevices(ctx context.Context, in doctor.Cluster, nodes []doctor.Node) bool {
	failedOn := map[string][]string{} // by device
	for _, n := range nodes {
		if n.Facts == nil {
			continue
		}
		for _, t := range n.Facts.State.Fencing {
			if t.Node == n.Name && t.Error != "" {
				failedOn[t.Device] = append(failedOn[t.Device], n.Name)
			}
		}
	}
	if len(failedOn) == 0 || e.SkipAgents || in.CIB == nil {
		return false
	}
	c, err := model.Unpack(in.CIB.Copy(), in.Now.Unix())
	if err != nil {
		return false // the analysis reports the error
	}
	ctx, cancel := context.WithTimeout(ctx, retestTimeout)
	defer cancel()
	var hasRecovered atomic.Bool
	var tests sync.WaitGroup
	for device, names := range failedOn {
		if slices.ContainsFunc(c.All, func(r *model.Resource) bool {
			return r.ConfiguredID() == device && (len(r.RunningOn) > 0 || r.PendingTask != "")
		}) {
			continue
		}
		tests.Go(func() {
			for _, name := range names {
				if _, err := e.targets[name].UseFenceDevice(ctx, api.FenceDeviceRequest{Do: api.DeviceRetest, Device: device}); err != nil {
					return
				}
				hasRecovered.Store(true)
			}
		})
	}
	tests.Wait()
	return hasRecovered.Load()
}
