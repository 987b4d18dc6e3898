package record

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"gpcs/internal/sandbox"
	"gpcs/test/compare/twin/sequence"
	"gpcs/test/compare/twin/slowsync"
	"gpcs/test/internal/failover"
)

type nodeState int

const (
	stopped nodeState = iota // booted, but cluster services are stopped
	running                  // cluster services are running
	off
)

// cluster is a sandbox that runs one stack.
type cluster struct {
	stack   Stack
	seq     sequence.Sequence
	sandbox *failover.Cluster
	shared  string // the host's path of sandbox.SharedMount

	// members are the current cluster nodes. stoppedMember is the one that a step of a timed sequence has stopped.
	members       []string
	stoppedMember string
	// hasRejoined is set by rejoinOnce.
	hasRejoined bool

	fencePipe *os.File
	fencer    sync.WaitGroup

	// callsRead and timelineRead are the bytes of the call log and of the timeline that belong to earlier steps.
	callsRead, timelineRead int

	// mu protects the fields below, which the fencing goroutine changes.
	mu       sync.Mutex
	states   map[string]nodeState
	fenced   []string // nodes fenced in the current step
	fenceErr error
}

func newCluster(stack Stack, seq sequence.Sequence) (*cluster, error) {
	if seq.Timed && !seq.IsFencingSequence() {
		if err := slowsync.Install(); err != nil {
			return nil, err
		}
	}
	shared, err := os.MkdirTemp("", "twin")
	if err != nil {
		return nil, err
	}
	c := &cluster{stack: stack, seq: seq, shared: shared, members: seq.Members, states: map[string]nodeState{}}
	options := sandbox.Options{
		Name:  fmt.Sprintf("twin-%d-%d-%c", os.Getpid(), seq.Seed, stack.Name()[0]),
		Nodes: len(seq.Hosts()), Root: stack.Root, BinDir: stack.BinDir, SharedDir: shared,
	}
	if stack.isGpcs() {
		options.Command, err = gpcsdCommand(shared)
	}
	err = errors.Join(err, os.Chmod(shared, 0o755), fillSharedDir(shared, seq), unix.Mkfifo(c.path("fence"), 0o600))
	if err == nil {
		c.fencePipe, err = os.OpenFile(c.path("fence"), os.O_RDWR, 0)
	}
	if err == nil {
		c.sandbox, err = failover.Up(options)
	}
	if err != nil {
		_ = c.fencePipe.Close() // fencePipe may be nil, in which case Close only returns an error
		return nil, errors.Join(err, os.RemoveAll(shared))
	}
	c.fencer.Go(c.serveFencing)
	return c, nil
}

func (c *cluster) close() error {
	err := c.fencePipe.Close()
	c.fencer.Wait()
	for _, node := range c.seq.Hosts() {
		err = errors.Join(err, c.powerOff(node))
	}
	return errors.Join(err, c.fenceErr, c.sandbox.Down(), os.RemoveAll(c.shared))
}

func (c *cluster) path(elements ...string) string {
	return filepath.Join(c.shared, filepath.Join(elements...))
}

func (c *cluster) start(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	var nodes errgroup.Group
	for _, node := range c.seq.Hosts() {
		nodes.Go(func() error {
			if err := c.runScript(ctx, node, "install", c.role(node)); err != nil || c.role(node) == "spare" {
				return err
			}
			if err := c.awaitPlannedDC(ctx, node); err != nil {
				return err
			}
			return c.startServices(ctx, node)
		})
	}
	if err := nodes.Wait(); err != nil {
		return err
	}
	if _, err := c.awaitIdle(ctx); err != nil || !c.stack.isGpcs() {
		return err
	}
	// Both stacks must start from the same CIB, and Debian builds Pacemaker without a default stickiness.
	if _, err := c.output(ctx, c.members[0], "cibadmin", "--delete", "--xml-text", "<rsc_defaults/>"); err != nil {
		return err
	}
	_, err := c.awaitIdle(ctx)
	return err
}

func (c *cluster) role(node string) string {
	switch {
	case node == c.seq.Remote:
		return "remote"
	case node == c.seq.Qnetd:
		return "qnetd"
	case slices.Contains(c.members, node):
		return "member"
	}
	return "spare"
}

// runScript runs files/node on a node.
func (c *cluster) runScript(ctx context.Context, node string, args ...string) error {
	_, err := c.output(ctx, node, append([]string{sandbox.SharedMount + "/node"}, args...)...)
	return err
}

