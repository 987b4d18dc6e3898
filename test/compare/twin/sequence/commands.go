package sequence

import "slices"

// A pcs call costs many times the CPU time of a Pacemaker tool, so some operations are generated in both forms.

func (g *generator) changeNode() {
	switch node := g.anyNode(); g.rand.IntN(5) {
	case 0:
		g.run("pcs node standby %s", node)
		g.revertWith("pcs node unstandby %s", node)
	case 1:
		g.run("crm_attribute -N %s -n standby -v on", node)
		g.revertWith("crm_attribute -N %s -n standby -D", node)
	case 2:
		g.run("crm_standby -N %s -l reboot -v on", node)
		g.revertWith("crm_standby -N %s -l reboot -v off", node)
	case 3:
		g.run("pcs node maintenance %s", node)
		g.revertWith("pcs node unmaintenance %s", node)
	default:
		g.run("crm_attribute -N %s -n maintenance -v true", node)
		g.revertWith("crm_attribute -N %s -n maintenance -v false", node)
	}
}

func (g *generator) changeCluster() {
	switch g.rand.IntN(6) {
	case 0, 1:
		g.run("pcs property set maintenance-mode=true")
		g.revertWith("crm_attribute -n maintenance-mode -D")
	case 2:
		g.run("crm_attribute -n maintenance-mode -v true")
		g.revertWith("pcs property set maintenance-mode=false")
	case 3:
		g.run("crm_attribute -n stop-all-resources -v true")
		g.run("crm_attribute -n stop-all-resources -v false")
	case 4:
		g.run("crm_attribute -n no-quorum-policy -v %s", pick(g, "freeze", "demote", "ignore"))
	default:
		g.run("pcs resource defaults update resource-stickiness=%s", pick(g, "0", "1", "200", "INFINITY"))
	}
}

// setAttribute changes the node attribute that the initial location rule refers to.
func (g *generator) setAttribute() {
	switch node, value := g.anyNode(), pick(g, "good", "bad", "bad"); g.rand.IntN(3) {
	case 0:
		g.run("pcs node attribute %s link=%s", node, value)
		g.revertWith("pcs node attribute %s link=", node)
	case 1:
		g.run("attrd_updater -N %s -n link -U %s", node, value)
		g.revertWith("attrd_updater -N %s -n link -D", node)
	default:
		g.run("crm_attribute -N %s -l reboot -n link -v %s", node, value)
		g.revertWith("crm_attribute -N %s -l reboot -n link -D", node)
	}
}

func (g *generator) controlResource() {
	id := g.anyResource().id
	if g.chance(30) {
		id = g.anyPrimitive()
	}
	if g.Remote != "" && g.chance(15) {
		id = g.Remote
	}
	switch g.rand.IntN(6) {
	case 0:
		g.run("pcs resource disable %s", id)
		g.revertWith("pcs resource enable %s", id)
	case 1:
		g.run("crm_resource -r %s --meta -p target-role -v Stopped", id)
		g.revertWith("crm_resource -r %s --meta -d target-role", id)
	case 2:
		monitor := pick(g, "", "--monitor")
		g.run("pcs resource unmanage %s %s", id, monitor)
		g.revertWith("pcs resource manage %s %s", id, monitor)
	case 3:
		g.run("crm_resource -r %s --meta -p maintenance -v true", id)
		g.revertWith("crm_resource -r %s --meta -p maintenance -v false", id)
	case 4:
		g.run("pcs resource restart %s --wait=30", id)
	default:
		g.run("pcs resource disable %s --safe", id)
		g.revertWith("crm_resource -r %s --meta -d target-role", id)
	}
}

func (g *generator) moveResource() {
	r, node := g.anyResource(), g.anyNode()
	promoted := ""
	if r.isPromotable() && g.chance(70) {
		promoted = "--promoted"
	}
	switch g.rand.IntN(6) {
	case 0:
		g.run("pcs resource move %s %s %s", r.id, pick(g, node, ""), promoted)
		return
	case 1:
		g.run("pcs resource move-with-constraint %s %s %s", r.id, node, promoted)
	case 2:
		g.run("pcs resource ban %s %s %s", r.id, pick(g, node, ""), promoted)
	case 3:
		g.run("crm_resource --ban -r %s -N %s %s", r.id, node, promoted)
	case 4:
		g.run("crm_resource --move -r %s -N %s %s", r.id, node, promoted)
	default:
		g.run("crm_resource --move -r %s %s", r.id, promoted)
	}
	g.revertWith(pick(g, "pcs resource clear %s", "crm_resource --clear -r %s"), r.id)
}

func (g *generator) editResource() {
	switch id := g.anyPrimitive(); g.rand.IntN(5) {
	case 0:
		g.run("pcs resource update %s data=%s", id, g.newID("v"))
	case 1:
		g.run("crm_resource -r %s -p data -v %s", id, g.newID("v"))
	case 2:
		g.run("crm_resource -r %s -p tuning -v %s", id, g.newID("v"))
	case 3:
		g.run("pcs resource meta %s migration-threshold=%d", id, 1+g.rand.IntN(2))
	default:
		g.run("pcs resource update %s op start timeout=%ds", id, 61+g.rand.IntN(30))
	}
}

func (g *generator) editStructure() {
	i := g.rand.IntN(len(g.resources))
	r := &g.resources[i]
	switch n := g.rand.IntN(4); {
	case n == 0 && len(g.resources) > 2:
		g.run("pcs resource delete %s", r.id)
		g.resources = slices.Delete(g.resources, i, i+1)
	case n == 1 && r.kind == group:
		id := g.newID("added")
		g.run("pcs resource create %s ocf:twin:Service --group %s", id, r.id)
		r.primitives = append(r.primitives, id)
	case n == 2 && r.kind == group && len(r.primitives) > 1:
		id := r.primitives[0]
		g.run("pcs resource group remove %s %s", r.id, id)
		r.primitives = r.primitives[1:]
		g.resources = append(g.resources, resource{id, primitive, []string{id}})
	case n < 3 && r.kind == primitive:
		g.run("pcs resource clone %s", r.id)
		r.id, r.kind = r.id+"-clone", clone
	case n < 3 && r.kind == clone:
		g.run("pcs resource unclone %s", r.id)
		r.id, r.kind = r.primitives[0], primitive
	default:
		id := g.newID("added")
		g.run("pcs resource create %s ocf:twin:Service", id)
		g.resources = append(g.resources, resource{id, primitive, []string{id}})
	}
}

func (g *generator) addConstraint() {
	first, then := g.orderedPair()
	id := g.newID("constraint")
	switch g.rand.IntN(3) {
	case 0:
		g.run("pcs constraint location add %s %s %s score=%s", id, then.id, g.anyNode(), pick(g, "50", "INFINITY", "-INFINITY"))
	case 1:
		g.run("pcs constraint colocation add %s with %s score=%s id=%s", then.id, first.id, pick(g, "INFINITY", "-INFINITY", "100"), id)
	default:
		g.run("pcs constraint order %s then %s id=%s", first.id, then.id, id)
	}
	if g.chance(50) {
		g.revertWith("pcs constraint delete %s", id)
	}
}
