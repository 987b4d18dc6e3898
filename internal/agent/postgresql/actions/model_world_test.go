package actions

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/agent/postgresql"
)

// This file has the model's processes and its clock. Only one process touches the world at a time, because each has its
// own instants of virtual time, and testing/synctest advances the clock only while all goroutines are blocked.

// slotPeriod is the distance between the instants of one process. It is prime, so that no timeout ends on one of them.
const slotPeriod = 100003 * time.Nanosecond

// world is a cluster with its servers and clients.
type world struct {
	setup
	cluster
	judge
	nodes  []*node
	random *rand.Rand
	began  time.Time
	// admin is the test's own process.
	admin     *process
	processes []*process
	exited    sync.WaitGroup

	// steps counts the changes that agents have made. When it reaches crashAt, crash is called.
	steps, crashAt int
	crash          func(*process)

	// rejectsPassword makes each change of the replication role fail, as the module passwordcheck can.
	rejectsPassword bool

	// hasRemovedPassword is true once the agent has removed exposedPassword from the CIB.
	hasRemovedPassword bool

	archive modelArchive
	witness modelWitness

	trace     []string
	violation string
}

// setup determines a run, together with its script.
type setup struct {
	seed    uint64
	size    int // two nodes have a quorum device
	mode    postgresql.Mode
	maxLoss string
	// reporting is the parameter reporting_nodes.
	reporting string
	// isNew is true for a resource that has never been started. Otherwise the run begins as release 0.5.0 has left it.
	isNew bool
	// hasUnloggedTable is true if the clients also write to an unlogged table.
	hasUnloggedTable bool
	// password is the parameter replication_password.
	password string
	// storesNonces is true if the quorum device of a pair is gpcs's own.
	storesNonces bool
	// releases is true if a node kills its primary at the end of its lease, and the cluster then continues without fencing.
	releases bool
}

func (s setup) String() string {
	return fmt.Sprintf("seed %d, %d nodes, synchronous=%s, max_loss=%s, nonces=%t, releases=%t",
		s.seed, s.size, s.mode, s.maxLoss, s.storesNonces, s.releases)
}

func (w *world) logf(format string, args ...any) {
	w.trace = append(w.trace, fmt.Sprintf("%8.3f ", time.Since(w.began).Seconds())+fmt.Sprintf(format, args...))
}

// failf notes the first violation.
func (w *world) failf(format string, args ...any) {
	if w.violation == "" {
		w.violation = fmt.Sprintf(format, args...)
		w.logf("VIOLATION: %s", w.violation)
	}
}

func (w *world) oneIn(n int) bool { return w.random.IntN(n) == 0 }
func (w *world) upTo(limit time.Duration) time.Duration {
	return time.Duration(w.random.Int64N(int64(limit)))
}
func pick[T any](w *world, items []T) T { return items[w.random.IntN(len(items))] }

func (w *world) nodesThat(match func(*node) bool) []*node {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return !match(n) })
}

// find returns the first matching node, or nil.
func (w *world) find(match func(*node) bool) *node {
	if i := slices.IndexFunc(w.nodes, match); i >= 0 {
		return w.nodes[i]
	}
	return nil
}

func (w *world) named(name string) *node { return w.find(func(n *node) bool { return n.name == name }) }

// process is a goroutine of the model. After any wait, it must call sleep or yield before it touches the world.
type process struct {
	w       *world
	node    *node // nil unless it ends with a node
	name    string
	slot    time.Duration
	delays  *rand.Rand
	ctx     context.Context
	kill    context.CancelFunc
	environ map[string]string
	// wasDisturbed is true if the cluster has failed one of its requests, or had no quorum.
	wasDisturbed bool
	// wasPaused is true once its node has been paused. Its clock has stopped then, so its timeouts no longer apply.
	wasPaused bool
}

func (w *world) newProcess(n *node, name string) *process {
	p := &process{w: w, node: n, name: name, slot: time.Duration(len(w.processes))}
	p.delays = rand.New(rand.NewPCG(w.random.Uint64(), 0))
	p.ctx, p.kill = context.WithCancel(context.Background())
	w.processes = append(w.processes, p)
	return p
}

func (w *world) startProcess(n *node, name string, run func(*process)) *process {
	p := w.newProcess(n, name)
	w.exited.Go(func() {
		defer p.kill()
		p.yield()
		run(p)
		p.yield()
	})
	return p
}

func (p *process) isAlive() bool { return p != nil && p.ctx.Err() == nil }

// sleep waits for the first instant of the process after d. It does not return if the process has been killed.
func (p *process) sleep(d time.Duration) {
	time.Sleep(d + slotPeriod - (time.Since(p.w.began)+d+slotPeriod-p.slot)%slotPeriod)
	for p.isAlive() && p.node != nil && p.node.isPaused {
		p.wasPaused = true
		time.Sleep(500 * slotPeriod)
	}
	if !p.isAlive() {
		runtime.Goexit()
	}
}

// yield lets other processes run, usually for a moment.
func (p *process) yield() {
	limit := 2 * time.Millisecond
	if p.delays.IntN(100) == 0 {
		limit = 300 * time.Millisecond
	}
	p.sleep(time.Duration(p.delays.Int64N(int64(limit))))
}

func (p *process) join(other *process) {
	<-other.ctx.Done()
	p.yield()
}

// await reports whether a condition becomes true within the limit.
func (p *process) await(limit time.Duration, condition func() bool) bool {
	for began := time.Now(); !condition(); p.sleep(100 * time.Millisecond) {
		if time.Since(began) >= limit {
			return false
		}
	}
	return true
}

// endStep follows each change that an agent makes, and is the point at which it can crash.
func (p *process) endStep(description string) {
	w := p.w
	w.logf("%s %s: %s", p.node.name, p.name, description)
	if w.steps++; w.steps == w.crashAt {
		w.crash(p)
	}
	p.yield()
}

// Write adds the agent's messages to the trace.
func (p *process) Write(text []byte) (int, error) {
	p.yield()
	p.w.logf("%s %s: %s", p.node.name, p.name, strings.TrimSpace(string(text)))
	return len(text), nil
}
