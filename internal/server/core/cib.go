package core

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/agentoutput"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/store"
	"gpcs/internal/cib/txn"
)

// This file applies the CIB ACLs to callers. Handlers read and change the CIB through these functions.

// ACLSubject returns the user as the subject of CIB ACLs.
func ACLSubject(u auth.User) *cibacl.Caller { return &cibacl.Caller{User: u.Name, Groups: u.Groups} }

// ActingAs returns the value of txn.Request.As for a change that the user has requested. It is nil for a superuser.
func ActingAs(u auth.User) *cibacl.Caller {
	if u.Super() {
		return nil
	}
	return ACLSubject(u)
}

// MayReadOutput reports whether the user may read the output of failed operations. That output quotes the journal and
// log files that only root can read. A user with the write permission can run any agent as root, and so gains nothing.
func (b *Backend) MayReadOutput(user auth.User) bool { return b.Allowed(user, auth.Write) }

// WithoutOutput returns state without the output of the failed operations in its incidents.
func WithoutOutput(state api.State) api.State {
	state.Incidents = slices.Clone(state.Incidents)
	for i := range state.Incidents {
		state.Incidents[i].Output = nil
	}
	return state
}

// documentFor returns the CIB, without the output of failed operations if the user may not read it. It applies no ACLs.
func (b *Backend) documentFor(ctx context.Context, user auth.User, local bool) (*cib.Document, error) {
	doc, err := b.Cluster.Document(ctx, local)
	if err == nil && !b.MayReadOutput(user) {
		doc = agentoutput.Without(doc)
	}
	return doc, err
}

// Readable returns the part of the CIB that the user may read, from this node's copy or from the DC's.
func (b *Backend) Readable(ctx context.Context, user auth.User, local bool) (*cib.Document, error) {
	doc, err := b.documentFor(ctx, user, local)
	if err != nil {
		return nil, err
	}
	return cibacl.Readable(doc, option.Restricted(doc, ACLSubject(user)))
}

// ReadableWhole is like Readable, but returns a *Denial if ACLs hide a part of the configuration.
func (b *Backend) ReadableWhole(ctx context.Context, user auth.User, local bool) (*cib.Document, error) {
	doc, err := b.documentFor(ctx, user, local)
	if err != nil {
		return nil, err
	}
	visible, err := cibacl.Readable(doc, option.Restricted(doc, ACLSubject(user)))
	if err != nil || visible == doc {
		return visible, err
	}
	if config := visible.FindConfiguration(); config == nil || !bytes.Equal(cib.Line(config), cib.Line(doc.Configuration())) {
		return nil, &Denial{user: user.Name, reason: fmt.Sprintf("CIB ACLs hide a part of the configuration from user %s. "+
			"Run the command as root or hacluster", user.Name)}
	}
	return visible, nil
}

// ReadableState returns the parts of this node's state and CIB that the user may read.
// The CIB is nil if cluster services are stopped.
func (b *Backend) ReadableState(ctx context.Context, user auth.User) (api.State, *cib.Document, error) {
	state := b.Cluster.State()
	doc, err := b.Cluster.Document(ctx, true)
	if !b.MayReadOutput(user) {
		state, doc = WithoutOutput(state), agentoutput.Without(doc)
	}
	switch {
	case err == nil:
	case user.Super() || NotRunning(err) && !state.Running:
		return state, nil, nil
	default:
		return api.State{}, nil, err
	}
	restricted := option.Restricted(doc, ACLSubject(user))
	if restricted == nil {
		return state, doc, nil
	}
	visible, err := cibacl.Readable(doc, restricted)
	if err != nil {
		return api.State{}, nil, err
	}
	private := crmtools.PrivateAttributes(state.Private).Readable(doc, restricted)
	state = VisibleState(state, doc, visible)
	state.Private = private
	return state, visible, nil
}

