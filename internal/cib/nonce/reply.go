package nonce

// Outcome says how a request has ended. Only Done proves that it has taken effect.
type Outcome string

// Outcomes of a request.
const (
	// Done means that the witness has Reply.Nonce on its disk. After a Read, it also means that a swap would be stored.
	Done Outcome = "done"
	// Mismatch means that the witness has Reply.Nonce instead of Request.Old, and has changed nothing.
	Mismatch Outcome = "mismatch"
	// NoWitness means that the node's configuration has no quorum device.
	NoWitness Outcome = "no-witness"
	// Unsupported means that the witness stores no nonces for this cluster. It runs corosync-qnetd or gpcs 0.5.0, or
	// the connection does not use TLS with a client certificate.
	Unsupported Outcome = "unsupported"
	// Unreachable means that no valid reply has arrived. The result of a change is unknown.
	Unreachable Outcome = "unreachable"
	// CannotStore means that the witness's disk is full, read-only, failing or hung, or that the witness has reached a
	// limit. The result of a change is unknown. A Read has this outcome if a swap would have it.
	CannotStore Outcome = "cannot-store"
	// Invalid means that Request.Check has rejected the request.
	Invalid Outcome = "invalid"
)

// Reply is the result of a request.
type Reply struct {
	Outcome Outcome `json:"outcome"`
	// Nonce is the witness's nonce after the request, or "" if it has none. It is set only with Done and Mismatch.
	Nonce string `json:"nonce,omitempty"`
	// IsDamaged is true if the witness has lost the nonce because its file is damaged. Nonce is then a random
	// placeholder that no record has. A Swap from the placeholder repairs the file.
	IsDamaged bool `json:"damaged,omitempty"`
	// Reason explains an outcome other than Done and Mismatch to a person, as a phrase in lower case.
	Reason string `json:"reason,omitempty"`
}

// Failure returns a reply with an outcome other than Done and Mismatch.
func Failure(outcome Outcome, reason string) Reply { return Reply{Outcome: outcome, Reason: reason} }

// Fits reports whether the witness can have given this reply to the request.
func (r Reply) Fits(request Request) bool {
	switch r.Outcome {
	case Done, Mismatch:
		after, outcome := request.Apply(r.Nonce)
		return after == r.Nonce && outcome == r.Outcome && isToken(r.Nonce, MaxLength)
	case NoWitness, Unsupported, Unreachable, CannotStore, Invalid:
		return r.Nonce == ""
	}
	return false
}
