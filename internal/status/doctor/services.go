package doctor

import (
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/service"
)

// checkClientTests returns a finding for each service that runs, but fails its client test. The other checks report why a service does not run.
func checkClientTests(in Cluster) (found []finding.Finding) {
	if len(in.State.ClientTests)+len(in.State.Outages) == 0 {
		return nil
	}
	services, err := service.Current(service.Cluster{CIB: in.CIB, Now: in.Now, ClientTests: in.State.ClientTests, Outages: in.State.Outages})
	if err != nil {
		return []finding.Finding{Incomplete("cannot read the CIB: " + err.Error())}
	}
	for _, s := range services {
		if s.Test == nil || s.Test.Error == "" || s.Nodes == nil {
			continue
		}
		f := finding.ClientTestUnconfirmed.Warningf("%s runs, but has never responded to another node", s.Name).
			WithFix("%s", service.UnconfirmedTestRemedy(*s.Test))
		if s.Test.HasPassed {
			f = finding.ServiceUnreachable.Errorf("%s runs, but no longer responds to another node", s.Name).
				WithFix("check the service, its log and the firewall on %s", joinNames(s.Nodes))
		}
		found = append(found, f.ForResource(s.Name).OnNodes(s.Nodes...).WithEvidence("%s cannot use %s: %s", s.Test.Node, s.Test.Subject(), s.Test.Error))
	}
	return found
}

// checkBlockedDatabases returns a finding for each database whose primary runs, but blocks commits or refuses new clients. It skips those
// whose outage is in reported.
func checkBlockedDatabases(in Cluster, c *model.Cluster, reported []finding.Finding) (found []finding.Finding) {
	if len(postgresql.Resources(c)) == 0 {
		return nil
	}
	services, _ := service.Current(service.Cluster{CIB: in.CIB, Now: in.Now}) // c was read from the same CIB
	for _, s := range services {
		isSameOutage := func(f finding.Finding) bool {
			return (f.Code == finding.CommitsBlocked || f.Code == finding.ServiceUnreachable) && (f.Resource == s.Name || slices.Contains(s.Resources, f.Resource))
		}
		if s.BlockedSinceMS != 0 && !slices.ContainsFunc(reported, isSameOutage) {
			found = append(found, finding.ServiceUnreachable.Errorf("%s runs, but does not serve its clients", s.Name).ForResource(s.Name).
				OnNodes(s.Nodes...).WithEvidence("%s", s.Reason).WithFix("%s", s.Remedy))
		}
	}
	return found
}
