package simulator

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/attr"
)

type stressorKind struct {
	name   string
	create func(rnd *rand.Rand, hosts int) *stressor
}

var stressorKinds = []stressorKind{
	{"an agent that is not installed", func(*rand.Rand, int) *stressor {
		return &stressor{
			resources:  []string{primitiveWithTimeout("absent", "nowhere", 20*time.Second)},
			agents:     map[string]agentBehavior{"absent": {absent: true}},
			wantActive: map[string]int{"absent": 0},
		}
	}},
	{"an agent that is installed on some nodes", func(rnd *rand.Rand, hosts int) *stressor {
		with := 1 + rnd.IntN(hosts)
		return &stressor{
			resources:  []string{primitiveWithTimeout("partial", "somewhere", 20*time.Second)},
			agents:     map[string]agentBehavior{"partial": {absent: true, on: func(h *host) bool { return int(h.id) != with }}},
			wantActive: map[string]int{"partial": 1},
		}
	}},
	{"a start that hangs", func(rnd *rand.Rand, _ int) *stressor {
		return &stressor{
			resources:  []string{primitiveWithTimeout("hanging", "Dummy", time.Duration(20+rnd.IntN(40))*time.Second)},
			agents:     map[string]agentBehavior{"hanging": {hangs: []string{ophistory.Start}}},
			wantActive: map[string]int{"hanging": 0},
		}
	}},
	{"a monitor that hangs", func(rnd *rand.Rand, _ int) *stressor {
		return &stressor{
			resources:  []string{primitiveWithTimeout("dozing", "Dummy", time.Duration(20+rnd.IntN(20))*time.Second, meta("dozing", "migration-threshold", "1"))},
			agents:     map[string]agentBehavior{"dozing": {hangs: []string{ophistory.Monitor}}},
			wantActive: map[string]int{"dozing": 0},
		}
	}},
	{"a slow database", func(rnd *rand.Rand, _ int) *stressor {
		span := func() time.Duration { return time.Duration(60+rnd.IntN(60)) * time.Second }
		return &stressor{
			resources:  []string{primitiveWithTimeout("slow", "Dummy", 5*time.Minute)},
			agents:     map[string]agentBehavior{"slow": {delays: map[string]time.Duration{ophistory.Start: span(), ophistory.Stop: span() / 2}}},
			wantActive: map[string]int{"slow": 1},
			disturb: func(w *world) {
				for _, h := range w.hosts {
					h.machine.setActive("slow", false)
				}
			},
		}
	}},
	{"an unreachable remote node", func(*rand.Rand, int) *stressor {
		return &stressor{
			resources: []string{
				`<primitive id="far" class="ocf" provider="pacemaker" type="remote">` + parameters("far", "server", "192.0.2.9") +
					`<operations><op id="far-start" name="start" interval="0s" timeout="20s"/><op id="far-monitor" name="monitor" ` +
					`interval="30s" timeout="20s"/></operations></primitive>`,
				primitiveWithTimeout("on-far", "Dummy", 20*time.Second),
			},
			constraints: []string{`<rsc_location id="prefers-far" rsc="on-far" node="far" score="500"/>`},
			agents:      map[string]agentBehavior{"far": {hangs: []string{ophistory.Start}, exitCodes: map[string]int{ophistory.Monitor: ophistory.RCNotRunning}}},
			wantActive:  map[string]int{"far": 0, "on-far": 1},
		}
	}},
	{"a bundle without a container engine", func(*rand.Rand, int) *stressor {
		nowhere := agentBehavior{absent: true}
		return &stressor{
			resources: []string{`<bundle id="box"><docker image="web:1" replicas="2"/><network ip-range-start="192.0.2.20" control-port="3121"/>` +
				primitiveWithTimeout("in-box", "Dummy", 20*time.Second) + `</bundle>`},
			agents: map[string]agentBehavior{"box-docker-0": nowhere, "box-docker-1": nowhere,
				"box-0": {hangs: []string{ophistory.Start}, exitCodes: map[string]int{ophistory.Monitor: ophistory.RCNotRunning}},
				"box-1": {hangs: []string{ophistory.Start}, exitCodes: map[string]int{ophistory.Monitor: ophistory.RCNotRunning}}},
			wantActive: map[string]int{"box-docker-0": 0, "in-box": 0},
		}
	}},
	// The notify action is unimplemented, fails or hangs.
	{"an agent without notify", func(rnd *rand.Rand, hosts int) *stressor {
		a := agentBehavior{exitCodes: map[string]int{ophistory.Notify: []int{ophistory.RCUnimplemented, ophistory.RCError}[rnd.IntN(2)]}}
		if rnd.IntN(3) == 0 {
			a = agentBehavior{hangs: []string{ophistory.Notify}}
		}
		return &stressor{
			resources:  []string{`<clone id="deafs">` + meta("deafs", "notify", "true") + primitiveWithTimeout("deaf", "Dummy", 20*time.Second) + `</clone>`},
			agents:     map[string]agentBehavior{"deaf": a},
			wantActive: map[string]int{"deaf": hosts},
		}
	}},
	{"an unreachable fence device", func(*rand.Rand, int) *stressor {
		return &stressor{
			resources: []string{`<primitive id="gone" class="stonith" type="fence_sim">` + parameters("gone", "pcmk_host_list", "elsewhere") +
				`<operations><op id="gone-start" name="start" interval="0s" timeout="15s"/></operations></primitive>`},
			agents:     map[string]agentBehavior{"gone": {hangs: []string{ophistory.Start}}},
			wantActive: map[string]int{"gone": 0},
		}
	}},
	// An attribute keeps changing on all nodes until the history ends, as with the ping and SysInfo agents.
	{"constantly changing attributes", func(rnd *rand.Rand, _ int) *stressor {
		period := time.Duration(2+rnd.IntN(10)) * time.Second
		var change func(w *world, n int)
		change = func(w *world, n int) {
			w.after(period, func() { change(w, n+1) })
			for _, h := range w.hosts {
				if h.d == nil || !h.d.core.Open() {
					continue
				}
				w.submitChangeVia(h.d, "", attr.Set(h.idText(), "free", fmt.Sprint(n)))
			}
		}
		begun := false
		return &stressor{disturb: func(w *world) {
			if !begun {
				begun = true
				change(w, 0)
			}
		}}
	}},
	{"a wrong parameter that is corrected later", func(*rand.Rand, int) *stressor {
		set := func(value string) func(w *world) {
			return func(w *world) {
				w.submitChange("set config="+value, cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="typo">` +
					parameters("typo", "config", value) + `</primitive></resources>`})
			}
		}
		return &stressor{
			resources:  []string{primitiveWithTimeout("typo", "Dummy", 20*time.Second, parameters("typo", "config", "wrong"))},
			agents:     map[string]agentBehavior{"typo": {requiredConfig: "right"}},
			wantActive: map[string]int{"typo": 1},
			resolve:    set("right"),
		}
	}},
	{"more starts than a node can run concurrently", func(rnd *rand.Rand, hosts int) *stressor {
		b := &stressor{agents: map[string]agentBehavior{}, wantActive: map[string]int{}}
		on := 1 + rnd.IntN(hosts)
		for i := range 20 {
			id := fmt.Sprintf("busy%d", i)
			b.resources = append(b.resources, primitiveWithTimeout(id, "Dummy", 5*time.Second))
			b.agents[id] = agentBehavior{startCPUTime: 700 * time.Millisecond}
			b.wantActive[id] = 1
		}
		for n := range hosts {
			if n+1 != on {
				b.constraints = append(b.constraints, fmt.Sprintf(`<rsc_location id="busy-off%d" rsc-pattern="^busy" node="n%d" score="-INFINITY"/>`, n+1, n+1))
			}
		}
		return b
	}},
	// The ticket is alternately granted and revoked. It is left granted at the end.
	{"a ticket", func(*rand.Rand, int) *stressor {
		set := func(granted bool) func(w *world) {
			return func(w *world) {
				w.submitChange(fmt.Sprintf("set ticket granted=%v", granted), cib.Op{Kind: cib.Modify,
					XML: fmt.Sprintf(`<status><tickets><ticket_state id="site" granted="%v"/></tickets></status>`, granted)})
			}
		}
		turn := 0
		return &stressor{
			resources:   []string{primitiveWithTimeout("sited", "Dummy", 20*time.Second)},
			constraints: []string{`<rsc_ticket id="needs-site" rsc="sited" ticket="site" loss-policy="stop"/>`},
			wantActive:  map[string]int{"sited": 1},
			disturb:     func(w *world) { turn++; set(turn%2 == 1)(w) },
			resolve:     set(true),
		}
	}},
	// A second clone is interleaved with the slow one, so each of its instances waits only for the local instance.
	{"a clone that is slow on one node", func(rnd *rand.Rand, hosts int) *stressor {
		slow := 1 + rnd.IntN(hosts)
		others := func(h *host) bool { return int(h.id) != slow }
		clone := func(id, rsc string) string {
			return fmt.Sprintf(`<clone id="%s">%s%s</clone>`, id, meta(id, "interleave", "true"), primitiveWithTimeout(rsc, "Dummy", 5*time.Minute))
		}
		return &stressor{
			resources: []string{clone("stores", "store"), clone("readers", "reader")},
			constraints: []string{`<rsc_order id="store-then-reader" first="stores" then="readers"/>`,
				`<rsc_colocation id="reader-with-store" rsc="readers" with-rsc="stores" score="INFINITY"/>`},
			agents: map[string]agentBehavior{"store": {on: func(h *host) bool { return !others(h) },
				delays: map[string]time.Duration{ophistory.Start: time.Duration(40+rnd.IntN(60)) * time.Second}}},
			wantActive:    map[string]int{"store": hosts, "reader": hosts},
			independentOn: map[string]func(h *host) bool{"store": others, "reader": others},
		}
	}},
	// Only the group members that precede the disabled or unmanaged member run.
	{"a group with a member that is disabled or unmanaged", func(rnd *rand.Rand, _ int) *stressor {
		why := [][]string{{"target-role", "Stopped"}, {"is-managed", "false"}}[rnd.IntN(2)]
		return &stressor{
			resources: []string{`<group id="row">` + primitiveWithTimeout("head", "Dummy", 20*time.Second) +
				primitiveWithTimeout("off", "Dummy", 20*time.Second, meta("off", why...)) +
				primitiveWithTimeout("tail", "Dummy", 20*time.Second) + `</group>`},
			wantActive:  map[string]int{"head": 1, "off": 0, "tail": 0},
			independent: []string{"head"},
		}
	}},
	// The resource becomes runnable at a certain time, and no other event triggers the scheduler then.
	{"a rule with a date", func(rnd *rand.Rand, _ int) *stressor {
		from := time.Unix(startUnixTime, 0).Add(time.Duration(60+rnd.IntN(300)) * time.Second).UTC().Format("2006-01-02T15:04:05Z")
		return &stressor{
			resources: []string{primitiveWithTimeout("dated", "Dummy", 20*time.Second)},
			constraints: []string{`<rsc_location id="not-before" rsc="dated"><rule id="not-before-rule" score="-INFINITY">` +
				`<date_expression id="not-before-date" operation="lt" end="` + from + `"/></rule></rsc_location>`},
			wantActive: map[string]int{"dated": 1},
		}
	}},
	// The faults determine where and on how many nodes the resource stays active, so there is no expected count.
	{"a stop that fails and is not fenced", func(*rand.Rand, int) *stressor {
		return &stressor{
			resources: []string{strings.Replace(primitiveWithTimeout("stuck", "Dummy", 20*time.Second), `name="stop"`, `name="stop" on-fail="block"`, 1)},
			agents:    map[string]agentBehavior{"stuck": {exitCodes: map[string]int{ophistory.Stop: ophistory.RCError}}},
		}
	}},
	// No node has enough capacity for the first of the three resources.
	{"a resource that exceeds every node's capacity", func(*rand.Rand, int) *stressor {
		needs := func(id string, memory int) string {
			return primitiveWithTimeout(id, "Dummy", 20*time.Second,
				fmt.Sprintf(`<utilization id="%s-u"><nvpair id="%s-memory" name="memory" value="%d"/></utilization>`, id, id, memory))
		}
		return &stressor{
			resources: []string{needs("giant", 9), needs("small", 1), needs("middle", 3)},
			configure: func(doc *cib.Document) {
				for _, n := range doc.Section("nodes").SelectElements("node") {
					capacity := cib.NewElement("utilization", "id", "room-"+n.SelectAttrValue("id", ""))
					capacity.AddChild(cib.NewElement("nvpair", "id", "memory-"+n.SelectAttrValue("id", ""), "name", "memory", "value", "4"))
					n.AddChild(capacity)
				}
				doc.Section("crm_config").SelectElement("cluster_property_set").AddChild(
					cib.NewElement("nvpair", "id", "cib-bootstrap-options-placement-strategy", "name", "placement-strategy", "value", "utilization"))
			},
			wantActive:  map[string]int{"giant": 0, "small": 1, "middle": 1},
			independent: []string{"small", "middle"},
		}
	}},
	// Such constraints are left behind when resources or nodes are removed.
	{"constraints on missing resources or nodes", func(*rand.Rand, int) *stressor {
		return &stressor{
			resources: []string{primitiveWithTimeout("left", "Dummy", 20*time.Second)},
			constraints: []string{
				`<rsc_colocation id="with-nothing" rsc="left" with-rsc="nothing" score="INFINITY"/>`,
				`<rsc_order id="after-nothing" first="nothing" then="left"/>`,
				`<rsc_location id="only-there" rsc="nothing" node="n1" score="INFINITY"/>`,
				`<rsc_location id="nowhere" rsc="left" node="gone" score="INFINITY"/>`,
			},
			wantActive:  map[string]int{"left": 1},
			independent: []string{"left"},
		}
	}},
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// submitChange submits a CIB change through any quorate node. It retries until the change succeeds.
func (w *world) submitChange(description string, ops ...cib.Op) {
	for _, h := range w.hosts {
		if h.d != nil && h.d.core.Open() && h.d.engine.currentView().Quorate {
			w.submitChangeVia(h.d, description, ops...)
			return
		}
	}
	w.after(token, func() { w.submitChange(description, ops...) })
}

// submitChangeVia submits a CIB change through d. If description is empty, the change is neither logged nor retried.
func (w *world) submitChangeVia(d *daemon, description string, ops ...cib.Op) {
	if description != "" {
		w.logf("%s (submitted to %s)", description, d.h.name)
	}
	w.requestSeq++
	d.engine.submit(txn.Request{ID: fmt.Sprintf("change-%d", w.requestSeq), Ops: ops}, func(err error) {
		if err != nil && description != "" {
			w.after(token, func() { w.submitChange(description, ops...) })
		}
	})
}
