package doctor

import (
	"gpcs/internal/status/service"
)

// checkClientTests returns a finding for each service that runs, but fails its client test. The other checks report why a service does not run.
func checkClientTests(in Cluster) (found []Finding) {
	if len(in.State.ClientTests)+len(in.State.Outages) == 0 {
		return nil
	}
	services, err := service.Current(service.Cluster{CIB: in.CIB, Now: in.Now, ClientTests: in.State.ClientTests, Outages: in.State.Outages})
	if err != nil {
		return []Finding{Incomplete("cannot read the CIB: " + err.Error())}
	}
	for _, s := range services {
		if s.Test == nil || s.Test.Error == "" || s.Nodes == nil {
			continue
		}
		f := newFinding(Warning, ClientTestUnconfirmed, "%s runs, but has never responded to another node", s.Name).
			withFix("%s", service.UnconfirmedTestRemedy(*s.Test))
		if s.Test.HasPassed {
			f = newFinding(Error, ServiceUnreachable, "%s runs, but no longer responds to another node", s.Name).
				withFix("check the service, its log and the firewall on %s", joinNames(s.Nodes))
		}
		found = append(found, f.forResource(s.Name).onNodes(s.Nodes...).withEvidence("%s cannot use %s: %s", s.Test.Node, s.Test.Target, s.Test.Error))
	}
	return found
}
