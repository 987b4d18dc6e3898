package helper

import (
	"fmt"
	"strconv"

	"gpcs/internal/cib"
)

// maxFencingLevel is the highest index that a fencing level can have.
const maxFencingLevel = 9

// FencingLevelWarnings returns a warning of crm_verify for each fencing level with an invalid index.
func FencingLevelWarnings(doc *cib.Document) []string {
	topology := doc.Find("fencing-topology")
	if topology == nil {
		return nil
	}
	var warnings []string
	for _, level := range topology.SelectElements("fencing-level") {
		text := cib.Value(level, "index")
		if index, err := strconv.Atoi(text); err != nil || index < 1 || index > maxFencingLevel {
			warnings = append(warnings, fmt.Sprintf("warning: Fencing level %s has invalid index %s (allowed values are 1-%d)",
				cib.ID(level), text, maxFencingLevel))
		}
	}
	return warnings
}
