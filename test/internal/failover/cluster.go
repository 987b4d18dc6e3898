// Package failover observes a cluster from the outside. It polls a web site, checks which node has the virtual IP, and
// queries the daemons' membership. The demo, the benchmark and the end-to-end tests use it to build a cluster on
// sandbox nodes, inject failures, and measure the result.
package failover

import (
	"bytes"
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

// Cluster is a sandbox whose nodes run gpcsd, plus a client network.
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

// Up creates a sandbox with the executables in the directory bin, and starts gpcsd on each node.
func Up(name, bin string, nodes int) (*Cluster, error) {
	return UpWith(bin, sandbox.Options{Name: name, Nodes: nodes})
}

// UpWithBMC is like Up, but gives each node a BMC.
func UpWithBMC(name, bin string, nodes int) (*Cluster, error) {
	return UpWith(bin, sandbox.Options{Name: name, Nodes: nodes, BMC: true})
}

// UpWithWatchdog is like Up, but gives each node a watchdog.
func UpWithWatchdog(name, bin string, nodes int) (*Cluster, error) {
	return UpWith(bin, sandbox.Options{Name: name, Nodes: nodes, Watchdog: true})
}

// UpWith is like Up, but accepts any sandbox options.
func UpWith(bin string, o sandbox.Options) (*Cluster, error) {
	bin, err := filepath.Abs(bin)
	if err != nil {
		return nil, err
	}
	for _, program := range []string{"gpcs", "gpcsd"} {
		if _, err := os.Stat(filepath.Join(bin, program)); err != nil {
			return nil, fmt.Errorf("%w; run 'make build'", err)
		}
	}
	o.BinDir, o.Command, o.Executable = bin, []string{"gpcsd"}, filepath.Join(bin, "gpcs")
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

// setupTimeout is how long a cluster may take to form, and the tutorial's web site to respond.
const setupTimeout = time.Minute

// Setup creates a cluster of all nodes, without printing anything, and waits until they are online.
func (c *Cluster) Setup() error {
	all := strings.Join(c.Nodes(), " ")
	err := c.runQuietly(
		"pcs host auth "+all+" -u hacluster -p "+sandbox.Password,
		"pcs cluster setup my_cluster "+all,
		"pcs cluster start --all",
		"pcs cluster enable --all",
		"pcs property set stonith-enabled=false",
	)
	if err != nil {
		return err
	}
	return c.AwaitOnline(setupTimeout, c.Nodes()...)
}

// Tutorial calls Setup and then Resources.
func (c *Cluster) Tutorial() error {
	if err := c.Setup(); err != nil {
		return err
	}
	return c.Resources()
}

// Resources creates the tutorial's resources and waits until the web site responds.
func (c *Cluster) Resources() error {
	lines := []string{
		"pcs resource create virtual_ip ocf:heartbeat:IPaddr2 ip=" + VIP + " cidr_netmask=24 op monitor interval=30s",
		"pcs resource create web_server ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf op monitor timeout=20s interval=10s",
		"pcs constraint colocation add web_server with virtual_ip INFINITY",
		"pcs constraint order virtual_ip then web_server",
	}
	if len(c.Nodes()) == 2 && c.QnetdNode == "" {
		lines = append(lines, "pcs property set no-quorum-policy=ignore")
	}
	if err := c.runQuietly(lines...); err != nil {
		return err
	}
	if _, err := c.AwaitSite(setupTimeout); err != nil {
		return err
	}
	return c.AwaitSettled(setupTimeout)
}

// runQuietly runs commands on node1. If one fails, the error includes its output.
func (c *Cluster) runQuietly(lines ...string) error {
	for _, line := range lines {
		var output bytes.Buffer
		if err := c.Type(&output, "node1", line); err != nil {
			return fmt.Errorf("%w\n%s", err, output.String())
		}
	}
	return nil
}
