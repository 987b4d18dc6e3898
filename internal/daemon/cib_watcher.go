package daemon

import (
	"context"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/daemon/driver"
	"gpcs/internal/daemon/release"
	"gpcs/internal/engine/alert/dispatch"
	"gpcs/internal/engine/executor"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/fence/selffence/member"
	"gpcs/internal/remote/router"
	"gpcs/internal/status/warnings"
)

// cibWatcher passes each new CIB to the components that depend on it.
type cibWatcher struct {
	cluster    *cluster.Cluster
	policy     *release.Policy
	executor   *executor.Executor
	router     *router.Router
	fencing    *service.Service
	watchdog   *member.Service
	ownFencing *ownFencingDetector
	alerts     *dispatch.Dispatcher
	warnings   *warnings.Exchange
	driver     *driver.Driver
}

// run returns when ctx ends, or when the CIB records this node as fenced. It also keeps the warnings about alert agents
// current.
func (w *cibWatcher) run(ctx context.Context) error {
	docs, stop := w.cluster.WatchDocument()
	defer stop()
	pace := pacer{budget: paceBurst, updated: time.Now()}
	var known cib.Version
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-w.alerts.FailuresChanged():
			w.warnings.SetAlerts(w.alerts.Warnings())
		case doc := <-docs:
			if v := doc.Version(); v.AdminEpoch != known.AdminEpoch || v.Epoch != known.Epoch {
				known = v
				recheckIfKept(w.policy, w.executor)
				w.warnings.SetAlerts(w.alerts.Warnings()) // a failing alert may have been removed
			}
			w.watchdog.Announce(ctx, doc)
			w.fencing.Document(doc)
			w.alerts.CIBChanged(doc)
			w.router.Document(doc)
			if w.ownFencing.handle(doc) {
				return nil
			}
			took, err := w.driver.CIBChanged(ctx)
			if err != nil {
				return nil // ctx has ended
			}
			if !ctxtime.Sleep(ctx, pace.spend(time.Now(), took)) {
				return nil
			}
		}
	}
}

// Running the scheduler for each of hundreds of CIB updates per second would starve the updates themselves. A short
// burst, such as a failover, is processed immediately. Under sustained load, only the newest CIB is processed at
// intervals.
const (
	paceShare = 0.25                   // fraction of one CPU
	paceBurst = 200 * time.Millisecond // processing time that may be spent without a pause
	// maxPacePause limits each pause. The processing time includes any stall of the node, and no component receives a
	// new CIB during the pause.
	maxPacePause = time.Second
)

// pacer is a token bucket that limits work to paceShare of the elapsed time.
type pacer struct {
	budget  time.Duration
	updated time.Time
}

// spend accounts for work that has just finished, and returns how long to pause.
func (p *pacer) spend(now time.Time, took time.Duration) time.Duration {
	p.budget = min(paceBurst, p.budget+time.Duration(float64(now.Sub(p.updated))*paceShare)) - took
	p.budget, p.updated = max(p.budget, -time.Duration(float64(maxPacePause)*paceShare)), now
	if p.budget >= 0 {
		return 0
	}
	return time.Duration(float64(-p.budget) / paceShare)
}
