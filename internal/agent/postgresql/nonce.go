package postgresql

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/dbstatus"
	"gpcs/internal/cib/nonce"
)

// This file decides when a node of a pair may change the record without its peer. The witness stores the record's
// nonce, and lets only one node swap it for a new one. No clock is involved, so a paused node cannot continue from a
// record that its peer has replaced. test/safety/models/nonce.pml models these rules.

// Nonce is a value that is used only once. Its form is SWAPS-CLAIM-RANDOM; see Swaps and Claim. "" stands for none.
type Nonce string

// newNonce returns a nonce. claim and random are results of crypto/rand.Text.
func newNonce(swaps int64, claim, random string) Nonce {
	const length = 12
	return Nonce(strings.ToLower(fmt.Sprintf("%d-%.*s-%.*s", swaps, length, claim, length, random)))
}

// Swaps returns a number that rises with each swap before a write. It thus orders the records of two partitions, and
// shows whether the witness is ahead of a record or behind it.
func (n Nonce) Swaps() int64 { return dbrecord.Swaps(string(n)) }

// claim returns the part that is common to all attempts of one node to swap one nonce.
func (n Nonce) claim() string {
	_, rest, _ := strings.Cut(string(n), "-")
	claim, _, _ := strings.Cut(rest, "-")
	return claim
}

// Claim is what a node stores on its disk before a swap. It lets the node continue if it was interrupted between the
// swap and the write. The node removes it once the cluster has acknowledged the write.
//
// Each attempt has a nonce of its own. If two writes had the same nonce, the peer could continue from the first one,
// which was never acknowledged, after this node has acted on the second.
type Claim struct {
	// Base is the nonce of the record from which the node continues.
	Base Nonce `json:"base"`
	// ID is the middle part of the nonce of each attempt.
	ID string `json:"id"`
}

// appliesTo reports whether a record is the one from which the claim was made, or the result of one of its attempts.
func (c Claim) appliesTo(r Record) bool {
	return c.ID != "" && (r.Nonce == c.Base || r.Nonce.claim() == c.ID)
}

// WitnessKey returns the name under which the witness stores the nonce of the database.
func (c Cluster) WitnessKey() string {
	isPrintable := func(r rune) bool { return r > ' ' && r <= '~' }
	key := strings.Map(func(r rune) rune {
		if isPrintable(r) {
			return r
		}
		return '_'
	}, c.Record.ID+"/"+c.Primitive)
	return key[:min(len(key), nonce.MaxDatabaseLength)]
}

// NonceAttribute returns the name of the transient node attribute with which a node shows that it knows no later
// record than one with a certain nonce; see Record.NonceMark. The node deletes it before it swaps.
func NonceAttribute(primitive string) string { return dbstatus.NonceAttributePrefix + primitive }

// NonceMark returns the value of NonceAttribute on a node that has compared its copy with the record.
func (r Record) NonceMark() string {
	if r.Nonce == "" {
		return "none"
	}
	return string(r.Nonce)
}

// ComparedPeers returns the other nodes that have compared their copies with the record. Membership alone does not
// show that: a node that has run alone can lose its CIB to an older one, and its instance may not have started yet.
func (c Cluster) ComparedPeers(node string) (peers []string) {
	for _, n := range c.Nodes {
		if n.Name != node && n.NonceMark == c.Record.NonceMark() {
			peers = append(peers, n.Name)
		}
	}
	return peers
}

// IsRecordShared reports whether a node and its ComparedPeers are more than half of all nodes. The node can then write
// the record to their disks without the witness.
func (c Cluster) IsRecordShared(node string) bool {
	return 2*(1+len(c.ComparedPeers(node))) > len(c.Nodes)
}

// NeedsSwap reports whether a node can write the record only after a swap at the witness.
func (c Cluster) NeedsSwap(node string) bool { return c.Record.Nonce != "" && !c.IsRecordShared(node) }

// Peers returns the names of all nodes but one.
func (c Cluster) Peers(node string) (peers []string) {
	for _, n := range c.Nodes {
		if n.Name != node {
			peers = append(peers, n.Name)
		}
	}
	return peers
}

