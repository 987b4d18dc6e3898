package finding

// Code identifies a kind of finding. Scripts depend on the values.
//
// The comment of each constant has the form "Name (severities): cause". docs/reference/doctor-findings.md is generated
// from these comments.
type Code string

// Findings about nodes.
const (
	// NodeUnreachable (error, warning): gpcsd on the node does not respond. The finding is a warning if the node was
	// put in standby or maintenance mode and then stopped.
	NodeUnreachable Code = "node-unreachable"
	// NodeInCluster (error): Only in the checks before a cluster is created: the host already has a `corosync.conf`.
	NodeInCluster Code = "node-in-cluster"
	// NodeNotAuthenticated (error): The node rejects this node's token, or its certificate has changed.
	NodeNotAuthenticated Code = "node-not-authenticated"
	// NodeRunsCorosync (error): The node runs Corosync or pcsd instead of gpcs.
	NodeRunsCorosync Code = "node-runs-corosync"
	// NodeTooOld (warning): The node's release does not support `pcs doctor`.
	NodeTooOld Code = "node-too-old"
	// NodeStopped (warning): Cluster services are stopped.
	NodeStopped Code = "node-stopped"
	// BootDisabled (warning, note): Some nodes do not start cluster services at boot. The finding is a note if no node
	// does, because that is a common policy.
	BootDisabled Code = "boot-disabled"
	// NodeUnclean (error): The node has to be fenced before its resources are recovered.
	NodeUnclean Code = "node-unclean"
	// NodeWarning (warning): The node's daemon has a warning, which `pcs status` also shows.
	NodeWarning Code = "node-warning"
	// PartlyReachable (error): A node is excluded although it is running, because some members cannot reach it.
	PartlyReachable Code = "partly-reachable"
	// ClusterSplit (error): The running nodes disagree about the membership.
	ClusterSplit Code = "cluster-split"
	// NoQuorum (error, warning): The node's partition has no quorum. The finding is a warning while the node joins or
	// waits for the quorum device's vote.
	NoQuorum Code = "no-quorum"
	// VersionDiffers (warning): The nodes run different builds of gpcs.
	VersionDiffers Code = "version-differs"
	// CorosyncConfDiffers (error): `corosync.conf` differs, or a node cannot read it.
	CorosyncConfDiffers Code = "corosync-conf-differs"
	// KeyDiffers (error): `/etc/corosync/authkey` differs, or a node cannot read it.
	KeyDiffers Code = "key-differs"
	// ClockSkew (warning): The node's clock differs from this node's clock by more than 2 s.
	ClockSkew Code = "clock-skew"
	// DiskFull (warning, error): The file system of the CIB, the daemon's state or `/var/log` has less than 100 MiB
	// free. The finding is an error if the file system has less than 10 MiB free, has no free inodes, or is read-only.
	// It is also an error if `/run` has less than 1 MiB free.
	DiskFull Code = "disk-full"
	// CertificateExpiring (warning, error): The node's TLS certificate expires within 30 days, or has expired.
	CertificateExpiring Code = "certificate-expiring"
	// SELinuxDenial (warning): The last 2 MiB of the audit log contain an enforced denial for a cluster process from
	// the last 24 hours.
	SELinuxDenial Code = "selinux-denial"
	// CheckIncomplete (note): A check timed out, or the data that it needs was not available.
	CheckIncomplete Code = "check-incomplete"
)

// Findings about the network.
const (
	// NameUnresolved (error): A node cannot resolve a name in `corosync.conf`.
	NameUnresolved Code = "name-unresolved"
	// NameLoopback (error): A name resolves only to a loopback address, such as the 127.0.1.1 that Debian's installer
	// writes.
	NameLoopback Code = "name-loopback"
	// NameMismatch (error): A node resolves a peer's name to an address that the peer does not use.
	NameMismatch Code = "name-mismatch"
	// AddressNotLocal (error): A node's link address is not assigned to any of its interfaces.
	AddressNotLocal Code = "address-not-local"
	// NoRoute (error): A node has no route to a peer on a link.
	NoRoute Code = "no-route"
	// UDPBlocked (error): Datagrams from a peer do not reach the heartbeat port.
	UDPBlocked Code = "udp-blocked"
	// TCPBlocked (warning): A peer cannot connect to the node's pcsd port on a link.
	TCPBlocked Code = "tcp-blocked"
	// MTUTooLarge (error): Small datagrams arrive, but datagrams as large as the sender's MTU do not.
	MTUTooLarge Code = "mtu-too-large"
	// VirtualIPConflict (error, warning): A virtual IP is the link address of a node, is on two nodes, or is used by a
	// host outside the cluster. The finding is a warning if two resources have the same address.
	VirtualIPConflict Code = "virtual-ip-conflict"
	// VirtualIPNoInterface (error): No interface of a node is in the network of a virtual IP, and no resource that
	// starts earlier could create one.
	VirtualIPNoInterface Code = "virtual-ip-no-interface"
)

