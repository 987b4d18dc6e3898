package pcswebui

import (
	"encoding/json"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path"
	"strings"

	"github.com/go-chi/chi/v5"

	"gpcs/internal/auth"
	"gpcs/internal/server/core"
	"gpcs/internal/server/pcsd"
)

// webUIPath is the URL path of pcs-web-ui. If pcs-web-ui is not installed on this node, the path redirects to the gpcs
// web UI.
//
// pcs-web-ui calls /managec/CLUSTER/X instead of the /remote/X that pcs calls. A session can therefore be limited to
// the commands that pcs-web-ui needs.

const webUIPath = "/ui/"

// webUIDirs are the directories in which pcs-web-ui is installed: the first on Debian, the second on Fedora and SUSE.
var webUIDirs = []string{"/usr/share/pcsd/public/ui", "/usr/lib/pcsd/public/ui"}

// webUIFiles serves the static files of pcs-web-ui. The application does its own routing, so any path that is not a
// file gets index.html.
func (s *Server) webUIFiles(w http.ResponseWriter, r *http.Request) {
	for _, dir := range webUIDirs {
		files := os.DirFS(s.Root.Join(dir))
		if _, err := fs.Stat(files, "index.html"); err != nil {
			continue
		}
		name := strings.TrimPrefix(path.Clean(r.URL.Path), path.Clean(webUIPath))
		name = strings.TrimPrefix(name, "/")
		if info, err := fs.Stat(files, name); err != nil || info.IsDir() {
			name = "index.html"
		}
		http.ServeFileFS(w, r, files, name)
		return
	}
	http.Redirect(w, r, core.WebUIPath, http.StatusFound)
}

func (s *Server) webUILogin(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, core.LoginLimit)
	if err := r.ParseForm(); err != nil {
		pcsd.WriteUnreadable(w, err)
		return
	}
	if err := s.OpenSession(w, r, r.PostForm.Get("username"), r.PostForm.Get("password")); err != nil {
		core.WriteUnauthenticated(w)
		return
	}
	core.WriteText(w, http.StatusOK, "")
}

func (s *Server) webUILogout(w http.ResponseWriter, r *http.Request) {
	s.CloseSession(w, r)
	core.WriteText(w, http.StatusOK, "OK")
}

func (s *Server) importedClusters(pcsd.Call) pcsd.Response {
	type cluster struct {
		Name string `json:"name"`
	}
	list := []cluster{}
	if name := s.Cluster.State().ClusterName; name != "" {
		list = append(list, cluster{name})
	}
	return pcsd.Response{JSON: map[string]any{"cluster_list": list}}
}

// managedReads are the commands below /managec that also accept GET, because they change nothing.
var managedReads = []string{"cluster_status", "get_cluster_properties_definition", "get_permissions"}

// managedCommands returns the commands below /managec/{cluster}.
func (s *Server) managedCommands() map[string]pcsd.Command {
	list := s.webUICommands()
	all := s.pcsd.Commands()
	for _, name := range []string{"cluster_destroy", "cluster_start", "cluster_stop", "get_permissions"} {
		list[name] = all[name]
	}
	list["permissions_save"] = pcsd.Command{Need: auth.Grant, Run: s.permissionsSave}
	list["fix_auth_of_cluster"] = pcsd.Command{Need: auth.Full, Run: s.shareHosts}
	list["send-known-hosts"] = list["fix_auth_of_cluster"]
	return list
}

// permissionsSave converts the form of pcs-web-ui, such as permissions[0][allow][read]=1, and calls set_permissions.
func (s *Server) permissionsSave(c pcsd.Call) pcsd.Response {
	type permission struct {
		Name  string            `json:"name"`
		Type  string            `json:"type"`
		Allow map[string]string `json:"allow"`
	}
	list := map[string]*permission{}
	for key := range c.Form {
		parts := strings.Split(strings.TrimSuffix(strings.TrimPrefix(key, "permissions["), "]"), "][")
		if len(parts) < 2 || !strings.HasPrefix(key, "permissions[") {
			continue
		}
		p := list[parts[0]]
		if p == nil {
			p = &permission{Allow: map[string]string{}}
			list[parts[0]] = p
		}
		switch value := c.Form.Get(key); {
		case parts[1] == "name":
			p.Name = value
		case parts[1] == "type":
			p.Type = value
		case parts[1] == "allow" && len(parts) == 3:
			p.Allow[parts[2]] = value
		}
	}
	data, err := json.Marshal(map[string]any{"permissions": list})
	if err != nil {
		return pcsd.Failure(err.Error())
	}
	c.Form.Set("json_data", string(data))
	return s.pcsd.SetPermissions(c)
}

// inOwnCluster wraps a handler below /managec/{cluster} so that it rejects requests for any cluster but this node's.
func (s *Server) inOwnCluster(next core.Handler) core.Handler {
	return func(w http.ResponseWriter, r *http.Request, user auth.User) {
		if name := s.Cluster.State().ClusterName; name == "" || chi.URLParam(r, "cluster") != name {
			core.WriteText(w, http.StatusNotFound, "Unknown cluster")
			return
		}
		next(w, r, user)
	}
}

// unknownManagedCommand responds to the requests below /managec/{cluster} that match no command and method.
func (s *Server) unknownManagedCommand(w http.ResponseWriter, r *http.Request) {
	if _, known := s.managedCommands()[chi.URLParam(r, "command")]; known {
		pcsd.WriteStatusPage(w, http.StatusMethodNotAllowed)
		return
	}
	pcsd.NotFound(w, r)
}

// managedAPI serves API v1 to pcs-web-ui.
func (s *Server) managedAPI(w http.ResponseWriter, r *http.Request, user auth.User) {
	s.pcsd.ServeCommandV1(w, r, user, chi.URLParam(r, "command")+"/v1")
}

// webUICommands returns the commands that exist only for pcs-web-ui. They are also served below /remote, for a pcsd on
// another host whose web UI manages this cluster.
func (s *Server) webUICommands() map[string]pcsd.Command {
	list := map[string]pcsd.Command{
		"cluster_status":                    {Need: auth.Read, Run: s.clusterStatus},
		"get_cluster_properties_definition": {Need: auth.Read, Run: s.propertyDefinitions},
	}
	maps.Copy(list, s.formCommands())
	return list
}
