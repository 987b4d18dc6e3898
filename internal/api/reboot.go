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
	// Update is empty if the rolling reboot has no update, or has not reached it on this node.
	Update rebootjob.UpdateState `json:"update,omitempty"`
}

// RollingRebootOf returns the progress of a job, or nil if job is nil.
func RollingRebootOf(job *rebootjob.Job) *RollingReboot {
	if job == nil {
		return nil
	}
	r := &RollingReboot{State: job.State, User: job.User, Error: job.Error, StartedMS: job.Started.UnixMilli(),
		UpdatedMS: job.Updated.UnixMilli(), Nodes: []RebootNode{}}
	for _, n := range job.Nodes {
		r.Nodes = append(r.Nodes, RebootNode{Name: n.Name, Phase: n.Phase, Update: n.Update})
	}
	return r
}

// Paths of the endpoints for rolling reboots. The progress is part of StatusResponse.
const (
	PathReboot       = "/api/gpcs/v1/reboot"        // POST RebootRequest
	PathRebootHosts  = "/api/gpcs/v1/reboot/hosts"  // GET: []RebootHost
	PathRebootOutput = "/api/gpcs/v1/reboot/output" // GET: UpdateOutput
)

// UpdateLog is the file in which each node keeps the output of its latest update.
const UpdateLog = "/var/lib/gpcs/update.log"

// UpdateOutput is the end of the output of an update that is running or has failed. It is empty if there is no such
// update.
type UpdateOutput struct {
	Node   string `json:"node"`
	Output string `json:"output"`
}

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
	// Update is a shell command that each node runs as root before it reboots. It may contain secrets. Empty means no
	// update, or keeps the command of a resumed job.
	Update string `json:"update,omitempty"`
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
