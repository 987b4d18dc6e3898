package doctor

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/status/finding"
)

// CheckPacemakerHost returns the findings about the one node of a Pacemaker cluster on which the doctor runs, and a note on
// what it cannot examine there. n.Facts is nil if the node's name is unknown.
func CheckPacemakerHost(n Node, now time.Time) []finding.Finding {
	scope := finding.CheckIncomplete.Notef("The cluster is Pacemaker's, so some checks were omitted").
		WithEvidence("no agent was run, and neither the network nor the fence devices were tested").
		WithEvidence("the files of the other nodes were not read").
		WithFix("run 'pcs doctor' on each node")
	if n.Facts == nil {
		return []finding.Finding{scope.WithEvidence("this host's files were not checked, because its node name is unknown")}
	}
	found := slices.Concat(checkSystem(n, now), checkResourceNeeds(n))
	for _, f := range n.Facts.Files {
		if f.Missing && strings.Contains(f.Parameter, "conf") { // other files may be created when the resource starts
			found = append(found, finding.FileMissing.Warningf("The file %s (parameter %s of resource %s) does not exist", f.Path, f.Parameter, f.Resource).
				OnNodes(n.Name).ForResource(f.Resource).WithEvidence("%s may run on %s", f.Resource, n.Name).
				WithFix("create the file, or correct the parameter"))
		}
	}
	for i := range found {
		found[i].Repair = nil
	}
	return append(found, scope)
}
