package simulator

import (
	"fmt"
	"strings"
	"time"

	"gpcs/internal/cib"
)

// scenario is the fence device configuration of a cluster.
type scenario struct {
	layout        layout
	delay         delayMode
	protectedNode uint32 // the node that a fencing delay protects, if one is configured
	off           bool   // stonith-action=off; an administrator powers fenced nodes on again
}

// layout selects the set of fence devices.
type layout int

const (
	sharedBMCs    layout = iota // two equivalent devices, each of which controls all BMCs
	oneBMCEach                  // one BMC device per node
	bmcsThenFeeds               // like oneBMCEach, with the two power feeds as a second level
	feedsOnly                   // the two power feeds as the only level
	nativeReboot                // BMCs that use their own reboot action, which is not verified
	layoutCount
)

// delayMode selects the delay that decides a fencing race.
type delayMode int

const (
	noDelay       delayMode = iota // no delay is configured
	delayBase                      // pcmk_delay_base on the devices for one node
	delayMap                       // pcmk_delay_base as a map from nodes to delays
	delayPriority                  // priority-fencing-delay, and a resource with a priority
	delayRandom                    // pcmk_delay_max, which does not guarantee a survivor
	delayModeCount
)

// headStart is the fencing delay. It is longer than any working device needs.
const headStart = 5 * time.Second

// newFenceState creates fence devices for the cluster nodes and for the named remote machines.
func newFenceState(w *world, remotes []string) *fenceState {
	f := &fenceState{w: w, owners: map[string]ownership{}, requestedAt: map[string]time.Duration{}, verifiedOff: map[string]verifiedOff{},
		departed: map[*host]departedFile{}, targetIncarnation: map[*host]uint64{}, executedBy: map[*host]*host{},
		targetWasMember: map[*host]bool{}, orderedInMinority: map[*host]bool{},
		dcAtOrder: map[*host]*daemon{}}
	for _, id := range w.conf.nodes {
		f.hosts = append(f.hosts, hostName(id))
	}
	f.layout, f.delay = layout(w.rnd.IntN(int(layoutCount))), delayMode(w.rnd.IntN(int(delayModeCount)))
	f.protectedNode, f.off = 1+w.rnd.Uint32N(uint32(len(f.hosts))), w.chance(4)
	for i := range w.spareHosts {
		f.hosts = append(f.hosts, hostName(uint32(len(w.conf.nodes)+i+1)))
	}
	f.hosts = append(f.hosts, remotes...)
	if w.opt.Watchdogs {
		f.layout, f.sbd = sbdLayout, newSBD(w)
		return f
	}
	if w.opt.Disks {
		f.layout, f.sbd = sbdLayout, newSBD(w)
		f.devices = []*device{{id: "sbd", feed: bmcFeed, unreachableFrom: map[*host]bool{}}}
		return f
	}
	add := func(id string, feed int) {
		f.devices = append(f.devices, &device{id: id, feed: feed, unreachableFrom: map[*host]bool{}})
	}
	switch f.layout {
	case sharedBMCs:
		add("fence1", bmcFeed)
		add("fence2", bmcFeed)
	case oneBMCEach, bmcsThenFeeds, nativeReboot:
		for _, host := range f.hosts {
			add("board-"+host, bmcFeed)
		}
	}
	if f.layout == bmcsThenFeeds || f.layout == feedsOnly {
		add("feed-a", 0)
		add("feed-b", 1)
	}
	return f
}

// targetName returns the name of the only node that the device controls, or "" if it controls all nodes.
func (d *device) targetName() string {
	_, host, _ := strings.Cut(d.id, "board-")
	return host
}

func (f *fenceState) resources() []string {
	var list []string
	agent := "fence_sim"
	if f.sbd != nil {
		agent = "fence_sbd"
	}
	for _, d := range f.devices {
		text := ""
		set := func(name, value string) {
			text += fmt.Sprintf(`<nvpair id="%s-%s" name="%s" value="%s"/>`, d.id, name, name, value)
		}
		if host := d.targetName(); host != "" {
			set("pcmk_host_list", host)
		} else {
			set("pcmk_host_check", "none")
		}
		if f.layout == nativeReboot {
			set("pcmk_reboot_action", "reboot")
		}
		base := fmt.Sprintf("%ds", headStart/time.Second)
		switch {
		case f.delay == delayBase && d.targetName() == hostName(f.protectedNode):
			set("pcmk_delay_base", base)
		case f.delay == delayBase && d.targetName() == "", f.delay == delayMap:
			set("pcmk_delay_base", hostName(f.protectedNode)+":"+base)
		case f.delay == delayRandom:
			set("pcmk_delay_max", base)
		}
		list = append(list, fmt.Sprintf(`<primitive id="%s" class="stonith" type="%s"><instance_attributes id="%s-a">%s</instance_attributes>`+
			`<operations><op id="%s-monitor" name="monitor" interval="10s"/></operations></primitive>`, d.id, agent, d.id, text, d.id))
	}
	return list
}

func (f *fenceState) options() [][2]string {
	var list [][2]string
	if f.w.opt.Watchdogs {
		list = append(list, [2]string{"stonith-watchdog-timeout", fmt.Sprintf("%dms", 2*f.sbd.Watchdog.Milliseconds())})
	}
	if f.off {
		list = append(list, [2]string{"stonith-action", "off"})
	}
	if f.delay == delayPriority {
		list = append(list, [2]string{"priority-fencing-delay", fmt.Sprintf("%ds", headStart/time.Second)})
	}
	return list
}

func (f *fenceState) topology(doc *cib.Document) {
	var levels []string
	switch f.layout {
	case bmcsThenFeeds:
		levels = []string{"board-%s", "feed-a,feed-b"}
	case feedsOnly:
		levels = []string{"feed-a,feed-b"}
	}
	for _, host := range f.hosts {
		for n, devices := range levels {
			doc.Section("fencing-topology").AddChild(cib.NewElement("fencing-level", "id", fmt.Sprintf("level-%s-%d", host, n+1), "target", host,
				"index", fmt.Sprint(n+1), "devices", strings.Replace(devices, "%s", host, 1)))
		}
	}
}

// oneSurvives reports whether this is a two-node cluster whose configuration guarantees that one node survives a split
// brain.
func (f *fenceState) oneSurvives() bool {
	return f.w.conf.votes.TwoNode && f.delay != delayRandom
}
