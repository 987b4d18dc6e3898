package console

import (
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

// RequireStatus returns an error if ACLs hide the cluster's status, without which all nodes would appear to be down.
func RequireStatus(state api.State, doc *cib.Document) error {
	if state.IsPartial && len(cib.NodeStates(doc)) == 0 {
		return Fail("ACLs hide the status of the cluster from you. Ask for a role that may read /cib/status")
	}
	return nil
}

// ForAnalysis returns the live CIB in the form from which a command may predict or explain the cluster's actions.
func (c *Call) ForAnalysis(state api.State, doc *cib.Document) (*cib.Document, error) {
	if !state.IsPartial {
		return doc, nil
	}
	if err := RequireStatus(state, doc); err != nil {
		return nil, err
	}
	c.Report(report.NewWarning("PARTIAL_CONFIGURATION", "ACLs hide resources or constraints from you, so their effects are not considered"))
	return decisions.WithoutHiddenResources(doc), nil
}
