package rest

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/strict"
	"gpcs/internal/server/core"
)

// fileFactsTimeout is how long a request waits for the checks that read file systems.
const fileFactsTimeout = 1200 * time.Millisecond

// DoctorRoutes returns the routes that "pcs doctor" calls on each node.
func (s *Server) DoctorRoutes() []core.Route {
	return []core.Route{
		{Methods: core.MethodGet, Pattern: api.PathDoctorFacts, Need: auth.Full, Format: formatNative, Handle: s.native(s.getFacts)},
		{Methods: core.MethodPost, Pattern: api.PathDoctorProbe, Need: auth.Full, Format: formatNative, Handle: s.native(lenientHandler(s.probeNetwork))},
		{Methods: core.MethodPost, Pattern: api.PathDoctorReadiness, Need: auth.Full, Format: formatNative, Handle: s.native(s.testResources)},
		{Methods: core.MethodPost, Pattern: api.PathDoctorRepair, Need: auth.Full, Format: formatNative, Handle: s.native(jsonHandler(s.repair))},
	}
}

// localNode returns this node with its current or saved CIB. It refuses users to whom ACLs apply, because the results
// name resources and their parameters.
func (s *Server) localNode(ctx context.Context, user auth.User, withCIB bool) (nodefacts.Node, error) {
	node := nodefacts.Node{Root: s.Root, Machine: s.Machine, Name: s.Cluster.State().Node, Now: s.Now(), FenceDevice: s.FenceDevice}
	err := s.RequireWholeCIB(ctx, user)
	if err != nil || !withCIB {
		return node, err
	}
	if node.CIB, err = s.Cluster.Document(ctx, true); core.NotRunning(err) {
		node.CIB, _ = nodefacts.SavedCIB(s.Root) // the checks that need no CIB remain useful
		return node, nil
	}
	return node, err
}

func (s *Server) getFacts(w http.ResponseWriter, r *http.Request, user auth.User) error {
	node, err := s.localNode(r.Context(), user, true)
	if err != nil {
		return err
	}
	// A read from a hung mount cannot be canceled. It keeps its concurrency slot, which bounds the number of blocked
	// goroutines.
	ctx, cancel := context.WithTimeout(r.Context(), fileFactsTimeout)
	defer cancel()
	gathered := make(chan api.NodeFacts, 1)
	go func() { _ = s.factsSlots.run(ctx, func() error { gathered <- node.Facts(); return nil }) }()
	var facts api.NodeFacts
	select {
	case facts = <-gathered:
	case <-ctx.Done():
		facts.Incomplete = true
	}
	facts.State, facts.TimeMS = s.Cluster.State(), s.Now().UnixMilli()
	facts.State.Private = nil
	if c := s.Certificate.Load(); c != nil && c.Leaf != nil {
		facts.CertificateExpiryS = c.Leaf.NotAfter.Unix()
	}
	if node.CIB != nil && len(facts.State.Warnings) > 0 {
		facts.State.Warnings = redact.Sentences(s.Secrets(r.Context(), node.CIB), facts.State.Warnings)
	}
	writeJSON(w, http.StatusOK, facts)
	return nil
}

func (s *Server) probeNetwork(r *http.Request, user auth.User, request api.ProbeRequest) (any, error) {
	node, err := s.localNode(r.Context(), user, request.VirtualIPs)
	if err != nil {
		return nil, err
	}
	var result api.ProbeResult
	err = s.probeSlots.run(r.Context(), func() (err error) {
		result, err = node.Probe(r.Context(), request)
		return err
	})
	return result, err
}

// readinessTimeout parses the query parameter timeout.
func readinessTimeout(text string) (time.Duration, error) {
	valid := strict.Duration{Min: api.DefaultReadinessS * time.Second, Max: api.MaxReadinessS * time.Second}
	timeout, ok := valid.Parse(cmp.Or(text, strconv.Itoa(api.DefaultReadinessS)))
	if !ok {
		return 0, &api.Error{Code: api.CodeInvalid,
			Message: fmt.Sprintf("timeout must be a number of seconds from %d to %d", api.DefaultReadinessS, api.MaxReadinessS)}
	}
	return timeout, nil
}

func (s *Server) testResources(w http.ResponseWriter, r *http.Request, user auth.User) error {
	timeout, err := readinessTimeout(r.URL.Query().Get("timeout"))
	if err != nil {
		return err
	}
	node, err := s.localNode(r.Context(), user, true)
	if err != nil {
		return err
	}
	var result api.Readiness
	err = s.readinessSlots.run(r.Context(), func() error {
		summaries := s.summarizeFiles(r.Context(), node)
		if result = node.Readiness(r.Context(), s.Cluster, timeout); s.Tested != nil {
			s.Tested(node, result)
		}
		result.Files = summaries()
		return nil
	})
	if err != nil {
		return err
	}
	if len(result.Problems) > 0 && node.CIB != nil { // an agent can print the secrets of another resource
		secrets := s.Secrets(r.Context(), node.CIB)
		for i, p := range result.Problems {
			result.Problems[i].Detail = secrets.AgentOutput(p.Detail)
		}
	}
	writeJSON(w, http.StatusOK, result)
	return nil
}

func (s *Server) repair(r *http.Request, user auth.User, request api.Repair) (any, error) {
	node, err := s.localNode(r.Context(), user, true)
	if err != nil {
		return nil, err
	}
	s.Log.Info("repair request", "do", request.Do, "unit", request.Unit, "zone", request.Zone, "user", user.Name)
	return struct{}{}, node.Repair(r.Context(), request)
}
