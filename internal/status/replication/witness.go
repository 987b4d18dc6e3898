package replication

import (
	"fmt"
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/printable"
	"gpcs/internal/cib/option"
)

// This file explains what the primary of a pair has published about the nonce at the witness. A node that is left
// alone must swap that nonce, so a problem has to be reported while both nodes still run.

// witnessCauses completes the phrase "the witness ...".
var witnessCauses = map[postgresql.WitnessProblem]string{
	postgresql.WitnessUnsupported: "does not store nonces",
	postgresql.WitnessUnreachable: "does not respond to the primary",
	postgresql.WitnessCannotStore: "cannot store the database's nonce",
	postgresql.WitnessLost:        "has lost the database's nonce",
	postgresql.WitnessStale:       "has an outdated nonce for the database",
}

// witnessCause returns the primary's problem with the witness, and a phrase for it that is "" if there is none.
func (r *reader) witnessCause() (postgresql.WitnessProblem, string) {
	problem := r.cluster.Node(r.db.Primary).Status.Witness
	if cause, isKnown := witnessCauses[problem]; isKnown {
		return problem, "the witness " + cause
	}
	return "", ""
}

// witnessObstacle returns why the witness would refuse the swap of a standby, or "". A standby may reach a witness
// that the primary does not.
func (r *reader) witnessObstacle() string {
	problem, cause := r.witnessCause()
	if r.cluster.Record.Nonce == "" || problem == postgresql.WitnessUnreachable {
		return ""
	}
	return cause
}

// checkWitness reports a witness that would block a failover, or that cannot protect the record.
func (r *reader) checkWitness() {
	problem, cause := r.witnessCause()
	if reason := r.cluster.Node(r.db.Primary).Status.WitnessReason; reason != "" {
		cause += " (" + printable.Line(reason) + ")"
	}
	// The status already reports a witness that does not vote.
	lacksVote := slices.ContainsFunc(r.cluster.Nodes, func(n postgresql.Node) bool { return n.Status.LacksVote })
	hasNonce := r.cluster.Record.Nonce != ""
	const noNonce = ", so a takeover waits for fencing, and a node that is paused for longer can lose commits"
	p := Problem{Kind: WitnessUnusable, Summary: "The witness does not protect " + r.db.ID, Detail: cause + noNonce,
		Steps: r.witnessSteps(problem)}
	switch {
	case problem == "", problem == postgresql.WitnessUnreachable && (lacksVote || !hasNonce):
		return
	case problem == postgresql.WitnessUnreachable:
		p.Summary = "The witness cannot confirm the record of " + r.db.ID
		p.Detail = cause + ", so commits would wait if the standby were lost, and a failover may block"
	case hasNonce:
		p.Summary = "The witness cannot confirm the record of " + r.db.ID
		p.Detail = cause + ", so neither node can continue without the other. No commit is lost"
	case problem == postgresql.WitnessUnsupported && !option.TakesOverAtLease(r.model.Document()):
		return // nothing has been asked for that this witness cannot give
	case problem == postgresql.WitnessUnsupported:
		p.Kind = WitnessUnsupported
	}
	if r.cluster.IsHeldUpByWitness(problem) {
		p.Steps = append(p.Steps, fmt.Sprintf("only if the other node is lost for good, give up any commits that only it has: "+
			"pcs postgresql promote %s %s --accept-data-loss", r.db.ID, r.db.Primary))
	}
	r.report(p)
}

// witnessSteps returns the remedies for a problem with the witness. None of them can lose a commit.
func (r *reader) witnessSteps(problem postgresql.WitnessProblem) []string {
	const replace = "switch the witness off, and set up a new one while both nodes run: pcs cluster protect --witness HOST"
	keepRunning := fmt.Sprintf("keep %s running on both nodes, and the primary corrects this by itself", r.db.ID)
	switch problem {
	case postgresql.WitnessCannotStore:
		return []string{"free space on the witness, or repair its disk; 'pcs qdevice status net' there shows the cause", replace}
	case postgresql.WitnessUnreachable:
		return []string{fmt.Sprintf("check that %s can open connections to the witness; see 'pcs quorum device status' there",
			r.db.Primary), replace}
	case postgresql.WitnessUnsupported:
		upgrade := "run this release of gpcs on the witness, with TLS and client certificates, and restart corosync-qnetd there"
		if r.cluster.Record.Nonce == "" {
			return []string{upgrade}
		}
	}
	return []string{keepRunning + ". Do not restore the witness's files from a backup"}
}
