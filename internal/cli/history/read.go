package history

import (
	"errors"
	"io/fs"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
)

// Commands returns the top-level commands that this package implements.
func Commands() []*subcommand.Command {
	return []*subcommand.Command{newHistory(), newBlame(), newAt()}
}

// openArchive opens this node's history store for reading. It returns an error for the user if permission is denied.
func openArchive(c *console.Call) (store.Archive, error) {
	if c.OnRemoteNode() {
		return store.Archive{}, console.Fail("this host is a remote node, and only cluster members keep the history. Run the command on a member")
	}
	s := store.OpenArchive(c.Root)
	if _, err := s.Days(); errors.Is(err, fs.ErrPermission) {
		return store.Archive{}, console.Fail("the history in %s can be read only by root. Run the command with sudo", store.Dir(c.Root))
	}
	return s, nil
}

// lastRecordedCIB returns the newest CIB in the history, or nil if none can be read. Unlike the live CIB, it is also
// available while cluster services are stopped.
func lastRecordedCIB(c *console.Call) *cib.Document {
	s := store.OpenArchive(c.Root)
	snapshot, err := s.At(c.Clock())
	if err != nil {
		return nil
	}
	doc, err := s.Document(snapshot)
	if err != nil {
		return nil
	}
	return doc
}

// readRange returns the events between from and to. If kinds are given, it returns only events of those kinds.
func readRange(c *console.Call, from, to time.Time, kinds ...history.Kind) (history.History, error) {
	s, err := openArchive(c)
	if err != nil {
		return history.History{}, err
	}
	h, err := s.History(from, to, kinds...)
	if err != nil {
		return h, console.Fail("%v", err)
	}
	return h, nil
}

// readAll returns all recorded events of the given kinds.
func readAll(c *console.Call, kinds ...history.Kind) (history.History, error) {
	return readRange(c, time.UnixMilli(0), c.Clock().AddDate(1, 0, 0), kinds...)
}

// lookup searches the whole history for an event ID. See store.Query.Lookup.
func lookup(c *console.Call, id string) (*store.Query, *history.History, error) {
	s, err := openArchive(c)
	if err != nil {
		return nil, nil, err
	}
	q := s.Query(time.UnixMilli(0), c.Clock().AddDate(1, 0, 0))
	h := q.Lookup(id)
	return q, h, queryError(q)
}

// queryError returns the error of a query as a message for the user.
func queryError(q *store.Query) error {
	if err := q.Err(); err != nil {
		return console.Fail("%v", err)
	}
	return nil
}

// parseTime parses a time argument. If text is an event ID, it returns the time of that event.
func parseTime(c *console.Call, text string) (time.Time, error) {
	at, err := history.ParseTime(text, c.Clock())
	if err == nil {
		return at, nil
	}
	_, h, lookupErr := lookup(c, text)
	if lookupErr != nil {
		return at, lookupErr
	}
	if at, findErr := h.Time(text, c.Clock()); findErr == nil {
		return at, nil
	}
	return at, console.Fail("%v", err)
}

// timeOption returns the time that an option specifies, or fallback if the option is absent.
func timeOption(c *console.Call, option string, fallback time.Time) (time.Time, error) {
	text, ok := c.Value(option)
	if !ok {
		return fallback, nil
	}
	return parseTime(c, text)
}
