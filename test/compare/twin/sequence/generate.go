package sequence

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// generator tracks the expected cluster state after the steps generated so far. This state is approximate,
// so a generated command may be invalid. Both stacks must then refuse it.
type generator struct {
	Sequence
	rand *rand.Rand

	// resources are the top-level resources. Constraints only make later resources depend on earlier ones, which
	// rules out cycles.
	resources []resource
	lastID    int

	// reverts are commands that undo earlier steps, so that a sequence does not end up with everything stopped.
	reverts []Step

	// down is the number of nodes that may be down.
	down int
	// qnetdDown is true between a StopQnetd step and the next StartQnetd step.
	qnetdDown bool
}

// Generate returns the sequence of a seed, with the given number of steps after the setup steps. A shorter sequence
// of the same seed is a prefix of a longer one.
func Generate(seed uint64, steps int) Sequence {
	g := &generator{Sequence: Sequence{Seed: seed}, rand: rand.New(rand.NewPCG(seed, 0))}
	for i := range 2 + int(seed%2) {
		g.Members = append(g.Members, fmt.Sprintf("node%d", i+1))
	}
	g.Token = 4 * time.Second // without fencing, the two stacks have different defaults
	g.Fencing = seed%3 != 0
	if seed%5 == 0 {
		g.Remote = fmt.Sprintf("node%d", len(g.Members)+1)
	}
	if g.isExtended() {
		g.extendLayout()
	}
	g.addSetupSteps()
	for len(g.Steps) < SetupSteps+steps {
		g.addStep()
	}
	g.Steps = g.Steps[:SetupSteps+steps]
	return g.Sequence
}

func (g *generator) addStep() {
	switch {
	case g.down > 0 && g.chance(40):
		g.startNode()
	case g.chance(min(50, 15*len(g.reverts))):
		i := g.rand.IntN(len(g.reverts))
		g.add(g.reverts[i])
		g.reverts = slices.Delete(g.reverts, i, i+1)
	case g.isExtended() && g.chance(35):
		g.addExtendedStep()
	default:
		pick(g,
			g.failNode, g.failNode, g.failNode, g.failResource, g.failResource, g.failResource,
			g.changeNode, g.changeNode, g.changeCluster, g.setAttribute, g.controlResource, g.controlResource,
			g.moveResource, g.moveResource, g.cleanUp, g.editResource, g.editStructure, g.addConstraint,
		)()
	}
}

func (g *generator) add(s Step) { g.Steps = append(g.Steps, s) }

func (g *generator) run(format string, args ...any) { g.add(command(format, args...)) }

func (g *generator) revertWith(format string, args ...any) {
	g.reverts = append(g.reverts, command(format, args...))
}

func command(format string, args ...any) Step {
	return Step{Kind: Command, Argv: strings.Fields(fmt.Sprintf(format, args...))}
}

func (g *generator) chance(percent int) bool { return g.rand.IntN(100) < percent }

func pick[T any](g *generator, choices ...T) T { return choices[g.rand.IntN(len(choices))] }

// anyNode returns a node that can run any resource. The replicas of a bundle cannot.
func (g *generator) anyNode() string {
	if g.layout() == withGuest {
		return pick(g, append(g.Nodes(), guestNode)...)
	}
	return pick(g, g.Nodes()...)
}

func (g *generator) anyResource() resource { return pick(g, g.resources...) }

func (g *generator) anyPrimitive() string { return pick(g, g.anyResource().primitives...) }

func (g *generator) newID(prefix string) string {
	g.lastID++
	return fmt.Sprintf("%s%d", prefix, g.lastID)
}
