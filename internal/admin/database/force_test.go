package database

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/status/replication/replicationtest"
)

func TestDatabase_RiskOfPrimaryThatWaitsForWitness(t *testing.T) {
	for _, c := range []struct {
		problem postgresql.WitnessProblem
		peer    replicationtest.Node
		want    string
	}{
		{postgresql.WitnessLost, replicationtest.Node{Offline: true}, "n2 has not continued without n1, <nil>"},
		{postgresql.WitnessLost, replicationtest.Node{Unclean: true}, ", n2 has not been fenced yet"},
		{postgresql.WitnessLost, replicationtest.Healthy().Nodes[1], ", n1 is the primary"},
		{"", replicationtest.Node{Offline: true}, ", n1 is the primary"},
	} {
		d := disabledDatabase(t, func(cluster *replicationtest.Cluster) {
			*cluster = replicationtest.Healthy()
			cluster.Record.Standbys, cluster.Record.Nonce = []string{"n2"}, "1-a-b"
			cluster.Nodes = append(cluster.Nodes[:1], c.peer)
			cluster.Nodes[0].Status.Witness = c.problem
		})
		risk, err := d.Risk("n1")
		if got := fmt.Sprintf("%s, %v", risk, err); !strings.Contains(got, c.want) {
			t.Errorf("with the problem %q and the peer %+v, Risk(n1) = %s, want %q", c.problem, c.peer, got, c.want)
		}
	}
}
