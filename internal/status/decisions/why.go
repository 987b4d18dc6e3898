package decisions

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
	"gpcs/internal/engine/sched"
	"gpcs/internal/status"
	"gpcs/internal/status/remedy"
	"gpcs/internal/status/replication"
)

// Chain explains the state and placement of a resource. Its causes can refer to the chains of other resources.
type Chain struct {
	Resource string
	On       []string // nodes on which the resource is active
	State    string   // "is stopped", "runs on node1", "is promoted on node1, runs on node2"
	Plans    []string // actions that the cluster is about to take on the resource
	Causes   []Cause
	Details  []string // lines with the output of recent failures
}

// ErrNoResource is returned if the requested resource is not in the CIB.
var ErrNoResource = errors.New("no such resource")

// Votes holds the quorum state of a running cluster that is not recorded in the CIB.
type Votes struct {
	WaitForAll    bool // quorum is withheld until all nodes have joined once (wait_for_all)
	AwaitsPeer    bool // this node has ceded its vote to its peer, and has no quorum without it
	DeviceRefused bool // a quorum device is configured but does not vote for this partition
}

// Context is what an explanation needs in addition to the CIB.
type Context struct {
	Votes Votes
	// Apply is used to try the commands that the explanation suggests. If it is nil, none are suggested.
	Apply remedy.Applier
}

// Why explains the state and placement of a resource, group or clone in the CIB. If id is not a resource, it may name
// a node. now is the current time, and its location is the time zone in which times are shown.
func Why(doc *cib.Document, with Context, id string, now time.Time) (*Chain, error) {
	e, err := newExplainer(doc, now)
	if err != nil {
		return nil, err
	}
	e.votes = with.Votes
	chain := e.explainAny(id)
	if chain == nil {
		return nil, fmt.Errorf("%w: %s", ErrNoResource, id)
	}
	e.newJudge(with.Apply, explanationTrialWork).offerRemedies(chain)
	chain.Causes = append(chain.Causes, e.expiries(chain)...)
	e.addReplication(chain, e.primitives(id))
	return redact.Sentences(redact.FromCIB(doc, nil), chain), nil
}

// explainAny explains a resource or a node. It returns nil if id names neither.
func (e *explainer) explainAny(id string) *Chain {
	e.explained = map[string]bool{}
	if chain := e.explain(id); chain != nil {
		if n := e.c.Node(id); n != nil && n.Kind != model.Member { // the node has the name of its connection
			e.addFencing(chain, n)
		}
		return chain
	}
	return e.explainNode(id)
}

// explainer holds one scheduler result and derives explanations from it.
type explainer struct {
	byID          map[string][]*model.Resource // cache for primitives, nil until first use
	doc           *cib.Document
	result        *sched.Result
	c             *model.Cluster
	prerequisites map[string][]prerequisite
	votes         Votes
	now           time.Time
	explained     map[string]bool                 // resources already explained, to stop at dependency cycles
	last          map[[2]string]*cib.HistoryEntry // cache for lastEntry, nil until first use
	failures      []status.Failure                // cache for failureDetails, nil until first use
	databases     []replication.Database
}

func newExplainer(doc *cib.Document, now time.Time) (*explainer, error) {
	result, err := sched.Schedule(doc, sched.Options{Now: now.Unix()})
	if err != nil {
		return nil, err
	}
	return &explainer{doc: doc, result: result, c: result.Cluster, prerequisites: readPrerequisites(doc), now: now, explained: map[string]bool{},
		databases: replication.Read(result.Cluster)}, nil
}

// primitives returns the primitives that id refers to: the primitive itself, its instances, or all primitives in a
// group, clone or bundle.
func (e *explainer) primitives(id string) []*model.Resource {
	if e.byID == nil {
		e.byID = map[string][]*model.Resource{}
		for _, r := range e.c.All {
			for k := r; k != nil && r.Kind == model.Primitive; k = k.Parent {
				for _, name := range []string{k.ID, k.ConfiguredID()} {
					if list := e.byID[name]; len(list) == 0 || list[len(list)-1] != r {
						e.byID[name] = append(list, r)
					}
				}
			}
		}
	}
	return slices.Clone(e.byID[id])
}

func (e *explainer) explain(id string) *Chain {
	list := e.primitives(id)
	if len(list) == 0 {
		return nil
	}
	e.explained[id] = true
	chain := &Chain{Resource: id, On: activeNodes(list), State: describeState(list), Plans: e.plans(list)}
	chain.Details = e.failureDetails(failureOf(list))
	if r := list[0]; r.IsRemoteConnection && len(list) == 1 {
		chain.State = e.connectionState(r)
		if chain.Causes = e.connectionFailure(r); len(r.RunningOn) > 0 && len(chain.Causes) > 0 {
			return chain
		}
	}
	stopped := slices.IndexFunc(list, func(r *model.Resource) bool { return len(r.RunningOn) == 0 })
	switch {
	case stopped < 0:
		chain.Causes = append(e.promotion(list), e.whyHere(list[0])...)
	case list[stopped].Number >= 0 && slices.ContainsFunc(list, func(r *model.Resource) bool { return len(r.RunningOn) > 0 }):
		chain.Causes = append(e.promotion(list), e.whyStopped(list[stopped], true)...)
	default:
		chain.Causes = e.whyStopped(list[stopped], false)
	}
	chain.Causes = mergeByNode(chain.Causes)
	return chain
}

