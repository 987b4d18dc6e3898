package rest

import (
	"net/http"
	"strconv"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/server/core"
)

// fenceDevice runs a non-fencing action of a fence device that the user may read.
func (s *Server) fenceDevice(r *http.Request, user auth.User, request api.FenceDeviceRequest) (any, error) {
	if request.Timeout < 0 {
		return nil, &api.Error{Code: api.CodeInvalid, Message: "timeout must not be negative"}
	}
	doc, err := s.Cluster.Document(r.Context(), true)
	if err != nil {
		return nil, err
	}
	restricted := option.Restricted(doc, core.ActingAs(user))
	if restricted != nil && request.Do == api.DeviceAddDisk {
		return nil, &api.Error{Code: api.CodeDenied,
			Message: "user " + user.Name + " is subject to ACLs and cannot unfence nodes. Use 'pcs stonith update'"}
	}
	if doc, err = cibacl.Readable(doc, restricted); err != nil {
		return nil, err
	}
	switch {
	case restricted != nil && cib.FindResource(doc, request.Device) == nil:
		return nil, &api.Error{Code: api.CodeNotFound, Message: "there is no fence device " + strconv.Quote(request.Device)}
	case s.FenceDevice == nil:
		return nil, &api.Error{Code: api.CodeInvalid, Message: "this host cannot run fence devices, because it is not a cluster node"}
	}
	s.Log.Info("fence device request", "do", request.Do, "device", request.Device, "node", request.Node, "user", user.Name)
	return s.FenceDevice(r.Context(), request)
}
