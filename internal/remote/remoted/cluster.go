package remoted

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/sched"
	"gpcs/internal/history/store"
	"gpcs/internal/remote/wire"
)

// Cluster gives the tools on this host access to the cluster through the remote connection. Package server
// serves it on the local socket.
type Cluster struct{ h *Host }

// Cluster returns a handle for whichever cluster node is connected at the time of each request.
func (h *Host) Cluster() *Cluster { return &Cluster{h} }

// requestTimeout is how long the cluster may take to respond to a request.
const requestTimeout = 30 * time.Second

// Document returns the connected cluster node's copy of the CIB.
func (c *Cluster) Document(ctx context.Context, _ bool) (*cib.Document, error) {
	data, err := c.cib(ctx, caller{}, wire.Query())
	if err != nil {
		return nil, err
	}
	if data == nil {
		return nil, errors.New("the cluster's reply contains no CIB")
	}
	return cib.Parse(cib.Line(data))
}

// Owners returns the result of override.Owners for this node. It reads the whole CIB only if there is an owner. Each remote
// daemon calls it on its first connection, and the CIB grows with the number of remote nodes.
func (c *Cluster) Owners(ctx context.Context) ([]override.Owner, error) {
	switch _, err := c.cib(ctx, caller{}, wire.QueryPath(override.OwnedPath)); {
	case errors.Is(err, cib.ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	}
	node := c.State().Node
	if node == "" {
		return nil, errors.New("the cluster did not report the name of this node")
	}
	doc, err := c.Document(ctx, true)
	return override.Owners(doc, node), err
}

// caller identifies the user and client on whose behalf a request is made. The defaults are root and gpcs.
type caller struct{ user, client string }

// cib executes one CIB operation in the cluster and returns the data of the reply.
func (c *Cluster) cib(ctx context.Context, by caller, operation *cib.Element) (*cib.Element, error) {
	user := cmp.Or(by.user, "root")
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	s, err := c.openSession("cib_rw")
	if err != nil {
		return nil, err
	}
	defer s.close()
	if _, err := s.request(ctx, user, wire.RegisterCIB(cmp.Or(by.client, "gpcs")), nil); err != nil {
		return nil, err
	}
	reply, err := s.request(ctx, user, operation, nil)
	if err != nil {
		return nil, err
	}
	return wire.ParseCIBReply(reply)
}

func (c *Cluster) openSession(daemon string) (*session, error) {
	s, err := c.h.openSession(daemon)
	if errors.Is(err, errNoCluster) {
		return nil, &api.Error{Code: api.CodeNotRunning, Message: err.Error()}
	}
	return s, err
}

// State returns this node's name, the cluster's members and DC, and the private attributes that tools on this host have
// set on any node.
func (c *Cluster) State() (state api.State) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	s, err := c.openSession("crmd")
	if err != nil {
		return state
	}
	defer s.close()
	dc := ""
	for _, question := range []*cib.Element{wire.ControllerRequest(wire.NodeInfo), wire.ControllerRequest(wire.ListNodes),
		wire.ControllerRequest(wire.Ping, "crm_sys_to", wire.ToDC)} {
		_, err = s.request(ctx, "root", question, func(m *cib.Element) {
			for _, n := range m.FindElements("crm_xml/node") {
				state.Node, state.View.Quorate = wire.Attr(n, "uname"), wire.Attr(n, "have-quorum") == "true"
			}
			for _, n := range m.FindElements("crm_xml/nodes/node") {
				id, _ := strconv.ParseUint(wire.Attr(n, "id"), 10, 32)
				state.View.Members = append(state.View.Members, api.Member{ID: uint32(id), Name: wire.Attr(n, "uname"), Online: wire.Attr(n, "in_ccm") == "member"})
			}
			if m.FindElement("crm_xml/ping_response") != nil {
				dc = wire.Attr(m, "src")
			}
		})
		if err != nil {
			return state
		}
	}
	for _, m := range state.View.Members {
		if m.Name == dc {
			state.View.DC = m.ID
		}
	}
	state.Running, state.Private = state.Node != "", c.private(ctx, state.View.Members)
	return state
}

// private queries the values of the private attributes that were set from this host. The result is indexed by node ID
// and attribute name.
func (c *Cluster) private(ctx context.Context, members []api.Member) map[string]map[string]string {
	c.h.mu.Lock()
	names := slices.Sorted(maps.Keys(c.h.private))
	c.h.mu.Unlock()
	all := map[string]map[string]string{}
	for _, name := range names {
		reply, err := c.attrd(ctx, "root", wire.QueryAttribute(name))
		if err != nil {
			return all
		}
		for _, n := range reply.SelectElements("node") {
			id := wire.Attr(n, "attr_host")
			if i := slices.IndexFunc(members, func(m api.Member) bool { return m.Name == id }); i >= 0 {
				id = strconv.FormatUint(uint64(members[i].ID), 10)
			}
			if all[id] == nil {
				all[id] = map[string]string{}
			}
			if n.SelectAttr("attr_value") != nil {
				all[id][name] = wire.Attr(n, "attr_value")
			}
		}
	}
	return all
}

// errMembersOnly is returned for operations that only a cluster member can perform.
var errMembersOnly = &api.Error{Code: api.CodeInvalid, Message: "this operation is not supported on a remote node; run it on a member of the cluster"}

// retries is the maximum number of attempts for a change that conflicts with concurrent changes.
const retries = 20

