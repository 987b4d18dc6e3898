package simulator

import (
	"cmp"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/replica"
	"gpcs/test/safety/oracle"
)

// daemon is one incarnation of gpcsd.
type daemon struct {
	process
	self  membership.Peer
	conf  *configuration // the loaded configuration
	core  *node.Core
	judge *link.Detector
	peers []*peer // indexed by node ID - 1; nil for this node

	sendSeq        []uint64                               // last datagram sequence number, by receiver
	windows        map[membership.Peer]*link.ReplayWindow // replay windows, by sender
	resultQuorate  bool                                   // whether the result being handled was produced with quorum
	handlingResult bool                                   // true while a replica.Result message is being handled

	ticking, beating, checking func() // cached closures for tick, beat and check
	beatAlarm, checkAlarm      alarm
	tolerance                  time.Duration // the tolerance that the quorum device client was given
	suspects                   []uint32
	nextBeat                   time.Duration // when the next heartbeat is due

	steps       int // number of steps that the next tick covers; see tickAligned
	loopStalled bool
	loopBacklog []func() // work that is queued while the membership loop is stalled

	remembered int // sequence number N of the newest node.Remember that is on disk
	saves      []replica.Store
	saving     bool
	write      replica.Store // the write in progress, while saving is true
	calls      map[string]*call
	engine     *engine          // nil in core histories
	qdevice    *qdeviceClient   // nil without a quorum device
	selfFence  *selfFenceClient // nil without SBD

	isUnreserved bool // true if the disk was full or hung when the daemon started
	// mustRevoke is true from a hello that shows this node's exclusion until its lease is revoked or lost.
	mustRevoke bool
}

// lastManStandingTicks is last_man_standing_window, in ticks.
const lastManStandingTicks = 30

func newDaemon(h *host) *daemon {
	w := h.w
	d := &daemon{process: process{h: h, began: w.now}, self: membership.Peer{ID: h.id, Incarnation: h.incarnation},
		calls: map[string]*call{}, conf: h.conf, peers: make([]*peer, len(w.hosts)), sendSeq: make([]uint64, len(w.hosts)),
		windows: map[membership.Peer]*link.ReplayWindow{}}
	d.ticking, d.beating, d.checking = func() { d.inLoop(d.tick) }, d.beat, d.check
	saved := replica.Store{Doc: h.doc, Lineage: h.lineage, Recent: h.recent, Unshared: h.unshared,
		BallotDeferred: h.ballotDeferred, Fallback: h.fallback}
	if h.unstored != nil {
		saved = *h.unstored
	}
	floor := max(h.ballots, h.runBallots, saved.Lineage.Ballot.Counter)
	h.runBallots = floor + node.BallotReserve
	if d.isUnreserved = h.diskFull || h.diskDelay() > 0; !d.isUnreserved {
		h.ballots = h.runBallots
	}
	doc := saved.Doc.Copy()
	cib.ClearDC(doc)
	status := doc.Section("status")
	for _, e := range status.ChildElements() {
		if !store.SurvivesRestart(e.Tag) {
			status.RemoveChild(e)
		}
	}
	w.fences.restoreDeparted(h, doc)
	var others []uint32
	for _, other := range w.hosts {
		if other != h && d.conf.has(other.id) {
			others = append(others, other.id)
			d.addPeer(other)
		}
	}
	longestGrant := cmp.Or(h.runLongestGrant, h.longestGrant)
	d.judge = link.NewDetector(link.DetectorConfig{Self: d.self, Peers: others, Tolerance: w.timing(d.conf).Fenced, Grace: w.grace(d.conf),
		InheritedGrant: cmp.Or(longestGrant, d.conf.tolerance)}, h.now())
	if h.leaseExpiry != 0 {
		d.judge.Lease().Inherit(h.leaseExpiry, h.now())
	}
	d.core = node.New(node.Config{Self: d.self, Nodes: d.conf.nodes, Quorum: d.conf.votes, Memory: h.memory,
		Floor: floor, IsUnreserved: d.isUnreserved,
		Heartbeats: heartbeats{d}, Features: h.features(), Timing: w.timing(d.conf), LongestGrant: longestGrant,
		BallotDeferred: saved.BallotDeferred, Fallback: saved.Fallback, IsUnstored: h.unstored != nil, InheritedLease: h.leaseExpiry - h.now(),
		Window: lastManStandingTicks, Recent: saved.Recent, Unshared: saved.Unshared, LargeCluster: w.largeCluster, FileID: d.conf.id(),
		Name: func(id uint32) string { return w.hosts[id-1].name }}, doc, saved.Lineage)
	if w.plan != nil {
		d.engine = newEngine(d, doc)
	}
	d.qdevice, d.selfFence = newQdeviceClient(d), newSelfFenceClient(d)
	return d
}

