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
	sharedBMCs          layout = iota // two equivalent devices, each of which controls all BMCs
	oneBMCEach                        // one BMC device per node
	bmcsThenFeeds                     // like oneBMCEach, with the two power feeds as a second level
	feedsOnly                         // the two power feeds as the only level
	nativeReboot                      // a cloud API whose agent has its own reboot action, which is not verified
	bmcsThenWrongOutlet               // like oneBMCEach, with a second level that names an unused outlet
	wrongBMC                          // like oneBMCEach, but the device of the first node names a spare machine that is off
	partitions                        // one device that reports a paused machine as off
	twoHypervisors                    // one device and level for each of two hypervisors, between which the machines migrate
	storageFabric                     // one device that cuts machines off from their storage; only in histories of the kind "fencing"
	layoutCount
)

var layoutNames = []string{"shared-bmcs", "bmcs", "bmcs-then-feeds", "feeds", "cloud", "bmcs-then-wrong-outlet", "wrong-bmc", "lpar",
	"hypervisors", "fabric"}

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
	f := &fenceState{w: w, owners: map[string]ownership{}, isRequested: map[string]bool{}, departed: map[*host]departedFile{},
		bmcTriedAt: map[*host]time.Duration{}, actions: map[*host][]time.Time{}}
	for _, id := range w.conf.nodes {
		f.hosts = append(f.hosts, hostName(id))
	}
	layouts := layoutCount
	if w.opt.Kind() != "fencing" {
		layouts = storageFabric
	}
	o, drawn := &w.settings, w.rnd.IntN(int(layouts))
	f.delay = delayMode(o.choice("delay", w.rnd.IntN(int(delayModeCount)), "none", "base", "map", "priority", "random"))
	f.protectedNode = uint32(o.number("protected", 1+int(w.rnd.Uint32N(uint32(len(f.hosts)))), 1, 1, len(f.hosts)))
	f.off = o.flag("action-off", w.chance(4))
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
		f.devices = []*device{{id: "sbd", agent: "fence_sbd", feed: bmcFeed, unreachableFrom: map[*host]bool{}}}
		return f
	}
	f.layout = layout(o.choice("devices", drawn, layoutNames...))
	f.addDevices()
	return f
}

// addDevices creates the devices of the layout.
func (f *fenceState) addDevices() {
	vouched := f.w.settings.flag("trusted", f.w.opt.Seed/4%2 == 0)
	add := func(d device) {
		d.unreachableFrom = map[*host]bool{}
		f.devices = append(f.devices, &d)
	}
	switch f.layout {
	case sharedBMCs:
		add(device{id: "fence1", agent: "fence_ipmilan", feed: bmcFeed})
		add(device{id: "fence2", agent: "fence_ipmilan", feed: bmcFeed})
	case oneBMCEach, bmcsThenFeeds, bmcsThenWrongOutlet, wrongBMC:
		for _, host := range f.hosts {
			add(device{id: "board-" + host, agent: "fence_ipmilan", feed: bmcFeed})
		}
	case nativeReboot:
		for _, host := range f.hosts {
			add(device{id: "board-" + host, agent: "fence_aws", feed: bmcFeed, quirk: failsWhileStopping})
		}
	case partitions:
		add(device{id: "hmc", agent: "fence_lpar", feed: bmcFeed, quirk: pauseReadsAsOff})
	case twoHypervisors:
		add(device{id: "host-a", agent: "fence_xvm", feed: bmcFeed, quirk: knowsFirstHypervisor, vouched: vouched})
		add(device{id: "host-b", agent: "fence_xvm", feed: bmcFeed, quirk: knowsSecondHypervisor, vouched: vouched})
	case storageFabric:
		add(device{id: "fabric", agent: "fence_scsi", feed: storageFeed})
	}
	switch f.layout {
	case bmcsThenFeeds, feedsOnly:
		add(device{id: "feed-a", agent: "fence_apc", feed: 0, vouched: vouched})
		add(device{id: "feed-b", agent: "fence_apc", feed: 1, vouched: vouched})
	case bmcsThenWrongOutlet:
		add(device{id: "outlet", agent: "fence_apc", feed: bmcFeed, quirk: namesUnusedOutlet, vouched: vouched})
	case wrongBMC:
		f.devices[0].quirk = namesSpareMachine
	}
}

// targetName returns the name of the only node that the device controls, or "" if it controls all nodes.
func (d *device) targetName() string {
	_, host, _ := strings.Cut(d.id, "board-")
	return host
}

func (f *fenceState) resources() []string {
	var list []string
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
		base := fmt.Sprintf("%ds", headStart/time.Second)
		switch {
		case f.delay == delayBase && d.targetName() == hostName(f.protectedNode):
			set("pcmk_delay_base", base)
		case f.delay == delayBase && d.targetName() == "", f.delay == delayMap:
			set("pcmk_delay_base", hostName(f.protectedNode)+":"+base)
		case f.delay == delayRandom:
			set("pcmk_delay_max", base)
		}
		attributes := ""
		switch {
		case d.feed == storageFeed:
			attributes = meta(d.id, "provides", "unfencing")
		case d.vouched:
			attributes = meta(d.id, "trust-power-status", "true")
		}
		list = append(list, fmt.Sprintf(`<primitive id="%[1]s" class="stonith" type="%[2]s"><instance_attributes id="%[1]s-a">%[3]s`+
			`</instance_attributes>%[4]s<operations><op id="%[1]s-monitor" name="monitor" interval="10s"/></operations></primitive>`,
			d.id, d.agent, text, attributes))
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
	case bmcsThenWrongOutlet:
		levels = []string{"board-%s", "outlet"}
	case twoHypervisors:
		levels = []string{"host-a", "host-b"}
	}
	for _, host := range f.hosts {
		for n, devices := range levels {
			doc.Section("fencing-topology").AddChild(cib.NewElement("fencing-level", "id", fmt.Sprintf("level-%s-%d", host, n+1), "target", host,
				"index", fmt.Sprint(n+1), "devices", strings.Replace(devices, "%s", host, 1)))
		}
	}
}