// Findings about resources.
const (
	// AgentMissing (error, warning): A resource agent, fence agent or unit is not installed. The finding is a warning
	// for an alert agent.
	AgentMissing Code = "agent-missing"
	// ProgramMissing (error, warning): The program that a common agent or a unit starts is not installed. The finding
	// is a warning if only a probe has reported it.
	ProgramMissing Code = "program-missing"
	// ValidationFailed (error, warning, note): The agent's `validate-all` action fails. The finding is not an error if
	// an absent virtual IP could be the cause, or if the resource is running although its validation succeeds on no
	// node.
	ValidationFailed Code = "validation-failed"
	// AgentMismatch (warning, note): Compared with the agent's metadata, a parameter is unknown or missing, an action
	// is not supported, or a timeout is too short.
	AgentMismatch Code = "agent-mismatch"
	// UnitUnusable (warning, error): The unit of a resource is masked, systemd cannot load it, or its user, group, working
	// directory or environment file is missing.
	UnitUnusable Code = "unit-unusable"
	// ServiceDuplicated (warning): Two resources that can share a node manage the same unit or init script.
	ServiceDuplicated Code = "service-duplicated"
	// RunningOutside (error): A service runs on a node on which the cluster regards it as stopped.
	RunningOutside Code = "running-outside"
	// SecretMissing (error): The node lacks a value that was stored with `cibsecret`.
	SecretMissing Code = "secret-missing"
	// FileMissing (error): A file that a parameter names is missing on some nodes, or a configuration file is missing
	// on all.
	FileMissing Code = "file-missing"
	// AgentDiffers (warning): The file of a resource's agent differs between nodes.
	AgentDiffers Code = "agent-differs"
	// PacketLoss (warning): A link works, but loses a tenth of its heartbeats or more.
	PacketLoss Code = "packet-loss"
	// CheckFailing (warning): A check that resources can follow fails on a node.
	CheckFailing Code = "check-failing"
	// ServiceUnreachable (error): The resources of a service run, but its client test fails, although it has passed before.
	// A database also gets this finding if its commits stall, if all its connections are in use, or if it refuses its usual logins.
	ServiceUnreachable Code = "service-unreachable"
	// ClientTestUnconfirmed (warning): The client test of a service has never passed. A firewall blocks the port, or the service uses
	// another one.
	ClientTestUnconfirmed Code = "client-test-unconfirmed"
	// ReplicaUnpromotable (warning): A running replica has a negative promotion score.
	ReplicaUnpromotable Code = "replica-unpromotable"
	// FileDiffers (warning, note): The files of a resource, or a file that a parameter names, differ between nodes, or cannot be compared.
	FileDiffers Code = "file-differs"
	// UnitEnabled (error, warning): systemd starts a service that the cluster manages. The finding is only a warning
	// if the unit may run another instance, as when an OCF resource has a configuration file of its own.
	UnitEnabled Code = "unit-enabled"
	// FilesystemUnsafe (error, warning, note): A file system such as ext4 or XFS is cloned or has two resources, its
	// device name is not stable, another device is mounted on its directory, or `/etc/fstab` mounts the device or
	// directory of a resource at boot. The finding is a warning for an entry of another type, such as NFS.
	FilesystemUnsafe Code = "filesystem-unsafe"
	// ResourceStopped (error): A resource is enabled, but a fault or the configuration keeps it stopped.
	ResourceStopped Code = "resource-stopped"
	// ResourceNotPromoted (error): A promotable clone runs, but a fault or the configuration keeps every instance
	// unpromoted.
	ResourceNotPromoted Code = "resource-not-promoted"
	// ResourceWaiting (note, warning): A resource is stopped or unpromoted because of a state that you chose: standby,
	// maintenance, a stopped node, a disabled dependency, a missing ticket, a time window or a limit on instances. The
	// finding is a warning if a ban without an expiry also keeps it off a node.
	ResourceWaiting Code = "resource-waiting"
	// ResourceFailed (warning, error): An operation has failed and has not been cleaned up. The finding is an error if
	// the failure blocks the recovery.
	ResourceFailed Code = "resource-failed"
)

