package lrm

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
)

// A core caches its earliest delayed job and the histories that it has read. It must behave like a core whose caches
// are cleared before every event.
func TestCore_CachesDoNotChangeEffects(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		doc, err := cib.Parse([]byte(`<cib><configuration>` + dbConfig + `</configuration>` +
			`<status><node_state id="1" crmd="online" incarnation="1-1"/></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		doc.Share()
		fast, plain, now := New(0), New(0), Now{Time: time.Unix(1000, 0)}
		var runs []int
		var unwritten []ophistory.Result
		step := func(event func(*Core) []Effect) {
			plain.nextDue, plain.cleanups = time.Time{}, cleanupTracker{state: plain.cleanups.state}
			got, want := event(fast), event(plain)
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("effects = %+v, want %+v", got, want)
			}
			for _, effect := range got {
				if run, ok := effect.(Run); ok {
					runs = append(runs, run.ID)
				} else if report, ok := effect.(Report); ok && report.Result.Record == nil {
					unwritten = append(unwritten, report.Result)
				}
			}
		}
		change := func(ops ...cib.Op) {
			if doc, err = txn.Apply(doc, txn.Request{Ops: ops}, ""); err != nil {
				t.Fatal(err)
			}
			doc.Share()
			step(func(c *Core) []Effect { defer c.Submitted(); return c.Document(now, doc, "1", "1-1") })
		}
		for range 100 {
			rsc := rapid.SampledFrom([]string{"db", "removed", "other"}).Draw(t, "resource")
			switch rapid.IntRange(0, 11).Draw(t, "event") {
			case 0, 1, 2:
				op := dbOp(rapid.SampledFrom([]string{"start", "monitor", "stop", "probe"}).Draw(t, "operation"))
				op.Rsc.ID, op.StartDelayMS = rsc, rapid.SampledFrom([]int64{0, 0, 3000}).Draw(t, "delay")
				step(func(c *Core) []Effect { _, effects := c.Do(now, op); return effects })
			case 3, 4, 5:
				if len(runs) > 0 {
					id, rc := runs[0], rapid.SampledFrom([]int{0, 1, 7}).Draw(t, "rc")
					runs = slices.Delete(runs, 0, 1)
					step(func(c *Core) []Effect { return c.Ended(now, id, ophistory.Outcome{RC: rc}) })
				}
			case 6, 7:
				batch := unwritten
				unwritten = nil
				change(ophistory.Batch(doc, ophistory.Node{ID: "1"}, batch, func(ophistory.Op) ophistory.Agent { return ophistory.Agent{} }, 0)...)
			case 8:
				change(cib.Op{Kind: cib.Delete, Path: cib.HistoryPath("1", rsc) + rapid.SampledFrom([]string{"", "/lrm_rsc_op"}).Draw(t, "part")})
			case 9:
				now.Time = now.Add(4 * time.Second)
				step(func(c *Core) []Effect { return c.Tick(now) })
			case 10:
				step(func(c *Core) []Effect { return c.RunMonitorsNow(now, rsc) })
			case 11:
				step(func(c *Core) []Effect { return c.Resubmit(now) })
			}
		}
	})
}
