package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/test/internal/dbclient"
	"gpcs/test/testutil/wait"
)

const (
	postgresqlVersion = "17"
	postgresqlBin     = "/usr/lib/postgresql/" + postgresqlVersion + "/bin"

	// prepareDatabaseNode does the work of systemd-tmpfiles after each boot.
	prepareDatabaseNode = "install -d -o postgres -g postgres /run/postgresql"

	// redundancy names the cells for the time from the boot of a failed primary until it could take over again.
	redundancy = "redundancy"

	// steadyWrites is the number of successive acknowledged writes after which an outage has ended.
	steadyWrites = 40
)

// replicationSettings shorten the recovery of the stacks that do not choose these settings themselves.
var replicationSettings = []string{"wal_keep_size=1GB", "wal_receiver_status_interval=1s", "wal_retrieve_retry_interval=500ms"}

// databaseStack operates PostgreSQL with one primary. A commit waits for any one of the standbys.
type databaseStack interface {
	// create starts the product and the database on all nodes.
	create(c *cluster) error
	// rejoin starts the product on a node that has booted again. It first replaces the data if the product needs that.
	rejoin(c *cluster, node string) error
	// checkSettled returns nil if the product has nothing left to do, and could promote every standby.
	checkSettled(c *cluster) error
	switchOver(c *cluster, from, to string) error
	// addresses returns the IP addresses at which a client looks for the primary.
	addresses(c *cluster) []string
	// period returns the interval of the timer on whose phase the time of a failover depends.
	period() time.Duration
}

var databaseStacks = map[string]databaseStack{
	stackGPCS:            postgresqlAgent{},
	stackPacemaker:       paf{pacemaker{}},
	stackPatroni:         patroni{},
	stackPatroniShortest: patroni{shortest: true},
}

// databaseSetups are the columns of the table.
var databaseSetups = []setup{
	{stackGPCS, tokenDefault, fencingBuiltin},
	{stackGPCS, tokenDefault, fencingAgent},
	{stackPacemaker, tokenDefault, fencingAgent},
	{stackPatroni, tokenDefault, unfenced},
	{stackPatroniShortest, tokenDefault, unfenced},
}

func databaseCell(s setup, fault string) string {
	return path.Join("postgresql", s.stack, s.fencing, fault)
}

// measureDatabases measures how long a client cannot write to PostgreSQL. Each cell gets a new cluster.
func (b *benchmark) measureDatabases() {
	var jobs []func()
	for _, s := range databaseSetups {
		jobs = append(jobs, func() {
			for _, fault := range databaseFaults {
				// With two nodes, etcd loses its quorum, and a commit has no standby left to wait for.
				if cell := databaseCell(s, fault); b.nodes > 2 && s.has(fault) && b.selected(cell) {
					b.results.fail(cell, b.measureDatabase(s, fault))
				}
			}
		})
	}
	runJobs(jobs, b.serial)
}

// withDatabase boots the nodes for a cluster that is to run PostgreSQL, calls use, and removes them.
func (b *benchmark) withDatabase(s setup, use func(*database) error) error {
	if _, err := os.Stat(filepath.Join(b.root, "usr/bin/patroni")); err != nil && s.stack != stackGPCS {
		return fmt.Errorf("%w. Remove %s, so that 'make bench-compare' creates it with Patroni and PostgreSQL", err, b.root)
	}
	manager := databaseStacks[s.stack]
	if p, isPatroni := manager.(patroni); isPatroni {
		p.senderTimeout = b.senderTimeout
		manager = p
	}
	return b.withNodes(s, b.bin, func(c *cluster) error { return use(&database{c, manager}) })
}

