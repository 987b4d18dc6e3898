// Package temporary decides when and how the DC undoes a temporary change of the configuration. It does no I/O; package
// daemon/undo runs the loop.
//
// Each temporary change is a Change: an undo, and a deadline or an owner. They are stored in three forms:
//
//	--for, restart, move, relocate, delete   a record of package cib/override, with the values to restore
//	--confirm-within                         a record of package cib/unconfirmed
//	switchover                               its constraints; see package admin/switchover
//
// The undo of --confirm-within stays in the history, because it can contain any parameter, and ACLs may let a user read the
// status but not that parameter.
package temporary

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/status/finding"
)

// Change is a temporary change with a deadline. A change with an owner gets its deadline when the owner is gone.
type Change struct {
	// Code is the code of the warnings of End, or "".
	Code finding.Code

	// key identifies the change and its deadline.
	key string
	// The change was made in the CIB version epoch, lasts for duration, and ends at until. If until is zero, the duration
	// begins when a node first sees the change.
	duration time.Duration
	epoch    int64
	until    time.Time

	undo func(doc *cib.Document, now time.Time, h History) (undo, error)
}

// History reverts changes. It is implemented by recorder.Recorder.
type History interface {
	// Revert returns a copy of doc without the unconfirmed changes, and with the attached operations of override.Reinstate.
	Revert(doc *cib.Document, u *unconfirmed.Record) (*cib.Document, error)
}

// undo is the next step that ends a change.
type undo struct {
	// after is the CIB after the step. It is nil if the configuration must stay as it is.
	after *cib.Document
	// request describes the step for the history. Its operations are applied in addition to after.
	request txn.Request
	// warning is shown in the status.
	warning string
}

// list returns the changes in doc that have a deadline. marked holds the resources of doc that have a stop mark.
func list(doc *cib.Document, marked []string) []Change {
	return slices.Concat(overrides(doc), rollbacks(doc), staleMarks(doc, marked), switchovers(doc))
}

// End returns the request that ends a change whose deadline has passed, or nil if it has to wait. warning is a text for the
// status, or "". The request fails with cib.ErrConflict if the configuration changes first.
//
// All changes wait under one rule; see override.Hold.
func (c Change) End(doc *cib.Document, now time.Time, h History) (request *txn.Request, warning string, err error) {
	u, err := c.undo(doc, now, h)
	if err != nil {
		return nil, "", err
	}
	if u.after != nil {
		if override.Hold(doc, u.after, now) != "" {
			return nil, u.warning, nil
		}
		u.request.Ops = slices.Insert(u.request.Ops, 0, cib.Op{Kind: cib.Patch, XML: string(cib.PrintPatch(cib.Diff(doc, u.after)))})
	}
	if len(u.request.Ops) == 0 {
		return nil, u.warning, nil
	}
	u.request.Client, u.request.Base, u.request.Automatic = "gpcs", doc.Base(), true
	return &u.request, u.warning, nil
}
