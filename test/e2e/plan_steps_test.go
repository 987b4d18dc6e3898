package e2e

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// planStep is one step of TestPlan_PredictsRandomSteps. Exactly one of argv, lose and setup is set.
type planStep struct {
	on    string   // the member on which commands run
	argv  []string // a pcs command
	lose  string   // a node to power off
	setup string   // a shell command that has no plan, so it is neither checked nor counted
	boot  string   // a node to power on first
	// countsStarts is true if the plan must also name exactly the instances that are started anew, each once.
	countsStarts bool
	apply        func() // updates the generator if the step succeeds; may be nil
}

func (s planStep) String() string {
	if s.lose != "" {
		return "power off " + s.lose
	}
	return "pcs " + strings.Join(s.argv, " ")
}

type nodeCondition int

const (
	nodeMember  nodeCondition = iota
	nodeStopped               // has power, but cluster services are stopped
	nodeOff
)

// generatedResource is a top-level resource.
type generatedResource struct {
	id         string
	primitives []string
	kind       string // primitive, group, clone or promotable
}

// stepGenerator generates random steps that are mostly valid in the cluster's current state.
type stepGenerator struct {
	rand        *rand.Rand
	nodes       []string
	condition   map[string]nodeCondition
	resources   []*generatedResource
	constraints []string
	serial      int
	queue       []planStep
	// reverts holds the commands that end the current overrides, so that overrides do not pile up and stop every resource.
	reverts []string
}

const maxGeneratedResources = 7

func newStepGenerator(r *rand.Rand, nodes []string) *stepGenerator {
	return &stepGenerator{rand: r, nodes: nodes, condition: map[string]nodeCondition{}}
}

func (g *stepGenerator) nodesIn(conditions ...nodeCondition) []string {
	return slices.DeleteFunc(slices.Clone(g.nodes), func(n string) bool { return !slices.Contains(conditions, g.condition[n]) })
}

func (g *stepGenerator) pick(list ...string) string { return list[g.rand.IntN(len(list))] }
func (g *stepGenerator) node() string               { return g.pick(g.nodes...) }
func (g *stepGenerator) resource() *generatedResource {
	return g.resources[g.rand.IntN(len(g.resources))]
}

func (g *stepGenerator) newID(prefix string) string {
	g.serial++
	return fmt.Sprint(prefix, g.serial)
}

func pcsStep(format string, args ...any) planStep {
	return planStep{argv: strings.Fields(fmt.Sprintf(format, args...))}
}

func (s planStep) then(apply func()) planStep {
	s.apply = apply
	return s
}

// done records the outcome of a step.
func (g *stepGenerator) done(s planStep, succeeded bool) {
	if succeeded && s.apply != nil {
		s.apply()
	}
}

func (g *stepGenerator) next() (s planStep) {
	kinds := []struct {
		weight int
		step   func() planStep
	}{
		{3, g.create}, {1, g.delete}, {4, g.override}, {3, g.move}, {2 * len(g.reverts), g.revert}, {4, g.constrain},
		{len(g.constraints) / 2, g.unconstrain}, {4, g.tune}, {1, g.regroup}, {2, g.fail}, {1, g.followPromoted},
		{2, g.changeMembers}, {3, g.changeParameter}, {2, g.switchOver}, {2, g.drill},
		{3 * (len(g.nodes) - len(g.nodesIn(nodeMember))), g.rejoin},
	}
	var choices []func() planStep
	for _, k := range kinds {
		choices = append(choices, slices.Repeat([]func() planStep{k.step}, k.weight)...)
	}
	switch {
	case len(g.queue) > 0:
		s, g.queue = g.queue[0], g.queue[1:]
	case len(g.resources) < 4:
		s = g.create()
	default:
		s = choices[g.rand.IntN(len(choices))]()
	}
	s.on = g.pick(slices.DeleteFunc(g.nodesIn(nodeMember), func(n string) bool { return n == s.lose || n == s.targetNode() })...)
	return s
}

// targetNode returns the node that the step starts or stops, if any.
func (s planStep) targetNode() string {
	if len(s.argv) > 2 && s.argv[0] == "cluster" && !s.isDrill() {
		return s.argv[2]
	}
	return ""
}

func createCommand(id, agent string) string {
	return fmt.Sprintf("resource create %s ocf:pacemaker:%s state=/run/%[1]s.active", id, agent)
}

