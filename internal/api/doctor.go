package api

// Paths of the requests that "pcs doctor" sends to each node. They also work while cluster services are stopped.
const (
	PathDoctorFacts  = "/api/gpcs/v1/doctor/facts"  // GET: NodeFacts
	PathDoctorProbe  = "/api/gpcs/v1/doctor/probe"  // POST ProbeRequest -> ProbeResult
	PathDoctorRepair = "/api/gpcs/v1/doctor/repair" // POST Repair
	// PathDoctorReadiness runs resource agents, so it is a POST. The response is a Readiness.
	PathDoctorReadiness = "/api/gpcs/v1/doctor/readiness"
)

// NodeFacts is what a node reports about itself. Digests are keyed with the cluster key, so they can be compared only
// between nodes with the same KeyDigest.
type NodeFacts struct {
	State  State `json:"state"`
	TimeMS int64 `json:"time_ms"` // the node's clock in Unix ms
	// ConfDigest and KeyDigest identify corosync.conf and the cluster key. They are empty if the file is unusable.
	ConfDigest string `json:"conf_digest,omitempty"`
	KeyDigest  string `json:"key_digest,omitempty"`
	// CertificateExpiryS is the end of the TLS certificate's validity in Unix seconds, or 0 without a certificate.
	CertificateExpiryS int64      `json:"certificate_expiry_s,omitempty"`
	Disks              []DiskFact `json:"disks,omitempty"`
	// MachineIDs holds the product UUID and the machine ID, in hexadecimal.
	MachineIDs []string `json:"machine_ids,omitempty"`
	// SELinuxDenials counts the recent denials for cluster processes. LastDenial describes the newest one.
	SELinuxDenials int      `json:"selinux_denials,omitempty"`
	LastDenial     string   `json:"last_denial,omitempty"`
	UnsafeTimeouts []string `json:"unsafe_timeouts,omitempty"` // descriptions of unsafe SBD and watchdog timeouts

	// The following fields cover the resources that may run on the node.
	MissingAgents  []ResourceFact `json:"missing_agents,omitempty"`  // Name is the agent
	MissingSecrets []ResourceFact `json:"missing_secrets,omitempty"` // Name is the parameter
	EnabledUnits   []UnitFact     `json:"enabled_units,omitempty"`
	Files          []FileFact     `json:"files,omitempty"`
	// AgentFiles describes the files of the resources' agents, each with the first resource that uses it.
	AgentFiles        []FileFact     `json:"agent_files,omitempty"`
	MissingPrograms   []ResourceFact `json:"missing_programs,omitempty"` // Name is the program
	MaskedUnits       []UnitFact     `json:"masked_units,omitempty"`
	BootMounts        []MountFact    `json:"boot_mounts,omitempty"`
	ForeignMounts     []ResourceFact `json:"foreign_mounts,omitempty"` // Name is the device that is mounted instead
	DisabledResources []string       `json:"disabled_resources,omitempty"`

	MissingAlertAgents []ResourceFact `json:"missing_alert_agents,omitempty"` // Resource is the alert, Name its path
	Standby            bool           `json:"standby,omitempty"`

	// Incomplete is true if a file system did not respond. Only State, TimeMS and CertificateExpiryS are then set.
	Incomplete bool `json:"incomplete,omitempty"`
}

// DiskFact describes the file system of a directory to which gpcsd writes.
type DiskFact struct {
	Path      string `json:"path"`
	FreeBytes int64  `json:"free_bytes"`
	NoInodes  bool   `json:"no_inodes,omitempty"`
	ReadOnly  bool   `json:"read_only,omitempty"`
}

// ResourceFact names a dependency of a resource, such as its agent or a secret parameter.
type ResourceFact struct {
	Resource string `json:"resource"`
	Name     string `json:"name"`
}

// UnitFact is a systemd unit that runs the same service as a resource.
type UnitFact struct {
	Resource string `json:"resource"`
	Unit     string `json:"unit"`
	Exact    bool   `json:"exact,omitempty"` // false if the unit may run another instance of the service
	Path     string `json:"path,omitempty"`  // the file that masks the unit
}

// MountFact is an entry in /etc/fstab that mounts the file system of a resource at boot.
type MountFact struct {
	Resource  string `json:"resource"`
	Device    string `json:"-"` // may contain credentials
	Directory string `json:"directory"`
	Exclusive bool   `json:"exclusive,omitempty"` // mounting it on two nodes corrupts it
}

