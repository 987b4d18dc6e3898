// Command files cuts the power after each step of "pcs resource files sync", and checks that no file is half written or lost and that the
// command can be repeated. It needs root and loop devices. Run it with `make nemesis-files`.
//
// A step is a system call with which the unmodified worker changes the target's disk. Both nodes then lose their unflushed writes; see
// sandbox.UseStateImage. The file system's journal is committed just before, so that a new name can survive without its data. After a
// flush, the power is also cut without that commit.
//
// The site and the kept versions are on one ext4 file system, and writes are neither torn nor reordered.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/admin/files/runner"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

const (
	source, target = "node1", "node2"
	syncCommand    = "pcs resource files sync app --force"
	timeout        = 2 * time.Minute
)

type cluster struct {
	*failover.Cluster
	shared     string // the host's path of sandbox.SharedMount
	generation int    // of the source's files
	// firstReplacement is the step that renames the first new file.
	firstReplacement int
}

func main() {
	if len(os.Args) == 2 && os.Args[1] == runner.WorkerFlag {
		os.Exit(traceWorker())
	}
	binDir := flag.String("bin", "bin", "directory that contains gpcs and gpcsd")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	err := run(ctx, *binDir)
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "nemesis:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, binDir string) (err error) {
	c := &cluster{}
	if err := sandbox.CheckStateImages(); err != nil {
		return err
	} else if c.shared, err = os.MkdirTemp("", "nemesis-files-"); err != nil {
		return err
	}
	defer os.RemoveAll(c.shared)
	c.Cluster, err = failover.Up(sandbox.Options{BinDir: binDir, Name: fmt.Sprint("nemesis-files-", os.Getpid()), Nodes: 2, StateDisk: 64 << 20,
		StateMounts: map[string]string{siteMount: siteDir}, SharedDir: c.shared})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Down()) }()
	if err := c.setUp(); err != nil {
		return err
	}
	losses := 0
	for step, isLast := 1, false; !isLast; step++ {
		for _, commits := range []bool{true, false} {
			call, err := c.round(step, commits)
			if err = errors.Join(err, ctx.Err()); err != nil {
				return fmt.Errorf("step %d (%s), journal committed: %v: %w", step, call, commits, err)
			}
			if losses, isLast = losses+1, call == ""; !isLast && !strings.HasPrefix(call, "fsync") {
				break
			}
		}
	}
	if err := errors.Join(c.loseTargetAlone(), c.loseAfterChangeOfMode()); err != nil {
		return err
	}
	fmt.Printf("%d power losses: no file was half written or lost\n", losses+2)
	return nil
}

func (c *cluster) setUp() error {
	program, err := os.ReadFile("/proc/self/exe")
	if err = errors.Join(err, os.WriteFile(filepath.Join(c.shared, tracerFile), program, 0o755)); err != nil {
		return err
	}
	for _, node := range c.Nodes() {
		_, err := c.Kill(node)
		if err = errors.Join(err, c.UseStateImage(node), c.Boot(node)); err != nil {
			return err
		}
	}
	if err := c.Form(failover.Layout{}); err != nil {
		return err
	}
	if _, err := c.Sh(source, "pcs resource create app ocf:heartbeat:Dummy --disabled && pcs resource files add app "+siteDir); err != nil {
		return err
	}
	for range keptVersions + 1 { // from then on, each run also removes a version, and so has the same steps
		if _, _, err := c.editSource(); err != nil {
			return err
		} else if _, err := c.Sh(source, syncCommand); err != nil {
			return err
		}
	}
	return nil
}

// startSync runs the command until the target's worker has taken a step. It returns that system call, or "" if the command has succeeded
// with fewer steps. The channel delivers the result of the command.
func (c *cluster) startSync(step int) (call string, done <-chan error, err error) {
	stopped := filepath.Join(c.shared, stoppedFile)
	if err := errors.Join(os.RemoveAll(stopped), os.WriteFile(filepath.Join(c.shared, remainingFile), fmt.Append(nil, step), 0o600)); err != nil {
		return "", nil, err
	}
	if _, err := c.Sh(target, installTracer); err != nil {
		return "", nil, err
	}
	result := make(chan error, 1)
	go func() { _, err := c.Sh(source, syncCommand); result <- err }()
	if !wait.Holds(timeout, 10*time.Millisecond, func() bool {
		text, _ := os.ReadFile(stopped) // it does not exist before the step
		call = string(text)
		return call != "" || len(result) > 0
	}) {
		return "", nil, errors.New("the command has neither reached the step nor ended")
	} else if call == "" {
		return "", nil, <-result
	}
	return call, result, nil
}

// round copies new files, cuts the power after a step, and checks the result. It returns the step as startSync does.
func (c *cluster) round(step int, commits bool) (call string, err error) {
	old, next, err := c.editSource()
	if err != nil {
		return "", err
	}
	if call, _, err = c.startSync(step); err != nil {
		return call, err
	}
	if c.firstReplacement == 0 && strings.HasPrefix(call, "rename "+siteDir) {
		c.firstReplacement = step
	}
	if commits {
		name := filepath.Join(c.StatePath(target), fmt.Sprint("commit-", step))
		if err := errors.Join(os.WriteFile(name, nil, 0o600), failover.Flush(name)); err != nil {
			return call, err
		}
	}
	if err := c.cutPower(target, source); err != nil {
		return call, err
	}
	found, err := c.check(old, next, call == "")
	fmt.Printf("step %2d, commit %-5v %-62s %s\n", step, commits, cmp.Or(call, "the command has succeeded"), found)
	return call, err
}

func (c *cluster) cutPower(nodes ...string) (err error) {
	for _, node := range nodes {
		_, killErr := c.Kill(node)
		err = errors.Join(err, killErr)
	}
	for _, node := range nodes {
		err = errors.Join(err, c.Boot(node))
	}
	if err != nil {
		return err
	}
	return c.AwaitSettled(timeout)
}

// loseTargetAlone checks that the command ends with an error if the target reboots after its first file was replaced.
func (c *cluster) loseTargetAlone() error {
	old, next, err := c.editSource()
	if err != nil {
		return err
	}
	call, done, err := c.startSync(c.firstReplacement)
	if err != nil || call == "" {
		return errors.Join(errors.New("the command has not reached the replacement"), err)
	} else if err := c.cutPower(target); err != nil {
		return err
	}
	select {
	case err := <-done:
		if err == nil {
			return errors.New("the command has succeeded, although the target lost power")
		}
		fmt.Printf("only the target loses power: %v\n", err)
	case <-time.After(timeout):
		return errors.New("the command does not end after the target has rebooted")
	}
	_, err = c.check(old, next, false)
	return err
}

// loseAfterChangeOfMode checks that a run is durable even if it writes no file.
func (c *cluster) loseAfterChangeOfMode() error {
	if _, err := c.Sh(source, "chmod 711 "+siteDir+"/private && sync -f "+siteDir); err != nil {
		return err
	}
	old, oldErr := c.read(target)
	next, nextErr := c.read(source)
	_, err := c.Sh(source, syncCommand)
	if err = errors.Join(oldErr, nextErr, err, c.cutPower(target, source)); err != nil {
		return err
	}
	_, err = c.check(old, next, true)
	return err
}
