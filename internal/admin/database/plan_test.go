package database

import (
	"fmt"
	"regexp"
	"testing"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/replication/replicationtest"
)

func TestNew_Plan(t *testing.T) {
	servers := map[string]postgresql.Installation{
		"empty":    {Kind: postgresql.Empty},
		"package":  {Kind: postgresql.Unused, System: "1", IsRunning: true, StartedBy: []string{"postgresql.service"}},
		"running":  {Kind: postgresql.OfPrimary, System: "2", End: 10, IsRunning: true},
		"stopped":  {Kind: postgresql.OfPrimary, System: "2", End: 10},
		"standby":  {Kind: postgresql.OfStandby, System: "2", End: 20},
		"unlogged": {Kind: postgresql.OfPrimary, System: "2", UnloggedBytes: 8192},
		"cache":    {Kind: postgresql.OfPrimary, System: "2", UnloggedBytes: 8192, KeepsUnlogged: true},
		"other":    {Kind: postgresql.OfPrimary, System: "3", DataDir: "/d"},
		"mounted":  {Kind: postgresql.OfPrimary, System: "3", Immovable: "/d is a mount point"},
		"promoted": {Kind: postgresql.OfPrimary, System: "2", Timeline: 2, TimelineBegin: 8, Ancestors: "1@0/0", End: 30},
		"lagging":  {Kind: postgresql.OfStandby, System: "2", Timeline: 1, End: 8},
		"diverged": {Kind: postgresql.OfStandby, System: "2", Timeline: 1, End: 9},
		"follower": {Kind: postgresql.OfStandby, System: "2", End: 10, IsRunning: true, Upstream: "far"},
		"minimal":  {Kind: postgresql.OfPrimary, System: "4", HasMinimalWAL: true},
		"tuned":    {Kind: postgresql.Unused, System: "5", HasMinimalWAL: true},
		"damaged":  {Kind: postgresql.Incomplete},
		"newer":    {Kind: postgresql.Empty, Version: "17"},
		"missing":  {Problem: "no PostgreSQL was found"},
	}
	for _, tt := range []struct {
		n1, n2, from string
		isCIBOnly    bool
		want         string
	}{
		{"running", "package", "", false, `^n1 0 \[\]; n2: stop PostgreSQL, disable postgresql.service; n1: stop PostgreSQL$`},
		{"package", "package", "n2", false, `^n2 0 `},
		{"running", "standby", "", false, `^n1 0 `},
		{"running", "standby", "n1", false, `^n1 0 `},
		{"stopped", "standby", "n1", false, `^n1 1 .*n2: move`},
		{"running", "standby", "n2", false, `^n2 1 .*n1: stop PostgreSQL, move`},
		{"stopped", "other", "n1", false, `^n1 1 \[\]; n2: move /d aside$`},
		{"stopped", "damaged", "n1", false, `^n1 1 `},
		{"unlogged", "empty", "", false, `^n1 1 \[\]$`},
		{"cache", "empty", "", false, `^n1 0 \[The unlogged tables on n1`},
		{"stopped", "offline", "", false, `^n1 0 .*n2, because it is offline`},
		{"package", "old", "", false, `^ 0 \[n2 was not inspected`},
		{"other", "old", "n2", false, `^ 0 .*\]$`},
		{"running", "empty", "", true, `^n1 0 \[PostgreSQL is running.*\]$`},
		{"stopped", "other", "", false, `^error: .*different databases. Add from=`},
		{"stopped", "stopped", "", false, `^error: .*both primaries`},
		{"stopped", "damaged", "", false, `^error: .*unreadable`},
		{"stopped", "package", "n2", false, `^error: .*n1 has a database`},
		{"stopped", "mounted", "n1", false, `^error: .*mount point`},
		{"stopped", "other", "n1", true, `^error: .*in a batch`},
		{"stopped", "newer", "", false, `^error: .*same major version`},
		{"stopped", "missing", "", false, `^error: on n2, no PostgreSQL`},
		{"lagging", "promoted", "", false, `^n2 0 \[\]$`},
		{"lagging", "promoted", "n2", false, `^n2 0 \[\]$`},
		{"diverged", "promoted", "", false, `^error: n1 .*may have commits.*Add from=`},
		{"diverged", "promoted", "n1", false, `^n1 1 .*n2: move`},
		{"diverged", "promoted", "n2", false, `^n2 1 .*n1: move`},
		{"minimal", "package", "", false, `^error: on n1, .*wal_level=replica`},
		{"tuned", "empty", "", false, `^error: on n1, .*wal_level=replica`},
		{"tuned", "stopped", "", false, `^n2 0 `},
		{"minimal", "stopped", "n2", false, `^n2 1 `},
		{"follower", "running", "", false, `^n2 0 `},
		{"follower", "other", "n2", false, `^n2 1 `},
		{"follower", "package", "n1", false, `^error: .*still streams from far`},
		{"follower", "stopped", "", false, `^error: .*still streams from far`},
		{"empty", "empty", "", false, `^error: no node has a database`},
	} {
		c, err := model.Unpack(replicationtest.Cluster{Nodes: []replicationtest.Node{{}, {Offline: tt.n2 == "offline"}}}.CIB(), 0)
		if err != nil {
			t.Fatal(err)
		}
		findings := []Finding{{Node: "n1", Installation: servers[tt.n1]}, {Node: "n2", Installation: servers[tt.n2]}}
		if _, isInspected := servers[tt.n2]; !isInspected {
			findings[1].Skipped = tt.n2
		}
		p, err := New{ID: "new", From: tt.from}.Plan(c, findings, tt.isCIBOnly)
		got := fmt.Sprintf("%s %d %v", p.Node, len(p.Losses), p.Warnings)
		for _, s := range p.Steps {
			got += "; " + s.Node + ": " + s.Description()
		}
		if err != nil {
			got = "error: " + err.Error()
		}
		if !regexp.MustCompile(tt.want).MatchString(got) {
			t.Errorf("Plan(%s, %s, from=%s) = %s, want %s", tt.n1, tt.n2, tt.from, got, tt.want)
		}
	}
}
