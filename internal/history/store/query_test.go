package store

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/history"
	"gpcs/internal/history/downtime"
)

// generator writes the history of a cluster with three nodes. The resource db and one instance of the clone ping keep
// failing. The resource web is moved, stopped, started and lost with its node.
type generator struct {
	random                  *rand.Rand
	records                 []history.Record
	at                      int64
	view, epoch, transition int
	web                     string // the node on which web runs; empty if it is stopped
}

func newGenerator(seed uint64) *generator {
	g := &generator{random: rand.New(rand.NewPCG(seed, 0)), at: day.UnixMilli(), web: "node1"}
	cause := g.newView(&history.Members{Joined: []string{"node1", "node2", "node3"}})
	for _, placement := range [][2]string{{"db", "node3"}, {"web", "node1"}, {"ping", "node2"}, {"ping", "node3"}, {"quiet", "node3"}} {
		g.move(cause, placement[0], "start", "", placement[1])
	}
	return g
}

func (g *generator) add(r history.Record, causes ...string) string {
	g.at += 50
	r.At, r.Cause, r.View, r.Order = g.at, causes, fmt.Sprintf("v%d.1", g.view), g.at-day.UnixMilli()
	g.records = append(g.records, r)
	return r.ID
}

func (g *generator) newView(m *history.Members) string {
	m.Previous, m.Quorate = fmt.Sprintf("v%d.1", g.view), true
	m.Members = slices.DeleteFunc([]string{"node1", "node2", "node3"}, func(n string) bool { return slices.Contains(m.Gone, n) })
	g.view++
	return g.add(history.Record{ID: fmt.Sprintf("v%d.1", g.view), Kind: history.View, Text: "members changed", Members: m})
}

func (g *generator) action(id, resource, operation, node string, ok bool, causes ...string) string {
	result := &history.Result{Resource: resource, Operation: operation, OK: ok, ExecMS: 20 + g.random.Int64N(30)}
	if operation == "monitor" {
		result.Interval, result.RC = 10000, 1
	}
	text := fmt.Sprintf("%s of %s on %s", operation, resource, node)
	return g.add(history.Record{ID: id, Kind: history.Action, Node: node, Text: text, Result: result}, causes...)
}

// move adds a transition with a stop on from and a start on to. Either node may be empty.
func (g *generator) move(cause, resource, change, from, to string) {
	g.transition++
	id := g.add(history.Record{ID: cib.TransitionID("0a0a", g.transition), Kind: history.Transition, Text: change + " " + resource,
		Decision: &history.Decision{Moves: []history.Move{{Resource: resource, Change: change, From: from, To: to}}}}, history.Short(cause))
	if from != "" {
		g.action(id+".1", resource, "stop", from, true, id)
	}
	if resource == "web" && g.random.IntN(4) == 0 {
		g.at += time.Hour.Milliseconds() // a slow start
	}
	if to != "" {
		g.action(id+".2", resource, "start", to, true, id)
	}
}

func (g *generator) change(command string) string {
	g.epoch++
	return g.add(history.Record{ID: fmt.Sprintf("c%d.9f3a", g.epoch), Kind: history.Change, Text: command, Edit: &history.Edit{User: `CORP\anna`,
		Command: command, Parts: []history.Part{{Path: "/cib/configuration/resources/primitive[@id='web']", Name: "n", New: fmt.Sprint(g.epoch)}}}})
}

// step adds one event group, which concerns web with a probability of 1 in rarity.
func (g *generator) step(rarity int) {
	g.at += 20_000
	other := map[string]string{"node1": "node2"}[g.web]
	if other == "" {
		other = "node1"
	}
	switch kind := g.random.IntN(3 * rarity); {
	case kind > 2:
		resource := []string{"db", "ping"}[kind%2]
		failure := g.action(fmt.Sprintf("t0a0a.%d.9.%x", g.transition, g.at), resource, "monitor", "node3", false)
		g.move(failure, resource, "recover", "node3", "node3")
	case g.web == "":
		g.move(g.change("pcs resource enable web"), "web", "start", "", other)
		g.web = other
	case kind == 0:
		g.move(g.change("pcs resource disable web"), "web", "stop", g.web, "")
		g.web = ""
	case kind == 1 || g.web != "node1":
		g.move(g.change("pcs resource move web "+other), "web", "move", g.web, other)
		g.web = other
	default:
		g.move(g.newView(&history.Members{Gone: []string{"node1"}, Silent: 1000}), "web", "start", "", other)
		g.web = other
		g.at += 600_000
		g.newView(&history.Members{Joined: []string{"node1"}})
	}
}

