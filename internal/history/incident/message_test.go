package incident

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/history"
)

var epoch = time.Unix(1_800_000_000, 0)

// dc reviews the verdicts once a second, and delivers each message at once.
type dc struct {
	reviewer Reviewer
	log      Log
	now      time.Time
	recent   []history.Record
	sent     []Message
	subjects []string // each begins with the seconds since epoch
}

// newDC returns a DC that has seen web and db up for 10 s.
func newDC() *dc {
	d := &dc{now: epoch}
	d.run(10, verdict("web", api.ServiceUp), verdict("db", api.ServiceUp))
	return d
}

func verdict(name string, state api.ServiceState) api.ServiceVerdict {
	v := api.ServiceVerdict{Name: name, State: state, Resources: []string{name}, Nodes: []string{"n1"}}
	if state.Urgency() > 0 {
		v.IsFault, v.Reason, v.Remedy = true, "a cause of "+string(state), "repair "+name
	}
	return v
}

func (d *dc) run(seconds int, services ...api.ServiceVerdict) {
	for range seconds {
		d.reviewer.Watch(services, d.now)
		d.reviewer.Review(&d.log, Observation{Now: d.now, Node: "n1", Recent: d.recent, Cluster: &model.Cluster{Quorate: true},
			Recipients: []string{"ops"}})
		for _, m := range d.log.Unsent(d.now) {
			d.log.Add(m.Delivered("n1", d.now))
			d.sent, d.subjects = append(d.sent, m), append(d.subjects, fmt.Sprint(d.now.Sub(epoch).Seconds(), " ", m.Subject()))
		}
		d.now = d.now.Add(time.Second)
	}
}

func (d *dc) expectSubjects(t *testing.T, want ...string) {
	t.Helper()
	if !slices.Equal(d.subjects, want) {
		t.Errorf("subjects = %q, want %q", d.subjects, want)
	}
}

func TestUnsent_EachStepOfARecoveryIsSentPromptly(t *testing.T) {
	d := newDC()
	d.run(60, verdict("db", api.ServiceDown))
	d.run(60, verdict("db", api.ServiceAtRisk))
	d.run(60, verdict("db", api.ServiceUp))
	d.expectSubjects(t, "20 db is DOWN", "75 db is back, but at risk", "145 db is up", "160 Ended: db is up")
}

func TestReview_IncidentLastsWhileStandbyRejoins(t *testing.T) {
	d, rejoining := newDC(), verdict("db", api.ServiceAtRisk)
	d.run(20, rejoining)
	rejoining.IsFault, rejoining.IsRecovering = false, true
	d.run(600, rejoining)
	d.run(60, verdict("db", api.ServiceUp))
	d.expectSubjects(t, "25 db is at risk", "645 db is up", "660 Ended: db is up")
}

func TestUnsent_SeveralServicesAreNotFlapping(t *testing.T) {
	const up, atRisk, down = api.ServiceUp, api.ServiceAtRisk, api.ServiceDown
	d := newDC()
	for _, states := range [][2]api.ServiceState{{down, atRisk}, {down, down}, {atRisk, down}, {atRisk, atRisk}, {up, atRisk}, {up, up}} {
		d.run(20, verdict("web", states[0]), verdict("db", states[1]))
	}
	d.expectSubjects(t, "20 web is DOWN; db is at risk", "40 web, db are DOWN", "55 db is DOWN; web is back, but at risk",
		"75 web is at risk; db is back, but at risk", "105 db is at risk; web is up", "125 web, db are up")
}

func TestUnsent_FlappingServiceStaysDown(t *testing.T) {
	d := newDC()
	for range 5 {
		d.run(20, verdict("db", api.ServiceDown))
		d.run(20, verdict("db", api.ServiceUp))
	}
	d.expectSubjects(t, "20 db is DOWN", "35 db is up", "60 db is DOWN", "75 db is up", "100 db is DOWN")
	if body := strings.Join(d.sent[len(d.sent)-1].Body(time.UTC), "\n"); !strings.Contains(body, "keeps changing") {
		t.Errorf("the last message before the silence does not announce it:\n%s", body)
	}
}

