package e2e

import (
	"strings"
	"testing"
	"time"
)

// Without fencing, the tolerance is Corosync's from the start of a resource with data until it has stopped.
func TestUnfenced_DataLengthensTheTolerance(t *testing.T) {
	slowTier(t)
	const short, long = "A silent node is lost after 1s.", "lost after 6.6s. Corosync's defaults apply, because fencing is disabled and 'db' may have data"
	c := newCluster(t, 2)
	for _, node := range c.Nodes() {
		sh(t, c, node, `mkdir -p /usr/lib/ocf/resource.d/test && cd /usr/lib/ocf/resource.d/test && printf '%s\n' '#!/bin/sh' `+
			`'case $1 in start) corosync-cmapctl -g runtime.config.totem.token >/run/db;;' `+
			`'stop) while [ -e /run/hang ]; do sleep 0.1; done; rm -f /run/db;; monitor) [ -e /run/db ] || exit 7;; esac' >db && chmod +x db`)
	}
	awaitOutput(t, c, "node1", "pcs status --full", short)
	// Without probes, nothing else delays the start until the nodes have heard of the change.
	sh(t, c, "node1", "pcs cluster cib /root/cib && pcs -f /root/cib resource create db ocf:test:db --force && "+
		"pcs -f /root/cib constraint location add on-1 db node1 0 resource-discovery=never && "+
		"pcs -f /root/cib constraint location add on-2 db node2 100 resource-discovery=never && pcs cluster cib-push /root/cib --config")
	awaitOutput(t, c, "node2", "cat /run/db", "3000")

	if err := c.Pause("node2"); err != nil {
		t.Fatal(err)
	}
	time.Sleep(2500 * time.Millisecond) // the length of the fault
	if err := c.Resume("node2"); err != nil {
		t.Fatal(err)
	}
	if cib := sh(t, c, "node1", "pcs status wait 60 && cibadmin --query"); strings.Count(cib, `operation_key="db_start_0"`) != 1 ||
		sh(t, c, "node1", "ls /run/db 2>/dev/null || true") != "" {
		t.Fatalf("a pause started the resource on a second node:\n%s", cib)
	}

	sh(t, c, "node2", "touch /run/hang && pcs resource delete db --no-stop")
	awaitOutput(t, c, "node1", "cibadmin --query", "db_stop_0")
	if status := must(t, c, "node1", "pcs", "status", "--full"); !strings.Contains(status, long) {
		t.Errorf("while the deleted resource is stopping, the status lacks %q:\n%s", long, status)
	}
	sh(t, c, "node2", "rm /run/hang")
	awaitOutput(t, c, "node1", "pcs status --full", short)
}
