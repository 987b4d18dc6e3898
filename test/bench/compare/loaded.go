package main

import (
	"errors"
	"fmt"
	"log"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/wait"
)

const (
	// fullScale is the scale factor of pgbench at which the database must have at least fullSize bytes.
	fullScale = 140
	fullSize  = 2 << 30

	// loadWindow is the time before a fault in which pgbench must have reached minLoadPercent of its rate.
	loadWindow     = 5 * time.Second
	minLoadPercent = 80
)

// The quantities of a pgbench cell, in addition to redundancy.
const (
	quantityOutage = "outage"
	quantityPause  = "pause" // the longest time between two writes before the fault and during the rejoin
	quantityRate   = "rate"
	quantitySize   = "size"
)

// loadedSetups are the columns of the table.
var loadedSetups = []setup{
	{stackGPCS, tokenDefault, fencingBuiltin},
	{stackPatroni, tokenDefault, unfenced},
	{stackPatroniShortest, tokenDefault, unfenced},
}

// loadedSettings are the settings that affect the cost of a write or a recovery, as SHOW prints them. Every server of every
// stack must have these values.
var loadedSettings = []string{
	"shared_buffers=128MB", "max_wal_size=1GB", "checkpoint_timeout=5min", "fsync=on", "synchronous_commit=on",
	"full_page_writes=on", "wal_log_hints=on", "wal_compression=off", "data_checksums=off", "wal_level=replica",
	"wal_keep_size=1GB", "wal_receiver_status_interval=1s", "autovacuum=on", "ssl=off",
}

// alignDebianSettings gives Debian's database, which gpcs uses, the settings of the database that Patroni creates.
var alignDebianSettings = "printf '%s\\n' ssl=off " + strings.Join(replicationSettings, " ") +
	" >/etc/postgresql/" + postgresqlVersion + "/main/conf.d/compare.conf"

func loadedCell(s setup) string { return path.Join("pgbench", s.stack) }

// minimumSize returns the bytes that a database must have at a scale factor.
func minimumSize(scale int) int64 { return fullSize * int64(scale) / fullScale }

// measureLoadedDatabases measures a power loss under pgbench. It ignores -serial, because each cluster loads the machine.
func (b *benchmark) measureLoadedDatabases() {
	for _, s := range loadedSetups {
		if cell := loadedCell(s); b.nodes > 2 && b.selected(cell) {
			b.results.fail(cell, b.withDatabase(s, b.measureLoadedDatabase))
		}
	}
}

func (b *benchmark) measureLoadedDatabase(d *database) error {
	// Each node has the data, and up to as much WAL. A node that gets a new copy may also keep the old one.
	if err := checkFreeSpace(sandbox.BaseDir, 2*int64(b.nodes+1)*minimumSize(b.scale)); err != nil {
		return err
	}
	if err := d.onAllNodes(alignDebianSettings); err != nil {
		return err
	}
	primary, err := d.create()
	if err != nil {
		return fmt.Errorf("create the database: %w", err)
	}
	if err := d.checkSettings(); err != nil {
		return err
	}
	begin := time.Now()
	if err := d.fill(primary, b.scale); err != nil {
		return fmt.Errorf("fill the database: %w", err)
	}
	log.Printf("%s: filled the database in %.0f s", loadedCell(d.setup), time.Since(begin).Seconds())

	l := loadedDatabase{d, startPgbench(d, b.root, b.rate), b.scale, b.rate}
	defer l.load.stop()
	for round := range b.rounds {
		if primary, err = b.measureLoadedRound(l, primary, round); err != nil {
			return fmt.Errorf("round %d: %w", round+1, err)
		}
	}
	return nil
}

func checkFreeSpace(dir string, bytes int64) error {
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return fmt.Errorf("get the free space of %s: %w", dir, err)
	}
	if free := int64(fs.Bavail) * int64(fs.Bsize); free < bytes {
		return fmt.Errorf("the nodes need %d MiB in %s, but only %d MiB are free. Mount a larger file system there", bytes>>20, dir, free>>20)
	}
	return nil
}

