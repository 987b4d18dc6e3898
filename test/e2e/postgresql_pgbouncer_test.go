package e2e

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

const (
	pgBouncerPage    = "docs/services/postgresql/pgbouncer.md"
	pgBouncerProgram = "/usr/sbin/pgbouncer"
	pauseLogged      = "PAUSE command issued"
	resumeLogged     = "RESUME command issued"
)

// pgBouncerRun is a database with a PgBouncer on the client's host.
type pgBouncerRun struct {
	*recipeRun
	dir     string
	process *os.Process
}

// setUpPgBouncer follows the page, up to its switchover.
func setUpPgBouncer(t *testing.T) *pgBouncerRun {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	if _, err := os.Stat(pgBouncerProgram); err != nil {
		t.Skip("NOT RUN: PgBouncer is not installed; 'scripts/setup pgbouncer' installs it")
	}
	if *postgresqlPrefix != "" {
		t.Skip("NOT RUN: needs Debian's layout")
	}
	recipe, _ := setUpRecipe(t, databasePage(t, postgresqlPage))
	recipe.replacer = strings.NewReplacer(postgresqlVIP, failover.VIP, "192.168.1.50", sandbox.ClientAddress)
	r := &pgBouncerRun{recipeRun: recipe}
	blocks := databasePage(t, pgBouncerPage).Blocks
	for _, b := range blocks[:len(blocks)-1] {
		r.runBlock(*b, b.Place)
	}
	eventuallyPrints(t, r.Cluster, "node1", "pcs postgresql status", sandbox.ClientAddress+":6432: connection refused")

	page, err := os.ReadFile(filepath.Join(repository(t), pgBouncerPage))
	r.require(err)
	r.dir, err = os.MkdirTemp("", "pgbouncer") // unlike with t.TempDir, another user can reach it
	r.require(err)
	t.Cleanup(func() { os.RemoveAll(r.dir) })
	settings := regexp.MustCompile("(?s)```ini\n(.*?)```").FindStringSubmatch(string(page))[1]
	settings = r.replacer.Replace(strings.ReplaceAll(settings, "   ", "")) +
		"unix_socket_dir =\nauth_file = " + r.dir + "/users\nadmin_users = gpcs, app\nuser = nobody\n"
	users := sh(t, r.Cluster, "node2", "cat ~postgres/gpcs/db/pgbouncer-user.txt") + "\n\"app\" \"app\"\n"
	r.require(os.Chmod(r.dir, 0o755))
	r.require(os.WriteFile(r.dir+"/ini", []byte(settings), 0o644))
	r.require(os.WriteFile(r.dir+"/users", []byte(users), 0o644))
	log, err := os.Create(r.dir + "/log")
	r.require(err)
	defer log.Close()
	cmd := r.Command(sandbox.Client, pgBouncerProgram, r.dir+"/ini")
	cmd.Stderr = log
	r.startOnClient(cmd)
	r.process = cmd.Process
	t.Cleanup(func() { _ = os.WriteFile(filepath.Join(t.ArtifactDir(), "pgbouncer.log"), []byte(r.log()), 0o644) })
	r.await(func() error {
		if status := sh(t, r.Cluster, "node1", "pcs postgresql status"); strings.Contains(status, "PgBouncer") {
			return fmt.Errorf("the status has a problem with PgBouncer:\n%s", status)
		}
		return nil
	})
	password := strings.Split(users, `"`)[3]
	if strings.Contains(sh(t, r.Cluster, "node1", "cibadmin --query"), password) {
		t.Error("the CIB has the password for PgBouncer")
	}
	sh(t, r.Cluster, r.awaitReady(),
		`su - postgres -c "psql -c 'create table pooled (n int); grant all on pooled to app'"`)
	return r
}

func (r *pgBouncerRun) require(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *pgBouncerRun) startOnClient(cmd *exec.Cmd) {
	r.t.Helper()
	r.require(r.Start(sandbox.Client, cmd))
	r.t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
}

func (r *pgBouncerRun) log() string {
	text, err := os.ReadFile(r.dir + "/log")
	r.require(err)
	return string(text)
}

// awaitLog waits until the log has a text after an offset.
func (r *pgBouncerRun) awaitLog(offset int, text string) {
	r.t.Helper()
	eventually(r.t, func() error {
		if log := r.log()[offset:]; !strings.Contains(log, text) {
			return fmt.Errorf("PgBouncer's log lacks %q:\n%s", text, log)
		}
		return nil
	})
}

