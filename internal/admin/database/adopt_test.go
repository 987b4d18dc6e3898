package database

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/replication/replicationtest"
)

// disabledDatabase returns a disabled database whose last primary was n1.
func disabledDatabase(t *testing.T, change func(*replicationtest.Cluster)) *Database {
	c := replicationtest.Healthy()
	c.Nodes, c.Meta = make([]replicationtest.Node, 3), append(c.Meta, "target-role=Stopped")
	change(&c)
	m, err := model.Unpack(c.CIB(), 0)
	if err != nil {
		t.Fatal(err)
	}
	d, err := Find(m, "db")
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestDatabase_CheckAdoption(t *testing.T) {
	type cluster = replicationtest.Cluster
	for want, change := range map[string]func(*cluster){
		"<nil>":               func(c *cluster) { c.Nodes[0].Offline = true },
		"is not disabled":     func(c *cluster) { c.Meta = c.Meta[:len(c.Meta)-1] },
		"resource switchover": func(c *cluster) { *c = replicationtest.Healthy() },
		"n1 has not stopped":  func(c *cluster) { c.Nodes[0] = replicationtest.Healthy().Nodes[0] },
		"has not been fenced": func(c *cluster) { c.Nodes[0] = replicationtest.Healthy().Nodes[0]; c.Nodes[0].Unclean = true },
		"n2 is offline":       func(c *cluster) { c.Nodes[1].Offline = true },
		"maintenance":         func(c *cluster) { c.Meta = append(c.Meta, "maintenance=true") },
	} {
		if err := disabledDatabase(t, change).CheckAdoption("n2"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("CheckAdoption() = %v, want %q", err, want)
		}
	}
}

func TestDatabase_PlanAdoption(t *testing.T) {
	servers := map[string]postgresql.Installation{
		"restored": {Kind: postgresql.Incomplete, System: "7", IsRestored: true, RecoveryTarget: "recovery_target_name=x"},
		"partial":  {Kind: postgresql.Incomplete},
		"upgraded": {Kind: postgresql.OfPrimary, System: "8"},
		"old":      {Kind: postgresql.OfStandby, System: "7", DataDir: "/d", HighestTimeline: 6},
		"used":     {Kind: postgresql.OfStandby, System: "7", Slots: []string{"barman"}},
		"promoted": {Kind: postgresql.OfPrimary, System: "7", Timeline: 3, TimelineBegin: 0x2000},
		"stuck":    {Kind: postgresql.OfStandby, System: "7", Immovable: "of a reason"},
		"package":  {Kind: postgresql.Unused, System: "1"},
		"empty":    {Kind: postgresql.Empty},
		"newer":    {Kind: postgresql.Empty, Version: "17"},
	}
	d := disabledDatabase(t, func(c *replicationtest.Cluster) { c.Nodes[2].Offline = true })
	for _, tt := range []struct{ n1, n2, want string }{
		{"restored", "old", `^6 \[n2\] .*recovery_target_name=x.* /d, as ..replaced-TIME.*n3 is offline`},
		{"restored", "empty", `^2 \[\] `},
		{"restored", "0.4.0", `^2 \[\] .*n2 was not inspected`},
		{"upgraded", "package", `^2 \[n2\] .*pg_upgrade.*last primary was n1`},
		{"old", "upgraded", `^6 \[n2\] .*All commits that n1 lacks`},
		{"restored", "used", `n1 will lack these replication slots.*: barman`},
		{"promoted", "empty", `begun timeline 3 at 0/2000`},
		{"restored", "stuck", `^error: .*cannot be moved aside`},
		{"upgraded", "newer", `^error: .*set bindir`},
		{"partial", "old", `^error: .*is incomplete`},
		{"package", "upgraded", `^error: n1 has no used database`},
		{"0.4.0", "old", `^error: n1 cannot be inspected`},
	} {
		var findings []Finding
		for i, name := range []string{tt.n1, tt.n2} {
			findings = append(findings, Finding{Node: fmt.Sprint("n", i+1), Installation: servers[name]})
			if _, isInspected := servers[name]; !isInspected {
				findings[i].Skipped = name
			}
		}
		a, err := d.PlanAdoption("n1", findings)
		got := fmt.Sprint(a.UsedTimeline, a.Replaced, a.Losses, a.Warnings)
		if err != nil {
			got = "error: " + err.Error()
		}
		if !regexp.MustCompile(tt.want).MatchString(got) {
			t.Errorf("PlanAdoption(%s, %s) = %s, want %s", tt.n1, tt.n2, got, tt.want)
		}
	}
}
