// Package runner runs alert agents on this node. An agent runs as the user hacluster, with the environment that package
// alert builds, and is killed when its timeout expires. Each recipient receives its alerts in event order, except that
// a slow agent delays the next one only briefly. Recipients do not wait for each other.
//
// The output and exit status of an agent have no effect on the cluster. The package replaces the alert code of
// pacemaker-execd.
package runner

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/shebang"
	"gpcs/internal/engine/alert"
)

const (
	// defaultSlowAfter is the default of Options.SlowAfter.
	defaultSlowAfter = time.Second
	// maxQueued is the maximum number of alerts that may be queued for one recipient.
	maxQueued = 1000
	// shutdownGrace is how long alerts are still sent after cluster services stop.
	shutdownGrace = 2 * time.Second
)

// Options configures a Runner.
type Options struct {
	Log     *slog.Logger
	Machine machine.Machine
	// Account returns the user and group that agents run as. If ok is false, the account does not exist and no agent
	// runs. If Account is nil, agents run as the daemon's user.
	Account func() (uid, gid int, ok bool)
	// Now returns the current time. The default is time.Now.
	Now func() time.Time
	// SlowAfter is how long a running agent may delay the next alert for the same recipient. The default is 1 s.
	SlowAfter time.Duration
	// FailuresChanged, if not nil, is called when the result of Failure has changed for a target. It must not block.
	FailuresChanged func()
}

// Runner runs alert agents.
type Runner struct {
	opts Options
	ctx  context.Context // canceled by kill to terminate the running agents
	kill context.CancelFunc
	wg   sync.WaitGroup
	// unfinished counts the alerts that are queued or running. It is not maintained after kill.
	unfinished atomic.Int64
	// mu guards the following fields.
	mu    sync.Mutex
	ended bool // set by Run on shutdown; later alerts are dropped
	count int  // number of alerts sent, for CRM_alert_node_sequence
	// queues holds the alerts that wait for each recipient. A key is present exactly as long as a goroutine is running
	// drainQueue for it.
	queues map[queueKey][]call
	// failures holds the error of each recipient whose last agent failed.
	failures map[failureKey]string
}

// queueKey identifies one recipient of one alert. Alerts with the same key are started in order.
type queueKey struct{ alert, recipient string }

type call struct {
	target alert.Target
	kind   alert.Kind
	env    []string
	cause  func() string // see alert.Event.Cause
}

// New returns a runner. The caller must call Run, which shuts the runner down.
func New(opts Options) *Runner {
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.SlowAfter == 0 {
		opts.SlowAfter = defaultSlowAfter
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	r := &Runner{opts: opts, queues: map[queueKey][]call{}, failures: map[failureKey]string{}}
	r.ctx, r.kill = context.WithCancel(context.Background())
	return r
}

// Run blocks until ctx ends. It then accepts no more alerts, and waits for those that it has. After shutdownGrace, it
// kills the agents and discards the rest.
func (r *Runner) Run(ctx context.Context) error {
	<-ctx.Done()
	r.mu.Lock()
	r.ended = true
	r.mu.Unlock()
	late := time.AfterFunc(shutdownGrace, r.kill)
	r.wg.Wait()
	late.Stop()
	r.kill()
	return nil
}

// Drain waits until no alert is queued or running. After shutdownGrace, it kills the agents, and no later alert is sent. It lets
// the daemon send its alerts before its heartbeats end.
func (r *Runner) Drain() {
	const pollInterval = 10 * time.Millisecond
	for deadline := time.Now().Add(shutdownGrace); r.unfinished.Load() > 0 && r.ctx.Err() == nil; time.Sleep(pollInterval) {
		if time.Now().After(deadline) {
			r.kill()
			return
		}
	}
}

// Send queues an event for each target that has selected it. It does not block.
func (r *Runner) Send(targets []alert.Target, e alert.Event) {
	at := r.opts.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		return
	}
	for _, t := range targets {
		if !t.Wants(e) {
			continue
		}
		r.count++
		r.enqueueLocked(call{t, e.Kind, t.Env(e, at, r.count), e.Cause})
	}
}

// Exec queues a run of the target's agent with an environment that another node has built. It does not block.
func (r *Runner) Exec(t alert.Target, env []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.ended {
		r.enqueueLocked(call{target: t, env: env})
	}
}

