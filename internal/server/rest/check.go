package rest

import (
	"net/http"

	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/server/core"
)

// checkChange applies a request to a copy of the CIB, under the ACLs of the user. It stores nothing.
func (s *Server) checkChange(r *http.Request, user auth.User, request cib.Request) (any, error) {
	doc, err := s.Cluster.Document(r.Context(), false)
	if err != nil {
		return nil, err
	}
	request.As = option.Restricted(doc, core.ActingAs(user))
	_, err = cib.Apply(doc, request, "")
	return struct{}{}, err
}
