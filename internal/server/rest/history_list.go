package rest

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
	"gpcs/internal/server/static"
)

// maxCollectedGroups is the maximum number of event groups that a response holds in memory. A longer response is
// streamed.
const maxCollectedGroups = 2000

const jsonContentType = "application/json; charset=utf-8"

func (s *Server) getHistory(w http.ResponseWriter, r *http.Request, user auth.User) error {
	p, err := s.historyFor(r.Context(), user)
	if err != nil {
		return err
	}
	q := r.URL.Query()
	from, err := p.parseTime(q.Get("since"), p.now.AddDate(0, 0, -1))
	if err != nil {
		return err
	}
	to, err := p.parseTime(q.Get("until"), p.now)
	if err != nil {
		return err
	}
	last, lastErr := positiveParameter(q, "last")
	limit, limitErr := positiveParameter(q, "limit")
	if err := cmp.Or(lastErr, limitErr); err != nil {
		return err
	}
	given := func(name string) []string { // forms send empty values, too
		return slices.DeleteFunc(slices.Clone(q[name]), func(v string) bool { return v == "" })
	}
	resources := given("resource")
	if len(resources) > 0 {
		doc, err := p.readable(p.current)
		if err != nil {
			return err
		}
		resources = history.WithMembers(doc, resources)
	}
	filter := history.Filter{Nodes: given("node"), Resources: resources, Users: given("user"), Kinds: given("kind")}
	query := groupQuery{view: p, from: from, filter: filter, newest: cmp.Or(last, limit), markOlder: last == 0}
	var out api.HistoryResponse
	complete := false
	if err := p.query(from.Add(-store.CauseLookback), to, func(q *store.Query) { out, complete = query.collect(q) }); err != nil {
		return err
	}
	if !complete {
		return s.historyStreamSlots.run(r.Context(), func() error {
			query.stream(w, p.open(from.Add(-store.CauseLookback), to))
			return nil
		})
	}
	body, err := json.Marshal(out)
	if err == nil {
		static.NewResponse(jsonContentType, body, gzip.BestSpeed).Send(w, r)
	}
	return err
}

// positiveParameter returns a numeric query parameter, or 0 if it is absent.
func positiveParameter(query url.Values, name string) (int, error) {
	text := query.Get(name)
	if text == "" {
		return 0, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return 0, &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("invalid %s value %q: expected a positive number", name, text)}
	}
	return min(n, math.MaxInt32-1), nil
}

// groupQuery selects the event groups for a response.
type groupQuery struct {
	view   *historyView
	from   time.Time
	filter history.Filter
	// newest, if positive, is the maximum number of groups. If markOlder is set, the omitted older groups are reported
	// as a gap.
	newest    int
	markOlder bool

	// These fields cache the short IDs and the reverted changes of the excerpt that was rendered last.
	excerpt  *store.Excerpt
	names    func(id string) string
	reverted map[string]bool
}

// render converts an event group to its API form. It reports false if the response omits the group.
func (s *groupQuery) render(e *store.Excerpt, group *history.EventGroup) (api.EventGroup, bool) {
	if group.Root.At < s.from.UnixMilli() {
		return api.EventGroup{}, false
	}
	if e != s.excerpt {
		s.excerpt, s.names, s.reverted = e, shortIDs(&e.History), e.Reverted()
	}
	out := s.view.eventGroup(group, s.names, s.reverted)
	return out, group.Root.Kind != history.Transition || len(out.Lines) > 0
}

// collect returns the response, or false if it would have more than maxCollectedGroups groups.
func (s *groupQuery) collect(q *store.Query) (api.HistoryResponse, bool) {
	count := min(cmp.Or(s.newest, math.MaxInt32), maxCollectedGroups)
	list := store.RenderGroups(q, s.filter, count+1, s.render)
	switch {
	case len(list) <= count:
		return api.HistoryResponse{Groups: list, Gaps: s.gaps(q, 0), Oldest: q.Oldest()}, true
	case count == s.newest:
		return api.HistoryResponse{Groups: list[1:], Gaps: s.gaps(q, list[0].AtMS), Oldest: q.Oldest()}, true
	}
	return api.HistoryResponse{}, false
}

// gaps returns the gaps of a response. omittedUntil is the time of the newest group that was left out, or 0.
func (s *groupQuery) gaps(q *store.Query, omittedUntil int64) []api.Gap {
	var gaps []api.Gap
	if s.markOlder && omittedUntil != 0 {
		gaps = append(gaps, api.Gap{FromMS: max(s.from.UnixMilli(), q.Oldest()), ToMS: omittedUntil, Text: fmt.Sprintf(
			"Only the newest %d entries are shown. Choose an earlier end time to see older ones.", s.newest)})
	}
	for _, g := range q.Gaps() {
		gaps = append(gaps, api.Gap{FromMS: g.From, ToMS: g.To, Text: g.Line(s.view.now)})
	}
	if err := q.Err(); err != nil {
		gaps = append(gaps, api.Gap{FromMS: s.from.UnixMilli(), ToMS: s.view.now.UnixMilli(), Text: err.Error()})
	}
	return gaps
}

// each yields all matching groups, oldest first, until the request is canceled. It ignores the limit s.newest.
func (s *groupQuery) each(q *store.Query, yield func(api.EventGroup) bool) {
	for e, group := range q.EachGroup(s.filter) {
		if out, ok := s.render(e, group); s.view.ctx.Err() != nil || ok && !yield(out) {
			return
		}
	}
}

// stream writes an api.HistoryResponse one group at a time. An error in reading the history is reported as a gap.
func (s *groupQuery) stream(w http.ResponseWriter, q *store.Query) {
	skip := 0
	if s.newest > 0 {
		s.each(q, func(api.EventGroup) bool { skip++; return true })
		skip -= s.newest
	}
	control := http.NewResponseController(w)
	defer func() { _ = control.SetWriteDeadline(time.Time{}) }() // the connection may be reused
	w.Header().Set("Content-Type", jsonContentType)
	out := bufio.NewWriterSize(w, 64<<10)
	encoder := json.NewEncoder(out)
	write := func(prefix string, value any) bool {
		_ = control.SetWriteDeadline(time.Now().Add(WriteTimeout)) // fails only in tests, which have no connection
		_, _ = out.WriteString(prefix)                             // Encode returns the error
		return encoder.Encode(value) == nil
	}
	_, _ = out.WriteString(`{"groups":[`)
	separator, omittedUntil := "", int64(0)
	s.each(q, func(group api.EventGroup) bool {
		if skip--; skip >= 0 {
			omittedUntil = group.AtMS
			return true
		}
		written := write(separator, group)
		separator = ","
		return written
	})
	_, _ = out.WriteString("]")
	if gaps := s.gaps(q, omittedUntil); len(gaps) > 0 {
		write(`,"gaps":`, gaps)
	}
	write(`,"oldest":`, q.Oldest())
	_, _ = out.WriteString("}")
	_ = out.Flush() // an error means that the client is gone
}
