package database

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/trait"
)

// The agents of a database and of its virtual IP.
var (
	AgentName   = metadata.Name(trait.PostgreSQL)
	AddressName = metadata.Name(trait.IPaddr2)
)

// DerivedPasswordLevel is the lowest feature level at which the agent starts without postgresql.PasswordParameter.
const DerivedPasswordLevel = 9

// ModeParameter is the agent's parameter for the postgresql.Mode.
const ModeParameter = "synchronous"

// CodeRefused is the report code for a database that cannot be created.
const CodeRefused = "POSTGRESQL_CREATE_REFUSED"

// New describes a database to create.
type New struct {
	ID         string
	IP         string     // the virtual IP, optionally with a prefix length; empty for none
	HealthPort string     // empty for none
	Nodes      []string   // empty for all cluster nodes
	From       string     // the node whose data becomes the database; empty if there is only one choice
	Params     edit.Pairs // for the agent
}

// AddressID returns the ID of the virtual IP.
func (n New) AddressID() string { return n.ID + "-ip" }

// Create adds a promotable clone, and the virtual IP with its constraints. agent and address are the metadata of AgentName
// and AddressName. The caller must run postgresql.Records.Keep, which adds the record.
func Create(doc *cib.Document, n New, agent, address metadata.Agent, now time.Time) (out report.List) {
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return n.refuse("%v", err)
	}
	if out := n.check(c); out.Failed() {
		return out
	}
	meta := edit.Pairs{{Name: "notify", Value: "true"}, {Name: "failure-timeout", Value: "30s"}}
	if len(n.Nodes) > 0 {
		meta = meta.With("clone-max", strconv.Itoa(len(n.Nodes)))
	}
	if n.HealthPort != "" {
		meta = meta.With(option.HealthPort, n.HealthPort)
	}
	if n.From != "" {
		n.Params = slices.Clone(n.Params).With("from", n.From)
	}
	out = resource.Create(doc, resource.New{ID: n.ID, Agent: agent, Attributes: n.Params,
		Clone: &resource.Clone{Promotable: true, Meta: meta}})
	if out.Failed() {
		return out.FinalErrors()
	}
	clone := cib.ID(cib.FindResource(doc, n.ID).Parent())
	if out = n.locate(doc, clone, now); !out.Failed() && n.IP != "" {
		out = n.addAddress(doc, clone, address, c.Config.Symmetric, now)
	}
	if out.Failed() {
		return out.FinalErrors()
	}
	return append(removePermanentScores(doc, n.ID), n.explainMode(c)...)
}

func (n New) refuse(format string, args ...any) report.List {
	return report.List{report.Stop(CodeRefused, fmt.Sprintf("cannot create '%s': %s", n.ID, fmt.Sprintf(format, args...)))}
}

func (n New) params() (postgresql.Params, error) {
	return postgresql.ParseParams(func(name string) string { value, _ := n.Params.Get(name); return value })
}

func (n New) check(c *model.Cluster) report.List {
	if _, err := n.params(); err != nil {
		return n.refuse("%v", err)
	}
	if _, err := resource.AddressParams(n.IP); n.IP != "" && err != nil {
		return n.refuse("%v", err)
	}
	if expected := option.ExpectedOwn(option.HealthMetaAttributes(), option.HealthPort, n.HealthPort); expected != "" {
		return n.refuse("health-port must be %s, not %q", expected, n.HealthPort)
	}
	for i, name := range n.Nodes {
		if !slices.Contains(members(c), name) {
			return n.refuse("'%s' is not a cluster node. The nodes are %s", name, report.Quote(members(c)))
		}
		if slices.Contains(n.Nodes[:i], name) {
			return n.refuse("the node '%s' is listed twice", name)
		}
	}
	if nodes := n.NodesIn(c); n.From != "" && len(nodes) > 0 && !slices.Contains(nodes, n.From) {
		return n.refuse("from must be one of the database's nodes (%s), not %q", report.Quote(nodes), n.From)
	}
	if rival := n.rivalIn(c); rival != "" {
		return n.refuse("the resource '%s' already manages the same data directory. To add a database to its server, use "+
			"CREATE DATABASE. To run a second server, set pgdata on both resources", rival)
	}
	if !c.Config.Fencing || !c.HasDevice {
		return n.refuse("the cluster has no fencing, so two servers could accept writes at once. " +
			"Set it up with 'pcs cluster protect' or 'pcs stonith create', and leave stonith-enabled on")
	}
	return nil
}

// rivalIn returns a resource that has the same pgdata and too many instances to avoid the new database's nodes, or "".
// Only the nodes can compare other paths.
func (n New) rivalIn(c *model.Cluster) string {
	pgdata, _ := n.Params.Get("pgdata")
	for _, r := range postgresql.Resources(c) {
		if r.ConfiguredID() != n.ID && path.Clean(c.Params(r, nil).Get("pgdata")) == path.Clean(pgdata) &&
			r.Top().CloneMax+len(n.NodesIn(c)) > len(members(c)) {
			return r.ConfiguredID()
		}
	}
	return ""
}

