package daemons

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/auth"
	"gpcs/internal/daemon"
	"gpcs/internal/daemon/remotehost"
	"gpcs/internal/history"
	"gpcs/test/internal/causes"
	"gpcs/test/internal/simhost"
)

// restartDelay is how long systemd waits before it restarts gpcsd.
const restartDelay = 100 * time.Millisecond

var clusterKey = strings.Repeat("k", 256)

// cluster is a running layout. It lives in one synctest bubble.
type cluster struct {
	layout
	seed      uint64 // selects the durations of the agents
	dir       string // holds the files of all hosts, and the alert agent
	world     *simhost.World
	nodes     []*node         // the members come first
	outsiders []*simhost.Host // hosts without gpcs
	began     time.Time
	trace     *trace

	faults []causes.Fault // the injected faults

	overrides sync.Map // an agentOverride by the agent's name

	mu         sync.Mutex // guards the following, and the nodes; never held during a wait
	want       intent
	calls      []call
	alerts     []string
	isHarmless bool // the current step must cause no agent call
	// optionalAlerts lists the alerts that the current step may or may not cause, even without a restart.
	optionalAlerts []string
	nodeIDs        []int                    // of the members in corosync.conf
	onCall         func(c call, ended bool) // may be nil
	lastChange     time.Time                // when an agent last did something other than a monitor
	running        int                      // such agents
	violations     []string
	ended          bool

	highestEpoch      int64 // after an acknowledged change; see session.configure
	mayHaveUsedOldCIB bool
}

// node is a host with its daemon and its services.
type node struct {
	*simhost.Host
	isMember bool
	daemon   *simhost.Process // nil while gpcsd is down
	// downtime replaces restartDelay for the next restart, if it is longer.
	downtime  time.Duration
	instances map[string]*instance // the running services, by resource
	isCutOff  bool                 // from its storage
	failNext  map[string]bool      // the actions that fail once, as "RESOURCE ACTION"
	score     string               // the promotion score that the agent has set, or "" if it has none or does not know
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
func newCluster(dir string, l layout, seed uint64, t *trace) *cluster {
	c := &cluster{layout: l, seed: seed, dir: dir, world: simhost.NewWorld(dir), began: time.Now(), trace: t, want: newIntent(),
		nodeIDs: l.memberIDs()}
	c.note("layout %+v", l)
	for i := range l.members {
		c.addNode(memberName(i), true)
	}
	if l.remote {
		c.addNode(remoteNode, false)
	}
	if l.guest {
		guest := c.addNode(guestNode, false)
		c.world.Quietly(guest.PowerOff)
	}
	for _, n := range c.nodes {
		c.startDaemon(n)
	}
	return c
}

func (c *cluster) addNode(name string, isMember bool) *node {
	n := &node{isMember: isMember, instances: map[string]*instance{}, failNext: map[string]bool{}}
	n.Host = c.world.AddHost(name, func(p *simhost.Process, cmd simhost.Command) (string, int) { return c.runAgent(n, p, cmd) })
	root := n.Root()
	files := map[string]string{root.PacemakerAuthkey(): strings.Repeat("r", 256), root.Join("/usr/sbin/" + fenceAgent): "", filepath.Join(c.dir, alertAgent): "",
		root.Join("/etc/passwd"): fmt.Sprintf("hacluster:x:%d:%d::/:\n", os.Getuid(), os.Getgid()),
		root.Join("/etc/group"):  fmt.Sprintf("haclient:x:%d:\n", os.Getgid())}
	for _, agent := range []string{serviceAgent, databaseAgent, machineAgent} {
		files[filepath.Join(root.OCFDir("sim"), agent)] = ""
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
	c.nodes = append(c.nodes, n)
	return n
}

func (c *cluster) node(name string) *node {
	for _, n := range c.nodes {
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
	if n.daemon != nil || c.ended || !n.IsOn() {
		return
	}
	p := n.Go(func(p *simhost.Process) {
		if err := c.runDaemon(n, p); err != nil && !p.Killed() {
			c.violate("gpcsd on %s failed: %v", n.Name, err)
		}
	})
	n.daemon = p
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

// restart sends SIGTERM or SIGKILL to gpcsd, if it runs.
func (c *cluster) restart(n *node, kill bool) {
	c.world.Quietly(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		switch {
		case n.daemon == nil:
		case kill:
			c.note("* SIGKILL for gpcsd on %s", n.Name)
			n.Crash(n.daemon)
		default:
			c.note("* SIGTERM for gpcsd on %s", n.Name)
			n.daemon.Terminate()
		}
	})
}

// powerOff switches off a node, and the guest node if it runs there.
func (c *cluster) powerOff(n *node) {
	c.world.Quietly(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if n.instances["vm"] != nil {
			c.powerOffLocked(c.node(guestNode))
		}
		c.powerOffLocked(n)
	})
}

func (c *cluster) powerOffLocked(n *node) {
	if n.IsOn() {
		c.note("* %s is off", n.Name)
		n.PowerOff()
		n.daemon, n.score, c.lastChange = nil, "", time.Now()
		clear(n.instances)
		delete(c.want.stopped, n.Name) // cluster services are enabled
	}
}

func (c *cluster) boot(n *node) {
	if !n.IsOn() && !c.hasEnded() {
		c.note("* %s boots", n.Name)
		n.PowerOn()
		c.startDaemon(n)
	}
}

func (c *cluster) hasEnded() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ended
}

// end switches all nodes off, and lets the goroutines of their processes return.
func (c *cluster) end() {
	c.locked(func() { c.ended, c.onCall = true, nil })
	for _, n := range c.nodes {
		c.powerOff(n)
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

// violate records a failed check. The caller must not hold c.mu.
func (c *cluster) violate(format string, args ...any) {
	c.locked(func() { c.violateLocked(format, args...) })
}

func (c *cluster) violateLocked(format string, args ...any) {
	if !c.ended {
		c.note("VIOLATION: "+format, args...)
		c.violations = append(c.violations, fmt.Sprintf(format, args...))
	}
}

func (c *cluster) note(format string, args ...any) {
	c.trace.add(fmt.Sprintf("%8.3f %s\n", time.Since(c.began).Seconds(), fmt.Sprintf(format, args...)))
}

// trace collects the events of a history and the logs of its daemons.
type trace struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (t *trace) add(line string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text.WriteString(line)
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