func (g *stepGenerator) create() planStep {
	if len(g.resources) >= maxGeneratedResources {
		return g.delete()
	}
	id := g.newID("r")
	r := &generatedResource{id: id, primitives: []string{id}, kind: g.pick("primitive", "primitive", "group", "clone", "promotable")}
	line := createCommand(id, "Dummy")
	switch r.kind {
	case "primitive":
		line += g.pick("", "", " meta allow-migrate=true")
	case "group":
		r.id = id + "-group"
		line += " --group " + r.id
		g.queue = append(g.queue, g.addMember(r))
	case "clone":
		r.id = id + "-clone"
		line += " clone" + g.pick("", " clone-max=2", " interleave=true")
	case "promotable":
		// The agent sets its promotion scores only after it has started, so a plan cannot predict them. The instance to be
		// promoted is predictable only if constraints outweigh those scores.
		r.id = id + "-clone"
		line = createCommand(id, "Stateful") + " promotable" + g.pick("", " notify=true", " promoted-max=2") + " --disabled"
		for i, n := range g.rand.Perm(len(g.nodes)) {
			g.queue = append(g.queue, pcsStep("constraint location %s rule role=Promoted score=%d #uname eq %s", r.id, 1000*(i+1), g.nodes[n]))
		}
		g.queue = append(g.queue, pcsStep("resource enable %s", r.id))
	}
	return pcsStep("%s", line).then(func() { g.resources = append(g.resources, r) })
}

func (g *stepGenerator) addMember(group *generatedResource) planStep {
	id := g.newID("r")
	return pcsStep("%s --group %s", createCommand(id, "Dummy"), group.id).then(func() { group.primitives = append(group.primitives, id) })
}

func (g *stepGenerator) remove(r *generatedResource) {
	g.resources = slices.DeleteFunc(g.resources, func(other *generatedResource) bool { return other == r })
}

func (g *stepGenerator) delete() planStep {
	r := g.resource()
	return pcsStep("resource delete %s", r.id).then(func() { g.remove(r) })
}

// regroup adds an existing or new primitive to a group, or clones a primitive.
func (g *stepGenerator) regroup() planStep {
	r, other := g.resource(), g.resource()
	switch {
	case r.kind == "group" && other.kind == "primitive":
		return pcsStep("resource group add %s %s", r.id, other.id).then(func() {
			r.primitives = append(r.primitives, other.id)
			g.remove(other)
		})
	case r.kind == "group":
		return g.addMember(r)
	case r.kind == "primitive":
		return pcsStep("resource clone %s", r.id).then(func() { r.id, r.kind = r.id+"-clone", "clone" })
	}
	return pcsStep("resource restart %s", r.id)
}

// withRevert returns a step for a command, and remembers the command that reverts it.
func (g *stepGenerator) withRevert(line, revert string) planStep {
	return pcsStep("%s", line).then(func() { g.reverts = append(g.reverts, revert) })
}

func (g *stepGenerator) revert() planStep {
	i := g.rand.IntN(len(g.reverts))
	line := g.reverts[i]
	g.reverts = slices.Delete(g.reverts, i, i+1)
	return pcsStep("%s", line)
}

func (g *stepGenerator) override() planStep {
	r, node := g.resource(), g.node()
	member := g.pick(r.primitives...)
	pairs := [][2]string{
		{"resource disable " + r.id, "resource enable " + r.id},
		{"resource disable " + member, "resource enable " + member},
		{"node standby " + node, "node unstandby " + node},
		{"node standby " + node, "node unstandby --all"},
		{"node maintenance " + node, "node unmaintenance " + node},
		{"resource unmanage " + r.id, "resource manage " + r.id},
		{"property set maintenance-mode=true", "property set maintenance-mode=false"},
	}
	pair := pairs[g.rand.IntN(len(pairs))]
	return g.withRevert(pair[0], pair[1])
}

func (g *stepGenerator) move() planStep {
	r := g.resource()
	verb, role := g.pick("move", "move", "move-with-constraint", "ban"), ""
	switch r.kind {
	case "clone":
		verb = "ban"
	case "promotable":
		role = " --promoted"
	}
	line := fmt.Sprintf("resource %s %s %s%s", verb, r.id, g.pick(g.node(), g.node(), ""), role)
	if verb == "move" {
		return pcsStep("%s", line)
	}
	return g.withRevert(line, "resource clear "+r.id)
}

func (g *stepGenerator) constrain() planStep {
	a, b, id := g.resource(), g.resource(), g.newID("c")
	if slices.Index(g.resources, a) < slices.Index(g.resources, b) {
		a, b = b, a // newer resources depend on older ones, which avoids most cycles
	}
	role, action := "", ""
	if b.kind == "promotable" {
		role, action = "Promoted", "promote"
	}
	s := pcsStep("constraint location add %s %s %s %s", id, a.id, g.node(), g.pick("30", "170", "-70", "INFINITY", "-INFINITY"))
	switch kind := g.pick("location", "colocation", "colocation", "order"); {
	case a == b:
	case kind == "colocation":
		s = pcsStep("constraint colocation add %s with %s %s score=%s id=%s", a.id, role, b.id, g.pick("INFINITY", "INFINITY", "-INFINITY", "110", "-110"), id)
	case kind == "order":
		s = pcsStep("constraint order %s %s then start %s kind=%s id=%s", action, b.id, a.id, g.pick("Mandatory", "Mandatory", "Optional"), id)
	}
	return s.then(func() { g.constraints = append(g.constraints, id) })
}

