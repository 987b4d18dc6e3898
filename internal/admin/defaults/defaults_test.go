package defaults

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

func TestCreate_OverridesStickinessOfNewCluster(t *testing.T) {
	doc := cib.NewCluster("pacemaker-3.9", "3.19.0")
	reports := Create(doc, Resources, nil, edit.Pairs{{Name: "resource-stickiness", Value: "100"}}, "", false)
	got := option.Unconditional(doc.Find(string(Resources)), cib.MetaAttributes).Get("resource-stickiness")
	if reports.Failed() || got != "100" {
		t.Errorf("the default stickiness is %q with the reports %v, want 100", got, reports)
	}
}
