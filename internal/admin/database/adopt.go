package database

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
)

// Adoption lists what must happen before the data of one node is the database. Steps has the other nodes.
type Adoption struct {
	Plan
	Chosen Finding
	// UsedTimeline is the highest timeline ID that the record or an inspected node has.
	UsedTimeline uint32
}

func (d *Database) resource() *model.Resource {
	resources := postgresql.Resources(d.model)
	return resources[slices.IndexFunc(resources, func(r *model.Resource) bool { return r.ConfiguredID() == d.Primitive })]
}

// Locate returns the parameters that select the server after a change of some of them, and whether any gets a new value.
func (d *Database) Locate(changes edit.Pairs) (params edit.Pairs, isChanged bool) {
	current := d.model.Params(d.resource(), nil)
	for _, name := range []string{"pgdata", "bindir", "system_user"} {
		value, ok := changes.Get(name)
		if !ok {
			value = current.Get(name)
		}
		params, isChanged = params.With(name, value), isChanged || value != current.Get(name)
	}
	return params, isChanged
}

// CheckAdoption returns an error unless the database is stopped and stays so, and the node could be asked to recover its data.
func (d *Database) CheckAdoption(node string) error {
	if err := d.checkNode(node); err != nil {
		return err
	}
	if r := d.resource(); r.TargetRole != model.RoleStopped && r.Top().TargetRole != model.RoleStopped {
		if d.Node(node).Status.State == postgresql.Streaming {
			return fmt.Errorf("%s is a streaming standby. To make it the primary without a loss, run 'pcs resource switchover %s %[1]s'", node, d.Top)
		}
		return fmt.Errorf("it is not disabled. Run 'pcs resource disable %s --wait' first, which stops all of its servers", d.Top)
	}
	return d.CheckStopped()
}

// NodesWithCopies returns the online nodes whose data directory belongs to the database. starting has the nodes on which
// the cluster would start an instance. Any other node can have an unrelated server at the same path.
func (d *Database) NodesWithCopies(starting []string) (nodes []string) {
	for _, n := range d.Nodes {
		if n.Online && (slices.Contains(starting, n.Name) || d.HasFailed(n.Name) || d.Record.Names(n.Name)) {
			nodes = append(nodes, n.Name)
		}
	}
	return nodes
}

// PlanAdoption decides how the data on a node replaces the database. findings must include that node.
func (d *Database) PlanAdoption(node string, findings []Finding) (a Adoption, err error) {
	a.Node, a.UsedTimeline = node, d.Record.Timeline.ID
	a.Chosen = findings[slices.IndexFunc(findings, func(f Finding) bool { return f.Node == node })]
	if err := checkInstallations(d.model, findings, "Install the same major version, or set bindir"); err != nil {
		return a, err
	}
	if err := checkAdoptable(a.Chosen); err != nil {
		return a, err
	}
	a.Losses = []string{d.describeLoss(a.Chosen)}
	if a.Chosen.Kind == postgresql.OfStandby && a.Chosen.RecoveryTarget == "" && d.Node(node).IsReporting {
		a.Losses = append(a.Losses, node+" has no recovery target, so it replays all of its WAL, including any that it has delayed")
	}
	var slots postgresql.Names
	for _, f := range findings {
		slots = slots.With(postgresql.NamesOf(f.Slots))
	}
	if a.Chosen.IsRestored || a.Chosen.RecoveryTarget == "" { // a standby with a target drops its slots
		slots = slots.Without(postgresql.NamesOf(a.Chosen.Slots))
	}
	if slots != "" {
		a.warn("%s will lack these replication slots, which you must create again for their consumers: %s", node, strings.Join(slots.List(), ", "))
	}
	for _, f := range findings {
		a.UsedTimeline = max(a.UsedTimeline, f.HighestTimeline)
		step := Step{f, f.Node != node && f.Kind != postgresql.Empty}
		switch {
		case f.Skipped != "":
			a.warn("%s was not inspected: %s. Its instance moves the old data aside, or asks for 'pcs postgresql rebuild'", f.Node, f.Skipped)
			continue
		case step.MovesAside:
			a.Replaced = append(a.Replaced, f.Node)
		}
		if err := a.assessData(step); err != nil {
			return a, err
		}
		if f.Node != node { // an empty node only stores the new record
			a.Steps = append(a.Steps, step)
		}
	}
	for _, n := range d.Nodes {
		if !n.Online && (d.Instances > len(findings) || d.Record.Names(n.Name)) {
			a.warn("%s is offline, and keeps its old data until it has rejoined. Start it only while %s is online", n.Name, node)
		}
	}
	d.assessNewFiles(&a, findings)
	return a, nil
}

