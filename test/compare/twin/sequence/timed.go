package sequence

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// timedNodes are the nodes of every timed sequence. Those that are not members are spares.
var timedNodes = []string{"node1", "node2", "node3", "node4"}

// tolerance returns how long Corosync keeps a silent member, which is token + consensus. A token of 0 means the
// default. The test does not use gpcs's own calculation, so that an error in it cannot shorten the faults.
func tolerance(token time.Duration, members int) time.Duration {
	if token == 0 {
		token = 3 * time.Second
	}
	token += time.Duration(max(0, members-2)) * 650 * time.Millisecond
	return token + token*12/10
}

// timedGenerator tracks the state of the cluster after the steps generated so far. That state is exact, because the
// test restarts every node that is fenced.
type timedGenerator struct {
	generator

	// tokens maps each member to the token in its own corosync.conf.
	tokens map[string]time.Duration
	// stopped is the member whose cluster services are stopped, if there is one.
	stopped string
}

// GenerateTimed returns the timed sequence of a seed, with the given number of steps after the setup steps. The steps
// are orderly actions and faults that a cluster should tolerate. A shorter sequence is a prefix of a longer one.
func GenerateTimed(seed uint64, steps int) Sequence {
	g := &timedGenerator{tokens: map[string]time.Duration{}}
	g.rand = rand.New(rand.NewPCG(seed, 1))
	size := 2 + int(seed%3)
	g.Sequence = Sequence{Seed: seed, Timed: true, Fencing: true, Members: timedNodes[:size], Spares: timedNodes[size:]}
	if seed%2 == 1 {
		g.Token = pick(&g.generator, 2*time.Second, 3*time.Second, 5*time.Second)
	}
	for _, node := range g.Members {
		g.tokens[node] = g.Token
	}
	g.addTimedSetupSteps()
	for len(g.Steps) < SetupSteps+steps {
		step := pick(&g.generator, g.possibleSteps()...)()
		step.Tolerance = g.shortestTolerance()
		g.add(step)
	}
	return g.Sequence
}

// possibleSteps returns the functions that can generate the next step. A function's weight is how often it is listed.
func (g *timedGenerator) possibleSteps() []func() Step {
	steps := []func() Step{g.slowDisk, g.reload}
	if len(g.running()) > 1 {
		steps = append(steps, g.outage, g.outage, g.outage, g.pause, g.pause)
	}
	if g.stopped != "" {
		return append(steps, g.startNode, g.startNode, g.startNode)
	}
	steps = append(steps, g.stopNode)
	if len(g.tokens) < len(timedNodes) {
		steps = append(steps, g.addNode, g.addNode)
	}
	if len(g.tokens) > 2 {
		steps = append(steps, g.removeNode, g.removeNode)
	}
	return steps
}

func (g *timedGenerator) outage() Step {
	return Step{Kind: Outage, Node: g.oneOrAll(40), Duration: g.tolerableDuration()}
}

func (g *timedGenerator) pause() Step {
	return Step{Kind: Pause, Node: g.oneOrAll(15), Duration: g.tolerableDuration()}
}

func (g *timedGenerator) slowDisk() Step {
	return Step{Kind: SlowDisk, Node: g.oneOrAll(50), SyncDelay: g.tolerableDuration()}
}

func (g *timedGenerator) reload() Step {
	node := pick(&g.generator, g.running()...)
	tokens := []time.Duration{2 * time.Second, 6 * time.Second, 10 * time.Second}
	tokens = slices.DeleteFunc(tokens, func(token time.Duration) bool { return token == g.tokens[node] })
	g.tokens[node] = pick(&g.generator, tokens...)
	return Step{Kind: Reload, Node: node, Token: g.tokens[node]}
}

func (g *timedGenerator) stopNode() Step {
	g.stopped = pick(&g.generator, g.running()...)
	return Step{Kind: StopNode, Node: g.stopped, SyncDelay: g.maybeSyncDelay()}
}

func (g *timedGenerator) startNode() Step {
	node := g.stopped
	g.stopped = ""
	return Step{Kind: StartNode, Node: node, SyncDelay: g.maybeSyncDelay()}
}

// addNode adds the first spare. pcs assigns the lowest free node ID, which is then the number in the node's name.
func (g *timedGenerator) addNode() Step {
	members := g.members()
	node := timedNodes[slices.IndexFunc(timedNodes, func(n string) bool { return !slices.Contains(members, n) })]
	step := g.changeMembers(AddNode, node, append(members, node))
	step.Duration = g.tolerableDuration()
	return step
}

func (g *timedGenerator) removeNode() Step {
	node := pick(&g.generator, g.members()...)
	return g.changeMembers(RemoveNode, node, slices.DeleteFunc(g.members(), func(n string) bool { return n == node }))
}

// changeMembers returns a step that changes the node list. The command runs on members[0], and pcs sends that node's
// corosync.conf to all others.
func (g *timedGenerator) changeMembers(kind Kind, node string, members []string) Step {
	token := g.tokens[members[0]]
	clear(g.tokens)
	for _, member := range members {
		g.tokens[member] = token
	}
	return Step{Kind: kind, Node: node, Members: members, Token: token, SyncDelay: g.maybeSyncDelay()}
}

func (g *timedGenerator) members() []string { return slices.Sorted(maps.Keys(g.tokens)) }

func (g *timedGenerator) running() []string {
	return slices.DeleteFunc(g.members(), func(node string) bool { return node == g.stopped })
}

// oneOrAll returns the empty string, which stands for all nodes, with the given chance, or else a running node.
func (g *timedGenerator) oneOrAll(percent int) string {
	if g.chance(percent) {
		return ""
	}
	return pick(&g.generator, g.running()...)
}

func (g *timedGenerator) shortestTolerance() time.Duration {
	var tolerances []time.Duration
	for _, node := range g.running() {
		tolerances = append(tolerances, tolerance(g.tokens[node], len(g.tokens)))
	}
	return slices.Min(tolerances)
}

// tolerableDuration returns 20%, 30%, and so on up to 80% of the tolerance.
func (g *timedGenerator) tolerableDuration() time.Duration {
	return g.shortestTolerance() * time.Duration(2+g.rand.IntN(7)) / 10
}

func (g *timedGenerator) maybeSyncDelay() time.Duration {
	return pick(&g.generator, 0, 0, 0, 500*time.Millisecond, time.Second)
}
