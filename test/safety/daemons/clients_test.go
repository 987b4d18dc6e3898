package daemons

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/test/internal/simhost"
)

// runCLI runs pcs or a Pacemaker tool in the process p, and returns its output and exit status.
func runCLI(p *simhost.Process, program string, args ...string) (string, int) {
	var output lockedBuilder
	env := console.Env{Stdin: strings.NewReader(""), Stdout: &output, Stderr: &output, Root: p.Host.Root(), Machine: p}
	code, isTool := cli.RunTool(p.Context(), env, program, args)
	if !isTool {
		code = cli.Main(p.Context(), env, args)
	}
	return strings.TrimSpace(output.text.String()), code
}

type lockedBuilder struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *lockedBuilder) Write(text []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(text)
}

// pcs runs a command line that the oracle need not know of; see administer.
func (c *cluster) pcs(n *node, line string) (output string, ok bool) {
	return c.runPCS(n, strings.Fields(line))
}

// runPCS runs pcs on a node. A command that loses its power fails. One that does not end gets SIGTERM.
func (c *cluster) runPCS(n *node, args []string) (output string, ok bool) {
	code := 0
	var text string
	p := n.Go(func(p *simhost.Process) { text, code = runCLI(p, "pcs", args...) })
	defer time.AfterFunc(commandTimeout, p.Terminate).Stop()
	if <-p.Done(); p.Killed() {
		return "the node lost its power", false
	}
	return text, code == 0
}

// openIdleConnection connects to a node's API and sends nothing, as a browser or a port check does.
func openIdleConnection(from, to *node) {
	from.Go(func(p *simhost.Process) {
		if conn, err := p.Dial(p.Context(), &net.Dialer{}, "tcp", to.Name+":2224"); err == nil {
			_, _ = conn.Read(make([]byte, 1)) // returns when the daemon closes the connection
		}
	})
}

// state returns the state that a node's daemon reports.
func (c *cluster) state(name string) (state api.State, err error) {
	err = fmt.Errorf("%s has no power", name)
	<-c.node(name).Go(func(p *simhost.Process) {
		daemon := client.New(client.Options{Root: p.Host.Root(), Machine: p, Timeout: time.Second})
		defer daemon.Close()
		state, err = daemon.Local().State(context.Background())
	}).Done()
	return state, err
}
