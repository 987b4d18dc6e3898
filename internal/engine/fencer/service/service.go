// Package service runs fencing on one node, as pacemaker-fenced does.
//
// It feeds events to the fencer (package engine/fencer) and performs the fencer's effects with
// the node's fence devices. It also keeps the fencing state that outlives the daemon: the ledger,
// the nodes that have departed, and the watchdog timeouts of the other nodes.
// After New, only a background goroutine writes to the disk, so a hung disk cannot stall fencing.
package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/fence"
	"gpcs/internal/fence/device"
	"gpcs/internal/fence/ledger"
)

// Node gives the Service access to the other cluster services on this node.
// The Service calls Cluster, Send, Reset and Expel with its lock held. They must not block or call the Service.
type Node interface {
	// Cluster returns the current membership and CIB.
	Cluster() fencer.Cluster
	// Send queues a message for the Service of another node.
	Send(ctx context.Context, m fencer.Send) error
	// Reset makes this node reset itself at the request of another node.
	Reset(from uint32)
	// Expel declares a member lost.
	Expel(fencer.Expel)
	// Report passes a result to the controller.
	Report(ctx context.Context, r fencer.Report)
	// Submit changes the CIB, and waits for the result.
	Submit(context.Context, txn.Request) error
}

// Options configures a Service.
type Options struct {
	Root    paths.Root
	Log     *slog.Logger
	Fencer  fencer.Config
	Node    Node
	Machine machine.Machine
}

// ErrStopped is returned if the Service stops before a request is answered.
var ErrStopped = errors.New("fencing service stopped")

// Service is the fencing service of one node. Its methods are safe for concurrent use.
type Service struct {
	// Devices runs the fence agents.
	Devices *device.Runner

	opt       Options
	ledger    *ledger.Ledger
	watchdogs *watchdogFile
	guids     []string // of this node's machine
	reports   *queue.Queue[fencer.Report]
	timer     *time.Timer
	unsaved   chan struct{} // signals that the ledger or the watchdog file may need a write

	ctx     context.Context // canceled, with mu held, when Run stops
	cancel  context.CancelFunc
	workers sync.WaitGroup // goroutines that run a fence device; hold mu to add one

	// mu guards the following fields. It is held while the fencer's effects are started, which keeps them in order.
	mu       sync.Mutex
	core     *fencer.Core
	departed departedFile
	waiters  map[string]chan fencer.Answer // callers that wait in Request, by request ID
	aborts   map[string]context.CancelFunc // kills the agent of each running job, by job ID
	// isAnnouncing is true while a request to record guids is in flight.
	isAnnouncing bool
}

// New kills the fence agents that an earlier daemon left behind and loads the saved state.
// It does not call opt.Node.
func New(opt Options) *Service {
	opt.Machine = machine.Or(opt.Machine)
	s := &Service{
		Devices:  device.New(opt.Root, opt.Log),
		opt:      opt,
		guids:    device.MachineIDs(opt.Root),
		reports:  queue.New[fencer.Report](),
		timer:    time.NewTimer(time.Hour),
		unsaved:  make(chan struct{}, 1),
		core:     fencer.New(opt.Fencer),
		departed: departedFile{root: opt.Root, log: opt.Log},
		waiters:  map[string]chan fencer.Answer{},
		aborts:   map[string]context.CancelFunc{},
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.Devices.Node = opt.Fencer.Name
	s.Devices.Machine = opt.Machine
	s.Devices.Identities = identities{s}
	s.core.InheritAgents(s.Devices.KillOrphans())
	s.Devices.Tested = func(d fence.Device, err error) {
		s.step(func(now time.Time) []fencer.Effect { return s.core.Tested(now, d, err) })
	}
	s.Devices.Monitored = func(id string, run fence.MonitorRun) {
		s.step(func(now time.Time) []fencer.Effect { return s.core.Monitored(now, id, run) })
	}
	var err error
	s.ledger, err = ledger.Open(opt.Root)
	if err != nil {
		opt.Log.Error("cannot read the fencing ledger; continuing with the records of the other nodes", "err", err)
	}
	s.watchdogs, err = loadWatchdogs(opt.Root)
	if err != nil {
		opt.Log.Warn("cannot read the saved watchdog timeouts of the other nodes", "err", err)
	}
	return s
}

// Run processes timer events and forwards reports to the controller until ctx is done. It then stops all fence agents
// and waits for them.
func (s *Service) Run(ctx context.Context) error {
	saved := make(chan struct{})
	go func() {
		defer close(saved)
		s.save(ctx)
	}()
	var reporter sync.WaitGroup
	reporter.Go(func() {
		for list := s.reports.Wait(ctx); list != nil; list = s.reports.Wait(ctx) {
			for _, r := range list {
				s.opt.Node.Report(ctx, r)
			}
		}
	})
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-s.timer.C:
			s.Update()
		}
	}
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.workers.Wait()
	reporter.Wait()
	select {
	case <-saved:
	case <-time.After(finalSaveTimeout):
		s.opt.Log.Error("disk write timed out; the fencing ledger may be incomplete")
	}
	return nil
}