// activeNodes returns the sorted names of the nodes on which any of the resources is active.
func activeNodes(list []*model.Resource) (nodes []string) {
	for _, r := range list {
		for _, n := range r.RunningOn {
			nodes = append(nodes, n.Name)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// pendingStates maps a pending operation to the phrase that describes it.
var pendingStates = map[string]string{"start": "is starting on ", "stop": "is stopping on ", "promote": "is being promoted on ",
	"demote": "is being demoted on "}

func describeState(list []*model.Resource) string {
	where := map[model.Role][]string{}
	var parts []string
	for _, r := range list {
		role := r.Role
		if role == model.RoleUnpromoted {
			role = model.RoleStarted
		}
		for _, n := range r.RunningOn {
			if word := pendingStates[r.PendingTask]; word != "" && r.PendingNode == n {
				parts = append(parts, word+n.Name)
			} else if n.LeftRunning {
				parts = append(parts, "was left running on "+n.Name)
			} else if n.Kind == model.Member && !n.Online {
				parts = append(parts, "was on "+n.Name+" when that node was lost")
			} else if r.Failed && len(r.RunningOn) == 1 { // the model does not say which of several copies has failed
				parts = append(parts, "has failed on "+n.Name)
			} else if !slices.Contains(where[role], n.Name) {
				where[role] = append(where[role], n.Name)
			}
		}
	}
	for _, w := range []struct {
		role model.Role
		word string
	}{{model.RolePromoted, "is promoted on "}, {model.RoleStarted, "runs on "}} {
		if nodes := where[w.role]; len(nodes) > 0 {
			slices.Sort(nodes)
			parts = append(parts, w.word+strings.Join(nodes, ", "))
		}
	}
	if parts == nil {
		return "is stopped"
	}
	return strings.Join(parts, ", ")
}

func (e *explainer) plans(list []*model.Resource) []string {
	var out []string
	for _, d := range e.result.Summary {
		if !d.IsAboutNode() && slices.ContainsFunc(list, func(r *model.Resource) bool { return r.ID == d.Resource }) {
			out = append(out, describePlan(d))
		}
	}
	return out
}

func describePlan(d sched.Decision) string {
	text := d.Resource + " " + describeDecision(d)
	if d.Blocked {
		text = d.Resource + " needs to " + strings.TrimPrefix(describeDecision(d), "would ") + ", but that is blocked"
	}
	return text + reasonSuffix(d.Reason)
}

// whyStopped returns the causes for an inactive primitive: the cluster-wide causes if there are any, and otherwise the
// causes for each node. If skipActive is true, it skips the nodes on which other instances of r are active.
func (e *explainer) whyStopped(r *model.Resource, skipActive bool) []Cause {
	if next := e.result.Assigned(r); next != nil && r.Managed && !e.blocked(r) {
		// Only the order of the actions still keeps it stopped.
		if waiting := e.orderingCauses(r); len(waiting) > 0 {
			return waiting
		}
		return append(e.preferenceCauses(r, next), e.nodeCauses(r, skipActive)...)
	}
	if global := e.clusterWideCauses(r); len(global) > 0 {
		return global
	}
	out := e.nodeCauses(r, skipActive)
	if len(out) == 0 {
		out = e.connectionFailure(r)
	}
	if full := e.cloneLimitCause(r); full != nil && len(out) == 0 {
		out = append(out, *full)
	}
	if len(out) == 0 && e.blocked(r) {
		out = append(out, Cause{Kind: Score, Text: "its start waits for an action that the cluster cannot run"})
	}
	if len(out) == 0 && e.result.Assigned(r) == nil {
		out = append(out, Cause{Kind: Score, Text: "the scheduler did not assign it to a node, although it is not banned from any node"})
	}
	return out
}

// nodeCauses returns, for each node, the reason why r cannot run there. It skips the nodes on which an instance of r
// is about to start and, if skipActive is true, those on which one is active.
func (e *explainer) nodeCauses(r *model.Resource, skipActive bool) []Cause {
	var out []Cause
	instances := e.primitives(r.ConfiguredID())
	for _, n := range e.c.Nodes {
		here := func(k *model.Resource) bool {
			return skipActive && slices.Contains(k.RunningOn, n) || e.result.Assigned(k) == n && k.Managed && !e.blocked(k)
		}
		if incompatibleNode(r, n) || slices.ContainsFunc(instances, here) {
			continue
		}
		if cause := e.whyNotOn(r, n); cause != nil {
			out = append(out, *cause)
		}
	}
	return out
}

// byConstraint returns a sentence that attributes an effect to a constraint. An implicit constraint, whose ID starts
// with "#", is not visible to users and is called "the cluster".
func byConstraint(id, effect string) string {
	if strings.HasPrefix(id, "#") {
		return "the cluster " + effect
	}
	return fmt.Sprintf("constraint '%s' %s", id, effect)
}

// onNode reports whether r or one of its descendants is active on n.
func onNode(r *model.Resource, n *model.Node) bool {
	return slices.Contains(r.RunningOn, n) || slices.ContainsFunc(r.Children, func(k *model.Resource) bool { return onNode(k, n) })
}

func active(r *model.Resource) bool {
	return len(r.RunningOn) > 0 || slices.ContainsFunc(r.Children, active)
}

// partners returns the colocations in which r or one of its ancestors is the dependent. It omits colocations within the
// same top-level resource, such as those between group members.
func (e *explainer) partners(r *model.Resource) []sched.Colocation {
	var out []sched.Colocation
	for k := r; k != nil; k = k.Parent {
		for _, c := range e.result.With(k) {
			if c.Primary.Top() != r.Top() {
				out = append(out, c)
			}
		}
	}
	return out
}
