package lab

import "testing"

// After a deletion through the API, the advised command starts a writable server under systemd. An undo takes that server
// back with its new commit, and keeps it from starting at boot.
func TestDatabaseDeletion_LeavesWritableServer(t *testing.T) {
	p := &releasedPair{bootPair(t, 3, keepDatabaseStopped)}
	p.testLab.install()
	p.on("node1", "systemctl enable --now pcsd")
	p.runTutorialLines("pcs ")
	p.on("node1", "pcs cluster protect --witness "+witness+" -u hacluster -p hacluster --yes")
	p.createDatabase()
	p.startSQLClients()
	p.watchForDuplicates()
	p.awaitHealthy()
	p.run("node1", "pcs resource switchover db-clone node2")
	p.awaitHealthy()

	response := p.run("node1", `curl -sS --cacert /var/lib/pcsd/pcsd.crt -H "Authorization: Bearer $(pcs pcsd token create api scope=all)" `+
		`-d '{"command": "resource.delete", "params": {"resource_id": "db"}}' https://node1:2224/api/gpcs/v1/do`)
	start := p.submatch(`run '(systemctl [^']+)' on node2`, response)
	const isStandby = `su - postgres -c "psql -Atc 'SELECT pg_is_in_recovery()'"`
	p.run("node2", start+` && su - postgres -c "psql shop -c 'INSERT INTO orders VALUES (-1)'"`)
	p.ledger.add(-1)
	p.wantOutput("node1", "pg_ctlcluster $(ls /etc/postgresql) main start && "+isStandby, "t")

	p.run("node1", "pcs undo --yes")
	p.awaitHealthy()
	p.wantAllCommits()
	p.wantOutput("node2", "systemctl is-enabled postgresql@$(ls /etc/postgresql)-main", "disabled")
	p.wantSafe()
}
