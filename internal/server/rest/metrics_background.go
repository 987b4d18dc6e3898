package rest

import (
	"context"
	"encoding/json"
	"time"

	"gpcs/internal/admin/command/statuscmd"
	"gpcs/internal/auth"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
	"gpcs/internal/server/core"
	"gpcs/internal/server/library"
	"gpcs/internal/status/metrics"
	"gpcs/internal/status/nodestate"
	"gpcs/internal/status/service"
)

const (
	// doctorInterval and failoverInterval are the minimum times between two refreshes.
	doctorInterval   = 5 * time.Minute
	failoverInterval = 15 * time.Second
	// failoverLookback is how far back the first search for a failover goes. Later searches begin failoverOverlap
	// before the end of the previous search, so that they find a recovery that was in progress at that time.
	failoverLookback = 7 * 24 * time.Hour
	failoverOverlap  = time.Hour
)

// addBackgroundFacts adds the verdicts, the last failover and the doctor's findings. CIB ACLs cannot filter them, so it does nothing
// for a user to whom ACLs apply.
func (s *Server) addBackgroundFacts(ctx context.Context, user auth.User, facts *metrics.Facts) {
	if facts.State.ClusterName == "" || s.RequireWholeCIB(ctx, user) != nil {
		return
	}
	if facts.Doc != nil { // the collector of Pacemaker's metrics reports a CIB that cannot be read
		facts.Services, _ = service.Assess(nodestate.Services(facts.State, facts.Doc, facts.Now))
	}
	facts.Failover = s.LastFailover.Get(s.Log, s.Now, failoverInterval, s.searchFailover).Last
	// Omit findings that have become stale during a pause in scraping.
	if run := s.DoctorRun.Get(s.Log, s.Now, doctorInterval, s.runDoctorChecks); run != nil && facts.Now.Sub(run.Ended) < 3*doctorInterval {
		facts.Doctor = run
	}
}

// runDoctorChecks runs the checks as the superuser, because all scrapers share the result. It runs no resource agents,
// because every node repeats the checks unattended.
func (s *Server) runDoctorChecks(ctx context.Context, _ *metrics.DoctorRun) *metrics.DoctorRun {
	check, _ := library.Find("doctor.check")
	call := library.Call{Params: map[string]json.RawMessage{"skip_agents": json.RawMessage("true")}}
	outcome := s.Library.Run(ctx, s.LibraryCaller(auth.User{Name: auth.Superuser}), check, call)
	data, _ := outcome.Result.(json.RawMessage)
	var result statuscmd.DoctorResult
	succeeded := outcome.Finish == library.Success && json.Unmarshal(data, &result) == nil
	return &metrics.DoctorRun{Ended: s.Now(), Succeeded: succeeded, Findings: result.Findings}
}

func (s *Server) searchFailover(ctx context.Context, search core.FailoverSearch) core.FailoverSearch {
	p := &historyView{Archive: store.OpenArchive(s.Root), slots: s.historySlots, ctx: ctx}
	now := s.Now()
	from := now.Add(-failoverLookback)
	if resumeAt := search.Until.Add(-failoverOverlap); resumeAt.After(from) && resumeAt.Before(now) {
		from = resumeAt
	}
	var found []history.Failover
	err := p.query(from, now, func(q *store.Query) {
		found = store.RenderGroups(q, history.Filter{Kinds: []string{string(history.Action)}}, 1,
			func(_ *store.Excerpt, group *history.EventGroup) (history.Failover, bool) { return group.Failover() })
	})
	if err != nil {
		s.Log.Debug("failed to read the history for metrics", "err", err)
		return search
	}
	// If the same failover is found again, keep the earlier result. This search may have missed its first records.
	if len(found) > 0 && (search.Last == nil || found[0].Ended != search.Last.Ended) {
		search.Last = &found[0]
	}
	search.Until = now
	return search
}
