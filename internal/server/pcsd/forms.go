package pcsd

import (
	"errors"
	"net/http"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/server/library"
)

// FormResponder turns the reports of a request into the response that pcs-web-ui expects.
type FormResponder func(report.List) Response

// RunForm runs the request that was decoded from a form. A nil request means that there is nothing to do.
func (s *Server) RunForm(c Call, form *library.Form, request command.Request, respond FormResponder) Response {
	if err := form.Err(); err != nil {
		return Failure(err.Error())
	}
	if request == nil {
		return respond(nil)
	}
	result, err := s.Library.Execute(c.Context(), s.LibraryCaller(c.User), command.Job{Request: request})
	if busy := new(api.Error); errors.As(err, &busy) {
		return Response{Status: http.StatusServiceUnavailable, Text: busy.Message}
	}
	if err != nil {
		return Response{Status: http.StatusInternalServerError, Text: err.Error()}
	}
	return respond(result.Reports)
}

// ReportText returns reports as pcs prints them. pcs-web-ui offers to force a request if the text contains "--force".
func ReportText(reports report.List) string {
	var text strings.Builder
	for _, r := range reports {
		text.WriteString(r.String() + "\n")
	}
	return text.String()
}

// TextResponse responds to a failure with status 400 and the reports.
func TextResponse(reports report.List) Response {
	if reports.Failed() {
		return Failure(ReportText(reports))
	}
	return Success("")
}

// onNodes returns a handler that applies an action to the nodes that the form selects: all nodes, or a named node. If
// the form selects none, the handler calls local.
func (s *Server) onNodes(action string, local func(Call) Response) func(Call) Response {
	return func(c Call) Response {
		if !c.Form.Has("all") && c.Form.Get("name") == "" {
			return local(c)
		}
		form := library.NewForm(c.Form)
		return s.RunForm(c, form, form.ClusterService(action), TextResponse)
	}
}
