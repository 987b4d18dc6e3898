package database

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
)

// Plan lists what must happen on the nodes before a new database can start. Its texts have no final period.
type Plan struct {
	Source
	// Steps ends with the source, so that its server keeps running if another node fails.
	Steps []Step
	// Losses describes the effects on used data, which need consent.
	Losses   []string
	Warnings []string
	// Obstacles describes what would keep clients or standbys from connecting to the first primary. The administrator must override it.
	Obstacles []string
	// Unready describes what would keep a standby from serving the primary's clients, and thus from becoming ready.
	Unready []string
	// IsClosed is true if a warning or an obstacle says that clients cannot connect to the first primary.
	IsClosed bool
	// IsDelayed is true if the cluster cannot start all instances now.
	IsDelayed bool
}

// Step is the preparation of one node.
type Step struct {
	Finding
	MovesAside bool
}

// Description returns an imperative phrase, or "" if there is nothing to do.
func (s Step) Description() string {
	var parts []string
	if s.IsRunning {
		parts = append(parts, "stop PostgreSQL")
	}
	for _, name := range s.StartedBy {
		if path.IsAbs(name) {
			parts = append(parts, "write 'manual' into "+name)
		} else {
			parts = append(parts, "disable "+name)
		}
	}
	if s.MovesAside {
		parts = append(parts, "move "+s.DataDir+" aside")
	}
	return strings.Join(parts, ", ")
}

// NodesIn returns the nodes that are to run the database.
func (n New) NodesIn(c *model.Cluster) []string {
	if len(n.Nodes) > 0 {
		return n.Nodes
	}
	return members(c)
}

// Plan decides how the servers in findings become the database. If isCIBOnly is true, as in a batch, the plan has no steps.
// The agent then stops and disables the servers when it first starts.
func (n New) Plan(c *model.Cluster, findings []Finding, isCIBOnly bool) (p Plan, err error) {
	findings = slices.Clone(findings)
	for i, f := range findings { // PostgreSQL may be installed before such a node runs resources
		if f.Problem != "" && f.DataDir == "" && whyNoStart(c, f.Node) != "" {
			p.warn("On %s, %s", f.Node, f.Problem)
			findings[i] = Finding{Node: f.Node, Skipped: f.Problem}
		}
	}
	if err := checkInstallations(c, findings, "Install the same major version, or select the nodes with nodes="); err != nil {
		return p, err
	}
	if p.Source, err = ChooseSource(findings, n.From); err != nil {
		return p, err
	}
	if err := p.Source.checkPromotable(findings); err != nil {
		return p, err
	}
	var last []Step
	for _, f := range findings {
		if reason := whyNoStart(c, f.Node); reason != "" {
			p.IsDelayed = true
			p.warn(delayedStart, f.Node, reason)
		} else if f.Skipped != "" {
			p.warn("%s was not inspected: %s. Stop and disable PostgreSQL there. If it has other data, no node is promoted",
				f.Node, f.Skipped)
		}
		step := Step{f, slices.Contains(p.Replaced, f.Node)}
		if err := p.assessData(step); err != nil {
			return p, err
		}
		switch isLeftAlone := isCIBOnly || c.Config.Maintenance || c.Node(f.Node).Maintenance; {
		case isLeftAlone && step.MovesAside:
			return p, fmt.Errorf("the data on %s cannot be moved aside in maintenance mode, in a batch or in a change "+
				"that can be rolled back", f.Node)
		case isLeftAlone && f.IsRunning:
			p.warn("PostgreSQL is running on %s. The cluster stops it, and may record that as a failure. "+
				"A rollback or an undo leaves the server stopped", f.Node)
		case isLeftAlone || step.Description() == "":
		case f.Node == p.Node:
			last = []Step{step}
		default:
			p.Steps = append(p.Steps, step)
		}
	}
	p.Steps = append(p.Steps, last...)
	p.assessReachability(findings, n.virtualIPs(), n.reportingNodes())
	return p, nil
}

func (p *Plan) warn(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

// assessData adds what happens to the data of one node.
func (p *Plan) assessData(s Step) error {
	hasUnloggedData := s.Kind == postgresql.OfPrimary && s.UnloggedBytes > 0
	switch {
	case s.MovesAside && s.Immovable != "":
		return fmt.Errorf("the data on %s cannot be moved aside, because %s. Move it yourself", s.Node, s.Immovable)
	case s.MovesAside:
		p.Losses = append(p.Losses, fmt.Sprintf("The data on %s is replaced by a copy from %s, and kept next to or inside %s, as *.replaced-TIME",
			s.Node, p.Node, s.DataDir))
	case hasUnloggedData && s.KeepsUnlogged:
		p.warn("The unlogged tables on %s (%s) are emptied whenever another node becomes the primary. "+
			"To keep their rows, run ALTER TABLE ... SET LOGGED", s.Node, sizeText(s.UnloggedBytes))
	case hasUnloggedData:
		p.Losses = append(p.Losses, fmt.Sprintf("The unlogged tables on %s (%s) are emptied, now and at every failover. "+
			"To keep their rows, run ALTER TABLE ... SET LOGGED first", s.Node, sizeText(s.UnloggedBytes)))
	case s.Kind == postgresql.Unused && s.Node != p.Node && s.Immovable != "":
		p.warn("%s cannot copy the database until you have emptied its data directory, because %s", s.Node, s.Immovable)
	}
	return nil
}

// whyNoStart returns what keeps the cluster from starting anything on a node, or "".
func whyNoStart(c *model.Cluster, name string) string {
	switch node := c.Node(name); {
	case !node.Online:
		return "it is offline"
	case node.Standby:
		return "it is in standby"
	case node.Maintenance || c.Config.Maintenance:
		return "it is in maintenance mode"
	case !c.Quorate:
		return "the cluster has no quorum"
	case c.Config.StopAll:
		return "stop-all-resources is set"
	}
	return ""
}

// checkInstallations returns an error unless the agent can run all inspected servers as one database. versionAdvice is the
// remedy for different versions.
func checkInstallations(c *model.Cluster, findings []Finding, versionAdvice string) error {
	inspected := slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return f.Skipped != "" })
	for _, f := range inspected {
		if f.Problem != "" {
			return fmt.Errorf("on %s, %s", f.Node, f.Problem)
		}
		if first := inspected[0]; f.Version != first.Version {
			return fmt.Errorf("%s has PostgreSQL %s, but %s has %s. %s", first.Node, first.Version, f.Node, f.Version, versionAdvice)
		}
		for _, r := range c.Node(f.Node).Active {
			if !r.Removed && managesServer(c, r, f) {
				return fmt.Errorf("the resource '%s' already manages PostgreSQL on %s. Delete that resource first",
					r.ConfiguredID(), f.Node)
			}
		}
	}
	return nil
}

// managesServer reports whether a resource with another agent manages the server that was found.
func managesServer(c *model.Cluster, r *model.Resource, f Finding) bool {
	if r.Class == "ocf" {
		dir := path.Clean(cmp.Or(c.Params(r, c.Node(f.Node)).Get("pgdata"), "/var/lib/pgsql/data"))
		return r.Has(trait.ManagesPGData) && (dir == f.DataDir || dir == f.ConfigDir)
	}
	name := strings.TrimSuffix(r.Type, ".service")
	return f.Unit == name+".service" || strings.HasPrefix(f.Unit, name+"@")
}
