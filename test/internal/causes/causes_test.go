package causes

import (
	"testing"
	"time"

	"gpcs/internal/cib/cause"
	"gpcs/internal/fence"
	"gpcs/internal/history"
)

func TestJudge(t *testing.T) {
	action := func(id string, at int64, operation string, interval int64, ok bool, causes ...string) history.Record {
		return history.Record{ID: id, At: at, Kind: history.Action, Node: "n1", Cause: causes,
			Result: &history.Result{Resource: "db", Operation: operation, Interval: interval, OK: ok, RC: map[bool]int{false: 1}[ok]}}
	}
	loss := history.Record{ID: "v2", At: 100_000, Kind: history.View, Members: &history.Members{Members: []string{"n2", "n3"}, Gone: []string{"n1"}, Quorate: true}}
	fencing := func(because *cause.Cause) history.Record {
		return history.Record{ID: "f", At: 100_000, Kind: history.Fencing, Fence: &history.Fence{Target: "n1", Act: fence.Off, State: fence.Success, Because: because}}
	}
	command := func(line string) []history.Record {
		return []history.Record{{ID: "c2", At: 100_000, Kind: history.Change, Edit: &history.Edit{Command: line}}, action("a2", 100_100, "stop", 0, true, "c2")}
	}
	crash, power := Fault{Resource: "db", Operation: "monitor", Node: "n1"}, Fault{Nodes: []string{"n1"}}
	for name, c := range map[string]struct {
		fault   Fault
		records []history.Record
		want    string
	}{
		"a lost node":              {power, []history.Record{loss}, "1 right, 0 unknown, 0 wrong"},
		"another node was lost":    {Fault{Nodes: []string{"n2"}}, []history.Record{loss}, "0 right, 0 unknown, 1 wrong"},
		"a crash blamed on a loss": {crash, []history.Record{loss}, "0 right, 0 unknown, 1 wrong"},
		"a crash":                  {crash, []history.Record{action("a2", 100_000, "monitor", 10, false)}, "1 right, 0 unknown, 0 wrong"},
		"a loss blamed on a crash": {power, []history.Record{action("a2", 100_000, "monitor", 10, false)}, "0 right, 0 unknown, 1 wrong"},
		"a command":                {Fault{}, command("stop"), "1 right, 0 unknown, 0 wrong"},
		"a harmless command":       {Fault{}, command("list"), "0 right, 0 unknown, 1 wrong"},
		"a fencing without cause":  {power, []history.Record{fencing(nil)}, "0 right, 2 unknown, 0 wrong"},
		"a failed stop blamed on a loss": {Fault{Resource: "db", Operation: "stop", Node: "n1"},
			[]history.Record{fencing(&cause.Cause{Kind: cause.NodeLost, Node: "n1"})}, "0 right, 0 unknown, 2 wrong"},
	} {
		c.fault.Begun, c.fault.Recovered = time.UnixMilli(90_000), time.UnixMilli(200_000)
		truth := Truth{Faults: []Fault{c.fault}, MayStop: func(command, _ string) bool { return command == "stop" }}
		h := &history.History{Records: append([]history.Record{action("a1", 1000, "start", 0, true)}, c.records...)}
		if got := truth.Judge(h).String(); got != c.want {
			t.Errorf("%s: Judge() = %s, want %s", name, got, c.want)
		}
	}
}

