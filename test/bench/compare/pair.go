package main

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/dbclient"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// The values of setup.fencing for two nodes and a witness. For gpcs, they select "pcs cluster protect" without and with
// --fast. Patroni has only the first. Its witness is the third member of etcd.
const (
	protected     = "protect"
	protectedFast = "fast"
)

const (
	witness        = "node3"
	pairDatabaseIP = "192.168.1.101"
)

// The last parts of the names of a pair's results. lostSite is measured in the cells of the other two.
const (
	lostPrimary = "primary"
	lostStandby = "standby"
	lostSite    = "site"
)

var (
	lostRoles  = []string{lostPrimary, lostStandby}
	pairSetups = []setup{
		{stackGPCS, tokenDefault, protected},
		{stackGPCS, tokenDefault, protectedFast},
		{stackPatroni, tokenDefault, protected},
		{stackPatroniShortest, tokenDefault, protected},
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

func pairCell(s setup, role string) string { return path.Join("pair", s.pairMode(), role) }

// measurePairs measures power losses in two nodes with a witness. Pacemaker has no such cells, because the watchdog of a
// sandbox node is a named pipe, and sbd needs a device.
func (b *benchmark) measurePairs() {
	var jobs []func()
	for _, s := range pairSetups {
		jobs = append(jobs, func() {
			for _, role := range lostRoles {
				if cell := pairCell(s, role); b.needsRound(cell) {
					b.results.fail(cell, b.withDatabase(s, func(d *database) error { return b.measurePair(d, role) }))
				}
			}
		})
	}
	runJobs(jobs, b.serial)
}

// missingRounds returns how many rounds a pair's cell still lacks. A cell that has failed lacks none.
func (b *benchmark) missingRounds(cell string) int {
	s := b.results.summarize(cell)
	if !b.selected(cell) || s.failed {
		return 0
	}
	return max(0, b.rounds-s.count)
}

func (b *benchmark) needsRound(cell string) bool {
	return b.missingRounds(cell) > 0 && (b.deadline.IsZero() || time.Now().Before(b.deadline))
}

// checkPairsComplete returns an error if -limit has ended the run early.
func (b *benchmark) checkPairsComplete() error {
	missing := 0
	for _, s := range pairSetups {
		for _, role := range lostRoles {
			missing += b.missingRounds(pairCell(s, role))
		}
	}
	if missing > 0 {
		return fmt.Errorf("the table of the pair lacks %d rounds. To continue, run the same command again", missing)
	}
	return nil
}

func (b *benchmark) measurePair(d *database, role string) error {
	primary, err := d.create()
	if err != nil {
		return fmt.Errorf("create the database: %w", err)
	}
	w := d.startWriter()
	defer w.Stop()
	for cell := pairCell(d.setup, role); b.needsRound(cell); {
		round := b.results.summarize(cell).count
		if primary, err = b.measurePairRound(d, w, role, primary, round); err != nil {
			return fmt.Errorf("round %d: %w", round+1, err)
		}
	}
	return nil
}

// measurePairRound cuts the power of the node with a role, boots that node again, and returns the primary.
func (b *benchmark) measurePairRound(d *database, w *dbclient.Writer, role, primary string, round int) (_ string, err error) {
	hasSite := d.stack == stackGPCS
	// The survivor of a round is both the primary and the DC. A switchover separates these roles.
	if hasSite && round%2 == 1 {
		if err := d.manager.switchOver(d.cluster, primary, d.peer(primary)); err != nil {
			return "", err
		}
		if primary, err = d.awaitPrimary(); err != nil {
			return "", err
		}
	}
	if !hasSite {
		if err := moveEtcdLeader(d.cluster, witness); err != nil {
			return "", err
		}
	}
	victim := primary
	if role == lostStandby {
		victim = d.peer(primary)
	}
	var site *failover.Site
	if hasSite {
		if err := d.moveSite(victim); err != nil {
			return "", err
		}
		site = failover.WatchSite(d.Client, failover.VIP)
		defer site.Stop()
	}
	d.shiftPhase(round, b.rounds)
	t, err := d.failOver(w, powerLoss, victim)
	if err != nil {
		return "", err
	}
	if hasSite {
		var outage time.Duration
		err := wait.Poll(timeout, 100*time.Millisecond, func() (err error) {
			outage, err = downtime(site.Requests(), victim)
			return err
		})
		if err != nil {
			return "", err
		}
		site.Stop()
		b.results.add(pairCell(d.setup, lostSite), outage.Seconds())
	}
	b.results.add(pairCell(d.setup, role), dbclient.LongestGap(t.writes).Seconds())
	_, err = d.restore(powerLoss, victim, t.primary, t.begin)
	return t.primary, err
}

func (c *cluster) peer(node string) string { return c.Nodes()[1-slices.Index(c.Nodes(), node)] }

// moveSite makes a node serve the web site.
func (c *cluster) moveSite(node string) error {
	active, err := c.AwaitSite(timeout)
	if err == nil && active.Body != node {
		err = errors.Join(c.run(node, "pcs resource move virtual_ip "+node), c.awaitSettled())
	}
	return err
}

// createPair sets up the cluster and the web site of docs/start/guide.md.
func (c *cluster) createPair() error {
	if err := c.Form(failover.Layout{}); err != nil {
		return err
	}
	command := "pcs cluster protect --yes --witness " + witness + " -u hacluster -p " + sandbox.Password
	if c.fencing == protectedFast {
		command += " --fast"
	}
	if err := c.run(c.Nodes()[0], command); err != nil {
		return err
	}
	return c.Resources()
}

func (b *benchmark) pairTable() *table {
	t := &table{results: &b.results, header: []string{
		"Configuration", "Web site", "Commits, primary lost", "Commits, standby lost",
		"Primary lost, compared with `protect`", "Standby lost, compared with `protect`",
	}}
	for _, s := range pairSetups {
		t.text(labels[s.pairMode()])
		if s.stack == stackGPCS {
			t.figure(seconds, pairCell(s, lostSite))
		} else {
			t.text("n/a: only PostgreSQL")
		}
		for _, role := range lostRoles {
			t.figure(seconds, pairCell(s, role))
		}
		for _, role := range lostRoles {
			t.ratio(pairCell(s, role), pairCell(pairSetups[0], role))
		}
		t.endRow()
	}
	return t
}