func (d *daemon) start() {
	d.noteLoopRan()
	d.after(d.h.w.between(0, tick), timer, d.ticking)
	d.after(d.h.w.between(0, time.Millisecond), timer, d.beating)
	if h := d.h; d.isUnreserved {
		d.writeMemory(node.Remember{Ballots: h.runBallots, LongestGrant: cmp.Or(h.runLongestGrant, h.longestGrant)})
	}
}

// exit marks the daemon as dead. It is called however the daemon terminates.
func (d *daemon) exit() {
	d.h.w.fences.daemonEnded(d)
	d.h.d, d.dead = nil, true
	d.h.report(oracle.DaemonDown)
	if w := d.h.w; d.saving && !d.h.diskFull && w.chance(2) {
		d.h.persist(d.write) // the write reached the disk but was never acknowledged
	}
	if d.h.stopped {
		d.h.unstored = nil
	}
	for _, c := range d.h.w.clients {
		c.daemonDied(d)
	}
}

func (d *daemon) noteLoopRan() { d.judge.LoopRan(d.h.now(), max(d.judge.Tolerance(), loopLimit)) }

func (d *daemon) tick() {
	d.noteLoopRan()
	if d.h.w.reconfigures {
		d.tickAligned()
		return
	}
	d.after(tick, timer, d.ticking)
	d.applyEffects(d.core.Tick(0, d.h.wall()))
	d.qdevice.tick()
}

// tickAligned runs the periodic step of the state machines, as package cluster does. Ticks are aligned to the wall
// clock, so all nodes send their hellos at the same time. An idle node runs two steps at once.
func (d *daemon) tickAligned() {
	common := int(d.h.wall().Add(d.h.clockOffset+tick/2).UnixNano() / int64(tick) % (1 << 30))
	for n := max(d.steps, 1); n > 0 && d.h.d == d; n-- {
		d.applyEffects(d.core.Tick(common-n+1, d.h.wall()))
		d.qdevice.tick()
	}
	if d.steps = 1; d.core.Idle() {
		d.steps = 2
	}
	d.after(time.Duration(d.steps)*tick, timer, d.ticking)
}

// beat sends heartbeats and runs the failure detector.
func (d *daemon) beat() {
	w := d.h.w
	interval := d.judge.Interval()
	if d.nextBeat != 0 {
		d.judge.RecordDelay(d.h.now()-d.nextBeat, d.h.now())
	}
	d.scheduleBeat(interval)
	d.check()
	w.checkFailureDetector(d)
	w.checkLeases(d)
	for _, p := range d.peers {
		if p != nil && d.h.d == d {
			d.sendHeartbeat(p)
			d.maintainStream(p)
		}
	}
}

// scheduleBeat replaces the timer for the next heartbeats.
func (d *daemon) scheduleBeat(delay time.Duration) {
	d.nextBeat = d.h.now() + delay
	d.beatAlarm.set(&d.process, d.h.wall().Add(delay), d.beating)
}

// check runs the failure detector, and sends the additional heartbeats to overdue peers.
func (d *daemon) check() {
	now := d.h.now()
	events := d.judge.Check(now)
	if expiry := d.judge.Lease().Expiry(); !d.h.stopped && expiry != d.h.leaseExpiry {
		d.h.leaseExpiry = expiry
		d.h.detailf("lease expires in %v", expiry-now)
	}
	for id := range d.judge.Overdue(now) {
		d.sendHeartbeat(d.peers[id-1])
	}
	if interval := d.judge.Interval(); d.nextBeat > now+interval {
		d.scheduleBeat(0)
	}
	if at := d.judge.Next(now); at < d.nextBeat {
		d.checkAlarm.set(&d.process, d.h.wall().Add(at-now), d.checking)
	}
	d.handleLinkEvents(events)
	d.followTolerance()
}

func (d *daemon) sendHeartbeat(p *peer) {
	if !d.judge.Responsive(d.h.now()) {
		return
	}
	d.sendSeq[p.host.index]++
	d.h.w.sendDatagram(d.h, p.host, packet{from: d.self, beat: d.judge.NextHeartbeat(p.host.id, d.h.now()), seq: d.sendSeq[p.host.index]})
}

// handlePacket handles a datagram unless it is a duplicate.
func (d *daemon) handlePacket(p packet) {
	w := d.windows[p.from]
	if w == nil {
		w = &link.ReplayWindow{}
		d.windows[p.from] = w
	}
	switch {
	case w.Accept(p.seq):
		d.handleHeartbeat(p.from, p.beat)
	case d.h.w.opt.Mutant == noReplayWindow:
		p.beat.Sent, p.beat.Acked = d.h.now(), d.h.now() // otherwise the replayed heartbeat could not keep the peer up
		d.handleHeartbeat(p.from, p.beat)
	}
}

