package warnings

import (
	"log/slog"
	"slices"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cluster"
)

// fixedCluster is a fake cluster with a fixed set of members. Only State is implemented.
type fixedCluster struct {
	Cluster
	members []cluster.Member
}

func (c fixedCluster) CachedState() cluster.State { return cluster.State{Members: c.members} }

func TestList_ShowsLatestWarningsOfOnlinePeers(t *testing.T) {
	fixed := func(text string) func() []string { return func() []string { return []string{text} } }
	members := []cluster.Member{{ID: 1, Name: "a", Online: true}, {ID: 2, Name: "b", Online: true}, {ID: 3, Name: "c"}}
	e := New(Options{Log: slog.New(slog.DiscardHandler), Cluster: fixedCluster{members: members},
		Host: fixed("host"), Devices: fixed("device"), Timeouts: fixed("timeout")})
	e.Add("added")
	e.SetAlerts([]string{"replaced"})
	e.SetAlerts([]string{"alert"})
	e.HandleMessage(2, []byte(`["old"]`))
	e.HandleMessage(2, []byte(`["new"]`))
	e.HandleMessage(2, []byte(`invalid`))
	e.HandleMessage(3, []byte(`["offline"]`))
	if got, want := api.Texts(e.List()), []string{"added", "alert", "device", "timeout", "On b: new"}; !slices.Equal(got, want) {
		t.Errorf("List() = %q, want %q", got, want)
	}
}
