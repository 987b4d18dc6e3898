// Package forecast predicts the state in which the cluster settles after the loss of a node or another event. The verdict, the
// doctor, drills, rolling reboots and the web UI all use it, so that they give the same answer.
//
// It adds to the scheduler's simulation in package decisions what the scheduler does not decide: quorum, and the promotion
// scores that the agents are expected to set. It does no I/O.
package forecast

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
)

// Facts holds what the CIB does not record. Only Now is required.
type Facts struct {
	Now   time.Time
	Votes *decisions.Tally
	// Only Takeover uses Timing and FenceTests.
	Timing     Timing
	FenceTests []fence.DeviceTests
	// Fencing decides whether a lost node can be fenced. If it is nil, each fencing succeeds.
	Fencing *decisions.FencingFacts
}

// State is the present state of the cluster, or a predicted one. Its methods return new states, and the caller must not change
// its fields.
type State struct {
	Doc     *cib.Document
	Cluster *model.Cluster
	// Path describes how the cluster gets from the previous state to this one. It is nil for the present state.
	Path *decisions.Forecast

	facts    Facts
	previous *State
	// input is the CIB after the event, before the cluster has acted on it.
	input *cib.Document
	// reactions predicts what the agents and nodes do after the cluster has settled. It is applied with the next event, and
	// may be nil.
	reactions decisions.Event
}

// New returns the present state. c is the model of doc.
func New(doc *cib.Document, c *model.Cluster, facts Facts) *State {
	return &State{Doc: doc, Cluster: c, facts: facts}
}

// After returns the state in which the cluster settles after some events, if each action succeeds.
func (s *State) After(events ...decisions.Event) (*State, error) {
	doc := s.Doc.Copy()
	for _, event := range events {
		event(doc, s.facts.Now)
	}
	return s.With(doc)
}

// With is like After for a changed copy of s.Doc, which it takes over.
func (s *State) With(changed *cib.Document) (*State, error) {
	if s.reactions != nil {
		s.reactions(changed, s.facts.Now)
	}
	next, err := s.settle(changed)
	if err == nil && next.hasLostPrimary() && s.electReplicas(changed) {
		return s.settle(changed)
	}
	return next, err
}

func (s *State) settle(input *cib.Document) (*State, error) {
	doc := input.Copy()
	path, err := s.Forecaster().Settle(doc)
	if err != nil {
		return nil, err
	}
	reactions := func(doc *cib.Document, _ time.Time) { decisions.ScoresOfSwitchover(s.Cluster, path.End)(doc) }
	return &State{Doc: doc, Cluster: path.End, Path: path, facts: s.facts, previous: s, input: input, reactions: reactions}, nil
}

// Forecaster returns the simulation of the scheduler for the facts of s.
func (s *State) Forecaster() decisions.Forecaster {
	return decisions.Forecaster{Now: s.facts.Now, Fencing: s.facts.Fencing}
}

// Outlook describes the way to a predicted state for the administrator.
func (s *State) Outlook() (*decisions.Outlook, error) {
	return s.Forecaster().Change(s.previous.Doc, s.input)
}

// Lose returns the state after the failure of a node, which the cluster has to fence.
func (s *State) Lose(node string) (*State, error) { return s.remove(node, s.facts.Votes.Lose(node)) }

// SwitchOff is like Lose if the fencing succeeds, whatever the configuration says.
func (s *State) SwitchOff(node string) (*State, error) {
	if n := s.Cluster.Node(node); n != nil && n.Kind != model.Member { // a simulated cluster would connect to the node again
		return s.After(decisions.NodeAttribute(node, "standby", "on"))
	}
	if s.KeepsQuorumWithout(node) {
		return s.remove(node, decisions.NodesOff([]string{node}))
	}
	return s.remove(node, decisions.NodesOff([]string{node}), decisions.Quorum(false))
}

// remove is like After for events in which a node loses its attributes. It is expected to regain them.
func (s *State) remove(node string, events ...decisions.Event) (*State, error) {
	next, err := s.After(events...)
	if err != nil {
		return nil, err
	}
	exchangeScores := next.reactions
	next.reactions = func(doc *cib.Document, now time.Time) {
		for _, pair := range cib.Transient(cib.NodeStateByName(s.Doc.Copy(), node)) {
			decisions.NodeAttribute(node, cib.Name(pair), cib.PairValue(pair))(doc, now)
		}
		exchangeScores(doc, now)
	}
	return next, nil
}

// Rejoin returns the state after the return of the node that Lose or SwitchOff has just removed.
func (s *State) Rejoin(node string) (*State, error) {
	return s.After(s.facts.Votes.Start([]string{node}))
}

// KeepsQuorumWithout reports whether the other members would have quorum without a node.
func (s *State) KeepsQuorumWithout(node string) bool {
	var members, voters []string
	for _, n := range s.Cluster.Nodes {
		if n.Kind != model.Member {
			continue
		}
		members = append(members, n.Name)
		if n.Name != node && n.State != nil && cib.InMembership(n.State) {
			voters = append(voters, n.Name)
		}
	}
	return s.facts.Votes.IsQuorate(members, voters, s.Cluster.Quorate)
}

func (s *State) hasLostPrimary() bool {
	return slices.ContainsFunc(s.Unserved(), func(u Service) bool { return u.IsPromotedRole })
}
