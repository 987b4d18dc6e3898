package daemons

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/auth"
	"gpcs/internal/daemon"
	"gpcs/internal/daemon/remotehost"
	"gpcs/internal/history"
	"gpcs/test/internal/simhost"
	"gpcs/test/safety/oracle"
)

// restartDelay is how long systemd waits before it restarts gpcsd.
const restartDelay = 100 * time.Millisecond

var clusterKey = strings.Repeat("k", 256)

// cluster is a running layout. It lives in one synctest bubble.
type cluster struct {
	layout
	dir       string // holds the files of all hosts, and the alert agent
	world     *simhost.World
	nodes     []*node         // the members come first
	witness   *node           // nil unless the layout has one
	outsiders []*simhost.Host // other hosts

	overrides sync.Map // an agentOverride by the agent's name

	mu sync.Mutex // guards the following, and the nodes; never held during a wait
	observer
	agents   agentState
	admin    adminState
	faults   faultState
	schedule stepState
}

// services is the state of a node's cluster services that the administrator has asked for.
type services int

const (
	running   services = iota
	stopped            // by an acknowledged command
	uncertain          // a command is in progress, or has failed
)

// node is a host with its daemon and its services.
type node struct {
	*simhost.Host
	isMember bool
	daemon   *simhost.Process // nil while gpcsd is down
	// downtime replaces restartDelay for the next restart, if it is longer.
	downtime time.Duration
	services services
	// mayStop is true from a failed stop until the next start, by a command or at boot. The node may still complete it.
	// isShuttingDown is true if the node was still trying when it was last asked.
	mayStop, isShuttingDown bool
	// mayStart is true if the node could not tell at its boot whether cluster services are enabled. Its next daemon can.
	mayStart bool
	// isJoining is true from a start of cluster services by a command until the cluster is next at rest.
	isJoining bool
	// hasSeenAll is true if the cluster has been at rest with all members since this node's cluster services started.
	hasSeenAll bool
	instances  map[string]*instance // the running services, by resource
	// vanished holds the instances that have ended without a stop, until an agent has reported that.
	vanished map[string]*instance
	// leftRunning lists the resources that were active when cluster services stopped, until they start again.
	leftRunning []string
	isHung      bool
	diskFaults  int    // the number of faults that its disk has now
	isCutOff    bool   // from its storage
	score       string // the promotion score that the agent has set, or "" if it has none or does not know
	// isolatedAt is when the node lost its contact with all other members. It is zero while it has some.
	isolatedAt time.Time
}

// certificate is shared by all nodes, because generating a key is slow. Each bubble begins in the year 2000.
var certificate = sync.OnceValue(func() [2][]byte {
	cert, key, err := auth.NewCertificate("node", time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC))
	check(err)
	return [2][]byte{cert, key}
})

// newCluster boots a cluster whose files are in dir.
func newCluster(dir string, l layout, t *trace) *cluster {
	c := &cluster{layout: l, dir: dir, world: simhost.NewWorld(dir), observer: observer{began: time.Now(), trace: t}}
	c.note("layout %+v", l)
	c.setMembersLocked(l.memberNames())
	c.observeConfigLocked(parseConfiguration([]byte(l.cib(alertAgent))))
	c.explainLocked("the boot", oracle.Scope{Everything: true})
	for _, name := range l.memberNames() {
		c.addNode(name, true)
	}
	if l.remote {
		c.addNode(remoteNode, false)
	}
	if l.guest {
		guest := c.addNode(guestNode, false)
		c.world.Quietly(guest.PowerOff)
	}
	if l.isProtected {
		c.witness = &node{Host: c.world.AddHost(witnessHost, nil)}
		installWitness(c.witness.Host)
		c.startDaemon(c.witness)
	}
	c.world.OnAddress(func(h *simhost.Host, _ netip.Addr, _ bool) {
		c.locked(func() { c.observeAddressesLocked(c.node(h.Name)) })
	})
	var members []*simhost.Host
	for _, n := range c.nodes[:l.members] {
		members = append(members, n.Host)
	}
	authenticateHosts(members...)
	for _, n := range c.nodes {
		c.startDaemon(n)
	}
	return c
}

func (c *cluster) addNode(name string, isMember bool) *node {
	n := &node{isMember: isMember, instances: map[string]*instance{}, vanished: map[string]*instance{}}
	n.Host = c.world.AddHost(name, func(p *simhost.Process, cmd simhost.Command) (string, int) { return c.runAgent(n, p, cmd) })
	root := n.Root()
	files := map[string]string{root.PacemakerAuthkey(): strings.Repeat("r", 256), root.Join("/usr/sbin/" + fenceAgent): "", filepath.Join(c.dir, alertAgent): "",
		root.Join("/etc/passwd"): fmt.Sprintf("hacluster:x:%d:%d::/:\n", os.Getuid(), os.Getgid()),
		root.Join("/etc/group"):  fmt.Sprintf("haclient:x:%d:\n", os.Getgid())}
	for _, agent := range []string{serviceAgent, databaseAgent, machineAgent, webServerAgent} {
		files[filepath.Join(root.OCFDir(providerOf(agent)), agent)] = ""
	}
	if isMember {
		files[root.CorosyncConf()], files[root.CorosyncAuthkey()], files[root.CIB()] = c.corosyncConf(c.memberIDs()), clusterKey, c.cib(filepath.Join(c.dir, alertAgent))
		files[root.Certificate()], files[root.CertificateKey()] = string(certificate()[0]), string(certificate()[1])
		files[systemd.EnabledMarker(root)] = ""
	}
	for name, text := range files {
		check(os.MkdirAll(filepath.Dir(name), 0o755))
		check(os.WriteFile(name, []byte(text), 0o700))
	}
	if c.isProtected && isMember {
		installProtectedMember(n.Host, c.tolerance())
		n.OnReset(func() {
			c.note("* %s resets itself", n.Name)
			c.emit(oracle.Event{Kind: oracle.Fence, Node: n.Name, Name: oracle.Reset})
			c.switchOff(n)
			time.AfterFunc(bootTime, func() { c.boot(n) })
		})
	}
	n.OnReboot(func() {
		c.switchOff(n)
		time.AfterFunc(bootTime, func() { c.boot(n) })
	})
	c.nodes = append(c.nodes, n)
	return n
}

