package rest

import (
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib/option"
	"gpcs/internal/server/core"
)

func (s *Server) acknowledge(r *http.Request, user auth.User, request api.AcknowledgeRequest) (any, error) {
	if err := s.refuseRestricted(r, user); err != nil {
		return nil, err
	}
	request.User = author(user, request.User)
	return s.Cluster.Acknowledge(request)
}

func (s *Server) testAlert(r *http.Request, user auth.User, request api.AlertTestRequest) (any, error) {
	if err := s.refuseRestricted(r, user); err != nil {
		return nil, err
	}
	return s.Cluster.TestAlert(r.Context(), request)
}

// refuseRestricted returns an error if ACLs apply to the user. No ACL covers the incidents, which concern the whole cluster.
func (s *Server) refuseRestricted(r *http.Request, user auth.User) error {
	doc, err := s.Cluster.Document(r.Context(), true)
	if err == nil && option.Restricted(doc, core.ACLSubject(user)) != nil {
		return &api.Error{Code: api.CodeDenied, Message: "this request is not available to a user who is restricted by ACLs"}
	}
	return err
}
