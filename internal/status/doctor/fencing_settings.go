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
	"gpcs/internal/status/finding"
)

// checkFencingSettings finds settings with which fencing is skipped, unreliable, or hits both nodes.
func checkFencingSettings(in Cluster, l layout) []finding.Finding {
	c, members := l.c, in.Corosync.NodeNames()
	if len(members) < 2 || !c.Config.Fencing {
		return nil
	}
	devices := fence.DevicesOf(in.CIB, in.Now.Unix()).On("")
	found := slices.Concat(checkFenceRace(in, c, devices), checkFenceLevels(in, c, devices))
	if !c.Config.StartupFencing {
		found = append(found, finding.RecoveryUnsafe.Warningf("A node that is missing when the cluster starts is assumed to run nothing").
			About("startup-fencing").WithEvidence("startup-fencing is false").WithFix("when all nodes are online, remove the property startup-fencing"))
	}
	for _, d := range devices {
		report := func(subject string) finding.Finding {
			return finding.FenceUnreliable.Warningf("The fence device %s may not work as intended", d.ID).ForResource(d.ID).About(subject)
		}
		if d.Params["method"] == "cycle" {
			found = append(found, report("method").WithEvidence("with method=cycle, the agent can report success before the node is off").
				WithFix("set the parameter method of %s to onoff", d.ID))
		}
		timeoutMS := d.TimeoutMS(c.Config.Milliseconds("fencing-timeout"), c.Config.Choice("fencing-action"), fence.Off)
		for _, name := range []string{"delay", "power_wait"} {
			if wait, _ := strict.StoredDuration(builtin.FenceValue(d.Params[name])); wait > 0 && wait.Milliseconds() >= timeoutMS {
				found = append(found, report(name).
					WithEvidence("with %s=%s, the agent waits for %d s, but a fencing times out after %d s",
						name, d.Params[name], wait/time.Second, timeoutMS/1000).
					WithFix("remove the parameter %s of %s, or set it to a few seconds", name, d.ID))
			}
		}
		if d.Params["action"] != "" {
			found = append(found, report("action").WithEvidence("the parameter action is set, but the cluster chooses the action").
				WithFix("remove the parameter, and use pcmk_reboot_action or pcmk_off_action if you need another action"))
		}
		for _, name := range []string{"pcmk_reboot_action", "pcmk_off_action"} {
			if action := d.Params[name]; slices.Contains([]string{"list", "metadata", "monitor", "on", "status"}, action) && d.Agent != "fence_kdump" {
				found = append(found, report(name).WithEvidence("%s is %s, which succeeds without fencing the node", name, action).WithFix("remove %s", name))
			}
		}
		if (d.Agent == "fence_scsi" || d.Agent == "fence_mpath") && !d.Unfences {
			found = append(found, report("provides").WithEvidence("without provides=unfencing, resources can start before their node has access to the disks").
				WithFix("set the meta attribute provides of %s to unfencing", d.ID))
		}
		if host, err := netip.ParseAddr(deviceHost(d)); err == nil {
			if r := l.resourceWith(host); r != nil {
				found = append(found, report("address").WithEvidence("its address belongs to %s, which cannot be recovered before fencing has succeeded", r.ConfiguredID()).
					WithFix("use a device that does not depend on the cluster"))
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
func checkFenceRace(in Cluster, c *model.Cluster, devices []fence.Device) []finding.Finding {
	q, members := in.Corosync.Quorum(), in.Corosync.NodeNames()
	isIgnored := c.Config.NoQuorumPolicy == model.QuorumIgnore
	if len(members) != 2 || in.Corosync.Device() != nil || !q.TwoNode && !isIgnored || len(devices) == 0 {
		return nil
	}
	var found []finding.Finding
	loop := finding.FenceRace.Warningf("While the network is split, a fenced node that starts again fences the other node").About("loop")
	if isIgnored {
		found = append(found, loop.WithEvidence("no-quorum-policy is ignore, so a node does not wait for its peer").
			WithFix("use two_node in corosync.conf instead, and remove no-quorum-policy"))
	} else if !q.WaitForAll {
		found = append(found, loop.WithEvidence("two_node is set and wait_for_all is 0, so a node that starts alone has quorum").
			WithFix("stop the cluster, and set wait_for_all=1 with 'pcs quorum update'"))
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
	race := finding.FenceRace.Warningf("After a network split, both nodes may fence each other at once").About("delay").
		WithFix("set pcmk_delay_base only for the node that should survive, or set priority-fencing-delay")
	switch {
	case delays[0] != delays[1]:
	case delays[0] > 0:
		found = append(found, race.WithEvidence("both nodes are fenced after the same delay of %d ms", delays[0]))
	case in.Pacemaker:
		found = append(found, race.WithEvidence("no delay is configured"))
	default:
		race.Severity = finding.Note
		found = append(found, race.WithEvidence("no delay is configured, and the default of 2 s is enough only for a device that powers off at once"))
	}
	return found
}

// checkFenceLevels finds levels for nodes that do not exist, and devices that are safe only as part of a level.
func checkFenceLevels(in Cluster, c *model.Cluster, devices []fence.Device) []finding.Finding {
	var found []finding.Finding
	members := in.Corosync.NodeNames()
	for _, level := range cib.FencingLevels(in.CIB) {
		target := level.Target
		if target != "" && c.Node(target) == nil && !slices.ContainsFunc(members, func(m string) bool { return strings.EqualFold(m, target) }) {
			found = append(found, finding.NodeUnknown.Warningf("The fencing levels for %s have no effect", target).About(target).
				WithEvidence("the cluster has no node %s", target).
				WithFix("delete the levels, or create them again for one of the nodes %s", joinNames(members)))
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
		f := finding.FenceUnreliable.Warningf("Fencing may fail or be incomplete").OnNodes(target)
		switch {
		case len(kdump) > 0 && len(outlets)+len(others) == 0 && !fence.ByWatchdogs(in.CIB, in.Now.Unix()):
			found = append(found, f.WithEvidence("%s only detects a crash dump, and cannot power off a node", kdump[0]).
				WithFix("add a power device as a second fencing level"))
		case len(kdump) > 0 && len(levels) == 0 && len(outlets)+len(others) > 0:
			found = append(found, f.WithEvidence("without levels, another device can power off the node before %s has seen the crash dump", kdump[0]).
				WithFix("put %s in level 1, and the power device in level 2", kdump[0]))
		case len(outlets) > 1 && !slices.ContainsFunc(levels, func(level []string) bool { return len(level) > 1 }):
			f.Severity = finding.Note
			found = append(found, f.WithEvidence("the cluster uses only one of %s, so a node with redundant power supplies keeps running", joinNames(outlets)).
				WithFix("if each device feeds one power supply, put them in the same fencing level"))
		}
	}
	return found
}

// outletAgents lists the name prefixes of the agents for switched power outlets.
var outletAgents = []string{"fence_apc", "fence_eaton", "fence_emerson", "fence_eps", "fence_ipdu", "fence_netio",
	"fence_raritan", "fence_tripplite", "fence_wti"}

// checkFencingHistory finds the nodes whose latest fencing has failed.
func checkFencingHistory(in Cluster) []finding.Finding {
	var found []finding.Finding
	seen := map[string]bool{}
	for _, r := range slices.Backward(fence.History(in.CIB)) {
		if !seen[r.Target] && r.State == fence.Failed {
			found = append(found, finding.FencingFailed.Warningf("The last attempt to fence %s has failed", r.Target).OnNodes(r.Target).
				WithEvidence("%s: %s", r.Action, r.FailureText()).
				WithFix("correct the cause, then clear the record with 'pcs stonith history cleanup %s'", shellWord(r.Target)))
		}
		seen[r.Target] = true
	}
	return found
}
