package history

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// Reapply makes the change from before to after in doc, which has changed since before. Node attributes and cluster
// properties that have changed keep their newer values, because agents store their state there. After any other
// conflict, Reapply returns false and does not modify doc.
func Reapply(doc, before, after *cib.Document) bool {
	const configuration = root + "/configuration"
	r := reversal{next: doc.Copy()}
	r.attributes(root, r.next.Root(), configRoot(before), configRoot(after))
	r.element(configuration, r.next.Configuration(), before.Configuration(), after.Configuration())
	r.checkReferences(r.next, doc, after)
	if slices.ContainsFunc(r.conflicts, func(c conflict) bool {
		return !strings.HasPrefix(c.path, configuration+"/nodes/") && !strings.HasPrefix(c.path, configuration+"/crm_config/")
	}) {
		return false
	}
	replaceConfiguration(doc, r.next)
	return true
}
