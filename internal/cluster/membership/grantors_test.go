package membership

import (
	"slices"
	"testing"

	"gpcs/internal/cluster/quorum"
)

func TestChooseGrantors(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*Config, *View)
		want   []uint32
	}{
		{"DC and lowest ids", func(*Config, *View) {}, []uint32{2, 3, 9}},
		{"DC with the lowest id", func(_ *Config, v *View) { v.DC = 2 }, []uint32{2, 3, 5}},
		{"small cluster", func(c *Config, _ *View) { c.PauseTicks = 0 }, nil},
		{"cluster that has shrunk", func(c *Config, _ *View) { c.Nodes, c.LargeCluster = make([]uint32, 15), 16 }, nil},
		{"quorum device", func(c *Config, _ *View) { c.Quorum.DeviceVotes = 1 }, nil},
		{"older release", func(_ *Config, v *View) { v.Level = GrantorLevel - 1 }, nil},
		{"no quorum", func(_ *Config, v *View) { v.Quorum.Quorate = false }, nil},
		{"only one other member", func(_ *Config, v *View) { v.Members = v.Members[1:] }, nil},
	} {
		c := &Core{cfg: Config{Grantors: 3, PauseTicks: 1}}
		v := &View{DC: 9, Level: GrantorLevel, Quorum: quorum.Outcome{Quorate: true}, Members: []Peer{{2, 1}, {3, 1}, {5, 1}, {7, 1}, {9, 1}}}
		tc.change(&c.cfg, v)
		if got := c.chooseGrantors(v); !slices.Equal(got, tc.want) {
			t.Errorf("%s: grantors = %v, want %v", tc.name, got, tc.want)
		}
	}
}
