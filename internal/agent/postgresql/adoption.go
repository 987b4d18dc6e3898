package postgresql

import (
	"errors"
	"fmt"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

// This file decides how the data of one node replaces the database, as after a point-in-time recovery or a major
// upgrade.

// The actions that "pcs postgresql adopt" runs on the chosen node, in this order. Each prints an Installation as JSON.
const (
	// ActionRecover recovers the data to a clean shutdown on a timeline above TimelineParameter, which is the highest
	// one in use. It returns after a few seconds with Installation.IsRecovering if the recovery continues, and must
	// then be repeated.
	ActionRecover = "recover"
	// ActionAdopt stores the result of Record.Adopt, provided that the record still has GenerationParameter.
	ActionAdopt = "adopt"

	TimelineParameter   = "timeline"
	GenerationParameter = "generation"
	// ExistingParameter is true if an action of installation.go concerns an existing resource.
	ExistingParameter = "existing"
)

// Restored is the kind of a restored backup that has not been recovered yet. The agent never starts or changes it.
const Restored DataKind = "restored"

// ForeignData is a part of the exit reason of a start that has found another database than the recorded one.
const ForeignData = "holds another database"

// AdoptionAdvice returns the commands that make the data on a node the database.
func AdoptionAdvice(primitive, node string) string {
	return fmt.Sprintf("run 'pcs resource disable %s --wait' and then 'pcs postgresql adopt %[1]s %s'", primitive, node)
}

// CheckStopped returns an error unless no instance can be running. An adoption and a release require that, because they
// seal no standby, so a primary that is still running could go on acknowledging commits.
func (c Cluster) CheckStopped() error {
	switch {
	case !c.Quorate:
		return errors.New("the cluster has no quorum")
	case !c.Fencing:
		return errors.New("the cluster has no fencing, which the agent requires")
	}
	for _, n := range c.Nodes {
		switch {
		case n.Unclean:
			return fmt.Errorf("%s is lost and has not been fenced yet. If it is powered off, "+
				"run 'pcs stonith confirm %[1]s'", n.Name)
		case n.KeepsInstance:
			return fmt.Errorf("%s has stopped cluster services and left its instance running. "+
				"Run 'pcs cluster start %[1]s'", n.Name)
		case n.Started:
			return fmt.Errorf("the instance on %s has not stopped yet. Run 'pcs resource disable %s --wait'",
				n.Name, c.Primitive)
		}
	}
	return nil
}

// Adopt returns the record under which only the given data can be promoted. The data must have been shut down cleanly,
// with its last record at final.
//
// Like a forced promotion, the result has a higher Overrides. It thus supersedes each node's copy of an earlier record,
// and no earlier data counts as the database. An absent node may know of forced promotions that r lacks, so the value
// is raised to the time in seconds.
func (r Record) Adopt(node string, d Data, final wal.LSN, now time.Time) Record {
	return Record{
		ID:         r.ID,
		Generation: r.Generation,
		Overrides:  max(r.Overrides+1, now.Unix()),
		System:     d.System,
		Port:       r.Port,
		Primary:    node,
		Timeline:   d.Timeline,
		Final:      final,
	}
}

// MayBeAdopted reports whether data was restored, or has been promoted outside the cluster.
func (r Record) MayBeAdopted(d Data) bool {
	return d.Kind == Restored || r.isPromotedOutside(d)
}
