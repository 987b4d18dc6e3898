package server

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/edit"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/report"
	"gpcs/internal/server/library"
)

// webUIDeeds returns the endpoints through which pcs-web-ui changes the cluster, other than API v1.
func webUIDeeds() map[string]remoteCommand {
	endpoint := func(decode func(*library.Form) command.Request, respond formResponder) remoteCommand {
		return remoteCommand{auth.Write, func(s *Server, c call) answer {
			form := library.NewForm(c.Form)
			return s.runForm(c, form, decode(form), respond)
		}}
	}
	updated, refreshed := jsonResponse(map[string]string{}, "stderr"), jsonResponse(map[string]string{"success": "true"}, "stderror")
	return map[string]remoteCommand{
		"update_resource":               endpoint((*library.Form).UpdateResource, updated),
		"update_fence_device":           endpoint((*library.Form).UpdateFenceDevice, updated),
		"resource_cleanup":              endpoint((*library.Form).Cleanup, refreshed),
		"resource_refresh":              endpoint((*library.Form).Refresh, refreshed),
		"resource_clone":                endpoint((*library.Form).Clone, textResponse),
		"resource_unclone":              endpoint((*library.Form).Unclone, textResponse),
		"resource_change_group":         endpoint((*library.Form).ChangeGroup, textResponse),
		"add_meta_attr_remote":          endpoint((*library.Form).MetaAttribute, textResponse),
		"add_node_attr_remote":          endpoint((*library.Form).NodeAttribute, textResponse),
		"set_node_utilization":          endpoint((*library.Form).NodeUtilization, textResponse),
		"set_resource_utilization":      endpoint((*library.Form).ResourceUtilization, textResponse),
		"add_constraint_remote":         endpoint((*library.Form).AddConstraint, textResponse),
		"add_constraint_rule_remote":    endpoint((*library.Form).AddRuleConstraint, textResponse),
		"remove_constraint_remote":      endpoint((*library.Form).RemoveConstraint, textResponse),
		"remove_constraint_rule_remote": endpoint((*library.Form).RemoveRule, textResponse),
		"remove_resource":               {auth.Write, (*Server).removeResources},
		"update_cluster_settings":       {auth.Write, (*Server).updateSettings},
	}
}

// formResponder turns the reports of a request into the response that pcs-web-ui expects.
type formResponder func(report.List) answer

// runForm runs the request that was decoded from a form. A nil request means that there is nothing to do.
func (s *Server) runForm(c call, form *library.Form, request command.Request, respond formResponder) answer {
	if err := form.Err(); err != nil {
		return failed(err.Error())
	}
	if request == nil {
		return respond(nil)
	}
	result, err := s.library.Execute(c.Context(), s.libraryCaller(c.user), command.Job{Request: request})
	if busy := new(api.Error); errors.As(err, &busy) {
		return answer{status: http.StatusServiceUnavailable, text: busy.Message}
	}
	if err != nil {
		return answer{status: http.StatusInternalServerError, text: err.Error()}
	}
	return respond(result.Reports)
}

// reportText returns reports as pcs prints them. pcs-web-ui offers to force a request if the text contains "--force".
func reportText(reports report.List) string {
	var text strings.Builder
	for _, r := range reports {
		text.WriteString(r.String() + "\n")
	}
	return text.String()
}

func textResponse(reports report.List) answer {
	if reports.Failed() {
		return failed(reportText(reports))
	}
	return said("")
}

// jsonResponse responds with status 200 even to a failure. The values are strings: pcsd sends lists of lines, which
// pcs-web-ui rejects as malformed.
func jsonResponse(success map[string]string, errorKey string) formResponder {
	return func(reports report.List) answer {
		if reports.Failed() {
			return answer{json: map[string]string{"error": "true", "stdout": "", errorKey: reportText(reports)}}
		}
		return answer{json: success}
	}
}

// onNodes returns a handler that applies an action to all nodes or to a named node, if the form selects them, and
// otherwise calls here.
func onNodes(action string, here func(*Server, call) answer) func(*Server, call) answer {
	return func(s *Server, c call) answer {
		if !c.Form.Has("all") && c.Form.Get("name") == "" {
			return here(s, c)
		}
		form := library.NewForm(c.Form)
		return s.runForm(c, form, form.ClusterService(action), textResponse)
	}
}

func (s *Server) removeResources(c call) answer {
	doc, err := s.readable(c.Context(), c.user, false)
	form := library.NewForm(c.Form)
	// If the CIB cannot be read, the request itself reports that.
	request := form.RemoveResources(func(id string) bool { return err != nil || cib.FindResource(doc, id) != nil })
	return s.runForm(c, form, request, textResponse)
}

// updateSettings sets cluster properties. pcs-web-ui sends every property that it shows. Unchanged ones are ignored,
// so that a user who may not change enable-acl can change the others.
func (s *Server) updateSettings(c call) answer {
	doc, err := s.Cluster.Document(c.Context(), false)
	if err != nil {
		return failed("Error: " + err.Error())
	}
	form, current := library.NewForm(c.Form), option.Read(doc, s.Now().Unix())
	changed := slices.DeleteFunc(form.Properties(), func(p edit.Pair) bool { return current.Get(p.Name) == p.Value })
	if changed.Has("enable-acl") && !s.allowed(c.user, auth.Grant) {
		return answer{status: http.StatusForbidden, text: "Permission denied"}
	}
	if len(changed) == 0 {
		return s.runForm(c, form, nil, textResponse)
	}
	return s.runForm(c, form, command.SetProperties{Values: changed, Force: form.Flag("force")}, textResponse)
}
