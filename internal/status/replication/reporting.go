package replication

import (
	"fmt"

	"gpcs/internal/agent/postgresql"
)

// checkReportingNodes reports the names in reporting_nodes that do not have the intended effect.
func (r *reader) checkReportingNodes() {
	id := r.db.ID
	correct := fmt.Sprintf("correct the list with 'pcs resource update %s reporting_nodes=...'", id)
	for _, name := range postgresql.ReportingNodes(r.model.Params(r.resource, nil).Get("reporting_nodes")) {
		p := Problem{Kind: ReportingConflict, Node: name, Summary: fmt.Sprintf("%s is not a reporting standby of %s", name, id)}
		switch {
		case r.model.Node(name) == nil:
			p.Node, p.Summary = "", fmt.Sprintf("reporting_nodes of %s has an unknown name", id)
			p.Detail, p.Steps = fmt.Sprintf("%q is not a cluster node", name), []string{correct}
		case name == r.db.Primary:
			p.Detail, p.Steps = "it is the primary", []string{"pcs resource switchover " + r.db.Clone, correct}
		case r.db.Primary != "" && len(r.cluster.Record.Standbys) == 1 && r.cluster.Record.Standbys[0] == name:
			p.Detail, p.Steps = "commits wait for it until another standby is synchronous", []string{"start or add another standby", correct}
		default:
			continue
		}
		r.report(p)
	}
}
