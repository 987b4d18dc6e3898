package console

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/override"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/nodestate"
)

// Planned holds the state of a dry run, in which a command runs on a copy of the CIB.
type Planned struct {
	Doc       *cib.Document // the copy, with the command's changes so far
	First     *cib.Document // the CIB before the command
	Stopped   []string      // the resources that would stay stopped, and why
	Downtimes []string      // the estimated downtime of resources, if known
	Touched   bool          // the command has edited the CIB
	HasEvents bool          // the command has caused a simulated event, such as a node stop
	Outlooks  []*decisions.Outlook
	Before    *cib.Document // the CIB at the start, or as it settled after the last wait
	Now       time.Time
	Work      *rollout.Plan // steps to run on the nodes, instead of or before a CIB edit
	File      bool          // the CIB comes from -f or from Pacemaker, so there are no nodes to contact
	Pacemaker bool          // the CIB comes from a running Pacemaker, whose votes are known

	fencing   *decisions.FencingFacts               // set on first use by Forecaster
	requested map[string]decisions.RequestedFencing // the fencing that the command has requested since the last wait
}

// edit applies an edit to the copy of the CIB and prints its reports.
func (p *Planned) edit(c *Call, edit func(*cib.Document) report.List) error {
	edited := p.Doc.Copy()
	reports := edit(edited)
	if !reports.Failed() {
		p.Touched = p.Touched || !cib.DiffEmpty(cib.Diff(p.Doc, edited)) || len(override.RequestedExpiries(edited)) > 0
		c.WarnAboutChange(p.Doc, edited)
		p.Doc = edited
	}
	return c.Conclude(reports)
}

// ApplyEvent simulates an event on the copy of the CIB. It does nothing in a dry run that only lists the steps on
// nodes, which has no CIB.
func (p *Planned) ApplyEvent(event decisions.Event) {
	if p.Doc != nil {
		event(p.Doc, p.Now)
		p.HasEvents = true
	}
}

// addStep appends a step on the given nodes, or on this node if there are none.
func (p *Planned) addStep(description string, nodes ...string) {
	if len(nodes) == 0 {
		nodes = []string{"this node"}
	}
	p.Work = cmp.Or(p.Work, &rollout.Plan{})
	p.Work.Then = append(p.Work.Then, rollout.NewStep(description, nodes, nil, nil))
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
	if request.Votes > 0 {
		description += fmt.Sprintf(" %d votes", request.Votes)
	}
	if request.Nodes != nil {
		description += " " + strings.Join(request.Nodes, ", ")
	}
	p.addStep(description, name)
	switch {
	case request.Do == "start":
		p.ApplyEvent(command.PreviewTally(ctx, c).Start([]string{name}))
	case request.Do == "stop" && request.Component == "pacemaker" && c.Has("--pacemaker") && !c.Has("--corosync"):
		p.ApplyEvent(decisions.NodesStop([]string{name})) // the node keeps its vote
	case request.Do == "stop" && (request.Component != "corosync" || c.Has("--corosync") && !c.Has("--pacemaker")):
		return command.AssumeStop(ctx, c, []string{name})
	case request.Do == "kill":
		p.ApplyEvent(command.PreviewTally(ctx, c).Lose(name))
	case request.Do == "expected-votes":
		tally := command.PreviewTally(ctx, c)
		if tally == nil {
			c.Advise(report.NewWarning("QUORUM_EFFECT_NOT_PLANNED", "The votes are unknown, so this plan does not show the cluster's reaction. "+
				"If the value gives this partition quorum, it fences the missing nodes and starts their resources"))
		}
		event, err := tally.Expect(request.Votes)
		if err != nil {
			return Fail("Unable to set expected votes: %v", err)
		}
		p.ApplyEvent(event)
	case request.Do == "unblock":
		p.ApplyEvent(decisions.NodesOff(request.Nodes))
		p.ApplyEvent(decisions.Quorum(true))
	}
	return nil
}