// Findings about the configuration.
const (
	// FencingDisabled (warning): `stonith-enabled` is false in a cluster of several nodes.
	FencingDisabled Code = "fencing-disabled"
	// NodeUnfenceable (error): The node has no watchdog fencing, and no other node can run a fence device whose host
	// list or `list` action names it.
	NodeUnfenceable Code = "node-unfenceable"
	// FenceWrongMachine (error): Two nodes are fenced through the same BMC or plug, a BMC has no host list, a
	// device has the node's own address instead of its BMC's, a BMC reports the system GUID of another node, or a device
	// reports a running node as off.
	FenceWrongMachine Code = "fence-wrong-machine"
	// FenceDeviceFailing (error): The last test of a device failed on all nodes, or on all except its target.
	FenceDeviceFailing Code = "fence-device-failing"
	// FenceKeyOutdated (error, warning): A node's position in the node list has changed, and a `fence_scsi` device without
	// `key_value=hash` derives the node's key from it. The finding is a warning if the node is stopped, or if release 0.4.0 has
	// unfenced it since. It also reports a key of `fence_scsi` or `fence_mpath` that a parameter has changed since the unfencing.
	FenceKeyOutdated Code = "fence-key-outdated"
	// FencingFailed (warning): The last attempt to fence a node has failed.
	FencingFailed Code = "fencing-failed"
	// FenceUnreliable (warning, note): A device can report success too early, lacks unfencing, depends on the cluster,
	// waits for longer than its timeout, or needs fencing levels.
	FenceUnreliable Code = "fence-unreliable"
	// FenceUntested (note): The cluster has no record of a successful fencing with a device.
	FenceUntested Code = "fence-untested"
	// FenceRace (warning, note): Two nodes have equal fencing delays or none, or a node that starts alone does not
	// wait for its peer.
	FenceRace Code = "fence-race"
	// QuorumIgnored (warning): `no-quorum-policy` is `ignore` with more than two nodes or with a quorum device.
	QuorumIgnored Code = "quorum-ignored"
	// QuorumAtRisk (warning): The cluster would lose quorum if one node failed.
	QuorumAtRisk Code = "quorum-at-risk"
	// QuorumDeviceDependent (warning): The qnetd server is a cluster node or a virtual IP of the cluster.
	QuorumDeviceDependent Code = "quorum-device-dependent"
	// VotesMismatch (warning): `expected_votes` in `corosync.conf` differs from the votes of the nodes.
	VotesMismatch Code = "votes-mismatch"
	// TimeoutUnsafe (warning): SBD timeouts conflict; a heartbeat was late by half of the tolerance; an operation's
	// duration lacks the unit `ms`; a monitor timeout is below 1 s; or a start, stop, promote, demote or fencing
	// timeout is below 5 s.
	TimeoutUnsafe Code = "timeout-unsafe"
	// MonitorMissing (warning): A resource has no recurring monitor for one of its roles.
	MonitorMissing Code = "monitor-missing"
	// OptionIgnored (warning, note): An option or operation is misspelled, invalid or set in the wrong place; or
	// utilization, node health, ACLs or a fencing property lack the setting that enables them.
	OptionIgnored Code = "option-ignored"
	// RecoveryUnsafe (warning): `on-fail`, `requires` or `startup-fencing` lets a resource start while it may still
	// run elsewhere.
	RecoveryUnsafe Code = "recovery-unsafe"
	// RecoveryLimited (warning, note): `on-fail`, `migration-threshold`, `failure-timeout` or a cluster property
	// prevents a recovery.
	RecoveryLimited Code = "recovery-limited"
	// Failback (note): A resource moves back to a returning node, because its stickiness is too low.
	Failback Code = "failback"
	// CloneMisconfigured (warning, note): A clone lacks `notify`, `interleave` or `promotable`, is colocated with a
	// single resource, or does not suit its agent.
	CloneMisconfigured Code = "clone-misconfigured"
	// RuleIneffective (warning, note): A location rule always has the same result, compares numbers as strings or
	// tests an unset attribute; or no rule tests a connectivity attribute.
	RuleIneffective Code = "rule-ineffective"
	// BanForgotten (warning): A constraint from a move or a ban has no expiry.
	BanForgotten Code = "ban-forgotten"
	// NodeStandby (warning): A node is in standby, on request or after repeated fencing.
	NodeStandby Code = "node-standby"
	// Maintenance (warning): The cluster, a node or a resource is in maintenance mode or unmanaged.
	Maintenance Code = "maintenance"
	// OrderCycle (error): Mandatory start orderings form a cycle.
	OrderCycle Code = "order-cycle"
	// ColocationConflict (error): Constraints require two resources to run both on the same node and on different
	// nodes.
	ColocationConflict Code = "colocation-conflict"
	// ColocationRole (warning, note): A virtual IP or storage is not colocated with the promoted role of its clone.
	ColocationRole Code = "colocation-role"
	// DependencyMissing (warning, note): A resource is not ordered after, or not colocated with, the storage, address,
	// promotion or lock manager that it uses.
	DependencyMissing Code = "dependency-missing"
	// LocationConflict (warning, error): A resource is pinned to a node from which it is banned, or is banned from all
	// nodes.
	LocationConflict Code = "location-conflict"
	// NodeUnknown (warning): A location constraint or a fencing level names a node that does not exist, or the CIB has
	// a node that `corosync.conf` lacks.
	NodeUnknown Code = "node-unknown"
	// NoFailoverTarget (warning): The scheduler finds no node for a resource or its promoted role after the simulated
	// loss of one node, and not because another node is down or in standby.
	NoFailoverTarget Code = "no-failover-target"
)

