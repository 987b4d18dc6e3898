package server

import (
	"bufio"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
	"gpcs/internal/server/rest"
)

// follow opens the event stream as the web UI does. It returns a channel of frames that is closed when the stream ends.
func (b *browser) follow(query string) <-chan string {
	b.n.t.Helper()
	resp := b.request("GET", api.PathEvents+query, "", "X-Requested-With", "Content-Type") // as EventSource does
	if resp.StatusCode != http.StatusOK {
		b.n.t.Fatalf("GET events = %s, want 200", resp.Status)
	}
	if !b.outlivesTest {
		b.n.t.Cleanup(func() { resp.Body.Close() })
	}
	return readFrames(resp)
}

// follow is like browser.follow, but authenticates with a token.
func (n *node) follow(query, token string) <-chan string {
	n.t.Helper()
	request, err := http.NewRequestWithContext(n.t.Context(), http.MethodGet, n.url+api.PathEvents+query, nil)
	if err != nil {
		n.t.Fatal(err)
	}
	request.Header.Set("Cookie", "token="+token)
	resp, err := n.transport.RoundTrip(request)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { resp.Body.Close() })
	return readFrames(resp)
}

func readFrames(resp *http.Response) <-chan string {
	frames := make(chan string, 1000)
	go func() {
		defer close(frames)
		frame := ""
		lines := bufio.NewScanner(resp.Body)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			if frame += lines.Text() + "\n"; lines.Text() == "" {
				frames <- strings.TrimSpace(frame)
				frame = ""
			}
		}
	}()
	return frames
}

// await reads frames until one contains text, and returns the frames before it. If text is empty, await reads until the
// stream ends.
func await(t *testing.T, frames <-chan string, text string) (before []string) {
	t.Helper()
	for limit := time.After(10 * time.Second); ; {
		select {
		case frame, open := <-frames:
			switch {
			case !open && text == "":
				return before
			case !open:
				t.Fatalf("the stream ended before %q; received %q", text, before)
			case text != "" && strings.Contains(frame, text):
				return before
			}
			before = append(before, frame)
		case <-limit:
			t.Fatalf("timed out waiting for %q; received %q", text, before)
		}
	}
}

func lostNode(number int) history.Record {
	return history.Record{ID: fmt.Sprintf("v%d.1", number), At: time.Now().UnixMilli(), Kind: history.View, Text: "node2 was lost",
		Members: &history.Members{Gone: []string{"node2"}}}
}

// The web UI's stream stays open while cluster services stop and start. It reports state changes that are not in the
// CIB, and ends with the session.
func TestEvents_WebUIStreamLastsForSession(t *testing.T) {
	n := start(t, nil)
	b := n.browser().login("amy")
	frames := b.follow("")
	await(t, frames, ": alive")
	events := store.Open(paths.Root(t.TempDir()), history.DefaultLimit)
	n.cluster.update(func() { n.cluster.history = events })
	await(t, frames, "event: status\ndata: {\"version\":\"0.0.0\"}")
	events.Add(lostNode(1))
	await(t, frames, "id: v1.1\nevent: view")
	await(t, frames, "event: status")
	n.cluster.update(func() { n.cluster.state.Warnings = []string{"the disk is full"} })
	await(t, frames, "event: status")
	started := time.Now()
	for i := range 40 {
		events.PublishVersion(fmt.Sprintf("0.1.%d", i))
		time.Sleep(20 * time.Millisecond)
	}
	events.Add(lostNode(2))
	if received := len(await(t, frames, "id: v2.1")); received > int(time.Since(started)/rest.StatusInterval)+2 {
		t.Errorf("got %d frames in %s, want at most one per StatusInterval", received, time.Since(started))
	}
	if code, body := b.fetch("DELETE", api.PathSession, ""); code != http.StatusOK {
		t.Fatalf("logout = %d %s, want 200", code, body)
	}
	await(t, frames, "")
}

// The number of streams is limited both per session and per node.
func TestEvents_StreamLimits(t *testing.T) {
	n := start(t, nil)
	first := n.browser().login("amy")
	var streams []<-chan string
	for range rest.MaxStreamsPerSession + 1 {
		streams = append(streams, first.follow(""))
	}
	await(t, streams[0], "") // evicted by the last stream
	await(t, streams[1], ": alive")
	for range rest.MaxStreams/rest.MaxStreamsPerSession - 1 {
		b := n.browser().login("amy")
		for range rest.MaxStreamsPerSession {
			await(t, b.follow(""), "retry")
		}
	}
	if code, body := n.browser().login("amy").fetch("GET", api.PathEvents, ""); code != http.StatusServiceUnavailable || !strings.Contains(body, `"BUSY"`) {
		t.Errorf("stream beyond the limit = %d %s, want 503 BUSY", code, body)
	}
	await(t, first.follow(""), "retry") // evicts the session's own oldest stream
	await(t, streams[1], "")
	await(t, n.browser().login("hacluster").follow(""), "retry") // evicts amy's oldest stream
	await(t, streams[2], "")
	if code, body := first.fetch("GET", api.PathState, ""); code != http.StatusOK {
		t.Errorf("GET state while all streams are in use = %d %s, want 200", code, body)
	}
}

