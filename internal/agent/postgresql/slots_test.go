package postgresql

import (
	"fmt"
	"testing"

	"gpcs/internal/agent/postgresql/wal"
)

func TestSlotComparison_Plan(t *testing.T) {
	const far = 5 << 20
	physical := func(restart wal.LSN) Slot { return Slot{Name: "s", Restart: restart} }
	logical := Slot{Name: "s", IsLogical: true, Restart: 300}
	with := func(s Slot, change func(*Slot)) []Slot { change(&s); return []Slot{s} }
	failover := with(logical, func(s *Slot) { s.HasFailover = true })
	synced := with(failover[0], func(s *Slot) { s.IsSynced = true })
	for _, tt := range []struct {
		name           string
		local, primary []Slot
		origins        SlotOrigins
		lacksRoom      bool
		want           string
	}{
		{name: "new slot", primary: []Slot{physical(200)}, want: "create s@0/C8 origin 3"},
		{name: "new slot that keeps no WAL", primary: []Slot{physical(0)}, want: "create s@0/0 origin 3"},
		{name: "consumer has advanced", local: []Slot{physical(200)}, primary: []Slot{physical(400)}, want: "advance s@0/190 ready origin 3"},
		{name: "consumer is ahead of the replay", local: []Slot{physical(200)}, primary: []Slot{physical(2 * far)},
			want: "advance s@0/500000 ready origin 3"},
		{name: "consumer needs older WAL", local: []Slot{physical(200)}, primary: []Slot{physical(50)}, want: "origin 3"},
		{name: "disk is almost full", local: []Slot{physical(200)}, primary: []Slot{physical(200)}, lacksRoom: true,
			want: "advance s@0/500000 ready origin 3"},
		{name: "former primary holds rows", local: with(physical(200), func(s *Slot) { s.HoldsRows = true }), primary: []Slot{physical(200)},
			want: "drop s create s@0/C8 ready origin 3"},
		{name: "original is invalid", local: []Slot{physical(200)}, primary: with(physical(200), func(s *Slot) { s.IsInvalid = true }),
			want: "drop s create s@0/0 ready origin 3"},
		{name: "primary has dropped the original", local: []Slot{physical(200)}, origins: SlotOrigins{"s": 3}, want: "drop s origin 3"},
		{name: "new primary lacks the original", local: []Slot{physical(200)}, origins: SlotOrigins{"s": 2}, want: "unused"},
		{name: "consumer of the standby", local: with(physical(200), func(s *Slot) { s.IsActive = true }), primary: []Slot{physical(400)},
			want: "ready origin 0"},
		{name: "consumer of the standby is away", local: []Slot{physical(far - 9)}, origins: SlotOrigins{"s": ownSlot}, want: "origin 0"},
		{name: "consumer of the standby is gone", local: []Slot{physical(200)}, origins: SlotOrigins{"s": ownSlot}, want: "unused origin 0"},
		{name: "logical slot without a successor", local: failover, want: "unused"},
		{name: "logical slot with a successor", local: failover, primary: failover, want: "drop s"},
		{name: "server is invalidating the slot", local: with(failover[0], func(s *Slot) { s.IsActive, s.IsInvalid = true, true }),
			primary: failover, want: "drop s"},
		{name: "successor is invalid", local: failover, primary: with(failover[0], func(s *Slot) { s.IsInvalid = true }), want: "unused"},
		{name: "consumer has created its slot again", local: []Slot{logical}, primary: []Slot{logical}, want: "drop s"},
		{name: "newer slot with the same name", local: with(logical, func(s *Slot) { s.Restart = far }), primary: []Slot{logical}, want: "unused"},
		{name: "same name with another type", local: []Slot{logical}, primary: []Slot{physical(200)}, want: "unused"},
		{name: "synchronized slot", local: synced, primary: failover, want: "ready"},
		{name: "copy is ahead", local: with(synced[0], func(s *Slot) { s.Confirmed = 400 }), primary: failover, want: "advance original s@0/190 ready"},
		{name: "copy is ahead, and the consumer is back", local: with(synced[0], func(s *Slot) { s.Confirmed = 400 }),
			primary: with(failover[0], func(s *Slot) { s.IsActive = true }), want: "ready"},
		{name: "synchronized slot is invalid", local: with(synced[0], func(s *Slot) { s.IsInvalid = true }), primary: failover},
	} {
		p := SlotComparison{Local: tt.local, Primary: tt.primary, Origins: tt.origins, Timeline: wal.Timeline{ID: 3, Begin: 1000},
			Oldest: 100, Replayed: far, HasRoom: !tt.lacksRoom, UnusedLimit: 1}.Plan()
		if got := describeSlotPlan(p); got != tt.want {
			t.Errorf("%s: the plan is %q, want %q", tt.name, got, tt.want)
		}
	}
}