func (b *benchmark) measureDatabase(s setup, fault string) error {
	return b.withDatabase(s, func(d *database) error {
		primary, err := d.createFor(fault)
		if err != nil {
			return fmt.Errorf("create the database: %w", err)
		}
		w := d.startWriter()
		defer w.Stop()
		for round := range b.rounds {
			if err := d.hinder(fault, primary); err != nil {
				return fmt.Errorf("round %d: %w", round+1, err)
			}
			d.shiftPhase(round, b.rounds)
			var outage, rejoin time.Duration
			if outage, rejoin, primary, err = d.measureRound(w, fault, primary); err != nil {
				return fmt.Errorf("round %d: %w", round+1, err)
			}
			if b.results.add(databaseCell(s, fault), outage.Seconds()); fault == powerLoss {
				b.results.add(databaseCell(s, redundancy), rejoin.Seconds())
			}
		}
		return nil
	})
}

// database is a cluster that runs PostgreSQL.
type database struct {
	*cluster
	manager databaseStack
}

// create starts the database, creates the client's account and table, and returns the primary.
func (d *database) create() (primary string, err error) {
	if err := d.onAllNodes(prepareDatabaseNode); err != nil {
		return "", err
	}
	if err := d.manager.create(d.cluster); err != nil {
		return "", err
	}
	if primary, err = d.awaitPrimary(); err != nil {
		return "", err
	}
	_, err = d.query(primary, "create user app password 'app'; create table numbers (n bigint primary key); grant all on numbers to app")
	return primary, err
}

// startWriter starts the client whose writes are measured.
func (d *database) startWriter() *dbclient.Writer {
	return dbclient.Start(d.Client.Dial, dbclient.PostgreSQL(d.manager.addresses(d.cluster)...))
}

// shiftPhase sleeps for a part of the product's period, so that the faults hit different phases of its timer.
func (d *database) shiftPhase(round, rounds int) {
	time.Sleep(time.Duration(round) * d.manager.period() / time.Duration(rounds))
}

func (c *cluster) query(node, statement string) (string, error) {
	return c.Sh(node, `cd / && runuser -u postgres -- /usr/lib/postgresql/*/bin/psql --no-align --tuples-only --command="`+statement+`"`)
}

// awaitPrimary waits until the product has settled and all other nodes replicate from one node, which it returns.
func (d *database) awaitPrimary() (primary string, err error) {
	const countStandbys = "select count(*) from pg_stat_replication where state = 'streaming' and sync_state = 'quorum'"
	err = wait.Poll(2*timeout, time.Second, func() error {
		if err := d.manager.checkSettled(d.cluster); err != nil {
			return err
		}
		for _, primary = range d.Nodes() {
			if count, _ := d.query(primary, countStandbys); count == fmt.Sprint(len(d.Nodes())-1) {
				return nil
			}
		}
		return errors.New("no node has all others as synchronous standbys")
	})
	return primary, err
}

// measureRound applies a fault to the primary. It returns the longest time without a write, the time that the old primary
// takes to rejoin, and the new primary. A lost acknowledged write is an error.
func (d *database) measureRound(w *dbclient.Writer, fault, old string) (outage, rejoin time.Duration, primary string, err error) {
	t, err := d.failOver(w, fault, old)
	if err != nil {
		return 0, 0, "", err
	}
	rejoin, err = d.restore(fault, old, t.primary, t.begin)
	return dbclient.LongestGap(t.writes), rejoin, t.primary, err
}

// takeover describes a change of the primary.
type takeover struct {
	begin   time.Time // just before the fault was injected
	primary string    // the new primary
	// writes holds the acknowledged writes from the last one before begin until they were steady again.
	writes []dbclient.Write
}

// failOver applies a fault to the primary, and waits until another node accepts writes. A lost acknowledged write is an
// error.
func (d *database) failOver(w *dbclient.Writer, fault, old string) (takeover, error) {
	before, err := awaitSteadyWrites(w, len(w.Acknowledged()), 0)
	if err != nil {
		return takeover{}, err
	}
	begin := time.Now()
	if err := d.inject(fault, old); err != nil {
		return takeover{}, err
	}
	writes, err := awaitSteadyWrites(w, len(before)-1, 1)
	if err != nil {
		return takeover{}, err
	}
	primary, err := d.checkTakeover(old, writes)
	return takeover{begin, primary, writes[len(before)-1:]}, err
}

