package history

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

func text(h *History, now int64, full bool) string {
	var b strings.Builder
	for _, s := range h.EventGroups() {
		list := s.Lines(time.UnixMilli(now).UTC(), 0)
		if full {
			list = s.DetailLines(time.UnixMilli(now).UTC(), 0)
		}
		b.WriteString(strings.Join(list, "\n") + "\n")
	}
	return b.String()
}

// morning returns an example history with a node loss, a configuration change and a resource failure.
func morning(t *testing.T) *fakeCluster {
	p := newFakeCluster(t, twoResources)
	v := p.at("08:00:00").members(0, 1, 2, 3)
	p.decide("", []string{v}, "Start virtual_ip  node1", "Start web_server  node1", "Start db  node3")
	p.at("08:00:00.500").result(1, "virtual_ip", "start", 0, 100, 0)
	p.at("08:00:01.000").result(1, "web_server", "start", 0, 400, 0)
	p.at("08:00:01.200").result(3, "db", "start", 0, 400, 0)
	p.result(3, "db", "monitor", 1000, 20, 0)

	p.at("08:14:02.010").members(1000, 2, 3)
	p.at("08:14:04.110").fenced(fence.Record{ID: "9e29", Target: "node1", Action: fence.Off, State: fence.Success, Origin: "node2", Client: "pacemaker-controld",
		Delegate: "node2", Device: "fence-bmc1"})
	p.decide("", []string{"9e29"}, "Move virtual_ip node1 node2", "Move web_server node1 node2")
	p.at("08:14:05.310").result(2, "virtual_ip", "start", 0, 100, 0)
	p.at("08:14:05.910").result(2, "web_server", "start", 0, 400, 0)

	c := p.at("08:31:40").edit("hacluster", "pcs resource update web_server op monitor timeout=40s", "slow since the upgrade",
		modify(`<resources><primitive id="web"><operations><op id="web-monitor-interval-10s" timeout="40s"/></operations></primitive></resources>`))
	p.decide("", []string{c})

	f := p.at("08:40:11").result(3, "db", "monitor", 1000, 20, 7)
	p.decide("", []string{f}, "Recover db node3 node3")
	p.at("08:40:11.300").result(3, "db", "stop", 0, 200, 0)
	p.at("08:40:11.980").result(3, "db", "start", 0, 600, 0)
	return p
}

func TestEventGroups_Golden(t *testing.T) {
	p := morning(t)
	golden(t, "morning.txt", text(p.history(), p.now, false))
	golden(t, "morning-full.txt", text(p.history(), p.now, true))
}

func TestSince(t *testing.T) {
	p := morning(t)
	p.at("08:50:00").decide("", []string{p.edit("root", "pcs resource create new", "",
		modify(`<resources><primitive id="new" class="ocf" type="Dummy"/></resources>`))})
	p.result(2, "new", "start", 0, 10, 0)
	h, now := p.history(), time.UnixMilli(p.now).UTC()
	for _, c := range []struct{ resource, node, want string }{
		{"web_server", "node2", "since 08:14:05: moved from node1, which was lost (v214); down for 4.9 s"},
		{"db", "node3", `since 08:40:11: restarted because db failed on node3: monitor returned "not running"; down for at most 2.0 s`},
		{"web_server", "node1", "since 08:00:01: started because the members are node1, node2 and node3 (v213)"},
		{"web_server", "node3", ""}, {"other", "node1", ""}, {"new", "node2", "since 08:50:00: started by root: pcs resource create new (c42)"},
	} {
		got := ""
		if s := h.Since(c.resource, c.node); s != nil {
			got = s.Line(h, now)
		}
		if got != c.want {
			t.Errorf("%s on %s: %q, want %q", c.resource, c.node, got, c.want)
		}
	}
}

