package e2e

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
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
		if err := wait.Poll(2*stepTimeout, time.Second, func() error {
			if r := runOn(t, c, active, "sh", "-c", command); !strings.Contains(r.Stdout, want) {
				return fmt.Errorf("%s = %s%s, want %q", command, r.Stdout, r.Stderr, want)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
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
