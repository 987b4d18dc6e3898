package option

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

func doc(t *testing.T, crmConfig string) *cib.Document {
	t.Helper()
	d, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config>` +
		crmConfig + `</crm_config><nodes/><resources/><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func set(id, score, rest string) string {
	return `<cluster_property_set id="` + id + `"` + score + `>` + rest + `</cluster_property_set>`
}

func pair(id, name, value string) string {
	return `<nvpair id="` + id + `" name="` + name + `" value="` + value + `"/>`
}

const until2001 = `<rule id="r" boolean-op="and"><date_expression id="d" operation="lt" end="2001-01-01"/></rule>`

func TestRead_Precedence(t *testing.T) {
	for _, c := range []struct{ name, config, option, want string }{
		{"the older name", set("a", "", pair("1", "stonith-enabled", "false")), "fencing-enabled", "false"},
		{"the current name", set("a", "", pair("1", "fencing-enabled", "false")), "fencing-enabled", "false"},
		{"both, older first", set("a", "", pair("1", "stonith-enabled", "false")+pair("2", "fencing-enabled", "true")), "fencing-enabled", "true"},
		{"both, older last", set("a", "", pair("2", "fencing-enabled", "true")+pair("1", "stonith-enabled", "false")), "fencing-enabled", "true"},
		{"before schema 4", set("a", "", pair("1", "crmd-transition-delay", "2s")), "transition-delay", "2s"},
		{"before schema 4, and the current name",
			set("a", "", pair("1", "crmd-transition-delay", "2s")+pair("2", "transition-delay", "3s")), "transition-delay", "3s"},
		{"reaction", set("a", "", pair("1", "fence-reaction", "panic")), "fencing-reaction", "panic"},
		{"the cluster's own set", set("cib-bootstrap-options", "", pair("1", "x", "own")) + set("b", ` score="9"`, pair("2", "x", "b")), "x", "own"},
		{"the higher score", set("a", ` score="9"`, pair("1", "x", "a")) + set("b", "", pair("2", "x", "b")), "x", "a"},
		{"the later one", set("a", "", pair("1", "x", "a")) + set("b", "", pair("2", "x", "b")), "x", "b"},
		{"a rule that holds", set("a", "", until2001+pair("1", "x", "a")), "x", "a"},
		{"#default is ignored", set("a", "", pair("1", "x", "#default")), "x", ""},
		{"nvpair with id-ref", set("a", "", `<nvpair id-ref="2" name="x"/>`+pair("2", "y", "v")), "x", "v"},
	} {
		if got := Read(doc(t, c.config), 1000).Get(c.option); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestRead_TimeBasedRules(t *testing.T) {
	d := doc(t, set("a", "", until2001+pair("1", "x", "a")))
	for now, want := range map[int64]string{0: "", 1000: "a", 2_000_000_000: ""} {
		if got := Read(d, now).Get("x"); got != want {
			t.Errorf("at time %d: got %q, want %q", now, got, want)
		}
	}
}

// Each option has a unique name and a default that is valid for its type.
func TestDefinitions_AreConsistent(t *testing.T) {
	all := append(Properties(), MetaAttributes()...)
	if len(definitions) != len(all) {
		t.Error("an option name is defined twice")
	}
	for _, p := range all {
		v := Values{{Name: p.Name, Value: p.Default}}
		switch {
		case p.Default == "":
		case p.Type == "boolean" && !value.IsBool(p.Default),
			(p.Type == "duration" || p.Type == "timeout") && v.Duration(p.Name).String() == "0s" && !strings.HasPrefix(p.Default, "0"),
			p.Values != nil && !slices.Contains(p.Values, p.Default):
			t.Errorf("%s: default %s is not a valid %s", p.Name, p.Default, p.Type)
		case p.ReplacedBy != "" && definitions[p.ReplacedBy].Default != p.Default:
			t.Errorf("%s has a different default from %s", p.Name, p.ReplacedBy)
		}
		if wrong := (Values{{Name: p.Name, Value: "?"}}); p.Values != nil && wrong.Choice(p.Name) != p.Default {
			t.Errorf("%s: Choice() of an invalid value = %q, want the default", p.Name, wrong.Choice(p.Name))
		}
	}
}

func TestDuration_UsesTheParserOfTheOptionsOwner(t *testing.T) {
	for _, test := range []struct {
		name, text string
		want       time.Duration
	}{
		{HealthDrainTime, "0.1min", 6 * time.Second},
		{HealthDrainTime, "1m30s", 90 * time.Second},
		{HealthDrainTime, "5sx", 5 * time.Second},
		{FencingStandbyPeriod, "1d", 24 * time.Hour},
		{FencingStandbyPeriod, "soon", time.Hour},
		{"dc-deadtime", "1m30s", time.Minute},
	} {
		if got := (Values{{Name: test.name, Value: test.text}}).Duration(test.name); got != test.want {
			t.Errorf("Duration(%s=%s) = %v, want %v", test.name, test.text, got, test.want)
		}
	}
}
