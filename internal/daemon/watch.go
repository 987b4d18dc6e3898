package daemon

import (
	"context"
	"net"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/coordinator"
	"gpcs/internal/engine/runner"
)

// watchViews performs the coordinator's actions for each membership change.
func (i *instance) watchViews(ctx context.Context) error {
	states, stop := i.cluster.Watch()
	defer stop()
	var tracker coordinator.Tracker
	for {
		select {
		case <-ctx.Done():
			return nil
		case s := <-states:
			a := tracker.Update(s.Status, configuredNodes(s))
			if a.Withdraw {
				i.withdraw(s)
			}
			if a.Recheck {
				i.log.Info("membership lease acquired")
				i.executor.Recheck()
			}
			if a.MemberLost {
				i.router.MemberLost()
			}
			if a.View != nil {
				if a.View.LinksDown = runner.Disconnected(s.Addresses); a.View.LinksDown && a.MemberLost {
					i.log.Warn("no cluster link has a carrier", "addresses", s.Addresses)
				}
				i.enterView(ctx, *a.View)
			}
		}
	}
}

func (i *instance) enterView(ctx context.Context, v controller.View) {
	i.alerts.ViewChanged(v)
	i.submitLedger(ctx)
	i.attributes.ViewChanged(ctx, v)
	i.engine.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect { return c.View(now, v) })
}

// releaseVirtualIPs removes this node's virtual IPs. It runs in the heartbeat thread, and leaves the slower cleanup to
// withdraw.
func (i *instance) releaseVirtualIPs() {
	if controller.DropsWhenIsolated(i.cluster.Document(), i.name) {
		i.runner.ReleaseAddresses()
	}
}

// withdraw releases the resources that other nodes may take over now that this node's lease has ended.
// Resources on remote nodes keep running, because another member connects to them.
func (i *instance) withdraw(s cluster.State) {
	var gone []string
	if controller.DropsWhenIsolated(i.cluster.Document(), i.name) {
		gone = i.executor.Withdraw()
	}
	if len(gone) > 0 {
		i.log.Warn("membership lease lost; released virtual IPs and remote node connections", "resources", gone)
	} else if s.View != nil { // do not warn before the first view: that lease belonged to the previous daemon
		i.log.Warn("membership lease lost; this node is isolated from the quorum")
	}
}

// mayActivate reports whether this node may start or promote a resource; see executor.Options.MayActivate. The
// executor is created first, so i.evacuator and i.cluster may still be nil. i.evacuator is set after i.cluster. An
// evacuated node activates nothing, because it has disarmed its watchdog.
func (i *instance) mayActivate() bool {
	return i.evacuator != nil && !i.evacuator.Evacuated() && !i.departing.Load() &&
		coordinator.MayActivate(i.cluster.CachedState().Status, i.cluster.HoldsLease())
}

func configuredNodes(s cluster.State) []coordinator.Node {
	nodes := make([]coordinator.Node, len(s.Members))
	for i, m := range s.Members {
		nodes[i] = coordinator.Node{ID: m.ID, Name: m.Name, Unnamed: m.Unnamed}
	}
	return nodes
}

// watchDocuments passes each new CIB to the components that depend on it. It also keeps the warnings about alert
// agents current.
func (i *instance) watchDocuments(ctx context.Context) error {
	docs, stop := i.cluster.WatchDocument()
	defer stop()
	pace := pacer{budget: paceBurst, updated: time.Now()}
	var known cib.Version
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-i.alerts.FailuresChanged():
			i.warnings.SetAlerts(i.alerts.Warnings())
		case doc := <-docs:
			if v := doc.Version(); v.AdminEpoch != known.AdminEpoch || v.Epoch != known.Epoch {
				known = v
				i.runner.SetUnmanaged(controller.UnmanagedResources(doc))
				i.warnings.SetAlerts(i.alerts.Warnings()) // a failing alert may have been removed
			}
			i.watchdog.Announce(ctx, doc)
			i.fencing.Document(doc)
			i.alerts.CIBChanged(doc)
			i.router.Document(doc)
			if i.handleOwnFencing(doc) {
				return nil
			}
			took := make(chan time.Duration, 1)
			i.engine.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
				effects := i.engine.syncCIB(c, now)
				took <- time.Since(now)
				return effects
			})
			select {
			case <-ctx.Done():
				return nil
			case t := <-took:
				select {
				case <-ctx.Done():
					return nil
				case <-time.After(pace.spend(time.Now(), t)):
				}
			}
		}
	}
}

// dc returns the node ID of the DC, or 0 if there is currently no DC.
func (i *instance) dc() uint32 { return i.cluster.CachedState().DC }

// changeAttribute sets or removes an attribute of this node.
func (i *instance) changeAttribute(ctx context.Context, op cib.Op) error {
	_, err := i.cluster.Submit(ctx, cib.Request{Origin: i.name, Client: "attrd", User: "hacluster", Ops: []cib.Op{op}})
	return err
}

func (d *Daemon) dial(ctx context.Context, dialer *net.Dialer, _ uint32, host string) (net.Conn, error) {
	return dialer.DialContext(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(d.opts.Port)))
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
