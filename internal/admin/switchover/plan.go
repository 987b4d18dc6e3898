package switchover

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
	"gpcs/internal/engine/health"
	"gpcs/internal/status/decisions"
)

// Plan is a switchover that succeeds in a simulation.
type Plan struct {
	Resource string // the top-level resource
	Promoted bool   // the promoted role moves, not the resource
	// From and To are node names. For a bundle, they are the hosts. To is empty if the agent elects the node.
	From, To string
	// AgentTimeout is the time within which the agent is expected to update its promotion scores.
	AgentTimeout time.Duration

	before      *service
	assumedTo   string // the target in simulations
	stopsSource bool
	constraints []*cib.Element
	replaced    []*cib.Element // the constraints of a stalled switchover, which Begin removes
}

// Prepare plans the switchover of a resource to a node, or to the best candidate if node is empty. id may be any part
// of the resource. The error gives the reason why no switchover is possible.
func Prepare(doc *cib.Document, id, node string, now time.Time) (*Plan, error) {
	s, err := observe(doc, id, now)
	if err != nil {
		return nil, err
	}
	if err := s.checkKind(); err != nil {
		return nil, err
	}
	if err := s.checkState(doc, now); err != nil {
		return nil, err
	}
	candidates := []string{node}
	switch {
	case node == "":
		candidates = s.candidates(doc, now)
	case s.cluster.Node(node) == nil:
		return nil, fmt.Errorf("node '%s' does not exist", node)
	case s.on(node) == s.primary():
		return nil, fmt.Errorf("it is already %s on %s", s.roleText(), node)
	}
	if s.elects() {
		if reason := s.electionObstacle(node); reason != "" {
			return nil, errors.New(reason)
		}
	}
	return s.choose(doc, candidates, node != "", now)
}

// choose returns the plan for the first suitable candidate. If the agent elects the node, all must be suitable. A
// replica with a drawback is suitable only if the administrator has named it.
func (s *service) choose(doc *cib.Document, candidates []string, isNamed bool, now time.Time) (best *Plan, err error) {
	var reasons []string
	for _, node := range candidates {
		p, err := s.planFor(doc, node, now)
		if drawback := s.drawback(node); err == nil && drawback != "" && !isNamed {
			err = fmt.Errorf("%s. To use it anyway, name the node", drawback)
		}
		switch {
		case err != nil:
			reasons = append(reasons, fmt.Sprintf("\n  %s: %v", node, err))
		case !s.elects():
			return p, nil
		case best == nil:
			best = p
		}
	}
	switch {
	case len(candidates) == 0:
		return nil, errors.New("no other node has a running instance or could start one")
	case best != nil && len(reasons) > 0:
		return nil, errors.New("the agent could elect a node that cannot take over:" + strings.Join(reasons, ""))
	case len(candidates) == 1 && best == nil:
		return nil, errors.New("the target cannot take over:" + reasons[0])
	case best == nil:
		return nil, errors.New("no node can take over:" + strings.Join(reasons, ""))
	}
	return best, nil
}

func (s *service) roleText() string {
	if s.clone != nil {
		return "promoted"
	}
	return "running"
}

// checkKind fails for a resource that has no single primary.
func (s *service) checkKind() error {
	switch {
	case s.top.IsFenceDevice:
		return errors.New("it is a fence device")
	case s.clone == nil && s.top.Kind > model.Group:
		return fmt.Errorf("'%s' is a clone or bundle without a promoted role", s.top.ID)
	case s.clone != nil && s.clone.PromotedMax > 1:
		return fmt.Errorf("it has no single primary, because promoted-max is %d. To move its clients, switch over its virtual IP",
			s.clone.PromotedMax)
	case s.clone != nil && s.clone.Unique:
		return errors.New("globally unique clones are not supported")
	}
	return nil
}

// checkState fails unless the resource has a healthy primary that the cluster would leave in place.
func (s *service) checkState(doc *cib.Document, now time.Time) error {
	id, primary := s.top.ID, s.primary()
	switch {
	case len(constraintsOf(doc, id)) > 0 && !s.isStalled(doc, now):
		return inProgressError(doc, id)
	case !s.cluster.Quorate:
		return errors.New("the cluster has no quorum")
	case primary == nil:
		return fmt.Errorf("it has failed or is not %s. See 'pcs why %s'", s.roleText(), id)
	case primary.has(func(m *model.Resource) bool { return !m.Managed }):
		return errors.New("it is unmanaged or in maintenance mode")
	}
	undisturbed, err := settle(doc.Copy(), id, now)
	if err == nil && (primary.busy() || undisturbed.primaryHost() != s.primaryHost()) {
		return errors.New("the cluster is already moving or recovering it. Run 'pcs status wait', then try again")
	}
	return err
}

func inProgressError(doc *cib.Document, id string) error {
	return fmt.Errorf("another switchover has not ended yet (constraint %s)", report.Quote(ConstraintIDs(doc, id)))
}

