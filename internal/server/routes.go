package server

import (
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/go-chi/chi/v5"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/web"
)

// Values of route.methods.
var (
	methodGet     = []string{http.MethodGet}
	methodPost    = []string{http.MethodPost}
	methodDelete  = []string{http.MethodDelete}
	methodGetPost = []string{http.MethodGet, http.MethodPost}
)

// routeTable returns every route of port 2224 and the local socket.
func (s *Server) routeTable() []route {
	table := slices.Concat(s.nativeRoutes(), s.pcsdRoutes())
	if !s.NoPage {
		table = slices.Concat(table, s.webUIRoutes(), s.pcsWebUIRoutes())
	}
	return table
}

func (s *Server) newRouter() http.Handler {
	r := chi.NewRouter()
	r.Use(s.guard)
	for _, rt := range s.routeTable() {
		h := s.protect(rt)
		if rt.methods == nil {
			r.Handle(rt.pattern, h)
		}
		for _, method := range rt.methods {
			r.Method(method, rt.pattern, h)
		}
	}
	// Only authenticated callers learn which paths exist.
	r.NotFound(s.protect(route{need: auth.None, session: true, handle: ignoringUser(s.notFound)}))
	return r
}

// nativeRoutes returns the routes of /api/gpcs/v1 and /metrics.
func (s *Server) nativeRoutes() []route {
	table := []route{
		{methods: methodGet, pattern: api.PathCIB, need: auth.Read, handle: s.native(s.getCIB)},
		{methods: methodPost, pattern: api.PathChange, need: auth.Write, handle: s.native(asked(s.changeCIB))},
		{methods: methodGet, pattern: api.PathMetrics, need: auth.Read, scope: auth.ScopeMetrics, handle: s.native(s.getMetrics)},
		// Without the full permission, users can list and revoke only their own tokens.
		{methods: methodGet, pattern: api.PathTokens, need: auth.None, handle: s.native(s.listTokens)},
		{methods: methodPost, pattern: api.PathRevokeTokens, need: auth.None, handle: s.native(asked(s.revokeTokens))},
		{methods: methodPost, pattern: api.PathTokens, need: auth.Super, handle: s.native(asked(s.createToken))},
		{methods: methodPost, pattern: api.PathRotateToken, need: auth.Full, handle: s.native(s.rotateToken)},

		{methods: methodGet, pattern: openAPIPath, need: auth.None, session: true, handle: serveOpenAPI},
		{methods: methodGet, pattern: api.PathState, need: auth.Read, session: true, handle: s.native(s.getState)},
		{methods: methodPost, pattern: api.PathCluster, need: auth.Write, session: true, handle: s.native(asked(s.clusterCommand))},
		{methods: methodPost, pattern: api.PathRefresh, need: auth.Write, session: true, handle: s.native(asked(s.refresh))},
		{methods: methodPost, pattern: api.PathFence, need: auth.Full, session: true, handle: s.native(asked(s.fence))},
		{methods: methodGet, pattern: api.PathIdle, need: auth.Read, session: true, handle: s.native(s.idle)},
		{methods: methodGet, pattern: api.PathEvents, need: auth.Read, session: true, handle: s.native(s.events)},
		{methods: methodGet, pattern: api.PathReport, need: auth.Full, session: true, handle: s.native(s.getReport)},
		{methods: methodGet, pattern: api.PathStatus, need: auth.Read, session: true, handle: s.native(s.getStatus)},
		{methods: methodGet, pattern: api.PathConfig, need: auth.Read, session: true, handle: s.native(s.getConfig)},
		{methods: methodGet, pattern: api.PathWhy, need: auth.Read, session: true, handle: s.native(s.getWhy)},
		{methods: methodGet, pattern: api.PathHistory, need: auth.Read, session: true, handle: s.native(s.getHistory)},
		{methods: methodGet, pattern: api.PathMoment, need: auth.Read, session: true, handle: s.native(s.getMoment)},
		{methods: methodGet, pattern: api.PathBlame, need: auth.Read, session: true, handle: s.native(s.getBlame)},
		{methods: methodGet, pattern: api.PathAgents, need: auth.Read, session: true, handle: s.native(s.getAgents)},
		{methods: methodGet, pattern: api.PathAgent, need: auth.Read, session: true, handle: s.native(s.getAgent)},
		{methods: methodPost, pattern: api.PathPlan, need: auth.Read, session: true, handle: s.native(asked(s.plan))},
		{methods: methodPost, pattern: api.PathWhatIf, need: auth.Read, session: true, handle: s.native(asked(s.whatIf))},
		// The command needs its own permission in addition.
		{methods: methodPost, pattern: api.PathDo, need: auth.Read, session: true, handle: s.native(asked(s.perform))},
	}
	for i := range table {
		table[i].format = formatNative
	}
	return table
}

