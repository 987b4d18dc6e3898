package api

import (
	"gpcs/internal/cib/rebootjob"
)

// RollingReboot is the progress of the latest rolling reboot.
type RollingReboot struct {
	State     rebootjob.State `json:"state"`
	User      string          `json:"user"`            // user who started or last resumed the rolling reboot
	Error     string          `json:"error,omitempty"` // why the rolling reboot is halted
	StartedMS int64           `json:"started"`
	UpdatedMS int64           `json:"updated"` // time of the last step
	Nodes     []RebootNode    `json:"nodes"`   // in the order in which they are rebooted
}

// RebootNode is the progress of one node in a rolling reboot.
type RebootNode struct {
	Name  string          `json:"name"`
	Phase rebootjob.Phase `json:"phase"`
}

// RollingRebootOf returns the progress of a job, or nil if job is nil.
func RollingRebootOf(job *rebootjob.Job) *RollingReboot {
	if job == nil {
		return nil
	}
	r := &RollingReboot{State: job.State, User: job.User, Error: job.Error, StartedMS: job.Started.UnixMilli(),
		UpdatedMS: job.Updated.UnixMilli(), Nodes: []RebootNode{}}
	for _, n := range job.Nodes {
		r.Nodes = append(r.Nodes, RebootNode{Name: n.Name, Phase: n.Phase})
	}
	return r
}

// Paths of the endpoints for rolling reboots. The progress is part of StatusResponse.
const (
	PathReboot      = "/api/gpcs/v1/reboot"       // POST RebootRequest
	PathRebootHosts = "/api/gpcs/v1/reboot/hosts" // GET: []RebootHost
)

// The actions of a RebootRequest.
const (
	RebootStart  = "start"
	RebootResume = "resume"
	RebootAbort  = "abort"
)

// RebootRequest starts, resumes or aborts a rolling reboot. The response does not wait for the reboots.
type RebootRequest struct {
	Do string `json:"do"`
	// Nodes lists the nodes to reboot, in order. It is used only when a rolling reboot starts. Empty means all nodes.
	Nodes []string `json:"nodes,omitempty"`
	// Outages lists the resources that may be stopped while a node is drained. "ID/promoted" names a promoted role.
	Outages []string `json:"outages,omitempty"`
	// TimeoutS is the maximum time for each step, in seconds. 0 selects the default, or keeps the value of a resumed job.
	TimeoutS int32  `json:"timeout,omitempty"`
	Reason   string `json:"reason,omitempty"` // for the history
	User     string `json:"user,omitempty"`   // the server overwrites it with the caller's name unless the caller is a superuser
}

// RebootHost is the state of a member's host, for planning a rolling reboot.
type RebootHost struct {
	Node       string `json:"node"`
	BootID     string `json:"boot_id"`
	DeviceVote bool   `json:"device_vote"`       // the quorum device votes for this node
	Problem    string `json:"problem,omitempty"` // why the host cannot reboot and rejoin by itself
}
