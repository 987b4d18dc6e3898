package migration

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/property"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/graphdiff"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
	"gpcs/internal/engine/sched"
	"gpcs/internal/status/decisions"
)

// EndOfMaintenance is the change of the cluster properties that ends a migration.
var EndOfMaintenance = edit.Pairs{{Name: "maintenance-mode", Value: "false"}}

const endCommand = "pcs property set maintenance-mode=false"

// WithoutMaintenance returns a copy of doc with EndOfMaintenance applied.
func WithoutMaintenance(doc *cib.Document) *cib.Document {
	doc = doc.Copy()
	property.Set(doc, EndOfMaintenance, property.Options{Quiet: true}) // if this fails, the copy is still in maintenance mode
	return doc
}

// resume handles the stages in which the new stack runs on all nodes.
func (g *guide) resume() {
	g.Step.Stage = Resume
	if !g.requireLive(g.to) {
		return
	}
	if absent := g.names(func(n Node) bool { return !g.isOnline(n.Name) }); absent != nil {
		g.await("these nodes have not joined the cluster: "+list(absent), "check 'pcs status' there")
		return
	}
	if !g.model.Config.Maintenance {
		g.Step.Stage = Done
		return
	}
	after := WithoutMaintenance(g.Live)
	plan, err := sched.Schedule(after, sched.Options{Now: g.Now.Unix()})
	switch {
	case err != nil:
		g.refuse("the end of maintenance mode cannot be planned: "+err.Error(), "run 'pcs cluster verify --full'")
	case plan.Cluster.Config.Maintenance:
		g.refuse("'"+endCommand+"' would not end maintenance mode", "remove the other settings of maintenance-mode; see 'pcs property config'")
	case !g.model.Config.Flag("enable-startup-probes"):
		g.refuse("enable-startup-probes is false, so the cluster does not know which resources are running", "run: pcs property set enable-startup-probes=")
	case !g.model.Quorate:
		g.await("the cluster has no quorum", "check 'pcs quorum status'")
	default:
		g.awaitOperations()
		if g.awaitProbes(plan.Graph); len(g.Step.Problems) == 0 {
			g.reviewPlan(after)
		}
	}
	g.Step.Next, g.Step.Command = "End maintenance mode. No resource would be stopped or moved.", endCommand
	if len(g.Step.Problems) > 0 {
		return
	}
	// A new probe would hide a pending reload, because it records the present parameters.
	reloads := slices.ContainsFunc(plan.Summary, func(d sched.Decision) bool { return d.Change == "Reload" })
	hasManaged := g.LiveStack == Gpcs && g.hasManagedResources()
	if hasManaged {
		g.addNote("The cluster has managed resources since gpcs started, so this maintenance mode may have another purpose. It stays on.")
	}
	if g.Step.EndsMaintenance = g.LiveStack == Gpcs && !hasManaged && !reloads; !g.Step.EndsMaintenance {
		g.addNote("Nothing is monitored in maintenance mode. If a resource may have failed, or was started or stopped by hand, " +
			"run 'pcs resource refresh' and then this command again.")
	}
}

// hasManagedResources reports whether the operation history has anything but probes.
func (g *guide) hasManagedResources() bool {
	for _, state := range cib.NodeStates(g.Live) {
		for _, history := range cib.Histories(state) {
			if slices.ContainsFunc(g.model.OldestFirst(history), func(h *cib.HistoryEntry) bool { return !h.Probe() }) {
				return true
			}
		}
	}
	return false
}

// awaitProbes adds a problem if a resource has not been probed on a cluster node. Until then, it is shown as stopped
// even if it runs.
func (g *guide) awaitProbes(planned *graph.Graph) {
	var probes []string
	for _, s := range planned.Synapses {
		for _, a := range s.Actions {
			if n := g.model.Node(a.Node); a.Kind == graph.RscOp && strings.HasSuffix(a.Key, "_monitor_0") && n != nil && n.Kind == model.Member {
				probes = append(probes, a.Rsc.ID+" on "+a.Node)
			}
		}
	}
	if probes != nil {
		g.await("these resources have not been probed yet: "+shortList(probes), "wait for the probes; 'pcs status --full' shows those in flight")
	}
}

