package cib

import (
	"reflect"
	"slices"
	"testing"
)

const accessorCIB = `<cib crm_feature_set="3.19.0" have-quorum="1" cib-last-written="Thu Jan  1 00:00:00 1970"
    update-user="root" update-client="pcs" update-origin="n1">
  <configuration>
    <crm_config><cluster_property_set id="p"><attributes><nvpair id="p-1" name="legacy"/></attributes></cluster_property_set></crm_config>
    <resources>
      <template id="tpl" class="ocf"/>
      <!-- comment -->
      <clone id="c">
        <meta_attributes id="m1"><nvpair id="m1-a" name="a"/><rule id="m1-r"/></meta_attributes>
        <instance_attributes id="i"><nvpair id="i-b" name="b"/></instance_attributes>
        <meta_attributes id-ref="i"/>
        <meta_attributes id="m2"><nvpair id="m2-a" name="a"/></meta_attributes>
        <group id="g"><primitive id="db" class="ocf" provider="heartbeat" type="pgsql"/><primitive id="web" class="systemd" type="nginx"/></group>
      </clone>
      <bundle id="b"><podman image="img"/><network/><primitive id="inner" template="tpl"/></bundle>
    </resources>
    <constraints><rsc_order id="o"/><rsc_location id="l"/><rsc_ticket id="t"/></constraints>
    <alerts>
      <alert id="mail" path="/bin/mail" description="d">
        <select><select_nodes/><select_attributes><attribute id="x" name="standby"/></select_attributes></select>
        <recipient id="r1" value="root" description="admin"/><recipient id="r2"/>
      </alert>
    </alerts>
  </configuration>
  <status>
    <node_state id="1"><lrm><lrm_resources>
      <lrm_resource id="db" shutdown-lock="0"><lrm_rsc_op id="db_last_0" operation="start" transition-key="1:2:0:u" op-status="0"/></lrm_resource>
      <lrm_resource id="web"/>
    </lrm_resources></lrm></node_state>
    <node_state id="2"><lrm><lrm_resources>
      <lrm_resource id="db"><lrm_rsc_op id="db_last_0" operation="stop"/></lrm_resource>
    </lrm_resources></lrm></node_state>
  </status>
</cib>`

