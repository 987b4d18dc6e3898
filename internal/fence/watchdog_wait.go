package fence

import (
	"gpcs/internal/cib"
)

// Watchdogs maps node names to watchdog timeouts in ms.
// A timeout of 0 means that the other nodes must not rely on the node's watchdog.
type Watchdogs map[string]int64

// AnnouncedWatchdogs returns the watchdog timeouts that the nodes have announced in the status section. A member
// that announces nothing has the timeout 0. A node that has not been a member since the cluster started is omitted,
// even if its fencing or an attribute has created a node_state.
func AnnouncedWatchdogs(doc *cib.Document) Watchdogs {
	announced := Watchdogs{}
	for _, state := range cib.NodeStates(doc) {
		if ms := cib.WatchdogTimeoutMS(state); ms > 0 || hasBeenMember(state) {
			announced[cib.NodeName(state)] = ms
		}
	}
	return announced
}

// hasBeenMember reports whether a node_state has anything that only a membership leaves there. Pacemaker writes no
// incarnation.
func hasBeenMember(state *cib.Element) bool {
	hasAnnounced := cib.OptionalAttr(state, "watchdog").Or("") != ""
	return cib.Incarnation(state) != "" || hasAnnounced || len(cib.Histories(state)) > 0
}

// UnseenWatchdogMS is WatchdogMS for a cluster node that has not joined since the cluster started.
//
// SBD is enabled for all nodes or for none, so the node is assumed to have a watchdog if every
// member has one that the cluster can rely on. The argument earlier holds the announcements from before the cluster
// started. If they contradict that assumption, the result is 0.
func UnseenWatchdogMS(doc *cib.Document, target, option string, members []string, earlier Watchdogs) int64 {
	var wait int64
	for _, member := range members {
		ms := WatchdogMS(doc, member, option)
		if ms == 0 {
			return 0
		}
		wait = max(wait, ms)
	}
	if timeout, isKnown := earlier[target]; isKnown {
		hadNoWatchdog := timeout == 0
		outlastsWait := timeout >= wait
		if hadNoWatchdog || outlastsWait {
			return 0
		}
	}
	return wait
}
