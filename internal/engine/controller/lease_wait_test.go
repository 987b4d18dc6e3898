package controller

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/stateless"
)

const releaseDelay = 7 * time.Second

// newReleaseBed returns a cluster with stateless-requires=quorum in which n3 runs the address vip and the file system fs.
// n3 has received the change in the XML of configuration, and has made its announcements.
func newReleaseBed(t *testing.T, configuration string) *testBed {
	const vip, fs = `id="vip" class="ocf" provider="heartbeat" type="IPaddr2"`, `id="fs" class="ocf" provider="heartbeat" type="Filesystem"`
	b := newScheduledBed(t, "stateless-requires", "quorum", "")
	b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
	history := func(id, agent string) string {
		return fmt.Sprintf(`<lrm_resource %s><lrm_rsc_op id="%s_last_0" operation="start" operation_key="%[2]s_start_0" call-id="1" interval="0"
			transition-key="1:1:0:x" rc-code="0" op-status="0"/></lrm_resource>`, agent, id)
	}
	b.c.view.NotBefore = b.now.Add(time.Second) // the scheduler first runs after the loss
	b.modify(`<resources><primitive ` + vip + `/><primitive ` + fs + `/></resources>`)
	b.modify(thirdState(`watchdog="8000"`, history("vip", vip)+history("fs", fs)))
	b.modify(configuration)
	b.change(stateless.Announce(cib.NodeState(b.doc, "3"), stateless.Releasable(b.doc, "n3"))...)
	return b
}

func thirdState(attributes, histories string) string {
	return `<status><node_state id="3" ` + attributes + `><lrm id="3"><lrm_resources>` + histories + `</lrm_resources></lrm></node_state></status>`
}

func thirdAttribute(name, value string) string {
	return fmt.Sprintf(`<nodes><node id="3"><instance_attributes id="a"><nvpair id="a1" name=%q value=%q/>
		</instance_attributes></node></nodes>`, name, value)
}

func (b *testBed) modify(xml string) {
	b.change(cib.Op{Kind: cib.Modify, XML: cmp.Or(xml, "<resources/>")})
}

func (b *testBed) loseThirdNode() {
	b.do(b.c.View(b.now, view(2, node(1), node(2), Node{ID: 3, Name: "n3", ReleasedBy: b.now.Add(releaseDelay)})))
	b.advance(time.Second)
}

func TestRelease_DecidesWhenAddressStarts(t *testing.T) {
	meta := func(name, value string) string {
		return fmt.Sprintf(`<resources><primitive id="vip"><meta_attributes id="m"><nvpair id="m1" name=%q value=%q/>
			</meta_attributes></primitive></resources>`, name, value)
	}
	maintenance := func(value string) string {
		return thirdAttribute("maintenance", value)
	}
	const tie = `<constraints><rsc_colocation id="c" rsc="vip" with-rsc="fs" score="INFINITY"/></constraints>`
	const disabled = `<crm_config><cluster_property_set id="p"><nvpair id="option" value="fencing"/></cluster_property_set></crm_config>`
	const failedStop = `<lrm_resource id="vip"><lrm_rsc_op id="vip_last_failure_0" operation="stop" operation_key="vip_stop_0" call-id="2"
		interval="0" transition-key="2:1:0:x" rc-code="1" op-status="0"/></lrm_resource>`
	for _, tc := range []struct{ name, before, after, want string }{
		{"no data", "", "", "release"},
		{"default", disabled, "", "fencing"},
		{"tied", tie, "", "fencing"},
		{"tied after the loss", "", tie, "fencing"},
		{"maintenance ends after the loss", maintenance("true"), maintenance("false"), "fencing"},
		{"managed after the loss", meta("is-managed", "false"), meta("is-managed", "true"), "fencing"},
		{"no watchdog, or two_node", thirdState(`watchdog="0"`, ""), "", "fencing"},
		{"left with resources", "", thirdState(`expected="down"`, ""), "fencing"},
		{"failed stop", thirdState("", failedStop), "", "fencing"},
		{"requires=fencing", meta("requires", "fencing"), "", "fencing"},
		{"requires=quorum", meta("requires", "quorum"), disabled, "release"},
		{"requires=quorum and tied", meta("requires", "quorum"), tie, "release"},
		{"requires=nothing", meta("requires", "nothing"), "", "nothing"},
	} {
		b := newReleaseBed(t, tc.before)
		b.loseThirdNode()
		b.modify(tc.after)
		b.advance(releaseDelay - time.Second - time.Millisecond)
		if !slices.Equal(b.fencedNodes(), []string{"n3"}) {
			t.Errorf("%s: fenced %v before the release time, want n3", tc.name, b.fencedNodes())
		}
		got := "fencing"
		if b.hasSent("vip_start_0") {
			got = "nothing"
		} else if b.advance(time.Millisecond); b.hasSent("vip_start_0") {
			got = "release"
		}
		if got != tc.want || b.hasSent("fs_start_0") {
			t.Errorf("%s: the address waits for %s, want %s. Sent: %s", tc.name, got, tc.want, b.sentSince(0))
		}
	}
}

func TestRelease_MemberWithLeaseMustBeFenced(t *testing.T) {
	for name, fault := range map[string]func(*testBed){
		"is online": func(b *testBed) {
			b.modify(thirdAttribute("terminate", "true"))
		},
		"has returned": func(b *testBed) {
			b.loseThirdNode()
			returned := node(3)
			returned.Since = 3
			b.do(b.c.View(b.now, view(3, node(1), node(2), returned)))
		},
	} {
		b := newReleaseBed(t, "")
		fault(b)
		if b.advance(2 * releaseDelay); b.hasSent("vip_start_0") || len(b.fenced) == 0 {
			t.Errorf("n3 %s: sent %s and fenced %v, want only the fencing", name, b.sentSince(0), b.fencedNodes())
		}
	}
}