// Submit changes the CIB on behalf of the user. Only a superuser's request may name another author or ACL subject,
// as cibadmin --user does.
func (b *Backend) Submit(ctx context.Context, user auth.User, request txn.Request) (cib.Version, error) {
	if request.Reboot != nil {
		return cib.Version{}, &api.Error{Code: api.CodeDenied,
			Message: "only gpcsd may change the record of a rolling reboot. Use 'pcs cluster reboot'"}
	}
	if request.Drill != nil {
		return cib.Version{}, &api.Error{Code: api.CodeDenied,
			Message: "only gpcsd may change the record of a drill. Use 'pcs cluster drill'"}
	}
	if request.TimerRun != nil {
		return cib.Version{}, &api.Error{Code: api.CodeDenied, Message: "only gpcsd may change the record of a timer. Omit that field"}
	}
	if request.Automatic {
		return cib.Version{}, &api.Error{Code: api.CodeDenied, Message: "only gpcsd may mark a change as automatic. Omit that field"}
	}
	if request.User == "" || !user.Super() {
		request.User = ACLSubject(user).Author()
	}
	if !user.Super() {
		request.As = ACLSubject(user)
	}
	if request.Origin == "" {
		request.Origin = b.Cluster.State().Node
	}
	var err error
	if request.Ops, err = override.WithOwner(request.Ops, func() override.Owner { return b.owner(ctx) }); err != nil {
		return cib.Version{}, err
	}
	request.KeepFilePaths = request.KeepFilePaths || !b.Allowed(user, auth.Full)
	if request.KeepACLs = request.KeepACLs || !b.Allowed(user, auth.Grant); request.KeepACLs || request.KeepFilePaths {
		// The DC enforces both. This check covers remote nodes. A change of a transient attribute
		// must not wait for the DC.
		doc, err := b.Cluster.Document(ctx, request.Dampen != nil)
		if err != nil {
			return cib.Version{}, err
		}
		// Let the DC report any other error, because only the DC knows whether this request was already applied.
		if _, err := option.Apply(doc, request, ""); errors.Is(err, option.ErrNeedsGrant) || errors.Is(err, option.ErrNeedsFull) {
			return cib.Version{}, err
		}
	}
	return b.Cluster.Submit(ctx, request)
}

// owner identifies the process that has sent the request with the given context.
func (b *Backend) owner(ctx context.Context) override.Owner {
	o := override.Owner{Node: b.Cluster.State().Node}
	if peer, isLocal := ctx.Value(peerKey{}).(machine.Peer); isLocal {
		if p, isVisible := peer.Process(); isVisible {
			o.PID, o.StartTime = p.PID, p.StartTime
		}
	}
	return o
}

// ClusterDo runs a command on this node's cluster services on behalf of the user.
func (b *Backend) ClusterDo(ctx context.Context, user auth.User, command api.ClusterCommand) error {
	command.As = ActingAs(user)
	return b.Cluster.Do(ctx, command)
}

// restrictingCIB returns the CIB whose ACLs apply to the user, or nil if no ACLs apply.
// While cluster services are stopped, it uses the CIB on this node's disk.
func (b *Backend) restrictingCIB(ctx context.Context, user auth.User) (*cib.Document, error) {
	if user.Super() {
		return nil, nil
	}
	doc, err := b.Cluster.Document(ctx, true)
	if NotRunning(err) {
		var data []byte
		if data, err = store.Newest(b.Root.CIBDir()); errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		} else if err == nil {
			doc, err = cib.Parse(data)
		}
	}
	if err != nil {
		return nil, &Denial{user: user.Name, reason: "cannot read the CIB to check its ACLs: " + ReasonOf(err)}
	}
	if option.Restricted(doc, ACLSubject(user)) == nil {
		return nil, nil
	}
	return doc, nil
}

