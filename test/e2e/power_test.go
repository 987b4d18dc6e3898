package e2e

import (
	"bufio"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// powerAgent is a fence agent that forwards each action to the test, over a socket in the shared program directory.
const powerAgent = `#!/usr/bin/python3
import socket, sys
if len(sys.argv) > 1:
    print("""<?xml version="1.0"?><resource-agent name="fence_power" shortdesc="power switch of the tests">
<longdesc>power switch of the tests</longdesc><parameters>
<parameter name="action" required="1"><content type="string" default="reboot"/></parameter>
<parameter name="plug" required="1"><content type="string"/></parameter>
<parameter name="method" required="0"><content type="string" default="onoff"/></parameter>
<parameter name="socket" required="0"><content type="string"/></parameter>
<parameter name="board" required="0"><content type="string"/></parameter></parameters>
<actions><action name="on"/><action name="off"/><action name="reboot"/><action name="status"/>
<action name="monitor"/><action name="metadata"/></actions></resource-agent>""")
    sys.exit(0)
options = dict(line.rstrip("\n").split("=", 1) for line in sys.stdin if "=" in line)
s = socket.socket(socket.AF_UNIX)
s.connect(options["socket"])
s.sendall((options["action"] + " " + options.get("plug", "-") + " " + options.get("board", "bmc") + "\n").encode())
words = s.makefile().readline().split(" ", 1)
if len(words) > 1:
    sys.stderr.write(words[1])
sys.exit(int(words[0]))
`

// powerSwitch controls the power of a sandbox's nodes on behalf of powerAgent.
type powerSwitch struct {
	c *failover.Cluster

	mu           sync.Mutex
	lie          bool        // report success without powering off
	unreachable  bool        // fail every request
	brokenDevice string      // fail the requests for the device with this name
	allowOn      func() bool // called before a node is powered on; false fails the request
	suppliesOff  []string    // power supplies that are off, such as "pdu-a node1"; each node has two
	log          []string    // completed actions, such as "off node1"
	at           []time.Time
}

func newPowerSwitch(t *testing.T, c *failover.Cluster) *powerSwitch {
	t.Helper()
	p := &powerSwitch{c: c}
	l, err := net.Listen("unix", filepath.Join(binDir, c.Name()+".sock"))
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			wg.Go(func() { p.serve(conn) })
		}
	})
	t.Cleanup(func() { l.Close(); wg.Wait() })
	return p
}

func (p *powerSwitch) serve(conn net.Conn) {
	defer conn.Close()
	line, err := bufio.NewReader(conn).ReadString('\n')
	fields := strings.Fields(line)
	if err != nil || len(fields) != 3 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch board := fields[2]; {
	case p.unreachable || board == p.brokenDevice:
		fmt.Fprintln(conn, "1 no route to the power switch")
	case strings.HasPrefix(board, "pdu-"):
		fmt.Fprintln(conn, p.supply(fields[0], fields[1], board))
	default:
		fmt.Fprintln(conn, p.act(fields[0], fields[1]))
	}
}

// supply switches one of a machine's two power supplies.
func (p *powerSwitch) supply(action, node, pdu string) string {
	this := pdu + " " + node
	off := func(supply string) bool { return slices.Contains(p.suppliesOff, supply) }
	switch action {
	case "status":
		if off(this) {
			return "2"
		}
		return "0"
	case "off":
		if !off(this) {
			p.suppliesOff = append(p.suppliesOff, this)
		}
		if off("pdu-a "+node) && off("pdu-b "+node) {
			return p.act("off", node)
		}
	case "on":
		p.suppliesOff = slices.DeleteFunc(p.suppliesOff, func(s string) bool { return s == this })
		return p.act("on", node)
	}
	return "0"
}

func (p *powerSwitch) act(action, node string) string {
	state, _ := p.c.Sandbox.State(node)
	switch action {
	case "monitor":
		return "0"
	case "status":
		if state == sandbox.Off {
			return "2"
		}
		return "0"
	case "off":
		if !p.lie && state != sandbox.Off {
			if _, err := p.c.Kill(node); err != nil {
				return "1 " + err.Error()
			}
			p.log, p.at = append(p.log, "off "+node), append(p.at, time.Now())
		}
		return "0"
	case "on":
		if p.allowOn != nil && !p.allowOn() {
			return "1 the board is busy"
		}
		if state == sandbox.Off {
			if err := p.c.Boot(node); err != nil {
				return "1 " + err.Error()
			}
			p.log, p.at = append(p.log, "on "+node), append(p.at, time.Now())
		}
		return "0"
	}
	return "1 unknown action " + action
}

// poweredOff returns the nodes that were powered off, in order.
func (p *powerSwitch) poweredOff() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var nodes []string
	for _, l := range p.log {
		if node, ok := strings.CutPrefix(l, "off "); ok {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// events returns the actions since the last call of clear, in order.
func (p *powerSwitch) events() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.log)
}

func (p *powerSwitch) clear() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.log, p.at = nil, nil
}

func (p *powerSwitch) setFaults(out, lie bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unreachable, p.lie = out, lie
}

// socket returns the agent parameter that names the switch's socket.
func (p *powerSwitch) socket() string { return "socket=/usr/lib/gpcs/" + p.c.Name() + ".sock" }

// newFencedCluster creates the tutorial's cluster with the power switch as its fence device. A fencing delay makes
// node2 the survivor of a split brain.
func newFencedCluster(t *testing.T, n int) (*failover.Cluster, *powerSwitch) {
	t.Helper()
	c := newTutorialCluster(t, n)
	p := newPowerSwitch(t, c)
	p.createDevices(t)
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true", "no-quorum-policy=stop")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	return c, p
}

// createDevices installs the agent and creates a fence device for each node.
func (p *powerSwitch) createDevices(t *testing.T) {
	t.Helper()
	c := p.c
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_power", powerAgent)
	}
	for _, node := range c.Nodes() {
		argv := []string{"pcs", "stonith", "create", "fence-" + node, "fence_power", p.socket(), "pcmk_host_list=" + node}
		if node == "node2" {
			argv = append(argv, "pcmk_delay_base=3s")
		}
		must(t, c, "node1", argv...)
		must(t, c, "node1", "pcs", "constraint", "location", "fence-"+node, "avoids", node)
	}
}
