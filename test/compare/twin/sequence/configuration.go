package sequence

import (
	"fmt"
	"strings"
)

type resourceKind int

const (
	primitive resourceKind = iota
	group
	clone
	promotable
	container // the primitive that contains a guest node
	bundle
	promotableBundle
)

// resource is a top-level resource.
type resource struct {
	id         string
	kind       resourceKind
	primitives []string
}

func (r resource) isPromotable() bool { return r.kind == promotable || r.kind == promotableBundle }

func (r resource) hasContainer() bool {
	return r.kind == container || r.kind == bundle || r.kind == promotableBundle
}

// addSetupSteps loads the initial configuration. A remote or guest node comes first, so that the placement of the
// resources does not depend on how fast it connects.
func (g *generator) addSetupSteps() {
	g.addInfrastructure()
	resources := g.resourcesXML()
	g.load(`<resources>` + resources + `</resources><constraints>` + g.constraintsXML() + `</constraints>` +
		`<rsc_defaults>` + attributeSet("meta_attributes", "defaults", g.maybe("resource-stickiness=1", "resource-stickiness=100")) + `</rsc_defaults>`)
}

func (g *generator) addInfrastructure() {
	g.load(`<crm_config><cluster_property_set id="cib-bootstrap-options">` +
		nvpairs("cib-bootstrap-options", fmt.Sprint("stonith-enabled=", g.Fencing)) + `</cluster_property_set></crm_config>` +
		`<resources>` + g.infrastructureXML() + `</resources>` + g.operationDefaultsXML())
}

func (g *generator) load(sections string) {
	argv := []string{"cibadmin", "--modify", "--allow-create", "--xml-text", "<configuration>" + sections + "</configuration>"}
	g.add(Step{Kind: Command, Argv: argv})
}

func (g *generator) infrastructureXML() string {
	var xml string
	if g.Fencing {
		delay := ""
		if len(g.Members) == 2 {
			delay = "pcmk_delay_base=node1:8s" // decides which node survives a partition
		}
		xml += g.fenceDeviceXML(delay)
	}
	if g.Remote != "" {
		xml += fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="pacemaker" type="remote"><operations>`+
			`<op id="%[1]s-monitor" name="monitor" interval="3s" timeout="10s"/>`+
			`<op id="%[1]s-start" name="start" interval="0s" timeout="10s"/></operations></primitive>`, g.Remote)
	}
	if g.layout() == withGuest {
		xml += g.guestXML()
	}
	return xml
}

func (g *generator) fenceDeviceXML(delay string) string {
	hosts := "pcmk_host_list=" + strings.Join(g.Nodes(), ",")
	return `<primitive id="fence" class="stonith" type="fence_twin">` +
		attributeSet("instance_attributes", "fence", hosts, delay) + `</primitive>`
}

// databaseXML is the primitive of the promotable clone.
const databaseXML = `<primitive id="db" class="ocf" provider="twin" type="Service"><operations>` +
	`<op id="db-promoted" name="monitor" interval="2s" role="Promoted"/>` +
	`<op id="db-unpromoted" name="monitor" interval="3s" role="Unpromoted"/></operations></primitive>`

func (g *generator) resourcesXML() string {
	var xml string
	if g.layout() == withBundle {
		xml += g.bundleXML()
	} else if g.chance(60) {
		g.resources = append(g.resources, resource{"db-clone", promotable, []string{"db"}})
		xml += g.cloneXML("db", "promotable=true", databaseXML)
	}
	if g.chance(50) {
		g.resources = append(g.resources, resource{"cache-clone", clone, []string{"cache"}})
		xml += g.cloneXML("cache", "", g.primitiveXML("cache", ""))
	}
	if g.chance(70) {
		members := []string{"disk", "web", "mail"}[:2+g.rand.IntN(2)]
		g.resources = append(g.resources, resource{"site", group, members})
		xml += `<group id="site">`
		for _, id := range members {
			xml += g.primitiveXML(id, "")
		}
		xml += `</group>`
	}
	g.resources = append(g.resources, resource{"vm", primitive, []string{"vm"}}, resource{"job", primitive, []string{"job"}})
	return xml + g.primitiveXML("vm", g.maybe("allow-migrate=true")) + g.primitiveXML("job", g.maybe("priority=10"))
}

func (g *generator) cloneXML(id, meta, child string) string {
	id += "-clone"
	options := attributeSet("meta_attributes", id, meta, g.maybe("notify=true"), g.maybe("interleave=true"), g.maybe("", "clone-max=2"))
	return `<clone id="` + id + `">` + options + child + `</clone>`
}

func (g *generator) primitiveXML(id, meta string) string {
	onFail := pick(g, "restart", "restart", "restart", "restart", "restart", "stop", "ignore", "standby")
	return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="twin" type="Service">%[2]s<operations>`+
		`<op id="%[1]s-monitor" name="monitor" interval="3s" on-fail="%[3]s"/></operations></primitive>`,
		id, attributeSet("meta_attributes", id, meta, g.maybe("migration-threshold=1", "migration-threshold=2")), onFail)
}

func (g *generator) constraintsXML() string {
	xml := fmt.Sprintf(`<rsc_location id="needs-link" rsc="%s"><rule id="needs-link-rule" score="-INFINITY">`+
		`<expression id="needs-link-bad" attribute="link" operation="eq" value="bad"/></rule></rsc_location>`, g.anyResource().id)
	if g.chance(60) {
		xml += fmt.Sprintf(`<rsc_location id="prefers" rsc="%s" node="%s" score="50"/>`, g.anyResource().id, g.anyNode())
	}
	for range g.rand.IntN(3) {
		first, then := g.orderedPair()
		role, action := "Started", "start"
		if first.isPromotable() && then.kind != clone {
			role, action = "Promoted", "promote"
		}
		if g.chance(70) {
			xml += fmt.Sprintf(`<rsc_colocation id="%s" rsc="%s" with-rsc="%s" with-rsc-role="%s" score="INFINITY"/>`,
				g.newID("colocation"), then.id, first.id, role)
		}
		if g.chance(70) {
			xml += fmt.Sprintf(`<rsc_order id="%s" first="%s" first-action="%s" then="%s" then-action="start"/>`,
				g.newID("order"), first.id, action, then.id)
		}
	}
	return xml
}

// orderedPair returns two resources such that the second can depend on the first without creating a cycle.
func (g *generator) orderedPair() (first, then resource) {
	i := 1 + g.rand.IntN(len(g.resources)-1)
	return g.resources[g.rand.IntN(i)], g.resources[i]
}

// maybe returns the empty string half of the time, and otherwise one of the choices.
func (g *generator) maybe(choices ...string) string {
	if g.chance(50) {
		return ""
	}
	return pick(g, choices...)
}

// attributeSet returns a set with the non-empty name=value pairs, or the empty string if there are none.
func attributeSet(tag, owner string, pairs ...string) string {
	id := owner + "-" + tag
	content := nvpairs(id, pairs...)
	if content == "" {
		return ""
	}
	return fmt.Sprintf(`<%s id="%s">%s</%[1]s>`, tag, id, content)
}

func nvpairs(setID string, pairs ...string) string {
	var xml string
	for _, pair := range pairs {
		if name, value, ok := strings.Cut(pair, "="); ok {
			xml += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, setID, name, value)
		}
	}
	return xml
}
