package drill

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
)

// Cluster is the state of the cluster as one node sees it. The functions of this package do not modify it.
type Cluster struct {
	reboot.Cluster
	// Hosts holds the members' responses to a query that was sent after Doc was read.
	Hosts     []Host
	Tolerance time.Duration // how long a silent member stays a member
}

// Host is the state of a member that the CIB does not record.
type Host struct {
	Node         string `json:"node"`
	BootID       string `json:"boot_id"`
	DeviceVote   bool   `json:"device_vote"`
	StartsAtBoot bool   `json:"starts_at_boot"` // cluster services are enabled
	HasPermit    bool   `json:"has_permit"`
	// Problem is why the host cannot take part in the drill.
	Problem string `json:"problem,omitempty"`
	// Probe is set if the host is the observer of the current step.
	Probe *Measurement `json:"probe,omitempty"`
}

// run is one decision about a job. Its methods modify job.
type run struct {
	*reboot.Snapshot
	hosts []Host
	job   *drilljob.Job
	step  *drilljob.Step // the current step of job, or nil
	// edited is a copy of Doc with the changes that are stored together with job, or nil.
	edited *cib.Document
}

func newRun(c Cluster, job *drilljob.Job) (*run, error) {
	s, err := c.Unpack()
	return &run{Snapshot: s, hosts: c.Hosts, job: job, step: job.Current()}, err
}

// host returns the response of a node, or nil.
func (r *run) host(node string) *Host {
	if i := slices.IndexFunc(r.hosts, func(h Host) bool { return h.Node == node }); i >= 0 {
		return &r.hosts[i]
	}
	return nil
}

// probe returns the measurement of the current step, or nil if there is none or the observer has not responded.
func (r *run) probe() *Measurement {
	if h := r.host(r.step.Observer); h != nil && h.Probe != nil && h.Probe.Step == r.job.Index() {
		return h.Probe
	}
	return nil
}

// edit returns the copy of the CIB whose changes are stored with the job.
func (r *run) edit() *cib.Document {
	if r.edited == nil {
		r.edited = r.Doc.Copy()
	}
	return r.edited
}

// store returns the update that stores the job. The text is added to the timeline of the current step.
func (r *run) store(format string, args ...any) *reboot.Step {
	text := fmt.Sprintf(format, args...)
	r.job.UpdatedMS = r.Now.UnixMilli()
	if r.step != nil {
		r.step.Events = append(r.step.Events, drilljob.Event{AtMS: r.job.UpdatedMS, Text: text})
	}
	update := r.NewStep("drill", text, r.edited)
	update.Request.User, update.Request.Invocation, update.Request.Drill = r.job.User, r.job.ID, r.job
	return update
}

// waited returns the time since the job's last update. A time in the future counts too, because the clocks of the
// nodes may differ.
func (r *run) waited() time.Duration { return r.Now.Sub(time.UnixMilli(r.job.UpdatedMS)).Abs() }

func (r *run) timeout() time.Duration { return time.Duration(r.job.TimeoutS) * time.Second }

// attributeSets returns the sets of permanent attributes of a node.
func attributeSets(doc *cib.Document, node string) []*cib.Element {
	for _, e := range cib.Nodes(doc) {
		if cib.NodeName(e) == node {
			return e.SelectElements(cib.InstanceAttributes)
		}
	}
	return nil
}

// beginStandby puts a node in standby.
func (r *run) beginStandby(node string) {
	if reboot.SetStandby(r.edit(), node) {
		r.job.Standby, r.job.NewSet = node, len(attributeSets(r.edited, node)) > len(attributeSets(r.Doc, node))
	}
}

// endStandby reverts beginStandby, if that is in effect.
func (r *run) endStandby() {
	if r.job.Standby == "" {
		return
	}
	reboot.UnsetStandby(r.edit(), r.job.Standby)
	for _, set := range attributeSets(r.edited, r.job.Standby) {
		if r.job.NewSet && len(set.ChildElements()) == 0 {
			set.Parent().RemoveChild(set)
		}
	}
	r.job.Standby, r.job.NewSet = "", false
}
