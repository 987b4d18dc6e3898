package rest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"gpcs/internal/admin/fix"
	"gpcs/internal/admin/listing"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/agentoutput"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/redact"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
	"gpcs/internal/server/core"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/nodestate"
)

// historyView gives access to this node's history as one user may see it, for the duration of one request.
type historyView struct {
	store.Archive
	slots   slots           // limits the concurrent queries
	ctx     context.Context // the request's context
	now     time.Time
	private redact.PrivateParameters
	// current is this node's CIB. Its ACLs also apply to older CIB versions, whatever ACLs those had. While cluster
	// services are stopped, current is the last recorded CIB, or nil for a superuser.
	current *cib.Document
	// restricted is the user to whom the ACLs apply, or nil if the user may see everything.
	restricted *cibacl.Caller
	// canSee reports whether the user may read a resource. It is set only if restricted is not nil.
	canSee func(resource string) bool
	// hidesOutput is true if the user may not read the output of failed operations.
	hidesOutput bool
}

// historyFor returns the history as user may see it.
func (s *Server) historyFor(ctx context.Context, user auth.User) (*historyView, error) {
	p := &historyView{Archive: store.OpenArchive(s.Root), slots: s.historySlots, ctx: ctx, now: s.Now(),
		private: catalog.Finder{Root: s.Root}.PrivateParameters, hidesOutput: !s.MayReadOutput(user)}
	doc, err := s.Cluster.Document(ctx, true)
	if core.NotRunning(err) {
		if user.Super() {
			return p, nil
		}
		m, err := p.At(p.now) // the last recorded CIB supplies the ACLs
		if err == nil {
			doc, err = p.Document(m)
		}
		if err != nil {
			return nil, &api.Error{Code: api.CodeNotRunning, Message: "cluster services are not running, and " + err.Error()}
		}
	} else if err != nil {
		return nil, err
	}
	p.current = doc
	if p.restricted = option.Restricted(doc, core.ACLSubject(user)); p.restricted != nil {
		visible, err := cibacl.Readable(doc, p.restricted)
		if err != nil {
			return nil, err
		}
		p.canSee = func(resource string) bool { return cib.FindResource(visible, resource) != nil }
	}
	return p, nil
}

// flushTimeout limits how long a request waits for the history to be flushed to disk.
const flushTimeout = 10 * time.Second

func (s *Server) flushHistory(r *http.Request, _ auth.User, _ struct{}) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), flushTimeout)
	defer cancel()
	return struct{}{}, s.Cluster.FlushHistory(ctx)
}

// readable returns the part of an older CIB that the user may read.
func (p *historyView) readable(doc *cib.Document) (*cib.Document, error) {
	if p.hidesOutput {
		doc = agentoutput.Without(doc)
	}
	if p.restricted == nil || doc == nil {
		return doc, nil
	}
	return option.ReadableVersion(doc, p.current, p.restricted)
}

// open starts a query for the records of a time range that the user may see.
func (p *historyView) open(from, to time.Time) *store.Query {
	q := p.Query(from, to)
	q.Visible = p.visible
	return q
}

// visible returns the form of a record that the user may see, or false if the record is hidden.
func (p *historyView) visible(r history.Record) (history.Record, bool) {
	switch {
	case p.restricted != nil:
		return r.VisibleTo(p.canSee)
	case p.hidesOutput:
		return r.WithoutOutput(), true
	}
	return r, true
}

// query calls fn with a query for the records of a time range that the user may see, and returns the query's error.
func (p *historyView) query(from, to time.Time, fn func(*store.Query)) error {
	return p.slots.run(p.ctx, func() error {
		q := p.open(from, to)
		fn(q)
		return q.Err()
	})
}

// queryAll is like query, but covers the whole history.
func (p *historyView) queryAll(fn func(*store.Query)) error {
	return p.query(time.UnixMilli(0), p.now.AddDate(1, 0, 0), fn)
}

