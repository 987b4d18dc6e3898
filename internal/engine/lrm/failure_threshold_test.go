package lrm

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// thresholdCIB returns a CIB in which the 10 s monitor of db has the given threshold. Other monitors default to 2.
func thresholdCIB(t *testing.T, threshold string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib><configuration><resources><primitive id="db" class="ocf" type="db">
		<operations><op id="other" name="monitor" interval="20s"/><op id="m" name="monitor" interval="10s">
		<meta_attributes id="s"><nvpair id="p" name="failure-threshold" value="%s"/></meta_attributes></op></operations>
		</primitive></resources><op_defaults><meta_attributes id="d"><nvpair id="q" name="failure-threshold" value="2"/>
		</meta_attributes></op_defaults></configuration><status/></cib>`, threshold))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// runMonitor starts op and ends each run with the next of results: an exit code, "timeout" or "missing". A word such as
// "=5" changes the threshold, and "withdraw" withdraws the virtual IP. It returns one character for each run: R if the
// result was reported, the number of consecutive failures if it was tolerated, and a dot otherwise.
func runMonitor(t *testing.T, op ophistory.Op, results string) (got string) {
	c, now := New(0), Now{Time: time.Unix(1000, 0)}
	c.Document(now, thresholdCIB(t, "3"), "1", "1-1")
	c.Do(now, op)
	for _, word := range strings.Fields(results) {
		var out ophistory.Outcome
		switch {
		case word[0] == '=':
			c.Document(now, thresholdCIB(t, word[1:]), "1", "1-1")
			continue
		case word == "withdraw":
			c.Withdrawn(now, []string{op.Rsc.ID})
			continue
		case word == "timeout":
			out = ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout}
		case word == "missing":
			out = ophistory.Outcome{RC: ophistory.RCInstalled, Status: cib.ExecNotInstalled}
		default:
			out.RC, _ = strconv.Atoi(word)
		}
		mark := ""
		for _, e := range c.Ended(now, c.lastRun, out) {
			switch e := e.(type) {
			case Report:
				mark += "R"
			case Tolerated:
				mark += strconv.Itoa(e.Result.Tolerated)
			case Save:
				if strings.Trim(mark, "R") != "" {
					t.Errorf("a tolerated failure changed the operation record to %+v", e.Entry)
				}
			}
		}
		got += cmp.Or(mark, ".")
		now.Time = now.Add(time.Minute)
		c.Tick(now)
	}
	return got
}

func TestCore_FailureThreshold(t *testing.T) {
	expect := func(rc int) func(*ophistory.Op) {
		return func(op *ophistory.Op) { op.TransitionKey = fmt.Sprintf("1:1:%d:dc", rc) }
	}
	connection := graph.Resource{ID: "db", Class: "ocf", Provider: "pacemaker", Type: "remote"}
	for _, c := range []struct {
		name          string
		change        func(*ophistory.Op)
		results, want string
	}{
		{"third failure is reported", nil, "0 1 7 timeout timeout 0", "R12R.R"},
		{"success resets the count", nil, "0 1 1 0 1 1 0", "R12.12."},
		{"first run", nil, "1 7 0 1", "RRR1"},
		{"failing resource", nil, "0 1 1 1 7", "R12RR"},
		{"hard errors", nil, "0 2 0 3 0 4 0 5 0 6 0 missing", "RRRRRRRRRRRR"},
		{"hard error in mid-count", nil, "0 1 6", "R1R"},
		{"unexpectedly promoted", nil, "0 8 0 9 0 191 1", "RRRRRRR"},
		{"degraded", nil, "0 1 190 1 1 1", "R1R12R"},
		{"promoted", expect(ophistory.RCPromoted), "8 9 1 8 0", "R12.R"},
		{"role Stopped", expect(ophistory.RCNotRunning), "7 0 7 1 7 timeout", "RRRRRR"},
		{"threshold raised in mid-count", nil, "0 1 1 =4 1 1", "R123R"},
		{"threshold lowered in mid-count", nil, "0 1 =1 1", "R1R"},
		{"invalid threshold", nil, "=many 0 1", "RR"},
		{"withdrawn virtual IP", nil, "0 withdraw 7 7 7 7", "R...."},
		{"clone instance", func(op *ophistory.Op) { op.Rsc.ID = "db:1" }, "0 1 1 1", "R12R"},
		{"default", func(op *ophistory.Op) { op.IntervalMS = 20000 }, "0 1 1", "R1R"},
		{"implicit resource", func(op *ophistory.Op) { op.Rsc.ID = "web-podman-0" }, "0 1 1", "R1R"},
		{"connection", func(op *ophistory.Op) { op.Rsc = connection }, "0 1", "RR"},
		{"probe", func(op *ophistory.Op) { op.IntervalMS = 0 }, "1", "R"},
	} {
		op := dbOp("monitor")
		if c.change != nil {
			c.change(&op)
		}
		if got := runMonitor(t, op, c.results); got != c.want {
			t.Errorf("%s: runMonitor(%q) = %q, want %q", c.name, c.results, got, c.want)
		}
	}
}
