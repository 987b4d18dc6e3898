package qdevice

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/qnetd/wire"
)

func (st *fixture) hasSent(text string) bool {
	return strings.Contains(strings.Join(st.effects, ","), text)
}

func TestCore_HalfInStandbyYields(t *testing.T) {
	for name, change := range map[string]func(*Config){
		"default":     nil,
		"tie breaker": func(c *Config) { c.TieBreakerSet = true },
		"heuristics":  func(c *Config) { c.Heuristics.Mode = AtChanges },
		"lms":         func(c *Config) { c.Algorithm = wire.LMS },
		"minority":    func(c *Config) { c.Nodes = []uint32{1, 2, 3} },
	} {
		st := newFixture(t, change)
		st.core.SetStandby(true)
		st.enter(5, 1)
		st.join()
		st.do(st.core.Checked(st.now, 1, true))
		if want := change == nil; !st.hasSent("list=2") || st.hasSent("heuristics=2") != want {
			t.Errorf("%s: effects = %q, want failed heuristics: %v", name, st.effects, want)
		}
	}
}

func TestCore_HolderStopsYielding(t *testing.T) {
	st := newFixture(t, nil)
	st.gpcsServer = true
	st.core.SetStandby(true)
	st.enter(5, 1)
	st.join()
	st.replyToAll(wire.NoChange)
	st.sendVoteInfo(1, wire.ACK, 5, 1)
	if st.tick(st.cfg.Tick); !st.hasSent("list=2 [1]") || !st.vote.Votes {
		t.Errorf("effects = %q, vote = %+v, want the vote and a list without heuristics", st.effects, st.vote)
	}
	st.effects = nil
	st.enter(6, 1, 2)
	if st.enter(7, 1); !st.hasSent("heuristics=2 [1]") {
		t.Errorf("effects after the next split = %q, want failed heuristics", st.effects)
	}
}

func TestAllInStandby(t *testing.T) {
	const text = `<cib><configuration><crm_config><cluster_property_set id="c"><nvpair id="c1" name="%s" value="on"/>
		</cluster_property_set></crm_config><nodes><node id="2" uname="b"/><node id="1" uname="a"><instance_attributes id="p">
		<nvpair id="p1" name="%s" value="on"/></instance_attributes></node></nodes></configuration><status><node_state id="1">
		<transient_attributes id="1"><instance_attributes id="t"><nvpair id="t1" name="%s" value="on"/></instance_attributes>
		</transient_attributes></node_state></status></cib>`
	for set, want := range map[[3]string]bool{
		{"x", "x", "x"}: false, {"x", "standby", "x"}: true, {"x", "x", "standby"}: true,
		{"x", "standby", "maintenance"}: false, {"maintenance-mode", "standby", "x"}: false,
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, text, set[0], set[1], set[2]))
		if err != nil {
			t.Fatal(err)
		}
		if one, both := AllInStandby(doc, []uint32{1}), AllInStandby(doc, []uint32{1, 2}); one != want || both {
			t.Errorf("with %q: AllInStandby = %v for node 1 and %v for both, want %v and false", set, one, both, want)
		}
	}
}

func TestAllInStandby_NotWithActiveResource(t *testing.T) {
	for operation, want := range map[string]bool{"start": false, "stop": true} {
		doc, err := cib.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="a"><instance_attributes id="p">
			<nvpair id="p1" name="standby" value="on"/></instance_attributes></node></nodes></configuration><status><node_state id="1">
			<lrm><lrm_resources><lrm_resource id="db"><lrm_rsc_op id="db_last_0" operation="` + operation + `" rc-code="0" op-status="0"/>
			</lrm_resource></lrm_resources></lrm></node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := AllInStandby(doc, []uint32{1}); got != want {
			t.Errorf("after a %s: AllInStandby = %v, want %v", operation, got, want)
		}
	}
}
