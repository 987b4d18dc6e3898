package fence

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

// Devices holds the configured fence devices at a point in time, as the scheduler sees them. As in pacemaker-fenced,
// rules in a device's parameters are evaluated for the node that runs the device. A device can therefore have a
// different address in each data center.
type Devices struct {
	list     []model.FenceDevice
	byNode   map[string][]Device // cached results of On, by node name
	HasRules bool                // rules make the parameters depend on the node, its attributes or the time

	// watchdogIDs are the configured fence_watchdog devices, including disabled ones.
	watchdogIDs []string
	// adjust, if set, changes each device before On returns it. It must be set before the first call of On.
	adjust func(*Device)
	// bmcTargets is nil if no device is a BMC.
	bmcTargets *bmcTargets
}

// unknownTime is the time with which the CIB is read without its time-based rules; see option.Read.
const unknownTime = 0

// DevicesOf returns the enabled fence devices in the CIB. now is in seconds since 1970.
func DevicesOf(doc *cib.Document, now int64) *Devices {
	s := &Devices{byNode: map[string][]Device{}}
	if section := doc.Find("resources"); section != nil && containsStonith(section) {
		if cluster, err := model.Unpack(doc, now); err == nil { // a CIB that cannot be unpacked has no devices
			s.list = cluster.FenceDevices()
			s.watchdogIDs = watchdogDevices(cluster)
		}
	}
	slices.SortStableFunc(s.list, func(a, b model.FenceDevice) int { return b.Priority - a.Priority })
	s.HasRules = slices.ContainsFunc(s.list, func(d model.FenceDevice) bool { return d.HasRuleParams })
	s.bmcTargets = newBMCTargets(doc, s.On, s.HasRules)
	clear(s.byNode) // those devices lack bmcTargets, and the caller may set adjust
	return s
}

// containsStonith reports whether any descendant of e has the class stonith. Every node reads its devices after each
// configuration change, and this check avoids unpacking a CIB that has none.
func containsStonith(e *cib.Element) bool {
	for _, token := range e.Child {
		child, isElement := token.(*cib.Element)
		if isElement && (cib.AgentClass(child) == "stonith" || containsStonith(child)) {
			return true
		}
	}
	return false
}

// AnyNode makes Devices.On return the parameters that apply if no node-specific rule matches.
const AnyNode = ""

// On returns the devices with the parameters that they have on node, highest priority first. node may be AnyNode.
func (s *Devices) On(node string) []Device {
	if !s.HasRules {
		node = AnyNode
	}
	if list, isCached := s.byNode[node]; isCached {
		return list
	}
	list := make([]Device, 0, len(s.list))
	for _, d := range s.list {
		list = append(list, s.evaluate(d, node))
	}
	markSharedAsUntestable(list)
	s.byNode[node] = list
	return list
}

// evaluate returns a configured device with the parameters that it has on node.
func (s *Devices) evaluate(configured model.FenceDevice, node string) Device {
	d := Device{
		ID:               configured.ID,
		Agent:            configured.Agent,
		Params:           configured.Params(node).Map(),
		Priority:         configured.Priority,
		Banned:           map[string]bool{},
		Unfences:         configured.Unfences,
		Testable:         configured.HasSoleMonitor,
		Managed:          configured.Managed,
		TrustPowerStatus: configured.TrustPowerStatus,
		bmcTargets:       s.bmcTargets,
	}
	for _, name := range configured.Banned {
		d.Banned[name] = true
	}
	if s.adjust != nil {
		s.adjust(&d)
	}
	return d
}

// markSharedAsUntestable clears Testable for the devices that share an address. A test of one of them could collide
// with the monitor of another.
func markSharedAsUntestable(list []Device) {
	users := map[string]int{} // number of devices, by address
	for _, d := range list {
		users[d.address()]++
	}
	for i, d := range list {
		if address := d.address(); address != "" && users[address] > 1 {
			list[i].Testable = false
		}
	}
}

// From returns d with the parameters that it has on node. It returns d unchanged if d is not one of the devices.
func (s *Devices) From(node string, d Device) Device {
	if onNode, found := findDevice(s.On(node), d.ID); found {
		return onNode
	}
	return d
}

// Disabled reports whether fencing is disabled in the cluster. now is in seconds since 1970.
func Disabled(doc *cib.Document, now int64) bool {
	return !option.Read(doc, now).Flag("fencing-enabled")
}
