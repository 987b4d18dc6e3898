package ophistory

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
)

// In the test cases, "begin 3" is the pending entry and "end 3" the result of a start with call ID 3. "monitor 4" is
// the result of a monitor. Batches are separated by "|".
func TestPendingFilter_DropsEntryAfterResult(t *testing.T) {
	for in, want := range map[string]string{
		"begin 1 | end 1":           "begin 1 | end 1",
		"end 1 | begin 1":           "end 1 |",
		"begin 1 end 1":             "end 1",
		"end 1 begin 1":             "end 1",
		"monitor 1 begin 2":         "monitor 1 begin 2",
		"begin 1 begin 2 end 1":     "begin 2 end 1",
		"end 1 | begin 1 | begin 2": "end 1 |  | begin 2",
	} {
		var b PendingFilter
		var out []string
		for _, batch := range strings.Split(in, "|") {
			var rs []Result
			fields := strings.Fields(batch)
			for k := 0; k < len(fields); k += 2 {
				r := Result{Op: Op{Operation: Start}}
				fmt.Sscan(fields[k+1], &r.CallID)
				switch fields[k] {
				case "begin":
					r.Status = cib.ExecPending
				case "monitor":
					r.Op.Operation = Monitor
				}
				rs = append(rs, r)
			}
			var kept []string
			for _, r := range b.Filter(rs) {
				word := "end"
				if r.Op.Operation == Monitor {
					word = "monitor"
				} else if r.Status == cib.ExecPending {
					word = "begin"
				}
				kept = append(kept, fmt.Sprintf("%s %d", word, r.CallID))
			}
			out = append(out, strings.Join(kept, " "))
		}
		if got := strings.TrimSpace(strings.Join(out, " | ")); got != strings.TrimSpace(want) {
			t.Errorf("Filter(%s) = %q, want %q", in, got, want)
		}
		if len(b.seenPending) > 0 && strings.Count(in, "begin") == strings.Count(in, "end ") {
			t.Errorf("%s: leaked call IDs %v", in, b.seenPending)
		}
	}
}

func TestCommands_IgnoresDuplicates(t *testing.T) {
	var c Commands
	accept := func(key int) Disposition {
		_, disposition := c.Accept(Command{View: 1, Key: fmt.Sprint(key), Action: &graph.Action{Operation: Start, Rsc: &graph.Resource{ID: "r"}}}, 1)
		return disposition
	}
	for k := range maxRememberedCommands + 1 {
		if accept(k) != Execute {
			t.Fatalf("new command %d was not accepted", k)
		}
	}
	if accept(maxRememberedCommands) != Ignore {
		t.Fatal("a duplicate command was not ignored")
	}
	if len(c.keys) != maxRememberedCommands || accept(0) != Execute {
		t.Fatalf("%d keys are remembered, want %d with the oldest one forgotten", len(c.keys), maxRememberedCommands)
	}
}

func TestCommands_Dispositions(t *testing.T) {
	for operation, want := range map[string]Disposition{"start": Execute, "monitor": Execute, "notify": Execute,
		"cancel": CancelMonitor, "do_shutdown": Release, "delete": Execute, "lrm_delete": Execute} {
		var c Commands
		command := Command{View: 2, Key: "k", Action: &graph.Action{Operation: operation, Rsc: &graph.Resource{ID: "r"}}}
		if _, got := c.Accept(command, 1); got != Refuse {
			t.Errorf("%s from another view: disposition = %v, want Refuse", operation, got)
		}
		if op, got := c.Accept(command, 2); got != want || strings.HasSuffix(operation, "delete") != (op.Operation == Delete) {
			t.Errorf("%s: disposition = %v with operation %s, want %v", operation, got, op.Operation, want)
		}
	}
}
