package doctor

import (
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/status/finding"
)

// This file selects the findings that put a service at risk; see service.Cluster.Errors.

// ConfigurationErrors returns the errors about resources that CheckConfiguration finds without the cluster's state.
func ConfigurationErrors(in Cluster) []api.Finding {
	in.State = nil
	return unacceptedErrors(in.CIB, CheckConfiguration(in))
}

// HostErrors returns the errors about the prerequisites of a node's resources.
func HostErrors(doc *cib.Document, n Node) []api.Finding {
	return unacceptedErrors(doc, checkResourceNeeds(n))
}

func unacceptedErrors(doc *cib.Document, findings []finding.Finding) (list []api.Finding) {
	const limit = 50 // each member receives the list
	findings = slices.DeleteFunc(findings, func(f finding.Finding) bool { return f.Severity != finding.Error || f.Resource == "" })
	if len(findings) == 0 {
		return nil
	}
	acceptances := readAcceptances(doc)
	for _, f := range findings {
		if rest, _ := acceptances.split(f); len(rest) > 0 && len(list) < limit {
			list = append(list, f.API())
		}
	}
	return list
}

// IsErrorAccepted reports whether the administrator has accepted an error about a resource.
func IsErrorAccepted(doc *cib.Document, f api.Finding) bool {
	return readAcceptances(doc)[Acceptance{finding.Code(f.Code), f.Resource}.Key()] != ""
}