// followPromoted colocates a resource with a promoted instance and then moves the resource. The promoted role must follow.
func (g *stepGenerator) followPromoted() planStep {
	i := slices.IndexFunc(g.resources, func(r *generatedResource) bool { return r.kind == "promotable" })
	j := slices.IndexFunc(g.resources[i+1:], func(r *generatedResource) bool { return r.kind == "group" || r.kind == "primitive" })
	if i < 0 || j < 0 {
		return g.create()
	}
	clone, follower, id := g.resources[i].id, g.resources[i+1+j].id, g.newID("c")
	g.queue = append(g.queue, pcsStep("resource meta %s resource-stickiness=%s", follower, g.pick("0", "5000")),
		pcsStep("resource move %s %s", follower, g.node()))
	return pcsStep("constraint colocation add %s with Promoted %s id=%s", follower, clone, id).
		then(func() { g.constraints = append(g.constraints, id) })
}

func (g *stepGenerator) unconstrain() planStep {
	id := g.pick(g.constraints...)
	g.constraints = slices.DeleteFunc(g.constraints, func(other string) bool { return other == id })
	return pcsStep("constraint delete %s", id)
}

func (g *stepGenerator) tune() planStep {
	r := g.resource()
	member := g.pick(r.primitives...)
	return pcsStep("%s", g.pick(
		"resource defaults update resource-stickiness="+g.pick("0", "1", "100"),
		"resource meta "+r.id+" resource-stickiness="+g.pick("", "0", "200", "5000"),
		"resource meta "+r.id+" priority="+g.pick("", "1", "10"),
		"resource meta "+member+" migration-threshold="+g.pick("", "1", "2"),
		"resource utilization "+member+" cpu="+g.pick("1", "2", "3"),
		"node utilization "+g.node()+" cpu="+g.pick("4", "8", "12"),
		"property set placement-strategy="+g.pick("default", "default", "utilization", "balanced", "minimal"),
		"property set no-quorum-policy="+g.pick("stop", "freeze", "demote", "ignore"),
	))
}

// changeParameter changes a parameter that needs a restart, or one that can be reloaded. An undo may follow.
func (g *stepGenerator) changeParameter() planStep {
	r := g.resource()
	if r.kind == "promotable" { // its agent has no such parameters
		return g.switchOver()
	}
	change, undo := pcsStep("resource update %s %s=%s", g.pick(r.primitives...), g.pick("passwd", "passwd", "fake"), g.newID("value")), pcsStep("undo --yes")
	change.countsStarts, undo.countsStarts = true, true
	return change.then(func() {
		if g.rand.IntN(2) == 0 {
			g.queue = append([]planStep{undo}, g.queue...)
		}
	})
}

func (g *stepGenerator) switchOver() planStep {
	i := slices.IndexFunc(g.resources, func(r *generatedResource) bool { return r.kind == "promotable" || r.kind == "group" })
	if i < 0 {
		return g.create()
	}
	id := g.resources[i].id
	return g.withRevert("resource switchover "+id+" "+g.node(), "resource clear "+id)
}

// drill tests the standby of one node or of all. The command refuses to start in many of the generated states.
func (g *stepGenerator) drill() planStep {
	return pcsStep("cluster drill --yes %s", g.pick("", g.node(), g.node()))
}

func (s planStep) isDrill() bool { return len(s.argv) > 1 && s.argv[1] == "drill" }

// fail makes a resource fail, which no plan predicts. Later plans have to account for the failure.
func (g *stepGenerator) fail() planStep {
	id := g.pick(g.resource().primitives...)
	g.reverts = append(g.reverts, g.pick("resource cleanup", "resource cleanup "+id, "resource refresh "+id))
	return planStep{setup: fmt.Sprintf("crm_resource --fail --resource %s --node %s", id, g.pick(g.nodesIn(nodeMember)...))}
}

// changeMembers powers off or stops a member, unless it is the last one.
func (g *stepGenerator) changeMembers() planStep {
	members := g.nodesIn(nodeMember)
	if len(members) == 1 {
		return g.rejoin()
	}
	node := g.pick(members...)
	if g.rand.IntN(3) == 0 {
		return pcsStep("cluster stop %s --force", node).then(func() { g.condition[node] = nodeStopped })
	}
	return planStep{lose: node, apply: func() { g.condition[node] = nodeOff }}
}

func (g *stepGenerator) rejoin() planStep {
	node := g.pick(g.nodesIn(nodeStopped, nodeOff)...)
	s := pcsStep("cluster start %s --wait=30", node).then(func() { g.condition[node] = nodeMember })
	if g.condition[node] == nodeOff {
		s.boot, g.condition[node] = node, nodeStopped
	}
	return s
}