// pcsdRoutes returns the routes that pcs and other pcsd clients use. None of them accepts a session.
func (s *Server) pcsdRoutes() []route {
	table := []route{
		{pattern: "/remote/auth", need: public, handle: ignoringUser(s.login)},
		{pattern: "/remote/{command}", need: auth.None, handle: ignoringUser(s.unknownRemoteCommand)},
		{pattern: "/run_pcs", need: perCommand, format: formatRunPCS, handle: ignoringUser(s.runPCS)},
		{pattern: "/api/v1/*", need: perCommand, format: formatV1, handle: ignoringUser(s.apiV1)},
		{pattern: "/api/v2/task/{verb}", need: perCommand, format: formatV2, handle: ignoringUser(s.apiV2)},
	}
	commands := remoteCommands()
	for _, name := range slices.Sorted(maps.Keys(commands)) {
		c := commands[name]
		table = append(table, route{methods: methodGetPost, pattern: "/remote/" + name, need: c.need, handle: s.form(c.run)})
	}
	return table
}

// webUIRoutes returns the routes of the gpcs web UI's files and login.
func (s *Server) webUIRoutes() []route {
	redirect := ignoringUser(http.RedirectHandler(pagePath, http.StatusFound).ServeHTTP)
	return []route{
		{methods: methodGet, pattern: "/", need: public, handle: redirect},
		{methods: methodGet, pattern: "/gpcs", need: public, handle: redirect},
		{pattern: pagePath + "*", need: public, handle: ignoringUser(web.Handler(pagePath).ServeHTTP)},
		{methods: methodGet, pattern: api.PathSession, need: optional, session: true, handle: ignoringUser(s.getSession)},
		{methods: methodPost, pattern: api.PathSession, need: public, handle: ignoringUser(s.postSession)},
		{methods: methodDelete, pattern: api.PathSession, need: auth.None, session: true, format: formatNative,
			handle: ignoringUser(s.deleteSession)},
	}
}

// pcsWebUIRoutes returns the routes that pcs-web-ui uses.
func (s *Server) pcsWebUIRoutes() []route {
	const cluster = "/managec/{cluster}/"
	table := []route{
		{methods: methodGet, pattern: "/imported-cluster-list", need: auth.None, handle: s.form((*Server).importedClusters)},
		{methods: methodGet, pattern: "/manage/check_auth_against_nodes", need: auth.None, handle: s.form((*Server).checkNodes)},
		{methods: methodGet, pattern: "/manage/can-add-cluster-or-nodes", need: auth.Super, handle: s.form((*Server).canAdd)},
		{methods: methodPost, pattern: "/manage/auth_gui_against_nodes", need: auth.Full, handle: s.form(taking((*Server).authNodes))},
		{methods: methodPost, pattern: "/manage/send-known-hosts-to-node", need: auth.Super, handle: s.form((*Server).sendHostsTo)},
		{methods: methodPost, pattern: "/manage/api/v1/cluster-setup", need: auth.Super, handle: s.form((*Server).setupByPage)},
		{methods: methodPost, pattern: "/manage/api/v1/cluster-setup/v1", need: auth.Super, handle: s.form((*Server).setupByPage)},
		{methods: methodPost, pattern: "/manage/existingcluster", need: auth.Super, handle: s.form((*Server).rememberCluster)},
		{methods: methodPost, pattern: "/manage/remember-cluster", need: auth.Super, handle: s.form((*Server).rememberCluster)},
		{methods: methodPost, pattern: "/manage/removecluster", need: auth.Super, handle: s.form((*Server).removeCluster)},
		{pattern: cluster + "{command}", need: auth.None, handle: s.inOwnCluster(ignoringUser(s.unknownManagedCommand))},
		{methods: methodPost, pattern: cluster + "api/v1/{command}", need: perCommand, format: formatV1, handle: s.inOwnCluster(s.managedAPI)},
		{methods: methodPost, pattern: cluster + "api/v1/{command}/v1", need: perCommand, format: formatV1, handle: s.inOwnCluster(s.managedAPI)},
	}
	commands := managedCommands()
	for _, name := range slices.Sorted(maps.Keys(commands)) {
		c, methods := commands[name], methodPost
		if slices.Contains(managedReads, name) {
			methods = methodGetPost
		}
		table = append(table, route{methods: methods, pattern: cluster + name, need: c.need, handle: s.inOwnCluster(s.form(c.run))})
	}
	for i := range table {
		table[i].session = true
	}
	return append(table,
		route{methods: methodGet, pattern: "/ui", need: public, handle: ignoringUser(http.RedirectHandler(webUIPath, http.StatusFound).ServeHTTP)},
		route{methods: methodGet, pattern: webUIPath + "*", need: public, handle: ignoringUser(s.webUIFiles)},
		route{methods: methodPost, pattern: webUIPath + "login", need: public, handle: ignoringUser(s.webUILogin)},
		route{methods: methodGet, pattern: webUIPath + "logout", need: public, handle: ignoringUser(s.webUILogout)})
}

func ignoringUser(h http.HandlerFunc) handler {
	return func(w http.ResponseWriter, r *http.Request, _ auth.User) { h(w, r) }
}

// part is a part of a path as it was meant: what stands in it may hold any character.
func part(r *http.Request, name string) string {
	text := chi.URLParam(r, name)
	if r.URL.RawPath == "" {
		return text
	}
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}
