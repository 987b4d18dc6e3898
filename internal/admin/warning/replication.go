package warning

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/remedy"
)

// replicationWarnings warns about each clone that lacks an option without which its agent does not replicate.
func replicationWarnings(doc *cib.Document, now time.Time) (out []configWarning) {
	// A primitive with a template has no agent of its own.
	mayMiss := func(e *cib.Element) bool { return cib.AgentOf(e).Has(model.MayMissOption) }
	if !slices.ContainsFunc(cib.AllPrimitives(doc), mayMiss) && !slices.ContainsFunc(doc.Configuration().FindElements("resources/template"), mayMiss) {
		return nil
	}
	c, err := model.UnpackConfiguration(doc, now.Unix())
	if err != nil {
		return nil // the scheduler reports that
	}
	seen := map[model.MissingOption]bool{}
	for _, r := range c.All {
		if o, isMissing := r.MissingOption(); isMissing && !seen[o] {
			seen[o] = true
			out = append(out, configWarning{"CLONE_CANNOT_REPLICATE",
				fmt.Sprintf("Resource '%s': the agent %s needs %s=%s to replicate, so a failover can lose data", o.Owner, r.Type, o.Name, o.Value),
				remedy.After("To fix that, run", remedy.Meta(o.Owner, false, o.Name, o.Value)).Or(remedy.Advise("Set that meta attribute"))})
		}
	}
	return out
}