// Findings about PostgreSQL replication.
const (
	// CommitsBlocked (error): The primary waits for a synchronous standby and none is streaming, or it cannot write its WAL.
	CommitsBlocked Code = "commits-blocked"
	// StandbyMissing (warning): Only the primary has the latest commits.
	StandbyMissing Code = "standby-missing"
	// ReplicaStuck (warning): A standby cannot rejoin, or cannot connect to the primary.
	ReplicaStuck Code = "replica-stuck"
	// ReplicaLagging (warning): A standby has at least `max_lag` of WAL left to replay.
	ReplicaLagging Code = "replica-lagging"
	// ReplicaUnready (note, warning): A standby would be a poor primary, for example because of an invalid setting, a closed port
	// or a missing library. The finding is a note if a database could not be examined there.
	ReplicaUnready Code = "replica-unready"
	// DatabaseUnsafe (warning, error): The primary has a setting that can lose commits, or cannot manage its standbys.
	// The finding is an error if the cluster's record of the database is damaged.
	DatabaseUnsafe Code = "database-unsafe"
	// DatabaseDiskLow (warning): The disk of an instance's data or WAL is almost full.
	DatabaseDiskLow Code = "database-disk-low"
	// ArchiveFailing (warning): The primary has archived none of its waiting WAL files for a minute.
	ArchiveFailing Code = "archive-failing"
	// SlotAtRisk (note, warning): A failover would lose a replication slot. The finding is a note while a standby copies the slot.
	SlotAtRisk Code = "slot-at-risk"
	// SlotLost (warning): The primary lacks a replication slot that its predecessor had, or has invalidated one.
	SlotLost Code = "slot-lost"
	// SlotUnused (warning): A replication slot keeps WAL, or holds back vacuum, for no consumer.
	SlotUnused Code = "slot-unused"
	// ConsumerStalled (warning): The consumer of a physical slot has not continued on the new primary, and may be beyond the fork.
	ConsumerStalled Code = "consumer-stalled"
	// PgBouncerUnusable (warning): A node cannot pause or resume a PgBouncer, or the virtual IP would stop before the pause.
	PgBouncerUnusable Code = "pgbouncer-unusable"
	// RestartPending (note): A changed setting or an upgraded package takes effect only after a restart.
	RestartPending Code = "restart-pending"
	// WitnessUnusable (note, warning): The witness cannot store the nonce of a database, has lost it, or has an outdated one. Neither
	// node of the pair can then continue alone. The finding is a note if the witness stores no nonces, which only delays a takeover.
	WitnessUnusable Code = "witness-unusable"
)