// IsAlone reports whether no other node is online.
func (c Cluster) IsAlone(node string) bool {
	return !slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Online && n.Name != node })
}

// Witness is what one node knows about the witness. The zero value stands for a witness that has not been asked.
type Witness struct {
	// Reply is the result of the last request.
	Reply nonce.Reply
	// Claim is the node's stored claim.
	Claim Claim
}

// Nonce returns the witness's nonce.
func (w Witness) Nonce() Nonce { return Nonce(w.Reply.Nonce) }

// hasAnswered reports whether Nonce is known, and the witness can store another.
func (w Witness) hasAnswered() bool {
	return w.Reply.Outcome == nonce.Done || w.Reply.Outcome == nonce.Mismatch
}

// Confirms reports whether the witness shows that no other node has continued from a record, or from a later one.
func (w Witness) Confirms(r Record) bool {
	isOwnAttempt := w.Claim.appliesTo(r) && w.Nonce().claim() == w.Claim.ID
	return w.hasAnswered() && r.Nonce != "" && (w.Nonce() == r.Nonce || isOwnAttempt)
}

// IsAhead reports whether another node has swapped or overwritten the nonce since a record was written.
func (w Witness) IsAhead(r Record) bool {
	return w.hasNonce() && r.Nonce != "" && !w.Confirms(r) && w.Nonce().Swaps() > r.Nonce.Swaps()
}

// isBehind reports whether the witness has lost its nonce, or has one from before a swap that a record follows.
func (w Witness) isBehind(r Record) bool {
	return w.hasAnswered() && (!w.hasNonce() || w.Nonce().Swaps() < r.Nonce.Swaps())
}

func (w Witness) hasNonce() bool { return w.hasAnswered() && w.Nonce() != "" && !w.Reply.IsDamaged }

// swaps returns the number of swaps of the witness's nonce, or 0 if that is unknown.
func (w Witness) swaps() int64 {
	if !w.hasNonce() {
		return 0
	}
	return w.Nonce().Swaps()
}

// NextAttempt returns the nonce for a swap from a record that the witness confirms, and the claim to store before it.
// claim and random are results of crypto/rand.Text.
func (w Witness) NextAttempt(r Record, claim, random string) (Nonce, Claim) {
	base := r.Nonce
	if w.Claim.appliesTo(r) {
		base, claim = w.Claim.Base, w.Claim.ID
	}
	next := newNonce(max(w.swaps(), r.Nonce.Swaps())+1, claim, random)
	return next, Claim{Base: base, ID: next.claim()}
}

// ForcedNonce returns the nonce with which a forced promotion or an adoption overwrites the witness's. It belongs to no
// claim, so an interrupted attempt does not turn the next promotion into one that needs no consent.
func (w Witness) ForcedNonce(r Record, claim, random string) Nonce {
	return newNonce(max(w.swaps(), r.Nonce.Swaps())+1, claim, random)
}

// RenewedNonce returns the nonce that is written to both disks before the witness gets it. It keeps the number of swaps,
// so the DC acknowledges it only on both disks. It is never the witness's own nonce, because a record with that one can
// have survived on the peer without having been acknowledged.
func (r Record) RenewedNonce(claim, random string) Nonce {
	if r.Nonce == "" { // the generation is above the number of swaps of a nonce that has been removed
		return newNonce(r.Generation, claim, random)
	}
	return newNonce(r.Nonce.Swaps(), claim, random)
}

// WitnessProblem says why the witness would not confirm the record. Neither node can then continue without the other.
type WitnessProblem string

const (
	// WitnessUnsupported means that there is no witness, or that it stores no nonces. Without a nonce in the record, that
	// blocks nothing.
	WitnessUnsupported WitnessProblem = "unsupported"
	WitnessUnreachable WitnessProblem = "unreachable"
	WitnessCannotStore WitnessProblem = "cannot-store"
	// WitnessLost means that the witness has no nonce, and WitnessStale that it has another one than the record.
	WitnessLost  WitnessProblem = "lost"
	WitnessStale WitnessProblem = "stale"
)

