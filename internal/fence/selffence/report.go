package selffence

import (
	"fmt"
	"slices"

	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
)

// The self-fencing processes do not log, because a hung log would stall them. The daemon reports their state instead.

// reported holds what a Session has already logged or passed to its Node, so that it reports each event once.
type reported struct {
	starving, fenced, exit bool
	messageCounts          [fence.MaxDisks]uint32
	warnings               []string
	spawnError             string
}

// relayMessages passes orders and disk messages on to the node. The reset does not depend on it, because the watchdog
// process reads them itself.
func (s *Session) relayMessages(node Node) {
	if !s.reported.fenced && s.state.mustSelfFence() {
		s.reported.fenced = true
		node.Fenced()
	}
	for n, path := range s.state.Disks {
		disk := &s.state.disks[n]
		count := disk.messageCount.Load()
		if count == s.reported.messageCounts[n] {
			continue
		}
		s.reported.messageCounts[n] = count
		m := sbd.Message(disk.message.Load())
		log := s.opts.Log.With("disk", path, "message", m, "from", disk.sender.load())
		switch {
		case m.Fatal():
			log.Error("received fence message on SBD disk")
		case m == sbd.Exit && !s.reported.exit:
			s.reported.exit = true
			log.Warn("received exit message on SBD disk; stopping cluster services")
			node.Exit()
		default:
			log.Info("received message on SBD disk")
		}
	}
}

// logChanges logs changes in the feeding of the watchdog and in the usability of the devices.
func (s *Session) logChanges(node Node) {
	s.logStarvation()
	s.logWarnings(node)
}

// logStarvation logs when the watchdog process begins or ceases to withhold feeds. That is the only notice of a coming
// reset, because the process itself does not log.
func (s *Session) logStarvation() {
	// A node that stops gives up its lease just before the feeder learns that it is idle. That gap is not an error.
	mayHaveResources := s.state.idle.load() == notIdle
	isAtRisk := mayHaveResources || s.state.ordered.Load()
	isStarving := s.state.starving.Load() && isAtRisk
	if isStarving == s.reported.starving {
		return
	}
	s.reported.starving = isStarving
	if isStarving {
		s.opts.Log.Error(
			"watchdog is not being fed: this node has lost quorum and has no usable SBD disks, or is being fenced",
			"timeout", s.Timeout())
	} else {
		s.opts.Log.Info("watchdog is being fed again")
	}
}

func (s *Session) logWarnings(node Node) {
	warnings := s.Warnings()
	if slices.Equal(warnings, s.reported.warnings) {
		return
	}
	node.WarningsChanged()
	for _, warning := range warnings {
		if !slices.Contains(s.reported.warnings, warning) {
			s.opts.Log.Error("SBD device failed", "reason", warning)
		}
	}
	if len(warnings) == 0 {
		s.opts.Log.Info("all SBD devices are usable")
	}
	s.reported.warnings = warnings
}

// Warnings describes the devices that cannot be used.
func (s *Session) Warnings() []string {
	st := s.state
	var failures [fence.MaxDisks]string
	usable := 0
	for n := range st.Disks {
		failures[n] = s.diskFailure(n)
		if failures[n] == "" {
			usable++
		}
	}
	effect := "nodes can still be fenced through the other disks"
	if !sbd.HasWriteQuorum(usable, len(st.Disks)) {
		effect = "this node cannot fence other nodes through SBD disks"
	}
	var list []string
	for n, path := range st.Disks {
		if failures[n] != "" {
			list = append(list, fmt.Sprintf("SBD disk '%s' cannot be used (%s): %s", path, failures[n], effect))
		}
	}
	if reason := st.deviceError.load(); reason != "" {
		list = append(list, fmt.Sprintf("Watchdog '%s' cannot be fed (%s)", st.Device, reason))
	}
	return list
}

// diskFailure returns why disk n cannot be used, or "".
func (s *Session) diskFailure(n int) string {
	st := s.state
	lastRead := st.disks[n].lastRead.load()
	if reason := st.disks[n].failure.load(); reason != "" {
		return reason
	}
	if other, isDuplicate := st.duplicateOf(n); isDuplicate {
		return fmt.Sprintf("it is the same disk as %s, or a copy of it", st.Disks[other])
	}
	if lastRead == 0 {
		return "it has not responded yet"
	}
	if s.opts.Machine.SinceBoot()-lastRead > 2*st.effectiveTimeouts().MaxReadAge() { // the disk process has stalled
		return "it has not been read recently"
	}
	return ""
}
