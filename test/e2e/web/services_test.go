package web

import (
	"testing"

	"gpcs/test/testutil/tier"
)

func TestOverview_ShowsStateOfServices(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	sh(t, "node1", "pcs resource create ledger ocf:pacemaker:Dummy --disabled && pcs constraint location ledger avoids node1 node2 node3")
	defer sh(t, "node1", "pcs resource delete ledger --force && pcs incident acknowledge --all")
	s.navigate("#/")
	sh(t, "node1", "pcs resource enable ledger")
	s.awaitText(`(?s)Down\s+ledger.*bans it`)
	s.followLink("^Show the cause for ledger$")
	s.awaitText(`(?s)Down\s+Service ledger.*bans it`)
	s.find("link", `^\d+ services? down$`)
	s.navigate("#/")
	sh(t, "node1", "pcs constraint delete location-ledger-node3--INFINITY")
	s.awaitText(`(?s)At risk\s+ledger on node3.*if node3 is lost`)
}
