package api

// Paths of the endpoints for drills. The report of the latest drill is part of StatusResponse.
const (
	PathDrill       = "/api/gpcs/v1/drill"        // POST DrillRequest: drilljob.Report
	PathDrillPlan   = "/api/gpcs/v1/drill/plan"   // like PathDrill, but it changes nothing
	PathDrillReport = "/api/gpcs/v1/drill-report" // GET: the report of the latest drill, as HTML
)

// The actions of a DrillRequest.
const (
	DrillStart = "start"
	DrillAbort = "abort"
)

// DrillRequest starts or aborts a drill. The response does not wait for the drill.
type DrillRequest struct {
	Do     string `json:"do"`
	DryRun bool   `json:"-"` // selects PathDrillPlan

	Nodes     []string `json:"nodes,omitempty"`     // empty means all nodes
	Scenarios []string `json:"scenarios,omitempty"` // empty means standby
	Resource  string   `json:"resource,omitempty"`  // the resource for the kill scenario
	Probe     string   `json:"probe,omitempty"`     // tcp://HOST:PORT, an http URL, or icmp://HOST
	// ManualRejoin allows fencing a node that an administrator must then bring back.
	ManualRejoin bool `json:"manual_rejoin,omitempty"`
	// TimeoutS is the maximum time for each phase of a step, in seconds. 0 selects the default.
	TimeoutS int32 `json:"timeout,omitempty"`

	Reason string `json:"reason,omitempty"` // for the history
	User   string `json:"user,omitempty"`   // the server overwrites it unless the caller is a superuser
}
