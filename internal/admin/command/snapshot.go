package command

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/fix"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/decisions"
)

// Snapshot is the observed or predicted state of the resources. An operation compares a prediction with its goal
// before it writes, and an observation with the same goal after the cluster is idle.
type Snapshot struct {
	Doc     *cib.Document
	Cluster *model.Cluster
	now     time.Time
	// Reliable is false if the prediction depends on more than the success of each action. For example, agents set
	// promotion scores, and a remote node reports its resources only once it is connected. Only a move is ever rejected
	// on the basis of an unreliable prediction.
	Reliable bool
	// ChangesConnection is true if the prediction includes an action on the connection to a remote or guest node.
	ChangesConnection bool
}

// Observe returns a snapshot of the current state.
func Observe(ctx context.Context, env Env) (*Snapshot, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return NewSnapshot(doc, env.Clock())
}

// NewSnapshot returns the state that a CIB shows.
func NewSnapshot(doc *cib.Document, now time.Time) (*Snapshot, error) {
	cluster, err := model.Unpack(doc, now.Unix())
	return &Snapshot{Doc: doc, Cluster: cluster, now: now, Reliable: true}, err
}

// Predict returns the state that the cluster would reach after an edit if every action succeeded.
func (s *Snapshot) Predict(env Env, edit Edit) (*Snapshot, error) {
	doc := s.Doc.Copy()
	if reports := edit(doc); reports.Failed() {
		return nil, env.Conclude(reports)
	}
	forecast, err := decisions.Settle(doc, s.now.Unix())
	if err != nil {
		return nil, SimulationError(err)
	}
	cluster, err := model.Unpack(doc, s.now.Unix())
	if err != nil {
		return nil, SimulationError(err)
	}
	unpredictable := func(a *graph.Action) bool {
		if a.Rsc == nil {
			return false
		}
		r := cluster.Find(model.BaseName(a.Rsc.ID))
		return a.Rsc.RemoteConnection() || r != nil && r.Top().Promotable
	}
	onConnection := func(a *graph.Action) bool { return a.Rsc != nil && a.Rsc.RemoteConnection() }
	return &Snapshot{Doc: doc, Cluster: cluster, now: s.now,
		Reliable:          s.Reliable && !slices.ContainsFunc(forecast.Actions, unpredictable),
		ChangesConnection: s.ChangesConnection || slices.ContainsFunc(forecast.Actions, onConnection)}, nil
}

// Instance is a primitive, or one instance of it, that is active on a node.
type Instance struct {
	Primitive string // without an instance number
	Node      string
	host      string // the container's host for an instance in a bundle, otherwise the same as node
	promoted  bool
	failed    bool
}

// Instances is a list of resource instances.
type Instances []Instance

// Primitives returns the primitives and their instances in a resource. An empty id selects all.
func (s *Snapshot) Primitives(id string) (list []*model.Resource) {
	for _, r := range s.Cluster.All {
		if r.Kind == model.Primitive && (id == "" || IsWithin(r, id)) {
			list = append(list, r)
		}
	}
	return list
}

// IsWithin reports whether r is the resource with the given ID, or a part of it.
func IsWithin(r *model.Resource, id string) bool {
	return r != nil && (r.ID == id || r.ConfiguredID() == id || IsWithin(r.Parent, id))
}

// Active returns the active instances of a resource, including failed ones. An empty id selects all resources.
func (s *Snapshot) Active(id string) (list Instances) {
	for _, r := range s.Primitives(id) {
		for _, n := range r.RunningOn {
			list = append(list, Instance{r.ConfiguredID(), n.Name, n.BundleHost().Name, r.Role == model.RolePromoted, r.Failed})
		}
	}
	return list
}

// Running returns the active instances of a resource that have not failed.
func (s *Snapshot) Running(id string) Instances {
	return s.Active(id).Where(func(i Instance) bool { return !i.failed })
}

// Where returns the instances for which keep returns true.
func (l Instances) Where(keep func(Instance) bool) Instances {
	return slices.DeleteFunc(slices.Clone(l), func(i Instance) bool { return !keep(i) })
}

// On returns the instances on a node, or all of them if node is empty.
func (l Instances) On(node string) Instances {
	return l.Where(func(i Instance) bool { return node == "" || i.Node == node || i.host == node })
}

// Promoted returns the promoted instances.
func (l Instances) Promoted() Instances { return l.Where(func(i Instance) bool { return i.promoted }) }

// Names returns the sorted IDs of the primitives.
func (l Instances) Names() (ids []string) {
	for _, i := range l {
		ids = append(ids, i.Primitive)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// FewerIn returns the primitives that have fewer instances in other than in l.
func (l Instances) FewerIn(other Instances) []string {
	surplus := map[string]int{}
	for _, i := range l {
		surplus[i.Primitive]++
	}
	for _, i := range other {
		surplus[i.Primitive]--
	}
	return slices.DeleteFunc(l.Names(), func(id string) bool { return surplus[id] <= 0 })
}

// FailedSince returns the primitives that have a failed operation which an earlier snapshot does not have.
func (s *Snapshot) FailedSince(earlier *Snapshot) (ids []string) {
	for _, f := range s.FailuresSince(earlier) {
		ids = append(ids, f.Resource.ConfiguredID())
	}
	return ids
}

// FailuresSince returns the failed operations that an earlier snapshot does not have.
func (s *Snapshot) FailuresSince(earlier *Snapshot) (failures []model.FailedOp) {
	for _, f := range s.Cluster.FailedOps {
		same := func(old model.FailedOp) bool {
			return old.Node.Name == f.Node.Name && old.Entry.Key == f.Entry.Key && old.Entry.CallID == f.Entry.CallID &&
				old.Entry.LastChange == f.Entry.LastChange
		}
		if !slices.ContainsFunc(earlier.Cluster.FailedOps, same) {
			failures = append(failures, f)
		}
	}
	return failures
}

// maxExplained limits the number of resources that an error message explains.
const maxExplained = 3

// Why returns the "pcs why" explanation of each resource, preceded by a newline.
func (s *Snapshot) Why(ids ...string) string {
	var text strings.Builder
	for _, id := range ids[:min(len(ids), maxExplained)] {
		if chain, err := decisions.Why(s.Doc, decisions.Context{Apply: fix.ApplyStep}, id, s.now); err == nil {
			text.WriteString("\n" + strings.Join(chain.Lines(), "\n"))
		}
	}
	return text.String()
}

// ResourcesAre returns "resource 'a' is" or "resources 'a', 'b' are".
func ResourcesAre(ids []string) string {
	return fmt.Sprintf("%s %s", ResourceList(ids), Choose(len(ids) == 1, "is", "are"))
}

// ResourceList returns "resource 'a'" or "resources 'a', 'b'".
func ResourceList(ids []string) string {
	return report.Plural(len(ids), "resource") + " " + report.Quote(ids)
}
