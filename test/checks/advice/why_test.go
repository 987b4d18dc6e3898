package advice

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
	"gpcs/internal/status/decisions"
)

// verdict returns what the scheduler decides for the primitive id: its score on each node, the nodes that are
// candidates, its node and its actions.
func verdict(result *sched.Result, id string) string {
	var text strings.Builder
	concerns := func(name string) bool { return model.BaseName(name) == id }
	for _, r := range result.Cluster.All {
		if !concerns(r.ID) {
			continue
		}
		fmt.Fprintln(&text, r.ID, r.Managed)
		for _, n := range result.Cluster.Nodes {
			score, allowed := result.Score(r, n)
			fmt.Fprintln(&text, n.Name, score, allowed && n.Available(), result.Assigned(r) == n)
		}
	}
	for _, line := range result.Scores {
		if concerns(line.Resource) || line.Kind == sched.Capacity && line.Stage == "Remaining" {
			fmt.Fprintln(&text, line)
		}
	}
	for _, d := range result.Summary {
		if concerns(d.Resource) {
			fmt.Fprintln(&text, d)
		}
	}
	return text.String()
}

func schedule(doc *cib.Document) *sched.Result {
	return must(sched.Schedule(doc, sched.Options{Now: now.Unix(), ShowScores: true, ShowUtilization: true}))
}

func removeAll(doc *cib.Document, matches func(*cib.Element) bool) {
	for _, e := range doc.Root().FindElements("//*") {
		if matches(e) && e.Parent() != nil {
			e.Parent().RemoveChild(e)
		}
	}
}

func removePairs(doc *cib.Document, prefixes ...string) {
	removeAll(doc, func(e *cib.Element) bool {
		return e.Tag == "nvpair" && slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(cib.Name(e), prefix) })
	})
}

func setMeta(doc *cib.Document, id, name, value string) {
	if e := cib.FindResource(doc, id); e != nil {
		set := cib.NewElement("meta_attributes", "id", "judge-"+id+name, "score", "INFINITY")
		set.AddChild(cib.NewElement("nvpair", "id", "judge-pair-"+id+name, "name", name, "value", value))
		e.InsertChildAt(0, set)
	}
}

// removeCause edits the XML so that a cause no longer applies. It returns false if no edit can do that.
func removeCause(doc *cib.Document, c *model.Cluster, cause decisions.Cause) bool {
	switch cause.Kind {
	case decisions.Location, decisions.CheckFailed, decisions.Preference, decisions.TimeWindow, decisions.Colocation, decisions.Ordering, decisions.OrderCycle:
		if strings.HasPrefix(cause.Subject, "#") {
			removePairs(doc, "container")
		}
		removeAll(doc, func(e *cib.Element) bool {
			named := func(k *cib.Element) bool { return cib.ID(k) == cause.Subject }
			return strings.HasPrefix(e.Tag, "rsc_") && e.Tag != "rsc_defaults" && (named(e) || slices.ContainsFunc(e.ChildElements(), named))
		})
	case decisions.Disabled:
		removePairs(doc, "target-role", "stop-all-resources")
		setMeta(doc, cause.Subject, "target-role", "Started")
	case decisions.Unmanaged:
		removePairs(doc, "is-managed", "maintenance")
	case decisions.NodeMode:
		removePairs(doc, "standby", "maintenance")
	case decisions.NodeStopped, decisions.NodeFailed:
		nodes := slices.DeleteFunc(strings.Split(cause.Subject, ", "), func(name string) bool { return c.Node(name).Kind != model.Member })
		if len(nodes) == 0 {
			return false // only the cluster's own actions can connect a remote node
		}
		removePairs(doc, "shutdown", "terminate")
		decisions.NodesStart(nodes)(doc, now)
		removeFailures(doc)
	case decisions.Failure:
		removeFailures(doc)
	case decisions.NodeUnhealthy:
		removePairs(doc, "#health")
	case decisions.NoQuorum:
		doc.Root().CreateAttr("have-quorum", "1")
	case decisions.NoFenceDevice:
		removePairs(doc, "stonith-enabled", "fencing-enabled")
		set := cib.NewElement(cib.PropertySet, "id", "judge-properties")
		set.AddChild(cib.NewElement("nvpair", "id", "judge-fencing", "name", "stonith-enabled", "value", "false"))
		doc.Section("crm_config").AddChild(set)
	case decisions.TicketMissing:
		removeAll(doc, func(e *cib.Element) bool { return e.Tag == "rsc_ticket" && cib.Value(e, "ticket") == cause.Subject })
	case decisions.OptIn:
		removePairs(doc, "symmetric-cluster")
	case decisions.Capacity:
		for _, pair := range doc.Root().FindElements("//node/utilization/nvpair") {
			pair.CreateAttr("value", "1000000")
		}
	case decisions.Stickiness:
		setMeta(doc, cause.Subject, "resource-stickiness", "0")
	case decisions.PromotionScore:
		removePairs(doc, "master-"+cause.Subject)
	case decisions.InstanceLimit:
		for _, name := range []string{"clone-max", "clone-node-max", "promoted-max"} {
			setMeta(doc, cause.Subject, name, "64")
		}
	case decisions.Container:
		setMeta(doc, cause.Subject, "collocated", "false")
		removePairs(doc, "container")
	default:
		return false
	}
	return true
}

