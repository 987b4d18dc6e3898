package migration

import (
	"testing"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib/option"
)

func TestCheckBack_Configuration(t *testing.T) {
	const created = `validate-with="pacemaker-4.0" crm_feature_set="3.20.0"`
	withMeta := func(words string) string {
		return primitive("web", "ocf:heartbeat:Dummy", pairs("meta_attributes", "m", words))
	}
	device := func(words string) string {
		return primitive("f", "stonith:fence_ipmilan", pairs("instance_attributes", "i", words))
	}
	for name, c := range map[string]struct {
		fixture
		pacemaker, lost, differs, text string
	}{
		"migrated":        {fixture{resources: web, properties: "crash-detection=false corosync-timeouts=true"}, "2.1.5", "", "", "accepted by Pacemaker 2.1.5"},
		"unknown version": {fixture{root: created}, "", "", "PACEMAKER_VERSION", "need Pacemaker 3.0.0 or later"},
		"new version":     {fixture{root: created}, "3.0.9", "", "", ""},
		"old version":     {fixture{root: created}, "2.1.7", "FEATURE_SET_NEWER SCHEMA_NEWER", "", `<cib crm_feature_set="3.19.0"/>`},
		"schema 3.10":     {fixture{root: `validate-with="pacemaker-3.10"`}, "2.1.5", "SCHEMA_NEWER", "", `<cib validate-with="pacemaker-3.9"/>`},
		"needs the schema": {fixture{resources: web, constraints: `<rsc_location id="l" rsc="web" node="n1" score="1" role="Promoted"/>`,
			root: `validate-with="pacemaker-3.9"`}, "2.0.5", "SCHEMA_NEWER", "", "install a newer Pacemaker"},
		"new name":       {fixture{properties: "fencing-timeout=90s"}, "3.0.1", "PROPERTY_NAME", "", "so stonith-timeout=60s would apply"},
		"known new name": {fixture{properties: "fencing-timeout=90s"}, "3.0.2", "", "", ""},
		"both names":     {fixture{properties: "fencing-enabled=false"}, "2.1.5", "", "", ""},
		"check":          {fixture{resources: primitive("c", option.CheckAgent, "") + withMeta("follow-check=c")}, "2.1.5", "GPCS_AGENT GPCS_OPTION", "", ""},
		"health port":    {fixture{resources: withMeta("health-port=8008")}, "2.1.5", "GPCS_OPTION", "", "health-port=8008 in primitive 'web'"},
		"harmless":       {fixture{resources: withMeta("monitor-on-crash=no"), properties: "fence-reaction=stop"}, "2.1.5", "", "", ""},
		"properties":     {fixture{properties: "fencing-standby-threshold=3 fence-reaction=rejoin"}, "2.1.5", "", "GPCS_OPTION GPCS_OPTION", ""},
		"fence delay":    {fixture{resources: device("delay=1m30s power_wait=4")}, "2.1.5", "FENCE_DURATION", "", "pcs stonith update f delay=90"},
		"fence fraction": {fixture{resources: device("ipmitool_timeout=0.5")}, "2.1.5", "FENCE_DURATION", "", "timeout=1"},
		"fence seconds":  {fixture{resources: device("delay=15 pcmk_delay_base=5s")}, "2.1.5", "", "", ""},
		"alert":          {fixture{sections: `<alerts><alert id="a" path="gpcs:mail"/><alert id="b" path="/bin/true"/></alerts>`}, "2.1.5", "GPCS_ALERT", "", "'a'"},
		"standby for 2h": {fixture{permanent: [2]string{"standby=on"}, status: `<overrides><override kind="standby" target="n1" for="7200" until="1">
			<setting element="nodes-0-0" after="on"/></override></overrides>`}, "2.1.5", "TEMPORARY_CHANGE", "", "standby of node n1: was set with --for 2h"},
		"permanent standby": {fixture{permanent: [2]string{"standby=on"}}, "2.1.5", "", "", ""},
	} {
		m := CheckBack(BackFacts{CIB: c.file(), Pacemaker: c.pacemaker})
		if codes(m, Lost) != c.lost || codes(m, Differs) != c.differs || m.Complete != (c.lost == "") {
			t.Errorf("%s: lost %q, want %q; different %q, want %q\n%s", name, codes(m, Lost), c.lost, codes(m, Differs), c.differs, m.Text())
		}
		wantText(t, name, m.Text(), c.text)
	}
}

func TestCheckBack_Node(t *testing.T) {
	debs := []string{"pacemaker_2.1.5-1+deb12u1_amd64.deb", "corosync_3.1.7-1_amd64.deb", "pcs_1%3a0.11.5-1_all.deb", "pacemaker-common_9.9-1_all.deb"}
	for name, c := range map[string]struct {
		node                 BackNodeFacts
		given, lost, version string
	}{
		"debs": {BackNodeFacts{Packages: debs}, "", "", "2.1.5"},
		"rpms": {BackNodeFacts{Packages: []string{"pacemaker-2.1.10-1.el9.x86_64.rpm", "pacemaker-2.1.9-1.el9.x86_64.rpm",
			"corosync-3.1.9-2.el9.x86_64.rpm", "pcs-0.11.9-2.el9.x86_64.rpm"}}, "", "", "2.1.10"},
		"transitional": {BackNodeFacts{Packages: append([]string{"pacemaker_3.0.2+gpcs0.4.0_all.deb"}, debs[1:]...)}, "", "PACKAGES", ""},
		"without sbd":  {BackNodeFacts{Packages: debs, SBD: true}, "", "PACKAGES", "2.1.5"},
		"given":        {BackNodeFacts{}, "3.0.0", "", "3.0.0"},
		"no agent":     {BackNodeFacts{HasProgram: func(metadata.Name) bool { return false }}, "3.0.0", "BUILTIN_AGENT", "3.0.0"},
	} {
		if c.node.HasProgram == nil {
			c.node.HasProgram = func(metadata.Name) bool { return true }
		}
		m := CheckBack(BackFacts{CIB: fixture{resources: primitive("vip", "ocf:heartbeat:IPaddr2", "")}.file(), Node: &c.node, Pacemaker: c.given})
		if codes(m, Lost) != c.lost || m.Pacemaker != c.version {
			t.Errorf("%s: lost %q for version %q, want %q for %q", name, codes(m, Lost), m.Pacemaker, c.lost, c.version)
		}
	}
}

// A new option of gpcs must be added to ownOptions. The tables list those options last.
func TestOwnOptions_AreComplete(t *testing.T) {
	for first, table := range map[string][]option.Property{option.CorosyncTimeouts: option.Properties(), option.KillLeftovers: option.MetaAttributes()} {
		isOwn := false
		for _, p := range table {
			isOwn = isOwn || p.Name == first
			if _, listed := ownOptions[p.Name]; listed != isOwn && p.Name != option.FencingStandbyPeriod { // the period alone has no effect
				t.Errorf("%s is in ownOptions: %v, want %v", p.Name, listed, isOwn)
			}
		}
	}
}

func TestParsePacemakerVersion(t *testing.T) {
	for text, want := range map[string]string{"2.1.5-1+deb12u1": "2.1.5", "3.0.0": "3.0.0", "3": "", "1.1.23": "", "latest": ""} {
		if got, err := ParsePacemakerVersion(text); got != want || (err == nil) != (want != "") {
			t.Errorf("ParsePacemakerVersion(%q) = %q, %v; want %q", text, got, err, want)
		}
	}
}
