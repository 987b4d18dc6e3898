package trait

// Set is a set of traits. A trait applies only to the class, provider and type in its row of the table, unless anyProvider or
// anyClass contains it.
type Set uint64

const (
	// Recovery and deletion.

	// Stateless means that the resources have no data, so running one on two nodes for a moment does no damage.
	Stateless Set = 1 << iota
	// OutlastsLease marks a virtual IP that only its agent can remove. gpcsd itself removes IPaddr2 addresses.
	OutlastsLease
	// Processless marks a Stateless agent that leaves no process running. At the end of the lease, nothing has to be killed.
	Processless
	// StopsBeforeDeletion means that a resource must stop while it is still configured, even if the deletion is forced.
	StopsBeforeDeletion
	// StopsAfterUsers means that a resource cannot stop while another resource uses it.
	StopsAfterUsers
	// OwnsProperties means that each resource has a record in the cluster properties; see package dbrecord.
	OwnsProperties
	// DemotionRestarts means that a demotion restarts the service with the current parameters.
	DemotionRestarts
	// TendsInMaintenance means that the monitor of the promoted instance must continue in maintenance mode. The agent then
	// reports no failure.
	TendsInMaintenance
	// RunsDLM marks the agent of the distributed lock manager (DLM).
	RunsDLM
	// NeedsDLM means that a resource cannot start without the DLM, whatever its parameters are.
	NeedsDLM

	// Switchover. Agent metadata says nothing about demotions and scores, so these traits come from the agents' source code.
	// Usually, each instance that may be promoted has a positive score, and no instance outranks the promoted one after its
	// first monitor.

	// SwitchoverTested means that a test with the real service shows that a demotion ends the writes, and that the agent's
	// scores rule out a replica that cannot take over. Otherwise the old primary must stop before the promotion. For example,
	// the SAP HANA agents demote by setting a node attribute, and leave the database running as a primary.
	SwitchoverTested
	// ReaderAttribute means that every running replica has a positive score, and the node attribute that the parameter
	// reader_attribute names is 1 only while the replica replicates with a lag of at most max_slave_lag.
	ReaderAttribute
	// Elects means that only the promoted instance has a score. After a demotion, the running instances compare their
	// data and give the score to one of them. The old primary must stop, because it could win that election.
	Elects
	// KeepsScores means that an instance computes its score only when it starts. The old primary must restart if it
	// outranks the target.
	KeepsScores
	// ScoresStaleData means that an instance with outdated data has a positive score. An up-to-date instance has the
	// score of the primary, or one point less if it is a diskless client.
	ScoresStaleData
	// LocksOldPrimary means that a demotion stops the server and leaves a lock file that prevents its next start.
	LocksOldPrimary
	// PublishesLag means that each instance publishes a postgresql.Status. A lagging replica has a positive score, but must
	// replay its backlog during the outage.
	PublishesLag
	// NegativeScores means that healthy instances, such as asynchronous standbys, can have a negative score.
	NegativeScores

	// What a resource provides.

	// VirtualIP means that a resource adds the address in Details.AddressParameter to its node.
	VirtualIP
	// Network means that a resource provides only a network address, or the access to one.
	Network
	// WebServer means that a resource responds to HTTP, and that a request for its start page is harmless.
	WebServer
	// Storage means that a resource makes a block device or a file system available on its node.
	Storage
	// VolumeGroup means that a resource activates the LVM volume group in its parameter vgname or volgrpname.
	VolumeGroup
	// ReplicatedDevice means that a resource provides a DRBD device.
	ReplicatedDevice
	// Container means that a resource runs a container with the program that has the agent's name.
	Container
	// ManagesPGData means that a resource runs the PostgreSQL server in its parameter pgdata, without gpcs's agent.
	ManagesPGData
	// Support means that a resource observes a node or supports other resources, and has no clients.
	Support
	// Inert means that a resource provides nothing that another resource could read.
	Inert
	// PingsHosts means that a resource counts the reachable hosts of its parameter host_list in a node attribute.
	PingsHosts
	// ChecksInterface means that a resource reports the state of a network interface in a node attribute.
	ChecksInterface
	// ReportsHealth means that a resource sets a node health attribute.
	ReportsHealth

	// How a resource must be configured.

	// OnlyPromotable means that the agent works only in a promotable clone.
	OnlyPromotable
	// NeedsNotify means that a clone works only with notify=true.
	NeedsNotify
	// NeedsNotifyIfPromotable means that a promotable clone works only with notify=true.
	NeedsNotifyIfPromotable
	// ReplicatesIfPromoted means that only the promoted instances run the service, and replicate with each other.
	ReplicatesIfPromoted
	// PerNode means that a resource serves only the node on which it runs, so it is usually cloned.
	PerNode
	// UsesVirtualIP means that a resource can need a virtual IP, although it is not a service.
	UsesVirtualIP
	// PrecedesVirtualIP means that a resource must run before clients can reach its virtual IP.
	PrecedesVirtualIP
	// OnlyNamesAddress means that a resource does not listen on an address in its parameters.
	OnlyNamesAddress
	// OnlyNamesPaths means that a resource does not need the storage of the paths in its parameters.
	OnlyNamesPaths

	// Side effects of validations and probes.

	// Intrusive means that a validation or probe rescans storage, starts helper daemons, sets node attributes, sleeps or
	// calls the API of a cloud.
	Intrusive
	// HarmlessProbe marks the agents of the provider pacemaker that the doctor may probe.
	HarmlessProbe
)