// save writes the records generated so far, with one file for each day, and returns the size of the files.
func (g *generator) save(t testing.TB, s Archive, number int, suffix string, encode func([]byte) []byte) (size int) {
	days := map[string][]byte{}
	for i := range g.records {
		days[dayOf(g.records[i].At)] = append(days[dayOf(g.records[i].At)], g.records[i].Line()...)
	}
	g.records = nil
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range days {
		data := encode(text)
		if err := os.WriteFile(filepath.Join(s.dir, fmt.Sprintf("%s-%d%s", name, number, suffix)), data, 0o600); err != nil {
			t.Fatal(err)
		}
		size += len(data)
	}
	return size
}

// compressPlain compresses text without an index, as older releases did.
func compressPlain(text []byte) []byte {
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	_, _ = z.Write(text)
	_ = z.Close()
	return out.Bytes()
}

func everything(s Archive) *Query { return s.Query(time.UnixMilli(0), day.AddDate(10, 0, 0)) }

func groupText(_ *Excerpt, s *history.EventGroup) (string, bool) {
	return strings.Join(slices.Concat(s.Lines(day, 0), s.DetailLines(day, 0), s.Resources()), "\n"), true
}

func groupTextOf(e *Excerpt, id string) string {
	for _, s := range e.Groups {
		if s.Has(func(r *history.Record) bool { return r.ID == id }) {
			text, _ := groupText(e, &s)
			return text
		}
	}
	return ""
}

func TestQuery_ExcerptsMatchWholeHistory(t *testing.T) {
	defer func(usual int) { smallRange = usual }(smallRange)
	smallRange = 0
	for seed := range uint64(2) {
		g, s := newGenerator(seed), OpenArchive(paths.Root(t.TempDir()))
		var all []history.Record
		for number, encode := range []func([]byte) []byte{compressPlain, compressIndexed, bytes.Clone} {
			g.at += int64(number) * 12 * time.Hour.Milliseconds() // the records span several days
			for range 130 {
				g.step(20)
			}
			all = append(all, g.records...)
			g.save(t, s, number, []string{recordSuffix + gzipSuffix, recordSuffix + gzipSuffix, recordSuffix}[number], encode)
		}
		whole := &Excerpt{History: history.History{Records: history.Merge(all)}}
		whole.Groups = whole.History.EventGroups()
		q := everything(s)
		compare := func(question string, got, want any) {
			t.Helper()
			if diff := cmp.Diff(want, got); diff != "" || q.Err() != nil {
				t.Errorf("seed %d, %s: error %v, difference (-want +got):\n%s", seed, question, q.Err(), diff)
			}
		}
		compareGroups(whole, q, compare)
		var changes []history.Record
		for r := range q.Changes() {
			changes = slices.Insert(changes, 0, *r)
		}
		compare("changes", changes, q.Records(history.Change))
		for _, resource := range []string{"db", "web", "ping", "quiet", "unknown"} {
			for _, node := range []string{"", "node1", "node2", "node3"} {
				var want []string
				if since := whole.Since(resource, node); since != nil {
					want = []string{since.Line(&whole.History, day)}
				}
				compare("since "+resource+" "+node, q.Since([]history.Placement{{Resource: resource, Node: node}}, day), want)
			}
		}
		for _, kind := range []downtime.Kind{downtime.PlannedMove, downtime.FencedNodeLoss, downtime.UnfencedNodeLoss} {
			compare("expect", q.estimateDowntime([]string{"web", "db"}, kind), whole.EstimateDowntime([]string{"web", "db"}, kind, func(string) bool { return true }))
		}
	}
}

