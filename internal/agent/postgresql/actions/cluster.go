package actions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// toolTimeout limits a request to the cluster, which waits while a node is silent. Other actions queue behind this one.
const toolTimeout = 5 * time.Second

// node returns the name of this node.
func (i *instance) node() string { return i.meta("on_node") }

// tool runs a Pacemaker or Corosync tool as root, and returns its output.
func (i *instance) tool(ctx context.Context, name string, args ...string) (output string, err error) {
	ctx, cancel := context.WithTimeout(ctx, toolTimeout)
	defer cancel()
	err = server.AsRoot(func() error {
		var status int
		output, status = i.Tool(ctx, name, args...)
		if status != 0 {
			return fmt.Errorf("%s %s exited with status %d", name, args[0], status)
		}
		return nil
	})
	return output, err
}

// featureLevel calls FeatureLevel as root.
func (i *instance) featureLevel(ctx context.Context) (level int) {
	ctx, cancel := context.WithTimeout(ctx, toolTimeout)
	defer cancel()
	_ = server.AsRoot(func() error { // an error leaves the level unknown
		level = i.FeatureLevel(ctx)
		return nil
	})
	return level
}

// view is the cluster as one action sees it. Changes that the action makes are applied to it.
type view struct {
	postgresql.Cluster
	// stored is the text of the record in the CIB, on which replaceRecord makes its change conditional. Record differs
	// from it if this node's copy is later, or if the text is damaged.
	stored string
	// me is this node's element of Nodes.
	me    *postgresql.Node
	model *model.Cluster
	// witness is zero until consultWitness has needed it.
	witness postgresql.Witness
}

// storedRecord returns the record in the CIB, which is zero if it is damaged.
func (v *view) storedRecord() postgresql.Record {
	if r, err := postgresql.ParseRecord(v.stored); err == nil {
		return r
	}
	return postgresql.Record{}
}

// isRecordInCIB reports whether the CIB has the view's record, and not an earlier one.
func (v *view) isRecordInCIB() bool { return v.storedRecord().Decision() == v.Record.Decision() }

// errNoCluster marks an error in reaching the cluster, which says nothing about the database.
var errNoCluster = errors.New("the cluster does not respond")

// readModel reads the CIB.
func (i *instance) readModel(ctx context.Context) (*model.Cluster, error) {
	text, err := i.tool(ctx, "cibadmin", "--query")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoCluster, err)
	}
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		return nil, err
	}
	return model.Unpack(doc, time.Now().Unix())
}

// readCluster reads the CIB. If this node has a later record than the CIB, the view has that one. An election under the
// older record would not know where the latest commits are.
func (i *instance) readCluster(ctx context.Context) (*view, error) {
	unpacked, err := i.readModel(ctx)
	if err != nil {
		return nil, err
	}
	v := &view{stored: postgresql.RecordText(unpacked.Document(), i.primitive()), model: unpacked}
	v.Cluster, err = postgresql.ReadCluster(unpacked, i.primitive())
	if err != nil { // the record is damaged, so any node's copy supersedes it
		i.logf("%v", err)
		v.Record = postgresql.Record{}
	}
	if own, err := postgresql.ParseRecord(i.recordCopy().Record); err == nil && own.Supersedes(v.Record) {
		v.Record = own
	}
	if slices.ContainsFunc(v.Nodes, func(n postgresql.Node) bool { return n.HasReleased }) {
		v.CheckReleases(i.quorumRule())
	}
	for index := range v.Nodes {
		if v.Nodes[index].Name == i.node() {
			v.me = &v.Nodes[index]
		}
	}
	if v.me == nil {
		err := fmt.Errorf("%q is not a cluster node. The agent does not run on remote nodes", i.node())
		return nil, failure{errInstalled, err}
	}
	return v, nil
}

// setAttribute sets a transient attribute of this node, or deletes it if value is empty.
func (i *instance) setAttribute(ctx context.Context, name, value string) error {
	change := "--update=" + value
	if value == "" {
		change = "--delete"
	}
	_, err := i.tool(ctx, "crm_attribute", change, "--lifetime=reboot", "--node="+i.node(), "--name="+name)
	if err != nil {
		return fmt.Errorf("%w: %w", errNoCluster, err)
	}
	return nil
}

// publish completes a status with the fields that do not depend on the instance's activity, and sets the attribute,
// unless the CIB already has that value.
func (i *instance) publish(ctx context.Context, v *view, s postgresql.Status) error {
	// The mark comes first, because an election that finds the report without it needs the witness.
	if err := i.publishNonceMark(ctx, v); err != nil {
		return err
	}
	if i.isSealed(v) {
		s.Sealed = true
		s.SealedAt = i.session.SealedAt
	}
	s.IsLowOnSpace = i.server.Volumes.IsLowOnSpace()
	s.Result = i.lastResult()
	s.HasBacklog = i.server.Data.HasBacklogFile()
	s.Password = i.passwords.Fingerprint
	s.HasRolePassword = i.hasRolePassword()
	s.PgBouncerProblem = i.lastPgBouncerCheck().Problem
	s.Unresumed = strings.Join(i.unresumedPgBouncers(), ",")

	before := v.me.Status
	v.me.Status = s // without a status, this instance would count as one that may have a later record
	// The attribute is removed when the node leaves the cluster, which is when it can miss a change.
	s.HasCurrentRecord = before.HasCurrentRecord || i.hasCurrentRecord(ctx, v)

	v.me.Status = postgresql.ParseStatus(s.String()) // as the CIB will have it, with a shortened note
	if v.me.Status == before {
		return i.publishReadScore(ctx, v)
	}
	if s.State != before.State || s.Note != before.Note {
		i.logf("%s", strings.TrimSuffix(string(s.State)+": "+s.Note, ": "))
	}
	if err := i.setAttribute(ctx, postgresql.StatusAttribute(i.primitive()), s.String()); err != nil {
		return err
	}
	return i.publishReadScore(ctx, v)
}

func (i *instance) scoreAttribute() string { return "master-" + i.primitive() }

// setScore sets this instance's promotion score, unless the CIB already has it.
func (i *instance) setScore(ctx context.Context, v *view, score int) error {
	if v.me.Score == score {
		return nil
	}
	v.me.Score = score
	text := strconv.Itoa(score)
	if score == postgresql.IneligibleScore {
		text = "-INFINITY"
	}
	return i.setAttribute(ctx, i.scoreAttribute(), text)
}

// report publishes a status and a score.
func (i *instance) report(ctx context.Context, v *view, s postgresql.Status, score int) error {
	if err := i.publish(ctx, v, s); err != nil {
		return err
	}
	return i.setScore(ctx, v, score)
}

// bindingElection returns the election that can permit this node's promotion. It counts only sealed reports.
func (i *instance) bindingElection(v *view) postgresql.Election {
	e := i.unsealedElection(v)
	e.Binding = true
	return e
}

// unsealedElection returns the election with this node as the candidate, in which unsealed reports count too. Those can
// still change, so its verdict is only a forecast, unless all instances are stopped.
func (i *instance) unsealedElection(v *view) postgresql.Election {
	c := i.recordCopy()
	return postgresql.Election{
		Witness:      v.witness,
		Cluster:      v.Cluster,
		Candidate:    i.node(),
		Quorum:       i.quorumRule(),
		HasSoleClaim: c.HasSoleClaim && c.record().Decision() == v.Record.Decision(),
		HasFailed:    i.hasFailedPromotion(v.Record),
		From:         i.params.From,
	}
}
