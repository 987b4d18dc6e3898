package sequence

import (
	"fmt"
	"slices"
)

// FirstExtendedSeed is the lowest seed whose sequence can have a guest node, a bundle, a quorum device, overlapping
// faults and a restart of the whole cluster.
const FirstExtendedSeed = 200

// layout selects the feature that a cluster has in addition to its nodes and the usual resources.
type layout int

const (
	basic layout = iota // nothing, or a remote node
	withGuest
	withBundle
	withQuorumDevice
)

// The agent derives the name of a guest node from the ID of its container, and a promotion score from the last digit.
const (
	guestNode      = "guest5"
	guestContainer = guestNode + "-vm"
	controlPort    = 3122
)

func (g *generator) isExtended() bool { return g.Seed >= FirstExtendedSeed }

func (g *generator) layout() layout {
	if !g.isExtended() {
		return basic
	}
	return []layout{basic, withGuest, withBundle, withQuorumDevice, basic}[g.Seed%5]
}

func (g *generator) extendLayout() {
	switch g.layout() {
	case withGuest:
		g.Guests = []Guest{{guestNode, guestContainer}}
	case withBundle:
		for i := range g.Members {
			g.Guests = append(g.Guests, Guest{fmt.Sprint("pod-", i), fmt.Sprint("pod-podman-", i)})
		}
	case withQuorumDevice:
		g.Qnetd = fmt.Sprintf("node%d", len(g.Members)+1)
	}
}

// operationDefaultsXML returns a default timeout that is longer than the time for which an Overlap step holds an action.
func (g *generator) operationDefaultsXML() string {
	if !g.isExtended() {
		return ""
	}
	return `<op_defaults>` + attributeSet("meta_attributes", "op-defaults", "timeout=40s") + `</op_defaults>`
}

// guestXML returns the container of the guest node. The connection runs on the container's host, so it can use the
// loopback address. The container has no monitor, which would race with the connection to detect a crash.
func (g *generator) guestXML() string {
	g.resources = append(g.resources, resource{guestContainer, container, []string{guestContainer}})
	meta := attributeSet("meta_attributes", guestContainer, "remote-node="+guestNode, "remote-addr=127.0.0.1",
		fmt.Sprint("remote-port=", controlPort), "remote-connect-timeout=10s", g.maybe("resource-stickiness=100"))
	return `<primitive id="` + guestContainer + `" class="ocf" provider="twin" type="Service">` + meta + `</primitive>`
}

// bundleXML returns a bundle with one replica for each cluster node.
func (g *generator) bundleXML() string {
	kind, promoted, child := promotableBundle, ` promoted-max="1"`, databaseXML
	if g.chance(25) {
		kind, promoted, child = bundle, "", g.primitiveXML("db", "")
	}
	g.resources = append(g.resources, resource{"pod", kind, []string{"db"}})
	meta := attributeSet("meta_attributes", "pod", g.maybe("notify=true"), g.maybe("container-attribute-target=host"))
	return fmt.Sprintf(`<bundle id="pod">%s<podman image="twin" network="host" replicas="%d"%s/><network control-port="%d"/>%s</bundle>`,
		meta, len(g.Guests), promoted, controlPort, child)
}

func (g *generator) addExtendedStep() {
	choices := []func(){g.overlapFaults, g.overlapFaults, g.restartCluster}
	if len(g.Guests) > 0 {
		choices = append(choices, g.killContainer, g.killContainer)
	}
	if g.Qnetd != "" {
		choices = append(choices, g.toggleQnetd, g.toggleQnetd, g.toggleQnetd)
	}
	pick(g, choices...)()
}

// overlapFaults fails a resource. During the recovery, a cluster node, a container or another resource fails.
func (g *generator) overlapFaults() {
	monitored := slices.DeleteFunc(slices.Clone(g.resources), func(r resource) bool { return r.kind == container })
	if len(monitored) < 2 {
		return
	}
	order := g.rand.Perm(len(monitored))
	fail := func(r resource) Step {
		return Step{Kind: FailResource, Resource: pick(g, r.primitives...), Fault: pick(g, Crash, MonitorError)}
	}
	step, second := fail(monitored[order[0]]), fail(monitored[order[1]])
	switch {
	case g.down == 0 && g.chance(50):
		second = Step{Kind: PowerOff, Node: pick(g, g.Members...)}
		g.down++
	case len(g.Guests) > 0 && g.chance(50):
		second = Step{Kind: KillContainer, Node: pick(g, g.GuestNodes()...)}
	}
	step.Kind, step.Hold, step.Second = Overlap, pick(g, "start", "stop"), &second
	g.add(step)
}

func (g *generator) killContainer() {
	g.add(Step{Kind: KillContainer, Node: pick(g, g.GuestNodes()...), Fault: pick(g, Crash, Crash, StartError)})
	if g.chance(50) {
		g.revertWith("pcs resource cleanup")
	}
}

func (g *generator) toggleQnetd() {
	kind := StopQnetd
	if g.qnetdDown {
		kind = StartQnetd
	}
	g.qnetdDown = !g.qnetdDown
	g.add(Step{Kind: kind})
}

// restartCluster restarts all cluster nodes. A node that is down is started first.
func (g *generator) restartCluster() {
	for g.down > 0 {
		g.startNode()
	}
	g.add(Step{Kind: pick(g, Restart, PowerCycle)})
}
