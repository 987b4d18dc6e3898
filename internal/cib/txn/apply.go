// Package txn defines the request that changes the CIB atomically, and applies it. It detects conflicting changes,
// enforces the ACLs, and protects the records of databases and the status records that make the cluster act. The
// package does no I/O.
package txn

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/timerrun"
	"gpcs/internal/cib/unconfirmed"
)

// Apply runs a request on a copy of doc and returns the copy with the next version, as described at cib.ApplyBatch.
// It also returns cib.ErrConflict if the request is based on a different configuration, and cibacl.ErrDenied if r.As may
// not make the change.
func Apply(doc *cib.Document, r Request, now string) (*cib.Document, error) {
	if err := checkBase(doc, r); err != nil {
		return nil, err
	}
	guard := func(next *cib.Document) error {
		if r.As != nil {
			if err := cibacl.CheckWrite(doc, next, *r.As); err != nil {
				return err
			}
		}
		dbrecord.Guard(next, doc, r.Ops, r.ID+now)
		unconfirmed.Guard(next, doc, r.As != nil)
		rebootjob.Guard(next, doc, r.Reboot)
		drilljob.Guard(next, doc, r.Drill)
		timerrun.Guard(next, doc, r.TimerRun)
		if !r.Automatic {
			leftrunning.Guard(next, doc)
		}
		return nil
	}
	return cib.ApplyBatch(doc, cib.Batch{
		Ops: r.Ops, Origin: r.Origin, Client: r.Client, User: r.User,
		Guard:    guard,
		FullCopy: r.As != nil || r.Reboot != nil || r.Drill != nil || r.TimerRun != nil || slices.ContainsFunc(r.Ops, namesProtectedRecord),
	}, now)
}

// namesProtectedRecord reports whether op may write a record that the guards have to reset.
func namesProtectedRecord(op cib.Op) bool {
	return strings.Contains(op.XML, rebootjob.Tag) || strings.Contains(op.XML, drilljob.Tag) ||
		strings.Contains(op.XML, unconfirmed.Tag) || strings.Contains(op.XML, leftrunning.Tag) ||
		strings.Contains(op.XML, dbrecord.PositionsTag) || strings.Contains(op.XML, timerrun.Tag)
}
