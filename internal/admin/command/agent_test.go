package command

import (
	"slices"
	"testing"

	"gpcs/internal/admin/edit"
	"gpcs/internal/agentmeta"
)

func TestWhatAFenceAgentChecks(t *testing.T) {
	takes := func(names ...string) (a agentmeta.Agent) {
		for _, name := range names {
			a.Parameters = append(a.Parameters, agentmeta.Parameter{Name: name})
		}
		return a
	}
	ip, list := edit.Pair{Name: "ip", Value: "10.0.0.1"}, edit.Pair{Name: "pcmk_host_list", Value: "n1"}
	for _, c := range []struct {
		agent       agentmeta.Agent
		given, want edit.Pairs
	}{
		{takes("ip"), edit.Pairs{ip, list}, edit.Pairs{ip}},
		{takes("ip", "port"), edit.Pairs{list, ip}, edit.Pairs{ip, {Name: "port", Value: "here"}}},
		{takes("port", "plug"), nil, edit.Pairs{{Name: "plug", Value: "here"}}},
		{takes("plug"), edit.Pairs{{Name: "plug", Value: "7"}}, edit.Pairs{{Name: "plug", Value: "7"}}},
	} {
		if got := checkedDevice(c.agent, c.given, "here"); !slices.Equal(got, c.want) {
			t.Errorf("%v: %v, want %v", c.given, got, c.want)
		}
	}
}