// enqueueLocked queues a call, or drops it if the recipient's queue is full. The caller must hold r.mu.
func (r *Runner) enqueueLocked(c call) {
	key := queueKey{c.target.Alert, c.target.Recipient}
	waiting, busy := r.queues[key]
	if len(waiting) >= maxQueued {
		r.opts.Log.Warn("alert dropped: recipient queue is full", "alert", key.alert, "recipient", c.target.Secrets().Recipient(key.recipient))
		return
	}
	r.queues[key] = append(waiting, c)
	r.unfinished.Add(1)
	if !busy {
		r.wg.Go(func() { r.drainQueue(key) })
	}
}

// drainQueue runs the queued calls for one recipient until the queue is empty.
func (r *Runner) drainQueue(key queueKey) {
	for {
		r.mu.Lock()
		waiting := r.queues[key]
		if len(waiting) == 0 || r.ctx.Err() != nil {
			delete(r.queues, key)
			r.mu.Unlock()
			return
		}
		r.queues[key] = waiting[1:]
		r.mu.Unlock()
		done := make(chan struct{})
		r.wg.Go(func() {
			defer close(done)
			defer r.unfinished.Add(-1)
			r.run(waiting[0])
		})
		slow := time.NewTimer(r.opts.SlowAfter)
		select {
		case <-done:
		case <-slow.C:
		}
		slow.Stop()
	}
}

// maxOutputBytes is the maximum amount of agent output that is logged.
const maxOutputBytes = 2 << 10

// run runs one agent until it exits or times out, and logs the outcome.
func (r *Runner) run(c call) {
	secrets := c.target.Secrets()
	log := r.opts.Log.With("alert", c.target.Alert, "kind", string(c.kind), "recipient", secrets.Recipient(c.target.Recipient))
	output, err := r.runProcess(c)
	output = secrets.Text(output)
	r.recordOutcome(c.target, err)
	if err != nil {
		log.Warn("alert agent failed", "path", c.target.Path, "err", err, "output", output)
		return
	}
	log.Debug("alert sent", "output", output)
}

func (r *Runner) runProcess(c call) (output string, err error) {
	var account *launch.User
	if r.opts.Account != nil {
		uid, gid, ok := r.opts.Account()
		if !ok {
			return "", errors.New("user hacluster does not exist. Create it with the group haclient, or install the gpcs package, which creates it")
		}
		account = &launch.User{UID: uint32(uid), GID: uint32(gid)}
	}
	ctx, cancel := context.WithTimeout(r.ctx, c.target.Timeout)
	defer cancel()
	cmd := launch.Command(c.target.Path)
	cmd.Env = append(catalog.Environment("pacemaker-execd"), "SHELL=/bin/sh", "HOME=/var/lib/pacemaker", "USER=hacluster", "LOGNAME=hacluster")
	cmd.Env = append(cmd.Env, c.env...)
	if c.cause != nil {
		if text := c.cause(); text != "" {
			cmd.Env = append(cmd.Env, alert.Environ(alert.Var{Name: "cause", Value: text})...)
		}
	}
	cmd.Dir, cmd.Setsid, cmd.User = "/", true, account
	out := &tailBuffer{}
	cmd.Stdout, cmd.Stderr = out, out
	err = machine.Run(ctx, machine.Or(r.opts.Machine), cmd)
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		err = fmt.Errorf("agent did not end within %s and was killed", c.target.Timeout)
	case errors.Is(err, os.ErrNotExist):
		if fault := shebang.Diagnose(c.target.Path); fault != "" {
			err = errors.New(fault)
		}
	}
	return out.String(), err
}

// tailBuffer is an io.Writer that keeps the last maxOutputBytes bytes.
type tailBuffer struct {
	mu   sync.Mutex
	text []byte
}

// Write appends p. It never fails, so that a verbose agent does not receive SIGPIPE.
func (b *tailBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text = append(b.text, p...)
	if extra := len(b.text) - maxOutputBytes; extra > 0 {
		b.text = append(b.text[:0], b.text[extra:]...)
	}
	return len(p), nil
}

// String returns the buffered output as valid UTF-8, without surrounding white space.
func (b *tailBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.ToValidUTF8(strings.TrimSpace(string(b.text)), "?")
}
