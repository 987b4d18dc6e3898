package rest

import (
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/go-chi/chi/v5"

	"gpcs/internal/admin/files/runner"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/server/core"
	"gpcs/internal/server/static"
)

// Server serves the native API and the gpcs web UI.
type Server struct {
	*core.Backend
	limits
	started      time.Time
	streams      streams
	stateVersion stateVersion
	fileLease    runner.Lease
	fileChange   sync.Mutex // held while a worker changes files

	statusCache, configCache responseCache // cached responses of getStatus and getConfig
}

// New returns the native API of a node.
func New(backend *core.Backend) *Server {
	return &Server{Backend: backend, limits: newLimits(), started: backend.Now()}
}

// EndStreams ends all event streams and refuses new ones.
func (s *Server) EndStreams() { s.streams.closeAll() }

// Routes returns the routes of /api/gpcs/v1 and /metrics.
func (s *Server) Routes() []core.Route {
	table := []core.Route{
		{Methods: core.MethodGet, Pattern: api.PathCIB, Need: auth.Read, Handle: s.native(s.getCIB)},
		{Methods: core.MethodPost, Pattern: api.PathChange, Need: auth.Write, Handle: s.native(jsonHandler(s.changeCIB))},
		{Methods: core.MethodPost, Pattern: api.PathCheck, Need: auth.Write, Handle: s.native(jsonHandler(s.checkChange))},
		{Methods: core.MethodGet, Pattern: api.PathMetrics, Need: auth.Read, Scope: auth.ScopeMetrics, Handle: s.native(s.getMetrics)},
		// Without the full permission, users can list and revoke only their own tokens.
		{Methods: core.MethodGet, Pattern: api.PathTokens, Need: auth.None, Handle: s.native(s.listTokens)},
		{Methods: core.MethodPost, Pattern: api.PathRevokeTokens, Need: auth.None, Handle: s.native(jsonHandler(s.revokeTokens))},
		{Methods: core.MethodPost, Pattern: api.PathTokens, Need: auth.Super, Handle: s.native(jsonHandler(s.createToken))},
		{Methods: core.MethodPost, Pattern: api.PathRotateToken, Need: auth.Full, Handle: s.native(withoutFields(s.rotateToken))},
		{Methods: core.MethodGet, Pattern: api.PathPermissions, Need: auth.Grant, Session: true, Handle: s.native(s.getPermissions)},
		{Methods: core.MethodPost, Pattern: api.PathPermissions, Need: auth.Grant, Handle: s.native(jsonHandler(s.setPermission))},

		{Methods: core.MethodGet, Pattern: openAPIPath, Need: auth.None, Session: true, Handle: serveOpenAPI},
		{Methods: core.MethodGet, Pattern: api.PathState, Need: auth.Read, Session: true, Handle: s.native(s.getState)},
		{Methods: core.MethodPost, Pattern: api.PathCluster, Need: auth.Write, Session: true, Handle: s.native(jsonHandler(s.clusterCommand))},
		{Methods: core.MethodPost, Pattern: api.PathRefresh, Need: auth.Write, Session: true, Handle: s.native(jsonHandler(s.refresh))},
		{Methods: core.MethodPost, Pattern: api.PathRecord, Need: auth.Write, Session: true, Handle: s.native(lenientHandler(s.recordCommand))},
		{Methods: core.MethodPost, Pattern: api.PathFence, Need: auth.Full, Session: true, Handle: s.native(jsonHandler(s.fence))},
		{Methods: core.MethodPost, Pattern: api.PathFenceDevice, Need: auth.Write, Session: true, Handle: s.native(jsonHandler(s.fenceDevice))},
		{Methods: core.MethodPost, Pattern: api.PathAcknowledge, Need: auth.Write, Session: true, Handle: s.native(jsonHandler(s.acknowledge))},
		{Methods: core.MethodPost, Pattern: api.PathAlertTest, Need: auth.Write, Session: true, Handle: s.native(jsonHandler(s.testAlert))},
		{Methods: core.MethodPost, Pattern: api.PathTimerRun, Need: auth.Full, Handle: s.native(jsonHandler(s.reportTimerRun))},
		{Methods: core.MethodPost, Pattern: api.PathFlush, Need: auth.Read, Session: true, Handle: s.native(lenientHandler(s.flushHistory))},
		{Methods: core.MethodGet, Pattern: api.PathIdle, Need: auth.Read, Session: true, Handle: s.native(s.idle)},
		{Methods: core.MethodGet, Pattern: api.PathEvents, Need: auth.Read, Session: true, Handle: s.native(s.streamEvents)},
		{Methods: core.MethodGet, Pattern: api.PathReport, Need: auth.Full, Session: true, Handle: s.native(s.getReport)},
		{Methods: core.MethodGet, Pattern: api.PathStatus, Need: auth.Read, Session: true, Handle: s.native(s.getStatus)},
		{Methods: core.MethodGet, Pattern: api.PathConfig, Need: auth.Read, Session: true, Handle: s.native(s.getConfig)},
		{Methods: core.MethodGet, Pattern: api.PathWhy, Need: auth.Read, Session: true, Handle: s.native(s.getWhy)},
		{Methods: core.MethodGet, Pattern: api.PathHistory, Need: auth.Read, Session: true, Handle: s.native(s.getHistory)},
		{Methods: core.MethodGet, Pattern: api.PathEventDetail, Need: auth.Read, Session: true, Handle: s.native(s.getEventDetail)},
		{Methods: core.MethodGet, Pattern: api.PathTimeline, Need: auth.Read, Session: true, Handle: s.native(s.getTimeline)},
		{Methods: core.MethodGet, Pattern: api.PathBlame, Need: auth.Read, Session: true, Handle: s.native(s.getBlame)},
		{Methods: core.MethodGet, Pattern: api.PathAgents, Need: auth.Read, Session: true, Handle: s.native(s.getAgents)},
		{Methods: core.MethodGet, Pattern: api.PathAgent, Need: auth.Read, Session: true, Handle: s.native(s.getAgent)},
		{Methods: core.MethodPost, Pattern: api.PathPlan, Need: auth.Read, Session: true, Handle: s.native(jsonHandler(s.plan))},
		{Methods: core.MethodPost, Pattern: api.PathWhatIf, Need: auth.Read, Session: true, Handle: s.native(lenientHandler(s.whatIf))},
		{Methods: core.MethodPost, Pattern: api.PathCommandLines, Need: auth.Read, Session: true,
			Handle: s.native(lenientHandler(commandLines))},
		// The handler also checks the permission that the command requires.
		{Methods: core.MethodPost, Pattern: api.PathDo, Need: auth.Read, Session: true, Handle: s.native(jsonHandler(s.runCommand))},
	}
	for i := range table {
		table[i].Format = formatNative
	}
	return table
}

