package postgresql

import "testing"

func TestDirectoryClaim_Precedes(t *testing.T) {
	claim := func(position, instances int, primary string, holdsData bool) DirectoryClaim {
		return DirectoryClaim{Cluster{Nodes: make([]Node, 4), Instances: instances, Record: Record{Primary: primary}}, holdsData, position}
	}
	for _, tt := range []struct {
		name string
		a, b DirectoryClaim
		want bool
	}{
		{"the owner of the data", claim(1, 2, "a", true), claim(0, 4, "", false), true},
		{"two owners", claim(0, 4, "a", true), claim(1, 4, "a", true), true},
		{"an added node", claim(1, 4, "a", false), claim(0, 4, "", false), true},
		{"two new resources", claim(0, 4, "", false), claim(1, 4, "", false), true},
		{"different nodes", claim(0, 2, "a", false), claim(1, 2, "", false), false},
	} {
		if got, reverse := tt.a.Precedes(tt.b), tt.b.Precedes(tt.a); got != tt.want || reverse {
			t.Errorf("%s: Precedes = %t, and %t in reverse, want %t and false", tt.name, got, reverse, tt.want)
		}
	}
}
