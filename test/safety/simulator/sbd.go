package simulator

import (
	"fmt"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
	"gpcs/test/safety/oracle"
)

// Mutants that disable SBD rules.
const (
	// ignoreSBDMessages ignores fatal messages on the SBD disks.
	ignoreSBDMessages Mutant = "ignore messages on SBD disks"
	// slowWatchdog uses a watchdog timeout that is longer than msgwait.
	slowWatchdog Mutant = "use a watchdog timeout longer than msgwait"
	// feedAlways feeds the watchdog even without disks and peers.
	feedAlways Mutant = "feed the watchdog without disks or peers"
	// skipMsgWait reports success without waiting for msgwait.
	skipMsgWait Mutant = "do not wait for msgwait"
	// ignoreWriteErrors treats a failed disk write as successful.
	ignoreWriteErrors Mutant = "ignore SBD write errors"
	// oneDiskSuffices treats a message on one of several disks as delivered.
	oneDiskSuffices Mutant = "treat a message on one of several disks as delivered"
)

// sbdLayout is the layout of clusters that are fenced only by SBD.
const sbdLayout layout = -1

// sbdSetup is the SBD configuration of a cluster, with its shared disks if it has any.
type sbdSetup struct {
	w     *world
	disks []*sharedDisk
	sbd.Timeouts
	inFlightUntil time.Duration // until this time, a message may still reach a slow disk
	delayed       bool          // SBD_DELAY_START: a booting node waits for as long as its fencing would take
}

// sharedDisk is an SBD disk with one mailbox per node.
type sharedDisk struct {
	s    *sbdSetup
	id   int
	mail map[*host]sbd.Message
	lost map[*host]bool // nodes that cannot access the disk
	slow time.Duration  // maximum additional duration of a request
}

func newSBD(w *world) *sbdSetup {
	s := &sbdSetup{w: w, Timeouts: sbd.Timeouts{Watchdog: 2 * token, Allocate: token, Loop: token, MsgWait: 4 * token}, delayed: w.settings.flag("delay-start", w.chance(2))}
	if w.opt.Harmless { // the defaults of sbd
		s.Watchdog, s.MsgWait = 5*time.Second, 10*time.Second
	}
	if w.opt.Watchdogs {
		s.Watchdog = max(w.settings.duration("watchdog", s.Watchdog, s.Watchdog), token)
		return s
	}
	for i := range w.settings.number("disks", []int{1, 2, 2, 3}[w.rnd.IntN(4)], 1, 1, 3) {
		s.disks = append(s.disks, &sharedDisk{s: s, id: i + 1, mail: map[*host]sbd.Message{}, lost: map[*host]bool{}})
	}
	if err := s.Validate(); err != nil {
		panic(err)
	}
	return s
}

// longestPause returns the longest stall of a machine that certainly does not trigger its watchdog.
func (s *sbdSetup) longestPause() time.Duration { return s.Watchdog*4/5 - 400*time.Millisecond }

// diskTimeout is how long a disk request may take before it fails. It models the timeout in package fence/sbd/volume.
const diskTimeout = 3 * token

// request simulates a read or write by h. The callback do performs the I/O. The callback then is called once, with true
// after the I/O or with false after diskTimeout. A request cannot be canceled, so the I/O may still happen after the
// timeout. done is called last, when the I/O has finished.
func (d *sharedDisk) request(h *host, do func(), then func(ok bool), done func()) {
	w, boots, reported := h.w, h.boots, false
	report := func(ok bool) {
		if !reported && h.boots == boots {
			reported = true
			then(ok)
		}
	}
	var try func()
	try = func() {
		switch {
		case h.boots != boots:
		case h.stalled:
			h.paused = append(h.paused, try)
		case d.lost[h]:
			w.after(100*time.Millisecond, try)
		default:
			do()
			report(true)
			done()
		}
	}
	w.after(w.between(time.Millisecond, 10*time.Millisecond)+w.between(0, d.slow), try)
	w.after(diskTimeout, func() { report(false) })
}

// watchdog is a machine's hardware watchdog. It keeps running even if the machine stalls, unless its clock stops.
type watchdog struct {
	armed   bool
	fed     time.Duration // when it was last fed
	process *selfFencer   // nil while the watchdog is disarmed
}

func (h *host) feedWatchdog() {
	w := h.w
	timeout := w.fences.sbd.Watchdog
	if w.opt.Mutant == slowWatchdog {
		timeout = 6 * w.fences.sbd.MsgWait
	}
	h.watchdog.armed, h.watchdog.fed = true, w.now
	fed, boots := w.now, h.boots
	h.afterOnClock(timeout, func() {
		if h.boots == boots && h.watchdog.armed && h.watchdog.fed == fed {
			w.logf("%s is reset by its watchdog", h.name)
			h.reset()
		}
	})
}

