package service

import (
	"testing"

	"gpcs/internal/status/decisions"
)

func TestAssess_CloneThatCannotReplicateIsAtRisk(t *testing.T) {
	for notify, want := range map[string]string{"true": "db up", "false": "db at-risk! db does not replicate, because db-clone lacks notify=true"} {
		s := scenario{resources: clone("db-clone", primitive("db", "heartbeat:redis"), meta("db-clone", "promotable", "true", "notify", notify))}
		s.before = events(decisions.NodeAttribute("n1", "master-db", "10"), decisions.NodeAttribute("n2", "master-db", "5"))
		if got := summarize(t, Cluster{CIB: s.build(t)}); got != want {
			t.Errorf("verdict with notify=%s = %q, want %q", notify, got, want)
		}
	}
}
