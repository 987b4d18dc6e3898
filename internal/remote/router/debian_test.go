package router

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
	"gpcs/internal/remote/wire"
)

// stackRoot is the environment variable that names a Debian root directory with pacemaker-remoted, as in test/e2e.
const stackRoot = "GPCS_STACK_ROOT"

// isolate is a script that prepares the root directory $0 for a daemon and then runs its remaining arguments.
const isolate = `set -e
mount -t tmpfs tmpfs "$0/run"; mount -t proc proc "$0/proc"; mount --rbind /dev "$0/dev"
mkdir -p "$0/run/crm" "$0/run/lock" "$0/run/resource-agents"; chroot "$0" chown hacluster:haclient /run/crm
exec "$@"`

// debian runs Debian's pacemaker-remoted in the test's namespaces.
type debian struct {
	t    *testing.T
	root string
	cmd  *exec.Cmd
}

// serve starts the daemon with a key.
func (d *debian) serve(key string) {
	d.t.Helper()
	if err := os.WriteFile(filepath.Join(d.root, "/run/authkey"), []byte(key), 0o600); err != nil {
		d.t.Fatal(err)
	}
	d.cmd = exec.Command("/usr/sbin/pacemaker-remoted")
	d.cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: d.root}
	d.cmd.Dir = "/"
	d.cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "PCMK_authkey_location=/run/authkey", "PCMK_logfile=/run/remoted.log"}
	if err := d.cmd.Start(); err != nil {
		d.t.Fatal(err)
	}
}

// end terminates the daemon with a signal and waits for it.
func (d *debian) end(by syscall.Signal) {
	_ = d.cmd.Process.Signal(by)
	_ = d.cmd.Wait()
}

// move migrates the connection to a second router and returns that router. The new router must adopt a monitor that the
// first one started, and then runs many operations concurrently.
func (d *debian) move(b *fixture) *fixture {
	b.do(ophistory.Start, 0)
	b.result("app start 0 0 complete")
	b.do(ophistory.Monitor, 100)
	b.result("app monitor 100 0 complete")
	b.expect("0 complete 0", ophistory.MigrateTo)
	other := newFixture(d.t, "key")
	other.port = b.port
	other.expect("0 complete 0", ophistory.MigrateFrom)
	b.expect("0 complete 0", ophistory.Stop)
	if err := os.Remove(filepath.Join(d.root, "/run/Dummy-app.state")); err != nil {
		d.t.Error(err)
	}
	other.result("app monitor 100 7 complete")
	other.do(ophistory.Stop, 0)
	other.result("app stop 0 0 complete")

	const many = 100
	for i := range many {
		other.Do(ophistory.Op{Node: "r1", Rsc: graph.Resource{ID: fmt.Sprint("app", i), Class: "ocf", Provider: "pacemaker", Type: "Dummy"},
			Operation: ophistory.Monitor, TimeoutMS: 20000, TransitionKey: fmt.Sprint(i),
			Attrs: []value.Attr{{Name: "name", Value: `Müller & "Söhne"`}}}) // pacemaker-remoted echoes this as invalid XML
	}
	for range many {
		if r := next(d.t, other.results); r.RC != ophistory.RCNotRunning {
			d.t.Errorf("probe result = %+v, want not running", r)
		}
	}
	return other
}

func TestRouter_WithPacemakerRemoted(t *testing.T) {
	d := &debian{t: t, root: os.Getenv(stackRoot)}
	if d.root == "" {
		t.Skipf("NOT RUN: Debian's pacemaker-remoted: set %s to a Debian root directory that contains it", stackRoot)
	}
	if _, err := os.Stat(filepath.Join(d.root, "/usr/sbin/pacemaker-remoted")); err != nil {
		t.Skipf("NOT RUN: Debian's pacemaker-remoted: %v", err)
	}
	if !inNamespaces(t, isolate, d.root) {
		return
	}
	b := newFixture(t, "key")
	b.port = 3121
	d.serve("key")
	t.Cleanup(func() {
		if t.Failed() {
			log, _ := os.ReadFile(filepath.Join(d.root, "/run/remoted.log"))
			t.Logf("%s", log)
		}
	})
	// The daemon does not listen immediately, so the start has to retry.
	b.expect("0 complete 1", ophistory.Start)
	b.expect("0 complete 0", ophistory.Monitor)
	b.do(ophistory.Monitor, 0)
	b.result("app monitor 0 7 complete")
	b.do(ophistory.Start, 0)
	b.result("app start 0 0 complete")
	b.do(ophistory.Monitor, 10000)
	b.result("app monitor 10000 0 complete")
	b.Cancel("r1", "app", ophistory.Monitor, 10000)
	b.do(ophistory.Stop, 0)
	b.result("app stop 0 0 complete")
	b.do(ophistory.Delete, 0)
	b.result("app delete 0 0 complete")

	b = d.move(b)

	d.end(syscall.SIGKILL)
	next(t, b.broken)
	b.do(ophistory.Monitor, 0)
	b.result("app monitor 0 1 Internal communication failure")
	d.serve("key")
	// Pacemaker 3.0 reports its uptime, and a daemon that restarted within the uptime margin is treated as if it had
	// kept running.
	if got := b.manage(ophistory.Start); got != "0 complete 1" && got != "0 complete 2" {
		t.Errorf("start after a restart: %q, want the node to have joined or rejoined", got)
	}
	b.expect("0 complete 0", ophistory.Monitor)

	_ = d.cmd.Process.Signal(syscall.SIGTERM)
	if m := next(t, b.proxied); wire.Attr(m, wire.ProxyOp) != wire.ShutdownReq {
		t.Errorf("proxy operation = %s, want a shutdown request", wire.Attr(m, wire.ProxyOp))
	}
	d.end(syscall.SIGKILL) // Pacemaker 3.0 waits for a response without a timeout
	next(t, b.broken)
	b.expect("0 complete 3", ophistory.Stop)

	d.serve("another key")
	start := time.Now()
	got := b.manage(ophistory.Start)
	t.Log(time.Since(start), got)
	if !strings.Contains(got, "compare /etc/pacemaker/authkey on both nodes") {
		t.Errorf("start with another key = %s, want advice to compare the keys", got)
	}
	d.end(syscall.SIGTERM)
}
