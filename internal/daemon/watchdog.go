package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"sync/atomic"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/member"
	"gpcs/internal/fence"
	"gpcs/internal/fence/selffence"
)

// selfFencing connects the cluster services to the self-fencing processes.
// Without SBD it is nil, and its methods do nothing.
type selfFencing struct {
	*selffence.Session
	log     *slog.Logger
	cluster *cluster.Cluster
	config  atomic.Pointer[cluster.Config]

	idle                            func() bool // reports whether the node is evacuated
	withdraw, depart, warningsDirty func()
}

func newSelfFencing(ctx context.Context, i *instance, cfg cluster.Config) (*selfFencing, error) {
	session, err := selffence.Start(ctx, selffence.Options{Root: i.root, Node: i.name, Log: i.fenced(), Warn: i.warn, Waiting: i.awaits})
	if session == nil {
		return nil, err
	}
	f := &selfFencing{Session: session, log: i.fenced(), cluster: i.cluster, idle: i.evacuated.Load,
		withdraw: func() { i.executor.Withdraw() }, depart: i.depart, warningsDirty: i.warnings.changed}
	f.config.Store(&cfg)
	return f, nil
}

func (f *selfFencing) run(ctx context.Context) error {
	if f == nil {
		return nil
	}
	return f.Run(ctx, f)
}

// Observe implements selffence.Node.
func (f *selfFencing) Observe() selffence.Observation {
	cfg, s := f.config.Load(), f.cluster.Known()
	o := selffence.Observation{Idle: f.idle(), TwoNode: cfg.TwoNode, Token: cfg.Token}
	if !s.Quorate() {
		return o
	}
	o.PeerOnline, o.Silence = len(s.View.Members) > 1, cfg.SilenceTimeout
	if s.View.Level < member.LeaseLevel { // an older DC waits only for the token
		o.Silence = cfg.Token
	}
	return o
}

// Fenced implements selffence.Node.
func (f *selfFencing) Fenced() { f.withdraw() }

// Exit implements selffence.Node.
func (f *selfFencing) Exit() { f.depart() }

// WarningsChanged implements selffence.Node.
func (f *selfFencing) WarningsChanged() { f.warningsDirty() }

// depart stops this node's resources and then leaves the cluster.
func (d *Daemon) depart() {
	d.work.Go(func() {
		if err := d.stopServices(d.ctx, api.ClusterCommand{}); err != nil {
			d.log.Error("failed to stop cluster services", "err", err)
		}
	})
}

// configure applies a changed corosync.conf. two_node decides whether peers may rely on the watchdog.
func (f *selfFencing) configure(ctx context.Context, i *instance, cfg cluster.Config) {
	if f != nil && f.config.Swap(&cfg).TwoNode != cfg.TwoNode {
		f.announce(ctx, i, f.cluster.Document())
	}
}

// reset carries out a peer's order to fence this node.
func (f *selfFencing) reset(from uint32) {
	if f == nil {
		return // this node has announced no watchdog, so nobody relies on it
	}
	f.Order()
	f.log.Error("received order to self-fence", "node", from)
}

// troubles describes the SBD devices that this node cannot use.
func (f *selfFencing) troubles() []string {
	if f == nil {
		return nil
	}
	return f.Warnings()
}

// hasty tells of time limits that do not go with the disks' msgwait-timeout: their own
// watchdog-timeout, and that of fence devices which never succeed. It holds for all nodes.
func (d *selfFencing) hasty() (list []string) {
	if d == nil || d.Disks() == 0 {
		return nil
	}
	t := d.DiskTimeouts()
	kept, _ := t.Kept()
	if t.Watchdog-kept.Watchdog > 0 {
		list = append(list, fmt.Sprintf("The msgwait-timeout of SBD's disks, %v, is too short for their watchdog-timeout: a node without disks and "+
			"quorum resets itself %v sooner than that. 'pcs stonith sbd device setup' sets both, while the cluster is stopped", t.MsgWait, t.Watchdog-kept.Watchdog))
	}
	doc, now := d.cluster.Document(), time.Now().Unix()
	general := option.Read(doc, now).Milliseconds("fencing-timeout")
	for _, device := range fence.DevicesOf(doc, now).On("") {
		has := time.Duration(device.TimeoutMS(general, fence.Reboot, fence.Off)) * time.Millisecond
		if needs := t.MsgWait * 6 / 5; fence.ByDisk(device.Agent) && has < needs {
			list = append(list, fmt.Sprintf("Fence device '%s' has %v, and to fence by the disks of SBD takes %v, their msgwait-timeout: it never "+
				"succeeds. Run 'pcs property set stonith-timeout=%ds'", device.ID, has, t.MsgWait, (needs+time.Second-1)/time.Second))
		}
	}
	return list
}

// announce writes into this node's state how long its watchdog takes, "0" where
// nobody may count on it: a node that is cut off lives on where it alone has quorum,
// or reads its disks.
func (f *selfFencing) announce(ctx context.Context, i *instance, doc *cib.Document) {
	want := "0"
	if f != nil && !f.config.Load().TwoNode && f.Disks() == 0 {
		want = strconv.FormatInt(f.Timeout().Milliseconds(), 10)
	}
	for _, s := range cib.NodeStates(doc) {
		if s.SelectAttrValue("id", "") != i.node().ID || s.SelectAttrValue("crmd", "") != "online" {
			continue
		}
		have := s.SelectAttrValue("watchdog", "0")
		if have == want || f == nil && have == "0" {
			return
		}
		state := cib.NewElement("node_state", "id", i.node().ID, "uname", i.name, "watchdog", want)
		i.group.Go(func() error {
			_, err := i.cluster.Submit(ctx, cib.Request{Origin: i.name, Client: "pacemaker-fenced", User: "hacluster",
				Ops: []cib.Op{cib.ModifyStatus(state)}})
			if err != nil {
				i.log.Warn("the cluster does not know of this node's watchdog", "err", err)
			}
			return nil
		})
	}
}