// reset reboots a machine that has fenced itself.
func (h *host) reset() {
	w := h.w
	h.reportFencing(oracle.Reset)
	h.powerOff()
	w.after(w.between(token/2, 3*token), h.applyPower)
}

// selfFencer models the watchdog process of package fence/selffence. It outlives the daemon.
type selfFencer struct {
	h        *host
	core     fence.SelfFence
	config   fence.SelfFenceConfig
	evidence fence.Evidence
	last     fence.SelfFenceAction
	release  fence.ReleaseCheck
	// hasPromised is true once a daemon has promised to release the resources with the lease; see release.go.
	hasPromised bool
}

// arm starts the watchdog process of a machine.
func (s *sbdSetup) arm(h *host) {
	p := &selfFencer{h: h, core: fence.SelfFence{LastFeed: h.now()},
		config:   fence.SelfFenceConfig{Timeouts: s.Timeouts, Disks: len(s.disks)},
		evidence: fence.Evidence{PriorExpiry: max(h.leaseExpiry, h.now())}}
	h.watchdog.process = p
	h.feedWatchdog()
	p.step()
}

// disarm ends the self-fencing processes of a machine, unless it has been told to reset itself.
func (h *host) disarm() {
	if p := h.watchdog.process; p == nil || !p.evidence.Ordered {
		h.watchdog, h.watcher = watchdog{}, nil
	}
}

func (p *selfFencer) step() {
	h, w := p.h, p.h.w
	if h.watchdog.process != p {
		return
	}
	isReleaseOverdue := !h.stalled && p.isReleaseOverdue()
	w.after(p.release.Sleep(), p.step)
	if h.stalled {
		return
	}
	if isReleaseOverdue {
		w.logf("%s resets itself, because it has not released its resources", h.name)
		h.reset()
		return
	}
	p.evidence.LeaseExpiry = h.leaseExpiry
	if h.watcher != nil {
		copy(p.evidence.DiskRead[:], h.watcher.read)
	}
	if w.opt.Mutant == feedAlways {
		p.evidence.Idle = h.now()
	}
	action := p.core.Step(h.now(), &p.config, &p.evidence)
	switch {
	case action == fence.Feed:
		h.feedWatchdog()
	case action == fence.Starve && p.last != action:
		w.logf("%s stops feeding its watchdog: %+v", h.name, p.evidence)
	case action == fence.ResetNow && w.opt.Mutant != slowWatchdog:
		w.logf("%s resets itself", h.name)
		h.reset()
	}
	p.last = action
}

// selfFenceClient is the daemon's side of self-fencing.
type selfFenceClient struct {
	d       *daemon
	s       *sbdSetup
	process *selfFencer
	fenced  bool
	// announcing is true while the request that advertises this node's watchdog to the cluster is in flight.
	announcing bool
	// releasable is the result of stateless.Releasable for configuration.
	configuration *cib.Element
	releasable    []string
}

func newSelfFenceClient(d *daemon) *selfFenceClient {
	w := d.h.w
	if w.fences == nil || w.fences.sbd == nil {
		return nil
	}
	f := &selfFenceClient{d: d, s: w.fences.sbd, process: d.h.watchdog.process}
	d.after(0, timer, f.publish)
	return f
}

// publish reports the daemon's observations to the watchdog process.
func (f *selfFenceClient) publish() {
	d, e := f.d, &f.process.evidence
	d.after(2*fence.SelfFenceTick, timer, f.publish)
	e.Tolerance, e.TwoNode = d.judge.Tolerance(), d.conf.votes.TwoNode
	if v := d.core.View(); v != nil && v.Quorum.Quorate && !d.core.Isolated() && len(v.Members) > 1 {
		e.PeerSeen = d.judge.Lease().LastGranted()
	}
	if e.Ordered && !f.fenced {
		f.fenced = true
		d.engine.executor.withdraw()
	}
	if len(f.s.disks) == 0 && !f.announcing && d.core.Open() {
		f.announce()
		f.announceRelease()
	}
}

// announce tells the cluster that it may rely on this node's watchdog.
func (f *selfFenceClient) announce() {
	d, e := f.d, f.d.engine
	if ops := fence.AnnounceWatchdog(d.core.Document(), d.h.idText(), d.h.name, f.s.Watchdog); ops != nil {
		f.announcing = true
		e.requestSeq++
		e.submit(txn.Request{ID: fmt.Sprintf("%s-watchdog-%d", e.uuid, e.requestSeq), Ops: ops}, func(error) { f.announcing = false })
	}
}