func elementOf(t *testing.T, text string) *Element {
	t.Helper()
	e, err := ParseElement([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func elementIDs(list []*Element) []string {
	var ids []string
	for _, e := range list {
		ids = append(ids, ID(e))
	}
	return ids
}

type accessorCase struct {
	call      string
	got, want any
}

func checkAccessors(t *testing.T, cases []accessorCase) {
	t.Helper()
	for _, tc := range cases {
		if !reflect.DeepEqual(tc.got, tc.want) {
			t.Errorf("%s = %#v, want %#v", tc.call, tc.got, tc.want)
		}
	}
}

func TestAccessors_Resources(t *testing.T) {
	doc, none := mustParse(t, accessorCIB), []string(nil)
	runtime, image := BundleContainer(ByID(doc, "b"))
	checkAccessors(t, []accessorCase{
		{"TopResources", elementIDs(TopResources(doc)), []string{"c", "b"}},
		{"Members(c)", elementIDs(Members(ByID(doc, "c"))), []string{"g"}},
		{"Members(g)", elementIDs(Members(ByID(doc, "g"))), []string{"db", "web"}},
		{"Lineage(web)", Lineage(doc, "web"), []string{"web", "g", "c"}},
		{"Lineage(b)", Lineage(doc, "b"), []string{"b"}},
		{"Lineage(tpl)", Lineage(doc, "tpl"), none},
		{"PrimitiveIDs(c)", PrimitiveIDs(doc, "c"), []string{"db", "web"}},
		{"PrimitiveIDs(inner)", PrimitiveIDs(doc, "inner"), []string{"inner"}},
		{"PrimitiveIDs(m1)", PrimitiveIDs(doc, "m1"), none},
		{"AgentName(db)", AgentName(ByID(doc, "db")), "ocf:heartbeat:pgsql"},
		{"AgentName(web)", AgentName(ByID(doc, "web")), "systemd:nginx"},
		{"AgentName(inner)", AgentName(ByID(doc, "inner")), ""},
		{"BundleContainer(b)", runtime + " " + image, "podman img"},
		{"OwnPairs(c)", elementIDs(OwnPairs(ByID(doc, "c"), MetaAttributes)), []string{"m1-a", "m2-a"}},
		{"OwnPairs(nil)", elementIDs(OwnPairs(nil, MetaAttributes)), none},
		{"OptionalValue(m1-a)", OptionalValue(ByID(doc, "m1-a")), Optional{}},
		{"OptionalValue of an empty value", OptionalValue(NewElement("nvpair", "value", "")), Optional{"", true}},
		{"ContainsPair(crm_config, x, legacy)", ContainsPair(doc.Find("crm_config"), "x", "legacy"), true},
		{"ContainsPair(alerts, standby)", ContainsPair(doc.Find("alerts"), "standby"), false},
		{"ContainsPair(nil, a)", ContainsPair(nil, "a"), false},
	})
}

func TestAccessors_Sections(t *testing.T) {
	doc := mustParse(t, accessorCIB)
	checkAccessors(t, []accessorCase{
		{"FeatureSet", FeatureSet(doc), "3.19.0"},
		{"HasQuorum", HasQuorum(doc), true},
		{"LastUpdate", LastUpdate(doc), Update{Time: "Thu Jan  1 00:00:00 1970", User: "root", Client: "pcs", Origin: "n1"}},
		{"Constraints", elementIDs(Constraints(doc)), []string{"o", "l", "t"}},
		{"ReadAlerts", ReadAlerts(doc), []Alert{{XML: ByID(doc, "mail"), ID: "mail", Path: "/bin/mail", Description: "d",
			Recipients: []Recipient{{ByID(doc, "r1"), "r1", "root", "admin"}, {XML: ByID(doc, "r2"), ID: "r2"}},
			Selectors:  []string{"select_nodes", "select_attributes"}, Attributes: []string{"standby"}}}},
		{"FindEntry(2, db, db_last_0)", ReadRawEntry(FindEntry(doc, "2", "db", "db_last_0")).Task, "stop"},
		{"FindEntry(1, web, db_last_0)", FindEntry(doc, "1", "web", "db_last_0"), (*Element)(nil)},
		{"FindEntry(1, db, db_monitor_0)", FindEntry(doc, "1", "db", "db_monitor_0"), (*Element)(nil)},
		{"HasShutdownLock(db)", HasShutdownLock(History(doc, "1", "db")), true},
		{"HasShutdownLock(web)", HasShutdownLock(History(doc, "1", "web")), false},
	})
}

// ACLs can hide any section. An accessor must then return nothing, and must not create the section.
func TestAccessors_MissingSections(t *testing.T) {
	doc := mustParse(t, `<cib/>`)
	for call, got := range map[string]any{
		"TopResources": TopResources(doc), "Lineage": Lineage(doc, "db"), "PrimitiveIDs": PrimitiveIDs(doc, "db"),
		"Constraints": Constraints(doc), "ReadAlerts": ReadAlerts(doc),
		"FindEntry": FindEntry(doc, "1", "db", "db_last_0"), "FindConfiguration": doc.FindConfiguration(),
		"HasQuorum": HasQuorum(doc), "LastUpdate": LastUpdate(doc),
	} {
		if !reflect.ValueOf(got).IsZero() {
			t.Errorf("%s = %v, want the zero value", call, got)
		}
	}
	if len(doc.Root().Child) > 0 {
		t.Errorf("the accessors changed the CIB to\n%s", doc.Bytes())
	}
}

func TestReadConstraint(t *testing.T) {
	for text, want := range map[string]Constraint{
		`<rsc_location id="l" rsc-pattern="^d" node="n1" score="5" role="Promoted" resource-discovery="never"/>`: {
			ID: "l", Pattern: "^d", Node: "n1", Score: "5", Role: "Promoted", Discovery: Optional{"never", true}},
		`<rsc_order first="a" then="b" first-action="promote" then-action="stop" kind="" symmetrical="no" require-all="0"/>`: {
			First: "a", Then: "b", FirstAction: Optional{"promote", true}, ThenAction: Optional{"stop", true},
			Kind: Optional{"", true}, Symmetrical: "no", RequireAll: "0"},
		`<rsc_colocation rsc="a" with-rsc="b" rsc-role="Started" with-rsc-role="Master" node-attribute="site" influence="no"/>`: {
			Resource: "a", With: "b", ResourceRole: "Started", WithRole: "Master", NodeAttribute: Optional{"site", true}, Influence: "no"},
		`<rsc_ticket rsc="a" ticket="t"/>`: {Resource: "a", Ticket: "t"},
	} {
		want.XML = elementOf(t, text)
		if got := ReadConstraint(want.XML); got != want {
			t.Errorf("ReadConstraint(%s) = %+v, want %+v", text, got, want)
		}
	}
}

func TestConstraint_Children(t *testing.T) {
	sets := ReadConstraint(elementOf(t, `<rsc_order then="y" first="x">
		<resource_set sequential="false"><resource_ref id="a"/><resource_ref id="b"/></resource_set>
		<resource_set><resource_ref id="c"/></resource_set></rsc_order>`))
	ruled := ReadConstraint(elementOf(t, `<rsc_location rsc="db"><rule score="5" role="Promoted">
		<rule><expression attribute="inner"/><date_expression/></rule>
		<expression attribute="outer"/><expression attribute="outer"/><expression/></rule>
		<rule id-ref="other"/></rsc_location>`))
	rules := Rules(ruled.XML)
	checkAccessors(t, []accessorCase{
		{"NamedIDs of an order", sets.NamedIDs(), []string{"x", "y"}},
		{"NamedIDs of a colocation", Constraint{With: "b", Resource: "a"}.NamedIDs(), []string{"a", "b"}},
		{"SetIDs", sets.SetIDs(), []string{"a", "b", "c"}},
		{"MarkedUnordered of the first set", MarkedUnordered(ResourceSets(sets.XML)[0]), true},
		{"MarkedUnordered of the second set", MarkedUnordered(ResourceSets(sets.XML)[1]), false},
		{"Rules", ruled.Rules(), []LocationRule{{rules[0], "5", "Promoted"}, {XML: rules[1]}}},
		{"DependsOnDate with a nested date", ruled.DependsOnDate(), true},
		{"DependsOnDate without rules", sets.DependsOnDate(), false},
		{"TestedAttributes", TestedAttributes(rules[0]), []string{"outer", "inner"}},
		{"Or of an absent attribute", Optional{}.Or("x"), "x"},
		{"Or of an empty attribute", Optional{Present: true}.Or("x"), ""},
	})
}

func TestReadRawEntry(t *testing.T) {
	e := elementOf(t, `<lrm_rsc_op id="i" operation="t" operation_key="k" on_node="n" transition-key="tk" transition-magic="m"
		call-id="1" interval="2" rc-code="3" op-status="4" exit-reason="" last-rc-change="5" exec-time="6" queue-time="07"
		op-digest="d" op-restart-digest="rd" migrate_source="from" migrate_target="to"/>`)
	want := RawEntry{ID: "i", Task: "t", Key: "k", Node: "n", TransitionKey: "tk", Magic: "m", CallID: "1", IntervalMS: "2",
		ExitStatus: "3", ExecStatus: "4", ExitReason: Optional{"", true}, LastChange: "5", ExecTimeMS: "6", QueueTimeMS: "07",
		Digest: "d", RestartDigest: "rd", MigrateSource: "from", MigrateTarget: "to"}
	if got := ReadRawEntry(e); got != want {
		t.Errorf("ReadRawEntry() = %+v, want %+v", got, want)
	}
}

// holding returns the sorted names of the predicates that are true.
func holding(predicates map[string]bool) []string {
	var names []string
	for name, holds := range predicates {
		if holds {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func TestRawEntry_Predicates(t *testing.T) {
	for attrs, want := range map[string][]string{
		``:                              nil,
		`operation="monitor"`:           nil,
		`id="db_last_0" op-status="-1"`: {"IsLast", "Pending"},
		`id="db_last_failure_0" operation="monitor" interval="0" rc-code="8"`: {"ExitedActive", "Probe"},
		`transition-key="1:2:7:u" op-status="0" rc-code="7"`:                  {"AsExpected", "Completed"},
		`transition-key="1:2:7:u" op-status="0" rc-code="0"`:                  {"Completed", "ExitedActive"},
		`transition-key="1:2:7:u" op-status="2" rc-code="7"`:                  nil,
		`transition-key="bad" op-status="0" rc-code="0"`:                      {"Completed", "ExitedActive"},
	} {
		r := ReadRawEntry(elementOf(t, "<lrm_rsc_op "+attrs+"/>"))
		got := holding(map[string]bool{"Pending": r.Pending(), "Completed": r.Completed(), "Probe": r.Probe(),
			"ExitedActive": r.ExitedActive(), "AsExpected": r.AsExpected(), "IsLast": r.IsLast()})
		if !slices.Equal(got, want) {
			t.Errorf("entry with %s satisfies %v, want %v", attrs, got, want)
		}
	}
}

func TestNodeState_Predicates(t *testing.T) {
	for attrs, want := range map[string][]string{
		``: {"watchdog 0"},
		`in_ccm="true" crmd="online" watchdog="5000"`:     {"InMembership", "RecordedOnline", "watchdog 5000"},
		`in_ccm="1700000000" crmd="1700000001"`:           {"InMembership", "RecordedOnline", "watchdog 0"},
		`in_ccm="1700000000" crmd="0" watchdog=""`:        {"InMembership"},
		`in_ccm="false" crmd="offline" switch-on="p1,p2"`: {"AwaitsSwitchOn", "ControllerOffline", "devices", "watchdog 0"},
		`in_ccm="0" crmd="online" switch-on=""`:           {"watchdog 0"},
	} {
		e := elementOf(t, "<node_state "+attrs+"/>")
		got := holding(map[string]bool{"InMembership": InMembership(e), "RecordedOnline": RecordedOnline(e),
			"ControllerOffline": ControllerOffline(e), "AwaitsSwitchOn": AwaitsSwitchOn(e), "devices": len(SwitchOnDevices(e)) == 2,
			"watchdog 0": AnnouncesWatchdog(e, 0), "watchdog 5000": AnnouncesWatchdog(e, 5000)})
		if !slices.Equal(got, want) {
			t.Errorf("node_state with %s satisfies %v, want %v", attrs, got, want)
		}
	}
}

// These accessors must be cheap, because the controller and the scheduler call them for each result, constraint or node.
func TestAccessors_Allocations(t *testing.T) {
	doc := mustParse(t, accessorCIB)
	op, constraint, state := FindEntry(doc, "1", "db", "db_last_0"), Constraints(doc)[0], NodeState(doc, "1")
	resources := doc.Find("resources")
	for _, tc := range []struct {
		name  string
		call  func()
		limit float64
	}{
		{"ReadRawEntry", func() { r := ReadRawEntry(op); r.AsExpected() }, 0},
		{"ReadConstraint", func() { ReadConstraint(constraint) }, 0},
		{"ContainsPair", func() { ContainsPair(resources, "x", "y") }, 0},
		{"Histories", func() { Histories(state) }, 2}, // slices.Grow allocates once more under the race detector
	} {
		if got := testing.AllocsPerRun(10, tc.call); got > tc.limit {
			t.Errorf("%s allocates %v times, want at most %v", tc.name, got, tc.limit)
		}
	}
}
