package database

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// Database is the state of one resource with the agent.
type Database struct {
	postgresql.Cluster
	Top  string // the ID of the clone
	Mode postgresql.Mode

	model *model.Cluster
}

// Find returns the database whose primitive or clone has the given ID.
func Find(c *model.Cluster, id string) (*Database, error) {
	var known []string
	for _, r := range postgresql.Resources(c) {
		if r.ConfiguredID() == id || r.Top().ID == id {
			return read(c, r)
		}
		known = append(known, r.ConfiguredID())
	}
	if len(known) == 0 {
		return nil, fmt.Errorf("'%s' is not a resource with the agent %s, and the cluster has none", id, AgentName)
	}
	return nil, fmt.Errorf("'%s' is not a resource with the agent %s. Use %s", id, AgentName, strings.Join(known, " or "))
}

func read(c *model.Cluster, r *model.Resource) (*Database, error) {
	state, err := postgresql.ReadCluster(c, r.ConfiguredID())
	params, _ := postgresql.ParseParams(c.Params(r, nil).Get) // the mode is set even after an error
	return &Database{Cluster: state, Top: r.Top().ID, Mode: params.Mode, model: c}, err
}

// Primary returns the node of the running primary, or "".
func (d *Database) Primary() string {
	if d.HasRunningPrimary() {
		return d.Record.Primary
	}
	return ""
}

// Standbys returns the nodes on which an instance other than the primary is started.
func (d *Database) Standbys() (names []string) {
	for _, n := range d.Nodes {
		if n.Started && n.Name != d.Primary() {
			names = append(names, n.Name)
		}
	}
	return names
}

// CanTakeOver reports whether a standby streams from the primary, is in the synchronous set, and has a score that says so.
func (d *Database) CanTakeOver(node string) bool {
	n := d.Node(node)
	return n.Status.State == postgresql.Streaming && !n.Status.Busy && n.Score > 0 &&
		(d.Record.Asynchronous || slices.Contains(d.Record.Standbys, node))
}

// IsReady reports whether a standby has settled. It can then take over, and is not about to get a slot, or it is a reporting standby.
func (d *Database) IsReady(node string) bool {
	n := d.Node(node)
	if s := n.Status; n.IsReporting {
		return !s.Busy && (s.State == postgresql.Streaming || s.State == postgresql.Connecting && s.DelaysReplay)
	}
	return d.CanTakeOver(node) && !n.Status.Slots.IsCatchingUp
}

// HoldsUpCommits reports whether commits would wait while the standby on a node is down.
func (d *Database) HoldsUpCommits(node string) bool {
	return slices.Contains(d.Record.Standbys, node) && d.NeedsStandbyOn(node)
}

// NeedsStandbyOn reports whether commits need a standby, and none is streaming on any other node.
func (d *Database) NeedsStandbyOn(node string) bool {
	return d.Mode == postgresql.Always && d.Primary() != "" && len(d.Record.Standbys) > 0 &&
		!slices.ContainsFunc(d.Standbys(), func(other string) bool {
			return other != node && d.Node(other).Status.State == postgresql.Streaming && !d.Node(other).IsReporting
		})
}

// Describe returns a phrase for the state of the instance on a node, such as "copying (40%)".
func (d *Database) Describe(node string) string {
	s := d.Node(node).Status
	text := string(s.State)
	switch {
	case s.State == "":
		return "not running"
	case s.Progress > 0:
		text += fmt.Sprintf(" (%d%%)", s.Progress)
	case s.State == postgresql.Streaming && s.Slots.IsCatchingUp:
		text += ", and copying the primary's replication slots"
	case s.State == postgresql.Streaming && !d.IsReady(node):
		text += ", but cannot take over yet"
	}
	if s.Note != "" {
		text += ": " + s.Note
	}
	return text
}

// Awaited describes a started standby of any database that cannot take over yet, or returns "". The cluster is idle while a
// standby rewinds, copies or catches up, but the loss of another node could then stop all commits. counts selects the nodes.
func Awaited(c *model.Cluster, counts func(node string) bool) string {
	for _, r := range postgresql.Resources(c) {
		d, err := read(c, r)
		if err != nil || d.Primary() == "" {
			continue
		}
		for _, node := range d.Standbys() {
			if counts(node) && !d.IsReady(node) {
				return fmt.Sprintf("the standby of %s on %s to be able to take over. It is %s", d.Primitive, node, d.Describe(node))
			}
		}
	}
	return ""
}

// WaitingCommits returns the databases whose commits wait while one of the nodes is down, because they have two instances.
func WaitingCommits(c *model.Cluster, nodes []string) (ids []string) {
	for _, r := range postgresql.Resources(c) {
		d, err := read(c, r)
		if err != nil {
			continue
		}
		standbys := slices.DeleteFunc(d.Standbys(), func(node string) bool { return d.Node(node).IsReporting })
		if len(standbys) == 1 && d.HoldsUpCommits(standbys[0]) && (slices.Contains(nodes, d.Primary()) || slices.Contains(nodes, standbys[0])) {
			ids = append(ids, d.Primitive)
		}
	}
	return ids
}

// CommitWarnings returns a warning for each database whose commits would wait after a change, because the primary would run
// without a standby. before is the current CIB, and after is the simulated one, in which the agents have published nothing.
func CommitWarnings(before, after *cib.Document, nowS int64) (warnings report.List) {
	current, err := model.Unpack(before.Copy(), nowS)
	if err != nil || len(postgresql.Resources(current)) == 0 {
		return nil
	}
	planned, err := model.Unpack(after.Copy(), nowS)
	if err != nil {
		return nil
	}
	for _, r := range postgresql.Resources(planned) {
		old, oldErr := Find(current, r.ConfiguredID())
		d, err := read(planned, r)
		if oldErr != nil || err != nil || d.Mode != postgresql.Always || len(old.Record.Standbys) == 0 {
			continue
		}
		if !old.isPrimaryAlone() && d.isPrimaryAlone() {
			warnings = append(warnings, report.NewWarning("POSTGRESQL_COMMITS_WAIT", fmt.Sprintf(
				"Commits to '%s' would wait until a standby runs again, because it has synchronous=always", d.Primitive)))
		}
	}
	return warnings
}

// isPrimaryAlone reports whether the only active instance, apart from reporting standbys, is promoted.
func (d *Database) isPrimaryAlone() bool {
	var roles []model.Role
	for _, r := range d.model.All {
		if r.Kind == model.Primitive && r.ConfiguredID() == d.Primitive && len(r.RunningOn) > 0 &&
			(r.Role == model.RolePromoted || !d.Node(r.RunningOn[0].Name).IsReporting) {
			roles = append(roles, r.Role)
		}
	}
	return slices.Equal(roles, []model.Role{model.RolePromoted})
}
