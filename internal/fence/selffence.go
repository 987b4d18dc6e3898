package fence

import (
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// A node with a watchdog resets itself when it has lost quorum or is told to:
// its daemon feeds the watchdog no longer. Who waits long enough knows that the
// node is off. SBD without a disk works like this; with shared disks others tell a node
// there, and it goes on without quorum as long as it can be told.

// WatchdogAgent is the agent of the device that stands for waiting.
const WatchdogAgent = "fence_watchdog"

// watchdogDevice is its id, by which the fencing topology may name it.
const watchdogDevice = "watchdog"

// watchdogProof is what such a fencing rests on.
const watchdogProof = "watchdog time over"

// WatchdogMS is the time in ms after which a node that is lost has reset
// itself: stonith-watchdog-timeout, as the option's text says it, where that is
// long enough for the watchdog that the node has said to feed. 0 = the node
// cannot be counted on to reset itself.
func WatchdogMS(doc *cib.Document, target, option string) int64 {
	own := int64(0)
	for _, s := range cib.NodeStates(doc) {
		if s.SelectAttrValue("uname", "") == target {
			own, _ = strconv.ParseInt(s.SelectAttrValue("watchdog", ""), 10, 64)
		}
	}
	if own <= 0 || option == "" {
		return 0
	}
	if option[0] == '-' {
		return 2 * own // Pacemaker's own choice
	}
	if ms, ok := value.Milliseconds(option); ok && ms > own {
		return ms
	}
	return 0
}

// ByWatchdogs tells whether nodes are fenced by their watchdogs where no device
// does it: SBD is in use, and the time is set for which the others wait, at a time
// in s since 1970.
func ByWatchdogs(doc *cib.Document, now int64) bool {
	set := option.Read(doc, now)
	text := set.Get("fencing-watchdog-timeout")
	ms, ok := value.Milliseconds(strings.TrimPrefix(text, "-")) // below 0 it is Pacemaker's own choice
	return set.Flag("have-watchdog") && ok && ms > 0
}

// ByDisk tells whether a device fences by SBD's shared disks: a target that is a
// member can be told over the network, too, for it may have lost its disks.
func ByDisk(agent string) bool { return agent == "fence_sbd" }
