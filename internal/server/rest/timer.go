package rest

import (
	"fmt"
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/unitname"
)

// maxTimerRunText limits the texts of a request, which become part of the CIB.
const maxTimerRunText = 1000

func (s *Server) reportTimerRun(r *http.Request, user auth.User, run api.TimerRun) (any, error) {
	if err := s.refuseRestricted(r, user); err != nil {
		return nil, err
	}
	text := run.Timer + run.Invocation + run.Failure
	if !unitname.IsTimer(run.Timer) || run.Invocation == "" || len(text) > maxTimerRunText || printable.Line(text) != text {
		return nil, &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf(
			"the request needs a timer unit and an invocation, and is limited to %d bytes of printable text", maxTimerRunText)}
	}
	return s.Cluster.ReportTimerRun(r.Context(), run)
}
