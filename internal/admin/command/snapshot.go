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

// snapshot is the observed or predicted state of the resources. An operation compares a prediction with its goal
// before it writes, and an observation with the same goal after the cluster is idle.
type snapshot struct {
	doc     *cib.Document
	cluster *model.Cluster
	now     time.Time
	// reliable is false if the prediction depends on more than the success of each action. For example, agents set
	// promotion scores, and a remote node reports its resources only once it is connected. Only a move is ever rejected
	// on the basis of an unreliable prediction.
	reliable bool
	// changesConnection is true if the prediction includes an action on the connection to a remote or guest node.
	changesConnection bool
}

// observe returns a snapshot of the current state.
func observe(ctx context.Context, env Env) (*snapshot, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	cluster, err := model.Unpack(doc, env.Clock().Unix())
	return &snapshot{doc: doc, cluster: cluster, now: env.Clock(), reliable: true}, err
}

// predict returns the state that the cluster would reach after an edit if every action succeeded.
func (s *snapshot) predict(env Env, edit Edit) (*snapshot, error) {
	doc := s.doc.Copy()
	if reports := edit(doc); reports.Failed() {
		return nil, env.Conclude(reports)
	}
	forecast, err := decisions.Settle(doc, s.now.Unix())
	if err != nil {
		return nil, simulationError(err)
	}
	cluster, err := model.Unpack(doc, s.now.Unix())
	if err != nil {
		return nil, simulationError(err)
	}
	unpredictable := func(a *graph.Action) bool {
		if a.Rsc == nil {
			return false
		}
		r := cluster.Find(model.BaseName(a.Rsc.ID))
		return a.Rsc.RemoteConnection() || r != nil && r.Top().Promotable
	}
	onConnection := func(a *graph.Action) bool { return a.Rsc != nil && a.Rsc.RemoteConnection() }
	return &snapshot{doc: doc, cluster: cluster, now: s.now,
		reliable:          s.reliable && !slices.ContainsFunc(forecast.Actions, unpredictable),
		changesConnection: s.changesConnection || slices.ContainsFunc(forecast.Actions, onConnection)}, nil
}

// scoresOfSwitchover returns an edit that swaps the promotion scores of each newly promoted instance and the instance
// that was promoted in the snapshot before. Agents such as pgsqlms and Stateful give the promoted instance the highest
// score. The edit is only for simulations.
func (s *snapshot) scoresOfSwitchover(before *snapshot) func(*cib.Document) {
	return func(doc *cib.Document) {
		was, is := before.active("").promoted(), s.active("").promoted()
		promoted := is.where(func(i instance) bool { return !slices.Contains(was, i) })
		for _, demoted := range was.where(func(i instance) bool { return !slices.Contains(is, i) }) {
			if k := slices.IndexFunc(promoted, func(i instance) bool { return i.primitive == demoted.primitive }); k >= 0 {
				cib.ExchangeNodeAttribute(doc, "master-"+demoted.primitive, demoted.host, promoted[k].host)
				promoted = slices.Delete(promoted, k, k+1)
			}
		}
	}
}

// instance is a primitive, or one instance of it, that is active on a node.
type instance struct {
	primitive string // without an instance number
	node      string
	host      string // the container's host for an instance in a bundle, otherwise the same as node
	promoted  bool
	failed    bool
}

type instances []instance

// primitives returns the primitives and their instances in a resource. An empty id selects all.
func (s *snapshot) primitives(id string) (list []*model.Resource) {
	for _, r := range s.cluster.All {
		if r.Kind == model.Primitive && (id == "" || isWithin(r, id)) {
			list = append(list, r)
		}
	}
	return list
}

func isWithin(r *model.Resource, id string) bool {
	return r != nil && (r.ID == id || r.ConfiguredID() == id || isWithin(r.Parent, id))
}

// active returns the active instances of a resource, including failed ones. An empty id selects all resources.
func (s *snapshot) active(id string) (list instances) {
	for _, r := range s.primitives(id) {
		for _, n := range r.RunningOn {
			host := n
			if c := n.Connection; n.InBundle && c != nil && c.ContainedBy != nil && len(c.ContainedBy.RunningOn) > 0 {
				host = c.ContainedBy.RunningOn[0]
			}
			list = append(list, instance{r.ConfiguredID(), n.Name, host.Name, r.Role == model.RolePromoted, r.Failed})
		}
	}
	return list
}

// running returns the active instances of a resource that have not failed.
func (s *snapshot) running(id string) instances {
	return s.active(id).where(func(i instance) bool { return !i.failed })
}

func (l instances) where(keep func(instance) bool) instances {
	return slices.DeleteFunc(slices.Clone(l), func(i instance) bool { return !keep(i) })
}

// on returns the instances on a node, or all of them if node is empty.
func (l instances) on(node string) instances {
	return l.where(func(i instance) bool { return node == "" || i.node == node || i.host == node })
}

func (l instances) promoted() instances { return l.where(func(i instance) bool { return i.promoted }) }

// names returns the sorted IDs of the primitives.
func (l instances) names() (ids []string) {
	for _, i := range l {
		ids = append(ids, i.primitive)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// fewerIn returns the primitives that have fewer instances in other than in l.
func (l instances) fewerIn(other instances) []string {
	surplus := map[string]int{}
	for _, i := range l {
		surplus[i.primitive]++
	}
	for _, i := range other {
		surplus[i.primitive]--
	}
	return slices.DeleteFunc(l.names(), func(id string) bool { return surplus[id] <= 0 })
}

// failedSince returns the primitives that have a failed operation which an earlier snapshot does not have.
func (s *snapshot) failedSince(earlier *snapshot) (ids []string) {
	for _, f := range s.failuresSince(earlier) {
		ids = append(ids, f.Resource.ConfiguredID())
	}
	return ids
}

// failuresSince returns the failed operations that an earlier snapshot does not have.
func (s *snapshot) failuresSince(earlier *snapshot) (failures []model.FailedOp) {
	for _, f := range s.cluster.FailedOps {
		same := func(old model.FailedOp) bool {
			return old.Node.Name == f.Node.Name && old.Entry.Key == f.Entry.Key && old.Entry.CallID == f.Entry.CallID &&
				old.Entry.LastChange == f.Entry.LastChange
		}
		if !slices.ContainsFunc(earlier.cluster.FailedOps, same) {
			failures = append(failures, f)
		}
	}
	return failures
}

// maxExplained limits the number of resources that an error message explains.
const maxExplained = 3

// why returns the "pcs why" explanation of each resource, preceded by a newline.
func (s *snapshot) why(ids ...string) string {
	var text strings.Builder
	for _, id := range ids[:min(len(ids), maxExplained)] {
		if chain, err := decisions.Why(s.doc, decisions.Context{Apply: fix.ApplyStep}, id, s.now); err == nil {
			text.WriteString("\n" + strings.Join(chain.Lines(), "\n"))
		}
	}
	return text.String()
}

// resourcesAre returns "resource 'a' is" or "resources 'a', 'b' are".
func resourcesAre(ids []string) string {
	return fmt.Sprintf("%s %s", resourceList(ids), choose(len(ids) == 1, "is", "are"))
}

// resourceList returns "resource 'a'" or "resources 'a', 'b'".
func resourceList(ids []string) string {
	return report.Plural(len(ids), "resource") + " " + report.Quote(ids)
}
