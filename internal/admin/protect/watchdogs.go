package protect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
)

// planWatchdogs adds a step for each node whose watchdog is not armed, or would not be armed again at the next start.
func (p *planner) planWatchdogs() error {
	var software []string
	for _, n := range p.Nodes {
		switch s := n.Watchdog; {
		case s.Problem != "":
			return fmt.Errorf("SBD does not work on %s: %s", n.Name, s.Problem)
		case s.HasDisks && s.Armed == "":
			return fmt.Errorf("SBD with shared disks is enabled on %s, but is not running. Stop and start the cluster on that node", n.Name)
		case p.isFencedByDisk(n.Name) && (!s.HasDisks || !s.IsEnabled || s.Armed == conf.NoWatchdog):
			return fmt.Errorf("SBD is not enabled with disks and a watchdog on %s, so fence_sbd could report success without resetting that node. "+
				"Run 'pcs stonith sbd enable device=DISK' and restart the cluster, or delete the fence device", n.Name)
		case p.Method != ByWatchdog:
			continue
		}
		w, timeout, err := p.chooseWatchdog(n)
		if err != nil {
			return err
		}
		if w.IsSoftware {
			software = append(software, n.Name)
		}
		if n.Watchdog.Armed == "" || !n.Watchdog.IsEnabled {
			p.add(ArmWatchdog, []string{n.Name}, "%s with a timeout of %v, now and at each start", armText(w), timeout)
			p.Steps[len(p.Steps)-1].Arm = api.ArmRequest{Device: w.Device, Module: w.Module, TimeoutS: int(timeout / time.Second)}
		}
		if timeout, err = p.planTimeout(n, timeout); err != nil {
			return err
		}
		if unsafe := (fence.Timeouts{Watchdog: timeout}).WithCorosync(p.corosync).Check(); len(unsafe) > 0 {
			return fmt.Errorf("the watchdog of %s could reset a healthy node. %s", n.Name, unsafe[0].Text)
		}
		p.longestTimeout = max(p.longestTimeout, timeout)
	}
	if p.Method != ByWatchdog {
		return nil
	}
	p.planLongerWait()
	p.noteLimits(software)
	p.planStartDelay()
	return nil
}

// planStartDelay adds SBD_DELAY_START to the steps that write an SBD configuration. A node that rejoins before its fencing has
// ended makes that fencing fail. The delay is that of the default tolerance, so that NotFast need not change it.
func (p *planner) planStartDelay() {
	delayS := uint16(min(p.takeoverTime(NotFast)/time.Second+2, maxStartDelayS))
	var delayed []string
	for i, s := range p.Steps {
		p.Steps[i].Arm.StartDelayS = delayS
		isUnconfigured := func(n Node) bool { return n.Name == s.Hosts[0] && n.Watchdog.Armed == "" && !n.Watchdog.IsEnabled }
		if s.Kind == SetWatchdogTimeout || s.Kind == ArmWatchdog && slices.ContainsFunc(p.Nodes, isUnconfigured) {
			delayed = append(delayed, s.Hosts...)
		}
	}
	if len(delayed) > 0 {
		p.note("On %s, cluster services start only when the machine has been up for %d s.", strings.Join(delayed, " and "), delayS)
	}
}

// isFencedByDisk reports whether a fence_sbd device may be used for a node. The test of such a device only reads the disks.
func (p *planner) isFencedByDisk(node string) bool {
	return slices.ContainsFunc(fence.DevicesOf(p.CIB, p.Now.Unix()).On(""), func(d fence.Device) bool {
		return fence.ByDisk(d.Agent) && d.CanFence(node) != fence.No
	})
}

// chooseWatchdog returns the watchdog that a node already has in its configuration, or else its best usable one.
func (p *planner) chooseWatchdog(n Node) (api.Watchdog, time.Duration, error) {
	s := n.Watchdog
	if device := cmp.Or(s.Armed, s.Configured); device != "" {
		w, timeout := api.Watchdog{Device: device}, time.Duration(s.TimeoutS)*time.Second
		if at := slices.IndexFunc(s.Watchdogs, func(w api.Watchdog) bool { return w.Device == device }); at >= 0 {
			w = s.Watchdogs[at]
		}
		switch {
		case s.Armed == "" && w.Problem != "":
			return w, 0, fmt.Errorf("SBD is enabled on %s with watchdog %s, but %s", n.Name, device, w.Problem)
		case p.Speed == Unchanged && p.WatchdogTimeout != 0 && p.WatchdogTimeout != timeout:
			p.note("%s keeps its watchdog timeout of %v. To change it, add --fast or --no-fast.", n.Name, timeout)
		}
		return w, timeout, nil
	}
	var problems []string
	for _, w := range s.Watchdogs {
		if w.Problem == "" {
			if len(problems) > 0 {
				p.note("On %s, %s.", n.Name, strings.Join(problems, ", and "))
			}
			return w, cmp.Or(p.WatchdogTimeout, DefaultWatchdogTimeout), nil
		}
		problems = append(problems, cmp.Or(w.Device, w.Module)+" is not used, because "+w.Problem)
	}
	if len(problems) == 0 {
		problems = []string{"there is no /dev/watchdog, and the module softdog cannot be loaded"}
	}
	return api.Watchdog{}, 0, fmt.Errorf("%s has no usable watchdog: %s. Give the machine a watchdog, or create a fence device for each node",
		n.Name, strings.Join(problems, "; "))
}

func armText(w api.Watchdog) string {
	switch {
	case w.Device == "":
		return "load the module " + w.Module + " and arm its watchdog"
	case w.Identity != "":
		return "arm the watchdog " + w.Device + " (" + w.Identity + ")"
	}
	return "arm the watchdog " + w.Device
}

// maxStartDelayS keeps a start of the cluster at boot within the timeout of its systemd units.
const maxStartDelayS = 270

// takeoverTime returns how long the watchdog fencing of a silent node can take at a speed: one tolerance until it is lost,
// another until its lease has ended for certain, and then stonith-watchdog-timeout.
func (p *planner) takeoverTime(speed Speed) time.Duration {
	return (2*p.toleranceAt(speed) + p.wantedWait()).Round(time.Second)
}

// noteLimits says what watchdog fencing cannot do. software lists the nodes that use softdog.
func (p *planner) noteLimits(software []string) {
	p.note("A node that loses quorum resets itself. The others take over up to %v after they have last heard it.", p.takeoverTime(p.Speed))
	if len(software) > 0 {
		p.note("The only usable watchdog of %s is softdog, a timer in the node's own kernel. It cannot reset a node whose kernel hangs. "+
			"Prefer a real watchdog, or one that the hypervisor emulates.", strings.Join(software, " and "))
	}
	p.note("No watchdog acts while a hypervisor has paused its machine. When the machine resumes, it can write until its reset, although another " +
		"node has taken over. For data on a shared disk, also create a fence device for the hypervisor.")
}
