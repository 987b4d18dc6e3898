package doctor

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/strict"
	"gpcs/internal/fence"
)

// checkFencingSettings finds settings with which fencing is skipped, unreliable, or hits both nodes.
func checkFencingSettings(in Cluster, l layout) []Finding {
	c, members := l.c, in.Corosync.NodeNames()
	if len(members) < 2 || !c.Config.Fencing {
		return nil
	}
	devices := fence.DevicesOf(in.CIB, in.Now.Unix()).On("")
	found := slices.Concat(checkFenceRace(in, c, devices), checkFenceLevels(in, c, devices))
	if !c.Config.StartupFencing {
		found = append(found, newFinding(Warning, RecoveryUnsafe, "A node that is missing when the cluster starts is assumed to run nothing").
			about("startup-fencing").withEvidence("startup-fencing is false").withFix("when all nodes are online, remove the property startup-fencing"))
	}
	for _, d := range devices {
		report := func(subject string) Finding {
			return newFinding(Warning, FenceUnreliable, "The fence device %s may not work as intended", d.ID).forResource(d.ID).about(subject)
		}
		if d.Params["method"] == "cycle" {
			found = append(found, report("method").withEvidence("with method=cycle, the agent can report success before the node is off").
				withFix("set the parameter method of %s to onoff", d.ID))
		}
		timeoutMS := d.TimeoutMS(c.Config.Milliseconds("fencing-timeout"), c.Config.Choice("fencing-action"), fence.Off)
		for _, name := range []string{"delay", "power_wait"} {
			if wait, _ := strict.StoredDuration(builtin.FenceValue(d.Params[name])); wait > 0 && wait.Milliseconds() >= timeoutMS {
				found = append(found, report(name).
					withEvidence("with %s=%s, the agent waits for %d s, but a fencing times out after %d s",
						name, d.Params[name], wait/time.Second, timeoutMS/1000).
					withFix("remove the parameter %s of %s, or set it to a few seconds", name, d.ID))
			}
		}
		if d.Params["action"] != "" {
			found = append(found, report("action").withEvidence("the parameter action is set, but the cluster chooses the action").
				withFix("remove the parameter, and use pcmk_reboot_action or pcmk_off_action if you need another action"))
		}
		for _, name := range []string{"pcmk_reboot_action", "pcmk_off_action"} {
			if action := d.Params[name]; slices.Contains([]string{"list", "metadata", "monitor", "on", "status"}, action) && d.Agent != "fence_kdump" {
				found = append(found, report(name).withEvidence("%s is %s, which succeeds without fencing the node", name, action).withFix("remove %s", name))
			}
		}
		if (d.Agent == "fence_scsi" || d.Agent == "fence_mpath") && !d.Unfences {
			found = append(found, report("provides").withEvidence("without provides=unfencing, resources can start before their node has access to the disks").
				withFix("set the meta attribute provides of %s to unfencing", d.ID))
		}
		if host, err := netip.ParseAddr(deviceHost(d)); err == nil {
			if r := l.resourceWith(host); r != nil {
				found = append(found, report("address").withEvidence("its address belongs to %s, which cannot be recovered before fencing has succeeded", r.ConfiguredID()).
					withFix("use a device that does not depend on the cluster"))
			}
		}
	}
	return found
}

// resourceWith returns the resource that manages a virtual IP, or nil.
func (l layout) resourceWith(ip netip.Addr) *model.Resource {
	for _, r := range l.filter(isAddress) {
		if address, ok := addressOf(r, l.c.Params(r, nil)); ok && address == ip {
			return r
		}
	}
	return nil
}

