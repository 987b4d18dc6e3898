package temporary

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/unconfirmed"
)

var start = time.Unix(1_790_000_000, 0)

const (
	testCIB = `<cib epoch="1" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="options"/></crm_config><nodes><node id="1" uname="n1"/></nodes><resources>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="db-meta"/></primitive></resources><constraints/>
</configuration><status><node_state id="1" uname="n1" ` + online + `><lrm id="1"><lrm_resources><lrm_resource id="db">
<lrm_rsc_op id="db_last_0" operation="start" rc-code="0" op-status="0" interval="0" call-id="1"/></lrm_resource></lrm_resources></lrm>
</node_state></status></cib>`
	online = `in_ccm="true" crmd="online" join="member" expected="member"`
	lost   = `in_ccm="false" crmd="offline" join="down" expected="member"`
	left   = `in_ccm="false" crmd="offline" join="down" expected="down"`
	never  = time.Duration(-1)
)

func set(id, name, value string) cib.Op {
	return cib.Op{Kind: cib.Modify, Path: "//*[@id='" + id + "']", XML: `<nvpair id="` + name + `" name="` + name + `" value="` + value + `"/>`}
}

func status(xml string) cib.Op   { return cib.Op{Kind: cib.Modify, XML: "<status>" + xml + "</status>"} }
func n1Is(state string) []cib.Op { return []cib.Op{status(`<node_state id="1" ` + state + `/>`)} }

func step(s override.Step) cib.Op {
	return override.Expiry{Step: s, Owner: override.Owner{Node: "n1", PID: 7}}.Op()
}

func forAMinute(kind, target string) cib.Op {
	return override.Expiry{OverrideTarget: override.OverrideTarget{Kind: kind, Target: target}, Seconds: 60}.Op()
}

var (
	disable, maintain = set("db-meta", "target-role", "Stopped"), set("options", "maintenance-mode", "true")
	timed, claim      = []cib.Op{disable, forAMinute(override.Disable, "db")}, []cib.Op{disable, step(override.Claim)}
	unconfirmedC2     = status(`<unconfirmed id="unconfirmed" changes="c2" within="60" until="1790000060" command="pcs x"/>`)
)

