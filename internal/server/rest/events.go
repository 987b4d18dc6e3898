package rest

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
	"gpcs/internal/server/core"
)

// Intervals between keep-alive messages. The web UI gets them more often, so that it notices a lost connection.
const (
	keepAliveInterval      = 15 * time.Second
	webUIKeepAliveInterval = time.Second
)

const (
	// StatusInterval is the minimum time between two status events of a stream.
	StatusInterval = 250 * time.Millisecond
	// WriteTimeout is how long a stream waits for a client that does not read.
	WriteTimeout = 10 * time.Second
	// recheckInterval is the time after which the permissions of a stream's client are checked again.
	recheckInterval = 10 * time.Second
)

// streamEvents sends history events and status changes as server-sent events
// (https://html.spec.whatwg.org/multipage/server-sent-events.html). A browser that reconnects names the last event that
// it received in the header Last-Event-ID.
func (s *Server) streamEvents(w http.ResponseWriter, r *http.Request, user auth.User) error {
	q := r.URL.Query()
	for _, kind := range q["kind"] {
		if !slices.Contains(history.Kinds, history.Kind(kind)) {
			return &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("unknown event kind '%s'", kind)}
		}
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	holder, webUI := s.StreamHolder(r, user)
	release, err := s.streams.open(user.Name, holder, cancel)
	if err != nil {
		return err
	}
	defer release()
	f := &feed{cluster: s.Cluster, stateVersion: &s.stateVersion, archive: store.OpenArchive(s.Root), webUI: webUI,
		lastEventID: cmp.Or(r.Header.Get("Last-Event-ID"), q.Get("since"))}
	if err := f.open(); err != nil {
		return err
	}
	defer f.close()
	f.seenVersion = s.stateVersion.current(s.Cluster.State)
	w.Header().Set("Content-Type", core.EventStreamType)
	w.Header().Set("X-Accel-Buffering", "no") // tell nginx not to buffer events
	c := http.NewResponseController(w)
	defer func() { _ = c.SetWriteDeadline(time.Time{}) }() // the connection may be reused
	send := func(text string) error {
		_ = c.SetWriteDeadline(time.Now().Add(WriteTimeout)) // fails only in tests, which have no connection
		if _, err := w.Write([]byte(text)); err != nil {
			return err
		}
		f.lastWrite = time.Now()
		return c.Flush()
	}
	resources := q["resource"]
	if len(resources) > 0 {
		if doc, err := s.Readable(ctx, user, true); err == nil { // without a CIB, a filter cannot match the resources in a group or clone
			resources = history.WithMembers(doc, resources)
		}
	}
	wanted := func(n store.Notification) bool {
		if n.Record == nil {
			return n.Gap != nil || len(q["kind"])+len(q["resource"])+len(q["node"]) == 0
		}
		return matchesFilter(q["kind"], func(v string) bool { return n.Record.Kind == history.Kind(v) }) && matchesFilter(resources, n.Record.Touches) &&
			matchesFilter(q["node"], n.Record.InvolvesNode)
	}
	checked := time.Now()
	text := "retry: 1000\n\n"
	for text == "" || send(text) == nil { // a write error means that the client has disconnected
		list, err := f.next(ctx)
		if err != nil || !s.streamAllowed(r, webUI, &checked) {
			return nil // the client sees only the end of the stream
		}
		if text = ""; len(list) == 0 {
			text = ": alive\n\n"
			continue
		}
		for _, n := range s.visibleEvents(ctx, user, list) {
			if wanted(n) {
				text += formatEvent(n)
			}
		}
	}
	return nil
}

// visibleEvents returns the items of list that the user may see. It may modify list.
func (s *Server) visibleEvents(ctx context.Context, user auth.User, list []store.Notification) []store.Notification {
	isRecord := func(n store.Notification) bool { return n.Record != nil }
	if !slices.ContainsFunc(list, isRecord) {
		return list
	}
	p, err := s.historyFor(ctx, user)
	if err != nil { // the ACLs are unknown, so hide all records
		return slices.DeleteFunc(list, isRecord)
	}
	var visible []store.Notification
	for _, n := range list {
		if n.Record != nil {
			r, ok := p.visible(*n.Record)
			if !ok {
				continue
			}
			n.Record = &r
		}
		visible = append(visible, n)
	}
	return visible
}

// streamAllowed reports whether the client may continue to read a stream. It checks a web UI session on every call. It
// checks the permissions once per recheckInterval, and stores the time of that check in checked.
func (s *Server) streamAllowed(r *http.Request, webUI bool, checked *time.Time) bool {
	if _, valid := s.Sessions.User(core.SessionKey(r), false); webUI && !valid {
		return false
	}
	if time.Since(*checked) < recheckInterval {
		return true
	}
	*checked = time.Now()
	return s.StillAdmitted(r)
}

// matchesFilter reports whether any of a filter's values matches. An empty filter matches everything.
func matchesFilter(values []string, match func(string) bool) bool {
	return len(values) == 0 || slices.ContainsFunc(values, match)
}

// formatEvent returns n as a server-sent event.
func formatEvent(n store.Notification) string {
	id := ""
	if n.Record != nil {
		id = "id: " + n.Record.ID + "\n"
	}
	kind, data := n.JSON()
	return fmt.Sprintf("%sevent: %s\ndata: %s\n\n", id, kind, data)
}
