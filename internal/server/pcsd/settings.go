package pcsd

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/server/core"
)

// choice is an option that pcs-web-ui offers in its permission form.
type choice struct {
	Code        string `json:"code"`
	Label       string `json:"label"`
	Description string `json:"description"`
}

func permissionChoices() []choice {
	return []choice{
		{"read", "Read", "Allows to view cluster settings"},
		{"write", "Write", "Allows to modify cluster settings except permissions and ACLs"},
		{"grant", "Grant", "Allows to modify cluster permissions and ACLs"},
		{"full", "Full", "Allows unrestricted access to a cluster except for adding nodes"},
	}
}

func (s *Server) getPermissions(Call) Response {
	list, err := auth.Permissions(s.Root)
	if err != nil {
		return Failure("Unable to read permissions: " + core.ReasonOf(err))
	}
	return Response{JSON: map[string]any{
		"user_types":               []choice{{"user", "User", ""}, {"group", "Group", ""}},
		"permission_types":         permissionChoices(),
		"permissions_dependencies": map[string]any{"also_allows": map[string][]string{"write": {"read"}, "full": {"read", "write", "grant"}}},
		"users_permissions":        list,
	}}
}

// SetPermissions replaces all permissions. Only a user with the full permission can grant or revoke the full
// permission, so users cannot escalate their own access.
func (s *Server) SetPermissions(c Call) Response {
	var request struct {
		Permissions map[string]struct {
			Name  string            `json:"name"`
			Type  string            `json:"type"`
			Allow map[string]string `json:"allow"`
		} `json:"permissions"`
	}
	if json.Unmarshal([]byte(c.Form.Get("json_data")), &request) != nil {
		return Response{Status: 400, JSON: map[string]string{"status": "bad_json"}}
	}
	list := []auth.Permission{}
	for _, key := range slices.Sorted(maps.Keys(request.Permissions)) {
		r := request.Permissions[key]
		p := auth.Permission{Type: r.Type, Name: strings.TrimSpace(r.Name), Allow: []string{}}
		for _, kind := range slices.Sorted(maps.Keys(r.Allow)) {
			if r.Allow[kind] == "1" {
				p.Allow = append(p.Allow, kind)
			}
		}
		if problem := p.Problem(list); problem != "" {
			return Failure(problem)
		}
		list = append(list, p)
	}
	return s.savePermissions(c, list)
}

func (s *Server) savePermissions(c Call, list []auth.Permission) Response {
	var entries []string
	for _, p := range list {
		entries = append(entries, p.Type+" "+p.Name+": "+p.Levels())
	}
	record := api.CommandRecord{Client: "pcsd", Command: "set_permissions (" + strings.Join(entries, "; ") + ")"}
	err, _ := s.ChangePermissions(c.Context(), c.User, record, func([]auth.Permission) []auth.Permission { return list })
	switch {
	case errors.As(err, new(*core.Denial)):
		return forbidden(err)
	case errors.Is(err, auth.ErrNeedsFull):
		return Response{Status: 403, Text: "Permission denied\nOnly hacluster and users with Full permission can grant or revoke Full permission."}
	case err != nil:
		return Failure("Unable to save permissions: " + core.ReasonOf(err))
	}
	s.Log.Info("permissions changed", "user", c.User.Name, "from", c.RemoteAddr)
	return Success("Permissions saved")
}

// importSettings saves another node's permissions if they are newer, and returns pcsd's result code. A copy that
// this node already has is accepted too, because the node may have fetched it while it was being sent.
func (s *Server) importSettings(text string, force bool) string {
	theirs, err := auth.ParseSettings([]byte(text))
	if err != nil {
		return "error"
	}
	result := "accepted"
	err = auth.UpdateSettings(s.Root, func(ours auth.Settings, err error) (*auth.Settings, error) {
		if err == nil && !force && theirs.Version <= ours.Version {
			if theirs.Version < ours.Version || !theirs.SameContent(ours) {
				result = "rejected"
			}
			return nil, nil
		}
		return &theirs, nil
	})
	if err != nil {
		s.Log.Error("failed to save permissions", "err", err)
		return "error"
	}
	return result
}

// setSyncOptions acknowledges the requests with which pcs controls pcsd's sync thread. The requests are ignored,
// because pausing the synchronization would let a node keep revoked permissions.
func (s *Server) setSyncOptions(c Call) Response {
	options := map[string]string{"sync_thread_pause": "paused", "sync_thread_resume": "resumed", "sync_thread_disable": "disabled",
		"sync_thread_enable": "enabled"}
	var replies []string
	for name, done := range options {
		if c.Form.Has(name) {
			replies = append(replies, "sync thread "+done)
		}
	}
	if len(replies) != 1 {
		return Failure("Exactly one option has to be specified")
	}
	return Response{Text: replies[0]}
}

// setCerts refuses to install the shared certificate that "pcs pcsd sync-certificates" sends. Each node has its own
// certificate, which the other nodes pin.
func (s *Server) setCerts(c Call) Response {
	cert, key := c.Form.Get("ssl_cert"), c.Form.Get("ssl_key")
	switch {
	case cert == "" && key == "":
		return Success("success")
	case key == "":
		return Failure("cannot save ssl certificate without ssl key")
	case cert == "":
		return Failure("cannot save ssl key without ssl certificate")
	}
	if _, err := tls.X509KeyPair([]byte(cert), []byte(key)); err != nil {
		return Failure("Invalid certificate: " + err.Error())
	}
	return Failure("a shared certificate is not supported, because each node is identified by its own certificate. Nothing was changed")
}
