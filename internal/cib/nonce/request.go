package nonce

import (
	"fmt"
	"strings"
	"time"
)

// Op is the operation of a request.
type Op string

// Operations. Repeating one is harmless: if the witness already has the result, it replies Done.
const (
	// Read returns the witness's nonce.
	Read Op = "read"
	// Swap stores New if the witness has Old. A witness that has no nonce for the database matches only Old == "".
	Swap Op = "swap"
	// Overwrite stores New, whatever the witness has.
	Overwrite Op = "overwrite"
	// Delete removes the nonce if it is Old.
	Delete Op = "delete"
)

// Maximum lengths in bytes of a database key and of a nonce. Both consist of printable ASCII characters other than
// the space.
const (
	MaxDatabaseLength = 255
	MaxLength         = 64
)

// Maximum durations of a request. A read fails at once if the node has lost its connection to the witness.
const (
	ReadTimeout  = 2 * time.Second
	WriteTimeout = 4 * time.Second
)

// Request is a request to the witness. The client certificate identifies the cluster.
type Request struct {
	Op Op `json:"op"`
	// Database identifies the database. It must contain a random ID, so that two clusters with the same name on one
	// witness have different keys.
	Database string `json:"database"`
	Old      string `json:"old,omitempty"` // for Swap and Delete
	New      string `json:"new,omitempty"` // for Swap and Overwrite
}

// Timeout returns the maximum duration of the request.
func (r Request) Timeout() time.Duration {
	if r.Op == Read {
		return ReadTimeout
	}
	return WriteTimeout
}

// Check returns an error if the request is malformed.
func (r Request) Check() error {
	takesOld := r.Op == Swap || r.Op == Delete
	needsNew := r.Op == Swap || r.Op == Overwrite
	switch {
	case r.Op != Read && !takesOld && !needsNew:
		return fmt.Errorf("unknown operation %.20q", r.Op)
	case r.Database == "" || !isToken(r.Database, MaxDatabaseLength):
		return fmt.Errorf("the database key must have 1 to %d printable ASCII characters", MaxDatabaseLength)
	case !isToken(r.Old, MaxLength) || !isToken(r.New, MaxLength):
		return fmt.Errorf("a nonce must have a maximum of %d printable ASCII characters", MaxLength)
	case r.Old != "" && !takesOld:
		return fmt.Errorf("%s takes no old nonce", r.Op)
	case r.New != "" && !needsNew:
		return fmt.Errorf("%s takes no new nonce", r.Op)
	case r.New == "" && needsNew:
		return fmt.Errorf("%s needs a new nonce", r.Op)
	case r.Op == Swap && r.Old == r.New: // both nodes could succeed with such a swap
		return fmt.Errorf("%s needs a new nonce that differs from the old one", r.Op)
	}
	return nil
}

// Apply returns the nonce that the witness has after a valid request, if it had the nonce stored before. "" stands
// for no nonce. The outcome is Done or Mismatch.
func (r Request) Apply(stored string) (after string, outcome Outcome) {
	isRepeated := stored == r.New
	switch {
	case r.Op == Read:
		return stored, Done
	case r.Op == Overwrite, stored == r.Old, isRepeated:
		return r.New, Done
	}
	return stored, Mismatch
}

func isToken(s string, maxLength int) bool {
	return len(s) <= maxLength && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
}
