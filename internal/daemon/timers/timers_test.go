package timers

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/timerrun"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
)

// pair is a cluster as n1 sees it.
type pair struct {
	doc          *cib.Document
	isPeerInView bool
	peerHeardAt  time.Time
}

func (p *pair) CachedState() cluster.State {
	return cluster.State{Members: []cluster.Member{{ID: 1, Name: "n1", Online: true}, {ID: 2, Name: "n2", Online: p.isPeerInView}}}
}
func (p *pair) LastAcknowledged(uint32) time.Time           { return p.peerHeardAt }
func (p *pair) Read(context.Context) (*cib.Document, error) { return p.doc, nil }
func (p *pair) SubmitShared(_ context.Context, r txn.Request) (_ bool, err error) {
	p.doc, err = txn.Apply(p.doc, r, "now")
	return p.isPeerInView, err
}

const pairCIB = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="%d"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources><primitive id="a" class="systemd" type="a.timer"/>
<primitive id="bmc" class="stonith" type="fence_ipmilan"/></resources><constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/><node_state id="2" uname="n2" %s/></status></cib>`

func TestRecorder_JobWaitsWhileAnAbsentNodeCouldRepeatIt(t *testing.T) {
	const online = `in_ccm="true" crmd="online" join="member" expected="member"`
	const lost, fenced = `in_ccm="false" crmd="offline" join="down" expected="member"`, `in_ccm="false" crmd="offline" join="down" expected="down"`
	for name, tc := range map[string]struct {
		quorum       int
		peer         string
		isPeerInView bool
		want         string
	}{
		"both nodes":            {1, online, true, "<nil>"},
		"loss not recorded yet": {1, online, false, "n2 is lost"},
		"peer not fenced yet":   {1, lost, false, "n2 is lost"},
		"peer fenced":           {1, fenced, false, "<nil>"},
		"no quorum":             {0, fenced, false, "no quorum"},
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, pairCIB, tc.quorum, tc.peer))
		if err != nil {
			t.Fatal(err)
		}
		p, r := &pair{doc: doc, isPeerInView: tc.isPeerInView}, NewRecorder(slog.New(slog.DiscardHandler), "n1")
		r.Cluster, r.Trigger = p, func(context.Context, string) (time.Time, error) { return time.Unix(100, 0), nil }
		for range 2 { // a repeated request must not pass because the record exists
			if _, err := r.Report(t.Context(), api.TimerRun{Timer: "a.timer", Invocation: "x"}); !strings.Contains(fmt.Sprint(err), tc.want) {
				t.Errorf("%s: Report() = %v, want %s", name, err, tc.want)
			}
		}
		if got := timerrun.Read(p.doc, "a.timer"); got.Invocation != "x" || got.CoveredUS != 100e6 {
			t.Errorf("%s: record = %+v, want the run", name, got)
		}
	}
}

func TestRecorder_MayLackRunsOfAPeerThatWasNeverHeard(t *testing.T) {
	for p, want := range map[*pair]bool{{}: true, {peerHeardAt: time.Unix(1, 0)}: false, {isPeerInView: true}: false} {
		if got := (&Recorder{Cluster: p}).MayLackRuns(); got != want {
			t.Errorf("MayLackRuns() = %t for %+v, want %t", got, *p, want)
		}
	}
}