func (d *daemon) handleHeartbeat(from membership.Peer, b link.Heartbeat) {
	events, answer := d.judge.ReceiveHeartbeat(from, b, d.h.now())
	if v := d.core.View(); v != nil && v.Quorum.Quorate && !d.judge.Lease().Held() {
		d.after(d.h.w.between(0, beat/10), timer, d.checking) // the heartbeat thread polls more often after a new view
	}
	p := d.peers[from.ID-1]
	if p == nil {
		return
	}
	if answer {
		d.sendHeartbeat(p)
	}
	if p.conn == nil || p.identity != from {
		d.maintainStream(p)
	}
	d.handleLinkEvents(events)
}

func (d *daemon) handleLinkEvents(list []link.Event) {
	for _, e := range list {
		switch e := e.(type) {
		case link.Stalled:
			d.h.w.logf("%s: detected its own stall", d.h.name)
			d.stepView(membership.Stalled{})
		case link.Lease:
			d.leaseChanged(e)
		case link.Up:
			d.h.w.logf("%s: %s is up", d.h.name, e.Peer)
			d.stepView(membership.Reach{Peer: e.Peer, Up: true})
		case link.Down:
			d.down(e.Peer)
		}
	}
}

func (d *daemon) down(p membership.Peer) {
	d.h.w.logf("%s: %s is lost", d.h.name, p)
	q := d.peers[p.ID-1]
	if q.conn != nil {
		q.conn.close(d)
		q.conn = nil
	}
	d.stepView(membership.Reach{Peer: p})
}

// connected notifies the core of a new stream to p.
func (d *daemon) connected(p membership.Peer) {
	if inc, up := d.judge.IsUp(p.ID); up && inc == p.Incarnation {
		d.stepView(membership.Reach{Peer: p, Up: true})
	}
}

func (d *daemon) receive(from membership.Peer, f frame) {
	d.handlingResult = f.message.Replica != nil && f.message.Replica.Kind == replica.Result
	d.resultQuorate = f.quorate
	d.noteExchange(f.message)
	d.applyEffects(d.core.Receive(from, f.message, d.h.wall()))
	d.handlingResult = false
}

// applyEffects performs the effects that the cluster core has returned.
func (d *daemon) applyEffects(effects []node.Effect) {
	w := d.h.w
	for _, e := range effects {
		switch e := e.(type) {
		case node.Send:
			d.sendMessage(e)
		case node.Remember:
			d.remember(e)
		case membership.Entered:
			if len(e.View.Members) > 1 {
				d.h.hasLoneEdit, d.h.editedAlone = false, false
				w.period.rejoins.joined(d.h)
			}
			w.logf("%s: entered %s with CIB version %s", d.h.name, e.View, d.core.Document().Version())
			d.entered(e.View)
		case membership.Opened:
			w.logf("%s: opened view %s", d.h.name, e.View.Ballot)
			w.checkViewOpened(e.View, d.conf.votes)
			w.checkStoredLeases(d)
			d.engine.stateChanged()
		case membership.Closed:
			d.engine.stateChanged()
		case membership.Isolated:
			w.logf("%s: isolated %v", d.h.name, e.Now)
			d.engine.stateChanged()
		case membership.ConfigMismatch:
			d.after(w.between(0, time.Millisecond), timer, d.reload)
		case replica.Changed:
			d.engine.documentChanged()
		case replica.Store:
			w.checkStoredCIB(d, e)
			d.saves = append(d.saves, e)
			d.save()
		case replica.Lost:
			w.recordDiscarded(d.h, e)
		case replica.Reply:
			d.reply(e)
		}
	}
	d.qdevice.syncView()
}

// isAuthoritative reports whether the responses given in view v are final. They are not final for a node that is alone
// in a two-node cluster, or for a partition that depends on the quorum device's vote, because the other partition's CIB
// may win later. Neither are they final if too few disks work.
func (w *world) isAuthoritative(v *membership.View) bool {
	if v != nil && w.lacksWorkingDisks(v) {
		return false
	}
	if w.qnetd != nil {
		return v != nil && v.Quorum.Quorate && v.Quorum.Majority
	}
	return v != nil && v.Quorum.Quorate && (len(v.Members) > 1 || !w.conf.votes.TwoNode)
}

func (d *daemon) sendMessage(e node.Send) {
	v := d.core.View()
	if m := e.Message; m.View == nil || m.View.Kind != membership.Hello {
		d.h.w.logf("%s -> %s: %s", d.h.name, e.To, m)
	}
	d.send(e.To, e.Message, d.h.w.isAuthoritative(v))
}

func (d *daemon) entered(v *membership.View) {
	d.h.w.checkViewEntered(d.h, v)
	d.checkRevoked(v)
	for _, p := range d.peers {
		if p != nil && !v.Has(p.host.id) && !v.AwaitsDevice {
			p.outbox.waiting = nil
		}
	}
	d.engine.stateChanged()
	d.h.w.trigger(onViewEntry, d.h)
}

