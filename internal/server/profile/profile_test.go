package profile

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"gpcs/test/testutil/wait"
)

func get(ctx context.Context, h *Handler, path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, Prefix+path, nil))
	return w
}

func TestHandler_ServesOnlySafeProfiles(t *testing.T) {
	const gzipMagic = "\x1f\x8b" // profiles are compressed
	for _, c := range []struct {
		path string
		code int
		text string
	}{
		{"heap", 200, gzipMagic},
		{"allocs", 200, gzipMagic},
		{"goroutine", 200, gzipMagic},
		{"goroutine?debug=1", 200, "TestHandler_ServesOnlySafeProfiles"},
		{"profile?seconds=1", 200, gzipMagic},
		{"goroutine?debug=2", 400, "from 0 to 1"},
		{"heap?seconds=5", 400, "accepts only debug"},
		{"profile?seconds=61", 400, "from 1 to 60"},
		{"profile?seconds=0", 400, "from 1 to 60"},
		{"profile?seconds=soon", 400, "from 1 to 60"},
		{"trace", 404, "expected allocs, goroutine, heap or profile"},
		{"", 404, "expected allocs, goroutine, heap or profile"},
	} {
		w := get(t.Context(), NewHandler(t.Context()), c.path)
		if w.Code != c.code || !strings.Contains(w.Body.String(), c.text) {
			t.Errorf("GET %s = %d %.100q, want %d and %q", c.path, w.Code, w.Body, c.code, c.text)
		}
	}
}

func TestHandler_AbortsCPUProfile(t *testing.T) {
	for _, cause := range []string{"the client disconnects", "the server stops"} {
		server, stop := context.WithCancel(t.Context())
		client, disconnect := context.WithCancel(t.Context())
		h, result := NewHandler(server), make(chan int, 1)
		go func() {
			code := http.StatusConflict
			for code == http.StatusConflict { // the requests below may come first
				code = get(client, h, "profile?seconds=60").Code
			}
			result <- code
		}()
		wait.Until(t, "a second request is refused",
			func() bool { return get(t.Context(), h, "heap").Code == http.StatusConflict })
		if cause == "the server stops" {
			stop()
		} else {
			disconnect()
		}
		if code := <-result; code != http.StatusServiceUnavailable {
			t.Errorf("%s: status of the CPU profile = %d, want 503", cause, code)
		}
		if code := get(t.Context(), h, "heap").Code; code != http.StatusOK {
			t.Errorf("%s: status of the next profile = %d, want 200", cause, code)
		}
		stop()
		disconnect()
	}
}
