package timerrun

import (
	"testing"
	"time"

	"gpcs/internal/cib"
)

var noon = time.Date(2027, 1, 10, 12, 0, 0, 0, time.UTC)

func ranAt(node string, triggered time.Time) Record {
	r, _ := Record{Timer: "a.timer"}.Resume(triggered.Add(-time.Hour)).Begin(node, "first", triggered, triggered)
	return r.End("first", "", triggered)
}

func TestRecord_BeginRefusesOnlyARunThatAPeerHasStarted(t *testing.T) {
	for name, tc := range map[string]struct {
		record    Record
		triggered time.Time
		want      bool
	}{
		"next run":                          {ranAt("n1", noon.Add(-time.Minute)), noon, true},
		"same run, by a slower clock":       {ranAt("n1", noon), noon.Add(time.Millisecond), false},
		"earlier run, by a slower clock":    {ranAt("n1", noon.Add(time.Hour)), noon, false},
		"record from a wrong year":          {ranAt("n1", noon.AddDate(1, 0, 0)), noon, true},
		"started by hand":                   {ranAt("n1", noon), time.Time{}, true},
		"started by hand after the own run": {ranAt("n2", noon), noon, true},
		"first run, just after the start":   {Record{}.Resume(noon.Add(-time.Millisecond)), noon, true},
	} {
		next, got := tc.record.Begin("n2", "second", tc.triggered, noon)
		if got != tc.want || (next.Invocation == "second") != tc.want {
			t.Errorf("%s: Begin() = %+v, %t, want %t", name, next, got, tc.want)
		}
		if again, mayStart := next.Begin("n2", "second", tc.triggered, noon.Add(time.Second)); again != next || mayStart != got {
			t.Errorf("%s: a repeated Begin() = %+v, %t, want the first result", name, again, mayStart)
		}
		if tc.triggered.IsZero() && next.CoveredUS != tc.record.CoveredUS {
			t.Errorf("%s: CoveredUS = %d, want it unchanged", name, next.CoveredUS)
		}
	}
}

func TestRecord_CatchUpSince(t *testing.T) {
	yesterday := noon.AddDate(0, 0, -1)
	for name, tc := range map[string]struct {
		record       Record
		isPersistent bool
		delay        time.Duration
		want         time.Time
	}{
		"no record":            {Record{}, true, 0, noon},
		"moved":                {ranAt("n1", noon.Add(-time.Minute)), false, 0, noon.Add(-time.Minute)},
		"persistent":           {ranAt("n1", yesterday), true, 0, yesterday},
		"disabled for long":    {ranAt("n1", yesterday), false, 0, noon.Add(-CatchUpWindow)},
		"random delay":         {ranAt("n1", yesterday), false, time.Hour, noon.Add(-CatchUpWindow - time.Hour)},
		"record in the future": {ranAt("n1", noon.Add(time.Minute)), true, 0, noon},
	} {
		if got := tc.record.Resume(noon).CatchUpSince(noon, tc.isPersistent, tc.delay); !got.Equal(tc.want) {
			t.Errorf("%s: CatchUpSince() = %v, want %v", name, got, tc.want)
		}
	}
}

func TestRecord_ReportsAFailureUntilALaterRunHasSucceeded(t *testing.T) {
	running, _ := ranAt("n1", noon).Begin("n1", "lost", noon.Add(time.Minute), noon.Add(time.Minute))
	if running.HasCurrentFailure(noon) || running.End("other", "has failed", noon) != running {
		t.Fatalf("record = %+v, want a run in progress that only its own end changes", running)
	}
	r := running.Resume(noon.Add(2 * time.Minute))
	if !r.HasCurrentFailure(noon.AddDate(0, 1, 0)) || r.Failed != running.Running || r.CoveredUS != running.CoveredUS {
		t.Fatalf("after the loss of n1, record = %+v, want a failure that stays covered", r)
	}
	r, _ = r.Begin("n2", "next", noon.Add(3*time.Minute), noon.Add(3*time.Minute))
	r = r.End("next", "", noon.Add(3*time.Minute))
	if !r.HasCurrentFailure(noon.Add(5*time.Minute)) || r.HasCurrentFailure(noon.Add(time.Hour)) {
		t.Errorf("after a success, record = %+v, want the failure shown only for %v", r, minFailureDisplay)
	}
}

func TestRecord_SettleAddsWhatTheJobHasNotReported(t *testing.T) {
	later := noon.Add(time.Minute)
	running, _ := ranAt("n1", noon).Begin("n1", "x", later, later)
	for name, tc := range map[string]struct {
		record    Record
		hasFailed bool
	}{
		"no report of a success": {running, false}, "no report of a failure": {running, true},
		"record discarded": {ranAt("n1", noon), false}, "timeout before the first report": {ranAt("n1", noon), true},
	} {
		got := tc.record.Settle("n1", later, "x", tc.hasFailed, later).Resume(later)
		if got.CoveredUS != later.UnixMicro() || got.HasCurrentFailure(later) != tc.hasFailed {
			t.Errorf("%s: record = %+v, want a covered run whose failure is %t", name, got, tc.hasFailed)
		}
	}
}

func TestGuard_KeepsTheRecordsOfConfiguredTimers(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib admin_epoch="0" epoch="1" num_updates="0"><configuration><resources>
<primitive id="a" class="systemd" type="a.timer"/><primitive id="b" class="systemd" type="b.timer"/></resources></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	a, _ := ranAt("n1", noon).Begin("n1", "x", noon, noon)
	a, _ = a.Begin("n1", "y", noon, noon) // all fields are set now
	for _, r := range []*Record{a.withTimer("deleted.timer"), &a, a.withTimer("b.timer")} {
		next := doc.Copy()
		Guard(next, doc, r)
		doc = next
	}
	replaced := doc.Copy()
	replaced.Section("status").RemoveChild(replaced.Section("status").SelectElement(Tag))
	Guard(replaced, doc, nil)
	if got, deleted := Read(replaced, "a.timer"), Read(replaced, "deleted.timer"); got != a || deleted.CoveredUS != 0 || doc.Version().Epoch != 4 {
		t.Errorf("records = %+v and %+v at %v, want %+v, none, and an epoch for each write", got, deleted, doc.Version(), a)
	}
}

func (r Record) withTimer(name string) *Record {
	r.Timer = name
	return &r
}
