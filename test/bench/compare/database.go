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

	"gpcs/test/testutil/wait"
)

const (
	postgresqlVersion = "17"
	postgresqlBin     = "/usr/lib/postgresql/" + postgresqlVersion + "/bin"

	// prepareDatabaseNode does the work of systemd-tmpfiles after each boot.
	prepareDatabaseNode = "install -d -o postgres -g postgres /run/postgresql"

	// redundancy names the cells for the time from the boot of a failed primary until it could take over again.
	redundancy = "redundancy"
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
	// addresses returns the IP addresses at which the primary can be.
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
	if _, err := os.Stat(filepath.Join(b.root, "usr/sbin/haproxy")); err != nil && s.stack != stackGPCS {
		return fmt.Errorf("%w. Remove %s, so that 'make bench-compare' creates it with all programs", err, b.root)
	}
	return b.withNodes(s, b.bin, func(c *cluster) error {
		d := &database{cluster: c, manager: databaseStacks[s.stack]}
		p, isPatroni := d.manager.(patroni)
		if !isPatroni {
			d.address = d.manager.addresses(c)[0]
			return use(d)
		}
		p.senderTimeout = b.senderTimeout
		d.manager, d.address = p, haproxyAddress
		stop, err := startHAProxy(c, b.root, p.checks(), p.addresses(c))
		if err != nil {
			return err
		}
		return errors.Join(use(d), stop())
	})
}

func (b *benchmark) measureDatabase(s setup, fault string) error {
	return b.withDatabase(s, func(d *database) error {
		primary, err := d.createFor(fault)
		if err != nil {
			return fmt.Errorf("create the database: %w", err)
		}
		for round := range b.rounds {
			if primary, err = b.measureDatabaseRound(d, fault, primary, round); err != nil {
				return fmt.Errorf("round %d: %w", round+1, err)
			}
		}
		return nil
	})
}

// measureDatabaseRound applies a fault to the primary, makes that node rejoin, and returns the new primary.
func (b *benchmark) measureDatabaseRound(d *database, fault, old string, round int) (string, error) {
	writers := d.startWriters()
	defer writers.stop()
	if err := d.hinder(fault, old); err != nil {
		return "", err
	}
	d.shiftPhase(round, b.rounds)
	t, err := d.failOver(writers, fault, old, old)
	if err != nil {
		return "", err
	}
	b.results.addOutage(databaseCell(d.setup, fault), t.outage)
	rejoin, err := d.restore(fault, old, t.primary, t.begin)
	if err == nil && fault == powerLoss {
		b.results.add(databaseCell(d.setup, redundancy), rejoin.Seconds())
	}
	return t.primary, err
}

// database is a cluster that runs PostgreSQL.
type database struct {
	*cluster
	manager databaseStack
	address string // to which the clients connect
	numbers numbers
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

// takeover describes the outage of a database.
type takeover struct {
	outage
	primary string // the primary afterwards
}

// failOver applies a fault to the node victim, and waits until the writers work again on another node. A lost
// acknowledged write is an error.
func (d *database) failOver(writers *pool, fault, victim, primary string) (t takeover, err error) {
	old, err := writers.awaitSteady()
	if err != nil {
		return t, err
	}
	if victim != primary {
		old = ""
	}
	if t.outage, err = writers.measure(old, func() error { return d.inject(fault, victim) }); err != nil {
		return t, err
	}
	t.primary, err = d.checkTakeover(victim)
	return t, err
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

// checkTakeover checks that a node other than old is the primary and has all acknowledged writes. It returns that node.
func (d *database) checkTakeover(old string) (string, error) {
	acknowledged := d.numbers.listAcknowledged()
	for _, node := range d.Nodes() {
		if node == old {
			continue
		}
		output, _ := d.query(node, "select n from numbers where not pg_is_in_recovery()")
		stored := map[string]bool{}
		for number := range strings.FieldsSeq(output) {
			stored[number] = true
		}
		if len(stored) == 0 {
			continue
		}
		for _, number := range acknowledged {
			if !stored[fmt.Sprint(number)] {
				return "", fmt.Errorf("the new primary %s lacks the acknowledged write %d", node, number)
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
