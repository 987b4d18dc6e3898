package diagnostics

import (
	"encoding/json"
	"path"

	"gpcs/internal/api"
)

// VerdictFile is the name of the file that holds a node's Verdict.
const VerdictFile = "services.json"

// Verdict is what one node says about the services when it contributes to a report.
type Verdict struct {
	Node      string               `json:"-"`
	IsQuorate bool                 `json:"quorate"`
	Services  []api.ServiceVerdict `json:"services"`
	Witness   *api.Witness         `json:"witness,omitempty"`
}

// bestVerdict returns the verdict of the first node that has quorum, or else of the first node that has sent one, or nil.
func bestVerdict(files map[string][]byte, nodes []string) (best *Verdict) {
	for _, node := range nodes {
		v := &Verdict{Node: node}
		if json.Unmarshal(files[path.Join(node, VerdictFile)], v) == nil && (best == nil || v.IsQuorate && !best.IsQuorate) {
			best = v
		}
	}
	return best
}
