package sequence

// failNode adds a step that takes a node down. If one node is already down, it stops a second one only in a three-node
// cluster. That clean stop loses quorum, and the next step restores it.
func (g *generator) failNode() {
	if g.down > 0 {
		if len(g.Members) == 3 && g.Remote == "" && g.chance(50) {
			g.add(Step{Kind: StopNode, Node: pick(g, g.Members...)})
			g.down++
			g.startNode()
		}
		return
	}
	g.down++
	node := pick(g, g.Nodes()...)
	switch n := g.rand.IntN(10); {
	case n < 4, node == g.Remote && !g.Fencing:
		g.add(Step{Kind: StopNode, Node: node})
	case n < 7, !g.Fencing:
		g.add(Step{Kind: PowerOff, Node: node})
	case n < 9 && node != g.Remote:
		g.add(Step{Kind: Partition, Node: node})
	case node != g.Members[0]: // the first node runs the command
		g.run(pick(g, "pcs stonith fence %s", "stonith_admin --reboot %s", "stonith_admin --fence %s"), node)
	default:
		g.add(Step{Kind: PowerOff, Node: node})
	}
}

func (g *generator) startNode() {
	g.down--
	g.add(Step{Kind: StartNode})
	if g.Remote != "" {
		// The cluster does not retry a connection that has failed to start.
		g.run("crm_resource --cleanup -r %s", g.Remote)
	}
}

func (g *generator) failResource() {
	r := g.anyResource()
	if r.kind == container {
		g.killContainer()
		return
	}
	step := Step{Kind: FailResource, Resource: pick(g, r.primitives...)}
	step.Fault = pick(g, Crash, Crash, MonitorError, MonitorError, StartError, StartError, StopError)
	if r.isPromotable() && g.chance(30) {
		step.Fault = PromoteError
	}
	if step.Fault == StopError && g.down > 0 {
		step.Fault = MonitorError
	}
	g.add(step)
	switch {
	case step.Fault == StopError && g.Fencing && !r.hasContainer():
		g.down++
	case step.Fault == StopError:
		// A blocked resource would keep its node from shutting down.
		g.run("crm_resource --cleanup -r %s", step.Resource)
	case g.chance(50):
		g.revertWith(pick(g, "pcs resource cleanup %s", "crm_resource --cleanup -r %s"), step.Resource)
	}
}

func (g *generator) cleanUp() {
	switch r := g.anyResource(); g.rand.IntN(5) {
	case 0:
		g.run("pcs resource cleanup")
	case 1:
		g.run("pcs resource refresh %s", r.id)
	case 2:
		g.run("crm_resource --refresh -r %s -N %s", r.id, g.anyNode())
	case 3:
		g.run("crm_resource --cleanup -N %s", g.anyNode())
	default:
		step := command("crm_resource --refresh -r %s", r.id)
		if !r.hasContainer() {
			step.Kind, step.Resource, step.Node = StartOutside, r.primitives[0], pick(g, g.Members...)
		}
		g.add(step)
	}
}
