package fence

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// A node with a watchdog resets itself by no longer feeding the watchdog, either when it has lost quorum or when it is
// ordered to. After waiting long enough, its peers know that it is off. This is diskless SBD. With shared disks, peers
// write the order to the disks, and a node may keep running without quorum as long as it can read them.

// WatchdogAgent is the agent of the pseudo device that fences a node by waiting for its watchdog.
const WatchdogAgent = "fence_watchdog"

// watchdogDevice is the ID of the watchdog pseudo device. The fencing topology may refer to it.
const watchdogDevice = "watchdog"

// WatchdogProof is the Record.Proof of a watchdog fencing.
const WatchdogProof = "watchdog time over"

// WatchdogMS returns the time in ms after which a lost node has reset itself. That is stonith-watchdog-timeout, given
// as option, with a minimum of MinWatchdogWait. The result is 0 if the node has announced no watchdog, or if the option
// is not longer than the node's watchdog timeout. A shorter wait could end before the reset, and the node's resources
// would run twice.
func WatchdogMS(doc *cib.Document, target, option string) int64 {
	var timeoutMS int64 // of the node's watchdog
	for _, state := range cib.NodeStates(doc) {
		if cib.NodeName(state) == target {
			timeoutMS = cib.WatchdogTimeoutMS(state)
		}
	}
	if timeoutMS <= 0 || option == "" {
		return 0
	}
	minWaitMS := MinWatchdogWait(milliseconds(timeoutMS)).Milliseconds()
	if option[0] == '-' { // a negative value selects an automatic wait
		return minWaitMS
	}
	if waitMS, ok := value.Milliseconds(option); ok && waitMS > timeoutMS {
		return max(waitMS, minWaitMS)
	}
	return 0
}

// LongestWatchdogTimeout returns the longest watchdog timeout that an online member has announced, or 0.
func LongestWatchdogTimeout(doc *cib.Document) (longest time.Duration) {
	for _, s := range cib.NodeStates(doc) {
		if cib.ControllerOnline(s) {
			longest = max(longest, milliseconds(cib.WatchdogTimeoutMS(s)))
		}
	}
	return longest
}

// AnnounceWatchdog returns the change that records a member's watchdog timeout in its node state. A timeout of 0 means
// that no peer may rely on the watchdog. The result is nil if the node is not online in the CIB, or if the CIB already
// has the value. Peers wait for a watchdog only if it was announced; see WatchdogMS.
func AnnounceWatchdog(doc *cib.Document, id, name string, timeout time.Duration) []cib.Op {
	state := cib.NodeState(doc, id)
	ms := timeout.Milliseconds()
	if state == nil || !cib.ControllerOnline(state) || cib.AnnouncesWatchdog(state, ms) {
		return nil
	}
	update := cib.NewElement("node_state", "id", id, "uname", name, "watchdog", strconv.FormatInt(ms, 10))
	return []cib.Op{cib.ModifyStatus(update)}
}

// ByWatchdogs reports whether watchdog fencing is enabled, that is, SBD is in use and stonith-watchdog-timeout is set.
// now is in seconds since 1970.
func ByWatchdogs(doc *cib.Document, now int64) bool {
	set := option.Read(doc, now)
	text := set.Get("fencing-watchdog-timeout")
	ms, ok := value.Milliseconds(strings.TrimPrefix(text, "-")) // a negative value selects an automatic timeout
	return set.Flag("have-watchdog") && ok && ms > 0
}

// WasFencedByWatchdog reports whether the node's last successful fencing only waited for its watchdog.
func WasFencedByWatchdog(doc *cib.Document, node string) bool {
	r, found := lastFencing(doc, node)
	return found && r.Proof == WatchdogProof
}

// ByDisk reports whether agent fences through SBD's shared disks. If the target is a member, it also gets the order
// over the network, because it may have lost its disks.
func ByDisk(agent string) bool { return agent == "fence_sbd" }

// DisarmedReason explains why a node for which Request.IsDisarmed is true cannot fence itself.
const DisarmedReason = "SBD cannot reset a node that has stopped cluster services and left resources running"

// isUnread reports whether d would write a message that the target does not read.
func (p *Plan) isUnread(d Device) bool {
	return p.req.IsDisarmed && !p.isUnfencing() && ByDisk(d.Agent)
}

// IsByWatchdog reports whether the proof consists of waiting for the target's watchdog.
func (p Proven) IsByWatchdog() bool { return p.Proof == WatchdogProof }

// ReliesOnSelfFencing reports whether fencing is enabled and may use watchdogs or SBD disks. now is in seconds since
// 1970.
func ReliesOnSelfFencing(doc *cib.Document, now int64) bool {
	if Disabled(doc, now) {
		return false
	}
	usesDisks := func(d Device) bool { return ByDisk(d.Agent) }
	return ByWatchdogs(doc, now) || slices.ContainsFunc(DevicesOf(doc, now).On(AnyNode), usesDisks)
}