// checkSettings checks that all servers have loadedSettings.
func (d *database) checkSettings() error {
	for _, node := range d.Nodes() {
		output, err := d.query(node, "select name || '=' || current_setting(name) from pg_settings")
		if err != nil {
			return err
		}
		settings := strings.Split(output, "\n")
		for _, want := range loadedSettings {
			if !slices.Contains(settings, want) {
				return fmt.Errorf("PostgreSQL on %s does not have %s", node, want)
			}
		}
	}
	return nil
}

// fill creates pgbench's tables. It returns when all nodes have written them to disk, so that no round has to recover the
// bulk load.
func (d *database) fill(primary string, scale int) error {
	// pgbench's default steps use COPY FREEZE. With server-side generation, the standbys would replay a WAL record for
	// each row, and the vacuum would write every page to the WAL again.
	err := d.runSlow(primary, postgresqlBin+"/pgbench", "--initialize", "--quiet", fmt.Sprint("--scale=", scale))
	if err != nil {
		return err
	}
	if _, err := d.query(primary, "grant all on all tables in schema public to app"); err != nil {
		return err
	}
	checkpoint := func(node string) error { return d.runSlow(node, postgresqlBin+"/psql", "--command=checkpoint") }
	if err := checkpoint(primary); err != nil {
		return err
	}
	position, err := d.query(primary, "select pg_current_wal_flush_lsn()")
	if err != nil {
		return err
	}
	for _, node := range d.Nodes() {
		if node == primary {
			continue
		}
		err := wait.Poll(2*timeout, 500*time.Millisecond, func() error {
			if replayed, err := d.query(node, "select pg_last_wal_replay_lsn() >= '"+position+"'"); replayed != "t" {
				return errors.Join(fmt.Errorf("%s has not replayed the WAL up to %s", node, position), err)
			}
			return checkpoint(node)
		})
		if err != nil {
			return err
		}
	}
	current, err := d.awaitPrimary()
	if err == nil && current != primary {
		err = fmt.Errorf("the primary moved from %s to %s without a fault", primary, current)
	}
	return err
}

