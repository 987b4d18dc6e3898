package auth

import "testing"

func TestKnownHosts_Merge(t *testing.T) {
	type hosts = map[string]Host
	file := func(version int, h hosts) KnownHosts {
		return KnownHosts{FormatVersion: 1, DataVersion: version, Hosts: h}
	}
	a, a2, b := Host{Token: "a", Pin: "p"}, Host{Token: "a2"}, Host{Token: "b"}
	both := file(1, hosts{"a": a, "b": b})
	removed := both.Change(nil, []string{"b"})
	for _, c := range []struct {
		name       string
		x, y, want KnownHosts
	}{
		{"equal", both, both, both},
		{"newer token", file(2, hosts{"a": a2, "b": b}), both, file(2, hosts{"a": a2, "b": b})},
		{"host that was never shared", file(5, hosts{"a": a}), both, file(6, both.Hosts)},
		{"removal", removed, both, removed},
		{"removal with the same version", removed, file(2, both.Hosts), file(3, removed.Hosts)},
		{"added again", removed.Change(hosts{"b": b}, nil), removed, file(3, both.Hosts)},
		{"pin dropped by pcs", file(2, hosts{"a": {Token: "a"}, "b": b}), both, file(3, both.Hosts)},
	} {
		for _, got := range []KnownHosts{c.x.Merge([]KnownHosts{c.y}), c.y.Merge([]KnownHosts{c.x})} {
			if !got.SameHosts(c.want) || got.DataVersion != c.want.DataVersion {
				t.Errorf("%s: Merge = %+v, want %+v", c.name, got, c.want)
			}
		}
	}
}
