package checkup

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/status/doctor"
)

// retestTimeout limits the new tests of the fence devices.
const retestTimeout = 5 * time.Second

// retestDevices makes each node test the fence devices whose last test has failed there. The cluster does not test a device that
// has stopped, so such a result may be long outdated. retestDevices reports whether a device works again.
func (e *Checkup) retestDevices(ctx context.Context, nodes []doctor.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, retestTimeout)
	defer cancel()
	var hasRecovered atomic.Bool
	var tests sync.WaitGroup
	for _, n := range nodes {
		if n.Facts == nil || e.SkipAgents {
			continue
		}
		for _, t := range n.Facts.State.Fencing {
			if t.Node == n.Name && t.Error != "" {
				tests.Go(func() {
					if _, err := e.targets[n.Name].UseFenceDevice(ctx, api.FenceDeviceRequest{Do: api.DeviceRetest, Device: t.Device}); err == nil {
						hasRecovered.Store(true)
					}
				})
			}
		}
	}
	tests.Wait()
	return hasRecovered.Load()
}
