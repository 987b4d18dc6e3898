package daemons

import (
	"fmt"
	"strings"
)

// pairs returns an attribute set. The values alternate with their names.
func pairs(tag, id string, values ...string) string {
	text := ""
	for i := 0; i < len(values); i += 2 {
		text += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, id, values[i], values[i+1])
	}
	return fmt.Sprintf(`<%s id="%s">%s</%[1]s>`, tag, id, text)
}

func primitive(id, agent, content, moreOperations string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="%s" type="%s">%s%s<operations>`+
		`<op id="%[1]s-monitor" name="monitor" interval="%[6]s" timeout="10s"/>%s</operations></primitive>`,
		id, providerOf(agent), agent, pairs("instance_attributes", id+"-params", "mode", firstMode), content,
		monitorInterval, moreOperations)
}

func addressPrimitive(id string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="heartbeat" type="IPaddr2">%s<operations>`+
		`<op id="%[1]s-monitor" name="monitor" interval="4s" timeout="10s"/></operations></primitive>`,
		id, pairs("instance_attributes", id+"-params", "ip", virtualIPs[id].String(), "cidr_netmask", "24"))
}

func prefers(rsc, node string, score int) string {
	return fmt.Sprintf(`<rsc_location id="%s-on-%s" rsc="%[1]s" node="%[2]s" score="%d"/>`, rsc, node, score)
}

// cib returns the configuration. No two nodes have the same score, so that the placement does not depend on the timing.
func (l layout) cib(alertPath string) string {
	const never = -1000000
	var nodes, constraints string
	var fenced []string
	for i := range l.members {
		name := memberName(i)
		nodes += fmt.Sprintf(`<node id="%d" uname="%s"/>`, i+1, name)
		fenced = append(fenced, name)
		constraints += prefers("solo", name, 10*(i+1))
		if l.hasSite {
			constraints += prefers(siteGroup, name, 10*(l.members-i))
		}
		if l.remote {
			constraints += prefers(remoteNode, name, 10*(l.members-i))
		}
		if l.guest {
			constraints += prefers("vm", name, 10*(i+1))
		}
	}
	if l.isEmpty {
		return l.emptyCIB(nodes)
	}
	soloStart := ""
	if l.delayedStart {
		soloStart = fmt.Sprintf(`<op id="solo-start" name="start" interval="0" start-delay="%s"/>`, startDelay)
	}
	resources, address := "", ""
	if !l.lacksDatabase {
		resources = `<clone id="db-clone">` + pairs("meta_attributes", "db-meta", "promotable", "true", "notify", "true") +
			primitive("db", databaseAgent, "", `<op id="db-promoted" name="monitor" interval="3s" timeout="10s" role="Promoted"/>`) + `</clone>`
		constraints += `<rsc_colocation id="app-with-db" rsc="app" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>` +
			`<rsc_order id="app-after-db" first="db-clone" first-action="promote" then="app" then-action="start"/>`
	}
	if l.hasAddress {
		address = addressPrimitive(addressResource)
	}
	resources += `<group id="app">` + primitive("fs", serviceAgent, "", "") + address + primitive("web", serviceAgent, "", "") + `</group>` +
		primitive("solo", serviceAgent, pairs("meta_attributes", "solo-meta", "resource-stickiness", map[bool]string{true: "100", false: "0"}[l.stickySolo]), soloStart)
	if l.hasSite {
		resources += siteResources()
	}
	if l.remote {
		fenced = append(fenced, remoteNode)
		resources += `<primitive id="far" class="ocf" provider="pacemaker" type="remote">` +
			pairs("instance_attributes", "far-params", "reconnect_interval", "10s") +
			`<operations><op id="far-monitor" name="monitor" interval="4s" timeout="10s"/></operations></primitive>`
		constraints += prefers("solo", remoteNode, 500)
	}
	if l.guest {
		resources += primitive("vm", machineAgent, pairs("meta_attributes", "vm-meta", "remote-node", guestNode), "")
		constraints += prefers("solo", guestNode, 500) + prefers("app", guestNode, never)
		if !l.lacksDatabase {
			constraints += prefers("db-clone", guestNode, never)
		}
	}
	device := pairs("instance_attributes", "fence-params", "pcmk_host_list", strings.Join(fenced, " "))
	if l.fabric {
		device += pairs("meta_attributes", "fence-meta", "provides", "unfencing")
	}
	properties := ""
	switch {
	case l.isUnfenced:
		properties = pairs("cluster_property_set", "cib-bootstrap-options", "stonith-enabled", "false")
	case l.isProtected:
		properties = pairs("cluster_property_set", "cib-bootstrap-options", "stonith-watchdog-timeout", protectedWatchdogWait.String(),
			"takeover", "lease")
	default:
		resources = `<primitive id="fence" class="stonith" type="` + fenceAgent + `">` + device + `</primitive>` + resources
	}
	return `<cib validate-with="pacemaker-3.9" crm_feature_set="3.19.0" epoch="5" admin_epoch="0" num_updates="0"><configuration>` +
		`<crm_config>` + properties + `</crm_config><nodes>` + nodes + `</nodes><resources>` + resources + `</resources><constraints>` +
		constraints + `</constraints><rsc_defaults>` + pairs("meta_attributes", "defaults", "resource-stickiness", "100") +
		`</rsc_defaults><alerts><alert id="log" path="` + alertPath + `"/></alerts></configuration><status/></cib>`
}
