package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"

	"gpcs/internal/cli/console"
	"gpcs/internal/sandbox"
)

const sandboxUsage = `
Usage: gpcs sandbox [--name NAME] COMMAND...
Run a test cluster of complete nodes on this machine. Requires root.
The nodes are named node1, node2, ... and have the addresses 192.168.1.10,
192.168.1.11, ... The user hacluster has the password 'hacluster'. 'client' is
an additional machine on the same network, with the address 192.168.1.1.

Options:
    --name NAME
        Use this sandbox instead of the one named 'default'.

Commands:
    up [-n NUMBER] [--bare] [--bmc] [--watchdog]
        Create NUMBER nodes (default 3), power them on and start gpcsd on each.
        --bare      Do not start gpcsd.
        --bmc       Give each node a BMC that supports IPMI over LAN, at
                    192.168.2.10 for node1, 192.168.2.11 for node2, and so on.
                    The user is 'admin' and the password is 'secret'. The BMCs
                    are on a separate network, which 'cut' does not affect.
        --watchdog  Give each node a watchdog, /dev/watchdog, which powers the
                    node off if it is not fed.
    down
        Power off all nodes and delete them and their disks.
    list
        Show all sandboxes and their nodes.
    exec NODE|client COMMAND...
        Run a command on a node and return its exit status.
    shell NODE|client
        Open a shell on a node.
    kill NODE
        Power a node off without shutting it down. Its disk is kept.
    start NODE
        Power a node on again.
    cut NODE
        Drop all packets to and from a node. Its network link stays up.
    heal NODE
        Reconnect a node after 'cut'.
    pause NODE
        Suspend all processes on a node (SIGSTOP).
    resume NODE
        Resume the processes on a node after 'pause'.
`

// sandboxCall holds the state of one "gpcs sandbox" command. It has its own parser instead of console.ParseCommandLine,
// because the options of the command that exec runs must be passed through.
type sandboxCall struct {
	console.Env
	name     string
	nodes    int
	bare     bool
	bmc      bool
	watchdog bool
}

// sandboxMain runs "gpcs sandbox" and returns the exit status. argv holds the arguments after "sandbox".
func sandboxMain(ctx context.Context, env console.Env, argv []string) int {
	c := &sandboxCall{Env: env, name: "default", nodes: 3}
	rest, err := c.parseOptions(argv)
	if err == nil && len(rest) > 0 && rest[0] == "up" {
		var extra []string
		extra, err = c.parseOptions(rest[1:])
		rest = append(rest[:1], extra...)
	}
	if err != nil {
		fmt.Fprintf(env.Stderr, "Error: %v\n", err)
		return 1
	}
	status, err := c.run(ctx, rest)
	switch {
	case errors.Is(err, console.ErrUsage):
		fmt.Fprint(env.Stderr, sandboxUsage)
		return 1
	case err != nil:
		fmt.Fprintf(env.Stderr, "Error: %v\n", err)
		return max(status, 1)
	}
	return status
}

// parseOptions consumes the options at the start of args and returns the remaining arguments.
func (c *sandboxCall) parseOptions(args []string) ([]string, error) {
	for len(args) > 0 {
		switch arg := args[0]; arg {
		case "--bare":
			c.bare = true
			args = args[1:]
		case "--bmc":
			c.bmc = true
			args = args[1:]
		case "--watchdog":
			c.watchdog = true
			args = args[1:]
		case "-n", "--name":
			if len(args) < 2 {
				return nil, fmt.Errorf("option %s requires argument", arg)
			}
			if arg == "--name" {
				c.name = args[1]
			} else if n, err := strconv.Atoi(args[1]); err == nil {
				c.nodes = n
			} else {
				return nil, fmt.Errorf("-n takes a number of nodes, not '%s'", args[1])
			}
			args = args[2:]
		default:
			return args, nil
		}
	}
	return nil, nil
}

func (c *sandboxCall) run(ctx context.Context, args []string) (int, error) {
	if len(args) == 0 {
		return 0, console.ErrUsage
	}
	switch name := args[0]; {
	case name == "help" || name == "-h" || name == "--help":
		fmt.Fprint(c.Stdout, sandboxUsage)
		return 0, nil
	case name == "up" && len(args) == 1:
		return 0, c.up()
	case name == "down" && len(args) == 1:
		return 0, sandbox.Down(c.name)
	case name == "list" && len(args) == 1:
		return 0, c.list()
	case len(args) < 2:
		return 0, console.ErrUsage
	case name == "exec" && len(args) > 2:
		return c.exec(ctx, args[1], args[2:])
	case name == "shell" && len(args) == 2:
		return c.exec(ctx, args[1], []string{"bash"})
	case len(args) == 2:
		return 0, c.runNodeCommand(name, args[1])
	}
	return 0, console.ErrUsage
}

