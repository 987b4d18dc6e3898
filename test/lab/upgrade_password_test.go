package lab

import (
	"strings"
	"testing"

	"gpcs/test/releases"
)

// Release 0.5.0 has written a generated replication password into the CIB. The upgrade replaces it without an outage or a
// restart of PostgreSQL, and an old CIB does not bring it back.
func TestUpgrade_ReplacesReplicationPassword(t *testing.T) {
	old, err := releases.Find("0.5.0")
	if err != nil {
		t.Fatal(err)
	}
	p := &releasedPair{bootPair(t, 3, keepDatabaseStopped)}
	p.installRelease(old)
	p.on("node1", "systemctl enable --now pcsd")
	p.runTutorialLines("pcs ")
	p.on("node1", "pcs cluster protect --witness "+witness+" -u hacluster -p hacluster --yes")
	p.createDatabase()
	p.startClient(site, requestSite)
	p.startSQLClients()
	p.watchForDuplicates()
	p.awaitHealthy()
	p.run("node1", "pcs resource switchover db-clone node2") // both nodes have been the primary
	p.awaitHealthy()
	password := p.submatch(`name="replication_password" value="(\w+)"`, p.on("node1", "pcs cluster cib | tee /root/old.xml"))
	p.wantReplicationLogin(password, true)

	servers := p.serverProcesses()
	p.keepServing(site|primary|commits, func() {
		p.follow("node1", "operate/upgrade.md", "pcs config backup")
		// The primary is the first, so that it must wait for a standby that knows only the old password.
		for _, n := range []string{"node2", "node1", witness} {
			p.logf("upgrade of %s", n)
			p.install(n)
			p.awaitHealthy()
			if n == "node2" {
				p.reconnectStandby()
				p.wantReplicationLogin(password, true)
			}
		}
		p.awaitPasswordGone(password)
		p.run("node1", "pcs cluster cib-push /root/old.xml --config")
		p.wantReplicationLogin(password, false)
		p.awaitPasswordGone(password)
		p.reconnectStandby()
	})
	if after := p.serverProcesses(); after != servers {
		t.Errorf("the servers after the upgrade are %q, want %q", after, servers)
	}
	p.wantAllCommits()

	// The new primary is promoted with the old password in the CIB, and the old primary rejoins it.
	p.powerOff("node2")
	p.run("node1", "pcs cluster cib-push /root/old.xml --config")
	p.awaitServices(primary)
	p.wantReplicationLogin(password, false)
	p.powerOn("node2")
	p.awaitHealthy()
	p.awaitPasswordGone(password)
	p.wantAllCommits()
	p.wantSafe()
}

// serverProcesses returns the process ID, the data directory and the start time of both servers.
func (p *pair) serverProcesses() (list string) {
	for _, n := range pairNodes {
		list += p.on(n, "head -3 /var/lib/postgresql/*/main/postmaster.pid | xargs") + "\n"
	}
	return list
}

// reconnectStandby ends the standby's connection, and waits until the standby has logged in again.
func (p *pair) reconnectStandby() {
	node := p.holder(databaseIP)
	p.on(node, `su - postgres -c "psql -c 'SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_replication'"`)
	p.awaitOutput(node, `su - postgres -c "psql -c 'SELECT state FROM pg_stat_replication'"`, "streaming")
	p.awaitHealthy()
}

// wantReplicationLogin checks whether the primary accepts a password for the standbys' role.
func (p *pair) wantReplicationLogin(password string, want bool) {
	p.t.Helper()
	out, err := p.try(p.runningNode(), "psql -c 'SELECT 1' 'dbname=postgres user=gpcs_replication host="+databaseIP+" password="+password+"'")
	if want && err != nil || !want && !strings.Contains(out, "password authentication failed") {
		p.t.Fatalf("login with the old password: %v, want success = %t:\n%s", err, want, out)
	}
}

// awaitPasswordGone waits until neither the CIB nor a node's password file has a password, and checks that it no longer works.
func (p *pair) awaitPasswordGone(password string) {
	p.t.Helper()
	for _, n := range pairNodes {
		p.await("the removal of the password on "+n, func() bool {
			return !strings.Contains(p.on(n, "pcs cluster cib && cat ~postgres/gpcs/db/pgpass"), password)
		})
	}
	p.awaitHealthy()
	p.wantReplicationLogin(password, false)
}
