package daemon

import (
	"context"
	"net"
	"reflect"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/member"
	"gpcs/internal/engine/controller"
)

// watchViews passes the membership on to the controller, and takes this
// node's addresses away at once when it is isolated.
func (i *instance) watchViews(ctx context.Context) error {
	states, stop := i.cluster.Watch()
	defer stop()
	var last controller.View
	isolated, late, tooLate := false, i.lateAt, false
	turn := func(now bool) {
		if now != isolated {
			isolated = now
			i.isolation(now)
		}
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-late:
			late, tooLate = nil, true
			i.log.Warn("the others may have counted this node lost before its daemon was back")
			turn(true)
		case <-i.alone:
			turn(true)
			turn(i.cluster.Isolated(ctx) || tooLate) // it may have been for less than a moment
		case s := <-states:
			if s.Open && s.Quorate() {
				late, tooLate = nil, false
			}
			turn(s.Isolated || tooLate)
			// While the next view is being made nothing is certain; what the
			// controller sends in the meantime is refused by who is ahead.
			v := viewOf(s)
			if !s.Open || reflect.DeepEqual(v, last) {
				continue
			}
			if lostMember(last, v) {
				i.router.MemberLost()
			}
			last = v
			i.spareSome()
			i.alerts.view(v)
			i.handIn(ctx)
			i.joinedPrivate(ctx, v)
			i.engine.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect { return c.View(now, v) })
		}
	}
}

func lostMember(before, now controller.View) bool {
	online := func(v controller.View, id uint32) bool {
		return slices.ContainsFunc(v.Nodes, func(n controller.Node) bool { return n.ID == id && n.Online })
	}
	return slices.ContainsFunc(before.Nodes, func(n controller.Node) bool { return n.Online && !online(now, n.ID) })
}

// letGo takes this node's addresses away in the thread of the heartbeats, which found that
// there is no quorum in reach. watchViews does the rest.
func (i *instance) letGo() {
	if controller.DropsWhenIsolated(i.cluster.Document(), i.name) {
		i.runner.LetGo()
	}
	select {
	case i.alone <- struct{}{}:
	default:
	}
}

// isolation is told to this node by its own cluster core, before any view is
// agreed on: the others start what ran here as soon as the guard time is over.
func (i *instance) isolation(now bool) {
	if !now {
		i.log.Info("this node reaches a quorum again")
		i.executor.Recheck()
		return
	}
	i.log.Warn("this node does not reach a quorum")
	if controller.DropsWhenIsolated(i.cluster.Document(), i.name) {
		// What runs on remote nodes goes on: others connect to them.
		if gone := i.executor.Withdraw(); len(gone) > 0 {
			i.log.Warn("addresses and connections to remote nodes given up because this node is isolated", "resources", gone)
		}
	}
}

func viewOf(s cluster.State) controller.View {
	v := controller.View{Self: s.Self.ID, DC: s.IsDC(), Quorate: s.Quorate()}
	if s.View != nil {
		v.Number, v.NoRemote = s.View.Ballot.Counter, s.View.Level < member.RemoteLevel
		v.Returned = s.View.Returned
	}
	for _, m := range s.Members {
		n := controller.Node{ID: m.ID, Name: m.Name, Online: m.Online, Incarnation: m.Incarnation, Since: m.Since, FeatureSet: m.FeatureSet}
		for _, l := range s.Lost {
			if l.ID == m.ID && !m.Online {
				n.Left, n.LastHeard, n.Guard = l.Left, l.LastHeard, l.Guard
			}
		}
		v.Nodes = append(v.Nodes, n)
	}
	return v
}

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
			i.alerts.document(doc)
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