// apply returns testCIB after one request for each list of operations.
func apply(t *testing.T, requests ...[]cib.Op) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(testCIB))
	for _, ops := range requests {
		if err == nil {
			doc, err = override.Apply(doc, txn.Request{User: "dba", Ops: ops}, start)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// revertFunc implements History.
type revertFunc func(*cib.Document) (*cib.Document, error)

func (f revertFunc) Revert(doc *cib.Document, _ *unconfirmed.Record) (*cib.Document, error) {
	return f(doc)
}

var removePairs = revertFunc(func(doc *cib.Document) (*cib.Document, error) {
	doc = doc.Copy()
	for _, e := range doc.Configuration().FindElements(".//nvpair") {
		e.Parent().RemoveChild(e)
	}
	return doc, nil
})

func TestChange_Ends(t *testing.T) {
	for _, tc := range []struct {
		name     string
		requests [][]cib.Op
		after    time.Duration
		command  string
	}{
		{"deadline", [][]cib.Op{timed}, time.Minute, "expiry of change 2: disabled state of db ended after 1m"},
		{"unconfirmed", [][]cib.Op{{disable, unconfirmedC2}}, time.Minute, "pcs undo 2"},
		{"owner runs", [][]cib.Op{claim}, never, ""},
		{"owner has finished", [][]cib.Op{claim, {step(override.Release)}, n1Is(left)}, never, ""},
		{"owner has exited", [][]cib.Op{claim, {step(override.Abandon)}}, 0, "because its command on n1 did not finish"},
		{"owner's node is down", [][]cib.Op{claim, n1Is(left)}, 0, "because its command on n1 did not finish"},
		{"owner's node is lost", [][]cib.Op{claim, n1Is(lost)}, ownerGrace, "because its command on n1 did not finish"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var timer Timer
			doc := apply(t, tc.requests...)
			timer.Observe(doc, false, start, 0)
			if deadline, exists := timer.Next(); exists != (tc.after != never) || exists && deadline != tc.after {
				t.Fatalf("Next() = %v, %t, want %v", deadline, exists, tc.after)
			}
			if early := timer.Due(doc, tc.after-1); len(early) > 0 {
				t.Fatal("the change is due before its deadline")
			}
			if tc.after == never {
				return
			}
			request, _, err := timer.Due(doc, tc.after)[0].End(doc, start, removePairs)
			if request == nil || !strings.HasSuffix(request.Command, tc.command) || !request.Automatic || request.Base == nil {
				t.Fatalf("End() = %+v, %v, want an automatic request %q with a base", request, err, tc.command)
			}
			if doc, err = override.Apply(doc, *request, start); err != nil {
				t.Fatal(err)
			}
			if len(new(Timer).changes(doc)) > 0 || strings.Contains(string(doc.Bytes()), "Stopped") {
				t.Errorf("the change or its record remains:\n%s", doc.Bytes())
			}
		})
	}
}

func TestTimer_FollowsStopMarksThroughVersions(t *testing.T) {
	plain := apply(t)
	marked := plain.Copy()
	stopmark.Set(marked, []string{"db"}, stopmark.StopsDependents)
	var timer Timer
	for i, doc := range []*cib.Document{plain, marked, marked, plain} {
		timer.Observe(doc, true, start, 0)
		if due := len(timer.Due(doc, 0)) > 0; due != (doc == marked) {
			t.Errorf("version %d: a change is due = %t, want %t", i, due, doc == marked)
		}
	}
}

func TestChange_WaitsForNodeThatMayRunUnmanagedResources(t *testing.T) {
	for name, ops := range map[string][]cib.Op{
		"deadline":    {maintain, forAMinute(override.ClusterMaintenance, "")},
		"unconfirmed": {maintain, unconfirmedC2},
	} {
		for state, waits := range map[string]bool{online: false, left: true} {
			doc := apply(t, ops, n1Is(state))
			request, warning, err := new(Timer).changes(doc)[0].End(doc, start, removePairs)
			if err != nil || (request == nil) != waits {
				t.Errorf("%s with n1 %s: End() = %v, %v, want it to wait: %t", name, state, request, err, waits)
			}
			if name == "unconfirmed" && (RollbackWarnings(doc, []string{warning}) == nil) != waits {
				t.Errorf("n1 %s: the warnings are %q and %v, want exactly one", state, warning, RollbackWarnings(doc, []string{warning}))
			}
		}
	}
}

func TestChange_RecordsFailedRollback(t *testing.T) {
	doc := apply(t, []cib.Op{disable, unconfirmedC2})
	request, _, _ := new(Timer).changes(doc)[0].End(doc, start, revertFunc(func(*cib.Document) (*cib.Document, error) { return nil, errors.New("conflict") }))
	doc, err := override.Apply(doc, *request, start)
	if err != nil || len(new(Timer).changes(doc)) > 0 || !strings.Contains(fmt.Sprint(RollbackWarnings(doc, nil)), "could not roll it back: conflict") {
		t.Errorf("after the failure (%v), %d changes are left, and the warning is %v", err, len(new(Timer).changes(doc)), RollbackWarnings(doc, nil))
	}
}

func TestChange_RollbackWaitsForHistory(t *testing.T) {
	doc := apply(t, []cib.Op{disable, unconfirmedC2})
	request, warning, err := new(Timer).changes(doc)[0].End(doc, start, revertFunc(func(*cib.Document) (*cib.Document, error) { return nil, unconfirmed.ErrNotInHistory }))
	if request != nil || err != nil || !strings.Contains(warning, "until a node that has recorded it is online") {
		t.Errorf("End() = %v, %q, %v, want only a warning", request, warning, err)
	}
}

func TestTimer_ForgetsDeadlineIfOwnerReturns(t *testing.T) {
	var timer Timer
	timer.Observe(apply(t, claim, n1Is(lost)), true, start, 0)
	timer.Observe(apply(t, claim), true, start, time.Second)
	if deadline, exists := timer.Next(); exists {
		t.Errorf("Next() = %v, want no deadline", deadline)
	}
}

func TestTimer_Clocks(t *testing.T) {
	for _, doc := range []*cib.Document{apply(t, timed), apply(t, []cib.Op{disable, unconfirmedC2})} {
		for _, tc := range []struct {
			name         string
			live         bool
			offset, want time.Duration // offset of this node's wall clock from the time of the change
		}{
			{"live, clock ahead", true, time.Hour, time.Minute},
			{"live, clock behind", true, -time.Hour, time.Minute},
			{"restart", false, 20 * time.Second, 40 * time.Second},
			{"restart after the expiry", false, time.Hour, 0},
			{"restart, clock behind", false, -time.Hour, time.Minute},
		} {
			var timer Timer
			timer.Observe(doc, tc.live, start.Add(tc.offset), 0)
			timer.Observe(doc, true, start.AddDate(1, 0, 0), time.Second) // the wall clock jumps
			if got, _ := timer.Next(); got != tc.want {
				t.Errorf("%s, %s: Next() = %v, want %v", new(Timer).changes(doc)[0].key, tc.name, got, tc.want)
			}
		}
	}
}

func TestChange_RollbackRestoresExpiry(t *testing.T) {
	end := []cib.Op{{Kind: cib.Delete, Path: "//nvpair[@id='target-role']"},
		status(`<unconfirmed id="unconfirmed" changes="c3" within="60" until="1790000060" command="pcs x"/>`)}
	doc := apply(t, timed, end)
	request, _, err := rollbacks(doc)[0].End(doc, start, revertFunc(func(*cib.Document) (*cib.Document, error) {
		reverted := apply(t, timed, end, []cib.Op{disable})
		override.Reinstate(doc, reverted, apply(t, timed), start)
		return reverted, nil
	}))
	if err == nil {
		doc, err = override.Apply(doc, *request, start)
	}
	if records := override.Records(doc); err != nil || len(records) != 1 || records[0].Left(start) != time.Minute {
		t.Errorf("after the rollback, the records are %v, %v, want one that has a minute left", records, err)
	}
}
