package server

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/connlimit"
)

// Connections from the same address that never authenticate evict neither a cluster stream nor a request in progress.
func TestServe_IdleConnectionsEvictOnlyEachOther(t *testing.T) {
	limits := connlimit.API
	t.Cleanup(func() { connlimit.API = limits })
	connlimit.API.Unauthenticated.PerSource = 2
	n := start(t, func(c net.Conn) {
		go func() {
			defer c.Close()
			_, _ = io.Copy(c, c)
		}()
	})
	dial := func(protocol string) *tls.Conn {
		c, err := tls.Dial("tcp", strings.TrimPrefix(n.url, "https://"), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protocol}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return c
	}
	peer := dial(StreamProtocol)
	ping := func() {
		t.Helper()
		fmt.Fprint(peer, "ping")
		if _, err := io.ReadFull(peer, make([]byte, 4)); err != nil {
			t.Fatalf("cluster stream: %v", err)
		}
	}
	ping()
	token, request := n.login("hacluster"), dial("http/1.1")
	fmt.Fprintf(request, "POST %s HTTP/1.1\r\nHost: node1\r\nCookie: token=%s\r\nContent-Type: application/json\r\n"+
		"Expect: 100-continue\r\nContent-Length: 2\r\n\r\n", api.PathRefresh, token)
	responses := bufio.NewReader(request)
	wantStatus := func(want int) {
		t.Helper()
		if r, err := http.ReadResponse(responses, nil); err != nil || r.StatusCode != want {
			t.Fatalf("response = %v, %v, want status %d", r, err, want)
		}
	}
	wantStatus(http.StatusContinue) // the handler has authenticated the caller and waits for the body

	oldest := dial("http/1.1")
	for range 5 {
		dial("http/1.1")
	}
	_ = oldest.SetReadDeadline(time.Now().Add(headerTimeout / 2))
	if _, err := io.ReadAll(oldest); os.IsTimeout(err) {
		t.Error("the oldest idle connection was not evicted")
	}
	ping()
	// Log in before the request ends. The quota is two connections, so the request's connection could evict the login
	// connection once it becomes idle.
	n.login("hacluster")
	fmt.Fprint(request, "{}")
	wantStatus(http.StatusOK)
}

type deadlineRecorder struct {
	http.ResponseWriter
	deadline time.Time
}

func (d *deadlineRecorder) SetReadDeadline(deadline time.Time) error {
	d.deadline = deadline
	return nil
}

func TestWithReadDeadline_OnlyCompleteBodyLiftsDeadline(t *testing.T) {
	for end, wantLifted := range map[error]bool{io.EOF: true, os.ErrDeadlineExceeded: false, io.ErrUnexpectedEOF: false} {
		w := &deadlineRecorder{ResponseWriter: httptest.NewRecorder()}
		_, _ = io.ReadAll(withReadDeadline(w, io.NopCloser(iotest.ErrReader(end))))
		if lifted := w.deadline.IsZero(); lifted != wantLifted {
			t.Errorf("body ends with %v: deadline lifted = %v, want %v", end, lifted, wantLifted)
		}
	}
}