func members(c *model.Cluster) (names []string) {
	for _, n := range c.Nodes {
		if n.Kind == model.Member {
			names = append(names, n.Name)
		}
	}
	return names
}

// locate limits a resource and its probes to the database's nodes. The agent does not run on remote nodes.
func (n New) locate(doc *cib.Document, id string, now time.Time) (out report.List) {
	target, exclusive := constraint.Target{Name: id}, edit.Pairs{{Name: "resource-discovery", Value: "exclusive"}}
	if len(n.Nodes) == 0 {
		return resource.KeepOnClusterNodes(doc, id, now)
	}
	for _, node := range n.Nodes {
		out = append(out, constraint.AddLocation(doc, constraint.NewLocation{Node: node, Score: "0", Target: target, Options: exclusive,
			ID: edit.NewIDs(doc).Unique(edit.SanitizeID(id + "-on-" + node))}, false)...)
	}
	return out
}

// addAddress adds the virtual IP. Its ordering is not symmetrical, because a demotion need not wait for its stop.
func (n New) addAddress(doc *cib.Document, clone string, agent metadata.Agent, isOptOut bool, now time.Time) report.List {
	id := n.AddressID()
	params, _ := resource.AddressParams(n.IP) // check has parsed it
	out := resource.Create(doc, resource.New{ID: id, Agent: agent, Attributes: params})
	if out.Failed() {
		return out
	}
	if !isOptOut {
		out = append(out, n.locate(doc, id, now)...)
	}
	order := edit.Pairs{{Name: "first-action", Value: "promote"}, {Name: "then-action", Value: "start"}, {Name: "symmetrical", Value: "false"}}
	out = slices.Concat(out,
		constraint.AddColocation(doc, constraint.NewColocation{Resource: id, With: clone, WithRole: "Promoted", Score: "INFINITY"}, false),
		constraint.AddOrder(doc, clone, id, order, false))
	if agentParams, _ := n.params(); len(agentParams.PgBouncers) > 0 { // their last transactions need the address
		stopLast := edit.Pairs{{Name: "first-action", Value: "demote"}, {Name: "then-action", Value: "stop"},
			{Name: "kind", Value: "Optional"}, {Name: "symmetrical", Value: "false"}}
		out = append(out, constraint.AddOrder(doc, clone, id, stopLast, false)...)
	}
	return out
}

// removePermanentScores removes the promotion scores that an agent such as pgsqlms has left. They would apply whenever
// this agent has not set its own.
func removePermanentScores(doc *cib.Document, id string) report.List {
	var nodes []string
	for _, node := range cib.Nodes(doc) {
		for _, pair := range cib.OwnPairs(node, cib.InstanceAttributes) {
			if strings.TrimPrefix(cib.Name(pair), promotionclaim.ReplacedPrefix) == "master-"+id {
				pair.Parent().RemoveChild(pair)
				nodes = append(nodes, cib.NodeName(node))
			}
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	return report.List{report.NewInfo("POSTGRESQL_SCORES_REMOVED",
		fmt.Sprintf("Removing the permanent promotion scores of an earlier '%s' from %s", id, report.Quote(slices.Compact(nodes))))}
}

func (n New) reportingNodes() []string {
	value, _ := n.Params.Get("reporting_nodes")
	return postgresql.ReportingNodes(value)
}

// IsPair reports whether only one standby could confirm the primary's commits. A reporting standby confirms none.
func (n New) IsPair(c *model.Cluster) bool {
	isReporting := func(node string) bool { return slices.Contains(n.reportingNodes(), node) }
	return len(slices.DeleteFunc(slices.Clone(n.NodesIn(c)), isReporting)) == 2
}

// explainMode says what the loss of a node means, if that is not just a failover.
func (n New) explainMode(c *model.Cluster) report.List {
	const code = "POSTGRESQL_SYNCHRONOUS_MODE"
	p, _ := n.params() // check has parsed them
	switch {
	case p.Mode == postgresql.Never:
		return report.List{report.NewWarning(code, "With synchronous=never, a failover can lose acknowledged commits")}
	case n.IsPair(c) && p.Mode == postgresql.Always:
		return report.List{report.NewWarning(code, fmt.Sprintf("With two instances and synchronous=always, commits wait while "+
			"either node is down. With 'pcs resource update %s synchronous=if-possible', the primary continues alone, but the "+
			"other node cannot take over until it has caught up", n.ID))}
	case n.IsPair(c):
		return report.List{report.NewInfo(code, "With two instances and synchronous=if-possible, the primary continues alone "+
			"while the other node is down. Those commits have only one copy, and the other node cannot take over until it has "+
			"caught up")}
	}
	return nil
}

// IsValidID reports whether id can be that of a database's primitive. The agent uses it in the names of files.
func IsValidID(id string) bool {
	return id != "" && id == edit.SanitizeID(id) && !strings.Contains(id, ":")
}