// Each typical scenario is shown as the expected event groups.
func TestEventGroups_Scenarios(t *testing.T) {
	start := func(t *testing.T, resources ...string) *fakeCluster {
		p := newFakeCluster(t, twoResources)
		v := p.at("08:00:00").members(0, 1, 2, 3)
		p.decide("", []string{v})
		for _, r := range resources {
			p.result(1, r, "start", 0, 100, 0)
		}
		p.list = nil // drop the records of the initial start
		p.at("09:00:00")
		return p
	}
	lost := func(p *fakeCluster) string {
		v := p.members(1000, 2, 3)
		p.now += 200
		return v
	}
	var out strings.Builder
	for _, c := range []struct {
		name string
		tell func(t *testing.T) *fakeCluster
	}{
		{"a start fails, and the resource moves to another node", func(t *testing.T) *fakeCluster {
			p := start(t, "db")
			p.decide("", []string{lost(p)}, "Move db node1 node2")
			f := p.result(2, "db", "start", 0, 100, 5)
			p.decide("", []string{f}, "Move db node2 node3")
			p.now += 300
			p.result(2, "db", "stop", 0, 10, 0)
			p.result(3, "db", "start", 0, 100, 0)
			return p
		}},
		{"the promoted instance is lost", func(t *testing.T) *fakeCluster {
			p := start(t)
			v := p.members(0, 1, 2, 3)
			p.decide("", []string{v})
			p.result(1, "db", "start", 0, 100, 0)
			p.result(2, "db", "start", 0, 100, 0)
			p.result(1, "db", "promote", 0, 100, 0)
			p.at("09:10:00")
			p.decide("", []string{lost(p)}, "Promote db node2 node2")
			p.now += 500
			p.result(2, "db", "promote", 0, 100, 0)
			return p
		}},
		{"the failed resource recovers after another one", func(t *testing.T) *fakeCluster {
			p := start(t, "db", "web")
			p.decide("", []string{p.result(1, "db", "monitor", 10000, 10, 7)}, "Recover db node1 node1", "Restart web node1 node1")
			for _, action := range [][2]string{{"web", "stop"}, {"db", "stop"}, {"web", "start"}, {"db", "start"}} {
				p.result(1, action[0], action[1], 0, 100, 0)
			}
			return p
		}},
		{"a clone is restarted", func(t *testing.T) *fakeCluster {
			p := newFakeCluster(t, twoResources)
			p.decide("", []string{p.at("08:00:00").members(0, 1, 2, 3)})
			for node := range uint32(3) {
				p.result(node+1, "db", "start", 0, 100, 0)
			}
			p.list = nil
			p.at("09:00:00")
			p.decide("", []string{p.edit("root", "pcs resource restart db-clone", "", modify(`<resources><primitive id="db" x="1"/></resources>`))})
			for _, node := range []uint32{1, 2, 3} {
				p.result(node, "db", "stop", 0, 10, 0)
			}
			for _, node := range []uint32{3, 1, 2} {
				p.result(node, "db", "start", 0, 10, 0)
			}
			return p
		}},
		{"a live migration", func(t *testing.T) *fakeCluster {
			p := start(t, "vm")
			c := p.edit("root", "pcs resource move vm node2", "", modify(`<constraints><rsc_location id="l" rsc="web" node="node2" score="INFINITY"/></constraints>`))
			p.decide("", []string{c}, "Migrate vm node1 node2")
			p.result(1, "vm", "migrate_to", 0, 900, 0)
			p.result(2, "vm", "migrate_from", 0, 100, 0)
			p.result(1, "vm", "stop", 0, 100, 0)
			return p
		}},
		{"a command that makes several changes, and is run again", func(t *testing.T) *fakeCluster {
			p := start(t, "web")
			for i, node := range []uint32{2, 1} {
				const move = "pcs resource move web"
				other := fmt.Sprintf("node%d", 3-node)
				add := p.edit("ann", move, "", modify(fmt.Sprintf(`<constraints><rsc_location id="cli-ban" rsc="web" node="%s" score="-INFINITY"/></constraints>`, other)))
				p.decide("", []string{add}, fmt.Sprintf("Move web %s node%d", other, node))
				p.result(3-node, "web", "stop", 0, 100, 0)
				p.now += 300
				p.result(node, "web", "start", 0, 100, 0)
				remove := p.edit("ann", move, "", cib.Op{Kind: cib.Delete, Path: "//rsc_location[@id='cli-ban']"})
				p.decide("", []string{remove})
				p.at(fmt.Sprintf("09:0%d:00", i+1))
			}
			return p
		}},
		{"stopped and started by a user", func(t *testing.T) *fakeCluster {
			p := start(t, "web")
			p.decide("", []string{p.edit("ann", "pcs resource disable web", "",
				modify(`<resources><primitive id="web" description="1"/></resources>`))}, "Stop web node1")
			p.result(1, "web", "stop", 0, 100, 0)
			p.at("09:20:00")
			p.decide("", []string{p.edit("ann", "pcs resource enable web", "",
				modify(`<resources><primitive id="web" description="2"/></resources>`))}, "Start web  node1")
			p.now += 400
			p.result(1, "web", "start", 0, 100, 0)
			return p
		}},
		{"fencing fails once, and then succeeds", func(t *testing.T) *fakeCluster {
			p := start(t, "db")
			lost(p)
			f := fence.Record{ID: "f1", Target: "node1", Action: fence.Reboot, State: fence.Failed, Client: "pacemaker-controld",
				Device: "bmc1", Delegate: "node2", Reason: "no route to host"}
			p.fenced(f)
			p.now += 5000
			f.ID, f.State, f.Reason, f.Device = "f2", fence.Success, "", "pdu1,pdu2"
			p.fenced(f)
			p.decide("", []string{"f2"}, "Move db node1 node3")
			p.result(3, "db", "start", 0, 100, 0)
			return p
		}},
		{"a fence device moves, and cannot reach its BMC", func(t *testing.T) *fakeCluster {
			p := start(t, "fence1")
			v := lost(p)
			p.decide("", []string{v}, "Start fence1  node2")
			p.result(2, "fence1", "start", 0, 100, 0)
			f := p.result(2, "fence1", "monitor", 60000, 100, 1)
			p.decide("", []string{f}, "Recover fence1 node2 node3")
			p.result(2, "fence1", "stop", 0, 10, 0)
			p.result(3, "fence1", "start", 0, 100, 1)
			return p
		}},
		{"many resources", func(t *testing.T) *fakeCluster {
			p := start(t)
			p.decide("", []string{lost(p)}, "Stop none node3")
			for i := range 40 {
				p.decide("", []string{"v214"}, fmt.Sprintf("Move r%d node1 node%d", i, 2+i%2))
				p.now += 20
				p.result(uint32(2+i%2), fmt.Sprintf("r%d", i), "start", 0, 10, 0)
			}
			return p
		}},
		{"a node leaves, and comes back", func(t *testing.T) *fakeCluster {
			p := start(t, "db")
			k := p.rec.Command("7f", "node1", Attribution{At: p.now, User: "root", Origin: "node1", Command: "pcs cluster stop"})
			p.list = append(p.list, k)
			p.decide("", []string{k.ID}, "Move db node1 node2")
			p.result(1, "db", "stop", 0, 100, 0)
			p.now += 300
			p.result(2, "db", "start", 0, 100, 0)
			p.members(0, 2, 3)
			p.decide("attribute fail-count-db#monitor_1000 of node node3 became 1", nil, "Move db node2 node3")
			p.list[len(p.list)-1].TriggerKind = TriggerFailure
			p.result(2, "db", "stop", 0, 100, 0)
			p.result(3, "db", "start", 0, 100, 0)
			p.fenced(fence.Record{ID: "f", Target: "node1", Action: fence.Leave, State: fence.Success, Client: "pacemaker-controld"})
			p.at("09:30:00").members(0, 1, 2, 3)
			return p
		}},
		{"an attribute change, an unrecorded transition, and an empty transition", func(t *testing.T) *fakeCluster {
			p := start(t, "db")
			p.decide("the recheck timer expired", nil)
			p.decide("attribute pingd of node node1 became 0", nil, "Move db node1 node2")
			p.result(1, "db", "stop", 0, 100, 0)
			p.result(2, "db", "start", 0, 100, 0)
			p.at("09:30:00").number++
			p.result(2, "db", "stop", 0, 100, 0)
			return p
		}},
		{"causes are missing shortly after an unrelated change", func(t *testing.T) *fakeCluster {
			p := start(t, "db")
			p.edit("ann", "pcs resource update web description=1", "", modify(`<resources><primitive id="web" description="1"/></resources>`))
			p.at("09:00:05").decide("", []string{"t5b1e.99.1"}, "Move db node1 node2")
			p.result(1, "db", "stop", 0, 100, 0)
			p.result(2, "db", "start", 0, 100, 0)
			p.at("09:00:10").number++
			p.result(2, "db", "stop", 0, 100, 0)
			return p
		}},
		{"the only node left has no quorum", func(t *testing.T) *fakeCluster {
			p := start(t, "db")
			v := p.members(1000, 1)
			p.decide("", []string{v}, "Stop db node1")
			p.result(1, "db", "stop", 0, 100, 0)
			return p
		}},
		{"a discarded change", func(t *testing.T) *fakeCluster {
			p := start(t)
			p.edit("root", "pcs property set x=1", "", modify(`<resources><primitive id="web" description="1"/></resources>`))
			p.list[0].Lost = "20261123-090000"
			return p
		}},
	} {
		p := c.tell(t)
		out.WriteString("== " + c.name + "\n" + text(p.history(), p.now, false))
	}
	out.WriteString(Gap{From: startMS, To: startMS + 7000, Lost: 12, Why: "disk full"}.Line(time.UnixMilli(startMS).UTC()) + "\n")
	golden(t, "scenarios.txt", out.String())
}

