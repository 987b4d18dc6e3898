package history

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

func TestActions_ExplainLossOfUnmanagedConnection(t *testing.T) {
	for _, c := range []struct {
		name     string
		isFenced bool
		want     string
	}{
		{"lost", false, "node1 lost its connection to far, which was unmanaged or in maintenance"},
		{"fenced", true, ""},
	} {
		p := newFakeCluster(t, `<configuration><crm_config/><nodes/><resources/><constraints/></configuration>`)
		p.at("08:00:00").members(0, 1)
		p.at("09:00:00").list = nil
		if c.isFenced {
			p.fenced(fence.Record{Target: "far", Action: "reboot", State: fence.Success, Client: "stonith_admin"})
		}
		stop := ophistory.Op{Operation: ophistory.Stop, TransitionKey: cib.TransitionKey{UUID: cib.NoTransition}.String(),
			Rsc: graph.Resource{ID: "far", Class: "ocf", Provider: "pacemaker", Type: "remote"}}
		p.at("09:00:01").apply(p.by(), ophistory.Changes(p.doc, ophistory.Node{ID: "1", Name: "node1"},
			ophistory.Result{Op: stop, CallID: 1}, ophistory.Agent{}, p.now/1000)...)
		groups := p.history().EventGroups()
		if len(groups) != 1 || (groups[0].Root.Kind == Fencing) != c.isFenced || !c.isFenced && groups[0].Title() != c.want {
			t.Errorf("%s: groups = %+v, want one group, which begins with the fencing or has the title %q", c.name, groups, c.want)
		}
	}
}
