package sched_test

import (
	"sort"
	"strings"
	"testing"

	"gpcs/internal/engine/sched"
)

// keys lists a graph's actions as "key@node", sorted.
func keys(r *sched.Result) []string {
	out := []string{}
	for _, s := range r.Graph.Synapses {
		for _, a := range s.Actions {
			k := a.Key
			if a.Node != "" {
				k += "@" + a.Node
			}
			out = append(out, k)
		}
	}
	sort.Strings(out)
	return out
}

const (
	probedStopped = "monitor 0 1 7 0"
	started       = "start 0 2 0 0"
	monitored     = "monitor 10000 3 0 0"
)

func option(name, value string) string {
	return `<nvpair id="opt-` + name + `" name="` + name + `" value="` + value + `"/>`
}

// Each case is a minimal input on which this scheduler once differed from Pacemaker's. The inputs were found by the
// comparison in test/compare/schedcompare and are not among the recorded cases.
func TestSchedule_MatchesPacemakerOnEdgeCases(t *testing.T) {
	const ticket = `<rsc_ticket id="t" rsc="a" ticket="T" loss-policy="POLICY"/>`
	byPolicy := func(policy string) string { return strings.Replace(ticket, "POLICY", policy, 1) }
	running := []string{"RESOURCES", dummy, "HISTORY1", history("a", probedStopped, started, monitored), "HISTORY2", history("a", probedStopped)}
	with := func(more ...string) []string { return append(more, running...) }
	guest := `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="m"><nvpair id="mg" ` +
		`name="remote-node" value="g"/></meta_attributes></primitive>`
	for _, c := range []struct {
		name  string
		pairs []string
		want  string
	}{
		{"guest connection starts in an opt-in cluster", []string{"RESOURCES", guest, "OPTIONS", option("symmetric-cluster", "false"),
			"CONSTRAINTS", `<rsc_location id="l" rsc="a" node="n1" score="1"/>`, "HISTORY1", history("a", probedStopped), "HISTORY2", history("a", probedStopped)},
			"a_start_0@n1 g_monitor_0@n1 g_monitor_0@n2 g_monitor_30000@n1 g_start_0@n1"},
		{"missing digest forces a restart", []string{"RESOURCES", dummy,
			"HISTORY1", strings.ReplaceAll(history("a", probedStopped, started), "op-digest", "x-digest"), "HISTORY2", history("a", probedStopped)},
			"a_monitor_10000@n1 a_start_0@n1 a_stop_0@n1"},
		{"hard execution error moves the resource", with("HISTORY1", history("a", probedStopped, started, "monitor 10000 3 1 5 0")),
			"a_monitor_10000@n2 a_start_0@n2 a_stop_0@n1"},
		{"fatal execution error stops the resource", with("HISTORY1", history("a", probedStopped, started, "monitor 10000 3 1 6 0")), "a_stop_0@n1"},
		{"missing secrets move the resource", with("HISTORY1", history("a", probedStopped, started, "monitor 10000 3 1 11 0")),
			"a_monitor_10000@n2 a_start_0@n2 a_stop_0@n1"},
		{"cancelled operation is ignored", with("HISTORY1", history("a", probedStopped, started, monitored, "stop 0 4 1 1 0")), ""},
		{"last fence device is stopped after removal", []string{"OPTIONS", option("stonith-enabled", "true"), "HISTORY1", device},
			"f_delete_0@n1 f_stop_0@n1"},
		{"history of another agent on an inactive node is only deleted", []string{"RESOURCES", dummy, "HISTORY1", history("a", probedStopped, started, monitored),
			"HISTORY2", strings.Replace(history("a", probedStopped), "heartbeat", "other", 1)}, "a_delete_0@n2"},
		{"negative stickiness is ignored", with("RESOURCES", strings.Replace(dummy, "<operations>",
			`<meta_attributes id="m"><nvpair id="ms" name="resource-stickiness" value="-1"/></meta_attributes><operations>`, 1)), ""},
		{"unseen remote node is fenced if unreachable", []string{"OPTIONS", option("stonith-enabled", "true"),
			"RESOURCES", `<primitive id="f" class="stonith" type="fence_x"/><primitive id="r" class="ocf" provider="pacemaker" type="remote"/>`,
			"CONSTRAINTS", `<rsc_location id="l1" rsc="r" node="n1" score="-INFINITY"/><rsc_location id="l2" rsc="r" node="n2" score="-INFINITY"/>`,
			"HISTORY1", device + history("r", probedStopped), "HISTORY2", history("r", probedStopped)},
			"f_monitor_0@n2 r_delete_0@n1 r_delete_0@n2 stonith-r-reboot@r"},
		{"bundled primitive needs no capacity on the bundle node", []string{"OPTIONS", option("placement-strategy", "balanced"),
			"RESOURCES", `<bundle id="b"><podman image="i"/><network ip-range-start="10.0.0.1"/>` + strings.Replace(dummy, "<operations>",
				`<utilization id="u"><nvpair id="uc" name="cpu" value="1"/></utilization><operations>`, 1) + `</bundle>`,
			"ATTRS1", `<utilization id="u1"><nvpair id="u1c" name="cpu" value="1"/></utilization>`},
			"a:0_monitor_10000@b-0 a:0_start_0@b-0 b-0_monitor_0@n1 b-0_monitor_0@n2 b-0_monitor_30000@n1 b-0_start_0@n1 b-clone_running_0 b-clone_start_0 " +
				"b-ip-10.0.0.1_monitor_0@n1 b-ip-10.0.0.1_monitor_0@n2 b-ip-10.0.0.1_monitor_60000@n1 b-ip-10.0.0.1_start_0@n1 b-podman-0_monitor_0@n1 " +
				"b-podman-0_monitor_0@n2 b-podman-0_monitor_60000@n1 b-podman-0_start_0@n1 b_running_0 b_start_0 load_stopped_n1 load_stopped_n2"},
		{"exclusive discovery applies even if its rule matches no node", []string{"RESOURCES", dummy,
			"CONSTRAINTS", `<rsc_location id="l" rsc="a" resource-discovery="exclusive"><rule id="r" score="INFINITY">` +
				`<date_expression id="d" operation="lt" end="2005-01-01"/></rule></rsc_location>`}, ""},
		{"remote-node is ignored on a remote connection",
			[]string{"RESOURCES", strings.Replace(guest, `provider="heartbeat" type="Dummy"`, `provider="pacemaker" type="remote"`, 1)},
			"a_monitor_0@n1 a_monitor_0@n2 a_start_0@n1"},
		{"rules do not inherit the constraint's role", with("CONSTRAINTS",
			`<rsc_location id="l" rsc="a" role="Promoted"><rule id="r" score="-INFINITY"><expression id="e" attribute="#uname" `+
				`operation="eq" value="n1"/></rule></rsc_location>`),
			"a_monitor_10000@n2 a_start_0@n2 a_stop_0@n1"},
		{"set members after an unknown reference are ignored", with("CONSTRAINTS",
			`<rsc_location id="l" score="-INFINITY" node="n1"><resource_set id="s"><resource_ref id="nobody"/><resource_ref `+
				`id="a"/></resource_set></rsc_location>`), ""},
		{"ungranted ticket: stop", with("CONSTRAINTS", byPolicy("stop")), "a_stop_0@n1"},
		{"ungranted ticket: freeze a running resource", with("CONSTRAINTS", byPolicy("freeze")), ""},
		{"ungranted ticket: freeze a stopped resource", []string{"RESOURCES", dummy, "CONSTRAINTS", byPolicy("freeze"),
			"HISTORY1", history("a", probedStopped), "HISTORY2", history("a", probedStopped)}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			doc := document(t, c.pairs...)
			for _, p := range doc.Section("crm_config").FindElements(".//nvpair[@id='o1']") {
				if strings.Contains(strings.Join(c.pairs, ""), "opt-stonith-enabled") {
					p.Parent().RemoveChild(p)
				}
			}
			r, err := sched.ScheduleReadOnly(t, doc, sched.Options{Now: 1700000000, PacemakerCompat: true})
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(keys(r), " "); got != c.want {
				t.Errorf("graph has\n %s\nwant\n %s", got, c.want)
			}
		})
	}
}

// A promotion is reported as blocked if the preceding start cannot run for lack of quorum.
func TestSchedule_PromotionBlockedWithoutQuorum(t *testing.T) {
	doc := document(t, "RESOURCES", `<clone id="c"><meta_attributes id="m"><nvpair id="mp" name="promotable" value="true"/></meta_attributes>`+dummy+`</clone>`,
		"TRANSIENT1", `<transient_attributes id="1"><instance_attributes id="s1"><nvpair id="s1m" name="master-a" value="5"/>`+
			`</instance_attributes></transient_attributes>`)
	doc.Root().CreateAttr("have-quorum", "0")
	list := schedule(t, doc).Summary
	if len(list) == 0 || list[0].Change != "Promote" || !list[0].Blocked {
		t.Errorf("summary = %+v, want a blocked Promote first", list)
	}
}

func TestDecision_UnfencingIsNotFencing(t *testing.T) {
	for action, want := range map[string]bool{"reboot": true, "off": true, "on": false} {
		if d := sched.FenceDecision("n1", action, ""); d.Fences() != want || !d.IsAboutNode() {
			t.Errorf("%+v: Fences() = %t and IsAboutNode() = %t, want %t and true", d, d.Fences(), d.IsAboutNode(), want)
		}
	}
}
