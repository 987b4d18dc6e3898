package rest

import (
	"fmt"
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/server/library"
)

// commandLines returns the pcs command line of each command in the request. It does not read or change the cluster.
func commandLines(r *http.Request, _ auth.User, request api.CommandLinesRequest) (any, error) {
	if count := len(request.Commands); count > api.MaxCommandLines {
		return nil, &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf(
			"the request has %d commands, and the limit is %d. Send several requests", count, api.MaxCommandLines)}
	}
	response := api.CommandLines{Lines: make([]string, len(request.Commands))}
	for i, item := range request.Commands {
		c, call, err := parseCommandRequest(r.Context(), item)
		if err != nil {
			return nil, err
		}
		response.Lines[i], _ = library.CommandLine(c, call) // a query has no command line
	}
	return response, nil
}
