package rest

import (
	"cmp"
	"compress/gzip"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/history"
	"gpcs/internal/history/incident"
	"gpcs/internal/history/store"
	"gpcs/internal/server/static"
)

// maxSpans is the maximum number of spans in a timeline. If there are more, the timeline starts later.
const maxSpans = 5000

// getTimeline returns where the resources ran. The period is at most historyLookback long, which bounds the number of
// records that the request holds in memory.
func (s *Server) getTimeline(w http.ResponseWriter, r *http.Request, user auth.User) error {
	p, err := s.historyFor(r.Context(), user)
	if err != nil {
		return err
	}
	q := r.URL.Query()
	from, fromErr := p.parseTime(q.Get("since"), p.now.AddDate(0, 0, -1))
	to, toErr := p.parseTime(q.Get("until"), p.now)
	if err := cmp.Or(fromErr, toErr); err != nil {
		return err
	}
	out := api.Timeline{ToMS: min(to.UnixMilli(), p.now.UnixMilli()), Spans: []api.Span{}}
	out.FromMS = min(out.ToMS, max(from.UnixMilli(), out.ToMS-historyLookback.Milliseconds()))
	spans, err := p.spans(&out)
	if err != nil {
		return err
	}
	if id := q.Get("resource"); id != "" {
		doc, err := p.readable(p.current)
		if err != nil {
			return err
		}
		wanted := history.WithMembers(doc, []string{id})
		spans = slices.DeleteFunc(spans, func(s history.Span) bool {
			base, _, _ := strings.Cut(s.Resource, ":")
			return !slices.Contains(wanted, base)
		})
		out.Outages = slices.DeleteFunc(out.Outages, func(o api.ServiceOutage) bool {
			return !slices.ContainsFunc(o.Resources, func(id string) bool { return slices.Contains(wanted, id) })
		})
	}
	addSpans(&out, spans)
	body, err := json.Marshal(out)
	if err == nil {
		static.NewResponse(jsonContentType, body, gzip.BestSpeed).Send(w, r)
	}
	return err
}

// spans replays the history from the last CIB that was saved before the timeline starts. It sets the timeline's gaps
// and outages, and moves its start to the start of the history if that is later.
func (p *historyView) spans(out *api.Timeline) (spans []history.Span, err error) {
	replayFrom := time.UnixMilli(out.FromMS)
	var initial map[history.Placement]history.SpanState
	err = p.slots.run(p.ctx, func() error {
		snapshot, missing := p.At(replayFrom)
		if missing != nil { // the history begins after the requested start
			return nil
		}
		replayFrom = snapshot.At
		doc, err := p.Document(snapshot)
		if err == nil {
			initial, err = history.ActiveIn(doc, snapshot.At.Unix())
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	err = p.query(replayFrom, time.UnixMilli(out.ToMS), func(q *store.Query) {
		out.FromMS = min(out.ToMS, max(out.FromMS, q.Oldest()))
		h := history.History{Records: q.Records(history.Action, history.View, history.Fencing, history.Transition)}
		spans = h.Spans(initial, out.FromMS, out.ToMS)
		if p.restricted == nil {
			out.Outages = incident.OutagesBetween(q.Records(history.Incident), out.FromMS, out.ToMS)
		}
		for _, g := range q.Gaps() {
			if g.To > out.FromMS {
				out.Gaps = append(out.Gaps, api.Gap{FromMS: g.From, ToMS: g.To, Text: g.Line(p.now)})
			}
		}
	})
	return slices.DeleteFunc(spans, func(s history.Span) bool { // the saved CIB also has the resources that ACLs hide
		base, _, _ := strings.Cut(s.Resource, ":")
		return p.restricted != nil && !p.canSee(base)
	}), err
}

// addSpans adds the spans to a timeline. If there are more than maxSpans, it omits those that ended first.
func addSpans(out *api.Timeline, spans []history.Span) {
	if len(spans) > maxSpans {
		ends := make([]int64, len(spans))
		for i, s := range spans {
			ends[i] = s.To
		}
		slices.Sort(ends)
		out.FromMS = min(ends[len(ends)-maxSpans], out.ToMS-1)
	}
	for _, s := range spans {
		if s.To > out.FromMS {
			out.Spans = append(out.Spans, api.Span{Resource: s.Resource, Node: s.Node, State: string(s.State), FromMS: max(s.From, out.FromMS), ToMS: s.To})
		}
	}
}
