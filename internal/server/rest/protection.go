package rest

import (
	"context"
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/server/core"
)

// protector is implemented by a core.Cluster that can take part in "pcs cluster protect". The daemon of a remote node cannot.
type protector interface {
	WatchdogState(context.Context) api.WatchdogState
	ArmWatchdog(api.ArmRequest) error
	SetUpWitness(api.WitnessRequest) error
	TestWitness(context.Context, api.WitnessTest) error
}

var errNoProtector = &api.Error{Code: api.CodeInvalid, Message: "this host is not a cluster node. Run the command on a cluster node"}

// ProtectionRoutes returns the routes that "pcs cluster protect" uses.
func (s *Server) ProtectionRoutes() []core.Route {
	table := []core.Route{
		{Methods: core.MethodGet, Pattern: api.PathWatchdog, Need: auth.Read, Handle: s.native(s.getWatchdog)},
		{Methods: core.MethodPost, Pattern: api.PathWatchdog, Need: auth.Full, Handle: s.native(jsonHandler(s.armWatchdog))},
		{Methods: core.MethodPost, Pattern: api.PathWitness, Need: auth.Full, Handle: s.native(jsonHandler(s.setUpWitness))},
		{Methods: core.MethodPost, Pattern: api.PathWitnessTest, Need: auth.Full, Handle: s.native(lenientHandler(s.testWitness))},
	}
	for i := range table {
		table[i].Format = formatNative
	}
	return table
}

func (s *Server) getWatchdog(w http.ResponseWriter, r *http.Request, _ auth.User) error {
	node, ok := s.Cluster.(protector)
	if !ok {
		return errNoProtector
	}
	writeJSON(w, http.StatusOK, node.WatchdogState(r.Context()))
	return nil
}

func (s *Server) armWatchdog(r *http.Request, user auth.User, request api.ArmRequest) (any, error) {
	node, ok := s.Cluster.(protector)
	if !ok {
		return nil, errNoProtector
	}
	s.Log.Info("request to arm the watchdog", "user", user.Name, "from", r.RemoteAddr)
	return struct{}{}, asInvalid(node.ArmWatchdog(request))
}

func (s *Server) setUpWitness(r *http.Request, user auth.User, request api.WitnessRequest) (any, error) {
	host, ok := s.Cluster.(protector)
	if !ok {
		return nil, errNoProtector
	}
	s.Log.Info("request to run a qnetd server", "cluster", request.Cluster, "user", user.Name, "from", r.RemoteAddr)
	return struct{}{}, asInvalid(host.SetUpWitness(request))
}

func (s *Server) testWitness(r *http.Request, _ auth.User, request api.WitnessTest) (any, error) {
	node, ok := s.Cluster.(protector)
	if !ok {
		return nil, errNoProtector
	}
	return struct{}{}, asInvalid(node.TestWitness(r.Context(), request))
}

// asInvalid returns an error whose text reaches the client, or nil.
func asInvalid(err error) error {
	if err == nil {
		return nil
	}
	return &api.Error{Code: api.CodeInvalid, Message: err.Error()}
}
