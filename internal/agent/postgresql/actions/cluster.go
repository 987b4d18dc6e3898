package actions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/model"
)

// toolTimeout limits a request to the cluster, which waits while a node is silent. Other actions queue behind this one.
const toolTimeout = 5 * time.Second

func (i *instance) node() string { return i.meta("on_node") }

func (i *instance) tool(ctx context.Context, name string, args ...string) (output string, err error) {
	ctx, cancel := context.WithTimeout(ctx, toolTimeout)
	defer cancel()
	err = server.AsRoot(func() error {
		var status int
		if output, status = i.Tool(ctx, name, args...); status != 0 {
			return fmt.Errorf("%s %s exited with status %d", name, args[0], status)
		}
		return nil
	})
	return output, err
}

// view is the cluster as one action sees it. Changes that the action makes are applied to it.
type view struct {
	postgresql.Cluster
	stored string // the text of the record in the CIB
	me     *postgresql.Node
	model  *model.Cluster
}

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

// readCluster reads the CIB. If this node has a later record than the CIB, the view has that one.
func (i *instance) readCluster(ctx context.Context) (*view, error) {
	unpacked, err := i.readModel(ctx)
	if err != nil {
		return nil, err
	}
	v := &view{stored: postgresql.RecordText(unpacked.Document(), i.primitive()), model: unpacked}
	if v.Cluster, err = postgresql.ReadCluster(unpacked, i.primitive()); err != nil {
		i.logf("%v", err)
		v.Record = postgresql.Record{}
	}
	if own, err := postgresql.ParseRecord(i.recordCopy().Record); err == nil && own.Supersedes(v.Record) {
		v.Record = own
	}
	for index := range v.Nodes {
		if v.Nodes[index].Name == i.node() {
			v.me = &v.Nodes[index]
		}
	}
	if v.me == nil {
		return nil, failure{errInstalled, fmt.Errorf("%q is not a cluster node. The agent does not run on remote nodes", i.node())}
	}
	return v, nil
}

// syncCluster reads the CIB, and brings the older of its record and this node's copy up to date.
func (i *instance) syncCluster(ctx context.Context) (*view, error) {
	v, err := i.readCluster(ctx)
	if err != nil || v.isDeleted() {
		return v, err
	}
	if stored, _ := postgresql.ParseRecord(v.stored); stored.String() != v.Record.String() {
		i.logf("the CIB has an outdated record; restoring this node's copy")
		err := i.replaceRecord(ctx, v, v.Record.String())
		if err != nil { // another node may have been faster
			if again, _ := i.readCluster(ctx); again != nil && again.stored == again.Record.String() {
				return again, nil
			}
		}
		return v, err
	}
	if v.Record.HasPrimary() && i.recordCopy().Record != v.Record.String() {
		i.keepCopy(v.Record, false)
	}
	return v, nil
}

func (i *instance) keepCopy(r postgresql.Record, isWritten bool) {
	if err := i.storeFile(recordFile, i.recordCopy().with(r, isWritten)); err != nil {
		i.logf("cannot keep a copy of the record: %v", err)
	}
}

// replaceRecord stores text as the record, provided that the partition has quorum and that the record is still the one that
// was read. The DC evaluates both conditions together with the change.
func (i *instance) replaceRecord(ctx context.Context, v *view, text string) error {
	name := postgresql.RecordName(i.primitive())
	pair := string(cib.Print(cib.NewElement("nvpair", "id", name, "name", name, "value", text)))
	sets := "/cib[@have-quorum='1']/configuration/crm_config/cluster_property_set"
	var err error
	if v.stored == "" {
		set := string(cib.Print(cib.NewElement(cib.PropertySet, "id", postgresql.RecordSet)))
		if _, err = i.tool(ctx, "cibadmin", "--modify", "--allow-create", "--scope=crm_config", "--xml-text="+set); err == nil {
			_, err = i.tool(ctx, "cibadmin", "--create", "--xml-text="+pair, fmt.Sprintf("--xpath=%s[@id='%s']", sets, postgresql.RecordSet))
		}
	} else {
		_, err = i.tool(ctx, "cibadmin", "--replace", "--xml-text="+pair, "--xpath="+sets+"/"+dbrecord.Selector(name, v.stored))
	}
	if err != nil {
		return fmt.Errorf("%w: store the record in the CIB: %w", errNoCluster, err)
	}
	v.stored = text
	return nil
}