// planFor returns the plan for one target, or the reason why that target is unsuitable.
func (s *service) planFor(doc *cib.Document, node string, now time.Time) (*Plan, error) {
	if reason := s.obstacle(node); reason != "" {
		return nil, errors.New(reason)
	}
	source, target := s.primary(), s.on(node)
	p := &Plan{Resource: s.top.ID, Promoted: s.clone != nil, From: source.host.Name, AgentTimeout: s.agentTimeout(),
		before: s, assumedTo: node, replaced: constraintsOf(doc, s.top.ID)}
	if p.Promoted {
		p.assumedTo = target.host.Name
		p.stopsSource = s.elects() || source.has(isUntested) || source.totalScore() > target.totalScore() &&
			source.has(func(m *model.Resource) bool { return m.Has(trait.KeepsScores) })
	}
	if !s.elects() {
		p.To, p.constraints = p.assumedTo, append(p.constraints, s.targetConstraint(doc, node))
	}
	if p.stopsSource {
		// Only an election has a deadline. With a target, the ban must outlast a demotion and a stop of any length.
		var deadline time.Time
		if s.elects() {
			deadline = now.Add(health.LongestDrain(s.cluster) + p.AgentTimeout)
		}
		p.constraints = append(p.constraints, s.sourceConstraint(deadline))
	}
	err := p.simulate(doc, now)
	if err != nil && !s.elects() && s.hasInfiniteStickiness() {
		if p.constraints[0] = s.exclusiveConstraint(doc, node); p.simulate(doc, now) == nil {
			return p, nil
		}
	}
	return p, err
}

// Begin adds the temporary constraints to doc. If Prepare found a stalled switchover, its constraints are removed.
func (p *Plan) Begin(doc *cib.Document) error {
	same := func(a, b *cib.Element) bool { return bytes.Equal(cib.Print(a), cib.Print(b)) }
	if present := constraintsOf(doc, p.Resource); len(present) > 0 && !slices.EqualFunc(present, p.replaced, same) {
		return inProgressError(doc, p.Resource)
	}
	End(doc, p.Resource)
	for _, e := range p.constraints {
		doc.Section("constraints").AddChild(e.Copy())
	}
	return nil
}

// AssumeScores sets the promotion scores that the agent is expected to set. It is only for simulations.
func (p *Plan) AssumeScores(doc *cib.Document, now time.Time) {
	if !p.Promoted {
		return
	}
	source, target := p.before.primary(), p.before.on(p.assumedTo)
	for _, m := range p.before.scoredMembers(target) {
		set := func(i *instance, score int) {
			decisions.NodeAttribute(i.scoreNode(m).Name, scoreAttribute(m), model.ScoreText(score))(doc, now)
		}
		high, _ := source.score(m)
		low, scored := target.score(m)
		if !scored {
			low = -1 // the scheduler's value for a missing score
		}
		if high > low {
			set(source, low)
			if !m.Has(trait.KeepsScores) {
				set(target, high)
			}
		}
	}
}

// Warnings returns the side effects that the administrator should know beforehand.
func (p *Plan) Warnings() (texts []string) {
	for _, m := range p.before.primary().members {
		switch {
		case !p.Promoted:
		case m.Has(trait.ReaderAttribute):
			texts = append(texts, fmt.Sprintf("The instance on %s stops before the promotion, and then restarts. The %s agent "+
				"tolerates a lag of max_slave_lag seconds. Commits are lost if %s does not catch up within the timeout of "+
				"the notify operation.", p.From, m.Type, p.To))
		case !m.Has(trait.SwitchoverTested):
			texts = append(texts, fmt.Sprintf("The instance on %s stops before the promotion, and then restarts, because a "+
				"demotion by the %s agent may not end the writes. Its promotion score does not prove that %s has all data.",
				p.From, m.Type, p.To))
		case m.Has(trait.Elects):
			texts = append(texts, fmt.Sprintf("The %s agent elects the new primary at the next monitors of the other instances, "+
				"and the outage lasts until then. The instance on %s restarts.", m.Type, p.From))
		case m.Has(trait.KeepsScores) && p.stopsSource:
			texts = append(texts, fmt.Sprintf("The instance on %s restarts, because the %s agent lowers its promotion score "+
				"only then.", p.From, m.Type))
		case m.Has(trait.LocksOldPrimary):
			texts = append(texts, fmt.Sprintf("The %s agent stops the server on %s and leaves a lock file. "+
				"That instance will fail, and needs manual steps to rejoin. If the promotion on %s fails, there may be "+
				"no primary until you unlock a node.", m.Type, p.From, p.To))
		}
	}
	if drawback := p.before.drawback(p.To); drawback != "" {
		texts = append(texts, fmt.Sprintf("On %s, %s.", p.To, drawback))
	}
	texts = append(texts, p.hostWarnings()...)
	if drainTime := p.drainTime(); drainTime > 0 {
		texts = append(texts, fmt.Sprintf("The health endpoint on %s drains for %v first. A load balancer has no node "+
			"for new requests during that time, which the reported outage does not include.", p.From, drainTime))
	}
	return slices.Compact(texts)
}

// drainTime returns the longest drain time of the resource's own health endpoints.
func (p *Plan) drainTime() (longest time.Duration) {
	for _, e := range health.Endpoints(p.before.cluster) {
		if p.before.contains(p.before.cluster.Find(e.Resource)) {
			longest = max(longest, e.DrainTime)
		}
	}
	return longest
}
