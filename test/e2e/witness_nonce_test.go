package e2e

import (
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

const nonceDirectory = "/var/lib/gpcs/qnetd-nonces"

// witnessPair is a protected pair with a database. node3 is its first witness, and node4 is a spare host.
type witnessPair struct {
	*failover.Cluster
	t *testing.T
}

func newWitnessPair(t *testing.T) witnessPair {
	tier.Full(t) // runs alone, because the database servers need all the CPU time
	postgresqlPrograms(t)
	p := witnessPair{newNodesWith(t, sandbox.Options{Nodes: 4, Watchdog: true}), t}
	form(t, p.Cluster, failover.Layout{Members: []string{"node1", "node2"}})
	for _, node := range []string{"node1", "node2"} {
		sh(t, p.Cluster, node, "install -d -o postgres -g postgres /run/postgresql")
	}
	sh(t, p.Cluster, "node1", "set -e; "+protectCommand+"; pcs postgresql create db from=node1 --yes --wait")
	p.awaitNonce("node3")
	return p
}

// awaitNonce waits until a witness stores the database's nonce, and the database could fail over.
func (p witnessPair) awaitNonce(witness string) {
	p.t.Helper()
	eventuallyPrints(p.t, p.Cluster, witness, "pcs qdevice status net", "Nonce:\t\tStored")
	eventuallyPrints(p.t, p.Cluster, "node2", "pcs postgresql status db", "; node2 could take over")
}

// primaryStart returns when the primary's server has started.
func (p witnessPair) primaryStart() string {
	return sh(p.t, p.Cluster, "node1", `su - postgres -c "psql -Atc 'select pg_postmaster_start_time(), pg_is_in_recovery()'"`)
}

func (p witnessPair) must(_ any, err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// A witness that cannot store is reported while both nodes run. A lost nonce is replaced, and a full disk does not
// block the failover.
func TestWitnessNonce_DiskFaults(t *testing.T) {
	p := newWitnessPair(t)
	c := p.Cluster
	sh(t, c, "node3", "mount -t tmpfs -o size=64k none "+nonceDirectory)
	eventuallyPrints(t, c, "node3", "cat "+nonceDirectory+"/*", "nonce ")
	p.awaitNonce("node3")

	eventually(t, func() error { _, err := c.Sh("node3", "mount -o remount,ro "+nonceDirectory); return err })
	for _, command := range []string{"pcs status", "pcs doctor", "pcs why", "pcs why db"} {
		eventuallyPrints(t, c, "node2", command, "the witness cannot store the database's nonce")
	}
	eventuallyPrints(t, c, "node3", "pcs qdevice status net", "read-only file system")
	// A clean stop of the standby does not need the witness.
	sh(t, c, "node2", "pcs cluster stop")
	sh(t, c, "node1", `timeout 5 su postgres -c "psql --command='create table alone ()'"`)
	sh(t, c, "node2", "pcs cluster start --wait=60")
	eventuallyPrints(t, c, "node2", "pcs postgresql status db", "streaming, synchronous")

	sh(t, c, "node3", "set -e; mount -o remount,rw "+nonceDirectory+"; for f in "+nonceDirectory+"/*; do echo damage >$f; done")
	eventuallyPrints(t, c, "node3", "cat "+nonceDirectory+"/*", "nonce ")
	p.awaitNonce("node3")

	sh(t, c, "node3", "! cat /dev/zero >"+nonceDirectory+"/.filler")
	p.must(c.Kill("node1"))
	expectRefusal := func(when string) {
		r := runOn(t, c, "node2", "pcs", "quorum", "device", "update", "model", "tls=off", "--skip-offline")
		if r.Code == 0 || !strings.Contains(r.Stderr, "Without its previous witness") {
			t.Fatalf("giving up the witness's nonce %s: %+v, want a refusal", when, r)
		}
	}
	expectRefusal("while node1 is silent")
	eventually(t, func() error {
		_, err := c.Sh("node2", `su - postgres -c "timeout 5 psql -c 'create table if not exists alone ()'"`)
		return err
	})
	expectRefusal("without node1")
}

// The database keeps running while its witness is reinstalled, replaced by another host, and no longer asked.
func TestWitnessNonce_Replacement(t *testing.T) {
	p := newWitnessPair(t)
	c, started := p.Cluster, p.primaryStart()
	const lastVoteEvent = "pcs history | grep 'quorum device.*vote' | tail -1"
	protect := func(witness string) {
		t.Helper()
		eventuallyPrints(t, c, "node1", lastVoteEvent, "node1 and node2 lost the quorum device's vote")
		r := runOn(t, c, "node2", "sh", "-c", strings.Replace(protectCommand, "node3", witness, 1))
		if t.Log(r.Stdout, r.Stderr); r.Code != 0 || strings.Contains(r.Stderr, "cannot fail over yet") {
			t.Fatalf("protect with the witness %s has status %d, want 0 and a database that can fail over", witness, r.Code)
		}
		sh(t, c, witness, "pcs qdevice status net | grep Stored")
		p.awaitNonce(witness)
		eventuallyPrints(t, c, "node1", lastVoteEvent, "the quorum device voted for node1 and node2")
	}
	sh(t, c, "node3", "corosync-qnetd-tool -H") // the sandbox has no systemd that could stop it
	eventuallyPrints(t, c, "node3", "pcs qdevice status net", "is not running")
	sh(t, c, "node3", "pcs qdevice destroy net && test ! -e "+nonceDirectory+" && rm -r /var/lib/pcsd/* && sync")
	p.must(c.Kill("node3"))
	p.must(nil, c.Boot("node3"))
	protect("node3")

	p.must(c.Kill("node3"))
	protect("node4")

	const hasNonce = "cibadmin --query --scope crm_config | grep -q nonce="
	sh(t, c, "node2", "set -e; "+hasNonce+"; pcs quorum device update model tls=off")
	if _, err := c.Sh("node2", hasNonce); err == nil {
		t.Error("the record still has a nonce, although the witness no longer stores it")
	}
	if now := p.primaryStart(); now != started {
		t.Errorf("the start and the role of node1's server have changed from %q to %q", started, now)
	}
}