const (
	// anyProvider contains the traits that apply to each OCF agent of a listed type, such as a modified copy under
	// another provider.
	anyProvider = ReplicatedDevice | ManagesPGData | Support | Inert | ReportsHealth | OnlyPromotable | NeedsNotify |
		NeedsNotifyIfPromotable | ReplicatesIfPromoted | PerNode
	// anyClass contains the traits that apply to each agent of a listed type, including a unit such as systemd:drbd.
	anyClass = OutlastsLease | StopsBeforeDeletion | StopsAfterUsers | NegativeScores | PingsHosts | ChecksInterface |
		OnlyNamesAddress | Intrusive
)

// ChecksConnectivity contains the traits of the agents that report the connectivity of a node in a node attribute.
const ChecksConnectivity = PingsHosts | ChecksInterface

// Details are the facts about an agent that have a value. Each field is optional.
type Details struct {
	// AddressParameter is the parameter that holds an IP address.
	AddressParameter string
	// Attribute is the node attribute that a resource sets if its parameter name is empty. "{id}" stands for the ID of the
	// resource, and "{interface}" for its parameter interface.
	Attribute string
	// InterfaceParameters are the parameters that select the interface of ChecksInterface, in order of precedence.
	InterfaceParameters []string
	// DLMParameters maps a parameter to the values that make a resource depend on the DLM.
	DLMParameters map[string][]string
	// DeepMonitors maps an OCF_CHECK_LEVEL to the parameters of which that monitor needs one. Without them, the monitor
	// returns "not configured", which bans the resource from all nodes.
	DeepMonitors map[string][]string
	// StandIn is an environment variable without which validate-all rejects a correct configuration. The agent stops at
	// that error, so the variable also lets it reach the checks that matter.
	StandIn string
	// Program describes how the agent finds the program of its service.
	Program Program
	// Units are the units with which distributions start the same service. A name can be a pattern of path.Match.
	Units []string
	// PackagedInstance maps the parameters that select an instance of the service to their values for the instance that
	// Units start. It is nil if one unit can start several instances, and empty if there is only one instance.
	PackagedInstance map[string][]string
	// Files describes the configuration that must be equal on all nodes.
	Files Files
}

// Server is a program whose configuration gpcs can test and reload.
type Server string

// The known servers.
const (
	ServerApache     Server = "Apache"
	ServerHAProxy    Server = "HAProxy"
	ServerNginx      Server = "nginx"
	ServerPostgreSQL Server = "PostgreSQL"
)

// Files describes the configuration of a service.
type Files struct {
	Server Server
	// Paths are the directories in which distributions keep it. Each node locates that of PostgreSQL by itself.
	Paths []string
	// ConfigParameter is the parameter that names the main file, or "". Paths do not apply if that file is elsewhere.
	ConfigParameter string
	// Configs are the usual paths of the main file, and Programs the usual names of the server, both in order of precedence.
	Configs, Programs []string
}

// Program describes how an agent finds the program of its service.
type Program struct {
	Parameter string   // the parameter that names the program, or "" if there is none
	Defaults  []string // one of these must exist; a name without a slash is searched in the agents' PATH
	// FallsBack is true if the agent also uses a default if the program in the parameter does not exist.
	FallsBack bool
}
