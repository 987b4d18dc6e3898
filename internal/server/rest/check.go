package rest

import (
	"net/http"

	"gpcs/internal/auth"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/server/core"
)

// checkChange applies a request to a copy of the CIB, under the ACLs of the user. It stores nothing.
func (s *Server) checkChange(r *http.Request, user auth.User, request txn.Request) (any, error) {
	doc, err := s.Cluster.Document(r.Context(), false)
	if err != nil {
		return nil, err
	}
	request.As = option.Restricted(doc, core.ActingAs(user))
	_, err = txn.Apply(doc, request, "")
	return struct{}{}, err
}
