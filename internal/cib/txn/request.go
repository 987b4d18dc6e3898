package txn

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/timerrun"
)

// ErrMayBeApplied is joined to the error for a request that a previous DC received and may have applied.
var ErrMayBeApplied = errors.New("the previous DC may have applied the change before it was lost")

// Request is one atomic change to the CIB. Its operations run in order, and either all or none take effect.
type Request struct {
	ID     string `json:"id"`               // chosen by the client; a resent request is applied only once
	Origin string `json:"origin,omitempty"` // originating node, stored as update-origin
	Client string `json:"client,omitempty"` // originating program, stored as update-client
	User   string `json:"user,omitempty"`   // stored as update-user
	// Command is the user's command line with secrets masked. Reason is the reason that the user gave.
	Command string `json:"command,omitempty"`
	Reason  string `json:"reason,omitempty"`
	// Invocation identifies one run of a command. All requests from that run have the same value.
	Invocation string `json:"invocation,omitempty"`
	// Undoes lists the IDs of the changes that the request reverts. It is recorded in the history as part of an Edit.
	Undoes []string `json:"undoes,omitzero"`
	// As is the user whose ACLs restrict the request. It is nil for the cluster's own requests.
	As *cibacl.Caller `json:"as,omitempty"`
	// KeepACLs is set if the author lacks the grant permission. The DC then refuses
	// the request if it changes the ACLs or enable-acl.
	KeepACLs bool `json:"keep_acls,omitempty"`
	// KeepFilePaths is like KeepACLs, for an author who lacks the permission "full", and for the rules of package filepaths.
	KeepFilePaths bool `json:"keep_file_paths,omitempty"`
	// Base, if set, identifies the configuration that the change is based on. If the current configuration differs, the
	// request fails with ErrConflict.
	Base *cib.Base `json:"base,omitempty"`
	// View, if set, is the ballot of the membership view that the change applies to. In any other view, the request
	// fails with ErrViewChanged. AnyViewOf returns a value that matches several views.
	View string   `json:"view,omitempty"`
	Ops  []cib.Op `json:"ops"`
	// Dampen is set if the request changes a transient node attribute.
	Dampen *Dampen `json:"dampen,omitempty"`
	// Automatic is set if the cluster makes the change by itself, and makes it again if the change is discarded. Such a
	// change does not give its CIB precedence over the CIB of another partition. Only gpcsd may set it.
	Automatic bool `json:"automatic,omitempty"`
	// Reboot, if set, replaces the record of the rolling reboot. Only gpcsd may set it. The API refuses a client
	// request that has it set.
	Reboot *rebootjob.Job `json:"reboot,omitempty"`
	// Drill is like Reboot, for the record of a drill.
	Drill *drilljob.Job `json:"drill,omitempty"`
	// TimerRun is like Reboot, for the record of one timer.
	TimerRun *timerrun.Record `json:"timer_run,omitempty"`
}

// Stamped returns a copy of r in which the nvpair that each Op.Stamp names has now as its value. It leaves an operation
// with invalid XML unchanged, for Apply to reject.
func (r Request) Stamped(now time.Time) Request {
	r.Ops = slices.Clone(r.Ops)
	for i, op := range r.Ops {
		if op.Stamp == "" {
			continue
		}
		e, err := cib.ParseElement([]byte(op.XML))
		if err != nil {
			continue
		}
		for _, pair := range append(e.FindElements(".//nvpair"), e) {
			if pair.Tag == "nvpair" && cib.ID(pair) == op.Stamp {
				pair.CreateAttr("value", strconv.FormatInt(now.Unix(), 10))
			}
		}
		r.Ops[i].XML = string(cib.Print(e))
	}
	return r
}

// Dampen describes the node attribute change in a request, and how long to wait for further changes to that attribute
// on any node. A change without a delay supersedes a delayed one.
type Dampen struct {
	Attribute    string  `json:"attribute"`
	Node         string  `json:"node"`            // node ID
	Value        *string `json:"value,omitempty"` // nil removes the attribute
	Milliseconds int64   `json:"ms"`
	// Private attributes are replicated to all nodes but never written to the CIB.
	Private bool `json:"private,omitempty"`
	// Wait makes the response wait for the DC. Otherwise the node that receives the request may queue it during an outage.
	Wait bool `json:"wait,omitempty"`
}

// checkBase returns ErrConflict if r.Base does not match the configuration in d.
func checkBase(d *cib.Document, r Request) error {
	b, current := r.Base, d.Version()
	if b == nil {
		return nil
	}
	if b.AdminEpoch != current.AdminEpoch || b.Epoch != current.Epoch || b.IncludesStatus && b.NumUpdates != current.NumUpdates {
		return cib.ErrConflict
	}
	if b.Digest == "" {
		return nil
	}
	seen, err := cibacl.Readable(d, r.As)
	if err != nil {
		return err
	}
	if seen.Base().Digest != b.Digest {
		return cib.ErrConflict
	}
	return nil
}

// AnyViewOf returns the value of Request.View that matches all views with the given DC.
func AnyViewOf(dc uint32) string { return fmt.Sprintf("*.%d", dc) }

// AppliesInView reports whether the request may be applied in the view with the given ballot and DC.
func (r Request) AppliesInView(ballot string, dc uint32) bool {
	return r.View == "" || r.View == ballot || r.View == AnyViewOf(dc)
}

// ErrViewChanged is returned for a request whose membership view is no longer current.
var ErrViewChanged = errors.New("the cluster membership has changed since the request was made")
