package console

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/status/explain"
)

// Planned holds the state of a dry run, in which a command runs on a copy of the CIB.
type Planned struct {
	Doc       *cib.Document // the copy, with the command's changes so far
	First     *cib.Document // the CIB before the command
	Stopped   []string      // the resources that would stay stopped, and why
	Downtimes []string      // the estimated downtime of resources, if known
	Touched   bool          // the command has edited the CIB
	HasEvents bool          // the command has caused a simulated event, such as a node stop
	Outlooks  []*explain.Outlook
	Before    *cib.Document // the CIB at the start, or as it settled after the last wait
	Now       time.Time
	Work      *rollout.Plan // steps to run on the nodes, instead of or before a CIB edit
	File      bool          // the CIB comes from -f, so there are no nodes to contact
}

// edit applies an edit to the copy of the CIB and prints its reports.
func (p *Planned) edit(c *Call, edit func(*cib.Document) report.List) error {
	edited := p.Doc.Copy()
	reports := edit(edited)
	if !reports.Failed() {
		p.Touched = p.Touched || !cib.DiffEmpty(cib.Diff(p.Doc, edited)) || len(edited.RequestedExpiries()) > 0
		p.Doc = edited
	}
	return c.Conclude(reports)
}

// ApplyEvent simulates an event on the copy of the CIB. It does nothing in a dry run that only lists the steps on
// nodes, which has no CIB.
func (p *Planned) ApplyEvent(event explain.Event) {
	if p.Doc != nil {
		event(p.Doc, p.Now)
		p.HasEvents = true
	}
}

// stepDescriptions maps a cluster command, optionally followed by its component, to the text that a plan shows for it.
var stepDescriptions = map[string]string{
	"start": "start the cluster", "stop": "stop the resources and leave the cluster", "stop pacemaker": "stop the resources", "stop corosync": "leave the cluster",
	"kill": "kill all processes of the cluster", "destroy": "stop the cluster and remove its configuration", "enable": "start the cluster at boot",
	"disable": "do not start the cluster at boot", "reload": "reload corosync.conf", "forget": "forget", "unblock": "stop waiting for", "expected-votes": "expect",
}

// planLocalCommand adds a cluster command for this node to the plan and simulates its effect on the copy of the CIB.
func (p *Planned) planLocalCommand(ctx context.Context, c *Call, request api.ClusterCommand) error {
	description := stepDescriptions[strings.TrimSpace(request.Do+" "+request.Component)]
	switch {
	case description == "":
		return Fail("%v", client.ErrReadOnly)
	case p.File:
		return Fail("this command applies to the local node, but there is no local node with -f. Specify nodes if the command accepts them")
	}
	name, err := os.Hostname()
	if state, stateErr := c.LocalState(ctx); stateErr == nil && state.Node != "" {
		name, err = state.Node, nil
	}
	if err != nil {
		return Fail("cannot determine the name of this node: %v", err)
	}
	if p.Work == nil {
		p.Work = &rollout.Plan{}
	}
	if request.Votes > 0 {
		description += fmt.Sprintf(" %d votes", request.Votes)
	}
	if request.Nodes != nil {
		description += " " + strings.Join(request.Nodes, ", ")
	}
	p.Work.Then = append(p.Work.Then, rollout.NewStep(description, []string{name}, nil, nil))
	switch {
	case request.Do == "start":
		p.ApplyEvent(command.PreviewTally(ctx, c).Start([]string{name}))
	case request.Do == "stop" && request.Component == "pacemaker" && c.Has("--pacemaker") && !c.Has("--corosync"):
		p.ApplyEvent(explain.NodesStop([]string{name})) // the node keeps its vote
	case request.Do == "stop" && (request.Component != "corosync" || c.Has("--corosync") && !c.Has("--pacemaker")):
		return command.AssumeStop(ctx, c, []string{name})
	case request.Do == "kill":
		p.ApplyEvent(command.PreviewTally(ctx, c).Lose(name))
	case request.Do == "unblock":
		p.ApplyEvent(explain.NodesOff(request.Nodes))
		p.ApplyEvent(explain.Quorum(true))
	}
	return nil
}

// fence simulates fencing a node, or confirming that the node is powered off.
func (p *Planned) fence(request api.FenceRequest, tally *explain.Tally) error {
	if p.Doc == nil || cib.NodeStateByName(p.Doc, request.Node) == nil {
		return Fail("node '%s' is not known to the cluster", request.Node)
	}
	switch request.Do {
	case api.FenceReboot, api.FenceOff:
		p.ApplyEvent(tally.Fence(request.Node))
	case api.FenceConfirm:
		p.ApplyEvent(explain.NodesOff([]string{request.Node}))
	default:
		return Fail("%v", client.ErrReadOnly)
	}
	return nil
}

// Simulate computes how the cluster would react to the changes since the previous call, and appends the result to
// p.Outlooks. It then applies the resulting actions to the copy of the CIB.
func (p *Planned) Simulate() error {
	outlook, err := explain.Change(p.Before, p.Doc, p.Now)
	if err != nil {
		return Fail("cannot compute what the cluster would do: %v", err)
	}
	p.Outlooks = append(p.Outlooks, outlook)
	if _, err := explain.Settle(p.Doc, p.Now.Unix()); err != nil {
		return Fail("cannot compute what the cluster would do: %v", err)
	}
	p.Before = p.Doc.Copy()
	return nil
}
