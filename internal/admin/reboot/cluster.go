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
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/forecast"
)

// Cluster is the state of the cluster as one node sees it at a point in time. The functions of this package do not
// modify it.
type Cluster struct {
	Doc   *cib.Document
	State api.State
	Now   time.Time
	Idle  bool // the DC has no pending or running action for Doc
}

// Snapshot is a Cluster with its unpacked CIB.
type Snapshot struct {
	Cluster
	Model *model.Cluster
}

// Unpack returns c with its unpacked CIB.
func (c Cluster) Unpack() (*Snapshot, error) {
	m, err := model.Unpack(c.Doc.Copy(), c.Now.Unix())
	if err != nil {
		return nil, fmt.Errorf("read the CIB: %w", err)
	}
	return &Snapshot{c, m}, nil
}

// Members returns the names of the nodes in the membership.
func (c Cluster) Members() (names []string) {
	for _, m := range c.State.View.Members {
		if m.Online {
			names = append(names, m.Name)
		}
	}
	return names
}

// IsMember reports whether a node is in the membership.
func (c Cluster) IsMember(node string) bool { return slices.Contains(c.Members(), node) }

// KeepsQuorum reports whether the cluster stays quorate if node leaves. The quorum device's vote is counted only if the
// local node and all remaining hosts receive that vote. hosts may be nil.
func (c Cluster) KeepsQuorum(node string, hosts []api.RebootHost) bool {
	t := decisions.TallyOf(c.State)
	others := slices.DeleteFunc(c.Members(), func(name string) bool { return name == node })
	if t == nil || len(others) == 0 {
		return false
	}
	if slices.ContainsFunc(hosts, func(h api.RebootHost) bool { return h.Node != node && !h.DeviceVote }) {
		t.DeviceVotes = 0
	}
	return t.IsQuorate(nil, others, c.State.View.Quorate)
}

// activeOn returns the IDs of the resources that are active on a node.
func (s *Snapshot) activeOn(node string) (ids []string) {
	if n := s.Model.Node(node); n != nil {
		for _, r := range n.Active {
			ids = append(ids, r.ConfiguredID())
		}
	}
	return ids
}

// Failures returns a string token that identifies the last failure of each operation on each node. A new failure
// produces a different token.
func (s *Snapshot) Failures() (tokens []string) {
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

// Failure is a failed operation of a resource on a node.
type Failure struct{ Node, Resource, Operation string }

// ParseFailure parses a token that Snapshot.Failures returned.
func ParseFailure(token string) Failure {
	node, rest, _ := strings.Cut(token, "/")
	resource, rest, _ := strings.Cut(rest, "#")
	operation, _, _ := strings.Cut(rest, "#")
	if i := strings.LastIndexByte(operation, '_'); i >= 0 {
		operation = operation[:i] // remove the interval
	}
	return Failure{node, resource, operation}
}

// describeFailure returns the message for a token that Snapshot.Failures returned.
func describeFailure(token string) string {
	f := ParseFailure(token)
	return fmt.Sprintf("resource %s failed on %s. See 'pcs why %[1]s'", f.Resource, f.Node)
}

// services counts running instances by the name of their forecast.Service.
type services map[string]int

// runningServices returns the services on a node, or in the whole cluster if node is empty.
func runningServices(c *model.Cluster, node string) services {
	running := services{}
	for service, on := range forecast.Services(c) {
		if node == "" || on == node {
			running[service.Name()]++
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
func (s *Snapshot) missing(job *rebootjob.Job, drained bool) (names []string) {
	running := runningServices(s.Model, "")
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

func (s *Snapshot) isEnabled(service string) bool {
	id := strings.TrimSuffix(service, forecast.PromotedSuffix)
	return slices.ContainsFunc(s.Model.All, func(r *model.Resource) bool {
		return r.ConfiguredID() == id && !r.Removed && r.TargetRole != model.RoleStopped
	})
}