func (d *database) inject(fault, primary string) (err error) {
	switch nodes := d.Nodes(); fault {
	case powerLoss:
		_, err = d.Kill(primary)
	case partition:
		_, err = d.Cut(primary)
	case plannedMove, moveWithReplica, moveWithArchive:
		err = d.manager.switchOver(d.cluster, primary, nodes[(slices.Index(nodes, primary)+1)%len(nodes)])
	}
	return err
}

// awaitSteadyWrites waits until the acknowledged writes from index start on have at least minOutages outages, and end
// with steadyWrites successive ones. It returns all acknowledged writes.
func awaitSteadyWrites(w *dbclient.Writer, start, minOutages int) (writes []dbclient.Write, err error) {
	err = wait.Poll(timeout, 100*time.Millisecond, func() error {
		writes = w.Acknowledged()
		recent := writes[start:]
		if len(recent) < steadyWrites || len(dbclient.Outages(recent)) < minOutages ||
			len(dbclient.Outages(recent[len(recent)-steadyWrites:])) > 0 {
			return errors.Join(errors.New("the client's writes have not resumed"), w.LastError())
		}
		return nil
	})
	return writes, err
}

// checkTakeover checks that a node other than old is the primary and has all acknowledged writes. It returns that node.
func (d *database) checkTakeover(old string, writes []dbclient.Write) (string, error) {
	for _, node := range d.Nodes() {
		if node == old {
			continue
		}
		output, _ := d.query(node, "select n from numbers where not pg_is_in_recovery()")
		stored := strings.Fields(output)
		if len(stored) == 0 {
			continue
		}
		for _, write := range writes {
			if !slices.Contains(stored, fmt.Sprint(write.Number)) {
				return "", fmt.Errorf("the new primary %s lacks the acknowledged write %d", node, write.Number)
			}
		}
		return node, nil
	}
	return "", fmt.Errorf("no other node has taken over the database from %s", old)
}

// restore makes the old primary a standby of the new one, and returns the time from its boot. since is a time before the
// fault was injected.
func (d *database) restore(fault, old, primary string, since time.Time) (time.Duration, error) {
	booted := time.Now()
	if fault == powerLoss || fault == partition {
		if err := d.reboot(old, since); err != nil {
			return 0, err
		}
		booted = time.Now()
		if err := errors.Join(d.run(old, prepareNode+" && "+prepareDatabaseNode), d.manager.rejoin(d.cluster, old)); err != nil {
			return 0, err
		}
	}
	current, err := d.awaitPrimary()
	if err == nil && current != primary {
		err = fmt.Errorf("the primary moved from %s to %s when %s rejoined", primary, current, old)
	}
	return time.Since(booted), err
}

func (b *benchmark) databaseTable() *table {
	t := &table{results: &b.results, header: []string{
		"Event", "gpcs, built-in IPMI", "gpcs, `fence_ipmilan`", "Pacemaker, `fence_ipmilan`", "Patroni", "Patroni, shortest timeouts",
		"Pacemaker / gpcs", "Patroni / gpcs", "Patroni, shortest / gpcs",
	}}
	names := map[string]string{plannedMove: "Switchover", moveWithReplica: "Switchover with an external replica",
		moveWithArchive: "Switchover with a slow archive"}
	for _, fault := range append(slices.Clone(databaseFaults), redundancy) {
		t.text(cmp.Or(names[fault], labels[fault]))
		for _, s := range databaseSetups {
			t.figure(seconds, databaseCell(s, fault))
		}
		for _, s := range databaseSetups[2:] {
			t.ratio(databaseCell(s, fault), databaseCell(databaseSetups[0], fault))
		}
		t.endRow()
	}
	return t
}
