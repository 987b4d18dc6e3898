package api

// Paths of the requests that "pcs cluster protect" sends to each host.
const (
	PathWatchdog    = "/api/gpcs/v1/watchdog"     // GET: WatchdogState; POST ArmRequest: arm the watchdog of a running node
	PathWitness     = "/api/gpcs/v1/witness"      // POST WitnessRequest: set up, enable and start the qnetd server
	PathWitnessTest = "/api/gpcs/v1/witness/test" // POST WitnessTest: check that this node reaches a qnetd server
)

// Watchdog is a watchdog device of a node, or one that a kernel module would provide.
type Watchdog struct {
	Device   string `json:"device,omitempty"` // empty until Module is loaded
	Module   string `json:"module,omitempty"` // the module that has to be loaded at each boot, if any
	Identity string `json:"identity,omitempty"`
	// IsSoftware is true for softdog, which is a timer in the node's own kernel.
	IsSoftware bool   `json:"software,omitempty"`
	Problem    string `json:"problem,omitempty"` // why it must not be used, as a clause
}

// WatchdogState describes the watchdogs and the SBD configuration of a node.
type WatchdogState struct {
	Watchdogs []Watchdog `json:"watchdogs,omitempty"` // in order of preference
	// IsEnabled is true if the node arms the watchdog Configured at each start of cluster services.
	IsEnabled  bool   `json:"enabled,omitempty"`
	Configured string `json:"configured,omitempty"`
	TimeoutS   int    `json:"timeout_s,omitempty"` // the longer of the armed and the configured timeout
	HasDisks   bool   `json:"disks,omitempty"`     // SBD is enabled with shared disks
	Armed      string `json:"armed,omitempty"`     // the device that is armed now
	// CanSetTimeout is true if the node supports ArmRequest.SetTimeout.
	CanSetTimeout bool `json:"can_set_timeout,omitempty"`
	// CanRelease is false if the node announces no releasable resources with takeover=lease, because gpcsd or its armed
	// watchdog process is from release 0.5. That process is replaced when cluster services stop and start.
	CanRelease bool `json:"can_release,omitempty"`
	// RequestedTimeoutS is the configured timeout if it is also the one that the armed device was asked for, and otherwise 0.
	RequestedTimeoutS int `json:"requested_timeout_s,omitempty"`
	// Problem is the reason why the configuration cannot be read or the armed watchdog does not work.
	Problem string `json:"problem,omitempty"`
}

// ArmRequest enables SBD without disks on a running node. If SBD is already enabled or armed, the node keeps its settings.
type ArmRequest struct {
	// Device and Module select one of WatchdogState.Watchdogs.
	Device   string `json:"device,omitempty"`
	Module   string `json:"module,omitempty"`
	TimeoutS int    `json:"timeout_s"`
	// StartDelayS is SBD_DELAY_START: the node joins only once its machine has been up for this long.
	StartDelayS uint16 `json:"start_delay_s,omitempty"`
	// SetTimeout applies TimeoutS and StartDelayS to a watchdog that is already armed, and arms none.
	SetTimeout bool `json:"set_timeout,omitempty"`
}

// The limits of ArmRequest.TimeoutS.
const (
	MinWatchdogTimeoutS = 2
	MaxWatchdogTimeoutS = 120
)

// WitnessRequest names the cluster that is going to use the host as its witness. The host must not be one of its nodes.
type WitnessRequest struct {
	Cluster string `json:"cluster"`
	// MayBeConnected is true if a node already runs its quorum device. Otherwise, a client with that name is of another cluster.
	MayBeConnected bool `json:"may_be_connected,omitempty"`
}

// WitnessTest names the qnetd server that a node is to contact.
type WitnessTest struct {
	Host string `json:"host"`
}