// Each partition records its own view of a split. The merged history shows which resources kept running.
func TestEventGroups_Partition(t *testing.T) {
	whole := newFakeCluster(t, twoResources)
	v := whole.at("08:00:00").members(0, 1, 2, 3)
	whole.decide("", []string{v}, "Start vip  node1", "Start db  node2")
	whole.result(1, "vip", "start", 0, 100, 0)
	whole.result(2, "db", "start", 0, 100, 0)
	set := func(value string) cib.Op {
		return modify(`<crm_config><cluster_property_set id="p"><nvpair id="q" name="x" value="` + value + `"/></cluster_property_set></crm_config>`)
	}
	majority, minority := *whole, *whole
	majority.list, minority.list = slices.Clone(whole.list), slices.Clone(whole.list)
	majority.at("09:00:00").members(1000, 1, 3)
	majority.decide("", []string{"v214"}, "Start db  node3")
	majority.now += 300
	majority.result(3, "db", "start", 0, 100, 0)
	majority.edit("ann", "pcs property set x=1", "", set("1"))

	minority.number = 700 // the other partition has its own DC
	minority.at("09:00:00.100").members(1000, 2)
	minority.decide("", []string{"v214"}, "Stop db node2")
	minority.now += 100
	minority.result(2, "db", "stop", 0, 50, 0)
	minority.edit("joe", "pcs property set x=2", "", set("2"))
	lost := MarkDiscarded(minority.list, minority.doc, whole.doc.Version(), "20261123-090100")
	if len(lost) != 1 || lost[0].User != "joe" {
		t.Fatalf("discarded changes = %s, want only joe's change", lines(lost))
	}
	var out strings.Builder
	for _, half := range []struct {
		name string
		list []Record
	}{{"majority", majority.list}, {"minority", minority.list}, {"merged", slices.Concat(minority.list, majority.list, lost)}} {
		out.WriteString("== " + half.name + "\n" + text(&History{Records: Merge(half.list)}, majority.now, false))
	}
	golden(t, "partition.txt", out.String())
}

func TestLines_FitTerminal(t *testing.T) {
	p := morning(t)
	now := time.UnixMilli(p.now).UTC()
	words := func(lines []string) []string {
		return slices.Sorted(slices.Values(strings.Fields(strings.Join(lines, " "))))
	}
	for _, columns := range []int{50, 80, 120} {
		for _, s := range p.history().EventGroups() {
			lines := slices.Concat(s.Lines(now, columns), s.DetailLines(now, columns))
			if len(lines[0]) != columns || slices.ContainsFunc(lines, func(line string) bool { return len(line) > columns }) {
				t.Errorf("lines for %d columns do not end at that column:\n%s", columns, strings.Join(lines, "\n"))
			}
			if want := words(slices.Concat(s.Lines(now, 0), s.DetailLines(now, 0))); !slices.Equal(words(lines), want) {
				t.Errorf("words for %d columns = %q, want %q", columns, words(lines), want)
			}
		}
	}
}
