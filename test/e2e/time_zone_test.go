package e2e

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/test/internal/failover"
)

// fixedZoneFile returns a tzfile(5) of version 1 with one offset and no transitions.
func fixedZoneFile(offset time.Duration) []byte {
	file := append([]byte("TZif"), make([]byte, 32)...)
	for _, field := range []int32{1, 4, int32(offset / time.Second)} { // types, characters, offset
		file = binary.BigEndian.AppendUint32(file, uint32(field))
	}
	return append(file, "\x00\x00LOC\x00"...)
}

// As in Pacemaker, the daemon and the tools evaluate rules in the time zone of the host.
func TestRules_UseLocalTime(t *testing.T) {
	slowTier(t)
	c := newNodes(t, 2)
	utc := time.Now().UTC().Hour()
	local := 12
	if utc > 8 && utc < 16 {
		local = 20
	}
	zone := base64.StdEncoding.EncodeToString(fixedZoneFile(time.Duration(local-utc) * time.Hour))
	for _, node := range c.Nodes() {
		sh(t, c, node, "rm -f /etc/localtime && echo "+zone+" | base64 -d > /etc/localtime")
		restartDaemon(t, c, node)
	}
	form(t, c, failover.Layout{})
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false", "symmetric-cluster=false")
	must(t, c, "node1", "pcs", "resource", "create", "job", "ocf:pacemaker:Dummy")
	must(t, c, "node1", "pcs", "constraint", "location", "job", "rule", "id=now",
		fmt.Sprintf("date-spec hours=%d-%d and #uname eq node2", local-1, local+1))
	awaitStartedOn(t, c, "job", "node2")
	for at, stops := range map[string]bool{
		"": false,
		fmt.Sprintf("--set-datetime '2030-01-01 %d:00:00'", local):   false,
		fmt.Sprintf("--set-datetime '2030-01-01 %d:00:00'", local+2): true,
	} {
		if out := sh(t, c, "node1", "crm_simulate --live-check --run "+at); strings.Contains(out, "* Stop ") != stops {
			t.Errorf("crm_simulate %s printed\n%s\nwant a stop = %t", at, out, stops)
		}
	}
}
