package history

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"gpcs/internal/api/client"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cli/console"
	"gpcs/internal/history"
)

// reconnectDelay is how long --follow waits before it reconnects after gpcsd has closed the event stream.
const reconnectDelay = time.Second

// follower prints a stream of events and suppresses duplicates.
type follower struct {
	*console.Call
	json    bool
	wanted  func(*history.Record) bool
	last    string // ID of the last event received
	printed map[string]bool
}

// maxPrinted is the size above which follower.printed is cleared.
const maxPrinted = 10_000

func (f *follower) show(r *history.Record, data string) {
	text := data
	if !f.json {
		text = r.Summary(f.Clock(), console.Columns(f.Stdout))
	}
	f.last = r.ID
	if !f.wanted(r) || f.printed[r.ID+text] { // events may be sent again after a reconnect
		return
	}
	if len(f.printed) > maxPrinted {
		clear(f.printed)
	}
	f.printed[r.ID+text] = true
	fmt.Fprintln(f.Stdout, text)
}

func (f *follower) handleEvent(e client.Event) error {
	switch e.Kind {
	case "status":
	case "gap":
		var g history.Gap
		if json.Unmarshal([]byte(e.Data), &g) == nil {
			fmt.Fprintln(f.Stderr, g.Line(f.Clock()))
		}
	default:
		var r history.Record
		if err := json.Unmarshal([]byte(e.Data), &r); err != nil {
			return console.Fail("cannot decode an event from gpcsd: %v", err)
		}
		f.show(&r, e.Data)
	}
	return nil
}

// printBacklog prints the recorded events from the --since time until now.
func (f *follower) printBacklog() error {
	from, err := timeOption(f.Call, "--since", time.Time{})
	if err != nil {
		return err
	}
	h, err := readRange(f.Call, from, f.Clock())
	for i := range h.Records {
		f.show(&h.Records[i], strings.TrimSpace(string(h.Records[i].Line())))
	}
	return err
}

// follow prints events as they happen, until ctx is canceled.
func follow(ctx context.Context, c *console.Call, format string) error {
	if c.Has("--until") || c.Has("--full") {
		return console.Fail("--follow cannot be used with --until or --full. It prints events from now on, or from the --since time")
	}
	f := &follower{Call: c, json: format == "json", wanted: filter(c).Matches, printed: map[string]bool{}}
	if c.Has("--since") {
		if err := f.printBacklog(); err != nil {
			return err
		}
	}
	daemon, err := c.Local()
	if err != nil {
		return err
	}
	for reconnecting := false; ; reconnecting = true {
		query := url.Values{}
		if f.last != "" {
			query.Set("since", f.last)
		}
		err := daemon.Events(ctx, query, f.handleEvent)
		var messageErr console.MessageError
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.As(err, &messageErr):
			return err
		case err != nil && !reconnecting:
			return console.Fail("%s", console.ErrorReason(err))
		case !reconnecting:
			fmt.Fprintln(c.Stderr, "gpcsd closed the event stream. Output will resume when cluster services are running again")
		}
		if !ctxtime.Sleep(ctx, reconnectDelay) {
			return nil
		}
	}
}