// fence simulates fencing a node, confirming that the node is powered off, or clearing its fencing history.
func (p *Planned) fence(ctx context.Context, c *Call, request api.FenceRequest) error {
	if request.Do == api.FenceForget {
		p.addStep("clear the fencing history of "+cmp.Or(request.Node, "all nodes"), "all nodes")
		return nil
	}
	if p.Doc == nil {
		return Fail("node '%s' is not known to the cluster", request.Node)
	}
	cluster, err := model.Unpack(p.Doc.Copy(), p.Now.Unix())
	if err != nil {
		return Fail("cannot compute what the cluster would do: %v", err)
	}
	at := slices.IndexFunc(cluster.Nodes, func(n *model.Node) bool { return strings.EqualFold(n.Name, request.Node) })
	if at < 0 {
		return Fail("node '%s' is not known to the cluster", request.Node)
	}
	switch node := cluster.Nodes[at]; {
	case request.Do == api.FenceReboot || request.Do == api.FenceOff:
		return p.requestFencing(ctx, c, node, request.Do)
	case request.Do != api.FenceConfirm:
		return Fail("%v", client.ErrReadOnly)
	case node.Kind == model.Member && node.State != nil && cib.InMembership(node.State):
		return Fail("node %s is currently a cluster member, so it is not off", node.Name)
	default:
		p.ApplyEvent(decisions.NodesOff([]string{node.Name}))
	}
	return nil
}

// requestFencing simulates a request to fence a node. It fails only if the configuration rules the fencing out. If
// the devices have failed their last tests, it warns instead, because they may have recovered since.
func (p *Planned) requestFencing(ctx context.Context, c *Call, node *model.Node, action string) error {
	if node.Kind != model.GuestNode { // a guest node is fenced by stopping its resource
		readiness := p.Forecaster(ctx, c).Fencing.Readiness(p.Doc, p.Now.Unix(), node.Name)[0]
		switch obstacle := decisions.FencingObstacle(readiness); {
		case readiness.Readiness == fence.Unfenceable:
			return Fail("no usable fence device is configured for %s: %s", node.Name, obstacle)
		case obstacle != "":
			c.Advise(report.NewWarning("FENCING_WOULD_FAIL", fmt.Sprintf("Fencing of %s would probably fail: %s", node.Name, obstacle)))
		}
		p.requested = map[string]decisions.RequestedFencing{node.Name: {Action: action, Readiness: readiness}}
	}
	p.ApplyEvent(command.PreviewTally(ctx, c).Fence(node.Name))
	return nil
}

// Forecaster returns the simulation of the cluster. On first use, it requests the results of the fence device tests.
func (p *Planned) Forecaster(ctx context.Context, c *Call) decisions.Forecaster {
	if p.fencing == nil {
		p.fencing = &decisions.FencingFacts{Tested: p.First}
		if !p.File && len(fence.DevicesOf(p.First, p.Now.Unix()).On("")) > 0 {
			if state, err := c.LocalState(ctx); err == nil { // otherwise the devices are shown as untested
				p.fencing.Tests = nodestate.FenceTests(state, p.First, p.Now)
			}
		}
	}
	return decisions.Forecaster{Now: p.Now, Fencing: p.fencing, Requested: p.requested}
}

// Simulate computes how the cluster would react to the changes since the previous call, and appends the result to
// p.Outlooks. It then applies the resulting actions to the copy of the CIB.
func (p *Planned) Simulate(ctx context.Context, c *Call) error {
	c.adviseOnce(append(command.ThreatWarnings(ctx, c, p.Before, p.Doc), command.UnloggedTableWarnings(ctx, c, p.Before, p.Doc)...))
	outlook, err := p.Forecaster(ctx, c).Change(p.Before, p.Doc)
	if err != nil {
		return Fail("cannot compute what the cluster would do: %v", err)
	}
	p.Outlooks = append(p.Outlooks, outlook)
	p.Doc, p.Before, p.requested = outlook.End, outlook.End.Copy(), nil
	return nil
}