// WebUIRoutes returns the routes of the gpcs web UI's files and login.
func (s *Server) WebUIRoutes() []core.Route {
	redirect := core.IgnoringUser(http.RedirectHandler(core.WebUIPath, http.StatusFound).ServeHTTP)
	return []core.Route{
		{Methods: core.MethodGet, Pattern: "/", Need: core.Public, Handle: redirect},
		{Methods: core.MethodGet, Pattern: "/gpcs", Need: core.Public, Handle: redirect},
		{Pattern: core.WebUIPath + "*", Need: core.Public, Handle: core.IgnoringUser(static.Handler(core.WebUIPath).ServeHTTP)},
		{Methods: core.MethodGet, Pattern: api.PathSession, Need: core.Optional, Session: true, Handle: s.getSession},
		{Methods: core.MethodPost, Pattern: api.PathSession, Need: core.Public, Handle: core.IgnoringUser(s.postSession)},
		{Methods: core.MethodDelete, Pattern: api.PathSession, Need: auth.None, Session: true, Format: formatNative,
			Handle: core.IgnoringUser(s.deleteSession)},
	}
}

// pathParam returns the unescaped value of a URL path parameter, which may contain any character.
func pathParam(r *http.Request, name string) string {
	text := chi.URLParam(r, name)
	if r.URL.RawPath == "" {
		return text
	}
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}