// Submit applies a change from a local tool by translating it into requests to the cluster's daemons.
func (c *Cluster) Submit(ctx context.Context, r txn.Request) (version cib.Version, err error) {
	for range retries {
		var doc *cib.Document
		if doc, err = c.Document(ctx, true); err != nil {
			return version, err
		}
		var p plan
		if p, err = planChange(doc, r); err != nil {
			return version, err
		}
		if err = c.execute(ctx, r, p); err == nil {
			return c.awaitAttributes(ctx, p.attributes)
		}
		if !errors.Is(err, cib.ErrConflict) && !errors.Is(err, cib.ErrPatch) && !errors.Is(err, cib.ErrOlder) {
			return version, err
		}
	}
	return version, err
}

func (c *Cluster) execute(ctx context.Context, r txn.Request, p plan) error {
	by := caller{r.User, r.Client}
	if r.As != nil {
		by.user = r.As.User
	}
	for _, a := range p.attributes {
		a.Wait = r.Dampen != nil && r.Dampen.Wait
		if err := c.setAttribute(ctx, by.user, a); err != nil {
			return err
		}
	}
	for _, e := range p.operations {
		if _, err := c.cib(ctx, by, e); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) setAttribute(ctx context.Context, user string, a wire.Attribute) error {
	if a.Private {
		c.h.mu.Lock()
		c.h.private[a.Name] = true
		c.h.mu.Unlock()
	}
	answer, err := c.attrd(ctx, user, a.Update())
	if err == nil {
		_, err = wire.ParseCIBReply(answer)
	}
	return err
}

// attrd sends a request to the cluster's attribute daemon and returns the response.
func (c *Cluster) attrd(ctx context.Context, user string, m *cib.Element) (*cib.Element, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	s, err := c.openSession("attrd")
	if err != nil {
		return nil, err
	}
	defer s.close()
	return s.request(ctx, user, m, nil)
}

const (
	// attrWriteTimeout is how long the cluster's attribute daemon may take to write an update to the CIB.
	// attrPollInterval is how often the CIB is checked meanwhile.
	attrWriteTimeout = 5 * time.Second
	attrPollInterval = 20 * time.Millisecond
)

// awaitAttributes waits until the attributes that are neither private nor dampened appear in the CIB, because the
// client may read them next. It returns the CIB version, even after a timeout.
func (c *Cluster) awaitAttributes(ctx context.Context, attributes []wire.Attribute) (cib.Version, error) {
	for end := time.Now().Add(attrWriteTimeout); ; time.Sleep(attrPollInterval) {
		doc, err := c.Document(ctx, true)
		if err != nil {
			return cib.Version{}, err
		}
		if attributesVisible(doc, attributes) || time.Now().After(end) {
			return doc.Version(), nil
		}
	}
}

// Do returns an error, because cluster commands run only on members.
func (c *Cluster) Do(context.Context, api.ClusterCommand) error { return errMembersOnly }

// Fence returns an error, because only members can request fencing.
func (c *Cluster) Fence(context.Context, api.FenceRequest) error { return errMembersOnly }

// Follow returns an error, because only members keep the history.
func (*Cluster) Follow(string) (*store.Reader, error) {
	return nil, &api.Error{Code: api.CodeNotRunning, Message: "a remote node has no event history; run the command on a member of the cluster"}
}

// Refused does nothing, because only members keep the history. Refused requests appear only in the log.
func (*Cluster) Refused(string, string, int) {}

// Acknowledge fails, because a remote node keeps no incidents.
func (*Cluster) Acknowledge(api.AcknowledgeRequest) ([]string, error) { return nil, errMembersOnly }

// TestAlert fails, because only members send messages.
func (*Cluster) TestAlert(context.Context, api.AlertTestRequest) ([]api.AlertTestResult, error) {
	return nil, errMembersOnly
}

// ReportTimerRun fails, because only members record the runs of timers.
func (*Cluster) ReportTimerRun(context.Context, api.TimerRun) (api.TimerRunResult, error) {
	return api.TimerRunResult{}, errMembersOnly
}

// FlushHistory fails, because a remote node keeps no history.
func (*Cluster) FlushHistory(context.Context) error { return errMembersOnly }

// RecordCommand fails, because a remote node keeps no history.
func (*Cluster) RecordCommand(api.CommandRecord) error { return errMembersOnly }

// Idle waits until the cluster has no pending actions. Like the Pacemaker tools, it determines that by running the
// scheduler on the CIB.
func (c *Cluster) Idle(ctx context.Context) error {
	for {
		doc, err := c.Document(ctx, true)
		if err != nil {
			return err
		}
		decided, err := sched.Schedule(doc, sched.Options{Now: time.Now().Unix()})
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(decided.Graph.Synapses, pending) {
			return nil
		}
		if !ctxtime.Sleep(ctx, idlePollInterval) {
			return ctx.Err()
		}
	}
}

// idlePollInterval is the interval between the checks of Idle.
const idlePollInterval = 500 * time.Millisecond

// pending reports whether a synapse has an action other than a pseudo action, a notification or clearing a fail count.
func pending(s *graph.Synapse) bool {
	return slices.ContainsFunc(s.Actions, func(a *graph.Action) bool {
		return a.Kind != graph.Pseudo && a.Operation != graph.ClearFailCount && a.Operation != ophistory.Notify
	})
}
