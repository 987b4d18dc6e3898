package pcsd

import (
	"slices"

	"gpcs/internal/admin/command/accesscmd"
	"gpcs/internal/base/report"
	"gpcs/internal/server/library"
)

// confirmWith returns a responder that is like TextResponse, but responds with the given text on success.
func confirmWith(text string) FormResponder {
	return func(reports report.List) Response {
		if reports.Failed() {
			return TextResponse(reports)
		}
		return Success(text)
	}
}

func (s *Server) addACLRole(c Call) Response {
	form := library.NewForm(c.Form)
	return s.RunForm(c, form, form.CreateRole(), confirmWith("Successfully added ACL role"))
}

// removeACLRoles deletes each role in a separate CIB change. Like pcsd, it continues after a role that it cannot delete.
func (s *Server) removeACLRoles(c Call) Response {
	form := library.NewForm(c.Form)
	var failures string
	for _, request := range form.DeleteRoles() {
		response := s.RunForm(c, form, request, func(reports report.List) Response {
			if reports.Failed() {
				failures += "Unable to remove role " + request.ID + ": " + ReportText(reports)
			}
			return Success("")
		})
		if response.Status != 0 {
			return response
		}
	}
	if failures != "" {
		return Failure(failures)
	}
	return Success("Successfully removed ACL roles")
}

// addACL adds a permission to a role, or assigns a role to a user or group. It creates the user or group if necessary.
func (s *Server) addACL(c Call) Response {
	form := library.NewForm(c.Form)
	request, respond := form.AddACL(), confirmWith("Successfully added permission to role")
	return s.RunForm(c, form, request, func(reports report.List) Response {
		create, isCreate := request.(accesscmd.CreateACLTarget)
		if isCreate && slices.ContainsFunc(reports, func(r report.Report) bool { return r.Code == "ID_ALREADY_EXISTS" }) {
			return s.RunForm(c, form, accesscmd.AssignRole{Role: create.Roles[0], Target: create.Target}, respond)
		}
		return respond(reports)
	})
}

func (s *Server) removeACL(c Call) Response {
	form := library.NewForm(c.Form)
	return s.RunForm(c, form, form.RemoveACL(), confirmWith("Successfully removed permission from role"))
}
