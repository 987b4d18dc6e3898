package warning

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
	"gpcs/internal/status/remedy"
)

// sharedBMCWarnings warns about each fence device whose BMC the configuration assigns to several nodes.
func sharedBMCWarnings(doc *cib.Document, now time.Time) (out []configWarning) {
	members := cib.ClusterNodeNames(doc)
	for _, d := range fence.DevicesOf(doc, now.Unix()).On("") {
		at := slices.IndexFunc(members, func(node string) bool { return d.SharedBMCNodes(node) != nil })
		if at < 0 {
			continue
		}
		out = append(out, configWarning{
			code: "BMC_FOR_SEVERAL_NODES",
			problem: fmt.Sprintf("The BMC of fence device '%s' controls one machine, but is configured for several nodes (%s). "+
				"It fences none of them, unless it reports which one it controls", d.ID, fence.Abbreviate(d.SharedBMCNodes(members[at]))),
			remedy: remedy.Advise("give each node its own device, with the address of its BMC and only that node in pcmk_host_list"),
		})
	}
	return out
}
