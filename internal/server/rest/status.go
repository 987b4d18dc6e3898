package rest

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"gpcs/internal/admin/fix"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/agentoutput"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/redact"
	"gpcs/internal/server/core"
	"gpcs/internal/server/static"
	"gpcs/internal/status/dashboard"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/nodestate"
	"gpcs/internal/status/service"
)

// responseCache holds the responses that were built for one version of the CIB, so that each is built only once,
// however many clients request it. The zero value is an empty cache.
type responseCache struct {
	mu      sync.Mutex
	version string                      // the version for which the entries were built
	entries map[string]*static.Response // by a key that contains the aclKey of the user
}

// get returns the cached response for key, and calls build if there is none. It first discards all entries if version
// has changed.
func (a *responseCache) get(version, key string, build func() (any, error)) (*static.Response, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.version != version || a.entries == nil {
		a.version, a.entries = version, map[string]*static.Response{}
	}
	if cached := a.entries[key]; cached != nil {
		return cached, nil
	}
	value, err := build()
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	a.entries[key] = static.NewResponse("application/json; charset=utf-8", body, gzip.BestSpeed)
	return a.entries[key], nil
}

// aclKey returns the cache key for a user's responses. All users who may read the whole CIB share the key "".
func aclKey(doc *cib.Document, u auth.User) string {
	if doc == nil || option.Restricted(doc, core.ACLSubject(u)) == nil {
		return ""
	}
	return u.Name + "\x00" + strings.Join(u.Groups, "\x00")
}

// getStatus returns a snapshot of the cluster status. While cluster services are stopped, it contains only this node's
// state and warnings.
func (s *Server) getStatus(w http.ResponseWriter, r *http.Request, user auth.User) error {
	doc, err := s.Cluster.Document(r.Context(), true)
	if err != nil && !core.NotRunning(err) {
		return err
	}
	state := s.Cluster.State()
	withOutput := s.MayReadOutput(user)
	key := fmt.Sprintf("%t %s", withOutput, aclKey(doc, user))
	a, err := s.statusCache.get(stateKey(doc, state), key, func() (any, error) {
		if !withOutput {
			state, doc = core.WithoutOutput(state), agentoutput.Without(doc)
		}
		secrets := s.Secrets(r.Context(), doc)
		g, err := s.buildStatus(doc, state, user, secrets)
		if err != nil {
			return nil, err
		}
		g.State.Private = maskAttributes(g.State.Private, secrets)
		return redact.Sentences(secrets, g), nil
	})
	if err != nil {
		return err
	}
	sendPrivate(a, w, r)
	return nil
}

// sendPrivate sends a response that only the user's own browser may cache. The browser must revalidate it before each
// use.
func sendPrivate(a *static.Response, w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-cache, private")
	w.Header().Del("Pragma")
	a.Send(w, r)
}

// stateKey returns a string that changes whenever the CIB version or the state changes. It ignores measurements that
// vary constantly, such as round-trip times. doc may be nil.
func stateKey(doc *cib.Document, state api.State) string {
	state.Jitter = nil
	state.Links = slices.Clone(state.Links)
	for i := range state.Links {
		state.Links[i].RTTus, state.Links[i].LossPercent = 0, 0
	}
	state.View.Members = slices.Clone(state.View.Members)
	for i := range state.View.Members {
		state.View.Members[i].SilentMS = 0
	}
	text, _ := json.Marshal(state) // a State can always be encoded
	if doc == nil {
		return string(text)
	}
	return doc.Version().String() + string(text)
}

func (s *Server) buildStatus(doc *cib.Document, state api.State, user auth.User, secrets *redact.Secrets) (*api.StatusResponse, error) {
	now := s.Now()
	g := &api.StatusResponse{AtMS: now.UnixMilli(), State: state, Grid: map[string]map[string]api.Cell{}}
	if doc == nil {
		g.Problems = dashboard.Problems(nil, nodestate.OwnWarnings(state), state)
		return g, nil
	}
	visible, err := cibacl.Readable(doc, option.Restricted(doc, core.ACLSubject(user)))
	if err != nil {
		return nil, err
	}
	if visible != doc {
		g.State = core.VisibleState(state, doc, visible)
	}
	analyzed := visible
	if g.State.IsPartial {
		analyzed = decisions.WithoutHiddenResources(visible)
	}
	overview, err := decisions.Inspect(analyzed, decisions.Context{Votes: nodestate.ExplainVotes(state), Apply: fix.ApplyStep}, now)
	if err != nil {
		return nil, err
	}
	overview.Status.Live = true
	overview.Status.Redact(secrets)
	var status bytes.Buffer
	if err := json.Compact(&status, overview.Status.JSON()); err != nil {
		return nil, err
	}
	g.Version, g.Status = doc.Version().String(), status.Bytes()
	g.RollingReboot = api.RollingRebootOf(rebootjob.Read(visible))
	g.Drill = drilljob.ReportOf(visible)
	fencing := dashboard.Fencing(visible, overview.Status, nodestate.FenceTests(g.State, visible, now))
	if visible != doc && fencing.State != dashboard.Fencing(doc, overview.Status, nodestate.FenceTests(state, doc, now)).State {
		fencing = api.FencingReadiness{State: "unknown", Nodes: []api.NodeReadiness{}} // do not judge by a part of the configuration
	}
	g.Grid, g.Dashboard = dashboard.Grid(overview), dashboard.Summarize(overview, fencing)
	if g.Witness = nodestate.Witness(state); visible == doc { // do not judge by a part of the configuration
		if g.Services, err = service.Assess(nodestate.Services(state, doc, now)); err != nil {
			return nil, err
		}
	}
	g.Problems = dashboard.Problems(overview.Findings, nodestate.Warnings(s.Root, g.State, visible, overview.Status), g.State)
	return g, nil
}
