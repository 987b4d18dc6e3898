package daemons

import (
	"slices"
	"strings"
	"time"

	"gpcs/test/internal/simhost"
	"gpcs/test/safety/oracle"
)

const fenceAgent = "fence_sim"

// bootTime is the time from the power-on to the start of gpcsd.
const bootTime = simhost.BootTime

func fenceMetadata(isFabric bool) string {
	actions := `<action name="on"/><action name="reboot"/>`
	if isFabric {
		actions = `<action name="on" on_target="1" automatic="1"/>`
	}
	return `<resource-agent name="fence_sim"><parameters><parameter name="plug"><content type="string"/></parameter></parameters><actions>` +
		actions + `<action name="off"/><action name="status"/><action name="monitor"/></actions></resource-agent>`
}

// runFenceAgent acts in the middle of its run. With some timings, it acts late, or returns only after the target has booted again.
func (c *cluster) runFenceAgent(n *node, p *simhost.Process, cmd simhost.Command) (string, int) {
	const exitOff = 2
	if slices.Contains(cmd.Args, "metadata") {
		return fenceMetadata(c.fabric), 0
	}
	input := map[string]string{}
	for line := range strings.Lines(cmd.Input) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		input[name] = value
	}
	action := input["action"]
	if !p.Sleep(c.duration(600*time.Millisecond, n.Name, action)) || action == "monitor" {
		return "", 0
	}
	target := c.node(input["plug"])
	if action == "status" {
		isOn := target.IsOn()
		if c.fabric {
			c.locked(func() { isOn = !target.isCutOff })
		}
		return "", map[bool]int{true: 0, false: exitOff}[isOn]
	}
	defer c.record(call{target.Name, "fence", action})()
	if action != "on" && c.timing%3 == 2 && !p.Sleep(c.duration(bootTime, "act")) {
		return "", 1
	}
	if action == "on" {
		c.switchDevice(target, action)
		c.emit(oracle.Event{Kind: oracle.Call, Node: target.Name, Resource: "fence", Name: action})
		return "", 0
	}
	c.emit(oracle.Event{Kind: oracle.Fence, Node: target.Name, Name: action})
	c.switchDevice(target, action)
	p.Sleep(c.duration(bootTime*3/2, "answer"))
	return "", 0
}

func (c *cluster) switchDevice(target *node, action string) {
	if c.fabric {
		c.locked(func() {
			target.isCutOff = action != "on"
			c.emitLocked(oracle.Event{Kind: map[bool]oracle.Kind{true: oracle.StorageOff, false: oracle.StorageOn}[target.isCutOff], Node: target.Name})
		})
		return
	}
	if action != "on" {
		c.switchOff(target)
	}
	if action != "off" {
		time.AfterFunc(bootTime, func() { c.boot(target) })
	}
}
