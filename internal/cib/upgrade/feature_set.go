package upgrade

import (
	"fmt"

	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/rule"
)

// NewerFeatureSet returns a warning if the CIB was written by a newer Pacemaker than gpcs implements, and "" otherwise.
func NewerFeatureSet(doc *cib.Document) string {
	found := cib.Value(doc.Root(), "crm_feature_set")
	// gpcs writes an older feature set than it implements; see version.Features.
	implemented := version.PacemakerReleases[len(version.PacemakerReleases)-1].Features
	if rule.CompareVersions(found, implemented) <= 0 {
		return ""
	}
	return fmt.Sprintf("the CIB has feature set %s, and gpcs implements %s. Options from newer feature sets have no effect",
		found, implemented)
}
