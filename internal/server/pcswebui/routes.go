package pcswebui

import (
	"maps"
	"net/http"
	"slices"

	"gpcs/internal/auth"
	"gpcs/internal/server/core"
	"gpcs/internal/server/pcsd"
)

// Server serves the routes of pcs-web-ui.
type Server struct {
	*core.Backend
	pcsd *pcsd.Server
}

// New returns the pcs-web-ui API of a node. It shares commands with the node's pcsd API.
func New(remote *pcsd.Server) *Server { return &Server{Backend: remote.Backend, pcsd: remote} }

// RemoteRoutes returns the commands of pcs-web-ui below /remote, where the pcsd of another host calls them.
func (s *Server) RemoteRoutes() []core.Route { return s.pcsd.RemoteRoutes(s.webUICommands()) }

// Routes returns the routes that pcs-web-ui uses.
func (s *Server) Routes() []core.Route {
	const cluster = "/managec/{cluster}/"
	table := []core.Route{
		{Methods: core.MethodGet, Pattern: "/imported-cluster-list", Need: auth.None, Handle: s.pcsd.FormHandler(s.importedClusters)},
		{Methods: core.MethodGet, Pattern: "/manage/check_auth_against_nodes", Need: auth.None, Handle: s.pcsd.FormHandler(s.checkNodes)},
		{Methods: core.MethodGet, Pattern: "/manage/can-add-cluster-or-nodes", Need: auth.Super, Handle: s.pcsd.FormHandler(s.checkCanAdd)},
		{Methods: core.MethodPost, Pattern: "/manage/auth_gui_against_nodes", Need: auth.Full, Handle: s.pcsd.FormHandler(pcsd.WithJSON(s.authNodes))},
		{Methods: core.MethodPost, Pattern: "/manage/send-known-hosts-to-node", Need: auth.Super, Handle: s.pcsd.FormHandler(s.sendKnownHosts)},
		{Methods: core.MethodPost, Pattern: "/manage/api/v1/cluster-setup", Need: auth.Super, Handle: s.pcsd.FormHandler(s.setupCluster)},
		{Methods: core.MethodPost, Pattern: "/manage/api/v1/cluster-setup/v1", Need: auth.Super, Handle: s.pcsd.FormHandler(s.setupCluster)},
		{Methods: core.MethodPost, Pattern: "/manage/existingcluster", Need: auth.Super, Handle: s.pcsd.FormHandler(s.rememberCluster)},
		{Methods: core.MethodPost, Pattern: "/manage/remember-cluster", Need: auth.Super, Handle: s.pcsd.FormHandler(s.rememberCluster)},
		{Methods: core.MethodPost, Pattern: "/manage/removecluster", Need: auth.Super, Handle: s.pcsd.FormHandler(s.removeCluster)},
		{Pattern: cluster + "{command}", Need: auth.None, Handle: s.inOwnCluster(core.IgnoringUser(s.unknownManagedCommand))},
		{Methods: core.MethodPost, Pattern: cluster + "api/v1/{command}", Need: core.PerCommand, Format: pcsd.FormatV1, Handle: s.inOwnCluster(s.managedAPI)},
		{Methods: core.MethodPost, Pattern: cluster + "api/v1/{command}/v1", Need: core.PerCommand, Format: pcsd.FormatV1, Handle: s.inOwnCluster(s.managedAPI)},
	}
	commands := s.managedCommands()
	for _, name := range slices.Sorted(maps.Keys(commands)) {
		c, methods := commands[name], core.MethodPost
		if slices.Contains(managedReads, name) {
			methods = core.MethodGetPost
		}
		table = append(table, core.Route{Methods: methods, Pattern: cluster + name, Need: c.Need, Handle: s.inOwnCluster(s.pcsd.FormHandler(c.Run))})
	}
	for i := range table {
		table[i].Session = true
	}
	return append(table,
		core.Route{Methods: core.MethodGet, Pattern: "/ui", Need: core.Public,
			Handle: core.IgnoringUser(http.RedirectHandler(webUIPath, http.StatusFound).ServeHTTP)},
		core.Route{Methods: core.MethodGet, Pattern: webUIPath + "*", Need: core.Public, Handle: core.IgnoringUser(s.webUIFiles)},
		core.Route{Methods: core.MethodPost, Pattern: webUIPath + "login", Need: core.Public, Handle: core.IgnoringUser(s.webUILogin)},
		core.Route{Methods: core.MethodGet, Pattern: webUIPath + "logout", Need: core.Public, Handle: core.IgnoringUser(s.webUILogout)})
}