func (c *sandboxCall) up() error {
	bin, command, err := nodePrograms(c.bare)
	if err != nil {
		return err
	}
	s, err := sandbox.Up(sandbox.Options{Name: c.name, Nodes: c.nodes, BMC: c.bmc, Watchdog: c.watchdog, Journal: true, BinDir: bin, Command: command})
	if err != nil {
		return err
	}
	return c.show(s)
}

// nodePrograms returns the directory of this executable and the command that each node runs at boot. The command is nil
// if bare is true.
func nodePrograms(bare bool) (bin string, command []string, err error) {
	self, err := os.Executable()
	if err != nil {
		return "", nil, err
	}
	if self, err = filepath.EvalSymlinks(self); err != nil {
		return "", nil, err
	}
	bin = filepath.Dir(self)
	if bare {
		return bin, nil, nil
	}
	if _, err := os.Stat(filepath.Join(bin, "gpcsd")); err != nil {
		return "", nil, fmt.Errorf("gpcsd was not found next to gpcs in %s. Run 'make build' to build both, or use --bare", bin)
	}
	return bin, []string{"gpcsd"}, nil
}

func (c *sandboxCall) list() error {
	names, err := sandbox.List()
	if err != nil {
		return err
	}
	for _, name := range names {
		s, err := sandbox.Open(name)
		if errors.Is(err, sandbox.ErrNotFound) {
			fmt.Fprintf(c.Stdout, "%s: incomplete; 'gpcs sandbox --name %s down' removes it\n", name, name)
			continue
		}
		if err != nil {
			return err
		}
		if err := c.show(s); err != nil {
			return err
		}
	}
	return nil
}

func (c *sandboxCall) show(s *sandbox.Sandbox) error {
	fmt.Fprintf(c.Stdout, "%s:\n", s.Name())
	for i, node := range s.Nodes() {
		state, err := s.State(node)
		if err != nil {
			return err
		}
		fmt.Fprintf(c.Stdout, "  %s %s %s\n", node, sandbox.Address(i+1), state)
	}
	return nil
}

// nodeCommands holds the sandbox subcommands whose only argument is a node.
var nodeCommands = map[string]func(s *sandbox.Sandbox, node string) error{
	"kill":   func(s *sandbox.Sandbox, node string) error { _, err := s.Kill(node); return err },
	"start":  (*sandbox.Sandbox).Boot,
	"cut":    func(s *sandbox.Sandbox, node string) error { _, err := s.Cut(node); return err },
	"heal":   (*sandbox.Sandbox).Heal,
	"pause":  (*sandbox.Sandbox).Pause,
	"resume": (*sandbox.Sandbox).Resume,
}

func (c *sandboxCall) runNodeCommand(name, node string) error {
	do, known := nodeCommands[name]
	if !known {
		return console.ErrUsage
	}
	s, err := sandbox.Open(c.name)
	if err != nil {
		return err
	}
	return do(s, node)
}

// exec runs a command on a node with this process's input and output.
func (c *sandboxCall) exec(ctx context.Context, node string, argv []string) (int, error) {
	s, err := sandbox.Open(c.name)
	if err != nil {
		return 0, err
	}
	cmd := s.Command(node, argv...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = c.Stdin, c.Stdout, c.Stderr
	if fd, ok := console.TerminalOf(c.Stdin); ok && argv[0] == "bash" {
		cmd.SysProcAttr.Foreground, cmd.SysProcAttr.Ctty = true, fd
	}
	if err := s.Start(node, cmd); err != nil {
		return exitStatusOf(err)
	}
	stop := context.AfterFunc(ctx, func() { _ = cmd.Process.Signal(unix.SIGTERM) })
	defer stop()
	return exitStatusOf(cmd.Wait())
}

func exitStatusOf(err error) (int, error) {
	status, ok := sandbox.ExitCode(err)
	var missing *exec.Error
	if !ok || errors.As(err, &missing) {
		return status, err
	}
	return status, nil
}