// Readiness is the result of testing the resources that may run on a node with their agents and with systemd.
type Readiness struct {
	Problems []ResourceProblem `json:"problems,omitempty"`
	Valid    []string          `json:"valid,omitempty"`   // the resources whose validation has succeeded
	Skipped  []string          `json:"skipped,omitempty"` // the tests that were not completed, with the reasons
	BMCs     []BMCFact         `json:"bmcs,omitempty"`    // of the fence devices that run on the node
	// Files has a summary for each resource with files. One that was not complete in time has only a problem.
	Files []FileSummary `json:"files,omitempty"`
	// Only the DC reports Mismatches and Unlisted.
	Mismatches []Mismatch     `json:"mismatches,omitempty"`
	Unlisted   []UnlistedNode `json:"unlisted,omitempty"`
}

// BMCFact is the system GUID that the BMC of a fence device reports, in hexadecimal.
type BMCFact struct {
	Device string `json:"device"`
	Target string `json:"target"` // the node that the device is configured to fence
	GUID   string `json:"guid"`
}

// Mismatch is a setting of a resource that contradicts the metadata of its agent.
type Mismatch struct {
	Resource string `json:"resource"`
	Detail   string `json:"detail"`
	Advice   string `json:"advice"`
	Certain  bool   `json:"certain,omitempty"` // false if the setting can be intended
}

// UnlistedNode is a node that cannot be fenced, with a device whose list action omits it.
type UnlistedNode struct {
	Node   string `json:"node"`
	Device string `json:"device"`
	Listed string `json:"listed"` // the first names in the device's list
}

// The time that a node may spend on the tests of its resources, in seconds. The query parameter timeout of
// PathDoctorReadiness selects a value between these.
const (
	DefaultReadinessS = 8 // clients of 0.3.0 send no timeout, and give up after 10 s
	MaxReadinessS     = 50
)

// ResourceProblem is a reason why a node could not start a resource, or could not start it safely.
type ResourceProblem struct {
	Resource string `json:"resource"`
	Kind     string `json:"kind"`
	Detail   string `json:"detail"` // secrets are masked
	Unit     string `json:"unit,omitempty"`
	// ExitCode is the result of a failed validation. Active is true if the cluster nevertheless runs the resource on
	// the node.
	ExitCode int  `json:"exit_code,omitempty"`
	Active   bool `json:"active,omitempty"`
	// AddressResource is the virtual IP resource whose address the service needs, but does not wait for.
	AddressResource string `json:"address_resource,omitempty"`
	// Uncertain is true if the problem may disappear once the resource's dependencies run on the node.
	Uncertain bool `json:"uncertain,omitempty"`
}

// The values of ResourceProblem.Kind.
const (
	ProblemInvalid = "invalid" // the agent's validation failed
	ProblemProgram = "program" // a program is missing
	ProblemRunning = "running" // the service runs, but the cluster has not started it
	ProblemUnit    = "unit"    // systemd cannot load the unit
	// ProblemUnitNeeds means that the unit's user, working directory or environment file is missing.
	ProblemUnitNeeds = "unit-needs"
)

// The further values of StartObstacle.Kind.
const (
	ProblemInterface = "interface" // no interface is suitable for a virtual IP
	ProblemFirewall  = "firewall"  // the resource would start, but another node gets no connection to StartObstacle.Port
	ProblemSpace     = "space"     // gpcsd could not record the start
)

// FileFact describes a file whose path is the value of a resource parameter.
type FileFact struct {
	Resource  string `json:"resource"`
	Parameter string `json:"parameter"`
	Path      string `json:"path"`
	Missing   bool   `json:"missing,omitempty"`
	Digest    string `json:"digest,omitempty"` // empty unless it is a small regular file
}

// ProbeRequest makes a node test the network. A cluster node takes the addresses from its own configuration.
type ProbeRequest struct {
	// Nodes lists the nodes that receive the same request at the same time. If it is empty, the node only
	// resolves host names.
	Nodes []string `json:"nodes,omitempty"`
	// Only limits the test to these nodes, which must include the receiver. If it is empty, all nodes are included.
	Only []string `json:"only,omitempty"`
	// Round distinguishes the datagrams of this test from those of others.
	Round      uint32 `json:"round,omitempty"`
	VirtualIPs bool   `json:"virtual_ips,omitempty"` // also detect which hosts respond on each virtual IP
	// FirewallZones makes the node report the firewalld zone of each path, instead of testing the paths.
	FirewallZones bool `json:"firewall_zones,omitempty"`
	// Planned describes a cluster that has not been created yet, and Self is the receiver's name in it. A node that has
	// a corosync.conf rejects such a request.
	Planned []PlannedNode `json:"planned,omitempty"`
	Self    string        `json:"self,omitempty"`
}

