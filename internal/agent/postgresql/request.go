package postgresql

import "strconv"

// Request is an administrator's order to one instance. The instance takes it at its next monitor or start. It publishes
// Status.Busy, then deletes the attribute, and clears Busy when it has finished.
type Request string

const (
	// Restart restarts the server in its role, without a failover.
	Restart Request = "restart"
	// Rebuild moves the data of a standby aside, and copies the primary's.
	Rebuild Request = "rebuild"
)

// ForcePromotion returns the request to promote an instance although it may lack acknowledged commits. It is valid only
// for the given record, so that it cannot apply to a later outage. The attribute remains until the record has changed.
func ForcePromotion(r Record) Request {
	return Request("promote-" + strconv.FormatInt(r.Generation, 10))
}

// Result is the result of the last Restart or Rebuild that an instance has taken.
type Result struct {
	// Serial counts the requests since the start of the instance.
	Serial int64
	IsDone bool
	// Error is empty if the job has succeeded, is still running, or was interrupted.
	Error string
}
