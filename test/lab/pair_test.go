package lab

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	witness    = "node3"
	siteIP     = "192.168.1.100"
	databaseIP = "192.168.1.101"

	// The values of the database's parameter "synchronous".
	always     = "always"
	ifPossible = "if-possible"
)

// pairNodes lists the cluster nodes.
var pairNodes = []string{"node1", "node2"}

var swapModes = flag.Bool("swap-modes", false, "run each step of TestPair with the other value of synchronous")

// step is one task of an administrator. It starts in a healthy cluster, and must not depend on an earlier step.
type step struct {
	name        string
	synchronous string
	run         func(*pair)
	unaffected  service // the services that must not fail a single request
}

// year lists the work in the life of the cluster. To run some of the steps, use -run TestPair/NAME.
var year = []step{
	{"fencing drill", always, (*pair).drillFencing, 0},
	{"enabled nginx unit", always, (*pair).enableNginxUnit, site | commits},
	{"upgrade of gpcs", always, (*pair).upgradeGpcs, site | commits},
	{"undo of a new group", always, (*pair).undoNewGroup, site | commits},
	{"maintenance mode", always, (*pair).maintainCluster, site | commits},
	{"standby restarted by hand", always, (*pair).restartStandbyByHand, site | primary},
	{"power loss of the witness", always, (*pair).loseWitness, site | commits},
	{"upgrade of services in standby", always, (*pair).upgradeServicesInStandby, 0},
	{"rolling reboot", always, (*pair).rebootRolling, 0},
	{"power loss of node1", always, func(p *pair) { p.losePrimary("node1") }, 0},
	{"fast takeover", ifPossible, (*pair).protectFast, site | commits},
	{"power loss of node2", ifPossible, func(p *pair) { p.losePrimary("node2") }, 0},
	{"files edited on one node", ifPossible, (*pair).changeFiles, 0},
	{"unattended upgrade of services", ifPossible, (*pair).upgradeServicesInPlace, 0},
	{"reboot of the primary", ifPossible, (*pair).rebootPrimary, 0},
	{"stop in maintenance and reboot of the peer", ifPossible, (*pair).stopInMaintenance, 0},
	{"replaced node", ifPossible, (*pair).replaceStandby, 0},
}

// pair is README's cluster: two nodes that run nginx and PostgreSQL, and a witness.
type pair struct {
	*testLab
	hosts      map[string]*host
	clients    map[service]*client
	ledger     ledger
	violations violations

	advisedDrill string // the command with which "pcs cluster protect" suggests to test fencing
}

// The test builds README's cluster as the manual says, and then does a year's work in it while clients use it. No
// acknowledged commit may be lost, no host may be reset unasked, nothing may run twice, and no advice may do harm.
func TestPair(t *testing.T) {
	p := bootPair(t, 3, prepareDisk)
	p.installHosts(p.names...)
	p.startClient(site, requestSite)
	p.followTutorial()
	p.followProtect()
	p.followPostgreSQL()
	p.startSQLClients()
	p.watchForDuplicates()
	p.checkCluster()

	for _, s := range year {
		isUsable := true
		t.Run(s.name, func(stepT *testing.T) {
			p.t, isUsable = stepT, false
			defer func() { p.t = t }()
			p.runStep(s)
			isUsable = true
		})
		if !isUsable {
			t.Fatalf("the steps after %q were not run", s.name)
		}
	}
}

func (p *pair) runStep(s step) {
	if *swapModes {
		s.synchronous = map[string]string{always: ifPossible, ifPossible: always}[s.synchronous]
	}
	p.setSynchronous(s.synchronous)
	p.keepServing(s.unaffected, func() {
		s.run(p)
		p.checkCluster()
	})
}

// synchronous returns the current value of that parameter, which an advised command may have changed.
func (p *pair) synchronous() string {
	if strings.Contains(p.on(p.runningNode(), "pcs resource config db"), "synchronous="+ifPossible) {
		return ifPossible
	}
	return always
}

func (p *pair) setSynchronous(mode string) {
	if p.synchronous() != mode {
		p.keepServing(site|commits, func() {
			p.run("node1", "pcs resource update db synchronous="+mode)
			p.awaitHealthy()
		})
	}
}

// run is like on, and also logs the command with its output.
func (p *pair) run(node, line string) string {
	p.t.Helper()
	out := p.on(node, line)
	p.logf("%s# %s\n%s", node, line, out)
	return out
}

// saveLogs writes the logs of the running hosts to the test's artifact directory, which -artifacts keeps.
func (p *pair) saveLogs() {
	const logs = "pcs status --full; pcs history; journalctl -o short-precise; tail -n 500 /var/log/postgresql/*"
	for _, n := range p.names {
		out, _ := p.try(n, logs) // the witness has only a journal
		if err := os.WriteFile(filepath.Join(p.t.ArtifactDir(), n+".log"), []byte(out), 0o600); err != nil {
			p.t.Error("save the logs: ", err)
		}
	}
}
