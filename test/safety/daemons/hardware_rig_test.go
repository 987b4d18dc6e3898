package daemons

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/auth"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/internal/daemon"
	"gpcs/internal/history"
	"gpcs/test/internal/simhost"
	"gpcs/test/testutil/wait"
)

// rigTolerance is the tolerance of two nodes with the default token.
const rigTolerance = 6600 * time.Millisecond

var rigAddress = netip.MustParseAddr("192.0.2.100")

// rig is a pair with a virtual IP, for the tests of the simulated hardware. It restarts nothing after a fault.
type rig struct {
	t     *testing.T
	world *simhost.World
	// a has the virtual IP at first.
	a, b, witness *simhost.Host
	began         time.Time

	mu      sync.Mutex // guards the following
	daemons map[*simhost.Host]*simhost.Process
	log     strings.Builder
	holders []string // the hosts that have the virtual IP
	resetAt map[*simhost.Host]time.Time
	program simhost.Program // runs the commands of all hosts; nil unless a test has installed an agent
}

// runRig boots a pair, waits until the virtual IP is up, and runs script. A protected pair has watchdogs and a witness.
func runRig(t *testing.T, isProtected bool, script func(*rig)) {
	certificate()
	witnessCertificates()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, world: simhost.NewWorld(dir), began: time.Now(), daemons: map[*simhost.Host]*simhost.Process{},
			resetAt: map[*simhost.Host]time.Time{}}
		r.world.OnAddress(r.recordAddress)
		r.a, r.b, r.witness = r.addHost("node1"), r.addHost("node2"), r.addHost(witnessHost)
		defer r.end()
		if isProtected {
			installWitness(r.witness)
			r.startWitness()
		}
		for _, h := range []*simhost.Host{r.a, r.b} {
			r.installMember(h, isProtected)
			r.startDaemon(h)
		}
		r.awaitHolder(r.a)
		time.Sleep(5 * time.Second)
		script(r)
	})
}

func (r *rig) addHost(name string) *simhost.Host {
	h := r.world.AddHost(name, func(p *simhost.Process, c simhost.Command) (string, int) {
		r.mu.Lock()
		program := r.program
		r.mu.Unlock()
		if program == nil {
			return "", 1
		}
		return program(p, c)
	})
	h.AddWatchdog()
	h.OnReboot(func() {
		r.world.Quietly(h.PowerOff)
		time.Sleep(10 * time.Second)
		r.boot(h)
	})
	h.OnReset(func() {
		r.mu.Lock()
		r.resetAt[h] = time.Now()
		r.mu.Unlock()
		r.world.Quietly(h.PowerOff)
	})
	root := h.Root()
	writeFiles(map[string]string{root.Certificate(): string(certificate()[0]), root.CertificateKey(): string(certificate()[1]),
		root.Join("/etc/passwd"): fmt.Sprintf("hacluster:x:%d:%d::/:\n", os.Getuid(), os.Getgid()),
		root.Join("/etc/group"):  fmt.Sprintf("haclient:x:%d:\n", os.Getgid())})
	return h
}

func (r *rig) installMember(h *simhost.Host, isProtected bool) {
	quorum, properties := "quorum {\nprovider: corosync_votequorum\ntwo_node: 1\n}\n", `<nvpair id="p1" name="stonith-enabled" value="false"/>`
	if isProtected {
		installProtectedMember(h, rigTolerance)
		quorum, properties = witnessQuorum, fmt.Sprintf(`<nvpair id="p1" name="stonith-watchdog-timeout" value="%v"/>`, protectedWatchdogWait)
	}
	root := h.Root()
	writeFiles(map[string]string{root.CorosyncAuthkey(): strings.Repeat("k", 256), systemd.EnabledMarker(root): "",
		root.PacemakerAuthkey(): strings.Repeat("r", 256),
		root.CorosyncConf(): "totem {\nversion: 2\ncluster_name: lab\ntransport: knet\n}\n" + quorum +
			"nodelist {\nnode {\nring0_addr: node1\nname: node1\nnodeid: 1\n}\nnode {\nring0_addr: node2\nname: node2\nnodeid: 2\n}\n}\n",
		root.CIB(): `<cib validate-with="pacemaker-3.9" crm_feature_set="3.19.0" epoch="5" admin_epoch="0" num_updates="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">` + properties + `</cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes><resources>
<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="vip-params">
<nvpair id="vip-ip" name="ip" value="` + rigAddress.String() + `"/></instance_attributes>
<operations><op id="vip-monitor" name="monitor" interval="10s"/></operations></primitive></resources>
<constraints><rsc_location id="vip-on-node1" rsc="vip" node="node1" score="10"/></constraints></configuration><status/></cib>`})
}

func writeFiles(files map[string]string) {
	for name, text := range files {
		check(os.MkdirAll(filepath.Dir(name), 0o755))
		check(os.WriteFile(name, []byte(text), 0o600))
	}
}

func (r *rig) Write(line []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return fmt.Fprintf(&r.log, "%8.3f %s", time.Since(r.began).Seconds(), line)
}

func (r *rig) logOf(h *simhost.Host) *slog.Logger {
	return slog.New(slog.NewTextHandler(r, nil)).With("host", h.Name)
}

func (r *rig) startWitness() {
	r.witness.Go(func(p *simhost.Process) { r.checkExit(p, runWitness(p, r.logOf(p.Host))) })
}

