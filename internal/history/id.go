package history

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/cluster/membership"
)

// Record IDs have the following forms:
//
//	c41.9f3a        the change that produced epoch 41 and a configuration whose digest starts with 9f3a
//	v214.2          the view with that ballot
//	t5b1e.17        transition 17 of the DC term whose UUID starts with 5b1e
//	t5b1e.17.9      action 9 of that transition; a recurring monitor also has the time of its result appended
//	k8d01...        the command with that request ID
//	s3c9a07f1       the silence that a member observed at some time
//	m5d20c4e8       the tolerated failure of a monitor at some time
//	r7b41e0d2       a change of the replication state of a PostgreSQL instance
//	i3f2a9c01       an incident; its acknowledgement and its messages have a suffix
//	a UUID          the fencing with that ID in the ledger
//
// Users and Record.Cause may omit the part after the dot in a change or view ID. See History.Find.

func changeID(epoch int64, digest string) string { return fmt.Sprintf("c%d.%.4s", epoch, digest) }

// ViewID returns the record ID of the view with the given ballot.
func ViewID(b membership.Ballot) string { return "v" + b.String() }

// CommandID returns the record ID of the command with the given request ID.
func CommandID(request string) string { return "k" + request }

func silenceID(observer string, began time.Time) string {
	sum := sha256.Sum256(fmt.Append(nil, observer, began.UnixMilli()))
	return fmt.Sprintf("s%x", sum[:4])
}

// Short returns the short form of a change or view ID. It omits the suffix that distinguishes records from different
// partitions. Other IDs are returned unchanged.
func Short(id string) string {
	if id != "" && (id[0] == 'c' || id[0] == 'v') {
		if short, _, ok := strings.Cut(id, "."); ok {
			return short
		}
	}
	return id
}

// FailureID returns the ID of a failed recurring monitor without its timestamp suffix, or "" for any other record. This
// shorter ID is usually unique, because recovery cancels the monitor before it can fail again.
func (r *Record) FailureID() string {
	if r.Kind != Action || r.Result == nil || r.OK || !strings.HasPrefix(r.ID, "t") || strings.Count(r.ID, ".") != 3 {
		return ""
	}
	return r.ID[:strings.LastIndexByte(r.ID, '.')]
}
