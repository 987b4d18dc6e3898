package main

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/test/failover"
	"gpcs/test/nemesis/history"
)

// run is the test run of one set-up. One goroutine injects all faults.
type run struct {
	*history.Recorder
	options
	setup   setup
	dir     string // holds the history, the logs and the shared directory
	cluster *failover.Cluster
	nodes   []*node
	random  *rand.Rand
	faults  []fault
	rules   rules

	writesFile *os.File
	writes     *history.WriteLog

	// repairs are the commands that an administrator runs once all faults of a round are healed.
	repairs []repair

	background     sync.WaitGroup // clients and node watchers
	stopBackground context.CancelFunc
	// spawning is held while a client runs a command or a node is being paused. If a child is stopped between
	// vfork and exec, it blocks this process.
	spawning sync.Mutex
	// clients is held for reading during each client operation, and for writing while the nodes are compared.
	clients sync.RWMutex
}

// runSetup tests one set-up. It returns an error if the run could not be completed or found a violation.
func runSetup(ctx context.Context, s setup, o options) error {
	name := fmt.Sprintf("nem%d-%s", os.Getpid(), s.name)
	dir := filepath.Join(o.outDir, name)
	faults, err := selectFaults(s, o.only)
	if err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		return err
	}
	defer file.Close()
	r := &run{
		Recorder: history.NewRecorder(file), options: o, setup: s, dir: dir, faults: faults,
		random: rand.New(rand.NewPCG(o.seed, uint64(crc32.ChecksumIEEE([]byte(s.name))))), stopBackground: func() {},
	}
	r.Add(history.Event{
		Kind: history.Setup, Name: s.name, Fencing: s.fencing != noFencing, QuorumDevice: s.quorumDevice,
		Text: time.Now().Format(time.RFC3339Nano),
	})
	r.printf("%d nodes, %v, seed %d, files in %s", s.nodes, o.duration, o.seed, dir)
	if err = r.createCluster(name); err == nil {
		err = r.injectFaults(ctx)
	}
	violations, judgeErr := r.judge(err == nil)
	if err = errors.Join(err, judgeErr, r.tearDown()); err != nil || violations > 0 {
		return errors.Join(err, fmt.Errorf("%d violations; the history and the logs are in %s", violations, dir))
	}
	r.printf("verdict: no violation")
	if o.keep {
		return nil
	}
	return os.RemoveAll(dir)
}

// printf prints a message with the name of the set-up before each line.
func (r *run) printf(format string, args ...any) {
	prefix := r.setup.name + ": "
	fmt.Println(prefix + strings.ReplaceAll(strings.TrimRight(fmt.Sprintf(format, args...), "\n"), "\n", "\n"+prefix))
}

func (r *run) sharedPath(name string) string { return filepath.Join(r.dir, "shared", name) }

// createCluster boots the nodes, configures the cluster, waits for its resources and starts the clients.
func (r *run) createCluster(name string) (err error) {
	if err := createSharedDir(r.sharedPath(""), r.binDir); err != nil {
		return err
	}
	if r.writesFile, err = os.Open(r.sharedPath(writesFile)); err != nil {
		return err
	}
	r.writes = history.NewWriteLog(r.At)
	if r.cluster, err = failover.UpWith(r.sharedPath(""), r.setup.sandboxOptions(name)); err != nil {
		return err
	}
	r.rules.hub = r.cluster
	if r.setup.quorumDevice {
		r.cluster.QnetdNode = r.cluster.Nodes()[r.setup.nodes]
		if _, err := r.cluster.Sh(r.cluster.QnetdNode, "pcs qdevice setup model net || exit; "+startQnetd); err != nil {
			return err
		}
	}
	var ctx context.Context
	ctx, r.stopBackground = context.WithCancel(context.Background())
	for _, name := range r.cluster.Nodes() {
		if err := r.addNode(ctx, name); err != nil {
			return err
		}
	}
	for _, line := range r.setup.commands(r.cluster.Nodes(), r.cluster.QnetdNode) {
		if err := r.nodes[0].shell(recoveryTimeout, line); err != nil {
			return err
		}
	}
	if err := r.converge(); err != nil {
		return err
	}
	r.startClients(ctx)
	return nil
}

// addNode starts to watch a node, installs the agent on it, and restarts its daemon with a pipe as the log.
func (r *run) addNode(ctx context.Context, name string) error {
	log, err := openLogPipe(r.sharedPath(name+".pipe"), filepath.Join(r.dir, name+".log"))
	if err != nil {
		return err
	}
	n := &node{name: name, cluster: r.cluster, recorder: r.Recorder, log: log}
	r.nodes = append(r.nodes, n)
	r.background.Go(func() { n.watch(ctx, r.setup.rebootDelay()) })
	if _, err := r.cluster.Sh(name, fmt.Sprintf(
		"install -D %s/%s /usr/lib/ocf/resource.d/nemesis/writer && ln -sf %[1]s/%[3]s.pipe /var/log/gpcsd.log",
		sharedDir, agentFile, name)); err != nil {
		return err
	}
	if err := failover.Await(recoveryTimeout, pollInterval, func() error { _, err := n.state(); return err }); err != nil {
		return err
	}
	return r.restartDaemon(n, unix.SIGKILL)
}

// injectFaults runs rounds of faults until the run's duration has elapsed or ctx is done. The cluster must recover
// after each round.
func (r *run) injectFaults(ctx context.Context) error {
	for end := time.Now().Add(r.duration); time.Now().Before(end) && ctx.Err() == nil; {
		if err := errors.Join(r.runRound(), r.runRepairs()); err != nil {
			return err
		}
		if err := r.converge(); err != nil {
			return err
		}
		time.Sleep(r.randomDuration(2 * time.Second))
	}
	return nil
}