// checkFenceRace finds two-node clusters in which both nodes can fence each other.
func checkFenceRace(in Cluster, c *model.Cluster, devices []fence.Device) []Finding {
	q, members := in.Corosync.Quorum(), in.Corosync.NodeNames()
	isIgnored := c.Config.NoQuorumPolicy == model.QuorumIgnore
	if len(members) != 2 || in.Corosync.Device() != nil || !q.TwoNode && !isIgnored || len(devices) == 0 {
		return nil
	}
	var found []Finding
	loop := newFinding(Warning, FenceRace, "While the network is split, a fenced node that starts again fences the other node").about("loop")
	if isIgnored {
		found = append(found, loop.withEvidence("no-quorum-policy is ignore, so a node does not wait for its peer").
			withFix("use two_node in corosync.conf instead, and remove no-quorum-policy"))
	} else if !q.WaitForAll {
		found = append(found, loop.withEvidence("two_node is set and wait_for_all is 0, so a node that starts alone has quorum").
			withFix("stop the cluster, and set wait_for_all=1 with 'pcs quorum update'"))
	}
	var delays [2]int64
	for i, target := range members {
		hasDevice := slices.ContainsFunc(devices, func(d fence.Device) bool { return d.CanFence(target) != fence.No && d.Agent != "fence_kdump" })
		if !hasDevice || c.Config.PriorityFencingDelay > 0 {
			return found
		}
		for _, d := range devices {
			if d.CanFence(target) == fence.No {
				continue
			}
			if d.DelayMS(target, 0) != d.DelayMS(target, 0.99) {
				return found // a random delay
			}
			own, _ := strict.StoredDuration(d.Params["delay"])
			delays[i] = max(delays[i], d.DelayMS(target, 0)+own.Milliseconds())
		}
	}
	race := newFinding(Warning, FenceRace, "After a network split, both nodes may fence each other at once").about("delay").
		withFix("set pcmk_delay_base only for the node that should survive, or set priority-fencing-delay")
	switch {
	case delays[0] != delays[1]:
	case delays[0] > 0:
		found = append(found, race.withEvidence("both nodes are fenced after the same delay of %d ms", delays[0]))
	case in.Pacemaker:
		found = append(found, race.withEvidence("no delay is configured"))
	default:
		race.Severity = Note
		found = append(found, race.withEvidence("no delay is configured, and the default of 2 s is enough only for a device that powers off at once"))
	}
	return found
}

// checkFenceLevels finds levels for nodes that do not exist, and devices that are safe only as part of a level.
func checkFenceLevels(in Cluster, c *model.Cluster, devices []fence.Device) []Finding {
	var found []Finding
	members := in.Corosync.NodeNames()
	for _, level := range cib.FencingLevels(in.CIB) {
		target := level.Target
		if target != "" && c.Node(target) == nil && !slices.ContainsFunc(members, func(m string) bool { return strings.EqualFold(m, target) }) {
			found = append(found, newFinding(Warning, NodeUnknown, "The fencing levels for %s have no effect", target).about(target).
				withEvidence("the cluster has no node %s", target).withFix("delete the levels, or create them again for one of the nodes %s", joinNames(members)))
		}
	}
	for _, target := range members {
		levels := fence.Levels(in.CIB, target)
		var kdump, outlets, others []string
		for _, d := range devices {
			switch {
			case d.CanFence(target) == fence.No || len(levels) > 0 && !slices.Contains(slices.Concat(levels...), d.ID):
			case d.Agent == "fence_kdump":
				kdump = append(kdump, d.ID)
			case d.CanFence(target) == fence.Yes && slices.ContainsFunc(outletAgents, func(prefix string) bool { return strings.HasPrefix(d.Agent, prefix) }):
				outlets = append(outlets, d.ID)
			default:
				others = append(others, d.ID)
			}
		}
		f := newFinding(Warning, FenceUnreliable, "Fencing may fail or be incomplete").onNodes(target)
		switch {
		case len(kdump) > 0 && len(outlets)+len(others) == 0 && !fence.ByWatchdogs(in.CIB, in.Now.Unix()):
			found = append(found, f.withEvidence("%s only detects a crash dump, and cannot power off a node", kdump[0]).
				withFix("add a power device as a second fencing level"))
		case len(kdump) > 0 && len(levels) == 0 && len(outlets)+len(others) > 0:
			found = append(found, f.withEvidence("without levels, another device can power off the node before %s has seen the crash dump", kdump[0]).
				withFix("put %s in level 1, and the power device in level 2", kdump[0]))
		case len(outlets) > 1 && !slices.ContainsFunc(levels, func(level []string) bool { return len(level) > 1 }):
			f.Severity = Note
			found = append(found, f.withEvidence("the cluster uses only one of %s, so a node with redundant power supplies keeps running", joinNames(outlets)).
				withFix("if each device feeds one power supply, put them in the same fencing level"))
		}
	}
	return found
}

// outletAgents lists the name prefixes of the agents for switched power outlets.
var outletAgents = []string{"fence_apc", "fence_eaton", "fence_emerson", "fence_eps", "fence_ipdu", "fence_netio",
	"fence_raritan", "fence_tripplite", "fence_wti"}

// checkFencingHistory finds the nodes whose latest fencing has failed.
func checkFencingHistory(in Cluster) []Finding {
	var found []Finding
	seen := map[string]bool{}
	for _, r := range slices.Backward(fence.History(in.CIB)) {
		if !seen[r.Target] && r.State == fence.Failed {
			found = append(found, newFinding(Warning, FencingFailed, "The last attempt to fence %s has failed", r.Target).onNodes(r.Target).
				withEvidence("%s: %s", r.Action, r.FailureText()).
				withFix("correct the cause, then clear the record with 'pcs stonith history cleanup %s'", shellWord(r.Target)))
		}
		seen[r.Target] = true
	}
	return found
}