func describeSlotPlan(p SlotPlan) (text string) {
	for _, name := range p.Drop {
		text += " drop " + name
	}
	for _, s := range p.Create {
		text += fmt.Sprintf(" create %s@%s", s.Name, s.Restart)
	}
	for _, s := range p.Advance {
		text += fmt.Sprintf(" advance %s@%s", s.Name, s.Restart)
	}
	for _, s := range p.AdvanceOriginals {
		text += fmt.Sprintf(" advance original %s@%s", s.Name, s.Confirmed)
	}
	for range p.Ready {
		text += " ready"
	}
	for range p.Unused {
		text += " unused"
	}
	for _, origin := range p.Origins {
		text += fmt.Sprint(" origin ", origin)
	}
	return text[min(1, len(text)):]
}

func TestDescribeSlots(t *testing.T) {
	const end = 8 << 20
	slots := []Slot{
		{Name: "replica", IsActive: true, Restart: 1, Sent: end},
		{Name: "beyond", IsActive: true, Restart: end - 1, Sent: 1000},
		{Name: "fresh"},
		{Name: "away", Restart: end - 1},
		{Name: "gone", Restart: 1},
		{Name: "lost", IsInvalid: true},
		{Name: "feed", IsLogical: true, HasFailover: true, Restart: end},
		{Name: "plain", IsLogical: true, Restart: end},
		{Name: "pg_16394_sync_16388_7000", IsLogical: true, Restart: end},
	}
	want := SlotStatus{Following: "away beyond feed fresh gone replica", Bound: "plain", Unused: "gone", Invalid: "lost"}
	if got := DescribeSlots(slots, end, 1); got != want {
		t.Errorf("DescribeSlots() = %+v, want %+v", got, want)
	}
	if got := AwaitedConsumers("replica beyond fresh away feed dropped", slots, 1000); got != "away beyond" {
		t.Errorf("AwaitedConsumers() = %q, want away and beyond", got)
	}
	if got := ParseStatus(Status{State: Primary, Slots: want}.String()).Slots; got != want {
		t.Errorf("the published slots are %+v, want %+v", got, want)
	}
}

func TestStandbyScore_PrefersStandbyWithAllSlots(t *testing.T) {
	r := Record{Standbys: []string{"b"}}
	lagging := StandbyScore(r, Node{Name: "b", Status: Status{State: Streaming, Lag: 16}}, 16)
	slotless := StandbyScore(r, Node{Name: "b", Status: Status{State: Streaming, Slots: SlotStatus{IsIncomplete: true}}}, 16)
	if slotless >= lagging || slotless <= UnsoundScore {
		t.Errorf("a standby without a slot has the score %d, want one between %d and %d", slotless, UnsoundScore, lagging)
	}
}

func TestReadScore(t *testing.T) {
	for _, tt := range []struct {
		node         Node
		before, want int
	}{
		{Node{Status: Status{State: Primary}}, 100, 10},
		{Node{Status: Status{State: Streaming}}, 0, 100},
		{Node{Status: Status{State: Streaming}, IsReporting: true}, 0, 200},
		{Node{Status: Status{State: Streaming, DelaysReplay: true}, IsReporting: true}, 200, 0},
		{Node{Status: Status{State: Waiting, Note: "no quorum"}}, 100, 100},
		{Node{Status: Status{State: Connecting}}, 0, 0},
		{Node{Status: Status{State: Connecting, Note: "connection refused"}}, 100, 0},
		{Node{Status: Status{State: Copying}}, 100, 0},
	} {
		if got := tt.node.ReadScore(tt.before, true); got != tt.want {
			t.Errorf("ReadScore(%d) of %q = %d, want %d", tt.before, tt.node.Status, got, tt.want)
		}
	}
}

func TestParseTLS(t *testing.T) {
	for _, tt := range []struct {
		given, want TLS
		isValid     bool
	}{
		{TLS{"prefer", ""}, TLS{}, true},
		{TLS{"verify-full", "/etc/ca.pem"}, TLS{"verify-full", "/etc/ca.pem"}, true},
		{TLS{"verify_full host=other", ""}, TLS{"verify-full", ""}, false},
		{TLS{"verify-ca", "ca.pem"}, TLS{"verify-ca", ""}, false},
		{TLS{"", "/etc/ca.pem"}, TLS{"verify-full", "/etc/ca.pem"}, true},
	} {
		got, err := parseTLS(func(name string) string {
			return map[string]string{"sslmode": tt.given.Mode, "sslrootcert": tt.given.RootCert}[name]
		})
		if got != tt.want || (err == nil) != tt.isValid {
			t.Errorf("parseTLS(%q) = %q, %v, want %q", tt.given, got, err, tt.want)
		}
	}
}
