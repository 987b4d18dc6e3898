package fence

import (
	"iter"
	"time"
)

// Actions that the cluster can request from a fence device.
const (
	Reboot = "reboot"
	Off    = "off"
	On     = "on"
	Status = "status"
)

// Member is a node that can run devices.
type Member struct {
	ID   uint32
	Name string
}

// Request describes the fencing that a Plan is to perform.
type Request struct {
	Target    string // node name
	Action    string // Reboot, Off or On
	TimeoutMS int64  // stonith-timeout
	DelayMS   int64  // priority-fencing-delay, added to the device's own delay
	// WatchdogMS is the time after which the target has reset itself, or 0 if it cannot fence itself.
	WatchdogMS int64
	// IsDisarmed is true if neither the watchdog nor a message on an SBD disk would reset the target.
	IsDisarmed bool
	// LeaseMS is how long a member's lease can last after it has left the view.
	LeaseMS int64
	// NotBefore is the earliest time at which the target may be fenced without evidence that it is off.
	NotBefore time.Time
	// SeenOff lists the devices of PowerQueries if all of them have just reported that the target is off.
	SeenOff []string
	// LeaseEnd is the time until which the target may hold its membership lease and feed its
	// watchdog. The wait for self-fencing, by watchdog or by disk, does not begin before it.
	LeaseEnd time.Time
	// Concurrent yields the DC's plans in progress, which may include this one. It may be nil.
	Concurrent iter.Seq[*Plan]
	// Quorate is true if the fencing was decided with quorum. It is then valid only while the partition has quorum.
	Quorate bool
	// Member is true if the fencing was decided without quorum because the target is a member of this partition. It is
	// then valid only while the target is a member or the partition has quorum.
	Member  bool
	Random  float64  // in [0,1); selects the random part of pcmk_delay_max
	Now     int64    // seconds since 1970, for rules in the devices' attributes
	Members []Member // online members in order of preference; the target runs a device only if it is the only member
	Tests   []Test   // the members' latest device test results
	// Readings are the latest readings that were taken while the target was a healthy member.
	Readings []PowerReading
	// SwitchOn is set to complete a reboot that an earlier DC started. It lists the devices that have already powered
	// the target off. The plan only powers the target on again.
	SwitchOn []string
	// NoDelay disables pcmk_delay_base and pcmk_delay_max.
	NoDelay bool
	// External is true if the target is not a node of the cluster. Only devices that list the target are used.
	External bool
	// Device limits an unfencing to one SCSI device. Disks is a comma-separated list that replaces that device's disks.
	Device, Disks string
	// OutdatedKeys is the result of the function OutdatedKeys for the target.
	OutdatedKeys []string
	// CheckOnly is true if the target of an unfencing has kept its resources; see Job.CheckOnly.
	CheckOnly bool
	// OwnFabrics is set if the target may be fencing the only member at the same time. It lists the devices that have
	// unfenced that member, and so must report it as on.
	OwnFabrics []string
}

// OutdatedReason is the Reply.Reason of a job that was valid when it arrived, but no longer when it was due.
const OutdatedReason = "the DC or the membership changed before the device could run"

// JobStillValid reports whether the condition under which a job was issued still holds. wasQuorate and wasMember
// are Request.Quorate and Request.Member. quorate and isMember describe the current view.
func JobStillValid(wasQuorate, wasMember, quorate, isMember bool) bool {
	switch {
	case quorate:
		return true
	case wasQuorate: // another partition may have the quorum now, and the target may belong to it
		return false
	case wasMember: // a target that has left this partition may have joined one with quorum
		return isMember
	}
	return true // the job was issued without quorum for an absent node, so it relied on neither
}