// boot powers a node on if it is off.
func (c *cluster) boot(node string) error {
	if c.state(node) != off {
		return nil
	}
	c.setState(node, stopped)
	return errors.Join(c.sandbox.Boot(node), os.RemoveAll(c.path("off", node)))
}

func (c *cluster) startServices(ctx context.Context, node string) error {
	if err := c.boot(node); err != nil {
		return err
	}
	c.setState(node, running)
	return c.runScript(ctx, node, "start", c.stack.Name(), c.role(node))
}

func (c *cluster) stopServices(ctx context.Context, node string) error {
	if c.state(node) != running {
		return nil
	}
	err := c.runScript(ctx, node, "stop", c.stack.Name(), c.role(node))
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.states[node] == off { // the node was fenced while it was stopping
		return nil
	}
	c.states[node] = stopped
	return err
}

// powerOff kills a node and its resources. The node stays down until a step starts it, even if a fence agent turns
// it on again.
func (c *cluster) powerOff(node string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := c.sandbox.Kill(node); err != nil && !errors.Is(err, sandbox.ErrNotRunning) {
		return err
	}
	c.states[node] = off
	// The record must precede the file, which tells the fence agent that the node is off.
	return errors.Join(c.clearState(node), c.addToTimeline(node, "power off"), os.WriteFile(c.path("off", node), nil, 0o644))
}

// clearState marks the resources on a node and on its guest nodes as stopped.
func (c *cluster) clearState(node string) (err error) {
	for _, guest := range c.seq.Guests {
		if exists(c.path("state", node, guest.Container)) {
			err = errors.Join(err, c.clearState(guest.Node))
		}
	}
	return errors.Join(err, os.RemoveAll(c.path("state", node)), os.Mkdir(c.path("state", node), 0o755))
}

// serveFencing runs the requests of the fence agent until the pipe is closed.
func (c *cluster) serveFencing() {
	for requests := bufio.NewScanner(c.fencePipe); requests.Scan(); {
		target := requests.Text()
		c.mu.Lock()
		c.fenced = append(c.fenced, target)
		c.mu.Unlock()
		err := c.powerOff(target)
		c.mu.Lock()
		c.fenceErr = errors.Join(c.fenceErr, err)
		c.mu.Unlock()
	}
}

func (c *cluster) state(node string) nodeState {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.states[node]
}

func (c *cluster) setState(node string, state nodeState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.states[node] = state
}

var errNoNodeRunning = errors.New("no cluster node is running")

// operatorNode returns the first cluster node that runs cluster services.
func (c *cluster) operatorNode() (string, error) {
	i := slices.IndexFunc(c.members, func(node string) bool { return c.state(node) == running })
	if i < 0 {
		return "", errNoNodeRunning
	}
	return c.members[i], nil
}

type result struct {
	status         int
	stdout, stderr string
}

// execute runs a program on a node, and kills it when ctx ends.
func (c *cluster) execute(ctx context.Context, node string, argv ...string) (result, error) {
	var stdout, stderr bytes.Buffer
	cmd := c.sandbox.Command(node, argv...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &stdout, &stderr, 5*time.Second
	if err := c.sandbox.Start(node, cmd); err != nil {
		return result{}, fmt.Errorf("run %s on %s: %w", argv[0], node, err)
	}
	defer context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })()
	err := cmd.Wait()
	status, exited := sandbox.ExitCode(err)
	if !exited || ctx.Err() != nil {
		return result{}, fmt.Errorf("run %q on %s: %w", argv, node, errors.Join(ctx.Err(), err))
	}
	return result{status, stdout.String(), stderr.String()}, nil
}

// output returns the standard output of a program that must succeed.
func (c *cluster) output(ctx context.Context, node string, argv ...string) (string, error) {
	r, err := c.execute(ctx, node, argv...)
	if err == nil && r.status != 0 {
		err = fmt.Errorf("run %q on %s: exit status %d: %s", argv, node, r.status, r.stderr)
	}
	return r.stdout, err
}

func (c *cluster) logs() map[string]string {
	logs := map[string]string{}
	for _, node := range c.seq.Hosts() {
		for _, name := range []string{"/var/log/twin.log", "/var/log/pacemaker/pacemaker.log", "/var/log/gpcsd.log", "/var/log/container.log"} {
			text, _ := os.ReadFile(c.sandbox.DiskPath(node, name)) // each stack writes only some of the files
			logs[node] += string(text)
		}
	}
	return logs
}
