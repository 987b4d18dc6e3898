package rest

import (
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/server/core"
)

// getSession returns the caller, if there is one, and the names of the node and the cluster for the login page.
func (s *Server) getSession(w http.ResponseWriter, _ *http.Request, user auth.User) {
	s.writeSession(w, user)
}

func (s *Server) writeSession(w http.ResponseWriter, user auth.User) {
	state := s.Cluster.State()
	session := api.Session{User: user.Name, Permissions: []string{}, Node: state.Node, Cluster: state.ClusterName}
	for _, level := range []auth.Level{auth.Read, auth.Write, auth.Grant, auth.Full} {
		if user.Name != "" && s.Allowed(user, level) {
			session.Permissions = append(session.Permissions, string(level))
		}
	}
	writeJSON(w, http.StatusOK, session)
}

func (s *Server) postSession(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, core.LoginLimit)
	var login api.Login
	if err := decode(r, &login, ignoreUnknown); err != nil {
		s.writeError(w, r, err)
		return
	}
	if err := s.OpenSession(w, r, login.User, login.Password); err != nil {
		writeJSON(w, http.StatusUnauthorized, err)
		return
	}
	user, err := auth.LookUp(s.Root, login.User)
	if err != nil {
		s.writeError(w, r, err)
		return
	}
	s.writeSession(w, user)
}

func (s *Server) deleteSession(w http.ResponseWriter, r *http.Request) {
	s.CloseSession(w, r)
	writeJSON(w, http.StatusOK, struct{}{})
}
