package reboot

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/status/nodestate"
)

// Cluster is the state of the cluster as one node sees it at a point in time. The functions of this package do not
// modify it.
type Cluster struct {
	Doc   *cib.Document
	State api.State
	Now   time.Time
	Idle  bool // the DC has no pending or running action for Doc
}

// snapshot is a Cluster with its unpacked CIB.
type snapshot struct {
	Cluster
	model *model.Cluster
}

func (c Cluster) unpack() (*snapshot, error) {
	m, err := model.Unpack(c.Doc.Copy(), c.Now.Unix())
	if err != nil {
		return nil, fmt.Errorf("read the CIB: %w", err)
	}
	return &snapshot{c, m}, nil
}

// members returns the names of the nodes in the membership.
func (c Cluster) members() (names []string) {
	for _, m := range c.State.View.Members {
		if m.Online {
			names = append(names, m.Name)
		}
	}
	return names
}

func (c Cluster) isMember(node string) bool { return slices.Contains(c.members(), node) }

// keepsQuorum reports whether the cluster stays quorate if node leaves. The quorum device's vote is counted only if the
// local node and all remaining hosts receive that vote. hosts may be nil.
func (c Cluster) keepsQuorum(node string, hosts []api.RebootHost) bool {
	t := nodestate.Tally(c.State)
	others := slices.DeleteFunc(c.members(), func(name string) bool { return name == node })
	if t == nil || len(others) == 0 {
		return false
	}
	votes := t.DeviceVotes
	if slices.ContainsFunc(hosts, func(h api.RebootHost) bool { return h.Node != node && !h.DeviceVote }) {
		votes = 0
	}
	for _, name := range others {
		votes += t.Votes[name]
	}
	return votes >= t.Needed || 2*votes == t.Expected && slices.Contains(others, t.TieWinner)
}

// activeOn returns the IDs of the resources that are active on a node.
func (s *snapshot) activeOn(node string) (ids []string) {
	if n := s.model.Node(node); n != nil {
		for _, r := range n.Active {
			ids = append(ids, r.ConfiguredID())
		}
	}
	return ids
}

// failures returns a string token that identifies the last failure of each operation on each node. A new failure
// produces a different token.
func (s *snapshot) failures() (tokens []string) {
	for _, state := range cib.NodeStates(s.Doc) {
		for _, pair := range cib.Transient(state) {
			if operation, ok := strings.CutPrefix(cib.Name(pair), "last-failure-"); ok {
				token := cib.NodeName(state) + "/" + operation + "#" + cib.Value(pair, "value")
				tokens = append(tokens, strings.Join(strings.Fields(token), "_"))
			}
		}
	}
	return tokens
}

// describeFailure returns the message for a token that the failures method returned.
func describeFailure(token string) string {
	node, operation, _ := strings.Cut(token, "/")
	resource, _, _ := strings.Cut(operation, "#")
	return fmt.Sprintf("resource %s failed on %s. See 'pcs why %s'", resource, node, resource)
}

// promotedSuffix is appended to the name of a service to name its promoted role.
const promotedSuffix = "/promoted"

// services counts running instances by service. A service is a primitive, the promoted role of a primitive, or the
// implicit resources of a bundle.
type services map[string]int

// runningServices returns the services on a node, or in the whole cluster if node is empty.
func runningServices(c *model.Cluster, node string) services {
	running := services{}
	for _, r := range c.All {
		if r.Kind != model.Primitive || r.Removed || r.StartPending || r.Failed && !r.FailureIgnored {
			continue
		}
		name := r.ConfiguredID()
		if top := r.Top(); top.Kind == model.Bundle && (top.InnerClone == nil || !r.Within(top.InnerClone)) {
			name = top.ID
		}
		for _, n := range r.RunningOn {
			if !n.Online || node != "" && n.Name != node {
				continue
			}
			running[name]++
			if r.Role == model.RolePromoted {
				running[name+promotedSuffix]++
			}
		}
	}
	return running
}

// lostIn returns the services that are running in s but are no longer running in after, sorted by name.
func (s services) lostIn(after services) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s)), func(name string) bool { return after[name] > 0 })
}

// missing returns the services in job.Expected that have too few instances. While the node is drained, one instance is
// enough, and accepted outages are left out. A service that has been disabled or deleted is never missing.
func (s *snapshot) missing(job *rebootjob.Job, drained bool) (names []string) {
	running := runningServices(s.model, "")
	for _, entry := range job.Expected {
		name, count, _ := strings.Cut(entry, "=")
		want, _ := strconv.Atoi(count)
		if drained {
			want = 1
		}
		if running[name] < want && !(drained && slices.Contains(job.Outages, name)) && s.isEnabled(name) {
			names = append(names, name)
		}
	}
	return names
}

func (s *snapshot) isEnabled(service string) bool {
	id := strings.TrimSuffix(service, promotedSuffix)
	return slices.ContainsFunc(s.model.All, func(r *model.Resource) bool {
		return r.ConfiguredID() == id && !r.Removed && r.TargetRole != model.RoleStopped
	})
}

// DescribeServices formats service names for use in a message. It truncates long lists.
func DescribeServices(names []string) string {
	const limit = 10
	text := strings.Join(names[:min(len(names), limit)], ", ")
	if len(names) > limit {
		text += fmt.Sprintf(" and %d more", len(names)-limit)
	}
	return strings.ReplaceAll(text, promotedSuffix, " (promoted role)")
}
