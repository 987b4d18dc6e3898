package controller

import (
	"testing"

	"gpcs/internal/cib"
)

func setFeatureSet(featureSet string) cib.Op {
	return modify(cib.NewElement("cib", "crm_feature_set", featureSet))
}

func TestController_KeepsFeatureSet(t *testing.T) {
	for found, want := range map[string]string{"3.16.2": "3.16.2", "3.19.6": "3.19.6", "3.21.0": "3.21.0", "": "3.20.5"} {
		b := newTestBed(t)
		b.c.cfg.FeatureSet = "3.20.5"
		b.change(setFeatureSet(found))
		older := node(2)
		older.FeatureSet = "3.16.1"
		b.do(b.c.View(b.now, view(1, node(1), older)))
		if got := cib.Value(b.doc.Root(), "crm_feature_set"); got != want {
			t.Errorf("feature set %q after the DC has started = %q, want %q", found, got, want)
		}
	}
}
