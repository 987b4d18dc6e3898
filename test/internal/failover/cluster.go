// Package failover creates clusters on sandbox nodes, and observes them from the outside. It polls a web site, checks which node
// has the virtual IP, and queries the daemons' membership.
//
// All tests, benchmarks and demonstrations create their nodes with [Up]. Unless the set-up itself is their subject, they then call
// [Cluster.Form] or [Cluster.Tutorial].
package failover

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/wait"
)

// VIP is the virtual IP of the tutorial.
const VIP = "192.168.1.100"

// Cluster is a sandbox plus a client network.
type Cluster struct {
	*sandbox.Sandbox
	Client *sandbox.Network
	// QnetdNode is the node that is the qnetd server and not a cluster member, or "" if there is none.
	QnetdNode string
}

// Nodes returns the cluster members, which excludes the qnetd server.
func (c *Cluster) Nodes() []string {
	return slices.DeleteFunc(slices.Clone(c.Sandbox.Nodes()), func(node string) bool { return node == c.QnetdNode })
}

// Up creates the nodes of a sandbox. If o.BinDir is set and o.Command is not, each node runs the gpcsd from that directory.
// Form makes a cluster of such nodes.
func Up(o sandbox.Options) (_ *Cluster, err error) {
	if o.BinDir != "" && o.Command == nil {
		if o.BinDir, err = filepath.Abs(o.BinDir); err != nil {
			return nil, err
		}
		for _, program := range []string{"gpcs", "gpcsd"} {
			if _, err := os.Stat(filepath.Join(o.BinDir, program)); err != nil {
				return nil, fmt.Errorf("%w; run 'make build'", err)
			}
		}
		o.Command, o.Executable = []string{"gpcsd"}, cmp.Or(o.Executable, filepath.Join(o.BinDir, "gpcs"))
	}
	s, err := sandbox.Up(o)
	if err != nil {
		return nil, err
	}
	client, err := s.Network(sandbox.Client)
	if err != nil {
		return nil, errors.Join(err, sandbox.Down(o.Name))
	}
	return &Cluster{Sandbox: s, Client: client}, nil
}

// Down removes the nodes.
func (c *Cluster) Down() error { return errors.Join(c.Client.Close(), sandbox.Down(c.Name())) }

// Lines reads a script with one command per line. It skips blank lines and lines that start with #.
func Lines(file string) ([]string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var lines []string
	for _, line := range strings.Split(string(text), "\n") {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines, nil
}

// Type runs a shell command on a node, and writes a prompt, the command and its output to w.
func (c *Cluster) Type(w io.Writer, node, line string) error {
	fmt.Fprintf(w, "[root@%s ~]# %s\n", node, line)
	cmd := c.Command(node, "sh", "-c", line)
	cmd.Stdout, cmd.Stderr = w, w
	if err := c.Run(node, cmd); err != nil {
		return fmt.Errorf("%s: %s: %w", node, line, err)
	}
	return nil
}

// Result is the output and exit status of a command.
type Result struct {
	Stdout, Stderr string
	Code           int
}

// Do runs a program on a node. It returns an error only if the program cannot be run, not for a non-zero exit status.
func (c *Cluster) Do(node string, argv ...string) (Result, error) {
	return c.DoCommand(node, c.Command(node, argv...))
}

// commandTimeout is the time after which a command is killed.
const commandTimeout = 90 * time.Second

// DoCommand is like Do, but takes a prepared command, for example one with standard input.
func (c *Cluster) DoCommand(node string, cmd *exec.Cmd) (Result, error) {
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &out, &errs, time.Second
	err := c.Start(node, cmd)
	if err == nil {
		killer := time.AfterFunc(commandTimeout, func() { _ = cmd.Process.Kill() })
		err = cmd.Wait()
		killer.Stop()
	}
	code, ok := sandbox.ExitCode(err)
	if !ok && !errors.Is(err, exec.ErrWaitDelay) {
		return Result{}, fmt.Errorf("cannot run %q on %s: %w", cmd.Args, node, err)
	}
	return Result{out.String(), errs.String(), code}, nil
}

// Sh runs a shell command on a node and returns its trimmed output. A non-zero exit status is an error.
func (c *Cluster) Sh(node, line string) (string, error) {
	r, err := c.Do(node, "sh", "-c", line)
	if err == nil && r.Code != 0 {
		err = fmt.Errorf("%s: %s: status %d: %s", node, line, r.Code, r.Stderr)
	}
	return strings.TrimSpace(r.Stdout), err
}

// AwaitSite waits until the web site responds on the virtual IP, and returns the successful request.
func (c *Cluster) AwaitSite(timeout time.Duration) (r Request, err error) {
	err = wait.Poll(timeout, RequestInterval, func() error {
		if r = Get(c.Client, VIP); r.Err != nil {
			return fmt.Errorf("http://%s/ does not respond: %w", VIP, r.Err)
		}
		return nil
	})
	return r, err
}