// assessNewFiles warns if clients or standbys could not connect, as with the new configuration of an upgrade. That is no
// reason to keep the database down.
func (d *Database) assessNewFiles(a *Adoption, findings []Finding) {
	var virtualIPs []netip.Prefix
	for _, ip := range postgresql.VirtualIPs(d.model, d.Primitive) {
		virtualIPs = append(virtualIPs, netip.PrefixFrom(ip, ip.BitLen()))
	}
	a.assessReachability(findings, virtualIPs, postgresql.ReportingNodes(d.model.Params(d.resource(), nil).Get("reporting_nodes")))
	a.Warnings = slices.Concat(a.Warnings, a.Obstacles, a.Unready)
}

// checkAdoptable returns an error unless the data can become a primary.
func checkAdoptable(f Finding) error {
	switch {
	case f.Skipped != "":
		return fmt.Errorf("%s cannot be inspected: %s", f.Node, f.Skipped)
	case f.Kind == postgresql.Empty || f.Kind == postgresql.Unused:
		return fmt.Errorf("%s has no used database in %s. If the data is in another directory, add pgdata=", f.Node, f.DataDir)
	case f.System == "" || !f.Data().IsUsed() && !f.IsRestored && !f.IsRecovering:
		return fmt.Errorf("the data in %s on %s is incomplete, or does not belong to PostgreSQL %s. Complete the restore or the "+
			"upgrade, or set bindir", f.DataDir, f.Node, f.Version)
	case f.HasMinimalWAL:
		return fmt.Errorf("on %s, %w", f.Node, postgresql.ErrMinimalWAL)
	case f.Upstream != "":
		return errors.New("the server on " + f.Node + " still streams from a primary outside the cluster. Shut that primary down first")
	}
	return nil
}

// describeLoss says which commits are given up.
func (d *Database) describeLoss(f Finding) string {
	switch r := d.Record; {
	case f.RecoveryTarget != "":
		return fmt.Sprintf("All commits after the recovery target (%s) are given up", f.RecoveryTarget)
	case f.IsRestored:
		return "The backup has no recovery target. It is recovered to the end of the archive, and all commits that the archive lacks are given up"
	case r.HasPrimary() && f.System != r.System:
		return fmt.Sprintf("The data on %s has another system identifier, as after pg_upgrade. All commits that it lacks are given up. "+
			"The last primary was %s", f.Node, r.Primary)
	case r.HasPrimary() && f.Timeline > r.Timeline.ID:
		return fmt.Sprintf("%s has begun timeline %d at %s. All commits of the last primary %s after that position are given up",
			f.Node, f.Timeline, f.Data().Timeline.Begin, r.Primary)
	case r.HasPrimary():
		return fmt.Sprintf("All commits that %s lacks are given up. Its WAL ends at %s on timeline %d. The last primary %s had reached "+
			"at least %s on timeline %d", f.Node, f.Data().End, f.Timeline, r.Primary, max(r.Final, r.Confirmed, r.Timeline.Begin), r.Timeline.ID)
	}
	return "All commits that " + f.Node + " lacks are given up"
}