func TestJudge_BrokenConnection(t *testing.T) {
	action := func(id string, at int64, resource, operation, node string, ok bool, causes ...string) history.Record {
		return history.Record{ID: id, At: at, Kind: history.Action, Node: node, Cause: causes,
			Result: &history.Result{Resource: resource, Operation: operation, OK: ok, RC: map[bool]int{false: 1}[ok]}}
	}
	for name, c := range map[string]struct {
		silenced, dbNode string
		isRight          bool
	}{
		"the remote node":            {"r1", "r1", true},
		"the holder":                 {"n2", "r1", true},
		"an earlier holder":          {"n1", "r1", false},
		"a resource on another node": {"r1", "n3", false},
	} {
		h := &history.History{Records: []history.Record{
			action("a1", 1000, "r1", "start", "n1", true), action("a2", 2000, "r1", "stop", "n1", true),
			action("a3", 3000, "r1", "start", "n2", true), action("a4", 4000, "db", "start", c.dbNode, true),
			action("a5", 100_000, "r1", "monitor", "n2", false), action("a6", 100_100, "db", "stop", c.dbNode, true, "a5"),
		}}
		h.Records[4].Interval = 10
		fault := Fault{Begun: time.UnixMilli(90_000), Recovered: time.UnixMilli(200_000), Nodes: []string{c.silenced}}
		if got := (Truth{Faults: []Fault{fault}, Connections: []string{"r1"}}).Judge(h); (len(got.Wrong) == 0) != c.isRight {
			t.Errorf("%s: Judge() = %v, want right = %t", name, got, c.isRight)
		}
	}
}

// The monitor of db fails, and so does its stop. The cluster then stops web, which does not depend on db.
func TestJudge_Evacuation(t *testing.T) {
	action := func(id string, at int64, resource, operation string, ok bool, causes ...string) history.Record {
		return history.Record{ID: id, At: at, Kind: history.Action, Node: "n1", Cause: causes,
			Result: &history.Result{Resource: resource, Operation: operation, OK: ok, RC: map[bool]int{false: 1}[ok]}}
	}
	h := &history.History{Records: []history.Record{
		action("a1", 1000, "db", "start", true), action("a2", 2000, "web", "start", true),
		action("a3", 100_000, "db", "monitor", false), action("a4", 102_000, "db", "stop", false, "a3"),
		action("a5", 104_000, "web", "stop", true, "a4"),
	}}
	h.Records[2].Interval = 10
	evacuation := func(resource, operation, node string, begun, recovered int64) Fault {
		return Fault{Begun: time.UnixMilli(begun), Recovered: time.UnixMilli(recovered),
			Resource: resource, Operation: operation, Node: node, Evacuates: true}
	}
	crash := Fault{Begun: time.UnixMilli(90_000), Recovered: time.UnixMilli(200_000),
		Resource: "db", Operation: "monitor", Node: "n1"}
	const accepted, rejected = "1 right, 0 unknown, 0 wrong", "0 right, 0 unknown, 1 wrong"
	for name, c := range map[string]struct {
		faults []Fault
		want   string
	}{
		"the first failure evacuates":       {[]Fault{evacuation("db", "monitor", "n1", 90_000, 200_000)}, accepted},
		"the failed recovery evacuates":     {[]Fault{crash, evacuation("db", "stop", "n1", 101_000, 200_000)}, accepted},
		"no failure evacuates":              {[]Fault{crash}, rejected},
		"another resource evacuates":        {[]Fault{crash, evacuation("job", "stop", "n1", 90_000, 200_000)}, rejected},
		"another node is evacuated":         {[]Fault{crash, evacuation("db", "stop", "n2", 90_000, 200_000)}, rejected},
		"an evacuation before the failures": {[]Fault{crash, evacuation("db", "stop", "n1", 10_000, 20_000)}, rejected},
		"an evacuation after the failures":  {[]Fault{crash, evacuation("db", "stop", "n1", 103_000, 200_000)}, rejected},
		"the first failure is not injected": {[]Fault{evacuation("db", "stop", "n1", 90_000, 200_000)}, rejected},
	} {
		if got := (Truth{Faults: c.faults}).Judge(h).String(); got != c.want {
			t.Errorf("%s: Judge() = %s, want %s", name, got, c.want)
		}
	}
}

func TestTally_HasTooManyUnknown(t *testing.T) {
	for tally, want := range map[*Tally]bool{{}: false, {Right: 3, Unknown: 1}: true, {Right: 20, Unknown: 1}: false} {
		if got := tally.HasTooManyUnknown(); got != want {
			t.Errorf("HasTooManyUnknown() of %v = %t, want %t", tally, got, want)
		}
	}
}