// Findings that only the status, `pcs why` and the web UI show.
const (
	// ServiceDown (error): A service is down, and that is neither planned nor about to end.
	ServiceDown Code = "service-down"
	// NodeOffline (warning): A node is not a member of the cluster.
	NodeOffline Code = "node-offline"
	// NodeSilent (warning): No heartbeat arrives from a member, but the tolerance has not passed yet.
	NodeSilent Code = "node-silent"
	// LinkDown (warning): A link to a node does not work.
	LinkDown Code = "link-down"
	// LeftRunning (warning): A node is offline, but resources may still run there.
	LeftRunning Code = "left-running"
	// FencingPending (warning): A fence agent has not returned yet.
	FencingPending Code = "fencing-pending"
	// UnfencingDue (warning, error): A node has to be unfenced. The finding is an error if that has failed.
	UnfencingDue Code = "unfencing-due"
	// RemoteDisconnected (warning): The cluster cannot connect to a remote node, a guest or a bundle.
	RemoteDisconnected Code = "remote-disconnected"
	// IncidentUnacknowledged (warning): An incident awaits an acknowledgement.
	IncidentUnacknowledged Code = "incident-unacknowledged"
	// ChangeUnconfirmed (warning): A change will be rolled back unless it is confirmed, or its rollback has failed.
	ChangeUnconfirmed Code = "change-unconfirmed"
	// Notice (note): A normal condition that will pass, such as a drain or a probe.
	Notice Code = "notice"
)

// DoctorCodes lists the codes that "pcs doctor" reports, and that an administrator can therefore accept.
var DoctorCodes = []Code{
	AddressNotLocal, AgentDiffers, AgentMismatch, AgentMissing, ArchiveFailing, BanForgotten, BootDisabled, CertificateExpiring, CheckFailing, CheckIncomplete,
	ClientTestUnconfirmed, ClockSkew, CloneMisconfigured, ClusterSplit, ColocationConflict, ColocationRole, CommitsBlocked, CorosyncConfDiffers, DatabaseDiskLow, DatabaseUnsafe,
	DependencyMissing, DiskFull, Failback, FenceDeviceFailing, FenceKeyOutdated, FenceRace, FenceUnreliable, FenceUntested, FenceWrongMachine,
	FencingDisabled, FencingFailed, FileDiffers, FileMissing, FilesystemUnsafe, KeyDiffers, LocationConflict,
	Maintenance, MonitorMissing, MTUTooLarge, NameLoopback, NameMismatch, NameUnresolved, NoFailoverTarget, NoQuorum,
	NoRoute, NodeInCluster, NodeNotAuthenticated, NodeRunsCorosync, NodeStandby, NodeStopped, NodeTooOld, NodeUnclean,
	NodeUnfenceable, NodeUnknown, NodeUnreachable, NodeWarning, OptionIgnored, OrderCycle, PacketLoss, PartlyReachable, ProgramMissing,
	PgBouncerUnusable,
	QuorumAtRisk, QuorumDeviceDependent, QuorumIgnored, RecoveryLimited, RecoveryUnsafe, ReplicaLagging, ReplicaStuck, ReplicaUnpromotable,
	ReplicaUnready, ResourceFailed, ConsumerStalled, SlotAtRisk, SlotLost, SlotUnused,
	ResourceNotPromoted, ResourceStopped, ResourceWaiting, RestartPending, RuleIneffective, RunningOutside, SecretMissing,
	SELinuxDenial, ServiceDuplicated, ServiceUnreachable, StandbyMissing, TCPBlocked, TimeoutUnsafe, UDPBlocked, UnitEnabled, UnitUnusable, ValidationFailed, VersionDiffers,
	VirtualIPConflict, VirtualIPNoInterface, VotesMismatch, WitnessUnusable,
}