func (r *rig) startDaemon(h *simhost.Host) {
	root := h.Root()
	check(os.MkdirAll(filepath.Dir(root.Socket()), 0o755))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.daemons[h] = h.Go(func(p *simhost.Process) {
		d, err := daemon.New(daemon.Options{Root: root, Log: r.logOf(h), Machine: p, Host: h.Name, History: history.DefaultLimit})
		if err == nil {
			err = d.Run(p.Context())
		}
		r.checkExit(p, err)
	})
}

func (r *rig) checkExit(p *simhost.Process, err error) {
	if err != nil && !p.Killed() {
		r.t.Errorf("a daemon on %s failed: %v", p.Host.Name, err)
	}
}

func (r *rig) boot(h *simhost.Host) {
	h.PowerOn()
	r.startDaemon(h)
}

func (r *rig) crashDaemon(h *simhost.Host) {
	r.mu.Lock()
	p := r.daemons[h]
	r.mu.Unlock()
	r.world.Quietly(func() { h.Crash(p) })
}

func (r *rig) isolate(h *simhost.Host) {
	for _, other := range []*simhost.Host{r.a, r.b, r.witness} {
		r.world.SetCut(h, other, other != h)
	}
}

// pcs runs a command and returns its output. It ends the test if the command fails.
func (r *rig) pcs(h *simhost.Host, line string) string {
	r.t.Helper()
	return r.pcsWithStatus(h, line, 0)
}

func (r *rig) pcsWithStatus(h *simhost.Host, line string, want int) string {
	r.t.Helper()
	var output strings.Builder
	code := -1
	<-h.Go(func(p *simhost.Process) {
		ctx, cancel := context.WithTimeout(p.Context(), 5*time.Minute)
		defer cancel()
		env := console.Env{Stdin: strings.NewReader(""), Stdout: &output, Stderr: &output, Root: h.Root(), Machine: p}
		code = cli.Main(ctx, env, strings.Fields(line))
	}).Done()
	if r.t.Logf("pcs %s on %s:\n%s", line, h.Name, &output); code != want {
		r.t.Fatalf("pcs %s on %s: status %d, want %d", line, h.Name, code, want)
	}
	return output.String()
}

// authenticateHosts gives each host the tokens of all hosts, as "pcs host auth" does.
func authenticateHosts(hosts ...*simhost.Host) {
	const token = "00000000-0000-4000-8000-000000000000"
	known := auth.KnownHosts{FormatVersion: 1, DataVersion: 1, Hosts: map[string]auth.Host{}}
	for _, h := range hosts {
		known.Hosts[h.Name] = auth.Host{Token: token, Dests: []auth.Dest{{Addr: h.Name, Port: auth.DefaultPort}}}
	}
	for _, h := range hosts {
		check(os.MkdirAll(h.Root().PcsdDir(), 0o755))
		check(auth.NewTokens(h.Root().PcsUsers()).Add(auth.Superuser, token, time.Now()))
		check(known.Save(h.Root().KnownHosts()))
	}
}

func (r *rig) recordAddress(h *simhost.Host, a netip.Addr, isPresent bool) {
	fmt.Fprintf(r, "%s has %s: %t\n", h.Name, a, isPresent)
	r.mu.Lock()
	defer r.mu.Unlock()
	if !isPresent {
		r.holders = slices.DeleteFunc(r.holders, func(name string) bool { return name == h.Name })
	} else if r.holders = append(r.holders, h.Name); len(r.holders) > 1 {
		r.t.Errorf("%s is on %v, want one host", a, r.holders)
	}
}

func (r *rig) await(want string, holds func() bool) {
	r.t.Helper()
	if err := wait.Poll(2*time.Minute, 100*time.Millisecond, func() error {
		r.mu.Lock()
		defer r.mu.Unlock()
		if !holds() {
			return fmt.Errorf("timed out waiting for %s", want)
		}
		return nil
	}); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) awaitHolder(h *simhost.Host) {
	r.t.Helper()
	r.await("the virtual IP on "+h.Name, func() bool { return slices.Equal(r.holders, []string{h.Name}) })
}

// expectReset checks that a host is reset at least earliest and at most latest after since.
func (r *rig) expectReset(h *simhost.Host, since time.Time, earliest, latest time.Duration) {
	r.t.Helper()
	var delay time.Duration
	r.await("the reset of "+h.Name, func() bool { delay = r.resetAt[h].Sub(since); return !r.resetAt[h].IsZero() })
	if delay < earliest || delay > latest {
		r.t.Errorf("%s was reset after %v, want %v to %v", h.Name, delay, earliest, latest)
	}
}

// expectSteady checks that no host is reset in the next minute, and that h then has the virtual IP.
func (r *rig) expectSteady(h *simhost.Host) {
	r.t.Helper()
	time.Sleep(time.Minute)
	if !r.a.IsOn() || !r.b.IsOn() || len(h.VirtualIPs()) != 1 {
		r.t.Errorf("power = %t and %t, addresses of %s = %v, want power and the virtual IP", r.a.IsOn(), r.b.IsOn(), h.Name, h.VirtualIPs())
	}
}

func (r *rig) end() {
	r.mu.Lock()
	if r.t.Failed() {
		r.t.Log(r.log.String())
	}
	r.mu.Unlock()
	for _, h := range []*simhost.Host{r.a, r.b, r.witness} {
		r.world.Quietly(h.PowerOff)
	}
	time.Sleep(time.Hour) // the goroutines of the killed processes return
}
