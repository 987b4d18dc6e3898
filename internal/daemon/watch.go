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
				i.enterView(ctx, *a.View)
			}
		}
	}
}

func (i *instance) enterView(ctx context.Context, v controller.View) {
	i.spareSome()
	i.alerts.ViewChanged(v)
	i.handIn(ctx)
	i.attributes.ViewChanged(ctx, v)
	i.engine.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect { return c.View(now, v) })
}

// letGo removes this node's virtual IPs. It runs in the heartbeat thread; withdraw does the rest.
func (i *instance) letGo() {
	if controller.DropsWhenIsolated(i.cluster.Document(), i.name) {
		i.runner.LetGo()
	}
}

// withdraw releases what other nodes may take over now that this node's lease has ended.
// Resources on remote nodes keep running, because another member connects to them.
func (i *instance) withdraw(s cluster.State) {
	var gone []string
	if controller.DropsWhenIsolated(i.cluster.Document(), i.name) {
		gone = i.executor.Withdraw()
	}
	if len(gone) > 0 {
		i.log.Warn("membership lease lost; released virtual IPs and remote node connections", "resources", gone)
	} else if s.View != nil { // before the first view, the lease is that of a daemon that has stopped
		i.log.Warn("membership lease lost; this node is isolated from the quorum")
	}
}

// mayActivate is executor.Options.MayActivate. The executor is created before the cluster.
// An evacuated node activates nothing, because it has disarmed its watchdog.
func (i *instance) mayActivate() bool {
	return i.cluster != nil && !i.evacuated.Load() && coordinator.MayActivate(i.cluster.Known().Status, i.cluster.HoldsLease())
}

func configuredNodes(s cluster.State) []coordinator.Node {
	nodes := make([]coordinator.Node, len(s.Members))
	for i, m := range s.Members {
		nodes[i] = coordinator.Node{ID: m.ID, Name: m.Name}
	}
	return nodes
}

func viewOf(s cluster.State) controller.View { return coordinator.View(s.Status, configuredNodes(s)) }

func (i *instance) watchDocuments(ctx context.Context) error {
	docs, stop := i.cluster.WatchDocument()
	defer stop()
	pace := pace{spare: paceBurst, at: time.Now()}
	var known cib.Version
	for {
		select {
		case <-ctx.Done():
			return nil
		case doc := <-docs:
			if v := doc.Version(); v.AdminEpoch != known.AdminEpoch || v.Epoch != known.Epoch {
				known = v
				i.runner.LeaveAlone(controller.LeftAlone(doc))
			}
			i.watchdog.announce(ctx, i, doc)
			i.fencing.Document(doc)
			i.alerts.CIBChanged(doc)
			i.router.Document(doc)
			if i.wasFenced(doc) {
				return nil
			}
			took := make(chan time.Duration, 1)
			i.engine.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
				effects := i.engine.look(c, now)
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

// dc returns the node id of the DC, 0 if there is none at the moment.
func (i *instance) dc() uint32 { return i.cluster.State().DC }

// changeAttribute sets or removes an attribute of this node.
func (i *instance) changeAttribute(ctx context.Context, op cib.Op) error {
	_, err := i.cluster.Submit(ctx, cib.Request{Origin: i.name, Client: "attrd", User: "hacluster", Ops: []cib.Op{op}})
	return err
}

func (d *Daemon) dial(ctx context.Context, dialer *net.Dialer, _ uint32, host string) (net.Conn, error) {
	return dialer.DialContext(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(d.opts.Port)))
}

// Deciding what to do about each of hundreds of documents a second would take
// the time in which they could be made. A few are decided on at once, as in a
// fail-over; where they go on coming the newest is looked at now and then.
const (
	paceShare = 0.25                   // of one processor
	paceBurst = 200 * time.Millisecond // that may be spent at once
)

// pace tells how long to wait after work so that it takes its share of time.
type pace struct {
	spare time.Duration
	at    time.Time
}

// spend counts work that was done up to now and returns the time to wait.
func (p *pace) spend(now time.Time, took time.Duration) time.Duration {
	p.spare = min(paceBurst, p.spare+time.Duration(float64(now.Sub(p.at))*paceShare)) - took
	p.at = now
	if p.spare >= 0 {
		return 0
	}
	return time.Duration(float64(-p.spare) / paceShare)
}
