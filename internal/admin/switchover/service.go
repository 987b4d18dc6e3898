package switchover

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/status/decisions"
)

// service is a top-level resource in one state of the cluster.
type service struct {
	cluster *model.Cluster
	top     *model.Resource
	// clone is the promotable clone, which may be inside the bundle top. It is nil if top has no promoted role.
	clone *model.Resource
	// instances holds the instances whose enabled members all run on one node. A group or primitive has at most one.
	// It is empty for a clone or bundle without a promoted role.
	instances []instance
}

// instance is a running group or primitive, or a running instance of a clone.
type instance struct {
	members []*model.Resource
	node    *model.Node
	host    *model.Node // the host of the container in a bundle, otherwise the same as node
}

// readService returns the top-level resource that is or contains the resource id.
func readService(c *model.Cluster, id string) (*service, error) {
	r := c.Find(id)
	if r == nil || r.Removed {
		return nil, fmt.Errorf("resource '%s' does not exist", id)
	}
	for r.Parent != nil {
		r = r.Parent
	}
	s, units := &service{cluster: c, top: r}, []*model.Resource{r}
	if r.InnerClone != nil {
		r = r.InnerClone
	}
	if r.Promotable {
		s.clone, units = r, r.Children
	} else if s.top.Kind > model.Group {
		return s, nil
	}
	for _, unit := range units {
		if i, running := readInstance(unit); running {
			s.instances = append(s.instances, i)
		}
	}
	return s, nil
}

func readInstance(unit *model.Resource) (i instance, running bool) {
	members := unit.Children
	if unit.Kind == model.Primitive {
		members = []*model.Resource{unit}
	}
	for _, m := range members {
		if m.TargetRole == model.RoleStopped {
			break
		}
		if len(m.RunningOn) != 1 || m.Failed || i.node != nil && i.node != m.RunningOn[0] {
			return i, false
		}
		i.members, i.node = append(i.members, m), m.RunningOn[0]
	}
	if i.node == nil {
		return i, false
	}
	i.host = i.node.BundleHost()
	return i, true
}

// observe returns the current state of a resource.
func observe(doc *cib.Document, id string, now time.Time) (*service, error) {
	c, err := model.Unpack(doc, now.Unix())
	if err != nil {
		return nil, fmt.Errorf("read the CIB: %w", err)
	}
	return readService(c, id)
}

// settle simulates the cluster's actions in doc, and returns the resulting state of a resource.
func settle(doc *cib.Document, id string, now time.Time) (*service, error) {
	if _, err := decisions.Settle(doc, now.Unix()); err != nil {
		return nil, fmt.Errorf("simulate the cluster: %w", err)
	}
	return observe(doc, id, now)
}

// primary returns the promoted instance, or the running group or primitive. It returns nil if there is none.
func (s *service) primary() *instance {
	for k, i := range s.instances {
		if s.clone == nil || !i.has(func(m *model.Resource) bool { return m.Role != model.RolePromoted }) {
			return &s.instances[k]
		}
	}
	return nil
}

// primaryHost returns the name of the primary's host, or "".
func (s *service) primaryHost() string {
	if i := s.primary(); i != nil {
		return i.host.Name
	}
	return ""
}

// on returns the instance on a node or on its host, or nil.
func (s *service) on(node string) *instance {
	for k, i := range s.instances {
		if i.node.Name == node || i.host.Name == node {
			return &s.instances[k]
		}
	}
	return nil
}

// hasInfiniteStickiness reports whether the stickiness of the primitives on the primary's host adds up to INFINITY. A
// preference for the target may then only cause a tie, in which nothing moves.
func (s *service) hasInfiniteStickiness() bool {
	total, host := 0, s.primary().host
	for _, r := range s.cluster.All {
		if r.Kind == model.Primitive && slices.Contains(r.RunningOn, host) {
			total = model.AddScores(total, max(0, r.Stickiness))
		}
	}
	return total >= model.Infinity
}

// takeoverTask returns the operation that makes an instance the primary.
func (s *service) takeoverTask() string {
	if s.clone != nil {
		return ophistory.Promote
	}
	return ophistory.Start
}

// failCountAttribute returns the node attribute that counts the failures of takeoverTask for a primitive.
func (s *service) failCountAttribute(m *model.Resource) string {
	return "fail-count-" + m.ConfiguredID() + "#" + s.takeoverTask() + "_0"
}

// takeoverFailed reports whether a node has a fail count for the promotion or start of the resource.
func (s *service) takeoverFailed(n *model.Node) bool {
	return slices.ContainsFunc(s.cluster.All, func(r *model.Resource) bool {
		if r.Kind != model.Primitive || !s.contains(r) {
			return false
		}
		_, failed := n.Attributes.Lookup(s.failCountAttribute(r))
		return failed
	})
}

func (s *service) contains(r *model.Resource) bool {
	return r != nil && (r == s.top || s.contains(r.Parent))
}

func (i *instance) has(match func(*model.Resource) bool) bool {
	return slices.ContainsFunc(i.members, match)
}

// busy reports whether an operation other than a monitor is in flight.
func (i *instance) busy() bool {
	return i.has(func(m *model.Resource) bool { return m.PendingTask != "" && m.PendingTask != ophistory.Monitor })
}

func scoreAttribute(m *model.Resource) string { return "master-" + m.ConfiguredID() }

// scoreNode returns the node that holds the promotion score of a member.
func (i *instance) scoreNode(m *model.Resource) *model.Node {
	if m.UsesHostAttributes() {
		return i.host
	}
	return i.node
}

// score returns the promotion score of a member, and whether it is set. m may belong to another instance.
func (i *instance) score(m *model.Resource) (int, bool) {
	text, set := i.scoreNode(m).Attributes.Lookup(scoreAttribute(m))
	return model.ParseScore(text), set
}

// totalScore returns the sum of the members' promotion scores.
func (i *instance) totalScore() (total int) {
	for _, m := range i.members {
		score, _ := i.score(m)
		total = model.AddScores(total, score)
	}
	return total
}
