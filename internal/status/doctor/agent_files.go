package doctor

import (
	"gpcs/internal/api"
	"gpcs/internal/status/finding"
)

// checkAgentFiles finds the agents whose files differ between the nodes. All nodes must have facts.
func checkAgentFiles(nodes []Node) (found []finding.Finding) {
	var agents []api.FileFact
	digests, keys := map[string]*variants{}, []string{}
	for _, n := range nodes {
		for _, f := range n.Facts.AgentFiles {
			if digests[f.Path] == nil {
				agents, digests[f.Path] = append(agents, f), &variants{}
			}
			digests[f.Path].add(f.Digest, n.Name)
			keys = appendNew(keys, n.Facts.KeyDigest)
		}
	}
	for _, a := range agents {
		if len(digests[a.Path].values) > 1 && len(keys) == 1 { // the digests depend on the cluster key
			f := finding.AgentDiffers.Warningf("The agent %s differs between the nodes", a.Path).ForResource(a.Resource)
			found = append(found, digests[a.Path].describe(f, true).WithFix("install the same version of the agent on all nodes"))
		}
	}
	return found
}
