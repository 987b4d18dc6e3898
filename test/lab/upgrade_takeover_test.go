package lab

import (
	"strings"
	"testing"
	"time"

	"gpcs/test/releases"
)

// watchdogWait is the shortest time for which a pair waits for the reset of a lost node. The previous release has that
// wait with --fast.
const watchdogWait = 16 * time.Second

// The previous release sets up the pair of the guide. The upgrade alone must shorten no wait, and must lose no request.
// After "pcs cluster protect" has run again, a takeover must no longer wait for the watchdog.
func TestUpgrade_PairGetsShortTakeover(t *testing.T) {
	for _, order := range []struct {
		name  string
		hosts []string
	}{
		{"witness first", []string{witness, "node1", "node2"}},
		{"witness last", []string{"node2", "node1", witness}},
	} {
		for _, option := range []string{"", " --fast"} {
			t.Run(order.name+option, func(t *testing.T) {
				p := newReleasedGuidePair(t, option)
				for _, host := range order.hosts {
					p.keepServing(site|primary|commits, func() { p.upgradeHost(host) })
				}
				p.wantOutput("node1", "crm_attribute --name takeover --query --quiet --default fencing", "fencing")
				if outage := p.timePowerLoss(); outage < watchdogWait {
					t.Errorf("after the upgrade alone, the promotion has taken %v, want at least %v", outage, watchdogWait)
				}

				for _, node := range pairNodes { // gpcsd-watchdog outlives an upgrade
					p.run(node, "pcs cluster stop && pcs cluster start --wait=100")
					p.awaitHealthy()
				}
				p.keepServing(site|primary|commits, func() {
					p.run("node1", "pcs cluster protect --yes"+option)
					p.awaitHealthy()
				})
				p.wantOutput("node1", "crm_attribute --name takeover --query --quiet", "lease")
				for range pairNodes {
					if outage := p.timePowerLoss(); outage >= watchdogWait {
						t.Errorf("after 'pcs cluster protect', the promotion has taken %v, want less than %v", outage, watchdogWait)
					}
				}
			})
		}
	}
}

// newReleasedGuidePair sets up the web site and the database with the previous release. option is for "pcs cluster protect".
func newReleasedGuidePair(t *testing.T, option string) *releasedPair {
	p := &releasedPair{bootPair(t, 3, keepDatabaseStopped)}
	p.installRelease(releases.Last())
	p.on("node1", "systemctl enable --now pcsd")
	p.runTutorialLines("pcs ")
	p.run("node1", "pcs cluster enable --all && pcs cluster protect --witness "+witness+" -u hacluster -p hacluster --yes"+option)
	p.createDatabase()
	p.run("node1", "pcs resource update db synchronous="+ifPossible+" --wait")
	p.startClient(site, requestSite)
	p.startSQLClients()
	p.watchForDuplicates()
	p.awaitHealthy()
	return p
}

// upgradeHost installs this version on a host. The qnetd server keeps the old version until it is restarted.
func (p *releasedPair) upgradeHost(host string) {
	p.logf("upgrade of %s", host)
	p.install(host)
	if host == witness {
		p.run(host, "systemctl restart corosync-qnetd && cmp /usr/sbin/gpcsd /proc/$(systemctl show -P MainPID corosync-qnetd)/exe")
	}
	p.awaitHealthy()
}

// timePowerLoss cuts the power of the node with all services, and returns the time until its peer accepts writes. It
// then boots the node, and checks that no commit is lost.
func (p *releasedPair) timePowerLoss() time.Duration {
	node := p.holder(databaseIP)
	p.moveServicesTo(node)
	p.powerOff(node)
	lost := time.Now()
	// The clients' timeout is too long to measure with.
	p.awaitOutput(p.other(node), `su - postgres -c "psql -Atc 'SHOW transaction_read_only'"`, "off")
	outage := time.Since(lost)
	p.awaitServices(site | primary | commits)
	p.logf("%s is the primary after %.1f s:\n%s", p.other(node), outage.Seconds(), strings.TrimSpace(p.on(p.other(node), "pcs status")))
	p.powerOn(node)
	p.awaitHealthy()
	p.wantAllCommits()
	return outage
}
