package server

import (
	"context"
	"net/http"
	"strings"

	"gpcs/internal/server/core"
	"gpcs/internal/server/profile"
)

// withProfiles adds the runtime profiles to the handler of the local socket. They are not in the route table, so no
// token, session or permission gives access to them. Profiles in progress are aborted when ctx ends.
func (s *Server) withProfiles(ctx context.Context, next http.Handler) http.Handler {
	profiles := profile.NewHandler(ctx)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !strings.HasPrefix(r.URL.Path, profile.Prefix):
			next.ServeHTTP(w, r)
		case !core.AdmitLocalRoot(r):
			http.Error(w, "only root may read profiles", http.StatusForbidden)
		default:
			s.Log.Info("profile requested", "path", r.URL.Path)
			profiles.ServeHTTP(w, r)
		}
	})
}
