package sequence

import "fmt"

// addTimedSetupSteps loads the fence device and the resources of a timed sequence.
func (g *timedGenerator) addTimedSetupSteps() {
	// The delay decides which node survives if two partitions fence each other.
	g.load(`<crm_config><cluster_property_set id="cib-bootstrap-options">` +
		nvpairs("cib-bootstrap-options", "stonith-enabled=true") + `</cluster_property_set></crm_config>` +
		`<resources>` + g.fenceDeviceXML("pcmk_delay_base=node1:8s;node2:4s") + `</resources>`)
	g.loadWorkload("")
}

// loadWorkload loads a configuration in which every node runs a plain resource and an instance of a promotable clone,
// and a group follows the promoted instance. Nothing is sticky and no two nodes have the same score, so the placement
// depends only on which nodes are running. The recovery after each step relies on that.
func (g *generator) loadWorkload(constraints string) {
	plain := func(id string) string {
		return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider="twin" type="Service"><operations>`+
			`<op id="%[1]s-monitor" name="monitor" interval="3s"/></operations></primitive>`, id)
	}
	resources := `<clone id="db-clone">` +
		attributeSet("meta_attributes", "db-clone", "promotable=true", g.maybe("notify=true")) + databaseXML + `</clone>` +
		`<group id="site">` + plain("disk") + plain("web") + `</group>`
	constraints += `<rsc_colocation id="site-with-db" rsc="site" with-rsc="db-clone" with-rsc-role="Promoted" ` +
		`score="INFINITY"/><rsc_order id="db-then-site" first="db-clone" first-action="promote" then="site" ` +
		`then-action="start"/>`
	for i := range timedNodes {
		id := fmt.Sprintf("job%d", i+1)
		resources += plain(id)
		for rank := range timedNodes {
			// A rule, unlike the attribute "node", stays in the CIB when pcs removes the node.
			constraints += fmt.Sprintf(`<rsc_location id="%[1]s-%[2]s" rsc="%[1]s"><rule id="%[1]s-%[2]s-rule" `+
				`score="%[3]d"><expression id="%[1]s-%[2]s-name" attribute="#uname" operation="eq" value="%[2]s"/>`+
				`</rule></rsc_location>`, id, timedNodes[(i+rank)%len(timedNodes)], 100-10*rank)
		}
	}
	// No pause is as long as the operation timeout.
	g.load(`<resources>` + resources + `</resources><constraints>` + constraints + `</constraints>` +
		`<op_defaults>` + attributeSet("meta_attributes", "op-defaults", "timeout=60s") + `</op_defaults>`)
}