// partitionWithCrashLoop partitions a node from all others and restarts its daemon faster than its watchdog fires.
func (w *world) partitionWithCrashLoop(s *step) {
	h, d := s.h, s.between("for", token, 14*token)
	w.logf("FAULT %s is partitioned for %v, and its daemon keeps crashing", h.name, d)
	w.silence(d, w.silenceOf(h))
	for _, other := range w.hosts {
		if other != h {
			w.block(h, other, d)
			w.block(other, h, d)
		}
	}
	for at := w.between(0, token); at < d; at += w.between(token/2, 3*token/2) {
		w.unlessHealed(at, func() {
			if h.d != nil && !h.stalled {
				w.restart(h, 100*time.Millisecond)
			}
		})
	}
}

// obey powers the machine off or resets it, as the message requests. A short delay simulates syncing the disks.
func (h *host) obey(m sbd.Message) {
	w, boots := h.w, h.boots
	w.logf("%s reads an SBD message: %s", h.name, m)
	w.after(w.between(time.Millisecond, time.Second), func() {
		if h.boots != boots {
			return
		}
		dev := w.fences.devices[0]
		w.fences.setPower(dev, h, false)
		if m == sbd.Reset {
			w.after(w.between(token/2, 3*token), func() { w.fences.setPower(dev, h, true) })
		}
	})
}

func (f *selfFenceClient) unsettled() string {
	if f == nil {
		return ""
	}
	if f.process.evidence.Ordered || f.process.last == fence.Starve {
		return "is about to reset itself"
	}
	if f.s.w.now < f.s.inFlightUntil {
		return "may still receive an SBD message that is in flight"
	}
	for _, d := range f.s.disks {
		if d.mail[f.d.h].Fatal() {
			return fmt.Sprintf("has an unread message on disk %d", d.id)
		}
	}
	return ""
}

// requestReset makes the node reset itself at the request of a member that is fencing it.
func (f *selfFenceClient) requestReset() {
	if f != nil {
		f.process.evidence.Ordered = true
	}
}

// stop disarms the watchdog. It is called when the node leaves, after its resources have stopped.
func (f *selfFenceClient) stop() {
	if f != nil {
		f.d.h.disarm()
	}
}

// sbdDelivery is a fence agent's attempt to write a message to a node's mailbox on all disks.
type sbdDelivery struct {
	s          *sbdSetup
	by         *daemon
	to         *host
	message    sbd.Message
	done       func(fence.Reply)
	job        fence.Job
	stillValid func() bool
	tries      int
	deadline   time.Duration
	replied    bool
	isWritten  bool // the message has reached a disk
}

func (s *sbdSetup) deliver(by *daemon, r fence.Job, stillValid func() bool, done func(fence.Reply)) {
	l := &sbdDelivery{s: s, by: by, to: s.w.hostNamed(r.Target), job: r, stillValid: stillValid, done: done,
		deadline: s.w.now + time.Duration(r.TimeoutMS)*time.Millisecond}
	l.message = map[string]sbd.Message{fence.Reboot: sbd.Reset, fence.Off: sbd.Off, fence.On: sbd.Clear}[r.Action]
	by.after(l.deadline-s.w.now, timer, func() { l.reply(fence.Reply{Reason: "agent fence_sbd timed out"}) })
	l.try()
}

func (l *sbdDelivery) reply(r fence.Reply) {
	if !l.replied {
		l.replied = true
		l.done(r)
	}
}

