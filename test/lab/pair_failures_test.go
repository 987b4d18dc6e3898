package lab

import "time"

// This file has the steps of TestPair in which a host fails.

// awaitSurvivor waits until one node serves the clients alone. With synchronous=always, it must not acknowledge commits.
func (p *pair) awaitSurvivor(lost string) {
	p.awaitOutput(p.other(lost), "pcs status wait 100 && pcs status", "OFFLINE: [ "+lost+" ]")
	p.awaitServices(site | primary)
	if p.synchronous() == ifPossible {
		p.awaitServices(commits)
	} else {
		now, c := time.Now(), p.clients[commits]
		p.await("the next attempt to commit", func() bool { return len(c.since(now)) > 0 })
		if c.since(now)[0].err == nil {
			p.t.Error("a commit was acknowledged without a standby, despite synchronous=always")
		}
	}
	p.wantAllCommits()
}

// losePrimary cuts the power of a node while it runs all services. The advice must restore them without that node.
func (p *pair) losePrimary(node string) {
	p.moveServicesTo(node)
	p.powerOff(node)
	p.awaitSurvivor(node)
	p.keepServing(site|primary, func() {
		p.followAdvice(p.other(node))
		p.awaitServices(commits)
	})
	p.keepServing(primary|commits, func() {
		p.powerOn(node)
		p.awaitHealthy()
	})
}

func (p *pair) loseWitness() {
	// The outage is longer than a takeover, so a node that would reset itself has done so.
	end := time.Now().Add(45 * time.Second)
	p.powerOff(witness)
	p.awaitOutput("node1", "pcs status", "quorum device")
	p.followAdvice("node1")
	p.await("the end of the outage", func() bool { return time.Now().After(end) })
	p.powerOn(witness)
}

// replaceStandby replaces the standby's host with a new one, and then lets the new host run all services.
func (p *pair) replaceStandby() {
	survivor := p.holder(databaseIP)
	node := p.other(survivor)
	p.moveServicesTo(survivor)
	p.keepServing(site|primary, func() {
		p.powerOff(node)
		p.awaitSurvivor(node)
		p.run(survivor, "pcs cluster node remove "+node+" --skip-offline --force") // from the text of operate/nodes.md

		p.lab("wipe", node)
		p.powerOn(node)
		p.installHosts(node)
		p.disableNginxUnit(node)
		// From the text of "Add a standby" in services/postgresql/operations.md.
		files := p.on(survivor, "tar -czP /etc/postgresql/*/main/{postgresql,pg_hba}.conf | base64 -w0")
		p.on(node, "base64 -d <<<"+files+" | tar -xzP")
	})
	p.keepServing(primary, func() {
		p.follow(survivor, "operate/nodes.md", "pcs cluster node add", "node3", node)
		p.followAdvice(survivor)
		p.awaitHealthy()
	})
	p.moveServicesTo(node)
}

// drillFencing runs the drill that "pcs cluster protect" has advised, for the primary's node.
func (p *pair) drillFencing() {
	node := p.holder(databaseIP)
	p.hosts[node].mayReset.Store(true)
	p.run(p.other(node), "systemd-run "+p.advisedDrill+" --yes "+node)
	p.bootWhenDown(node)
	p.hosts[node].mayReset.Store(false)
	p.run(p.other(node), "pcs cluster drill --status --follow")
}