// PlannedNode is a member of a cluster that has not been created yet.
type PlannedNode struct {
	Name  string   `json:"name"`
	Addrs []string `json:"addrs"` // one for each link
}

// MaxPlannedNodes is the maximum length of ProbeRequest.Planned.
const MaxPlannedNodes = 64

// ProbeWindowMS is the maximum time for which a node waits for the probes of the other nodes.
const ProbeWindowMS = 600

// ZoneLookupMS is the maximum time for which a node waits for firewalld.
const ZoneLookupMS = 5000

// ProbeResult is a node's view of the network.
type ProbeResult struct {
	Names      []NameFact      `json:"names,omitempty"`
	Paths      []PathFact      `json:"paths,omitempty"`
	VirtualIPs []VirtualIPFact `json:"virtual_ips,omitempty"`
	// HardwareAddresses lists the link-layer addresses of the node, and the link-layer addresses through which it
	// reaches the other nodes.
	HardwareAddresses []string `json:"hardware_addresses,omitempty"`
	Firewalld         bool     `json:"firewalld,omitempty"` // firewalld may be running; certain with FirewallZones
	Skipped           []string `json:"skipped,omitempty"`   // the tests that were not completed, with the reasons
}

// NameFact is the result of resolving the address of a node on a link.
type NameFact struct {
	Node      string   `json:"node"`
	Link      int      `json:"link"`
	Host      string   `json:"host"`                // the name or address in corosync.conf
	Addresses []string `json:"addresses,omitempty"` // usable addresses
	Loopback  string   `json:"loopback,omitempty"`  // a loopback address to which the name resolves
	Local     []string `json:"local,omitempty"`     // the entries of Addresses that the reporting node has
}

// PathFact is the result of testing one link between the reporting node and a peer.
type PathFact struct {
	Peer    string `json:"peer"`
	Link    int    `json:"link"`
	UDPPort int    `json:"udp_port"`
	TCPPort int    `json:"tcp_port"`
	MTU     int    `json:"mtu"`                // MTU of the route to the peer; 0 if there is no route
	Small   bool   `json:"small,omitempty"`    // a small datagram from the peer arrived
	Large   bool   `json:"large,omitempty"`    // a full-size datagram from the peer arrived
	TCPOpen bool   `json:"tcp_open,omitempty"` // a connection to the peer succeeded
	Zone    string `json:"zone,omitempty"`     // the firewalld zone that receives the peer's packets, if it is known
	// ZoneOpen is true if Zone already allows the service high-availability.
	ZoneOpen bool `json:"zone_open,omitempty"`
}

// VirtualIPFact describes the address of an IPaddr2 resource as one node sees it.
type VirtualIPFact struct {
	Resource   string   `json:"resource"`
	Address    string   `json:"address"`
	Held       bool     `json:"held,omitempty"`       // the IP address is assigned to this node
	Responders []string `json:"responders,omitempty"` // link-layer addresses of other hosts that use this IP address
	ActiveOn   []string `json:"active_on,omitempty"`  // the nodes on which the cluster runs the resource
	Problem    string   `json:"problem,omitempty"`    // why the address cannot be assigned to any interface
}

// Repair is a fix that "pcs doctor" can apply to a node without interrupting any service.
type Repair struct {
	Do   string `json:"do"`
	Unit string `json:"unit,omitempty"` // for RepairDisableUnit
	Zone string `json:"zone,omitempty"` // for RepairOpenFirewall; by default, each zone that receives cluster traffic
}

// The values of Repair.Do.
const (
	RepairOpenFirewall = "open-firewall" // allow the firewalld service high-availability
	RepairDisableUnit  = "disable-unit"  // disable a resource's systemd unit without stopping it
)

// AddFirewallService is the option of firewall-cmd that opens the cluster's ports.
const AddFirewallService = "--add-service=high-availability"

// Description returns the repair as an imperative phrase, or "" if it is not a valid repair.
func (r Repair) Description() string {
	switch {
	case r.Do == RepairOpenFirewall && r.Unit == "" && r.Zone == "":
		return "allow the firewalld service high-availability in the cluster's zones, at run time and permanently"
	case r.Do == RepairOpenFirewall && r.Unit == "":
		return "allow the firewalld service high-availability in the zone " + r.Zone + ", at run time and permanently"
	case r.Do == RepairDisableUnit && r.Unit != "" && r.Zone == "":
		return "disable " + r.Unit + " in systemd without stopping it"
	}
	return ""
}
