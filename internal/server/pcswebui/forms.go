package pcswebui

import (
	"net/http"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/server/library"
	"gpcs/internal/server/pcsd"
)

// formCommands returns the endpoints through which pcs-web-ui changes the cluster, other than API v1.
func (s *Server) formCommands() map[string]pcsd.Command {
	endpoint := func(decode func(*library.Form) command.Request, respond pcsd.FormResponder) pcsd.Command {
		return pcsd.Command{Need: auth.Write, Run: func(c pcsd.Call) pcsd.Response {
			form := library.NewForm(c.Form)
			return s.pcsd.RunForm(c, form, decode(form), respond)
		}}
	}
	updated, refreshed := jsonResponse(map[string]string{}, "stderr"), jsonResponse(map[string]string{"success": "true"}, "stderror")
	return map[string]pcsd.Command{
		"update_resource":               endpoint((*library.Form).UpdateResource, updated),
		"update_fence_device":           endpoint((*library.Form).UpdateFenceDevice, updated),
		"resource_cleanup":              endpoint((*library.Form).Cleanup, refreshed),
		"resource_refresh":              endpoint((*library.Form).Refresh, refreshed),
		"resource_clone":                endpoint((*library.Form).Clone, pcsd.TextResponse),
		"resource_unclone":              endpoint((*library.Form).Unclone, pcsd.TextResponse),
		"resource_change_group":         endpoint((*library.Form).ChangeGroup, pcsd.TextResponse),
		"add_meta_attr_remote":          endpoint((*library.Form).MetaAttribute, pcsd.TextResponse),
		"add_node_attr_remote":          endpoint((*library.Form).NodeAttribute, pcsd.TextResponse),
		"set_node_utilization":          endpoint((*library.Form).NodeUtilization, pcsd.TextResponse),
		"set_resource_utilization":      endpoint((*library.Form).ResourceUtilization, pcsd.TextResponse),
		"add_constraint_remote":         endpoint((*library.Form).AddConstraint, pcsd.TextResponse),
		"add_constraint_rule_remote":    endpoint((*library.Form).AddRuleConstraint, pcsd.TextResponse),
		"remove_constraint_remote":      endpoint((*library.Form).RemoveConstraint, pcsd.TextResponse),
		"remove_constraint_rule_remote": endpoint((*library.Form).RemoveRule, pcsd.TextResponse),
		"remove_resource":               {Need: auth.Write, Run: s.removeResources},
		"update_cluster_settings":       {Need: auth.Write, Run: s.updateSettings},
	}
}

// jsonResponse responds with status 200 even to a failure. The values are strings: pcsd sends lists of lines, which
// pcs-web-ui rejects as malformed.
func jsonResponse(success map[string]string, errorKey string) pcsd.FormResponder {
	return func(reports report.List) pcsd.Response {
		if reports.Failed() {
			return pcsd.Response{JSON: map[string]string{"error": "true", "stdout": "", errorKey: pcsd.ReportText(reports)}}
		}
		return pcsd.Response{JSON: success}
	}
}

func (s *Server) removeResources(c pcsd.Call) pcsd.Response {
	doc, err := s.Readable(c.Context(), c.User, false)
	form := library.NewForm(c.Form)
	// If the CIB cannot be read, running the request reports the error.
	request := form.RemoveResources(func(id string) bool { return err != nil || cib.FindResource(doc, id) != nil })
	return s.pcsd.RunForm(c, form, request, pcsd.TextResponse)
}

// updateSettings sets cluster properties. pcs-web-ui sends every property that it shows. Unchanged ones are ignored,
// so that a user who may not change enable-acl can change the others.
func (s *Server) updateSettings(c pcsd.Call) pcsd.Response {
	doc, err := s.Cluster.Document(c.Context(), false)
	if err != nil {
		return pcsd.Failure("Error: " + err.Error())
	}
	form, current := library.NewForm(c.Form), option.Read(doc, s.Now().Unix())
	changed := slices.DeleteFunc(form.Properties(), func(p edit.Pair) bool { return current.Get(p.Name) == p.Value })
	if changed.Has("enable-acl") && !s.Allowed(c.User, auth.Grant) {
		return pcsd.Response{Status: http.StatusForbidden, Text: "Permission denied"}
	}
	if len(changed) == 0 {
		return s.pcsd.RunForm(c, form, nil, pcsd.TextResponse)
	}
	return s.pcsd.RunForm(c, form, configcmd.SetProperties{Values: changed, Force: form.Flag("force")}, pcsd.TextResponse)
}
