package lab

import (
	"fmt"
	"strings"
)

// This file has the steps of TestPair that an administrator plans.

// upgradeServices upgrades nginx and PostgreSQL. If there is no newer version, dpkg still replaces the files and runs
// the scripts of an upgrade.
const upgradeServices = aptInstall + "--reinstall nginx nginx-common postgresql-$(ls /etc/postgresql)"

// moveServicesTo makes a node run the site and the primary.
func (p *pair) moveServicesTo(node string) {
	if p.holder(databaseIP) != node {
		p.run(node, "pcs resource switchover db-clone")
	}
	if p.holder(siteIP) != node {
		p.run(node, "pcs resource move virtual_ip "+node)
	}
	p.awaitHealthy()
}

// enableNginxUnit does what other tutorials say. The next boot would start a second nginx.
func (p *pair) enableNginxUnit() {
	for _, n := range pairNodes {
		p.run(n, "systemctl enable nginx")
	}
	out, _ := p.try("node1", "pcs doctor") // the exit status reflects the findings
	p.runAdvised(advice{"node1", p.submatch(`(?s)unit-enabled.*(pcs doctor --fix)`, out)})
	for _, n := range pairNodes {
		p.wantOutput(n, "systemctl is-enabled nginx", "disabled")
	}
}

// protectFast shortens the timeouts for all later steps.
func (p *pair) protectFast() {
	p.follow("node1", "fencing/protect.md", "pcs cluster protect --fast")
}

func (p *pair) upgradeGpcs() {
	const daemon = "systemctl show -P MainPID gpcsd"
	p.follow("node1", "operate/upgrade.md", "pcs config backup")
	for _, n := range p.names {
		before := p.on(n, daemon)
		p.follow(n, "operate/upgrade.md", "apt-get install", "apt-get install", "apt-get install --reinstall")
		if p.on(n, daemon) == before {
			p.t.Errorf("the upgrade has not restarted gpcsd on %s", n)
		}
		p.follow("node1", "operate/upgrade.md", "pcs version")
	}
}

func (p *pair) upgradeServicesInStandby() {
	last := p.holder(databaseIP)
	for _, n := range []string{p.other(last), last} {
		if n == last {
			p.run(n, "pcs resource switchover db-clone")
		}
		p.follow(n, "services/postgresql/operations.md", "# Upgrade the packages",
			"# Upgrade the packages", upgradeServices+" #", "node2", n)
		p.awaitHealthy()
	}
}

// upgradeServicesInPlace upgrades the packages under the running services, as unattended-upgrades does.
func (p *pair) upgradeServicesInPlace() {
	last := p.holder(databaseIP)
	for _, n := range []string{p.other(last), last} {
		p.run(n, upgradeServices)
		p.checkCluster()
	}
}

// undoNewGroup creates a group of a file system and a service that uses it. The file system cannot be unmounted before
// the service has stopped, and a failed stop would fence the node.
func (p *pair) undoNewGroup() {
	for _, n := range pairNodes {
		p.on(n, `mkdir -p /srv/spool && cat >/etc/systemd/system/worker.service <<'END' && systemctl daemon-reload
[Service]
ExecStart=sh -c 'cd /srv/spool && exec sleep infinity'
ExecStop=sh -c 'sleep 3; echo spool at stop: $$(findmnt -no FSTYPE /srv/spool) >/run/worker-stopped'
END`)
	}
	p.run("node1", `set -e; pcs cluster cib /root/old.xml; cp /root/old.xml /root/new.xml
pcs -f /root/new.xml resource create spool ocf:heartbeat:Filesystem device=tmpfs directory=/srv/spool fstype=tmpfs \
	force_unmount=false op stop timeout=10s --group jobs
pcs -f /root/new.xml resource create worker systemd:worker --group jobs
pcs cluster cib-push /root/new.xml diff-against=/root/old.xml --wait=60`)
	node := p.submatch(`running on: (node\d)`, p.on("node1", "crm_resource --locate -r worker"))

	p.follow("node1", "operate/changes.md", "pcs undo")
	p.on(node, "pcs status wait 60 && ! pcs resource config jobs && ! findmnt /srv/spool")
	p.wantOutput(node, "cat /run/worker-stopped", "spool at stop: tmpfs")
}

// maintainCluster reloads the services by hand and restarts cluster services, in maintenance mode.
func (p *pair) maintainCluster() {
	p.follow("node1", "operate/maintenance.md", "maintenance-mode=true")
	p.run(p.holder(siteIP), "pcs status wait 60 && nginx -s reload")
	p.run(p.holder(databaseIP), `su - postgres -c "psql -c 'SELECT pg_reload_conf()'"`)
	p.run("node1", "pcs cluster stop --all && pcs cluster start --all --wait=100 && pcs status wait 60")
	p.follow("node1", "operate/maintenance.md", "maintenance-mode=false")
}

// restartStandbyByHand starts the only synchronous standby through its unit. The agent must later stop that unit, or the
// unit's stop command could hit the agent's own server.
func (p *pair) restartStandbyByHand() {
	const unit = " postgresql@$(ls /etc/postgresql)-main"
	standby := p.other(p.holder(databaseIP))
	p.follow("node1", "operate/maintenance.md", "maintenance-mode=true")
	p.run(standby, "pcs status wait 60 && pg_ctlcluster $(ls /etc/postgresql) main stop && systemctl start"+unit)
	p.awaitServices(commits)
	p.follow("node1", "operate/maintenance.md", "maintenance-mode=false")
	p.awaitOutput(standby, `su - postgres -c "psql -Atc 'SHOW config_file'"`, "includes.conf")
	p.wantOutput(standby, "systemctl is-active"+unit, "inactive")
}

// stopInMaintenance leaves the site and the primary running on a node that has no cluster services, and so no armed
// watchdog. Its peer must remember that after a reboot and a refresh, even if the maintenance ends too early.
func (p *pair) stopInMaintenance() {
	node := p.holder(databaseIP)
	peer := p.other(node)
	p.moveServicesTo(node)
	p.keepServing(site|primary, func() {
		p.run(node, fmt.Sprintf("pcs node maintenance %s --wait=60 && pcs cluster stop", node))
		p.rebootHost(peer)
		p.awaitOutput(peer, "pcs status", "Online: [ "+peer+" ]")
		p.run(peer, "pcs status wait 100; pcs resource refresh; pcs status wait 100; pcs status")
		p.run(peer, "pcs node unmaintenance "+node+" && pcs status wait 100")
		p.wantRefusal(peer, "pcs postgresql promote db "+peer+" --accept-data-loss", "cannot promote 'db'")
		p.wantAdvice(peer, "pcs cluster start")
		p.awaitHealthy()
	})
}

func (p *pair) rebootRolling() {
	p.follow("node1", "operate/maintenance.md", "pcs plan -- cluster reboot")
	p.run("node1", "systemd-run pcs cluster reboot --rolling --yes")
	first := p.completeReboot(pairNodes...)
	p.completeReboot(p.other(first))
	p.await("the end of the rolling reboot", func() bool {
		out, _ := p.try(first, "pcs cluster reboot --status | head -n 1")
		return strings.HasSuffix(out, ": done")
	})
	p.awaitHealthy()
	p.keepServing(site|commits, func() { p.rebootHost(witness) })
}

// rebootPrimary reboots the active node without any preparation.
func (p *pair) rebootPrimary() {
	node := p.holder(databaseIP)
	p.moveServicesTo(node)
	p.rebootHost(node)
}