// logPauses logs the length of each pause after an offset of the log, and returns their number.
func (r *pgBouncerRun) logPauses(name string, offset int) int {
	var lengths []time.Duration
	var since time.Time
	for line := range strings.Lines(r.log()[offset:]) {
		const layout = time.DateTime + ".000"
		at, _ := time.Parse(layout, line[:min(len(line), len(layout))])
		if strings.Contains(line, pauseLogged) {
			since = at
		} else if strings.Contains(line, resumeLogged) && !since.IsZero() {
			lengths, since = append(lengths, at.Sub(since)), time.Time{}
		}
	}
	r.t.Logf("%s: pauses of %v", name, lengths)
	return len(lengths)
}

func pgBouncerURL(database string) string {
	return "postgresql://app:app@" + sandbox.ClientAddress + ":6432/" + database
}

// admin runs a command on the console as an administrator.
func (r *pgBouncerRun) admin(command string) {
	r.t.Helper()
	must(r.t, r.Cluster, sandbox.Client, "psql", "-X", "-c", command, pgBouncerURL("pgbouncer"))
}

// awaitWrite waits until a client can write through PgBouncer.
func (r *pgBouncerRun) awaitWrite() {
	r.t.Helper()
	r.await(func() error {
		_, err := r.Sh(sandbox.Client, "timeout 3 psql -X -c 'insert into pooled values (0)' "+pgBouncerURL("postgres"))
		return err
	})
}

// underLoad runs an event that moves the primary, and requires that pgbench gets no error.
func (r *pgBouncerRun) underLoad(name string, event func(primary string)) {
	primary, offset, dir := r.awaitReady(), len(r.log()), r.t.TempDir()
	var output strings.Builder
	cmd := r.Command(sandbox.Client, "pgbench", "--no-vacuum", "--client=8", "--rate=200", "--time=3600", "--file=-",
		"--log", "--log-prefix="+dir+"/log", pgBouncerURL("postgres"))
	cmd.Stdin = strings.NewReader("begin;\ninsert into pooled values (1);\n\\sleep 10 ms\n" +
		"insert into pooled values (2);\nend;\n")
	cmd.Stdout, cmd.Stderr = &output, &output
	r.startOnClient(cmd)
	transactions := func() string {
		text, _ := os.ReadFile(fmt.Sprint(dir, "/log.", cmd.Process.Pid)) // it is missing at first
		return string(text)
	}
	r.await(func() error {
		if strings.Count(transactions(), "\n") < 200 {
			return fmt.Errorf("%s: pgbench has not run 200 transactions", name)
		}
		return nil
	})
	event(primary)
	r.awaitReady()
	r.awaitWrite()
	// SIGALRM is how pgbench learns that its time is up.
	if signalErr, err := cmd.Process.Signal(syscall.SIGALRM), cmd.Wait(); cmp.Or(err, signalErr) != nil {
		r.t.Errorf("%s: pgbench: %v\n%s", name, cmp.Or(err, signalErr), &output)
	}
	var longest int
	for line := range strings.Lines(transactions()) {
		microseconds, _ := strconv.Atoi(strings.Fields(line)[2]) // pgbench has reported a failed one
		longest = max(longest, microseconds)
	}
	r.t.Logf("%s: the slowest of %d transactions took %d ms", name, strings.Count(transactions(), "\n"), longest/1000)
	if r.logPauses(name, offset) == 0 {
		r.t.Errorf("%s: PgBouncer was not paused and resumed", name)
	}
}

// duringPause begins a switchover that has to wait for a transaction. It runs the event once PgBouncer is paused, and
// requires that the pause ends. commit ends that transaction.
func (r *pgBouncerRun) duringPause(name string, event func(primary string, commit func() error)) {
	primary := r.awaitReady()
	r.awaitWrite()
	cmd := r.Command(sandbox.Client, "psql", "-Xq", "--set=ON_ERROR_STOP=1", pgBouncerURL("postgres"))
	input, err := cmd.StdinPipe()
	r.require(err)
	r.startOnClient(cmd)
	defer input.Close()
	_, err = io.WriteString(input, "begin; insert into pooled values (3);\n")
	r.require(err)
	eventuallyPrints(r.t, r.Cluster, primary,
		`su - postgres -c "psql -Atc \"select state from pg_stat_activity where query like 'insert into pooled%'\""`,
		"idle in transaction")
	offset := len(r.log())
	sh(r.t, r.Cluster, primary, "setsid pcs resource switchover db-clone >/root/switchover.log 2>&1 </dev/null &")
	r.awaitLog(offset, pauseLogged)
	event(primary, func() error {
		_, err := io.WriteString(input, "commit;\n")
		return cmp.Or(err, input.Close(), cmd.Wait())
	})
	r.awaitLog(offset, resumeLogged)
	r.logPauses(name, offset)
}

