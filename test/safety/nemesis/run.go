package main

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gpcs/test/internal/failover"
	"gpcs/test/safety/nemesis/history"
	"gpcs/test/safety/oracle"
	"gpcs/test/testutil/wait"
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
	planner *planner
	rules   rules

	writesFile *os.File
	writes     *history.WriteLog

	// injections holds the faults so far. Those of the current round begin at the index roundStart.
	injections []injection
	roundStart int
	faultCount atomic.Int64 // numbers the Fault events
	// isTolerable is true if the current round has no fault that can cost a node its membership.
	isTolerable atomic.Bool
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
	stream := uint64(crc32.ChecksumIEEE([]byte(s.name)))
	r := &run{
		Recorder: history.NewRecorder(file), options: o, setup: s, dir: dir, stopBackground: func() {},
		planner: newPlanner(s, faults, rand.New(rand.NewPCG(o.seed, stream))),
		random:  rand.New(rand.NewPCG(o.seed, stream+1)),
	}
	r.Record(history.Event{
		Event:           oracle.Event{Kind: oracle.Setup, Name: s.name, Detail: time.Now().Format(time.RFC3339Nano), Cluster: s.describe(s.tolerance())},
		HasQuorumDevice: s.quorumDevice, RequiresTakeover: o.only == "",
	})
	r.Add(oracle.Event{Kind: oracle.Config, Resources: history.Resources})
	r.recordCause("set-up", oracle.Scope{Everything: true})
	r.printf("%d nodes, tolerance %v, %v, seed %d, files in %s", s.nodes, s.tolerance(), o.duration, o.seed, dir)
	if err = r.createCluster(name); err == nil {
		err = r.injectFaults(ctx)
	}
	if err == nil && ctx.Err() == nil {
		err = r.undoAfterBlackout()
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
	nodes := r.setup.sandboxOptions(name)
	nodes.BinDir = r.sharedPath("")
	if r.cluster, err = failover.Up(nodes); err != nil {
		return err
	}
	r.rules.hub = r.cluster
	if r.setup.quorumDevice {
		r.cluster.QnetdNode = r.cluster.Nodes()[r.setup.nodes]
	}
	var ctx context.Context
	ctx, r.stopBackground = context.WithCancel(context.Background())
	for _, name := range r.cluster.Nodes() {
		if err := r.addNode(ctx, name); err != nil {
			return err
		}
	}
	if r.setup.fencing == diskFencing {
		r.background.Go(func() { r.watchSlots(ctx) })
	}
	if err := r.cluster.Form(r.setup.layout()); err != nil {
		return err
	}
	for _, line := range append(r.setup.fencingCommands(r.cluster), resourceCommands...) {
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

// addNode installs the agents and the daemon's wrapper on a node, and reboots the node with a pipe as its log and with a
// disk whose latency can be changed. It then starts to watch the node.
func (r *run) addNode(ctx context.Context, name string) error {
	log, err := openLogPipe(r.sharedPath(name+".pipe"), filepath.Join(r.dir, name+".log"))
	if err != nil {
		return err
	}
	n := &node{name: name, cluster: r.cluster, recorder: r.Recorder, log: log}
	n.address = &activity{recorder: r.Recorder, node: name, resource: history.Address}
	n.health = &activity{recorder: r.Recorder, node: name, resource: history.Health}
	r.nodes = append(r.nodes, n)
	if _, err := r.cluster.Sh(name, fmt.Sprintf("cd %s && install -D %s /usr/lib/ocf/resource.d/nemesis/writer && "+
		"install -D %s /usr/local/sbin/gpcsd && install %s /usr/sbin && ln -sf %[1]s/%[5]s.pipe /var/log/gpcsd.log",
		sharedDir, agentFile, wrapperFile, fabricFile, name)); err != nil {
		return err
	}
	if _, err := r.cluster.Kill(name); err != nil {
		return err
	}
	if n.disk, err = replaceStateDisk(r.cluster.Sandbox, name); err != nil {
		return fmt.Errorf("create the disk of %s: %w", name, err)
	}
	if err := r.cluster.Boot(name); err != nil {
		return err
	}
	r.background.Go(func() { n.watch(ctx, r.setup.rebootDelay) })
	return wait.Poll(recoveryTimeout, pollInterval, func() error { _, err := n.state(); return err })
}

// judge stops the clients, prints the summary and the violations, and returns the number of violations.
// The nodes' own histories are only compared if the cluster is healthy.
func (r *run) judge(healthy bool) (violations int, err error) {
	var found []string
	if healthy {
		r.clients.Lock()
		found = r.checkNodeHistories()
		for _, n := range r.nodes {
			if err := r.cluster.VerifyHistory(n.name); err != nil {
				found = append(found, err.Error())
			}
		}
		r.clients.Unlock()
	}
	r.stopBackground()
	r.background.Wait()
	if r.cluster != nil {
		err = errors.Join(r.readWrites(), r.addAgentActions(), r.addBMCFencings())
		r.Add(r.writes.Events()...)
	}
	if r.cluster != nil && r.setup.quorumDevice {
		err = errors.Join(err, r.addLoneEdits())
	}
	verdict := history.Check(r.Events())
	for _, v := range verdict.Violations {
		found = append(found, v.String())
	}
	r.printf("%s", verdict.Summary)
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
		if n.disk != nil {
			errs = append(errs, n.disk.close())
		}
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
		r.Add(history.LoneEdits(name, string(log), start)...)
	}
	return nil
}