// parseTime parses a request parameter that is a time or an event ID. It returns fallback if text is empty.
func (p *historyView) parseTime(text string, fallback time.Time) (time.Time, error) {
	if text == "" {
		return fallback, nil
	}
	at, err := history.ParseTime(text, p.now)
	if err == nil {
		return at, nil
	}
	var h *history.History
	if failed := p.queryAll(func(q *store.Query) { h = q.Lookup(text) }); failed != nil {
		return at, failed
	}
	if at, found := h.Time(text, p.now); found == nil {
		return at, nil
	}
	return at, &api.Error{Code: api.CodeInvalid, Message: err.Error()}
}

// shortIDs returns a function that abbreviates a record ID if the short form is unique in h.
func shortIDs(h *history.History) func(id string) string {
	count := map[string]int{}
	for i := range h.Records {
		count[history.Short(h.Records[i].ID)]++
	}
	return func(id string) string {
		if short := history.Short(id); count[short] == 1 {
			return short
		}
		return id
	}
}

func (p *historyView) eventGroup(s *history.EventGroup, name func(string) string, reverted map[string]bool) api.EventGroup {
	r := s.Root
	out := api.EventGroup{ID: name(r.ID), AtMS: r.At, Kind: string(r.Kind), Title: s.Title(), Lines: s.Outcome(p.now), Resources: s.Resources(), Nodes: s.Nodes()}
	headline := s.Headline(p.now)
	out.Summary, out.Failed, out.DowntimeMS, out.DowntimeAtMost = headline.Text, headline.Failed, headline.DowntimeMS, headline.AtMost
	if r.Edit != nil {
		out.User, out.Command, out.Reason, out.Undoable = r.User, r.Edit.Command, r.Edit.Reason, r.Undoable() && !reverted[r.ID]
	}
	s.Tree(func(r *history.Record, text string, depth int) {
		out.Events = append(out.Events, api.Event{ID: name(r.ID), AtMS: r.At, Depth: depth, Text: text})
	})
	return out
}

// getEventDetail returns an event together with the configuration change that it made.
func (s *Server) getEventDetail(w http.ResponseWriter, r *http.Request, user auth.User) error {
	p, err := s.historyFor(r.Context(), user)
	if err != nil {
		return err
	}
	var out api.EventDetail
	var found *history.Record
	var missing error
	err = p.queryAll(func(q *store.Query) {
		if found, missing = q.Lookup(pathParam(r, "id")).Find(pathParam(r, "id")); missing != nil {
			return
		}
		e := q.GroupOf(found)
		for _, group := range e.Groups {
			if group.Has(func(other *history.Record) bool { return other.ID == found.ID }) {
				out.Group = p.eventGroup(&group, shortIDs(&e.History), e.Reverted())
			}
		}
	})
	if err != nil {
		return err
	}
	if missing != nil {
		return &api.Error{Code: api.CodeNotFound, Message: missing.Error()}
	}
	out.Diff = found.Differences()
	if p.restricted != nil {
		if out.Diff, err = p.differences(found); err != nil {
			return err
		}
	}
	if r.URL.Query().Get("config") == "1" {
		if out.Config, err = p.configuration(found); err != nil {
			return err
		}
	}
	writeJSON(w, http.StatusOK, out)
	return nil
}

// differences returns the diff of a configuration change, limited to the parts of the CIB that the user may read.
func (p *historyView) differences(change *history.Record) ([]string, error) {
	before, after, err := p.CIBsAround(change)
	if err != nil || before == nil || after == nil {
		return nil, err
	}
	if before, err = p.readable(before); err == nil {
		after, err = p.readable(after)
	}
	if err != nil {
		return nil, err
	}
	return history.Compare(withoutACLs(before), withoutACLs(after), p.private), nil
}

// withoutACLs returns a copy of doc without its ACLs, which would reveal the IDs of hidden elements.
func withoutACLs(doc *cib.Document) *cib.Document {
	doc = doc.Copy()
	if acls := doc.Find("acls"); acls != nil {
		acls.Parent().RemoveChild(acls)
	}
	return doc
}

