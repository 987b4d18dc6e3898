package decisions_test

import (
	"slices"
	"testing"

	"gpcs/internal/status/decisions"
	"gpcs/internal/status/finding"
)

// Each setting that suspends failover is reported exactly once, even though no resource has failed.
func TestInspect_ReportsSuspendedFailover(t *testing.T) {
	const properties = "//cluster_property_set"
	for _, c := range []struct{ parent, set, name, value, fix string }{
		{properties, "", "maintenance-mode", "true", "pcs property set maintenance-mode=false"},
		{properties, "", "stop-all-resources", "true", "pcs property set stop-all-resources=false"},
		{"//node[@id='1']", "instance_attributes", "maintenance", "true", "pcs node unmaintenance n1"},
		{"//node[@id='2']", "instance_attributes", "standby", "on", "pcs node unstandby n2"},
		{"//group", "meta_attributes", "is-managed", "false", "pcs resource manage g"},
		{"//primitive[@id='web']", "meta_attributes", "maintenance", "true", "pcs resource meta web maintenance="},
	} {
		doc := settled(t, cluster(t, group, "", "", "", ""))
		parent := doc.Find("resources").Parent().FindElement("." + c.parent)
		if c.set != "" {
			parent = parent.CreateElement(c.set)
			parent.CreateAttr("id", "set")
		}
		pair := parent.CreateElement("nvpair")
		pair.CreateAttr("id", "pair")
		pair.CreateAttr("name", c.name)
		pair.CreateAttr("value", c.value)
		overview, err := decisions.Inspect(doc, withTrials, now)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.EqualFunc(overview.Findings, []string{c.fix}, func(f finding.Finding, fix string) bool { return f.Fix == fix }) {
			t.Errorf("problems with %s=%s in %s = %+v, want one with the fix %q", c.name, c.value, c.parent, overview.Findings, c.fix)
		}
	}
}
