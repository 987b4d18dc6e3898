package controller_test

import (
	"testing"
	"time"

	"gpcs/internal/cib"
)

// The cluster nodes lose their status while web keeps running on a remote node that they cannot reach.
func TestRemote_UnreachableNodeStaysUnknownAfterStatusLoss(t *testing.T) {
	nothing := func(*simCluster) {}
	breakDevice := func(s *simCluster) { s.broken = true }
	setAttribute := func(s *simCluster) {
		state := cib.NewElement("node_state", "id", "far")
		state.AddChild(cib.NewTransient("far", cib.NewTransientPair("far", "site", "a")))
		s.change(cib.ModifyStatus(state))
	}
	toggleMaintenance := func(s *simCluster) {
		for _, on := range []string{"true", "false"} {
			s.change(cib.Op{Kind: cib.Modify, XML: `<crm_config><cluster_property_set id="p">` +
				`<nvpair id="m" name="maintenance-mode" value="` + on + `"/></cluster_property_set></crm_config>`})
			s.pass(time.Second)
		}
	}
	for _, tc := range []struct {
		name        string
		options     []string
		before      func(*simCluster)
		meanwhile   func(*simCluster)
		wantStarted bool
	}{
		{"fencing succeeds", nil, nothing, nothing, true},
		{"fencing is in progress", nil, func(s *simCluster) { s.fencingStalls = true }, nothing, false},
		{"fencing fails", nil, breakDevice, nothing, false},
		{"an attribute is set", nil, breakDevice, setAttribute, false},
		{"maintenance begins and ends", nil, breakDevice, toggleMaintenance, false},
		{"the node is confirmed to be off", nil, breakDevice, func(s *simCluster) { s.requestFencing("far", "off", true) }, true},
		{"fencing is disabled", []string{noFencing}, nothing, nothing, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := withRemoteNode(t, tc.options...)
			tc.before(s)
			s.up["far"] = false
			clear(s.runs)
			clear(s.routers)
			var ops []cib.Op
			for _, node := range []string{"1", "2", "3"} {
				ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.NodeStatePath(node) + "/lrm/lrm_resources/lrm_resource"})
			}
			s.change(append(ops, cib.Op{Kind: cib.Delete, Path: cib.NodeStatePath("far")})...)
			s.pass(time.Second)
			tc.meanwhile(s)
			s.change(cib.Op{Kind: cib.Modify, XML: "<constraints>" + prefers("web", "n3", 1) + "</constraints>"})
			s.pass(10 * time.Minute)
			if started := s.where("web") != ""; started != tc.wantStarted {
				t.Errorf("web started = %t, want %t; actions: %s", started, tc.wantStarted, s.drainLog())
			}
		})
	}
}
