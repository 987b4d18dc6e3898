package rest

import (
	"context"
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/server/core"
)

// rebooter is implemented by a core.Cluster that can run rolling reboots. The daemon of a remote node cannot.
type rebooter interface {
	RebootHosts(context.Context) ([]api.RebootHost, error)
	ControlReboot(context.Context, api.RebootRequest) error
	UpdateOutput(context.Context) (api.UpdateOutput, error)
}

var errNoReboots = &api.Error{Code: api.CodeInvalid, Message: "only cluster nodes control rolling reboots. Run the command on a cluster node"}

// RebootRoutes returns the routes for rolling reboots.
func (s *Server) RebootRoutes() []core.Route {
	return []core.Route{
		{Methods: core.MethodGet, Pattern: api.PathRebootHosts, Need: auth.Read, Format: formatNative, Handle: s.native(s.getRebootHosts)},
		{Methods: core.MethodGet, Pattern: api.PathRebootOutput, Need: auth.Full, Format: formatNative, Handle: s.native(s.getUpdateOutput)},
		{Methods: core.MethodPost, Pattern: api.PathReboot, Need: auth.Full, Format: formatNative, Handle: s.native(jsonHandler(s.controlReboot))},
	}
}

func (s *Server) getRebootHosts(w http.ResponseWriter, r *http.Request, _ auth.User) error {
	cluster, ok := s.Cluster.(rebooter)
	if !ok {
		return errNoReboots
	}
	hosts, err := cluster.RebootHosts(r.Context())
	if err == nil {
		writeJSON(w, http.StatusOK, hosts)
	}
	return err
}

// getUpdateOutput is for the users who could have started the update, because the output may contain anything that root
// can read.
func (s *Server) getUpdateOutput(w http.ResponseWriter, r *http.Request, user auth.User) error {
	cluster, ok := s.Cluster.(rebooter)
	if !ok {
		return errNoReboots
	}
	if err := s.RequireWholeCIB(r.Context(), user); err != nil {
		return err
	}
	output, err := cluster.UpdateOutput(r.Context())
	if err == nil {
		writeJSON(w, http.StatusOK, output)
	}
	return err
}

func (s *Server) controlReboot(r *http.Request, user auth.User, request api.RebootRequest) (any, error) {
	cluster, ok := s.Cluster.(rebooter)
	if !ok {
		return nil, errNoReboots
	}
	// The reboot job puts nodes in standby with the cluster's privileges, so the user's ACLs could not restrict it.
	if err := s.RequireWholeCIB(r.Context(), user); err != nil {
		return nil, err
	}
	request.User = author(user, request.User)
	s.Log.Info("rolling reboot request", "do", request.Do, "update", request.Update != "", "user", user.Name,
		"from", r.RemoteAddr)
	return struct{}{}, cluster.ControlReboot(r.Context(), request)
}