// Update passes the current membership and CIB to the fencer. Call it after either has changed.
func (s *Service) Update() { s.step(s.core.Tick) }

// step passes the current cluster state and one event to the fencer, and starts the resulting effects.
// It does nothing after Run has stopped.
func (s *Service) step(event func(now time.Time) []fencer.Effect) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return
	}
	cluster, now := s.opt.Node.Cluster(), time.Now()
	s.departed.update(cluster)
	effects := s.core.Cluster(now, cluster)
	effects = append(effects, event(now)...)
	for len(effects) > 0 {
		effects = append(effects[1:], s.startLocked(now, effects[0])...)
	}
}

// withCore calls use with the lock held, after the fencer has seen the current cluster state. It does nothing after
// Run has stopped.
func (s *Service) withCore(use func(now time.Time)) {
	s.step(func(now time.Time) []fencer.Effect {
		use(now)
		return nil
	})
}

// startLocked starts an effect without waiting for it, and returns the effects that follow from its immediate failure.
func (s *Service) startLocked(now time.Time, effect fencer.Effect) []fencer.Effect {
	switch e := effect.(type) {
	case fencer.Send:
		if err := s.opt.Node.Send(s.ctx, e); err != nil {
			return s.core.SendFailed(now, e, err)
		}
	case fencer.RunDevice:
		ctx, abort := context.WithCancel(s.ctx)
		s.aborts[e.ID] = abort
		s.workers.Go(func() {
			defer abort()
			s.useDevice(ctx, e)
		})
	case fencer.AbortDevice:
		if abort := s.aborts[e.ID]; abort != nil {
			abort()
		}
	case fencer.ReadMetadata:
		s.workers.Go(func() {
			automatic := s.Devices.AutomaticAgents(s.ctx, e.Agents)
			s.step(func(now time.Time) []fencer.Effect { return s.core.MetadataRead(now, e.Seq, automatic) })
		})
	case fencer.Test:
		s.workers.Go(func() { s.Devices.Test(s.ctx, e.Device, e.Request) })
	case fencer.Reset:
		s.opt.Node.Reset(e.From)
	case fencer.Expel:
		s.opt.Node.Expel(e)
	case fencer.Report:
		s.reports.Put(e)
	case fencer.Answer:
		if answered := s.waiters[e.ID]; answered != nil {
			answered <- e // does not block, because the channel is buffered
		}
	case fencer.Wake:
		s.timer.Reset(time.Until(e.At))
	case fencer.Note:
		s.opt.Log.Warn(e.Text)
	}
	return nil
}