func compareGroups(whole *Excerpt, q *Query, compare func(question string, got, want any)) {
	ids := []string{"2", "v2", "c9999", "t0a0a"}
	for i, r := range whole.Records {
		if i%97 == 0 || r.Edit != nil || r.Members != nil {
			ids = append(ids, r.ID)
		}
	}
	for _, id := range ids {
		want, wantErr := whole.Find(id)
		got, err := q.Lookup(id).Find(id)
		if compare("find "+id, fmt.Sprint(err), fmt.Sprint(wantErr)); err == nil && wantErr == nil {
			compare("group of "+id, groupTextOf(q.GroupOf(got), got.ID), groupTextOf(whole, want.ID))
		}
	}
	for _, filter := range []history.Filter{{}, {Resources: []string{"web"}}, {Kinds: []string{"view"}}, {Users: []string{`CORP\anna`}},
		{Nodes: []string{"node1"}, Kinds: []string{"action"}}} {
		want := []string{}
		for _, s := range whole.Groups {
			if s.Has(filter.Matches) {
				text, _ := groupText(whole, &s)
				want = append(want, text)
			}
		}
		compare(fmt.Sprint("groups ", filter), RenderGroups(q, filter, 0, groupText), want)
		streamed := []string{}
		for e, s := range q.EachGroup(filter) {
			text, _ := groupText(e, s)
			streamed = append(streamed, text)
		}
		compare(fmt.Sprint("each group ", filter), streamed, want)
		compare(fmt.Sprint("last groups ", filter), RenderGroups(q, filter, 5, groupText), want[max(0, len(want)-5):])
	}
}

// After the clock was set back, a change precedes records with earlier times. Any of those records may appear to be
// caused by the change.
func TestQuery_ExcerptStaysSmallAfterClockWasSetBack(t *testing.T) {
	g, s := newGenerator(1), OpenArchive(paths.Root(t.TempDir()))
	g.records = nil
	g.change("pcs resource create db")
	for range 500 {
		g.at += 20_000
		failure := g.action(fmt.Sprintf("t0a0a.%d.9.x", g.transition), "db", "monitor", "node3", false)
		g.move(failure, "db", "recover", "node3", "node3")
		g.action(fmt.Sprintf("t0a0a.%d.3", g.transition), "db", "start", "node3", true, cib.TransitionID("0a0a", g.transition))
		g.action(fmt.Sprintf("t0a0a.%d.4", g.transition), "db", "start", "node3", true, cib.TransitionID("0a0a", g.transition))
	}
	g.records[0].At = g.at + time.Hour.Milliseconds()
	seeds := []history.Record{g.records[0], g.records[len(g.records)-1]}
	g.save(t, s, 0, recordSuffix, bytes.Clone)
	if e := everything(s).excerpt(seeds); len(e.Records) > 100 || len(e.Groups) != 2 {
		t.Errorf("excerpt has %d records and %d groups, want at most 100 records and 2 groups", len(e.Records), len(e.Groups))
	}
}

func TestWriter_IndexesOlderFilesWithoutChangingTheirText(t *testing.T) {
	g, b := newGenerator(1), Open(paths.Root(t.TempDir()), history.DefaultLimit)
	for range 200 {
		g.step(20)
	}
	g.save(t, b.Archive, 0, recordSuffix+gzipSuffix, compressPlain)
	name := filepath.Join(b.dir, dayOf(day.UnixMilli())+"-0"+recordSuffix+gzipSuffix)
	before, _ := readCompressed(name)
	for b.cleanUp(day); len(b.unchecked) > 0; {
		b.addIndexes()
	}
	if after, err := readCompressed(name); err != nil || len(before) == 0 || !bytes.Equal(before, after) {
		t.Fatalf("a reader without index gets %d bytes and error %v, want %d bytes", len(after), err, len(before))
	}
	blocks, err := new(indexReader).read(name)
	if err != nil || len(blocks) < 2 {
		t.Fatalf("index has %d blocks, error %v", len(blocks), err)
	}
	if err := os.Truncate(name, blocks[1].offset+10); err != nil {
		t.Fatal(err)
	}
	if h, err := b.History(day, day.Add(12*time.Hour)); err != nil || len(h.Records) == 0 || len(h.Gaps) != 1 {
		t.Errorf("truncated file: %d records, gaps %v, error %v; want the first block and one gap", len(h.Records), h.Gaps, err)
	}
}

