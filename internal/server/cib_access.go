package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/store"
	"gpcs/internal/helper"
)

// This file applies the CIB ACLs to callers. Handlers read and change the CIB through these functions.

// caller returns the user as the subject of CIB ACLs.
func caller(u auth.User) *cib.Caller { return &cib.Caller{User: u.Name, Groups: u.Groups} }

// actingAs returns the value of cib.Request.As for a change that the user has requested. It is nil for a superuser.
func actingAs(u auth.User) *cib.Caller {
	if u.Super() {
		return nil
	}
	return caller(u)
}

// readable returns the part of the CIB that the user may read, from this node's copy or from the DC's.
func (s *Server) readable(ctx context.Context, user auth.User, local bool) (*cib.Document, error) {
	doc, err := s.Cluster.Document(ctx, local)
	if err != nil {
		return nil, err
	}
	return doc.Readable(option.Restricted(doc, caller(user)))
}

// readableState returns the parts of this node's state and CIB that the user may read.
// The CIB is nil if cluster services are stopped.
func (s *Server) readableState(ctx context.Context, user auth.User) (api.State, *cib.Document, error) {
	state := s.Cluster.State()
	doc, err := s.Cluster.Document(ctx, true)
	switch {
	case err == nil:
	case user.Super() || notRunning(err) && !state.Running:
		return state, nil, nil
	default:
		return api.State{}, nil, err
	}
	restricted := option.Restricted(doc, caller(user))
	if restricted == nil {
		return state, doc, nil
	}
	visible, err := doc.Readable(restricted)
	if err != nil {
		return api.State{}, nil, err
	}
	private := helper.PrivateAttributes(state.Private).Readable(doc, restricted)
	state = asSeen(state, doc, visible)
	state.Private = private
	return state, visible, nil
}

// submit changes the CIB on behalf of the user. Only a superuser's request may name another author or ACL subject,
// as cibadmin --user does.
func (s *Server) submit(ctx context.Context, user auth.User, request cib.Request) (cib.Version, error) {
	if request.User == "" || !user.Super() {
		request.User = caller(user).Author()
	}
	if !user.Super() {
		request.As = caller(user)
	}
	if request.Origin == "" {
		request.Origin = s.Cluster.State().Node
	}
	return s.Cluster.Submit(ctx, request)
}

// clusterDo runs a command on this node's cluster services on behalf of the user.
func (s *Server) clusterDo(ctx context.Context, user auth.User, command api.ClusterCommand) error {
	command.As = actingAs(user)
	return s.Cluster.Do(ctx, command)
}

// restrictingCIB returns the CIB whose ACLs apply to the user, or nil if no ACLs apply.
// While cluster services are stopped, it uses the CIB on this node's disk.
func (s *Server) restrictingCIB(ctx context.Context, user auth.User) (*cib.Document, error) {
	if user.Super() {
		return nil, nil
	}
	doc, err := s.Cluster.Document(ctx, true)
	if notRunning(err) {
		var data []byte
		if data, err = store.Newest(s.Root.CIBDir()); errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		} else if err == nil {
			doc, err = cib.Parse(data)
		}
	}
	if err != nil {
		return nil, &denial{user: user.Name, reason: "cannot read the CIB to check its ACLs: " + reasonOf(err)}
	}
	if option.Restricted(doc, caller(user)) == nil {
		return nil, nil
	}
	return doc, nil
}

// requireWholeCIB returns a *denial if ACLs apply to the user. It guards data that ACLs cannot filter, such as logs.
func (s *Server) requireWholeCIB(ctx context.Context, user auth.User) error {
	doc, err := s.restrictingCIB(ctx, user)
	if doc != nil {
		return &denial{user: user.Name, reason: fmt.Sprintf("CIB ACLs apply to user %s, and they cannot filter this data. "+
			"Run the command as root or hacluster", user.Name)}
	}
	return err
}

// requireWriteAccess returns a *denial unless the ACLs let the user change a resource, or the whole configuration if
// there is no such resource. It guards files that belong to the configuration.
func (s *Server) requireWriteAccess(ctx context.Context, user auth.User, resource string) error {
	doc, err := s.restrictingCIB(ctx, user)
	if doc != nil && !doc.Writable(*caller(user), resource) {
		return &denial{user: user.Name, reason: cib.ErrDenied.Error()}
	}
	return err
}