func TestBody_BeginsWithTheServicesAndTheirRemedies(t *testing.T) {
	d := newDC()
	d.run(20, verdict("db", api.ServiceDown), verdict("web", api.ServiceAtRisk))
	const want = `db is DOWN
  Why:     a cause of down
  Next:    repair db
web is at risk on n1: it works, but might not survive another failure
  Why:     a cause of at-risk
  Next:    repair web

Incident `
	if got := strings.Join(d.sent[0].Body(time.UTC), "\n"); !strings.HasPrefix(got, want) || strings.Count(got, "repair db") != 1 {
		t.Errorf("Body() = %s\nwant the beginning %s", got, want)
	}
}

func TestReview_OutageBeginsWhenClientsFail(t *testing.T) {
	const earlierMS = 6000
	for name, change := range map[string]func(*dc, *api.ServiceVerdict){
		"blocked commits": func(d *dc, v *api.ServiceVerdict) { v.BlockedSinceMS = d.now.UnixMilli() - earlierMS },
		"client test": func(d *dc, v *api.ServiceVerdict) {
			v.Test = &api.ClientTest{Error: "refused", FailingSinceMS: d.now.UnixMilli() - earlierMS}
		},
		"silent node": func(d *dc, _ *api.ServiceVerdict) {
			d.recent = []history.Record{{ID: "v2.1", At: d.now.UnixMilli(), Kind: history.View, Node: "n1",
				Members: &history.Members{Members: []string{"n1"}, Gone: []string{"n2"}, Quorate: true, Silent: earlierMS}}}
		},
	} {
		d, down := newDC(), verdict("db", api.ServiceDown)
		change(d, &down)
		d.run(20, down)
		d.run(60, verdict("db", api.ServiceUp))
		if got := d.log.Incidents(); len(got) != 1 || got[0].OutageMS != 20_000+earlierMS {
			t.Errorf("%s: incidents = %+v, want one with an outage of 26 s", name, got)
		}
		if got := OutagesBetween(d.log.sorted(), 0, d.now.UnixMilli()); len(got) != 1 || got[0].ToMS-got[0].FromMS != 20_000+earlierMS {
			t.Errorf("%s: OutagesBetween() = %+v, want the same outage", name, got)
		}
	}
}

func TestUnsent_ServiceThatJoinsAGroupIsNotStopped(t *testing.T) {
	d, risk, grouped := newDC(), verdict("db", api.ServiceAtRisk), verdict("group", api.ServiceUp)
	risk.Resources, grouped.Resources = []string{"db"}, []string{"ip", "db"}
	d.run(20, risk)
	d.run(60, grouped)
	for _, m := range d.sent {
		if body := strings.Join(m.Body(time.UTC), "\n"); strings.Contains(body, "stopped") {
			t.Errorf("a message says that the service has stopped:\n%s", body)
		}
	}
	if last := strings.Join(d.sent[len(d.sent)-1].Body(time.UTC), "\n"); !strings.Contains(last, "db is up") {
		t.Errorf("the last message does not say that db is up:\n%s", last)
	}
}

// After a split, the hidden account of the other side can stay open longer than the one that counts.
func TestReview_DuplicateDoesNotAbsorbALaterFault(t *testing.T) {
	d := newDC()
	account := func(id, node, lost string, endedMS int64) history.Record {
		r := newRecord(id, epoch.UnixMilli(), Observation{Node: node, Cluster: &model.Cluster{Quorate: node == "n1"}})
		r.Incident.Split, r.Incident.State.Nodes, r.Incident.State.EndedMS = "v1", []string{lost}, endedMS
		r.Incident.State.Services = []api.IncidentService{{ServiceVerdict: verdict("db", api.ServiceUp), SinceMS: d.now.UnixMilli()}}
		return r
	}
	d.log.Add(account("i1", "n1", "n2", d.now.UnixMilli()), account("i2", "n2", "n1", 0))
	d.run(60, verdict("db", api.ServiceAtRisk))
	d.expectSubjects(t, "25 db is at risk")
}

func TestReview_OutageAfterAnAcknowledgementOpensAnIncident(t *testing.T) {
	d := newDC()
	d.run(30, verdict("db", api.ServiceAtRisk))
	acknowledged, err := d.log.Acknowledge(api.AcknowledgeRequest{All: true, User: "root"}, "n1", d.now)
	d.log.Add(acknowledged...)
	d.run(5, verdict("db", api.ServiceAtRisk))
	d.run(30, verdict("db", api.ServiceDown))
	if got := d.log.Incidents(); err != nil || len(got) != 2 || !got[1].NeedsAttention() {
		t.Errorf("incidents = %+v (%v), want a second one that needs attention", got, err)
	}
	d.expectSubjects(t, "25 db is at risk", "55 db is DOWN")
}
