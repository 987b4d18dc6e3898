package database

import (
	"fmt"
	"net/netip"
	"regexp"
	"testing"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/replication/replicationtest"
)

func TestNew_PlanFindsWhatKeepsClientsOut(t *testing.T) {
	type change func(*postgresql.Reachability)
	listen := func(addresses ...string) change {
		return func(r *postgresql.Reachability) {
			r.Listening = nil
			for _, a := range addresses {
				r.Listening = append(r.Listening, netip.MustParseAddr(a))
			}
		}
	}
	const link, vip = "192.0.2.1", "192.0.2.100"
	noRule := func(r *postgresql.Reachability) { r.HasClientRule = false }
	nonlocal := func(r *postgresql.Reachability) { r.BindsAbsentIPv4 = true }
	inData := func(r *postgresql.Reachability) { r.RulesFile = "/data/pg_hba.conf" }
	otherPort := func(r *postgresql.Reachability) { r.Port++ }
	unresolved := func(r *postgresql.Reachability) { r.IsUnresolved = true }
	const fine = `^\[\] \[\]$`
	for name, tt := range map[string]struct {
		ip     string
		n1, n2 []change
		want   string // the obstacles and the warnings
	}{
		"all addresses":         {vip + "/24", nil, nil, fine},
		"source lacks the IP":   {vip, []change{listen(link)}, nil, `^\[.*n1 would not listen on the virtual IP.*\] \[\]$`},
		"standby lacks the IP":  {vip, nil, []change{listen(link)}, `^\[\] \[.*n2 would not listen on the virtual IP`},
		"absent at the start":   {vip, []change{listen(link, vip)}, nil, `^\[.*n1 would not listen on the virtual IP`},
		"ip_nonlocal_bind":      {vip, []change{listen(link, vip), nonlocal}, nil, fine},
		"no virtual IP":         {"", []change{listen(link)}, []change{otherPort}, fine},
		"only loopback":         {"", nil, []change{listen("127.0.0.1")}, `^\[\] \[.*n2 would not listen on its cluster address`},
		"unknown name":          {"", []change{listen(), unresolved}, nil, fine},
		"local pool":            {vip, []change{listen(link), noRule}, nil, `^\[\] \[No client .* would not listen`},
		"standby lacks rule":    {vip, nil, []change{noRule}, `^\[\] \[After a failover to n2, no client`},
		"standby gets the rule": {vip, nil, []change{noRule, inData}, fine},
		"other port":            {vip, nil, []change{otherPort}, `^\[\] \[.*port 5433`},
		"other network":         {"192.0.3.100", nil, nil, `^\[No interface of n1`},
		"wider network":         {vip + "/16", nil, nil, `^\[No interface of n1`},
	} {
		c, err := model.Unpack(replicationtest.Cluster{Nodes: []replicationtest.Node{{}, {}}}.CIB(), 0)
		if err != nil {
			t.Fatal(err)
		}
		finding := func(node string, kind postgresql.DataKind, changes []change) Finding {
			r := &postgresql.Reachability{Listening: []netip.Addr{netip.IPv4Unspecified()}, Port: 5432, HasClientRule: true,
				Link: []netip.Addr{netip.MustParseAddr(link)}, Routes: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}}
			for _, apply := range changes {
				apply(r)
			}
			return Finding{Node: node, Installation: postgresql.Installation{Kind: kind, System: node, DataDir: "/data", Reachability: r}}
		}
		findings := []Finding{finding("n1", postgresql.OfPrimary, tt.n1), finding("n2", postgresql.Unused, tt.n2)}
		p, err := New{ID: "new", IP: tt.ip}.Plan(c, findings, false)
		if got := fmt.Sprint(p.Obstacles, append(p.Warnings, p.Unready...)); err != nil || !regexp.MustCompile(tt.want).MatchString(got) {
			t.Errorf("%s: Plan() = %s, %v, want %s", name, got, err, tt.want)
		}
	}
}
