package upgrade

import (
	"testing"

	"gpcs/internal/base/version"
	"gpcs/internal/cib"
)

func TestNewerFeatureSet(t *testing.T) {
	if newest := version.PacemakerReleases[len(version.PacemakerReleases)-1]; newest.Version != version.Pacemaker {
		t.Fatalf("the newest listed release is %s, but gpcs implements %s", newest.Version, version.Pacemaker)
	}
	for features, isNewer := range map[string]bool{"3.16.1": false, "3.20.1": false, "3.20.5": false, "3.20.6": true, "3.21.0": true} {
		doc, err := cib.Parse([]byte(`<cib crm_feature_set="` + features + `"><configuration/><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := NewerFeatureSet(doc); (got != "") != isNewer {
			t.Errorf("NewerFeatureSet(%s) = %q, want a warning: %v", features, got, isNewer)
		}
	}
}