// Problem returns "" if the witness confirms a record, or could store its first nonce.
func (w Witness) Problem(r Record) WitnessProblem {
	switch outcome := w.Reply.Outcome; {
	case outcome == nonce.NoWitness, outcome == nonce.Unsupported:
		return WitnessUnsupported
	case outcome == nonce.CannotStore:
		return WitnessCannotStore
	case !w.hasAnswered():
		return WitnessUnreachable
	case r.Nonce == "", w.Confirms(r):
		return ""
	case !w.hasNonce():
		return WitnessLost
	}
	return WitnessStale
}

// SetWitness sets the fields that describe the witness. It clears them if the witness has not been asked.
func (s *Status) SetWitness(w Witness, r Record) {
	const maxReason = 200
	s.Witness, s.WitnessReason = "", ""
	if w.Reply.Outcome != "" {
		s.Witness, s.WitnessReason = w.Problem(r), fmt.Sprintf("%.*s", maxReason, w.Reply.Reason)
	}
}

// WitnessObjection says why the witness does not let a node continue without its peers.
func (c Cluster) WitnessObjection(node string, w Witness) string {
	if w.IsAhead(c.Record) {
		return fmt.Sprintf("the witness shows that %s has continued without %s", list(c.Peers(node)), node)
	}
	return c.DescribeWitness(node, w.Problem(c.Record))
}

// DescribeWitness says what a problem with the witness means for a node without its peers.
func (c Cluster) DescribeWitness(node string, problem WitnessProblem) string {
	cause := map[WitnessProblem]string{
		WitnessUnsupported: "has been removed, or stores no nonces",
		WitnessUnreachable: "does not respond",
		WitnessCannotStore: "cannot write to its disk",
		WitnessLost:        "has lost the database's nonce",
		WitnessStale:       "has an outdated nonce for the database",
	}[problem]
	return fmt.Sprintf("the witness %s, so it cannot confirm that %s has not continued without %s",
		cause, list(c.Peers(node)), node)
}

// IsHeldUpByWitness reports whether the running primary cannot change its synchronous set because of a problem with the
// witness, and its peer is down and fenced. An administrator can then force it to continue alone.
func (c Cluster) IsHeldUpByWitness(problem WitnessProblem) bool {
	r := c.Record
	isPeerDown := c.Quorate && c.IsAlone(r.Primary) && !c.HasOtherCopy(r.Primary)
	return problem != "" && r.Nonce != "" && len(r.Standbys) > 0 && isPeerDown
}

// NonceStep is the next step with which a running primary keeps the witness able to confirm the record.
type NonceStep int

const (
	// KeepNonce means that nothing is to be done, or that nothing can be done yet.
	KeepNonce NonceStep = iota
	// RenewNonce writes Record.RenewedNonce to both disks, and then swaps the witness's nonce for it.
	RenewNonce
	// RemoveNonce writes the record without a nonce to both disks.
	RemoveNonce
	// RepairWitness swaps the witness's nonce for the record's.
	RepairWitness
	// StepDown means that the peer has replaced this primary, which can no longer acknowledge a commit.
	StepDown
)

// PlanNonce returns the step for a running primary that has written the record. isWanted is true if the cluster is a pair
// with a quorum device, and the administrator has not turned the nonce off.
func (c Cluster) PlanNonce(w Witness, isWanted bool) NonceStep {
	r := c.Record
	isPossible := isWanted && w.Problem(r) != WitnessUnsupported
	isShared := c.IsRecordShared(r.Primary)
	switch {
	case !c.Quorate:
		return KeepNonce
	case isShared && !isPossible && r.Nonce != "":
		return RemoveNonce
	case isShared && isPossible && w.hasAnswered() && (r.Nonce == "" || w.Nonce() != r.Nonce):
		return RenewNonce
	case r.Nonce == "", isShared:
		return KeepNonce
	case w.IsAhead(r) && c.IsAlone(r.Primary): // a peer that is online restores its record, if it has a later one
		return StepDown
	case w.isBehind(r) && r.HasLonePrimary():
		// No node can have replaced this primary. A witness from a backup would confirm the peer's old record.
		return RepairWitness
	}
	return KeepNonce
}
