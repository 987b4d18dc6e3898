package postgresql

import (
	"net/netip"
	"strings"
	"testing"
	"time"
)

func TestCluster_Obstacle(t *testing.T) {
	addresses := func(text string) []netip.Addr { return []netip.Addr{netip.MustParseAddr(text)} }
	for _, tt := range []struct {
		name   string
		change func(in *Inspection, primary *Status)
		want   string
	}{
		{"ready", func(*Inspection, *Status) {}, ""},
		{"invalid value", func(in *Inspection, _ *Status) { in.FileError = "work_mem" }, "work_mem"},
		{"stalled", func(in *Inspection, _ *Status) { in.IsStalled = true }, "not advanced"},
		{"firewall", func(_ *Inspection, p *Status) { p.Unreachable = "c b" }, "a cannot connect to port 5432"},
		{"another node's firewall", func(_ *Inspection, p *Status) { p.Unreachable = "bb" }, ""},
		{"another port", func(in *Inspection, _ *Status) { in.Port = 5433 }, "port 5433"},
		{"only its own address", func(in *Inspection, _ *Status) { in.Listening = addresses("192.0.2.2") }, "listen_addresses"},
		{"only IPv6", func(in *Inspection, _ *Status) { in.Listening = addresses("::") }, "listen_addresses"},
		{"no rule for clients", func(in *Inspection, _ *Status) { in.HasClientRule = false }, "pg_hba.conf"},
		{"read-only", func(in *Inspection, _ *Status) { in.IsReadOnly = true }, "read_only"},
		{"like the primary", func(in *Inspection, p *Status) { in.HasClientRule, p.IsOpen = false, false }, ""},
	} {
		c := Cluster{Record: Record{Primary: "a", Port: 5432}, Nodes: []Node{{Name: "a", Status: Status{IsOpen: true}}}}
		in := Inspection{Listening: addresses("0.0.0.0"), Port: 5432, HasClientRule: true, VirtualIPs: addresses("192.0.2.100")}
		tt.change(&in, &c.Nodes[0].Status)
		if got, _ := c.Obstacle("b", in); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%s: obstacle %q, want %q", tt.name, got, tt.want)
		}
	}
}

// An obstacle prevents a switchover, but not the only safe failover.
func TestScore_OfUnreadyStandby(t *testing.T) {
	e := failover()
	if got := StandbyScore(e.Record, Node{Name: "b", Status: Status{State: Streaming, IsUnready: true}}, 16); got != IneligibleScore {
		t.Errorf("with a primary, the score is %d", got)
	}
	if e.Nodes[1].Status.IsUnready = true; e.Score(e.Decide(), 16) != UnsoundScore {
		t.Errorf("without a primary, the score is %d", e.Score(e.Decide(), 16))
	}
}

func TestCluster_HasPrimaryFailed(t *testing.T) {
	for _, tt := range []struct {
		name    string
		refusal Refusal
		lasted  time.Duration
		standby State
		want    bool
	}{
		{"wrong password", RefusalOf("28P01"), time.Hour, Streaming, false},
		{"too many clients", RefusalOf("53300"), time.Hour, Streaming, false},
		{"unknown cause", RefusalOf(""), time.Hour, Streaming, false},
		{"missing file", RefusalOf("58P01"), time.Minute, Streaming, true},
		{"briefly", RefusalOf("58P01"), time.Second, Streaming, false},
		{"on the standby too", RefusalOf("58P01"), time.Hour, Connecting, false},
		{"shutdown", Stopping, time.Minute, "", true},
		{"recovery with recent progress", RefusalOf("57P03"), 50 * time.Second, Streaming, false},
		{"recovery without progress", RefusalOf("57P03"), 2 * time.Minute, Connecting, true},
	} {
		c := Cluster{Nodes: []Node{{Status: Status{State: tt.standby}, Score: CurrentScore}}}
		if c.HasPrimaryFailed(tt.refusal, tt.lasted) != tt.want {
			t.Errorf("%s: HasPrimaryFailed = %t", tt.name, !tt.want)
		}
	}
}