func (r *run) randomDuration(limit time.Duration) time.Duration {
	return time.Duration(r.random.Int64N(int64(limit)))
}

// runRound injects one fault, or several that overlap, and heals them in random order.
func (r *run) runRound() error {
	faults := make([]fault, []int{1, 1, 1, 1, 2, 2, 2, 3}[r.random.IntN(8)])
	for i := range faults {
		faults[i] = r.faults[r.random.IntN(len(r.faults))]
	}
	// Half of the faults end around the time at which they are detected. The others can outlast a takeover.
	duration := 200*time.Millisecond + r.randomDuration(4*time.Second)
	long := r.random.IntN(2) == 0
	if long {
		duration += r.randomDuration(2 * r.setup.takeoverTime())
	}
	// If the writer always stopped promptly on quorum loss, the test could not detect ineffective fencing.
	orderly := slices.ContainsFunc(faults, func(f fault) bool { return f.orderly })
	if r.random.IntN(3) > 0 && r.setup.fencing != noFencing && !orderly {
		if err := os.WriteFile(r.sharedPath(slowStopFile), nil, 0o644); err != nil {
			return err
		}
		defer os.Remove(r.sharedPath(slowStopFile))
	}
	// Half of the rounds aim all their faults at the writer's node, where they are most dangerous.
	_, targets, err := r.activeNodes()
	if err != nil {
		return err
	}
	if r.random.IntN(2) == 0 {
		targets = nil
	}
	var active []injection
	for _, f := range faults {
		if i, ok := r.inject(f, targets); ok {
			active = append(active, i)
		}
		time.Sleep(r.randomDuration(700 * time.Millisecond))
	}
	if len(active) == 0 {
		return nil
	}
	time.Sleep(duration)
	if long && len(faults) == 1 && active[0].fault.survivable {
		r.awaitService(active[0])
	}
	return r.healAll(active)
}

func (r *run) healAll(active []injection) error {
	r.random.Shuffle(len(active), func(i, j int) { active[i], active[j] = active[j], active[i] })
	var errs []error
	for _, i := range active {
		if err := i.heal(); err != nil {
			errs = append(errs, fmt.Errorf("heal %s of %v: %w", i.event.Name, i.event.Nodes, err))
		}
		i.event.Ended = r.Now()
		r.Add(i.event)
	}
	return errors.Join(errs...)
}

// injection is a fault that is in effect.
type injection struct {
	fault fault
	event history.Event
	heal  healFunc
}

// inject starts a fault on random nodes. If targets is not empty, the first victim is chosen from it. inject reports
// false if the fault does not apply, for example to a node that is off.
func (r *run) inject(f fault, targets []string) (injection, bool) {
	i := injection{fault: f, event: history.Event{Kind: history.Fault, Name: f.name, Begun: r.Now(), Orderly: f.orderly}}
	victims := slices.Clone(r.nodes)
	r.random.Shuffle(len(victims), func(i, j int) { victims[i], victims[j] = victims[j], victims[i] })
	if t := slices.IndexFunc(victims, func(n *node) bool { return slices.Contains(targets, n.name) }); t > 0 {
		victims[0], victims[t] = victims[t], victims[0]
	}
	victims = victims[:f.victims(len(victims))]
	for _, n := range victims {
		i.event.Nodes = append(i.event.Nodes, n.name)
	}
	var err error
	if i.heal, err = f.inject(r, victims); err != nil {
		r.Note("skipped %s of %v: %v", f.name, i.event.Nodes, err)
		return i, false
	}
	r.printf("%7.1f s %s %s", i.event.Begun.Seconds(), f.name, strings.Join(i.event.Nodes, " "))
	return i, true
}

// judge stops the clients, prints the summary and the violations, and returns the number of violations.
// The nodes' own histories are only compared if the cluster is healthy.
func (r *run) judge(healthy bool) (violations int, err error) {
	var found []string
	if healthy {
		r.clients.Lock()
		found = r.checkNodeHistories()
		r.clients.Unlock()
	}
	r.stopBackground()
	r.background.Wait()
	if r.writes != nil {
		err = r.readWrites()
		for _, tenure := range r.writes.Tenures() {
			r.Add(tenure)
		}
	}
	if r.setup.quorumDevice {
		err = errors.Join(err, r.addLoneEdits())
	}
	found = append(found, history.Check(r.Events())...)
	r.printf("%s", history.Summary(r.Events()))
	for _, v := range found {
		r.printf("VIOLATION: %s", v)
	}
	return len(found), err
}

// tearDown removes the sandbox and the copies of the programs.
func (r *run) tearDown() error {
	var errs []error
	if r.cluster != nil {
		errs = append(errs, r.cluster.Down())
	}
	for _, n := range r.nodes {
		errs = append(errs, n.log.close())
	}
	if r.writesFile != nil {
		errs = append(errs, r.writesFile.Close())
	}
	return errors.Join(append(errs, os.RemoveAll(r.sharedPath("gpcs")), os.RemoveAll(r.sharedPath("gpcsd")))...)
}

// addLoneEdits adds the changes that each node applied while it was quorate alone, according to its log.
func (r *run) addLoneEdits() error {
	start := time.Now().Add(-r.Now())
	for _, name := range r.cluster.Nodes() {
		log, err := os.ReadFile(filepath.Join(r.dir, name+".log"))
		if err != nil {
			return err
		}
		for _, e := range history.LoneEdits(name, string(log), start) {
			r.Add(e)
		}
	}
	return nil
}
