package drill

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"

	"gpcs/internal/cib/drilljob"
	"gpcs/internal/status/decisions"
)

// newReplicatedWorld returns a world in which db is promoted on n1, whose agent has raised its score.
func newReplicatedWorld(t *testing.T) *world {
	w := newWorld(t)
	w.add("//resources", `<clone id="db-clone"><meta_attributes id="c"><nvpair id="c1" name="promotable" value="true"/></meta_attributes>
		<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>`)
	for node, score := range map[string]string{"n1": "10", "n2": "5", "n3": "5"} {
		decisions.NodeAttribute(node, "master-db", score)(w.Doc, w.Now)
	}
	w.settle()
	return w
}

func TestNext_FailsIfReplicaReturnsBroken(t *testing.T) {
	w := newReplicatedWorld(t)
	w.must(w.start())
	w.runUntil(drilljob.PhaseRestoring)
	decisions.NodeAttribute("n3", "master-db", "-1000")(w.Doc, w.Now)
	w.run()
	w.Now = w.Now.Add(time.Hour)
	if w.run(); w.job().State == drilljob.Passed || !strings.Contains(w.job().Surprise, "3 instances of db to be promotable again") {
		t.Errorf("the drill %s with the surprise %q, want a failure that names db", w.job().State, w.job().Surprise)
	}
}

func TestControl_PlanFollowsPromotedRole(t *testing.T) {
	w := newReplicatedWorld(t)
	w.must(w.control(api.DrillRequest{Do: api.DrillStart}))
	moves := slices.DeleteFunc(w.job().Steps, func(s drilljob.Step) bool { return !strings.Contains(Expectation(s), "db (promoted role)") })
	if len(moves) < 2 {
		t.Errorf("steps that move the promoted role = %+v, want another one on its new node", moves)
	}
}

func TestParseProbe_Program(t *testing.T) {
	for text, isValid := range map[string]bool{"exec:/usr/local/bin/commit": true, "exec:commit": false, "exec:/bin/psql -c x": false, "exec:/bin/x?a": false} {
		if _, err := ParseProbe(text); (err == nil) != isValid {
			t.Errorf("ParseProbe(%q) = %v, want valid = %t", text, err, isValid)
		}
	}
}

func TestReportOf_MasksProbe(t *testing.T) {
	w := newWorld(t)
	w.must(w.control(api.DrillRequest{Do: api.DrillStart, Probe: "http://app/health?token=Tk8-x7Kq"}))
	if got := drilljob.ReportOf(w.Doc).Probe; !strings.HasPrefix(got, "http://app/health") || strings.Contains(got, "Tk8") || !strings.Contains(w.job().Probe, "Tk8") {
		t.Errorf("probe = %q in the report and %q in the job, want the token only in the job", got, w.job().Probe)
	}
}