// remember writes the membership state to /run at once, and to the disk after a delay.
func (d *daemon) remember(r node.Remember) {
	h := d.h
	if h.runBallots, h.runLongestGrant = r.Ballots, r.LongestGrant; r.Votes != nil && !h.stopped {
		h.memory = *r.Votes
	}
	d.writeMemory(r)
}

// writeMemory writes the membership state to the disk after a delay. On a full disk, it retries each second.
func (d *daemon) writeMemory(r node.Remember) {
	h, w := d.h, d.h.w
	d.after(w.between(time.Millisecond, 10*time.Millisecond+h.maxWriteTime)+h.diskDelay(), arrival, func() {
		if r.N < d.remembered {
			return
		}
		if h.diskFull {
			d.remembered = r.N
			d.inLoop(func() { d.applyEffects(d.core.Remembered(r, false, d.h.wall())) })
			d.after(time.Second, timer, func() { d.writeMemory(r) })
			return
		}
		if d.remembered, h.ballots, h.longestGrant = r.N, r.Ballots, r.LongestGrant; r.Votes != nil {
			h.savedMemory = *r.Votes
		}
		d.inLoop(func() { d.applyEffects(d.core.Remembered(r, true, d.h.wall())) })
	})
}

// diskHangTimeout is the time after which package cluster reports a hung write as failed.
const diskHangTimeout = 5 * time.Second

// save starts the next disk write of the CIB. If several versions are queued, it writes only the newest.
func (d *daemon) save() {
	if d.saving || len(d.saves) == 0 {
		return
	}
	d.saving = true
	d.noteLoneEdit()
	last := d.saves[len(d.saves)-1]
	d.saves, d.write = nil, last
	w := d.h.w
	took := w.between(500*time.Microsecond, 5*time.Millisecond)
	if d.h.maxWriteTime > took {
		took = w.between(took, d.h.maxWriteTime)
	}
	if took += d.h.diskDelay(); took > diskHangTimeout {
		d.after(diskHangTimeout, timer, func() {
			d.h.unstored = &last
			d.h.writesFailUntil = max(d.h.writesFailUntil, w.now+took-diskHangTimeout)
			d.inLoop(func() { d.applyEffects(d.core.StepReplica(replica.Stored{Err: "the disk hangs"}, d.h.wall())) })
		})
	}
	d.after(took, arrival, func() {
		d.saving = false
		stored := replica.Stored{N: last.N}
		if d.h.diskFull {
			stored.Err, d.h.unstored = "no space left on device", &last
			d.h.writesFailUntil = max(d.h.writesFailUntil, w.now)
		} else {
			d.h.persist(last)
		}
		w.logf("%s: stored #%d %s %s", d.h.name, last.N, last.Doc.Version(), stored.Err)
		d.inLoop(func() { d.applyEffects(d.core.StepReplica(stored, d.h.wall())) })
		d.save()
	})
}

func (h *host) persist(s replica.Store) {
	h.doc, h.lineage, h.recent, h.unshared = s.Doc, s.Lineage, s.Recent, s.Unshared
	h.ballotDeferred, h.fallback, h.unstored = s.BallotDeferred, s.Fallback, nil
}

func (d *daemon) reply(r replica.Reply) {
	quorate := d.resultQuorate
	if v := d.core.View(); !d.handlingResult {
		quorate = d.h.w.isAuthoritative(v)
	}
	if c := d.calls[r.ID]; c != nil {
		delete(d.calls, r.ID)
		c.handleReply(r, quorate)
	}
}

// leave announces the node's departure and then terminates the daemon.
func (d *daemon) leave() {
	d.h.w.logf("%s leaves", d.h.name)
	d.h.leaseExpiry = min(d.h.leaseExpiry, d.h.now())
	d.applyEffects(d.core.StepView(membership.Leave{}, d.h.wall()))
	d.qdevice.leave()
	d.selfFence.stop()
	d.h.memory, d.h.stopped, d.h.seenAll = d.h.memory.AfterBoot(), true, false
	d.after(50*time.Millisecond, timer, func() { d.exitWhenDeparted(d.h.w.now + 2*d.judge.Tolerance()) })
}

// exitWhenDeparted terminates the daemon when the other members have noticed its departure, or at the deadline.
func (d *daemon) exitWhenDeparted(deadline time.Duration) {
	h, w := d.h, d.h.w
	if !d.core.Departed() && w.now < deadline {
		d.after(beat, timer, func() { d.exitWhenDeparted(deadline) })
		return
	}
	h.kill()
	// Nothing else would start a node that has left after healAll, or after the time at which it was to return.
	w.after(token, func() {
		if (w.faultsEnded || h.startPending) && h.stopped {
			h.boot()
		}
	})
}