// hosts returns the nodes and the witness.
func (c *cluster) hosts() []*node {
	if c.witness != nil {
		return append(slices.Clip(c.nodes), c.witness)
	}
	return c.nodes
}

func (c *cluster) node(name string) *node {
	for _, n := range c.hosts() {
		if n.Name == name {
			return n
		}
	}
	panic("no node " + name)
}

// startDaemon starts gpcsd unless it runs or the host is off. Like systemd, it starts the daemon again whenever it exits.
func (c *cluster) startDaemon(n *node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n.daemon != nil || c.ended || !n.IsOn() || n.isHung {
		return
	}
	p := n.Go(func(p *simhost.Process) {
		if err := c.runDaemon(n, p); err != nil && !p.Killed() {
			c.violate("gpcsd on %s failed: %v", n.Name, err)
		}
	})
	if n.daemon = p; n.mayStart && n.services == stopped {
		n.services = uncertain
		c.emitLocked(oracle.Event{Kind: oracle.Join, Node: n.Name})
	}
	c.emitLocked(oracle.Event{Kind: oracle.DaemonUp, Node: n.Name})
	go func() {
		<-p.Done()
		c.mu.Lock()
		delay := max(restartDelay, n.downtime)
		if n.downtime = 0; n.daemon == p {
			n.daemon = nil
		}
		c.mu.Unlock()
		time.Sleep(delay)
		c.startDaemon(n)
	}()
}

func (c *cluster) runDaemon(n *node, p *simhost.Process) error {
	root, log := n.Root(), slog.New(slog.NewTextHandler(logWriter{c, p}, &slog.HandlerOptions{ReplaceAttr: withoutTime}))
	if n == c.witness {
		return runWitness(p, log)
	}
	check(os.MkdirAll(filepath.Dir(root.Socket()), 0o755))
	if !n.isMember {
		return remotehost.Run(p.Context(), remotehost.Options{Root: root, Log: log, Machine: p, Host: n.Name, Address: ":3121"})
	}
	d, err := daemon.New(daemon.Options{Root: root, Log: log, Machine: p, Host: n.Name, History: history.DefaultLimit})
	if err != nil {
		return err
	}
	return d.Run(p.Context())
}

// switchOff switches off a node, and the guest node if it runs there. It is not a fault by itself; see powerOff.
func (c *cluster) switchOff(n *node) {
	c.world.Quietly(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if n.instances["vm"] != nil {
			c.switchOffLocked(c.node(guestNode))
		}
		c.switchOffLocked(n)
	})
}

func (c *cluster) switchOffLocked(n *node) {
	if !n.IsOn() {
		return
	}
	c.note("* %s is off", n.Name)
	n.PowerOff()
	c.emitLocked(oracle.Event{Kind: oracle.PowerOff, Node: n.Name})
	n.daemon, n.score, n.hasSeenAll, n.isHung, c.agents.lastChange = nil, "", false, false, time.Now()
	for rsc, i := range n.instances {
		n.vanished[rsc] = i
	}
	clear(n.instances)
	c.agents.failures = slices.DeleteFunc(c.agents.failures, func(f failure) bool { return f.node == n && n.isMember && f.action == "stop" })
}

func (c *cluster) boot(n *node) {
	isOff := false
	c.locked(func() {
		if isOff = !n.IsOn() && !c.ended; !isOff {
			return
		}
		c.note("* %s boots", n.Name)
		n.PowerOn()
		c.emitLocked(oracle.Event{Kind: oracle.PowerOn, Node: n.Name})
		c.agents.lastChange = time.Now()
		if _, err := os.Stat(systemd.EnabledMarker(n.Root())); !errors.Is(err, fs.ErrNotExist) || !n.isMember {
			n.services, n.leftRunning, n.mayStop = running, nil, false
			if err != nil && n.isMember { // its disk has failed
				n.services, n.mayStart = uncertain, true
			}
			c.injectAbsencesLocked()
			c.explainLocked("the boot of "+n.Name, oracle.Scope{Nodes: []string{n.Name}})
		} else {
			n.services = stopped
			c.emitLocked(oracle.Event{Kind: oracle.Leave, Node: n.Name})
		}
	})
	if isOff {
		c.startDaemon(n)
	}
}

// end switches all nodes off, and lets the goroutines of their processes return.
func (c *cluster) end() {
	c.locked(func() { c.ended, c.schedule.armed = true, nil })
	for _, n := range c.hosts() {
		c.switchOff(n)
	}
	for _, host := range c.outsiders {
		c.world.Quietly(host.PowerOff)
	}
	time.Sleep(time.Hour)
}

func (c *cluster) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// logWriter adds the log of a daemon to the trace, until the daemon is killed.
type logWriter struct {
	c *cluster
	p *simhost.Process
}

func (w logWriter) Write(line []byte) (int, error) {
	if !w.p.Killed() {
		w.c.note("        | %s %s", w.p.Host.Name, bytes.TrimSpace(line))
	}
	return len(line), nil
}

func withoutTime(_ []string, a slog.Attr) slog.Attr {
	if a.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return a
}

// check panics on an error of the real machine, such as a full disk.
func check(err error) {
	if err != nil {
		panic(err)
	}
}
