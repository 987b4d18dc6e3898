package console

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/status"
	"gpcs/internal/status/nodestate"
)

// NotConnected holds the lines that crm_mon prints if the cluster is stopped. Scripts match them.
var NotConnected = []string{
	"error: Could not connect to launcher: Connection refused",
	"crm_mon: Connection to cluster failed: Connection refused",
}

// StartHint tells the user how to start a stopped cluster.
const StartHint = resourcecmd.StartHint

// StoppedHint returns StartHint, or other advice if this host has no cluster or is a witness, if only its daemon is down, if it is
// already starting, or if it may have to be rebuilt first.
func (c *Call) StoppedHint() string {
	if _, err := os.Stat(c.Root.CorosyncConf()); errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(c.Root.QnetdStore()); err == nil {
			return "this host has no cluster, and is set up as a witness. To see the clusters that use it, run: pcs qdevice status net"
		}
		return "this host has no cluster. To create one, see: pcs cluster setup --help"
	}
	if c.servicesStarted() && c.daemonAbsent() {
		return "gpcsd is not running, but this node's resources may be. Check 'systemctl status gpcsd'"
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if state, err := c.LocalState(ctx); err == nil && state.Starting {
		return "the cluster is still starting on this node. Try again later"
	}
	return cmp.Or(c.formerPrimaryHint(), StartHint)
}

// AdaptHint returns err with its StartHint, if any, replaced by StoppedHint.
func (c *Call) AdaptHint(err error) error {
	if err == nil || !strings.Contains(err.Error(), StartHint) {
		return err
	}
	switch err := err.(type) {
	case MessageError:
		return MessageError(strings.Replace(string(err), StartHint, c.StoppedHint(), 1))
	case *command.Error:
		adapted := *err
		adapted.Report.Text = strings.Replace(err.Report.Text, StartHint, c.StoppedHint(), 1)
		return &adapted
	}
	return err
}

// ErrMonStopped is the error that pcs prints if the cluster is stopped on this node.
var ErrMonStopped = Fail("error running crm_mon, is pacemaker running?\n  %s\n  %s", strings.Join(NotConnected, "\n  "), StartHint)

// StatusSource is the input of a status command. State, this node's own state, is not set for a file.
type StatusSource struct {
	Doc       *cib.Document
	Live      bool // Doc comes from gpcsd
	Pacemaker bool // Doc comes from a running Pacemaker
	State     api.State
	Now       time.Time
}

// Stopped reports whether the result of LocalState means that cluster services are not running on this node.
func Stopped(state api.State, err error) bool {
	return errors.Is(err, ErrNoDaemon) || (err == nil && !state.Running)
}

// ReadStatus reads the CIB that the command works on and, for a live cluster, this node's state. If the cluster is
// stopped on this node, it returns the error stopped.
func (c *Call) ReadStatus(ctx context.Context, stopped error) (*StatusSource, error) {
	if _, file := c.Value("-f"); file || c.Plan != nil {
		doc, err := c.ReadCIB(ctx)
		return &StatusSource{Doc: doc, Now: c.Clock()}, err
	}
	if c.BesidePacemaker() {
		cluster, err := c.ReadPacemaker(ctx)
		return &StatusSource{Doc: cluster.CIB, Pacemaker: true, State: cluster.State, Now: c.Clock()}, err
	}
	state, err := c.LocalState(ctx)
	if Stopped(state, err) {
		return nil, c.AdaptHint(stopped)
	}
	if err != nil {
		return nil, err
	}
	daemon, err := c.Cluster()
	if err != nil {
		return nil, err
	}
	// Request this node's own copy, because a status command must not wait for a peer.
	doc, err := daemon.CIB(ctx, true)
	if err != nil {
		return nil, Fail("unable to get cib: %s", ErrorReason(err))
	}
	return &StatusSource{Doc: doc, Live: true, State: state, Now: c.Clock()}, nil
}

// ReadView is like ReadStatus, but also returns the computed cluster state.
func (c *Call) ReadView(ctx context.Context, stopped error) (*StatusSource, *status.View, error) {
	s, err := c.ReadStatus(ctx, stopped)
	if err != nil {
		return nil, nil, err
	}
	view, err := s.View()
	return s, view, err
}

// View computes the cluster state that status commands show.
func (l *StatusSource) View() (*status.View, error) {
	view, err := status.New(l.Doc, l.Now)
	if err != nil {
		return nil, Fail("cannot compute the cluster state: %v", err)
	}
	view.Live, view.LocalNode = l.Live, l.State.Node
	return view, nil
}

// Votes returns the votes and the quorum state as this node sees them. If the cluster is stopped on this node, it
// returns the error stopped.
func (c *Call) Votes(ctx context.Context, stopped error) (status.Votes, error) {
	if c.OnRemoteNode() { // a remote node has no vote and cannot see other nodes' votes
		return status.Votes{}, stopped
	}
	state, err := c.LocalState(ctx)
	if Stopped(state, err) {
		return status.Votes{}, c.AdaptHint(stopped)
	}
	if err != nil {
		return status.Votes{}, err
	}
	return nodestate.Votes(state, c.Clock()), nil
}

// NodesNamed returns the names of the nodes in the tag called name. If there is no such tag, it returns name itself.
func NodesNamed(doc *cib.Document, name string) []string {
	ids := tagMembers(doc, name)
	if ids == nil {
		return []string{name}
	}
	names := []string{}
	for _, n := range cib.Nodes(doc) {
		if slices.Contains(ids, cib.ID(n)) {
			names = append(names, cib.NodeName(n))
		}
	}
	return names
}

// tagMembers returns the IDs in a tag, or nil if there is no such tag.
func tagMembers(doc *cib.Document, id string) []string {
	for _, tag := range cib.Tags(doc) {
		if cib.ID(tag) == id {
			return cib.TagMembers(tag)
		}
	}
	return nil
}

// ResourcesNamed returns the members of the tag id, or id itself if it names a resource. It returns nil if id names
// neither.
func ResourcesNamed(doc *cib.Document, view *status.View, id string) []string {
	if members := tagMembers(doc, id); members != nil {
		return members
	}
	if view.Resource(id) != nil {
		return []string{id}
	}
	return nil
}