// awaitSwitchoverEnd waits until the cluster is ready for another switchover.
func (r *pgBouncerRun) awaitSwitchoverEnd() {
	r.awaitReady()
	r.await(func() error {
		_, err := r.Sh("node1", "pcs status wait 60 && ! cibadmin --query | grep 'rsc_location.*switchover'")
		return err
	})
}

// No way to move the primary fails a transaction.
func TestRecipe_PgBouncerHidesPlannedMoves(t *testing.T) {
	r := setUpPgBouncer(t)
	blocks := databasePage(t, pgBouncerPage).Blocks
	r.underLoad("switchovers", func(string) {
		for range *recipeSwitchovers {
			r.runBlock(*blocks[len(blocks)-1], "node1")
			r.awaitReady()
		}
	})
	r.underLoad("standby", func(primary string) {
		sh(t, r.Cluster, primary, "pcs node standby --wait && pcs node unstandby --wait")
	})
	r.underLoad("cluster stop", func(primary string) {
		sh(t, r.Cluster, primary, "pcs cluster stop && pcs cluster start --wait")
	})
	r.underLoad("rolling reboot", func(string) {
		sh(t, r.Cluster, "node1", "setsid pcs cluster reboot --rolling --yes >/root/reboot.log 2>&1 </dev/null &")
		r.await(r.bootUntilRebootEnds)
	})
	r.duringPause("slow transaction", func(_ string, commit func() error) {
		time.Sleep(500 * time.Millisecond) // without its constraint, the virtual IP would be gone by then
		if err := commit(); err != nil {
			t.Errorf("a transaction that was running before the pause has failed: %v", err)
		}
	})
	r.awaitWrite()
}

// No failure leaves PgBouncer paused, and no state of PgBouncer prevents a switchover.
func TestRecipe_PgBouncerIsAlwaysResumed(t *testing.T) {
	r := setUpPgBouncer(t)
	r.duringPause("endless transaction", func(string, func() error) {})
	r.awaitSwitchoverEnd()

	var stalled string
	const checkpointer = " $(pgrep -f '^postgres: .*checkpointer')"
	r.duringPause("hung shutdown", func(primary string, _ func() error) {
		stalled = primary
		sh(t, r.Cluster, primary, "kill -STOP"+checkpointer)
	})
	sh(t, r.Cluster, stalled, "kill -CONT"+checkpointer)
	r.awaitSwitchoverEnd()

	sh(t, r.Cluster, "node1", "pcs property set stonith-action=reboot")
	r.duringPause("crash of gpcsd", func(primary string, _ func() error) { sh(t, r.Cluster, primary, killGpcsd) })
	r.awaitSwitchoverEnd()
	sh(t, r.Cluster, "node1", "pcs property set stonith-action=off")

	var lost string
	r.duringPause("power loss", func(primary string, _ func() error) {
		lost = primary
		_, err := r.Kill(primary)
		r.require(err)
	})
	r.awaitWrite()

	// The node that returns still has its copy of that pause, and must not take the administrator's for it.
	r.admin("PAUSE")
	offset := len(r.log())
	powerOn(t, r.Cluster, lost)
	r.awaitSwitchoverEnd()
	sh(t, r.Cluster, "node1", "pcs resource switchover db-clone")
	r.awaitSwitchoverEnd()
	if log := r.log()[offset:]; strings.Contains(log, resumeLogged) {
		t.Errorf("the cluster has ended an administrator's pause:\n%s", log)
	}
	r.admin("RESUME")

	r.duringPause("power loss of all nodes", func(string, func() error) {
		for _, node := range r.Nodes() {
			_, err := r.Kill(node)
			r.require(err)
		}
		for _, node := range r.Nodes() {
			powerOn(t, r.Cluster, node)
		}
	})
	r.awaitSwitchoverEnd()

	r.duringPause("PgBouncer hangs during the pause", func(string, func() error) {
		r.require(r.process.Signal(syscall.SIGSTOP))
		r.awaitSwitchoverEnd()
		sh(t, r.Cluster, "node1", "pcs resource switchover db-clone") // it also hangs before this one
		r.awaitSwitchoverEnd()
		r.require(r.process.Signal(syscall.SIGCONT))
	})
	r.awaitWrite()

	r.require(r.process.Kill())
	sh(t, r.Cluster, "node1", "pcs resource switchover db-clone")
	r.awaitWrites(r.writer, 2)
}