// A client that does not read its stream does not delay other clients.
func TestEvents_SlowClientDoesNotBlockOthers(t *testing.T) {
	n := start(t, nil)
	events := store.Open(paths.Root(t.TempDir()), history.DefaultLimit)
	n.cluster.history = events
	slow := n.browser().login("amy")
	for range rest.MaxStreamsPerSession {
		resp := slow.request("GET", api.PathEvents, "")
		t.Cleanup(func() { resp.Body.Close() })
	}
	frames := n.browser().login("amy").follow("")
	await(t, frames, "retry")
	long := lostNode(1)
	long.Text = strings.Repeat("x", 100_000)
	for i := range 80 { // more data than a connection can buffer
		long.ID = fmt.Sprintf("v%d.1", i+10)
		started := time.Now()
		events.Add(long)
		await(t, frames, "id: "+long.ID)
		if took := time.Since(started); took > rest.WriteTimeout/2 {
			t.Fatalf("the event arrived after %s, want less than half the write timeout", took)
		}
	}
}

// Shutdown does not wait for open event streams.
func TestEvents_StreamsDoNotDelayShutdown(t *testing.T) {
	var ended time.Time
	t.Run("", func(t *testing.T) {
		n := start(t, nil)
		t.Cleanup(func() { ended = time.Now() }) // the server stops after this
		b := n.browser().login("amy")
		b.outlivesTest = true
		await(t, b.follow(""), "retry")
	})
	if took := time.Since(ended); took > stopTimeout/2 {
		t.Errorf("shutdown took %s, want less than half of stopTimeout", took)
	}
}

// The stream consists of server-sent events. It applies the filters and resumes after the last event that the client
// has seen.
func TestEvents_FiltersAndResumes(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("amy")
	if code, body := n.request("GET", api.PathEvents, nil, n.token); code != http.StatusServiceUnavailable {
		t.Errorf("GET events without a cluster = %d %s, want 503", code, body)
	}
	b := store.Open(paths.Root(t.TempDir()), history.DefaultLimit)
	n.cluster.history = b
	if code, body := n.request("GET", api.PathEvents+"?kind=party", nil, n.token); code != http.StatusBadRequest {
		t.Errorf("GET events with an unknown kind = %d %s, want 400", code, body)
	}
	at := time.Now().UnixMilli()
	view := func(id, gone string) history.Record {
		return history.Record{ID: id, At: at, Kind: history.View, Text: gone + " was lost", Members: &history.Members{Gone: []string{gone}}}
	}
	b.Add(view("v1.1", "node1"), view("v2.1", "node2"), history.Record{ID: "c7.aaaa", At: at, Kind: history.Change, Text: "x", Edit: &history.Edit{User: "amy"}})
	for _, c := range []struct{ query, last, want string }{
		{"?since=v1.1&kind=view", "", "id: v2.1|event: view|data: {"},
		{"?since=v1.1", "v2.1", "id: c7.aaaa|event: change|data: {"},
		{"?since=v1&node=node3", "", "id: v3.1|event: view|data: {"},
		{"?since=v9", "", "event: gap|data: {"},
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.url+api.PathEvents+c.query, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Cookie", "token="+n.token)
		request.Header.Set("Last-Event-ID", c.last)
		n.reuseConnections()
		resp, err := n.transport.RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(resp.Body)
		var got []string
		for lines.Scan() && len(got) < 2+strings.Count(c.want, "|")+1 {
			if got = append(got, lines.Text()); len(got) == 2 && strings.Contains(c.query, "node3") {
				b.Add(view("v3.1", "node3")) // added while the stream is open
			}
		}
		resp.Body.Close()
		if text := strings.Join(got, "|"); !strings.HasPrefix(text, "retry: 1000||"+c.want) || resp.Header.Get("Content-Type") != "text/event-stream; charset=utf-8" {
			t.Errorf("stream for %s after event %q = %s, want an event stream that starts with %s", c.query, c.last, text, c.want)
		}
	}
}
