package core

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"

	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/conf"
)

// This file masks secrets in the responses to web UI sessions. Protect passes every such response through a
// maskingWriter, so a handler cannot reveal a secret of the CIB by mistake.

// maskingForSessions returns the handler of a route, with the secrets masked if the request has a session cookie.
func (b *Backend) maskingForSessions(rt *Route) Handler {
	return func(w http.ResponseWriter, r *http.Request, user auth.User) {
		if !rt.Session || SessionKey(r) == "" {
			rt.Handle(w, r, user)
			return
		}
		masking := &maskingWriter{ResponseWriter: w, masker: func() *responseMasker { return b.responseMasker(r.Context()) }}
		rt.Handle(masking, r.WithContext(context.WithValue(r.Context(), maskedKey{}, true)), user)
		masking.finish()
	}
}

type maskedKey struct{}

// IsMasked reports whether ctx belongs to a request whose response has its secrets masked.
func IsMasked(ctx context.Context) bool { return ctx.Value(maskedKey{}) != nil }

// responseMasker masks the secrets of one version of the CIB and of corosync.conf.
type responseMasker struct {
	doc     *cib.Document // nil until cluster services have run
	version cib.Version
	// corosyncConf is the text of the file. The commands of its heuristics can contain passwords.
	corosyncConf []byte
	filter       *redact.Filter
	// clean holds the ETags of the responses in which nothing had to be masked, so that a cached response is checked
	// only once, however many clients request it.
	clean sync.Map
}

// responseMasker returns the masker for this node's current CIB.
func (b *Backend) responseMasker(ctx context.Context) *responseMasker {
	m := &responseMasker{}
	if doc, err := b.Cluster.Document(context.WithoutCancel(ctx), true); err == nil && doc != nil {
		m.doc, m.version = doc, doc.Version()
	}
	m.corosyncConf, _ = os.ReadFile(b.Root.CorosyncConf()) // no handler can reveal a file that is unreadable
	if last := b.masker.Load(); last != nil {
		if m.doc == nil { // cluster services have stopped, so the secrets of the last CIB are the best that is known
			m.doc, m.version = last.doc, last.version
		}
		if last.doc == m.doc && last.version == m.version && bytes.Equal(last.corosyncConf, m.corosyncConf) {
			return last
		}
	}
	secrets := b.Secrets(ctx, m.doc)
	if cluster, err := conf.ParseCorosync(m.corosyncConf); err == nil && cluster.Device() != nil {
		for _, command := range cluster.Device().Heuristic {
			secrets.LearnParameter("command", command)
		}
	}
	m.filter = secrets.Filter()
	b.masker.Store(m)
	return m
}

// maskingWriter holds back a response until the handler flushes or returns, and then sends it with its secrets masked.
// A handler that streams must flush only after whole lines.
type maskingWriter struct {
	http.ResponseWriter
	masker func() *responseMasker

	status    int // 0 until the handler sets it
	pending   bytes.Buffer
	streaming bool // the header has been sent
}

func (w *maskingWriter) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
}

func (w *maskingWriter) Write(data []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	if w.Header().Get("Content-Type") == ArchiveType {
		w.startStream()
		return w.ResponseWriter.Write(data)
	}
	return w.pending.Write(data)
}

// ArchiveType is the content type of a cluster report. Protect cannot mask an archive, so its files must be masked.
const ArchiveType = "application/x-tar"

// Unwrap lets http.ResponseController set the deadlines of the connection.
func (w *maskingWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *maskingWriter) startStream() {
	if !w.streaming {
		w.WriteHeader(http.StatusOK)
		w.ResponseWriter.WriteHeader(w.status)
		w.streaming = true
	}
}

// FlushError sends the lines that were written so far. http.ResponseController calls it.
func (w *maskingWriter) FlushError() error {
	w.startStream()
	if err := w.sendLines(); err != nil {
		return err
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// sendLines sends the pending part of a stream of server-sent events.
func (w *maskingWriter) sendLines() error {
	if w.pending.Len() == 0 {
		return nil
	}
	filter := sync.OnceValue(func() *redact.Filter { return w.masker().filter })
	var out strings.Builder
	for line := range strings.Lines(w.pending.String()) {
		if data, ok := strings.CutPrefix(line, "data: "); ok {
			line = "data: " + string(filter().Body([]byte(strings.TrimSuffix(data, "\n")))) + "\n"
		} else if w.Header().Get("Content-Type") != EventStreamType {
			line = filter().Message(line)
		}
		out.WriteString(line)
	}
	w.pending.Reset()
	_, err := io.WriteString(w.ResponseWriter, out.String())
	return err
}

// EventStreamType is the content type of server-sent events.
const EventStreamType = "text/event-stream; charset=utf-8"

// finish sends the rest of the response.
func (w *maskingWriter) finish() {
	if w.streaming {
		_ = w.sendLines() // the client may have disconnected
		return
	}
	body := w.pending.Bytes()
	if len(body) > 0 {
		body = w.masker().mask(w.Header(), body)
	}
	w.startStream()
	_, _ = w.ResponseWriter.Write(body) // the client may have disconnected
}

// mask returns a complete response body with its secrets masked. If that changes the body, mask removes the header
// fields that describe the original.
func (m *responseMasker) mask(header http.Header, body []byte) []byte {
	etag := header.Get("ETag")
	if _, checked := m.clean.Load(etag); checked {
		return body
	}
	plain := body
	if header.Get("Content-Encoding") == "gzip" {
		plain = gunzip(body)
	}
	masked := m.filter.Body(plain)
	if len(plain) > 0 && bytes.Equal(masked, plain) {
		if etag != "" {
			m.clean.Store(etag, true)
		}
		return body
	}
	for _, name := range []string{"ETag", "Content-Length", "Content-Encoding"} {
		header.Del(name)
	}
	return masked
}

// gunzip returns as much of the compressed data as it can read.
func gunzip(data []byte) []byte {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil
	}
	plain, _ := io.ReadAll(r) // the handlers write only valid data
	return plain
}
