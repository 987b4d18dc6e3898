package fence

import (
	"strconv"
	"strings"
	"time"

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

// WatchdogMS returns the time in ms after which a lost node has reset itself. That is
// stonith-watchdog-timeout, given as option, with a minimum of MinWatchdogWait. The result is 0
// if the node has announced no watchdog, or if the option is not longer than its timeout.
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
	least := MinWatchdogWait(time.Duration(own) * time.Millisecond).Milliseconds()
	if option[0] == '-' {
		return least
	}
	if ms, ok := value.Milliseconds(option); ok && ms > own {
		return max(ms, least)
	}
	return 0
}

// AnnounceWatchdog returns the change that records a member's watchdog timeout in its node
// state. A timeout of 0 says that nobody may rely on the watchdog. The result is nil if the
// node is not online in the CIB, or if the CIB already has the value.
func AnnounceWatchdog(doc *cib.Document, id, name string, timeout time.Duration) []cib.Op {
	state, want := cib.NodeState(doc, id), strconv.FormatInt(timeout.Milliseconds(), 10)
	if state == nil || state.SelectAttrValue("crmd", "") != "online" || state.SelectAttrValue("watchdog", "0") == want {
		return nil
	}
	return []cib.Op{cib.ModifyStatus(cib.NewElement("node_state", "id", id, "uname", name, "watchdog", want))}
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
