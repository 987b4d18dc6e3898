package healthd

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"gpcs/internal/base/connlimit"
	"gpcs/internal/cib/model"
)

const (
	// requestTimeout limits the time to read a request, and the time to write the response.
	requestTimeout = 10 * time.Second
	maxHeaderBytes = 8 << 10
)

// roles maps the part of a path after the resource ID to the requested role.
var roles = map[string]model.Role{
	"": model.RoleStarted, "promoted": model.RolePromoted, "unpromoted": model.RoleUnpromoted,
}

// serveHTTP serves requests in the background. The returned function closes the listener and all connections.
func (s *Service) serveHTTP(l net.Listener) (stop func()) {
	server := &http.Server{Handler: http.HandlerFunc(s.respond), ReadTimeout: requestTimeout,
		WriteTimeout: requestTimeout, MaxHeaderBytes: maxHeaderBytes,
		ErrorLog: slog.NewLogLogger(s.opts.Log.Handler(), slog.LevelDebug),
		// net/http would respond to "OPTIONS *" with 200.
		DisableGeneralOptionsHandler: true}
	server.SetKeepAlivesEnabled(false)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(connlimit.New(l, connlimit.Health, s.opts.Log)) // a portSet fails only when it is closed
	}()
	return func() {
		_ = server.Close()
		<-done
	}
}

// respond handles one request. It uses no http.ServeMux, because load balancers count its redirects as a success.
func (s *Service) respond(w http.ResponseWriter, r *http.Request) {
	status := http.StatusServiceUnavailable
	resource, roleName, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	role, isRole := roles[roleName]
	local, _ := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	switch {
	case r.Method != http.MethodGet && r.Method != http.MethodHead && r.Method != http.MethodOptions:
		status = http.StatusMethodNotAllowed
		w.Header().Set("Allow", "GET, HEAD, OPTIONS")
	case isRole && local != nil && s.serves(local.Port, resource, role):
		status = http.StatusOK
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, http.StatusText(status)+"\n") // a load balancer may close after the status line
}
