package postgresql

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// This file decides whether the last primary of a deleted resource may accept writes outside the cluster.

// The actions that a command runs after it has deleted a stopped resource, in this order. Each takes a Deletion as JSON
// in DeletionParameter, and prints a Release as JSON.
const (
	// ActionLeave runs on each online node except the recorded primary. It changes no server.
	ActionLeave = "leave"
	// ActionRelease lets the server of the recorded primary start outside the cluster as a primary without standbys.
	ActionRelease = "release"

	DeletionParameter = "deletion"
)

// The actions of 'pcs postgresql release', in this order. They need no cluster, and print a Release as JSON.
const (
	// ActionRecall returns the node's copy of the record, provided that its server could be released. It changes
	// nothing.
	ActionRecall = "recall"
	// ActionForceRelease releases a server without an election. It relies on the administrator's choice of the node.
	ActionForceRelease = "force-release"
)

// Deletion has the record and the reports, which the CIB loses with the resource and its instances. Its JSON form is a
// part of the API.
type Deletion struct {
	// Record is the last record in the CIB.
	Record string `json:"record"`
	// Others has the results of ActionLeave by node.
	Others map[string]Release `json:"others,omitempty"`
}

// Release is the result of ActionLeave or ActionRelease. Its JSON form is a part of the API.
type Release struct {
	// Problem says why the action has failed.
	Problem string `json:"problem,omitempty"`
	// Record is the latest record that the node knew, and Status has its data. ActionLeave sets both, and
	// ActionRecall the record.
	Record string `json:"record,omitempty"`
	Status string `json:"status,omitempty"`
	// StartCommand starts the released server, and Notes has sentences about its settings, without the final period.
	StartCommand string   `json:"start_command,omitempty"`
	Notes        []string `json:"notes,omitempty"`
}

// StartAdvice returns the sentences that say how to start the released server, without the final period.
func (r Release) StartAdvice(node string) string {
	start := fmt.Sprintf("To start it as a writable server, run '%s' on %s", r.StartCommand, node)
	return strings.Join(append([]string{start}, r.Notes...), ". ")
}

// Latest returns the later one of r and a node's copy. It ignores the copy of another database's record.
func (r Record) Latest(nodeCopy string) Record {
	if other, err := ParseRecord(nodeCopy); err == nil && other.Supersedes(r) {
		return other
	}
	return r
}

// Released returns the record that each node keeps of a deleted resource. The primary may then accept commits alone, so
// no other node must be promoted if an earlier CIB brings the resource back with its record.
func (r Record) Released() Record {
	if r.HasLonePrimary() && r.Final == 0 { // it already permits no successor
		return r
	}
	r = r.Resumed()
	r.Generation++ // so that it supersedes the record in that CIB
	r.Standbys = nil
	r.Asynchronous = false
	return r
}

// SetDeletion gives the cluster the record and the reports that an election needs after the resource has been deleted.
// The latest of all nodes' records applies, because the one from the CIB may have been out of date.
func (c *Cluster) SetDeletion(last Record, others map[string]Release) {
	c.Record = last
	for at, n := range c.Nodes {
		c.Record = c.Record.Latest(others[n.Name].Record)
		c.Nodes[at].Status = ParseStatus(others[n.Name].Status)
	}
	for at, n := range c.Nodes {
		if others[n.Name].Record != "" { // its copy has just been compared
			c.Nodes[at].NonceMark = c.Record.NonceMark()
		}
	}
}

// CheckRelease returns an error unless the candidate is the recorded primary, and the cluster would promote it again as
// it is. A released server accepts writes alone, so any commit that it lacks would be lost.
func (e Election) CheckRelease() error {
	// Fencing proves only that absent nodes are off, so it may have been removed first.
	hasAbsentNode := slices.ContainsFunc(e.Nodes, func(n Node) bool { return !n.Online })
	if !hasAbsentNode {
		e.Fencing = true
	}
	if err := e.CheckStopped(); err != nil {
		return err
	}
	if e.Record.Primary != e.Candidate {
		return fmt.Errorf("another node has recorded %s as a later primary", e.Record.Primary)
	}
	if e.Record.IsPending {
		return fmt.Errorf("the promotion of %s was not completed", e.Candidate)
	}
	if verdict := e.Decide(); verdict.Outcome != Allowed {
		return errors.New(cmp.Or(verdict.Reason, "another node may have later commits"))
	}
	return nil
}

// MayReleaseRunning reports whether a primary that the cluster has stopped because of the deletion is the last one. No
// node can have replaced it while it ran, unless its partition may have lost.
func (c Cluster) MayReleaseRunning(node string) bool {
	isRecordedPrimary := c.Record.Primary == node && !c.Record.IsPending
	isOnlyPartition := c.Quorate && !c.hasUncleanNode()
	return isRecordedPrimary && isOnlyPartition
}