// runSlow runs a program as the user postgres. Unlike run, it allows the program ten minutes.
func (d *database) runSlow(node string, argv ...string) error {
	var output strings.Builder
	cmd := d.Command(node, append([]string{"timeout", "10m", "runuser", "-u", "postgres", "--"}, argv...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "/", &output, &output
	if err := d.Run(node, cmd); err != nil {
		return fmt.Errorf("%s: %s: %w: %s", node, argv[0], err, output.String())
	}
	return nil
}

// loadedDatabase is a database to which both pgbench and the measured clients write.
type loadedDatabase struct {
	*database
	load        *pgbench
	scale, rate int
}

// queryPrimary returns the value of an integer expression. It fails if the node is not a primary.
func (d *database) queryPrimary(node, expression string) (int64, error) {
	output, err := d.query(node, "select ("+expression+") where not pg_is_in_recovery()")
	if err != nil {
		return 0, err
	}
	if output == "" {
		return 0, fmt.Errorf("%s is not the primary", node)
	}
	return strconv.ParseInt(output, 10, 64)
}

// countCommits returns the number of committed pgbench transactions that began between two times. All nodes have the
// host's wall clock.
func (d *database) countCommits(primary string, from, to time.Time) (int, error) {
	count, err := d.queryPrimary(primary, fmt.Sprintf(
		"select count(*) from pgbench_history where mtime between to_timestamp(%d / 1e6) and to_timestamp(%d / 1e6)",
		from.UnixMicro(), to.UnixMicro()))
	return int(count), err
}

// checkLoad returns pgbench's transactions per second in the loadWindow that ends at end. A low rate is an error.
func (l loadedDatabase) checkLoad(primary string, end time.Time) (float64, error) {
	commits, err := l.countCommits(primary, end.Add(-loadWindow), end)
	if err != nil {
		return 0, err
	}
	return checkRate(commits, l.rate)
}

// checkRate returns the rate of the commits in a loadWindow, and an error if it is below minLoadPercent of want.
func checkRate(commits, want int) (float64, error) {
	rate := float64(commits) / loadWindow.Seconds()
	if 100*rate < float64(minLoadPercent*want) {
		return rate, fmt.Errorf("pgbench committed %.0f transactions per second, want %d", rate, want)
	}
	return rate, nil
}

// awaitLoad waits until pgbench has reached its rate.
func (l loadedDatabase) awaitLoad(primary string) error {
	err := wait.Poll(timeout, time.Second, func() error {
		_, err := l.checkLoad(primary, time.Now())
		return err
	})
	if err != nil {
		return fmt.Errorf("%w; output of the last pgbench that exited: %q", err, l.load.lastRun().output)
	}
	return nil
}

// measureLoadedRound powers off the primary and makes it rejoin. It returns the new primary.
func (b *benchmark) measureLoadedRound(l loadedDatabase, old string, round int) (string, error) {
	writers := l.startWriters()
	defer writers.stop()
	if err := l.awaitLoad(old); err != nil {
		return "", err
	}
	l.shiftPhase(round, b.rounds)
	size, err := l.queryPrimary(old, "pg_database_size(current_database())")
	if err != nil {
		return "", err
	}
	if size < minimumSize(l.scale) {
		return "", fmt.Errorf("the database has %d MiB, want at least %d", size>>20, minimumSize(l.scale)>>20)
	}
	t, err := l.failOver(writers, powerLoss, old, old)
	if err != nil {
		return "", err
	}
	if err := l.awaitRestart(t); err != nil {
		return "", err
	}
	// The new primary is queried, so that the check covers the last moment before the fault.
	rate, err := l.checkLoad(t.primary, t.begin)
	if err != nil {
		return "", fmt.Errorf("before the fault: %w", err)
	}
	record := func(quantity string, sample float64) { b.results.add(path.Join(loadedCell(l.setup), quantity), sample) }
	record(quantitySize, float64(size)/(1<<20))
	record(quantityRate, rate)
	b.results.addOutage(path.Join(loadedCell(l.setup), quantityOutage), t.outage)
	rejoin, err := l.restore(powerLoss, old, t.primary, t.begin)
	if err != nil {
		return "", err
	}
	record(redundancy, rejoin.Seconds())
	// This shows how much of an outage the load alone could explain.
	traces, _ := writers.snapshot()
	pause := max(longestGap(traces, t.begin.Add(-loadWindow), t.begin), longestGap(traces, t.end, time.Now()))
	record(quantityPause, pause.Seconds())
	return t.primary, nil
}

// awaitRestart waits until pgbench commits on the new primary. It checks that this node has as many transactions as the old
// primary acknowledged to the interrupted pgbench.
func (l loadedDatabase) awaitRestart(t takeover) error {
	var interrupted pgbenchRun
	err := wait.Poll(timeout, 250*time.Millisecond, func() error {
		var ok bool
		if interrupted, ok = l.load.runAt(t.begin); !ok {
			return errors.New("the power loss has not interrupted a running pgbench")
		}
		if commits, err := l.countCommits(t.primary, interrupted.end, time.Now()); commits == 0 {
			return errors.Join(fmt.Errorf("pgbench has not resumed: %q", l.load.lastRun().output), err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	acknowledged, err := interrupted.acknowledged()
	if err != nil {
		return err
	}
	stored, err := l.countCommits(t.primary, interrupted.start, interrupted.end)
	if err == nil && stored < acknowledged {
		err = fmt.Errorf("the new primary %s has only %d of pgbench's %d acknowledged transactions", t.primary, stored, acknowledged)
	}
	return err
}

func (b *benchmark) pgbenchTable() *table {
	t := &table{results: &b.results, header: []string{"Measurement", "gpcs, built-in IPMI", "Patroni", "Patroni, shortest timeouts"}}
	for _, row := range []struct{ label, format, quantity string }{
		{"Time without writes", seconds, quantityOutage},
		{labels[redundancy], seconds, redundancy},
		{"Longest pause of the writes outside the failover", seconds, quantityPause},
		{"pgbench's transactions per second before the fault", "%.0f (%.0f)", quantityRate},
		{"Size of the database", "%.0f MiB (%.0f)", quantitySize},
	} {
		t.text(row.label)
		for _, s := range loadedSetups {
			t.figure(row.format, path.Join(loadedCell(s), row.quantity))
		}
		t.endRow()
	}
	return t
}
