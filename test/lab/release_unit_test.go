package lab

import (
	"strings"
	"testing"
)

// An isolated node kills a web server that runs as a systemd unit, so its peer need not wait for the reset. If systemd
// would start the unit again, the peer must wait.
func TestRelease_SystemdUnit(t *testing.T) {
	p := bootPair(t, 3, keepDatabaseStopped)
	p.install()
	p.on("node1", "systemctl enable --now pcsd")
	p.runTutorialLines("pcs ")
	p.run("node1", "pcs resource delete web_server && pcs resource create web_server systemd:nginx op monitor interval=2s")
	p.run("node1", "pcs resource group add site virtual_ip web_server && pcs cluster enable --all")
	p.run("node1", "pcs cluster protect --witness "+witness+" -u hacluster -p hacluster --yes")

	lost := p.isolateSiteUntilTakeover()
	if p.hasGoneDown(lost) {
		t.Fatalf("%s has waited for the reset of %s, although systemd leaves the unit down", p.other(lost), lost)
	}
	p.wantOutput(lost, "pgrep --count --exact nginx || true", "0")
	p.bootWhenDown(lost)

	p.awaitOutput(p.other(lost), "pcs status", "Online: [ node1 node2 ]")
	for _, node := range pairNodes {
		p.on(node, `mkdir -p /etc/systemd/system/nginx.service.d
			printf '[Unit]\nOnFailure=again.service\n' >/etc/systemd/system/nginx.service.d/again.conf
			printf '[Service]\nExecStart=systemctl start nginx\n' >/etc/systemd/system/again.service
			systemctl daemon-reload`)
	}
	p.run("node1", "pcs resource restart web_server")
	if lost = p.isolateSiteUntilTakeover(); !p.hasGoneDown(lost) {
		t.Errorf("%s has started the unit while %s was still running", p.other(lost), lost)
	}
	p.bootWhenDown(lost)
	p.wantSafe()
}

// isolateSiteUntilTakeover cuts the node with the site off from the other hosts until its next boot. It returns that
// node as soon as the unit is active on its peer.
func (p *pair) isolateSiteUntilTakeover() string {
	p.on("node1", "pcs status wait 60 && sleep 3") // for the first monitor, which examines the unit
	node := p.holder(siteIP)
	p.hosts[node].mayReset.Store(true)
	p.run(node, "for i in 10 11 12; do ip route add blackhole 192.168.1.$i; done")
	p.testLab.await("the unit on the other node", func() bool {
		state, _ := p.try(p.other(node), "systemctl is-active nginx")
		return strings.TrimSpace(state) == "active"
	})
	return node
}