// useDevice runs a job's fence agent, and passes the reply to the fencer.
func (s *Service) useDevice(ctx context.Context, e fencer.RunDevice) {
	// The runner checks this before each attempt, because the target may have rejoined while the job was waiting.
	isInForce := func() (inForce bool) {
		s.withCore(func(time.Time) { inForce = s.core.BeginAttempt(e.ID) })
		return inForce
	}
	reply := s.Devices.Fence(ctx, device.Job{Job: e.Job, Reboot: e.Reboot, IsValid: isInForce})
	s.step(func(now time.Time) []fencer.Effect {
		delete(s.aborts, e.ID)
		return s.core.DeviceFinished(now, e.ID, reply)
	})
}

// Document records the new fencing records and watchdog timeouts of a CIB, and calls Update. It also adds the
// identity of this node's machine to the CIB.
func (s *Service) Document(doc *cib.Document) {
	hasNewRecords := s.ledger.Add(doc)
	hasNewTimeouts := s.watchdogs.update(doc, time.Now())
	if hasNewRecords || hasNewTimeouts {
		select {
		case s.unsaved <- struct{}{}:
		default:
		}
	}
	s.Update()
	s.announceMachine(doc)
}

// Control executes a fencing-related controller effect.
func (s *Service) Control(e controller.Effect) {
	if plan, ok := e.(controller.Fence); ok {
		plan.Request.Random = rand.Float64()
		e = plan
	}
	s.step(func(now time.Time) []fencer.Effect { return s.core.Controller(now, e) })
}

// Receive handles a message from another node. It ignores kinds that are not about fencing.
func (s *Service) Receive(from uint32, kind string, payload []byte) {
	s.step(func(now time.Time) []fencer.Effect { return s.core.Receive(now, from, kind, payload) })
}

// Tests returns the latest results of the members' device tests.
func (s *Service) Tests() (tests []fence.Test) {
	s.withCore(func(now time.Time) { tests = s.core.Tests(now) })
	return tests
}

// Retest tests a device on this node, and returns an error unless it works. Like a periodic test, it yields to a
// fencing, and is skipped after repeated failures. It does not end with its caller, because an agent that is killed may
// leave a session open.
func (s *Service) Retest(id string) error {
	const timeoutMS = 20_000 // unless the device has pcmk_monitor_timeout
	var d fence.Device
	var isTestable bool
	s.withCore(func(time.Time) { d, isTestable = s.core.TestableDevice(id) })
	if !isTestable {
		return fmt.Errorf("fence device %q cannot be tested on this node now", id)
	}
	request := fence.TestRequest{Device: id, TimeoutMS: timeoutMS, WindowMS: 2 * d.TimeoutMS(timeoutMS, "monitor")}
	s.Devices.Test(s.ctx, d, request)
	hasPassedHere := func(t fence.Test) bool { return t.Device == id && t.Node == s.opt.Fencer.Name && t.Error == "" }
	if slices.ContainsFunc(s.Tests(), hasPassedHere) {
		return nil
	}
	return fmt.Errorf("fence device %q has not passed a test on this node", id)
}

// Records returns this node's fencing ledger, oldest record first.
func (s *Service) Records() []fence.Record { return s.ledger.Records() }

// Watchdogs returns the watchdog timeouts that nodes last announced, including in earlier runs of the cluster.
func (s *Service) Watchdogs() fence.Watchdogs { return s.watchdogs.get() }

// Request sends an administrator's request to the DC and waits for the response.
func (s *Service) Request(ctx context.Context, req controller.FenceRequest) (fencer.Answer, error) {
	answered := make(chan fencer.Answer, 1)
	var id string
	s.step(func(now time.Time) (effects []fencer.Effect) {
		id, effects = s.core.Request(now, req)
		s.waiters[id] = answered
		return effects
	})
	defer s.withCore(func(time.Time) {
		s.core.Withdraw(id)
		delete(s.waiters, id)
	})
	select {
	case a := <-answered:
		return a, a.Lost
	case <-s.ctx.Done():
		return fencer.Answer{}, ErrStopped
	case <-ctx.Done():
		return fencer.Answer{}, ctx.Err()
	}
}
