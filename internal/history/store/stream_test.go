package store

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/history"
)

// received returns the short IDs of the notifications that are pending for a reader, or the text of its error.
func received(t *testing.T, r *Reader) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	list, err := r.Next(ctx)
	if err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return err.Error()
	}
	var ids []string
	for _, n := range list {
		switch {
		case n.Record != nil:
			ids = append(ids, history.Short(n.Record.ID))
		case n.Gap != nil:
			ids = append(ids, "gap")
		default:
			ids = append(ids, n.Version)
		}
	}
	return strings.Join(ids, " ")
}

func follow(t *testing.T, b *Writer, since string) *Reader {
	t.Helper()
	r, err := b.Follow(since)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// A reader receives new records, whether or not they have been written to disk. A reader that reconnects receives the
// records that it missed, even after a daemon restart. A slow reader is disconnected and does not block the writer.
func TestFollow(t *testing.T) {
	root := paths.Root(t.TempDir())
	b := Open(root, history.DefaultLimit)
	r, slow := follow(t, b, ""), follow(t, b, "")
	if got := received(t, r); got != "" {
		t.Errorf("a new reader received %s, want nothing", got)
	}
	for i := range 5 {
		b.Add(record(i+1, day.Add(time.Duration(i)*time.Hour)))
	}
	b.PublishVersion("0.1.1")
	b.PublishVersion("0.1.2")
	if got := received(t, r); got != "v1 v2 v3 v4 v5 0.1.2" {
		t.Errorf("received %s, want v1 to v5 and only the last version", got)
	}
	for since, want := range map[string]string{"v3.1": "v4 v5", "v3": "v4 v5", "v5.1": "", "v77.1": "gap"} {
		if got := received(t, follow(t, b, since)); got != want {
			t.Errorf("after %s: %q, want %q", since, got, want)
		}
	}
	late := record(6, day) // an older record that arrives from another member
	b.Add(late)
	if got := received(t, follow(t, b, "v5")); got != "v6" {
		t.Errorf("after a late arrival: received %q, want v6", got)
	}
	flush(b)

	b = Open(root, history.DefaultLimit)
	b.Add(record(7, day.Add(6*time.Hour)))
	if got := received(t, follow(t, b, "v4")); got != "v5 v6 v7" {
		t.Errorf("after a restart: received %q, want v5 v6 v7", got)
	}
	r = follow(t, b, "v1")
	for i := range maxWaiting + 1 {
		b.Add(record(100+i, day.Add(7*time.Hour)))
	}
	if got := received(t, r); got != ErrSlow.Error() {
		t.Errorf("a slow reader received %.80s, want ErrSlow", got)
	}
	r = follow(t, b, "")
	b.stream.end()
	if _, err := b.Follow(""); received(t, r) != ErrEnded.Error() || !errors.Is(err, ErrEnded) {
		t.Error("want ErrEnded for existing and new readers after the stream has ended")
	}
	slow.Close()
}