// BenchmarkFullHistory runs the queries of pcs and the web UI on 64 MiB of compressed records. It reports processor
// time and the peak growth of the heap in addition to wall time. Generating the records takes a minute. Set
// GPCS_BENCH_HISTORY to a directory to keep them between runs.
func BenchmarkFullHistory(b *testing.B) {
	s := Archive{dir: os.Getenv("GPCS_BENCH_HISTORY")}
	if s.dir == "" {
		s.dir = b.TempDir()
	}
	if s.LastID() == "" {
		g := newGenerator(1)
		for size, number := 0, 0; size < int(history.DefaultLimit.Bytes); number++ {
			for range 4320 {
				g.step(4320)
			}
			size += g.save(b, s, number, recordSuffix+gzipSuffix, compressIndexed)
		}
	}
	newest, _ := everything(s).Lookup(s.LastID()).Find(s.LastID())
	now := time.UnixMilli(newest.At)
	days := func(n int) *Query { return s.Query(now.AddDate(0, 0, -n), now) }
	groupCount := func(id string) int {
		q := everything(s)
		r, _ := q.Lookup(id).Find(id)
		return len(q.GroupOf(r).Groups)
	}
	list := func(q *Query, filter history.Filter, last int) int {
		defer q.Gaps()
		return len(RenderGroups(q, filter, last, func(_ *Excerpt, s *history.EventGroup) ([]string, bool) { return s.Outcome(now), true }))
	}
	for _, question := range []struct {
		name string
		ask  func() (answers int)
	}{
		{"why-failing", func() int { return len(days(30).Since([]history.Placement{{Resource: "db", Node: "node3"}}, now)) }},
		{"why-moved", func() int { return len(days(30).Since([]history.Placement{{Resource: "web", Node: "node1"}}, now)) }},
		{"history-change", func() int { return groupCount("c5") }},
		{"history-action", func() int { return groupCount("t0a0a.50000.2") }},
		{"whatif", func() int { return len(days(30).estimateDowntime([]string{"web", "db"}, downtime.FencedNodeLoss)) }},
		{"ui-overview", func() int { return list(days(30), history.Filter{}, 5) }},
		{"ui-resource", func() int { return list(days(30), history.Filter{Resources: []string{"web"}}, 5) }},
		{"ui-events", func() int { return list(days(1), history.Filter{}, 101) }},
		{"ui-changes", func() int { return list(everything(s), history.Filter{Kinds: []string{"change"}}, 51) }},
	} {
		b.Run(question.name, func(b *testing.B) {
			peak, start, answers := watchHeap(), cpuTime(), 0
			for b.Loop() {
				answers = question.ask()
			}
			b.ReportMetric(float64((cpuTime()-start).Milliseconds())/float64(b.N), "cpu-ms/op")
			b.ReportMetric(float64(peak())/1e6, "peak-MB")
			b.ReportMetric(float64(answers), "answers")
		})
	}
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// watchHeap samples the heap, including garbage, until the returned function is called. That function returns the
// largest growth in bytes.
func watchHeap() (stop func() uint64) {
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	size := func() uint64 { metrics.Read(sample); return sample[0].Value.Uint64() }
	runtime.GC()
	base, result := size(), make(chan uint64)
	go func() {
		for peak := base; ; {
			select {
			case result <- peak - base:
				return
			case <-time.After(5 * time.Millisecond):
				peak = max(peak, size())
			}
		}
	}()
	return func() uint64 { return <-result }
}
