// Package jobrecord stores and protects the records of jobs that act on hosts, such as rolling reboots and drills. Each
// kind of job has one element in the status section of the CIB.
package jobrecord

import "gpcs/internal/cib"

// Find returns the record with the given tag, or nil. d may be nil.
func Find(d *cib.Document, tag string) *cib.Element {
	if d == nil {
		return nil
	}
	if status := d.Find("status"); status != nil {
		return status.SelectElement(tag)
	}
	return nil
}

// Replace makes e the only record with the given tag. A nil e removes the record.
func Replace(d *cib.Document, tag string, e *cib.Element) {
	status := d.Section("status")
	for _, old := range status.SelectElements(tag) {
		status.RemoveChild(old)
	}
	if e != nil {
		status.AddChild(e)
	}
}

// Guard stores the record e in d, which a request has derived from old. If e is nil, it discards all changes that the
// request has made to the record. A record makes hosts reboot or fail, so write access to the CIB must not be enough to
// change it.
func Guard(d, old *cib.Document, tag string, e *cib.Element) {
	previous := Find(old, tag)
	switch {
	case e != nil:
		Replace(d, tag, e)
		// A new epoch saves the record to disk, and makes a concurrent step fail its check of Request.Base.
		v := old.Version()
		d.SetVersion(cib.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch + 1})
	case cib.SameTree(Find(d, tag), previous):
	case previous == nil:
		Replace(d, tag, nil)
	default:
		Replace(d, tag, previous.Copy())
	}
}
