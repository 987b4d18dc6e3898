package fence

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
)

// devicesFor returns the configured fence devices, adjusted for the options of req.
func devicesFor(doc *cib.Document, req Request) *Devices {
	devices := DevicesOf(doc, req.Now)
	switch {
	case req.External:
		devices.adjust = requireListing
	case req.Device != "":
		devices.adjust = func(d *Device) {
			d.Unfences = d.ID == req.Device // keeps the other devices out of the unfencing
			if d.Unfences {
				d.Params[DisksParameter] = req.Disks
			}
		}
	}
	return devices
}

// requireListing limits a device to the hosts that its configuration or its agent lists. A device that accepts any
// name, such as a BMC without pcmk_host_list, would otherwise power off a cluster node because of a mistyped name.
func requireListing(d *Device) {
	switch check := d.HostCheck(); {
	case check == CheckStatic, check == CheckDynamic:
	case d.namesTargets():
		d.Params["pcmk_host_check"] = CheckStatic
	default:
		d.Params["pcmk_host_check"] = CheckDynamic
	}
}

// MayFenceExternal reports whether a device lists a host that is not a node of the cluster, or has an agent that might
// list it. now is in seconds since 1970.
func MayFenceExternal(doc *cib.Document, host, node string, now int64) bool {
	devices := devicesFor(doc, Request{External: true, Now: now})
	return host != "" && slices.ContainsFunc(devices.On(node), func(d Device) bool {
		return !d.isWatchdog() && d.CanFence(host) != No
	})
}

// LastSuccess returns the most recent successful fencing or unfencing of target in the history.
func LastSuccess(doc *cib.Document, target string) (Record, bool) {
	for _, r := range slices.Backward(History(doc)) {
		if r.State == Success && strings.EqualFold(r.Target, target) {
			return r, true
		}
	}
	return Record{}, false
}

// DoneWithin reports whether the last successful action on target was the given action and completed within the given
// duration. It ignores a record from the future, which was written with a different clock.
func DoneWithin(doc *cib.Document, target, action string, within time.Duration, now time.Time) bool {
	r, found := LastSuccess(doc, target)
	age := now.Sub(time.UnixMilli(r.CompletedMS))
	isRecent := age >= 0 && age < within
	return found && r.Action == action && isRecent
}
