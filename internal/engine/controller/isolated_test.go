package controller

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

// A node without quorum does not release unmanaged resources, because no node would start them again.
func TestDropsWhenIsolated(t *testing.T) {
	for name, c := range map[string]struct {
		property, node, resource string
		drops                    bool
		alone                    string
	}{
		"all":              {"", "", "", true, ""},
		"freeze":           {`no-quorum-policy" value="freeze`, "", "", false, ""},
		"maintenance mode": {`maintenance-mode" value="true`, "", "", false, ""},
		"node maintenance": {"", `maintenance" value="yes`, "", false, ""},
		"unmanaged":        {"", "", `is-managed" value="false`, true, "a b"},
		"managed":          {"", "", `is-managed" value="true`, true, ""},
		"maintenance":      {"", "", `maintenance" value="true`, true, "a b"},
	} {
		pair := func(kind, text string) string {
			if text == "" {
				return ""
			}
			return `<` + kind + ` id="s-` + kind + text[:2] + `"><nvpair id="n-` + kind + text[:2] + `" name="` + text + `"/></` + kind + `>`
		}
		doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">` +
			`<configuration><crm_config>` + pair("cluster_property_set", c.property) +
			`</crm_config><nodes><node id="1" uname="n1">` + pair("instance_attributes", c.node) +
			`</node><node id="2" uname="n2"/></nodes><resources><group id="g">` + pair("meta_attributes", c.resource) +
			`<primitive id="a" class="ocf" provider="heartbeat" type="IPaddr2"/><primitive id="b" class="ocf" provider="heartbeat" type="IPaddr2"/></group>` +
			`<primitive id="c" class="ocf" provider="heartbeat" type="IPaddr2"/></resources><constraints/></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := DropsWhenIsolated(doc, "n1"); got != c.drops {
			t.Errorf("%s: DropsWhenIsolated(n1) = %v, want %v", name, got, c.drops)
		}
		if !DropsWhenIsolated(doc, "n2") && c.property == "" {
			t.Errorf("%s: DropsWhenIsolated(n2) = false, want true", name)
		}
		if got := strings.Join(slices.Sorted(maps.Keys(UnmanagedResources(doc))), " "); got != c.alone {
			t.Errorf("%s: unmanaged resources = %q, want %q", name, got, c.alone)
		}
	}
}