// RequireWholeCIB returns a *Denial if ACLs apply to the user. It guards data that ACLs cannot filter, such as logs.
func (b *Backend) RequireWholeCIB(ctx context.Context, user auth.User) error {
	doc, err := b.restrictingCIB(ctx, user)
	if doc != nil {
		return &Denial{user: user.Name, reason: fmt.Sprintf("CIB ACLs apply to user %s, and they cannot filter this data. "+
			"Run the command as root or hacluster", user.Name)}
	}
	return err
}

// RequireWriteAccess returns a *Denial unless the ACLs let the user change a resource, or the whole configuration if
// there is no such resource. It guards files that belong to the configuration.
func (b *Backend) RequireWriteAccess(ctx context.Context, user auth.User, resource string) error {
	doc, err := b.restrictingCIB(ctx, user)
	if doc != nil && !cibacl.Writable(doc, *ACLSubject(user), resource) {
		return &Denial{user: user.Name, reason: cibacl.ErrDenied.Error()}
	}
	return err
}

// NotRunning reports whether err means that cluster services are stopped.
func NotRunning(err error) bool {
	var e *api.Error
	return errors.As(err, &e) && e.Code == api.CodeNotRunning
}

// Secrets returns the secrets to mask in a response that is built from doc, which may be nil. doc may be an earlier
// CIB or one that ACLs have filtered, so the secrets of this node's current CIB are included.
func (b *Backend) Secrets(ctx context.Context, doc *cib.Document) *redact.Secrets {
	private := catalog.Finder{Root: b.Root}.PrivateParameters
	secrets := redact.FromCIB(doc, private)
	if current, err := b.Cluster.Document(ctx, true); err == nil && current != nil && current != doc {
		secrets.LearnCIB(current.Root(), private)
	}
	return secrets
}

// VisibleState returns state without private attributes, incidents and client tests, and without the fence tests, tolerated failures and
// warnings that mention a hidden resource or alert. One is hidden if it is in doc but not in visible, the part of doc
// that the user may read.
func VisibleState(state api.State, doc, visible *cib.Document) api.State {
	state.Private = nil
	var ids []string
	for _, e := range cib.Resources(doc) {
		if cib.FindResource(visible, cib.ID(e)) == nil {
			ids = append(ids, cib.ID(e))
		}
	}
	count := func(d *cib.Document) (n int) {
		if constraints := d.Section("constraints"); constraints != nil {
			n = len(constraints.ChildElements())
		}
		return n + len(cib.NodeStates(d))
	}
	state.IsPartial = len(ids) > 0 || count(visible) < count(doc)
	readable := cib.ReadAlerts(visible)
	for _, a := range cib.ReadAlerts(doc) { // a warning about a failed delivery names the recipient's host
		isSame := func(other cib.Alert) bool { return other.ID == a.ID && len(other.Recipients) == len(a.Recipients) }
		if !slices.ContainsFunc(readable, isSame) {
			ids = append(ids, "'"+a.ID+"'")
		}
	}
	hidden := func(text string) bool {
		return slices.ContainsFunc(ids, func(id string) bool { return strings.Contains(text, id) })
	}
	state.Fencing = slices.DeleteFunc(slices.Clone(state.Fencing), func(t api.FenceTest) bool { return hidden(t.Device) })
	state.ToleratedFailures = slices.DeleteFunc(slices.Clone(state.ToleratedFailures),
		func(t api.ToleratedFailures) bool { return hidden(t.Resource) })
	state.Warnings = slices.DeleteFunc(slices.Clone(state.Warnings), hidden)
	state.Findings = slices.DeleteFunc(slices.Clone(state.Findings), func(f api.Finding) bool { return hidden(f.Text) })
	state.Notices = slices.DeleteFunc(slices.Clone(state.Notices), hidden)
	state.Incidents, state.UnacknowledgedIncidents, state.IsRestricted = nil, 0, true
	state.ClientTests, state.StartObstacles, state.FileDifferences, state.Outages = nil, nil, nil, nil
	state.ResourceErrors = nil
	if cib.FindResource(visible, state.Timing.Resource) == nil {
		state.Timing.Resource = ""
	}
	return state
}
