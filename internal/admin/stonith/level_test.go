package stonith

import (
	"testing"

	"gpcs/internal/cib"
)

func TestLevels_IgnoreLeadingZeros(t *testing.T) {
	for _, c := range [][2]string{{"01", "1"}, {"1", "001"}} {
		doc := cib.New("pacemaker-3.9", "3.16.2")
		level := func(index string) Level {
			return Level{Index: index, Target: &LevelTarget{"regexp", "n.*"}, Devices: []string{"d"}}
		}
		allow := LevelOverrides{UnknownDevice: true}
		if reports := AddLevel(doc, level(c[0]), allow); reports.Failed() {
			t.Fatal(reports)
		}
		if !AddLevel(doc, level(c[1]), allow).Failed() {
			t.Errorf("AddLevel(%s) after AddLevel(%s) succeeded, want a duplicate", c[1], c[0])
		}
		if reports := DeleteLevels(doc, level(c[1])); reports.Failed() || len(levels(doc)) > 0 {
			t.Errorf("DeleteLevels(%s) = %v, want level %s to be deleted", c[1], reports, c[0])
		}
	}
}