// configuration returns the configuration just after the event r as lines of text, with secrets masked.
func (p *historyView) configuration(r *history.Record) ([]string, error) {
	_, doc, err := p.CIBsAround(r)
	if err == nil && doc == nil {
		var m store.Snapshot
		if m, err = p.At(time.UnixMilli(r.At)); err == nil {
			doc, err = p.Document(m)
		}
	}
	if err != nil {
		return nil, &api.Error{Code: api.CodeNotFound, Message: err.Error()}
	}
	if doc, err = p.readable(doc); err != nil {
		return nil, err
	}
	return listing.ConfigLines(redact.FromCIB(doc, p.private).Document(doc), false, p.now), nil
}

// getBlame returns the last change of each option of an element, or of the whole configuration.
func (s *Server) getBlame(w http.ResponseWriter, r *http.Request, user auth.User) error {
	p, err := s.historyFor(r.Context(), user)
	if err != nil {
		return err
	}
	if p.current == nil {
		return &api.Error{Code: api.CodeNotRunning, Message: "cluster services are not running"}
	}
	doc, err := cibacl.Readable(p.current.Copy(), p.restricted) // the shared CIB has no usable parent pointers, but a copy does
	if err != nil {
		return err
	}
	doc = redact.FromCIB(p.current, p.private).Document(doc)
	e := doc.FindConfiguration()
	if id := r.URL.Query().Get("id"); id != "" {
		if e = cib.ByID(doc, id); e == nil {
			return &api.Error{Code: api.CodeNotFound, Message: fmt.Sprintf("the configuration has no element with the ID '%s'", id)}
		}
	}
	var list []history.BlameEntry
	err = p.queryAll(func(q *store.Query) {
		q.Visible = nil // blame needs unfiltered changes; e is already limited to what the user may see
		list = history.Blame(e, q.FirstDay(), q.Changes())
	})
	if err != nil {
		return err
	}
	if p.restricted != nil {
		for i := range list {
			list[i].Command, list[i].Reason = "", "" // both may name a hidden resource
		}
	}
	writeJSON(w, http.StatusOK, list)
	return nil
}

// getWhy explains the state of a resource as "pcs why" does, either now or at the time in the parameter "at".
func (s *Server) getWhy(w http.ResponseWriter, r *http.Request, user auth.User) error {
	p, err := s.historyFor(r.Context(), user)
	if err != nil {
		return err
	}
	id, at, doc, votes := pathParam(r, "id"), p.now, p.current, nodestate.ExplainVotes(s.Cluster.State())
	if text := r.URL.Query().Get("at"); text != "" {
		if at, err = p.parseTime(text, p.now); err != nil {
			return err
		}
		m, err := p.At(at)
		if err == nil {
			doc, err = p.Document(m)
		}
		if err != nil {
			return &api.Error{Code: api.CodeNotFound, Message: err.Error()}
		}
		at, votes = m.At, decisions.Votes{}
	}
	if doc == nil {
		return &api.Error{Code: api.CodeNotRunning, Message: "cluster services are not running"}
	}
	if doc, err = p.readable(doc); err != nil {
		return err
	}
	chain, err := decisions.Why(doc, decisions.Context{Votes: votes, Apply: fix.ApplyStep}, id, at)
	if errors.Is(err, decisions.ErrNoResource) {
		return &api.Error{Code: api.CodeNotFound, Message: fmt.Sprintf("resource or group '%s' does not exist", id)}
	}
	if err != nil {
		return err
	}
	out := api.Why{Lines: chain.Lines(), Chain: chain.Wire()}
	if p.query(at.Add(-historyLookback), at, func(q *store.Query) { out.Since = q.Since(history.Placements(doc, id), p.now) }) != nil {
		out.Since = nil // the explanation is useful even without this field
	}
	writeJSON(w, http.StatusOK, out)
	return nil
}

// historyLookback is how far back "why" and "whatif" search the history.
const historyLookback = 30 * 24 * time.Hour
