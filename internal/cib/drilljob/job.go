// Package drilljob stores the record of a drill in the status section of the CIB.
package drilljob

import (
	"encoding/json"
	"slices"

	"gpcs/internal/cib/redact"

	"gpcs/internal/cib"
	"gpcs/internal/cib/jobrecord"
)

// Tag is the tag of the status element that stores a Job.
const Tag = "cluster_drill"

// Job is the record of a drill. Only Request.Drill changes it. Package admin/drill implements the state transitions.
type Job struct {
	Report
	// ID is random. A node injects a fault or runs the probe only if it holds a permit for this ID.
	ID       string `json:"id"`
	TimeoutS int64  `json:"timeout"` // maximum time between two updates
	CutS     int64  `json:"cut"`     // time after which a cut ends by itself
	// Aborting is true once a user has aborted the drill. The step in progress is still completed.
	Aborting bool `json:"aborting,omitempty"`

	// The remaining fields describe the current step.

	// BootIDs maps each member to its boot ID before the fault.
	BootIDs map[string]string `json:"boot_ids,omitempty"`
	// LastFencingMS is the completion time of the latest fencing before the fault.
	LastFencingMS int64 `json:"last_fencing,omitempty"`
	// ProbeSinceMS is the time, by the observer's clock, from which outages belong to the step.
	ProbeSinceMS int64 `json:"probe_since,omitempty"`
	// Standby is the node that the drill has put in standby, or "". NewSet is true if the drill had to create the
	// node's attribute set for that.
	Standby string `json:"standby,omitempty"`
	NewSet  bool   `json:"new_set,omitempty"`
	// Cleared is true once the drill has cleared failures. It does not clear the failure of a killed resource twice.
	Cleared bool `json:"cleared,omitempty"`
	// Settled is true once the cluster has been idle after a surprise, with a service unavailable.
	Settled bool `json:"settled,omitempty"`
	// Rescued is true once the drill has made its only attempt to bring back a service after a surprise.
	Rescued bool `json:"rescued,omitempty"`
	// Before counts the promotable instances and passing checks at the start of the current step.
	Before Capability `json:"before,omitzero"`
}

// Capability counts the instances that could be promoted and the nodes on which a check passes, by resource.
type Capability struct {
	Promotable map[string]int `json:"promotable,omitempty"`
	Passing    map[string]int `json:"passing,omitempty"`
}

// IsRunning reports whether the job has not finished. j may be nil.
func (j *Job) IsRunning() bool { return j != nil && j.State == Running }

// IsStopping reports whether the job must not inject further faults.
func (j *Job) IsStopping() bool { return j.Aborting || j.Surprise != "" }

// Index returns the index of the first step that has not ended, or -1.
func (r *Report) Index() int {
	return slices.IndexFunc(r.Steps, func(s Step) bool { return !s.Phase.HasEnded() })
}

// Current returns the first step that has not ended, or nil.
func (r *Report) Current() *Step {
	if i := r.Index(); i >= 0 {
		return &r.Steps[i]
	}
	return nil
}

// IsRunningIn reports whether d records a running drill. It is much cheaper than Read. d may be nil.
func IsRunningIn(d *cib.Document) bool {
	e := jobrecord.Find(d, Tag)
	return e != nil && State(e.SelectAttrValue("state", "")) == Running && Read(d).IsRunning()
}

// Read returns a copy of the record of the latest drill, or nil if there is no valid record. d may be nil.
func Read(d *cib.Document) *Job {
	e, j := jobrecord.Find(d, Tag), &Job{}
	if e == nil || json.Unmarshal([]byte(e.SelectAttrValue("record", "")), j) != nil {
		return nil
	}
	return j
}

// MaskProbe returns the URL of a probe without the secrets in its query.
func MaskProbe(probe string) string { return new(redact.Secrets).Command(probe) }

// Masked returns a copy of the report that can be shown.
func (r Report) Masked() *Report {
	r.Probe = MaskProbe(r.Probe)
	return &r
}

// ReportOf returns the report of the latest drill with a masked probe, or nil. d may be nil.
func ReportOf(d *cib.Document) *Report {
	if j := Read(d); j != nil {
		return j.Masked()
	}
	return nil
}

// element returns the XML form of j, or nil if j is nil.
func (j *Job) element() *cib.Element {
	if j == nil {
		return nil
	}
	record, _ := json.Marshal(j) // cannot fail for these types
	return cib.NewElement(Tag, "id", Tag, "state", string(j.State), "record", string(record))
}

// Guard stores j in d, as described at jobrecord.Guard. j may be nil.
func Guard(d, old *cib.Document, j *Job) { jobrecord.Guard(d, old, Tag, j.element()) }

// Interrupt makes a running drill in a CIB that was loaded from disk stop, because that CIB may be old or come from a
// backup. The drill then only reverts its own standby.
func Interrupt(d *cib.Document) {
	j := Read(d)
	if !j.IsRunning() {
		return
	}
	if !j.IsStopping() {
		j.Surprise = "the cluster was restarted from a saved CIB"
	}
	j.Rescued = true
	if step := j.Current(); step != nil && step.FaultMS != 0 {
		step.Phase = PhaseRestoring
	}
	jobrecord.Replace(d, Tag, j.element())
}
