// Package replication describes the databases of the agent ocf:gpcs:postgresql: the state of each instance, whether another
// node could take over, and the problems with their next steps. The status, the explanations, the doctor, the metrics and
// the web UI all show this one view.
//
// The package reads only the CIB, and does no I/O. It has no counterpart in the ClusterLabs stack.
package replication

import (
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/printable"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
)

// Database is the replication of one resource. Its JSON form is a part of the API.
type Database struct {
	ID          string          `json:"id"`    // of the primitive
	Clone       string          `json:"clone"` // the ID of its top-level resource
	Mode        postgresql.Mode `json:"synchronous"`
	MaxLagBytes int64           `json:"max_lag_bytes"`
	// Primary is the node that runs the primary, or empty. LastPrimary is the node that was promoted last.
	Primary     string `json:"primary"`
	LastPrimary string `json:"last_primary"`
	// CommitsBlocked is true if the primary waits for standbys of which none is streaming.
	CommitsBlocked bool `json:"commits_blocked"`
	// CanFailOver is true if a standby could take over if the primary were lost now. It does not consider constraints.
	CanFailOver bool `json:"can_fail_over"`
	// NeedsEveryServer is true if commits would wait after the loss of either of the two servers.
	NeedsEveryServer bool `json:"-"`
	// Summary says where the primary is and which nodes could take over, or why there is none. It has no final period.
	Summary   string     `json:"summary"`
	Instances []Instance `json:"instances"` // in node order
	Problems  []Problem  `json:"problems"`  // most severe first
}

// Read returns the databases of a cluster, in the order of the configuration.
func Read(c *model.Cluster) (databases []Database) {
	for _, r := range postgresql.Resources(c) {
		databases = append(databases, newReader(c, r).read())
	}
	return databases
}

// Find returns the database whose primitive or clone has the given ID, or nil.
func Find(databases []Database, id string) *Database {
	if i := slices.IndexFunc(databases, func(d Database) bool { return d.ID == id || d.Clone == id }); i >= 0 {
		return &databases[i]
	}
	return nil
}

// reader derives one Database.
type reader struct {
	db       Database
	model    *model.Cluster
	resource *model.Resource
	cluster  postgresql.Cluster
	damage   error // why the record cannot be read
}

func newReader(c *model.Cluster, r *model.Resource) *reader {
	mode, maxLag := postgresql.ReplicationSettings(c, r, nil)
	cluster, damage := postgresql.ReadCluster(c, r.ConfiguredID())
	if damage != nil {
		cluster.Record = postgresql.Record{}
	}
	var secrets *redact.Secrets
	for i := range cluster.Nodes {
		if note := &cluster.Nodes[i].Status.Note; *note != "" { // it can quote the server's log
			if secrets == nil {
				secrets = redact.FromCIB(c.Document(), nil)
			}
			*note = printable.Line(secrets.Text(*note))
		}
		slots := &cluster.Nodes[i].Status.Slots
		slots.Error = printable.Line(slots.Error)
	}
	return &reader{model: c, resource: r, cluster: cluster, damage: damage, db: Database{ID: r.ConfiguredID(), Clone: r.Top().ID,
		Mode: mode, MaxLagBytes: maxLag.Bytes(), LastPrimary: cluster.Record.Primary, Instances: []Instance{}, Problems: []Problem{}}}
}

func (r *reader) read() Database {
	for _, n := range r.cluster.Nodes {
		if i := r.readInstance(n); r.belongs(i) {
			r.db.Instances = append(r.db.Instances, i)
			if i.Role == RolePrimary {
				r.db.Primary = i.Node
			}
		}
	}
	if r.damage != nil {
		r.report(Problem{Kind: DamagedRecord, Summary: r.db.ID + " cannot fail over", Detail: printable.Line(r.damage.Error()),
			Steps: []string{"restore the property's last value, which 'pcs history' shows"}})
	}
	if r.db.Primary == "" {
		r.explainMissingPrimary()
	} else {
		r.assessFailover()
		r.checkWitness()
		r.checkHosts()
	}
	r.checkInstances()
	r.checkReportingNodes()
	r.checkSlots()
	r.checkPgBouncers()
	if !r.isManaged() {
		r.db.Summary += ". These states may be outdated while the database is unmanaged"
	}
	return r.db
}

// belongs reports whether a node is listed. If all instances are active, the other nodes are not meant to have one.
func (r *reader) belongs(i Instance) bool {
	active := 0
	for _, n := range r.cluster.Nodes {
		if n.Started {
			active++
		}
	}
	return i.Role != RoleNone || i.State == Failed || i.Synchronous || i.Node == r.db.LastPrimary || active < r.cluster.Instances
}

// nodesWhere returns the nodes whose instances satisfy match.
func (r *reader) nodesWhere(match func(Instance) bool) (nodes []string) {
	for _, i := range r.db.Instances {
		if match(i) {
			nodes = append(nodes, i.Node)
		}
	}
	return nodes
}

func (r *reader) isManaged() bool { return r.resource.Managed && !r.model.Config.Maintenance }