// reviewPlan adds a problem for everything that the end of maintenance mode would stop, move or fence, and for everything
// that cannot be predicted. after is the CIB without maintenance mode.
func (g *guide) reviewPlan(after *cib.Document) {
	forecast, err := decisions.Settle(after.Copy(), g.Now.Unix())
	var outlook *decisions.Outlook
	if err == nil {
		outlook, err = decisions.Change(g.Live, after, g.Now)
	}
	if err != nil {
		g.refuse("the end of maintenance mode cannot be planned: "+err.Error(), "run 'pcs cluster verify --full'")
		return
	}
	g.awaitPingAttributes()
	unknown := g.unknownStates(forecast)
	effects := slices.Concat(outlook.AlreadyPlanned, outlook.Changes)
	switch disruptions := g.disruptions(forecast); {
	case disruptions != nil:
		g.refuse("ending maintenance mode would "+shortList(disruptions), "remove the cause. If you accept this plan, run: "+endCommand)
		g.Step.Notes = append(g.Step.Notes, effects...)
		g.adviseOnLostAttributes(forecast)
	case !forecast.Stable:
		g.refuse("after maintenance mode, the cluster would never settle", "see 'gpcs plan -- property set maintenance-mode=false'")
	case unknown == nil:
		g.Step.Notes = append(g.Step.Notes, effects...)
	}
	g.Step.Problems = append(g.Step.Problems, unknown...)
}

// disruptions describes the planned actions that interrupt a resource or a node. While Pacemaker runs, the actions of
// its own scheduler count too.
func (g *guide) disruptions(f *decisions.Forecast) (found []string) {
	planned := &graph.Graph{}
	for _, a := range f.Actions {
		planned.Synapses = append(planned.Synapses, &graph.Synapse{Actions: []*graph.Action{a}})
	}
	for _, text := range [][]byte{planned.XML(), g.PacemakerGraph} {
		if text == nil {
			continue
		}
		parsed, err := graphdiff.Parse(text)
		if err != nil {
			g.refuse("cannot read the planned transition: "+err.Error(), "")
			continue
		}
		for _, a := range parsed.Actions {
			if a.Disrupts() && !slices.Contains(found, a.String()) {
				found = append(found, a.String())
			}
		}
	}
	if found != nil {
		return found
	}
	// A blocked decision has no action yet, and a guest node is fenced by a pseudo action.
	for _, d := range f.Decisions {
		if d.Fences() || !d.IsAboutNode() && !slices.Contains([]string{"Start", "Promote", "Reload"}, d.Change) {
			found = append(found, strings.ToLower(d.Change)+" "+d.Resource)
		}
	}
	return slices.Compact(found)
}

// awaitPingAttributes adds a problem while a running ping resource has not written an attribute that a rule reads. Its
// probe sets the attribute, but the CIB gets it only after the dampening interval.
func (g *guide) awaitPingAttributes() {
	users := transientAttributeUsers(g.Live)
	for _, r := range g.model.All {
		if r.Kind != model.Primitive || cib.AgentOf(r.XML) != trait.Ping {
			continue
		}
		for _, n := range r.RunningOn {
			name, isNamed := g.model.Params(r, n).Lookup("name")
			if !isNamed {
				name = trait.Ping.Details().Attribute
			}
			if _, isSet := n.Attributes.Lookup(name); !isSet && users[name] != nil {
				g.await(fmt.Sprintf("%s has not set the attribute %s on %s yet. It affects %s", r.ConfiguredID(), name, n.Name, list(users[name])),
					"wait for its dampen interval. If the attribute stays unset, run: pcs resource refresh "+r.ConfiguredID())
			}
		}
	}
}

// adviseOnLostAttributes adds a problem for each lost transient attribute that may be the cause of a disruption.
func (g *guide) adviseOnLostAttributes(f *decisions.Forecast) {
	for _, r := range g.model.All {
		if r.Kind != model.Primitive || r.Role != model.RolePromoted {
			continue
		}
		for _, n := range r.RunningOn {
			isDemoted := func(a *graph.Action) bool {
				return a.Operation == "demote" && a.Node == n.Name && model.BaseName(a.Rsc.ID) == r.ConfiguredID()
			}
			if _, isSet := r.PromotionScoreOn(n); !isSet && slices.ContainsFunc(f.Actions, isDemoted) {
				g.refuse(fmt.Sprintf("%s is promoted on %s, but has no promotion score there", r.ConfiguredID(), n.Name),
					fmt.Sprintf("if that instance is healthy, set its earlier score: crm_attribute --promotion %s --node %s --update SCORE", r.NameInHistory(), n.Name))
			}
		}
	}
	users := transientAttributeUsers(g.Live)
	var unset []string
	for name := range users {
		if !slices.ContainsFunc(g.model.Nodes, func(n *model.Node) bool { _, isSet := n.Attributes.Lookup(name); return isSet }) {
			unset = append(unset, name)
		}
	}
	slices.Sort(unset)
	for _, name := range unset {
		g.addNote("The attribute %s is not set on any node. It affects %s.", name, list(users[name]))
	}
}
