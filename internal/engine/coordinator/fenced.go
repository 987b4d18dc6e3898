package coordinator

import (
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/fence"
)

// OwnFencing is what a running daemon concludes from the fencing of its own node. In all cases but NotFenced, it must
// restart cluster services.
type OwnFencing int

const (
	// NotFenced means that no fencing concerns this daemon or its resources.
	NotFenced OwnFencing = iota
	// BootedDuringFencing means that the node was back before the fence agent had returned, and has run nothing since.
	// The cluster cannot tell whether the device acted before or after that boot. A new daemon shows that the node is up.
	BootedDuringFencing
	// Survived means that the node is recorded as off although it kept running.
	Survived
	// CutOff means that the node was cut off from its storage. It must stop its resources before it joins, because it is
	// then unfenced.
	CutOff
	// MissedReset is like Survived, for a node with active resources whose watchdog the cluster has relied on. That happens if a
	// hypervisor stops the node's clock. The node must reset, because even a stop would write outdated data to a shared disk.
	// Resources that the node has only just killed count as active, so that the result does not depend on how fast they stop.
	MissedReset
)

// JudgeOwnFencing returns what the CIB says about this node. It calls readRecord, which visits every resource, only if the CIB
// records a fencing.
func JudgeOwnFencing(doc *cib.Document, v controller.View, readRecord func() lrm.RecordState) OwnFencing {
	for _, n := range v.Nodes {
		if n.ID != v.Self || !n.Online {
			continue
		}
		fenced := controller.WasFenced(doc, strconv.FormatUint(uint64(n.ID), 10), n.Incarnation)
		isCutOff := fence.CutOffBy(doc, n.Name) != ""
		if !fenced && !isCutOff {
			continue
		}
		switch record := readRecord(); {
		case record.OutlivedCutOff(doc, n.Name, v.MembershipID()):
			return CutOff
		case !fenced:
		case record.MembershipID == "" && !record.HasActive:
			return BootedDuringFencing
		case isCutOff:
			return CutOff
		case (record.HasActive || record.HasKilled) && fence.WasFencedByWatchdog(doc, n.Name):
			return MissedReset
		default:
			return Survived
		}
	}
	return NotFenced
}
