package server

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
)

// What pcs-web-ui asks for. Where its build was put on this node, it is served at
// /ui/; else our own page stands in. It asks for /managec/CLUSTER/X where pcs asks
// for /remote/X: a session may so use what the page needs, and nothing else.

const webUIPath = "/ui/"

// webUIDirs are where the build of pcs-web-ui puts its files: Debian's place, and
// that of Fedora and SUSE.
var webUIDirs = []string{"/usr/share/pcsd/public/ui", "/usr/lib/pcsd/public/ui"}

// webUIFiles serves the files of the build. The page has paths of its own, so that
// what is no file is the page.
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
	http.Redirect(w, r, pagePath, http.StatusFound)
}

func (s *Server) webUILogin(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, loginLimit)
	if err := r.ParseForm(); err != nil {
		unread(w, err)
		return
	}
	if err := s.openSession(w, r, r.PostForm.Get("username"), r.PostForm.Get("password")); err != nil {
		s.notAuthorized(w)
		return
	}
	text(w, http.StatusOK, "")
}

func (s *Server) webUILogout(w http.ResponseWriter, r *http.Request) {
	s.closeSession(w, r)
	text(w, http.StatusOK, "OK")
}

func (s *Server) importedClusters(call) answer {
	type cluster struct {
		Name string `json:"name"`
	}
	list := []cluster{}
	if name := s.Cluster.State().ClusterName; name != "" {
		list = append(list, cluster{name})
	}
	return answer{json: map[string]any{"cluster_list": list}}
}

// managedReads are the commands that the page may GET: they change nothing.
var managedReads = []string{"cluster_status", "get_cluster_properties_definition", "get_permissions"}

// managedCommands are all commands that the page has of /remote.
func managedCommands() map[string]remoteCommand {
	list := webUICommands()
	all := remoteCommands()
	for _, name := range []string{"cluster_destroy", "cluster_start", "cluster_stop", "get_permissions"} {
		list[name] = all[name]
	}
	list["permissions_save"] = remoteCommand{auth.Grant, (*Server).permissionsSave}
	list["fix_auth_of_cluster"] = remoteCommand{auth.Full, (*Server).shareHosts}
	list["send-known-hosts"] = list["fix_auth_of_cluster"]
	return list
}

// permissionsSave is set_permissions with the page's form: permissions[0][allow][read]=1.
func (s *Server) permissionsSave(c call) answer {
	type permission struct {
		Name  string            `json:"name"`
		Type  string            `json:"type"`
		Allow map[string]string `json:"allow"`
	}
	list := map[string]*permission{}
	for key := range c.Form {
		words := strings.Split(strings.TrimSuffix(strings.TrimPrefix(key, "permissions["), "]"), "][")
		if len(words) < 2 || !strings.HasPrefix(key, "permissions[") {
			continue
		}
		p := list[words[0]]
		if p == nil {
			p = &permission{Allow: map[string]string{}}
			list[words[0]] = p
		}
		switch value := c.Form.Get(key); {
		case words[1] == "name":
			p.Name = value
		case words[1] == "type":
			p.Type = value
		case words[1] == "allow" && len(words) == 3:
			p.Allow[words[2]] = value
		}
	}
	data, err := json.Marshal(map[string]any{"permissions": list})
	if err != nil {
		return failed(err.Error())
	}
	c.Form.Set("json_data", string(data))
	return s.setPermissions(c)
}

// inOwnCluster wraps a handler below /managec/{cluster}. A node manages only its own cluster.
func (s *Server) inOwnCluster(next handler) handler {
	return func(w http.ResponseWriter, r *http.Request, user auth.User) {
		if name := s.Cluster.State().ClusterName; name == "" || chi.URLParam(r, "cluster") != name {
			text(w, http.StatusNotFound, "Unknown cluster")
			return
		}
		next(w, r, user)
	}
}

// unknownManagedCommand responds to the requests below /managec/{cluster} that match no command and method.
func (s *Server) unknownManagedCommand(w http.ResponseWriter, r *http.Request) {
	if _, known := managedCommands()[chi.URLParam(r, "command")]; known {
		page(w, http.StatusMethodNotAllowed)
		return
	}
	s.notFound(w, r)
}

// managedAPI serves API v1 to pcs-web-ui.
func (s *Server) managedAPI(w http.ResponseWriter, r *http.Request, user auth.User) {
	s.commandV1(w, r, user, chi.URLParam(r, "command")+"/v1")
}

// webUICommands are those that pcsd has for its page. Another pcsd, whose page has
// this cluster too, asks for them at /remote.
func webUICommands() map[string]remoteCommand {
	list := map[string]remoteCommand{
		"cluster_status":                    {auth.Read, (*Server).clusterStatus},
		"get_cluster_properties_definition": {auth.Read, (*Server).propertyDefinitions},
	}
	maps.Copy(list, webUIDeeds())
	return list
}
