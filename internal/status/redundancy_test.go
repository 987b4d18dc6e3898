package status

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

func TestWeaknesses(t *testing.T) {
	for _, c := range []struct {
		agent, attribute string
		values           [3]string // the first node is promoted
		want             string
	}{
		{"Stateful", "master-db", [3]string{"10", "5", "0"}, ""},
		{"Stateful", "master-db", [3]string{"10", "5", "-1000"}, "'db' cannot be promoted on n3"},
		{"Stateful", "master-db", [3]string{"10", "-1", "-1"}, "No replica of 'db' can be promoted"},
		{"pgsql", "master-db", [3]string{"1000", "-INFINITY", "-INFINITY"}, ""},
		{"check", option.CheckAttributePrefix + "db", [3]string{"1", "0", "1"}, "Check 'db' fails on n2,"},
		{"check", option.CheckAttributePrefix + "db", [3]string{"0", "0", "0"}, "Check 'db' fails on all nodes"},
	} {
		cluster, clone := &model.Cluster{}, &model.Resource{Kind: model.Clone, Promotable: c.agent != "check"}
		for i, value := range c.values {
			r := &model.Resource{ID: "db", XML: cib.NewElement("primitive", "id", "db"), Type: c.agent, Parent: clone}
			if r.Managed, r.Role = true, model.RoleUnpromoted; i == 0 {
				r.Role = model.RolePromoted
			}
			n := &model.Node{Name: fmt.Sprint("n", i+1), Active: []*model.Resource{r}}
			n.Online = true
			n.Attributes.Set(c.attribute, value)
			cluster.Nodes = append(cluster.Nodes, n)
		}
		got := ""
		for _, w := range Weaknesses(cluster) {
			got += w.Text
		}
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("Weaknesses(%s with %v) = %q, want %q", c.agent, c.values, got, c.want)
		}
	}
}
