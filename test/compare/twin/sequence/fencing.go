package sequence

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// PlannedDC is the DC of both stacks at the beginning of each step of a fencing sequence. The test starts it first. The
// stacks may elect different successors, so only the last step can take it down.
const PlannedDC = "node1"

const (
	// deviceTimeout is the stonith-timeout of a fencing sequence.
	deviceTimeout = 25 * time.Second
	// rejoinTime is how long an agent keeps running so that its target can boot and rejoin, once its loss is known.
	rejoinTime = 14 * time.Second
)

// GenerateFencing returns the fencing sequence of a seed, with the given number of steps after the setup steps. In each
// step, one node has to be fenced, or pauses and must be spared. The target of the last step is the DC.
func GenerateFencing(seed uint64, steps int) Sequence {
	g := &generator{rand: rand.New(rand.NewPCG(seed, 2))}
	size := []int{4, 3, 4, 2, 4}[seed%5]
	g.Sequence = Sequence{Seed: seed, Timed: true, Fencing: true, Members: timedNodes[:size]}
	g.chooseLevels()
	g.load(g.fencingXML())
	primary := pick(g, g.Members...)
	g.loadWorkload(fmt.Sprintf(`<rsc_location id="primary" rsc="db-clone" role="Promoted" node="%s" score="50"/>`, primary))
	for i := range steps {
		target := PlannedDC
		if i < steps-1 {
			if target = pick(g, g.Members[1:]...); primary != PlannedDC && g.chance(50) {
				target = primary
			}
		}
		g.add(g.fencingStep(target))
	}
	return g.Sequence
}

func (g *generator) chooseLevels() {
	single := func(id string) []Device { return []Device{{ID: id, OnOff: g.chance(40), Trusted: g.chance(40)}} }
	pdus := []Device{{ID: "pdu-a", Partner: "pdu-b"}, {ID: "pdu-b", Partner: "pdu-a"}}
	g.Levels = [][][]Device{
		{single("bmc")},
		{single("bmc"), single("spare")},
		{single("bmc"), pdus},
		{pdus, single("bmc")},
	}[g.Seed%4]
}

func (g *generator) fencingStep(target string) Step {
	step := Step{Node: target, Tolerance: tolerance(g.Token, len(g.Members)), Devices: map[string]Behaviour{}}
	switch step.Kind = pick(g, PowerOff, PowerOff, Hang, Partition, FailedStop, Request, Pause); step.Kind {
	case Pause:
		step.Duration = step.Tolerance * time.Duration(4+g.rand.IntN(3)) / 10
		for _, d := range slices.Concat(g.Levels...) {
			if !d.Trusted {
				step.Devices[d.ID] = Behaviour{PausedAsOff: true}
			}
		}
		return step
	case FailedStop:
		step.Resource = strings.Replace(target, "node", "job", 1)
	case Request:
		step.Argv = command("stonith_admin --reboot %s --timeout %.0f", target, deviceTimeout.Seconds()).Argv
	}
	g.chooseTiming(&step)
	g.chooseDefect(&step)
	if step.Kind == Partition && len(g.Members) == 2 {
		// Both partitions have quorum. The target must lose the race, however long the other node's fencing takes.
		for _, d := range slices.Concat(g.Levels...) {
			b := step.Devices[d.ID]
			b.OnlyFrom = g.others(target)[0]
			step.Devices[d.ID] = b
		}
	}
	return step
}

// chooseTiming gives the last device of every level the same timing. The time of a recovery then does not depend on
// whether a stack happens to try a member that can reach the first level.
func (g *generator) chooseTiming(step *Step) {
	const second = time.Second
	rejoin := Behaviour{AfterOn: rejoinTime}
	if step.Kind == FailedStop || step.Kind == Request { // the target is still a member when it loses power
		rejoin.AfterOn += step.Tolerance.Round(second)
	}
	timing := pick(g, Behaviour{}, Behaviour{Before: 4 * second}, Behaviour{Before: 12 * second},
		Behaviour{AfterOff: 4 * second}, Behaviour{AfterOff: 12 * second}, rejoin, rejoin, rejoin)
	if step.Rejoin = timing.AfterOn != 0; timing == (Behaviour{}) {
		return
	}
	for _, level := range g.Levels {
		step.Devices[level[len(level)-1].ID] = timing
	}
}

// chooseDefect may break the last device of the first level. Some member can always fence the target with some level.
func (g *generator) chooseDefect(step *Step) {
	id := g.Levels[0][len(g.Levels[0])-1].ID
	var choices []Behaviour
	if len(g.Levels) > 1 {
		choices = []Behaviour{{Defect: Fails}, {Defect: Fails, Before: 4 * time.Second}, {Defect: Hangs}}
	}
	if others := g.others(step.Node); len(others) > 1 {
		b := step.Devices[id]
		b.OnlyFrom = pick(g, others[:len(others)-1]...) // the device is started on the last member
		choices = append(choices, b)
	}
	if len(choices) > 0 && g.chance(30*len(g.Levels)+10) {
		step.Devices[id] = pick(g, choices...)
	}
}

func (g *generator) others(node string) []string {
	return slices.DeleteFunc(slices.Clone(g.Members), func(member string) bool { return member == node })
}
