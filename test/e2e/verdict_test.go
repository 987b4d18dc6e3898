package e2e

import (
	"os/exec"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// A closed port is invisible to the monitors.
func TestVerdict_ClientTestNoticesFirewall(t *testing.T) {
	slowTier(t)
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skipf("NOT RUN: %v; install nftables", err)
	}
	c := newTutorialCluster(t, 2)
	active := activeNode(t, c)
	await := func(command, want string) {
		t.Helper()
		awaitOutput(t, c, active, command, want)
	}
	await("pcs why", "can use http://"+failover.VIP+"/")
	const queryDecisions = "cibadmin --query | head -n 1"
	before := sh(t, c, active, queryDecisions)

	sh(t, c, active, `nft 'add table inet t; add chain inet t c { type filter hook input priority 0; }; add rule inet t c iif != lo tcp dport 80 drop'`)
	await("pcs why", "web_server is DOWN")
	await("pcs status", "Service 'web_server' is down")
	await("pcs doctor --skip-agents", "ERROR [service-unreachable]")
	await("pcs incident", "cannot use http://"+failover.VIP+"/: no response")
	await("pcs why virtual_ip", "note: web_server is DOWN")
	if after := sh(t, c, active, queryDecisions); after != before {
		t.Errorf("the test changed the CIB from\n%s\nto\n%s", before, after)
	}
	// The nodes forget that the test has passed, but the incident remembers.
	sh(t, c, active, "pcs constraint location virtual_ip prefers "+active+" && pcs cluster stop --all && pcs cluster start --all --wait=60")
	await("pcs why | head -n 2", "it runs on "+active+", but")
	sh(t, c, active, "nft delete table inet t")
	await("pcs why | head -n 1", "web_server is up on "+active)

	sh(t, c, active, "pcs resource meta web_server client-test="+failover.VIP+":81")
	await("pcs why", "web_server is in an unknown state")
	await("pcs doctor --skip-agents", "WARNING [client-test-unconfirmed]")
	sh(t, c, active, "pcs resource meta web_server client-test=none")
	await("pcs why | head -n 1", "web_server is up on "+active)
}

func TestVerdict_TypoOnOtherNodeIsRisk(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	active := activeNode(t, c)
	other := map[string]string{"node1": "node2", "node2": "node1"}[active]
	obstacle := "web_server cannot start on " + other
	sh(t, c, other, "echo typo >>/etc/nginx/nginx.conf")
	awaitOutput(t, c, active, "pcs why", "if "+active+" is lost, "+obstacle)
	for command, want := range map[string]string{
		"pcs plan node standby " + active: "'web_server' will probably be down after this change: " + obstacle,
		"pcs plan cluster stop " + active: "'web_server' will probably be down after this change: " + obstacle,
		"pcs plan node standby " + other:  "",
		"pcs resource restart web_server": "",
	} {
		if got := sh(t, c, active, command+" 2>&1"); !strings.Contains(got, want) || want == "" && strings.Contains(got, "probably") {
			t.Errorf("%s = %s, want the warning %q", command, got, want)
		}
	}
	sh(t, c, other, "sed -i '$d' /etc/nginx/nginx.conf")
	awaitOutput(t, c, active, "pcs why | head -n 1", "web_server is up on "+active)

	sh(t, c, active, "echo typo >>/etc/nginx/nginx.conf")
	awaitOutput(t, c, active, "pcs plan resource restart web_server 2>&1", "web_server cannot start on "+active)
	sh(t, c, other, "echo typo >>/etc/nginx/nginx.conf")
	awaitOutput(t, c, active, "pcs why", obstacle)
	if got := sh(t, c, active, "pcs node standby "+active+" 2>&1"); !strings.Contains(got, obstacle) {
		t.Errorf("pcs node standby = %s, want a warning that %s", got, obstacle)
	}
}
