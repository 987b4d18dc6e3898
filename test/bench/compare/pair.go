package main

import (
	"errors"
	"fmt"
	"path"

	"gpcs/test/internal/failover"
)

// The values of setup.fencing for two nodes and a witness. For gpcs, they select "pcs cluster protect" without and with
// --fast. The other stacks have only the first. Patroni's witness is the third member of etcd, and keepalived uses none.
const (
	protected     = "protect"
	protectedFast = "fast"
)

const (
	pairDatabaseIP = "192.168.1.101"
	// switchoverScale is pgbench's scale factor in a pair.
	switchoverScale = 10
)

// The events in a pair, in addition to plannedMove of the web site.
const (
	lostSite    = "site"
	lostPrimary = "primary"
	lostStandby = "standby"
	switchover  = "switchover"
)

var (
	pairEvents = []string{lostPrimary, lostStandby, switchover, lostSite, plannedMove}
	pairSetups = []setup{
		{stackGPCS, tokenDefault, protected},
		{stackGPCS, tokenDefault, protectedFast},
		{stackPatroni, tokenDefault, protected},
		{stackPatroniShortest, tokenDefault, protected},
		{stackKeepalived, tokenDefault, protected},
	}
)

func (s setup) isPair() bool { return s.fencing == protected || s.fencing == protectedFast }

// hasBMC reports whether the cluster fences through BMCs.
func (s setup) hasBMC() bool { return s.fencing != unfenced && !s.isPair() }

// pairMode returns the name of a pair's setup.
func (s setup) pairMode() string {
	if s.stack == stackGPCS {
		return s.fencing
	}
	return s.stack
}

// hasEvent reports whether an event is measured in a pair. --fast does not affect a planned change.
func (s setup) hasEvent(event string) bool {
	switch {
	case s.fencing == protectedFast && (event == plannedMove || event == switchover):
		return false
	case event == lostSite || event == plannedMove:
		return stacks[s.stack] != nil
	}
	return databaseStacks[s.stack] != nil
}

func pairCell(s setup, event string) string { return path.Join("pair", s.pairMode(), event) }

// measurePairs measures two nodes with a witness. Pacemaker has no such cells, because the watchdog of a sandbox node is
// a named pipe, and sbd needs a device. The planned changes ignore -serial, because they consist of work, not of timeouts.
func (b *benchmark) measurePairs() {
	var planned, losses []func()
	for _, s := range pairSetups {
		planned = append(planned, func() { b.measurePair(s, plannedMove, switchover) })
		losses = append(losses, func() { b.measurePair(s, lostSite, lostPrimary, lostStandby) })
	}
	runJobs(planned, true)
	runJobs(losses, b.serial)
}

// measurePair measures each event on a new cluster.
func (b *benchmark) measurePair(s setup, events ...string) {
	for _, event := range events {
		cell := pairCell(s, event)
		if !s.hasEvent(event) || !b.needsRound(cell) {
			continue
		}
		if fault := map[string]string{lostSite: powerLoss, plannedMove: plannedMove}[event]; fault != "" {
			b.results.fail(cell, b.withCluster(s, b.bin, func(c *cluster) error { return b.measureFault(c, cell, fault) }))
		} else {
			b.results.fail(cell, b.withDatabase(s, func(d *database) error { return b.measurePairDatabase(d, event) }))
		}
	}
}

// checkPairsComplete returns an error if -limit has ended the run early.
func (b *benchmark) checkPairsComplete() error {
	missing := 0
	for _, s := range pairSetups {
		for _, event := range pairEvents {
			if s.hasEvent(event) {
				missing += b.missingRounds(pairCell(s, event))
			}
		}
	}
	if missing > 0 {
		return fmt.Errorf("the table of the pair lacks %d rounds. To continue, run the same command again", missing)
	}
	return nil
}

func (b *benchmark) measurePairDatabase(d *database, event string) error {
	primary, err := d.create()
	if err != nil {
		return fmt.Errorf("create the database: %w", err)
	}
	prepare := func(round int) (err error) {
		primary, err = d.separateRoles(primary, round)
		return err
	}
	if event == switchover {
		if err := d.fill(primary, switchoverScale); err != nil {
			return fmt.Errorf("fill the database: %w", err)
		}
		l := loadedDatabase{d, startPgbench(d, b.root, b.rate), switchoverScale, b.rate}
		defer l.load.stop()
		prepare = func(int) error { return l.awaitLoad(primary) }
	}
	for round := range b.roundsOf(pairCell(d.setup, event)) {
		if err = prepare(round); err == nil {
			primary, err = b.measurePairRound(d, event, primary, round)
		}
		if err != nil {
			return fmt.Errorf("round %d: %w", round+1, err)
		}
	}
	return nil
}

// separateRoles prepares a power loss, and returns the primary. With gpcs, the survivor of a round is both the primary
// and the DC, so every second round begins with a switchover. With Patroni, the witness becomes the leader of etcd.
func (d *database) separateRoles(primary string, round int) (string, error) {
	switch {
	case d.stack != stackGPCS:
		return primary, moveEtcdLeader(d.cluster, failover.Witness)
	case round%2 == 0:
		return primary, nil
	}
	err := d.manager.switchOver(d.cluster, primary, d.Peer(primary))
	primary, awaitErr := d.awaitPrimary()
	return primary, errors.Join(err, awaitErr)
}

// measurePairRound measures one event, restores the pair, and returns the primary.
func (b *benchmark) measurePairRound(d *database, event, primary string, round int) (string, error) {
	fault, victim := powerLoss, primary
	switch event {
	case lostStandby:
		victim = d.Peer(primary)
	case switchover:
		fault = plannedMove
	}
	writers := d.startWriters()
	defer writers.stop()
	d.shiftPhase(round, b.rounds)
	t, err := d.failOver(writers, fault, victim, primary)
	if err != nil {
		return "", err
	}
	b.results.addOutage(pairCell(d.setup, event), t.outage)
	_, err = d.restore(fault, victim, t.primary, t.begin)
	return t.primary, err
}

// createPair sets up the cluster and the web site of docs/start/guide.md.
func (c *cluster) createPair() error {
	var options string
	if c.fencing == protectedFast {
		options = "--fast"
	}
	if err := c.FormPair(options); err != nil {
		return err
	}
	return c.Resources()
}

func (b *benchmark) pairTable() *table {
	t := &table{results: &b.results, header: []string{"Event"}}
	for _, s := range pairSetups {
		t.header = append(t.header, labels[s.pairMode()])
	}
	names := map[string]string{lostPrimary: "PostgreSQL, power loss of the primary", lostStandby: "PostgreSQL, power loss of the standby",
		switchover: "PostgreSQL, switchover", lostSite: "Web site, power loss", plannedMove: "Web site, planned move"}
	for _, event := range pairEvents {
		t.text(names[event])
		for _, s := range pairSetups {
			if s.hasEvent(event) {
				t.figure(seconds, pairCell(s, event))
			} else {
				t.text("n/a")
			}
		}
		t.endRow()
	}
	return t
}
