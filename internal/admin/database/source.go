package database

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/printable"
)

// Finding is the result of inspecting one node.
type Finding struct {
	Node string
	// Skipped says why the node was not inspected. The Installation is then empty.
	Skipped string
	postgresql.Installation
}

// String describes the data and the server of an inspected node on one line.
func (f Finding) String() string {
	parts := []string{map[postgresql.DataKind]string{
		postgresql.Empty: "no database", postgresql.Unused: "unused database", postgresql.OfPrimary: "used database",
		postgresql.OfStandby: "standby database", postgresql.Incomplete: "incomplete or unreadable data",
	}[f.Kind] + " in " + f.DataDir, "PostgreSQL " + f.Version}
	if f.IsRestored {
		parts[0] = "restored backup in " + f.DataDir
	}
	if f.Data().IsUsed() || f.IsRestored {
		parts = append(parts, sizeText(f.SizeBytes), "last checkpoint "+f.Checkpoint)
	}
	if f.IsRunning {
		parts = append(parts, "running")
	}
	if f.Data().IsUsed() && len(f.Databases) > 0 {
		parts = append(parts, "databases: "+strings.Join(f.Databases, ", "))
	}
	return printable.Line(f.Node + ": " + strings.Join(parts, ", "))
}

func sizeText(bytes int64) string {
	if bytes < 1<<20 {
		return fmt.Sprintf("%d kB", bytes>>10)
	}
	return fmt.Sprintf("%d MB", bytes>>20)
}

// Source says whose data becomes the database.
type Source struct {
	// Node is empty if that depends on a node that was not inspected.
	Node string
	// Replaced lists the nodes whose used data must be moved aside before the agent promotes Node.
	Replaced []string
}

// ChooseSource predicts the agent's first election. from is the administrator's choice, or "". Used data is replaced only
// in favour of used data that has been both chosen and inspected.
func ChooseSource(findings []Finding, from string) (s Source, err error) {
	var nodes []postgresql.NodeData
	for _, f := range findings {
		if f.Skipped == "" {
			nodes = append(nodes, postgresql.NodeData{Node: f.Node, Data: f.Data()})
		}
	}
	chosen := slices.IndexFunc(nodes, func(n postgresql.NodeData) bool { return n.Node == from })
	if chosen >= 0 && nodes[chosen].IsUsed() {
		s.Node = from
		for _, n := range nodes {
			if winner, _ := postgresql.FirstPrimary([]postgresql.NodeData{nodes[chosen], n}, from); winner != from {
				s.Replaced = append(s.Replaced, n.Node)
			}
		}
		return s, nil
	}
	s.Node, err = postgresql.FirstPrimary(nodes, from)
	isComplete := len(nodes) == len(findings)
	switch {
	case err != nil && from == "":
		return s, fmt.Errorf("%w. Add from=NODE to name the node whose data becomes the database", err)
	case err != nil:
		return s, fmt.Errorf("%w. Name another node, or move the unwanted data directory aside", err)
	case s.Node == "" && isComplete:
		return s, errors.New("no node has a database. Create one on one node, with 'postgresql-setup --initdb' or 'pg_createcluster'")
	case from != "" && chosen < 0, from == "" && !isComplete && !slices.ContainsFunc(nodes, postgresql.NodeData.IsUsed):
		s.Node = ""
	}
	return s, nil
}

// checkPromotable returns an error if the first primary could not start, or would not be the only primary.
func (s Source) checkPromotable(findings []Finding) error {
	for _, f := range findings {
		runsItsPrimary := func(other Finding) bool {
			return other.IsRunning && other.Kind != postgresql.OfStandby && other.System == f.System &&
				other.Data().Timeline == f.Data().Timeline
		}
		switch {
		case slices.Contains(s.Replaced, f.Node):
		case f.HasMinimalWAL && (f.Node == s.Node || f.Data().IsUsed()):
			return fmt.Errorf("on %s, %w", f.Node, postgresql.ErrMinimalWAL)
		case f.Upstream != "" && !slices.ContainsFunc(findings, runsItsPrimary):
			return fmt.Errorf("the standby on %s still streams from %s, and no inspected node runs its primary, so two "+
				"servers could accept writes. To move the database into the cluster, first shut down that primary and "+
				"any standby in between, and keep them from starting again", f.Node, printable.Line(f.Upstream))
		}
	}
	return nil
}
