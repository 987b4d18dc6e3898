package doctor

import (
	"strings"
	"testing"

	"gpcs/internal/api"
)

func TestCheckBMCIdentities(t *testing.T) {
	const one, two = "00112233445566778899aabbccddeeff", "4c4c4544004e35108032b4c04f4d5931"
	zeros := strings.Repeat("0", 32)
	for name, c := range map[string]struct {
		guid, ofNode1, ofNode2 string
		isWrong                bool
	}{
		"its own node":              {two, one, two, false},
		"another node":              {one, one, two, true},
		"in the order of SMBIOS":    {"33221100554477668899aabbccddeeff", one, two, true},
		"in the order of IPMI":      {"ffeeddccbbaa99887766554433221100", one, two, true},
		"an unrelated GUID":         {"0123456789abcdef0123456789abcdef", one, two, false},
		"a GUID of both nodes":      {one, one, one, false},
		"a target without facts":    {one, one, "", false},
		"a placeholder of one node": {zeros, zeros, two, false},
		"not a GUID":                {"x", "x", two, false},
	} {
		nodes := []Node{
			{Name: "node1", Facts: &api.NodeFacts{MachineIDs: []string{c.ofNode1}},
				Readiness: api.Readiness{BMCs: []api.BMCFact{{Device: "bmc2", Target: "node2", GUID: c.guid}}}},
			{Name: "node2", Facts: &api.NodeFacts{MachineIDs: strings.Fields(c.ofNode2)}},
		}
		if found := checkBMCIdentities(nodes); (len(found) > 0) != c.isWrong {
			t.Errorf("%s: findings = %+v, want one: %t", name, found, c.isWrong)
		}
	}
}