func (l *sbdDelivery) try() {
	f, w := l.s.w.fences, l.s.w
	if !l.stillValid() {
		l.reply(fence.Reply{Stale: true, Reason: fence.OutdatedReason})
		return
	}
	l.tries++
	delivered, failed, all := 0, 0, len(l.s.disks)
	fail := func() {
		if failed++; sbd.HasWriteQuorum(all-failed, all) || !sbd.HasWriteQuorum(all-failed+1, all) {
			return // the remaining disks may suffice, or the failure has already been handled
		}
		l.by.runOrDefer(timer, func() {
			if l.tries < l.job.Retries && w.now+retryPause < l.deadline {
				l.by.after(retryPause, timer, l.try)
				return
			}
			l.reply(fence.Reply{Reason: fmt.Sprintf("failed to write the message to %d of %d disks", failed, all)})
		})
	}
	written := func() {
		wait := l.s.MsgWait
		if w.opt.Mutant == skipMsgWait {
			wait = 0
		}
		f.runAgent(l.by.h, wait, func() {
			if delivered++; sbd.HasWriteQuorum(delivered, all) || w.opt.Mutant == oneDiskSuffices {
				l.by.runOrDefer(timer, l.delivered)
			}
		})
	}
	f.runAgent(l.by.h, w.between(20*time.Millisecond, 300*time.Millisecond), func() {
		for _, d := range l.s.disks {
			l.s.inFlightUntil = max(l.s.inFlightUntil, w.now+d.slow+20*time.Millisecond)
			d.request(l.by.h, func() {
				w.logf("disk %d: %s for %s", d.id, l.message, l.to.name)
				if d.mail[l.to] = l.message; takesDown(l.job) && !l.isWritten {
					l.isWritten = true
					l.to.reportFencing(l.job.Action)
				}
			}, func(ok bool) {
				if ok || w.opt.Mutant == ignoreWriteErrors {
					written()
				} else {
					fail()
				}
			}, func() {})
		}
	})
}

// delivered reports success after msgwait has passed. For the action "off", it first verifies that the message is still
// on the disks, because a node clears its mailbox when it starts again.
func (l *sbdDelivery) delivered() {
	switch {
	case l.job.Action != fence.Off:
		l.reply(fence.Reply{OK: true})
	case l.s.reportsOff(l.by.h, l.to):
		l.reply(fence.Reply{OK: true, Verified: true})
	case !l.replied:
		l.by.after(retryPause, timer, l.delivered)
	}
}

// reportsOff reports whether enough disks hold a fencing message for target. It considers only the disks that the
// observing host (by) can read.
func (s *sbdSetup) reportsOff(by, target *host) bool {
	count := 0
	for _, d := range s.disks {
		if !d.lost[by] && d.mail[target].Fatal() {
			count++
		}
	}
	return sbd.HasWriteQuorum(count, len(s.disks))
}

// readable reports whether h can access enough disks to fence another node.
func (s *sbdSetup) readable(h *host) bool {
	n := 0
	for _, d := range s.disks {
		if !d.lost[h] {
			n++
		}
	}
	return sbd.HasWriteQuorum(n, len(s.disks))
}

// diskFails injects a fault into an SBD disk, or into a node's access to one or all disks. Some variants also partition the node.
func (w *world) diskFails(st *step) {
	s, h := w.fences.sbd, st.h
	fault := st.oneOf("fault", "lost", "unreachable", "all-unreachable", "isolated", "isolated", "split", "split", "slow")
	least, most := token, 14*token
	if fault == "split" {
		least, most = 16*token, 20*token // long enough for a buggy fencer to treat an undelivered message as proof
	}
	d, at := st.between("for", least, most), st.number("disk", 1+w.choices.IntN(len(s.disks)), 1, 1, len(s.disks))-1
	w.logf("FAULT disk %d and %s for %v: %s", at+1, h.name, d, fault)
	w.impairDevices(d)
	one := s.disks[at : at+1]
	switch fault {
	case "lost":
		s.lose(one, w.hosts, d)
	case "unreachable":
		s.lose(one, []*host{h}, d)
	case "all-unreachable", "isolated":
		s.lose(s.disks, []*host{h}, d)
	case "split": // no disk is accessible from both partitions
		for n := range s.disks {
			s.lose(s.disks[n:n+1], [][]*host{w.membersExcept(h), {h}}[(at+n)%2], d)
		}
	default:
		one[0].slow = w.between(100*time.Millisecond, 5*token)
		w.unlessHealed(d, func() { one[0].slow = 0 })
	}
	if fault == "isolated" || fault == "split" {
		w.blockPartitions(w.groupsOf([]*host{h}), d)
	}
}

// lose makes some disks inaccessible to some nodes for the duration d.
func (s *sbdSetup) lose(disks []*sharedDisk, nodes []*host, d time.Duration) {
	for _, disk := range disks {
		for _, h := range nodes {
			disk.lost[h] = true
			s.w.unlessHealed(d, func() { delete(disk.lost, h) })
		}
	}
}

func (s *sbdSetup) heal() {
	if s == nil {
		return
	}
	for _, d := range s.disks {
		d.slow = 0
		clear(d.lost)
	}
}

// resetTime returns the longest time from the end of a node's lease to its reset, or 0 without SBD.
func (w *world) resetTime() time.Duration {
	if w.fences == nil || w.fences.sbd == nil {
		return 0
	}
	return w.fences.sbd.Watchdog
}
