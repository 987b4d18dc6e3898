package main

import (
	"math/rand/v2"
	"slices"
	"time"
)

// plan describes one round of faults.
type plan struct {
	steps []step
	// duration is the time between the last step and the healing of the faults that are still in effect.
	duration time.Duration
	// isTolerable is true if the round has no fault that can cost a node its membership.
	isTolerable bool
	// aimsAtWriter is true if each fault hits the writer's node, where it is most dangerous.
	aimsAtWriter bool
	// slowStop is true if the writer cannot stop. Otherwise, its prompt stop could hide ineffective fencing.
	slowStop bool
	// awaitsService is true if the cluster must provide its resources before the round's faults are healed.
	awaitsService bool
	// awaitsTakeover is true if, in addition, the resources must have left the victim.
	awaitsTakeover bool
}

type step struct {
	fault
	duration time.Duration // set for a brief fault
}

// takeoverInterval is the number of rounds from one forced takeover to the next.
const takeoverInterval = 10

// planner chooses the rounds of a run. Its choices depend only on the seed.
type planner struct {
	setup  setup
	random *rand.Rand
	rounds int
	// all, severe and tolerable are the selected faults: all of them, the severe ones, and the others. brief is a part of
	// tolerable.
	all, severe, tolerable, brief deck
}

func newPlanner(s setup, faults []fault, random *rand.Rand) *planner {
	p := &planner{setup: s, random: random, all: deck{faults: faults}}
	for _, f := range faults {
		if f.severity == severe {
			p.severe.faults = append(p.severe.faults, f)
		} else {
			p.tolerable.faults = append(p.tolerable.faults, f)
		}
		if f.severity == brief {
			p.brief.faults = append(p.brief.faults, f)
		}
	}
	return p
}

// deck deals faults in random order, and repeats none before it has dealt all.
type deck struct{ faults, left []fault }

func (d *deck) deal(random *rand.Rand) fault {
	if len(d.left) == 0 {
		d.left = slices.Clone(d.faults)
	}
	i := random.IntN(len(d.left))
	f := d.left[i]
	d.left = slices.Delete(d.left, i, i+1)
	return f
}

// named returns the fault with the given name in a slice, or nil if the deck lacks it.
func (d *deck) named(name string) []fault {
	if i := slices.IndexFunc(d.faults, func(f fault) bool { return f.name == name }); i >= 0 {
		return []fault{d.faults[i]}
	}
	return nil
}

// next returns the next round. The first round forces a takeover. A sixth of the other rounds have one fault near the
// tolerance. Half of the rest have no severe fault.
func (p *planner) next() plan {
	p.rounds++
	if faults := p.takeoverFaults(); faults != nil && p.rounds%takeoverInterval == 1 {
		round := p.planFor(faults)
		round.aimsAtWriter, round.awaitsService, round.awaitsTakeover = true, true, true
		return round
	}
	if len(p.brief.faults) > 0 && p.random.IntN(6) == 0 {
		return p.planNearTolerance(p.brief.deal(p.random))
	}
	if len(p.severe.faults) == 0 || len(p.tolerable.faults) > 0 && p.random.IntN(2) == 0 {
		return p.planFor(p.dealTolerable())
	}
	return p.planFor(p.dealSevere())
}

// takeoverFaults returns the faults that make the cluster replace a running node, or nil if they are not selected. One
// of two nodes is also paused, because it could otherwise win the fence race.
func (p *planner) takeoverFaults() []fault {
	cut, pause := p.all.named(cutFault), p.all.named(pauseFault)
	switch {
	case cut == nil || pause == nil:
		return nil
	case p.setup.nodes == 2 && !p.setup.quorumDevice:
		return slices.Concat(pause, cut)
	}
	return cut
}

// dealSevere returns a severe fault and up to two others, in random order.
func (p *planner) dealSevere() []fault {
	faults := []fault{p.severe.deal(p.random)}
	for range []int{0, 0, 0, 0, 1, 1, 1, 2}[p.random.IntN(8)] {
		if f := p.all.deal(p.random); !f.changesNodes {
			faults = append(faults, f)
		}
	}
	p.random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	return faults
}

// dealTolerable returns up to three faults that are not severe. In a third of the rounds, slow disks precede them.
func (p *planner) dealTolerable() []fault {
	var faults []fault
	for range 1 + p.random.IntN(3) {
		f := p.tolerable.deal(p.random)
		if f.changesNodes {
			faults = []fault{f}
			break
		}
		faults = append(faults, f)
	}
	if p.random.IntN(3) == 0 && !slices.ContainsFunc(faults, func(f fault) bool { return f.name == slowDiskFault }) {
		faults = append(p.all.named(slowDiskFault), faults...)
	}
	return faults
}

func (p *planner) planFor(faults []fault) plan {
	round := plan{aimsAtWriter: p.random.IntN(2) == 0, duration: p.between(200*time.Millisecond, 4*time.Second)}
	orderly, isSevere := false, false
	for _, f := range faults {
		orderly, isSevere = orderly || f.orderly, isSevere || f.severity == severe
		round.steps = append(round.steps, step{f, p.briefDuration(f)})
	}
	round.slowStop = p.random.IntN(3) > 0 && p.setup.fencing != noFencing && !orderly
	// Half of the severe faults end soon after they are detected. The others can outlast a takeover.
	long := p.random.IntN(2) == 0
	if isSevere {
		round.duration += p.setup.tolerance() * 11 / 10
		if long {
			round.duration += p.between(0, 2*p.setup.takeoverTime())
		}
	}
	round.isTolerable = !isSevere
	round.awaitsService = long && len(faults) == 1 && faults[0].survivable
	return round
}

// planNearTolerance returns a round with one fault that ends at about the time at which the cluster begins to act.
func (p *planner) planNearTolerance(f fault) plan {
	round, limit := p.planFor([]fault{f}), p.tolerated(f)
	round.steps[0].duration, round.isTolerable = p.between(limit*9/10, limit+2*heartbeatAge), false
	return round
}

// injectionTime is the time that it usually takes to start and to heal a fault.
const injectionTime = 150 * time.Millisecond

// briefDuration returns a duration that the cluster must tolerate, or 0 if the fault is not brief.
func (p *planner) briefDuration(f fault) time.Duration {
	if f.severity != brief {
		return 0
	}
	return p.between(p.setup.tolerance()/5, p.tolerated(f)-injectionTime)
}

func (p *planner) tolerated(f fault) time.Duration {
	if f.pauses {
		return p.setup.toleratedPause()
	}
	return toleratedSilence(p.setup.tolerance())
}

func (p *planner) between(least, most time.Duration) time.Duration {
	return least + time.Duration(p.random.Int64N(int64(most-least)))
}
