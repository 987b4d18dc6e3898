package simulator

import (
	"testing"
	"time"

	"gpcs/test/safety/oracle"
)

func TestRejoins_ExplainOneFencingEach(t *testing.T) {
	second := oracle.Violation{Rule: oracle.NeedlessFencing, At: time.Second, Text: "reboot of n2, which had been fenced already"}
	third := oracle.Violation{Rule: oracle.NeedlessFencing, At: 2 * time.Second, Text: second.Text}
	other := oracle.Violation{Rule: oracle.ActiveTwice, At: 3 * time.Second, Text: "r1"}
	for name, test := range map[string]struct {
		events string // d: a device runs for n2, f: one of two feeds does, b: n2 boots, j: n2 joins
		found  []oracle.Violation
		want   Violation
	}{
		"rejoin during the fencing":  {"dj", []oracle.Violation{second}, Violation{second, true}},
		"no rejoin":                  {"d", []oracle.Violation{second}, Violation{second, false}},
		"rejoin after a boot":        {"dbj", []oracle.Violation{second}, Violation{second, false}},
		"no fencing before the view": {"jd", []oracle.Violation{second}, Violation{second, false}},
		"third fencing":              {"djj", []oracle.Violation{second, third}, Violation{third, false}},
		"rejoin during each fencing": {"djdj", []oracle.Violation{second, third}, Violation{second, true}},
		"two feeds":                  {"fj", []oracle.Violation{second, second, second, second, third}, Violation{third, false}},
		"later violation":            {"dj", []oracle.Violation{second, other}, Violation{other, false}},
	} {
		var r rejoins
		n2 := &host{name: "n2"}
		for _, event := range test.events {
			switch event {
			case 'd', 'f':
				r.deviceRuns(n2, event == 'f')
			case 'b':
				n2.boots++
			case 'j':
				r.joined(n2)
			}
		}
		if got := r.first(test.found); got != test.want {
			t.Errorf("%s: first() = %#v, want %#v", name, got, test.want)
		}
	}
}
