package daemons

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// layout describes a cluster. It has these resources:
//
//	db    a promotable clone with notifications, on every node except the guest
//	app   a group of fs and web, on the node with the promoted db
//	solo  an independent resource, which prefers the guest node and then the remote node
//	vm    the machine of the guest node, if there is one
type layout struct {
	isSlow          bool // the test belongs to the slow tier
	members         int
	remote, guest   bool
	fabric          bool // the fence device cuts off the storage instead of the power
	permanentScores bool
	token           time.Duration // zero means the default
	// scoringMonitor makes each monitor of db set its promotion score, as pgsql and DRBD do.
	scoringMonitor bool
	delayedStart   bool // each start of solo waits for startDelay
	// stickySolo gives solo the stickiness of the other resources. Its placement then depends on when the scheduler runs: a
	// stopped resource has no stickiness.
	stickySolo bool
	isEmpty    bool // omit the resources above, and disable fencing; see runScenario
}

const (
	remoteNode      = "far"
	guestNode       = "guest"
	monitorInterval = 4 * time.Second
	startDelay      = 10 * time.Second
)

func randomLayout(r *rand.Rand) layout {
	l := layout{members: 2 + min(r.IntN(3), 1), permanentScores: r.IntN(3) == 0, scoringMonitor: r.IntN(4) == 0, delayedStart: r.IntN(6) == 0,
		token: []time.Duration{0, 0, time.Second, time.Second, 10 * time.Second}[r.IntN(5)]}
	switch r.IntN(6) {
	case 0, 1:
		l.remote = true
	case 2:
		l.guest = true
	case 3:
		l.fabric = true
	}
	return l
}

func memberName(i int) string { return fmt.Sprint("node", i+1) }

// tolerance returns the silence after which a member is lost, by Corosync's formula.
func (l layout) tolerance() time.Duration {
	token := cmp.Or(l.token, 3*time.Second) + time.Duration(l.members-2)*650*time.Millisecond
	return token + token*6/5
}

// memberIDs returns the node IDs that the members have at first.
func (l layout) memberIDs() []int { return []int{1, 2, 3}[:l.members] }

// corosyncConf returns the file for the first members of the layout, with the given node IDs.
func (l layout) corosyncConf(ids []int) string {
	var b strings.Builder
	b.WriteString("totem {\nversion: 2\ncluster_name: lab\ntransport: knet\n")
	if l.token > 0 {
		fmt.Fprintf(&b, "token: %d\n", l.token.Milliseconds())
	}
	b.WriteString("}\nquorum {\nprovider: corosync_votequorum\n")
	if len(ids) == 2 {
		b.WriteString("two_node: 1\n")
	}
	b.WriteString("}\nnodelist {\n")
	for i, id := range ids {
		fmt.Fprintf(&b, "node {\nring0_addr: %s\nname: %[1]s\nnodeid: %d\n}\n", memberName(i), id)
	}
	return b.String() + "}\n"
}

// pairs returns an attribute set. The values alternate with their names.
func pairs(tag, id string, values ...string) string {
	text := ""
	for i := 0; i < len(values); i += 2 {
		text += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, id, values[i], values[i+1])
	}
	return fmt.Sprintf(`<%s id="%s">%s</%[1]s>`, tag, id, text)
}

func primitive(id, agent, content, moreOperations string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="sim" type="%s">%s%s<operations><op id="%[1]s-monitor" name="monitor" interval="%[5]s" timeout="10s"/>`+
		`%s</operations></primitive>`, id, agent, pairs("instance_attributes", id+"-params", "mode", firstMode), content, monitorInterval, moreOperations)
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
	resources := `<clone id="db-clone">` + pairs("meta_attributes", "db-meta", "promotable", "true", "notify", "true") +
		primitive("db", databaseAgent, "", `<op id="db-promoted" name="monitor" interval="3s" timeout="10s" role="Promoted"/>`) + `</clone>` +
		`<group id="app">` + primitive("fs", serviceAgent, "", "") + primitive("web", serviceAgent, "", "") + `</group>` +
		primitive("solo", serviceAgent, pairs("meta_attributes", "solo-meta", "resource-stickiness", map[bool]string{true: "100", false: "0"}[l.stickySolo]), soloStart)
	constraints += `<rsc_colocation id="app-with-db" rsc="app" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>` +
		`<rsc_order id="app-after-db" first="db-clone" first-action="promote" then="app" then-action="start"/>`
	if l.remote {
		fenced = append(fenced, remoteNode)
		resources += `<primitive id="far" class="ocf" provider="pacemaker" type="remote">` +
			pairs("instance_attributes", "far-params", "reconnect_interval", "10s") +
			`<operations><op id="far-monitor" name="monitor" interval="4s" timeout="10s"/></operations></primitive>`
		constraints += prefers("solo", remoteNode, 500)
	}
	if l.guest {
		resources += primitive("vm", machineAgent, pairs("meta_attributes", "vm-meta", "remote-node", guestNode), "")
		constraints += prefers("solo", guestNode, 500) + prefers("db-clone", guestNode, never)
	}
	device := pairs("instance_attributes", "fence-params", "pcmk_host_list", strings.Join(fenced, " "))
	if l.fabric {
		device += pairs("meta_attributes", "fence-meta", "provides", "unfencing")
	}
	return `<cib validate-with="pacemaker-3.9" crm_feature_set="3.19.0" epoch="5" admin_epoch="0" num_updates="0"><configuration>` +
		`<crm_config/><nodes>` + nodes + `</nodes><resources><primitive id="fence" class="stonith" type="` + fenceAgent + `">` + device +
		`</primitive>` + resources + `</resources><constraints>` + constraints + `</constraints><rsc_defaults>` +
		pairs("meta_attributes", "defaults", "resource-stickiness", "100") + `</rsc_defaults><alerts><alert id="log" path="` + alertPath + `"/></alerts></configuration><status/></cib>`
}
