package doctor

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
)

func deviceHost(d fence.Device) string {
	return strings.ToLower(strings.Trim(cmp.Or(d.Params["ip"], d.Params["ipaddr"]), "[]"))
}

// machine identifies what a fence device switches off.
type machine struct {
	device string // the address of a BMC, or the ID of any other device
	unit   string // the plug, or the parameters that select a machine behind a shared address
}

// machineOf returns the machine that d switches off to fence target, and a description of it.
func machineOf(d fence.Device, target string) (machine, string) {
	if d.ControlsOneMachine() {
		bmc := d.BMCFor(target)
		return machine{bmc.Host, bmc.Unit}, "the BMC at " + deviceHost(d)
	}
	plug := d.Params["plug"]
	if _, isNumber := value.Int(d.Params["port"]); plug == "" && !isNumber { // some agents take a TCP port here
		plug = d.Params["port"]
	}
	if plug == "" || plug == "dynamic" {
		plug = d.Plug(target)
	}
	if host := deviceHost(d); host != "" {
		return machine{d.Agent + " " + host + " " + d.Params["ipport"], plug}, "the plug " + plug + " at " + host
	}
	return machine{d.ID, plug}, "the plug " + plug
}

// checkFenceTargets finds fence devices that point at a machine other than the one to be fenced. The cluster does not
// use such a BMC. It would take the success of any other device as proof, and start the target's resources a second time.
func checkFenceTargets(in Cluster, c *model.Cluster) []finding.Finding {
	members := in.Corosync.NodeNames()
	targets := slices.Clone(members)
	for _, n := range c.Nodes {
		if n.Kind == model.RemoteNode {
			targets = append(targets, n.Name)
		}
	}
	if len(targets) < 2 || !c.HasDevice {
		return nil
	}
	type use struct{ device, target string }
	var found []finding.Finding
	users := map[machine]use{}
	for _, d := range fence.DevicesOf(in.CIB, in.Now.Unix()).On("") {
		if r := c.Find(d.ID); r == nil || c.ParamsVary(r) {
			continue // the address depends on the node that runs the device
		}
		if d.HostCheck() != fence.CheckStatic {
			if d.ControlsOneMachine() {
				found = append(found, finding.FenceWrongMachine.Errorf("The fence device %s does not name the node that it controls", d.ID).
					ForResource(d.ID).WithEvidence("the BMC at %s controls one machine, but the device is not limited to a host list", deviceHost(d)).
					WithFix("set pcmk_host_list of %s to the node that this BMC controls%s", d.ID, clearHostCheck(d)))
			}
			continue
		}
		for _, target := range targets {
			// A remote node can share its machine with another node, which a host map then states.
			if d.Covers(target) != fence.Yes || !slices.Contains(members, target) && !d.ControlsOneMachine() {
				continue
			}
			m, description := machineOf(d, target)
			if first, isUsed := users[m]; !isUsed {
				users[m] = use{d.ID, target}
			} else if first.target != target && first.device == d.ID {
				found = append(found, finding.FenceWrongMachine.Errorf("The fence device %s switches off one machine for several nodes", d.ID).
					ForResource(d.ID).OnNodes(first.target, target).WithEvidence("it uses %s for %s and for %s", description, first.target, target).
					WithFix("give each node its own device, or its own plug in pcmk_host_map; see: pcs stonith config %s", d.ID))
			} else if first.target != target {
				found = append(found, finding.FenceWrongMachine.Errorf("The fence devices %s and %s switch off the same machine", first.device, d.ID).
					ForResource(d.ID).OnNodes(first.target, target).WithEvidence("both %s and %s are fenced through %s", first.target, target, description).
					WithFix("correct the address or the plug of one device; see: pcs stonith config %s %s", first.device, d.ID))
			}
			if d.ControlsOneMachine() && hasLinkAddress(in.Corosync, target, deviceHost(d)) {
				found = append(found, finding.FenceWrongMachine.Errorf("The fence device %s has the address of %s, not of its BMC", d.ID, target).
					ForResource(d.ID).OnNodes(target).WithEvidence("%s is a cluster address of %s, which does not respond if the node hangs",
					deviceHost(d), target).
					WithFix("set the parameter ip of %s to the address of the BMC", d.ID))
			}
		}
	}
	return found
}

// clearHostCheck returns the instruction to remove a pcmk_host_check that would override a host list.
func clearHostCheck(d fence.Device) string {
	if d.Params["pcmk_host_check"] != "" {
		return ", and remove pcmk_host_check"
	}
	return ""
}

// hasLinkAddress reports whether corosync.conf has host as an address of the node.
func hasLinkAddress(corosync *conf.Corosync, node, host string) bool {
	for _, n := range corosync.Nodes() {
		for _, a := range n.Addrs {
			if n.Name == node && strings.EqualFold(a.Addr, host) {
				return true
			}
		}
	}
	return false
}
