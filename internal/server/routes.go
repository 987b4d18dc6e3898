package server

import (
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/go-chi/chi/v5"

	"gpcs/internal/auth"
	"gpcs/internal/server/core"
	"gpcs/internal/server/pcsd"
	"gpcs/internal/server/pcswebui"
)

// commonMiddleware sets pcsd's security headers, limits the size and read time of the body, and logs the request. It
// never logs the query, the body or the cookies, which may contain secrets.
func (s *Server) commonMiddleware(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := s.Now()
		h := w.Header()
		h.Set("Strict-Transport-Security", "max-age=63072000")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("X-Frame-Options", "SAMEORIGIN")
		h.Set("Content-Security-Policy", "frame-ancestors 'self'; default-src 'self'")
		h.Set("X-Xss-Protection", "1; mode=block")
		h.Set("Cache-Control", "no-store, no-cache")
		h.Set("Pragma", "no-cache")
		h.Set("Referrer-Policy", "no-referrer")
		r.Body = http.MaxBytesReader(w, withReadDeadline(w, r.Body), core.MaxBody(r.URL.Path))
		recorder := &statusWriter{ResponseWriter: w}
		next.ServeHTTP(recorder, r)
		s.Log.Debug("request", "method", r.Method, "path", r.URL.Path, "from", r.RemoteAddr,
			"status", recorder.status, "took", s.Now().Sub(start).Round(time.Millisecond))
	})
}

// withReadDeadline returns a body that must be received within bodyTimeout. The deadline is lifted at the end of the
// body, so the handler itself may take longer.
func withReadDeadline(w http.ResponseWriter, body io.ReadCloser) io.ReadCloser {
	if body == nil || body == http.NoBody {
		return body
	}
	c := http.NewResponseController(w)
	_ = c.SetReadDeadline(time.Now().Add(bodyTimeout)) // fails only in tests, which have no connection
	return &boundedBody{ReadCloser: body, controller: c}
}

type boundedBody struct {
	io.ReadCloser
	controller *http.ResponseController
}

// Read lifts the deadline once the body is complete. After any other error the deadline must stay, because net/http
// goes on to read the rest of the body.
func (b *boundedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err == io.EOF {
		_ = b.controller.SetReadDeadline(time.Time{})
	}
	return n, err
}

type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController reach the connection.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// routeTable returns every route of port 2224 and the local socket.
func (s *Server) routeTable() []core.Route {
	compatible := pcsd.New(s.backend, s.RemoteNode)
	ui := pcswebui.New(compatible)
	table := slices.Concat(s.rest.Routes(), s.rest.DoctorRoutes(), s.rest.RebootRoutes(), s.rest.DrillRoutes(), s.rest.ProtectionRoutes(),
		s.rest.DatabaseRoutes(), s.rest.FileRoutes(),
		compatible.Routes(), ui.RemoteRoutes())
	if !s.DisableWebUI {
		table = slices.Concat(table, s.rest.WebUIRoutes(), ui.Routes())
	}
	return table
}

func (s *Server) newRouter() http.Handler {
	r := chi.NewRouter()
	r.Use(s.commonMiddleware)
	for _, rt := range s.routeTable() {
		h := s.backend.Protect(rt)
		if rt.Methods == nil {
			r.Handle(rt.Pattern, h)
		}
		for _, method := range rt.Methods {
			r.Method(method, rt.Pattern, h)
		}
	}
	// Only authenticated callers learn which paths exist.
	r.NotFound(s.backend.Protect(core.Route{Need: auth.None, Session: true, Handle: core.IgnoringUser(pcsd.NotFound)}))
	return r
}