// writeRecord stores the next generation of the record.
func (i *instance) writeRecord(ctx context.Context, v *view, r postgresql.Record) error {
	r.Generation = v.Record.Generation + 1
	// If the result stays unknown, an earlier acknowledgement no longer says what the CIB has.
	if err := i.updateSession(func(s *session) { s.Written = "" }); err != nil {
		return err
	}
	isShared := v.PermitsSuccessor(r)
	if isShared {
		if err := i.withdrawSoleClaim(); err != nil {
			return err
		}
	}
	if err := i.replaceRecord(ctx, v, r.String()); err != nil {
		return err
	}
	i.logf("recorded %s", r)
	v.Record = r
	i.keepCopy(r, !isShared)
	return i.updateSession(func(s *session) { s.Written = r.Decision() })
}

// withdrawSoleClaim must succeed before a primary that ran alone makes the promotion of another node possible. It could
// otherwise start alone later, and trust its outdated copy of the record.
func (i *instance) withdrawSoleClaim() error {
	c := i.recordCopy()
	// A file that release 0.4.0 has stored can have Written with any record. Elections ignore the flag unless the primary
	// ran alone, so it is left as it is, and a full disk does not prevent the seal.
	if r := c.record(); !c.Written || len(r.Standbys) > 0 || r.Asynchronous {
		return nil
	}
	c.Written = false
	return i.storeFile(recordFile, c)
}

// setAttribute sets a transient attribute of this node, or deletes it if value is empty.
func (i *instance) setAttribute(ctx context.Context, name, value string) error {
	change := "--update=" + value
	if value == "" {
		change = "--delete"
	}
	if _, err := i.tool(ctx, "crm_attribute", change, "--lifetime=reboot", "--node="+i.node(), "--name="+name); err != nil {
		return fmt.Errorf("%w: %w", errNoCluster, err)
	}
	return nil
}

// publish sets this instance's status, unless the CIB already has it.
func (i *instance) publish(ctx context.Context, v *view, s postgresql.Status) error {
	if i.isSealed(v) {
		s.Sealed, s.SealedAt = true, i.session.SealedAt
	}
	before := v.me.Status
	s.IsLowOnSpace = i.server.Volumes.IsLowOnSpace()
	s.Result, s.HasBacklog = i.lastResult(), i.server.Data.HasBacklogFile()
	s.Password, s.HasRolePassword = i.passwords.Fingerprint, i.hasRolePassword()
	v.me.Status = s
	// The attribute is removed when the node leaves the cluster, which is when it can miss a change.
	s.HasCurrentRecord = before.HasCurrentRecord || v.Quorate && len(v.MayHaveLaterRecord(i.quorumRule())) == 0 ||
		i.hasSavedMembership(ctx, v)
	if v.me.Status = postgresql.ParseStatus(s.String()); v.me.Status == before {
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

// isSealed reports whether this instance must not follow a primary under the current record.
func (i *instance) isSealed(v *view) bool {
	return i.session.Sealed && i.session.SealedAt == v.Record.Generation
}

func (i *instance) scoreAttribute() string { return "master-" + i.primitive() }

func (i *instance) setScore(ctx context.Context, v *view, score int) error {
	if v.me.Score == score {
		return nil
	}
	v.me.Score = score
	return i.setAttribute(ctx, i.scoreAttribute(), cmp.Or(map[int]string{postgresql.IneligibleScore: "-INFINITY"}[score], strconv.Itoa(score)))
}

// report publishes a status and a score.
func (i *instance) report(ctx context.Context, v *view, s postgresql.Status, score int) error {
	if err := i.publish(ctx, v, s); err != nil {
		return err
	}
	return i.setScore(ctx, v, score)
}

func (i *instance) election(v *view, binding bool) postgresql.Election {
	c := i.recordCopy()
	return postgresql.Election{Cluster: v.Cluster, Candidate: i.node(), Quorum: i.quorumRule(), Binding: binding,
		WroteRecord: c.Written && c.record().Decision() == v.Record.Decision(), HasFailed: i.hasFailedPromotion(v.Record),
		From: i.params.From}
}