func removeFailures(doc *cib.Document) {
	removePairs(doc, "fail-count-", "last-failure-")
	removeAll(doc, func(e *cib.Element) bool {
		if e.Tag != "lrm_rsc_op" {
			return false
		}
		h := cib.ReadEntry(e)
		return h.ExecStatus > 0 || h.ExitStatus != h.Expected && !(h.Probe() && slices.Contains([]int{0, 8}, h.ExitStatus))
	})
}

func removeCauses(doc *cib.Document, c *model.Cluster, chain *decisions.Chain) (removed bool) {
	for _, cause := range chain.Causes {
		if !removeCause(doc, c, cause) {
			continue
		}
		removed = true
		for _, from := range cause.From {
			removeCauses(doc, c, from)
		}
	}
	return removed
}

// waitsForOthers reports whether the chain says only that the resource waits for other actions. Removing that reason
// changes the order of the actions, not the placement.
func waitsForOthers(chain *decisions.Chain) bool {
	return len(chain.Plans) > 0 && slices.ContainsFunc(chain.Causes, func(c decisions.Cause) bool {
		return c.Kind == decisions.Ordering || c.Kind == decisions.OrderCycle
	})
}

// isFrozen reports whether the chain says that a missing ticket keeps an active resource where it is.
func isFrozen(chain *decisions.Chain) bool {
	return len(chain.On) > 0 && len(chain.Plans) == 0 && slices.ContainsFunc(chain.Causes, func(c decisions.Cause) bool {
		return c.Kind == decisions.TicketMissing && strings.Contains(c.Text, "leaves it in its current state")
	})
}

func countInputs(result *sched.Result) (n int) {
	for _, s := range result.Graph.Synapses {
		n += len(s.Inputs)
	}
	return n
}

// maxRounds limits how often the test asks again. One reason can hide another, as for a resource that is disabled and
// also banned.
const maxRounds = 4

func TestWhy_RemovingTheReasonsChangesTheResult(t *testing.T) {
	forRecordedCIBs(t, func(t *testing.T, doc *cib.Document) {
		before := schedule(doc)
		for _, e := range cib.Resources(doc) {
			if id := cib.ID(e); e.Tag == "primitive" && before.Cluster.Find(id) != nil {
				checkReasons(t, doc.Copy(), before, id)
			}
		}
	})
}

func checkReasons(t *testing.T, doc *cib.Document, before *sched.Result, id string) {
	t.Helper()
	var given []string
	for round := range maxRounds {
		chain := must(decisions.Why(doc, decisions.Context{}, id, now))
		given = append(given, chain.Lines()...)
		if isFrozen(chain) { // the reason has an effect only once the cluster wants to stop the resource
			setMeta(doc, id, "target-role", "Stopped")
			before = schedule(doc.Copy())
		}
		if !removeCauses(doc, before.Cluster, chain) {
			if round == 0 {
				t.Logf("no reason to remove: %s", strings.Join(given, " "))
				return
			}
			break
		}
		after := schedule(doc)
		if verdict(after, id) != verdict(before, id) || waitsForOthers(chain) && countInputs(after) != countInputs(before) {
			t.Logf("changed in round %d: %s", round+1, id)
			return
		}
	}
	t.Errorf("the result is the same without these reasons:\n%s", strings.Join(given, "\n"))
}
