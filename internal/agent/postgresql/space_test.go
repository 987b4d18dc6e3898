package postgresql

import (
	"testing"

	"gpcs/internal/agent/postgresql/wal"
)

func TestWALSpace_MustGiveUp(t *testing.T) {
	const end = 1 << 40
	for _, tt := range []struct {
		name               string
		kept, free, maxWAL Size
		isActive, want     bool
	}{
		{"a short absence on a small disk", 100, 300, 1024, false, false},
		{"a long absence on a small disk", 1000, 900, 1024, false, true},
		{"a large limit that fits", 50000, 2000, 1024, false, false},
		{"a busy server", 50000, 2000, 8192, false, true},
		{"a small max_wal_size", 2000, 900, 64, false, true},
		{"a standby that keeps up on a full disk", 20, 1, 1024, true, false},
		{"a slow standby", 3000, 900, 1024, true, false},
		{"a slow standby at the last moment", 3000, 200, 1024, true, true},
	} {
		space := WALSpace{Free: tt.free.Bytes(), MaxWALSize: tt.maxWAL.Bytes(), End: end}
		if got := space.MustGiveUp(StandbySlot{IsActive: tt.isActive, Restart: wal.LSN(end - tt.kept.Bytes())}, Cluster{}); got != tt.want {
			t.Errorf("%s: got %t", tt.name, got)
		}
	}
	if (WALSpace{End: end}).MustGiveUp(StandbySlot{}, Cluster{}) {
		t.Error("a slot that keeps nothing is given up")
	}
}

func TestWALSpace_MustGiveUp_ActiveSlotOfLostNode(t *testing.T) {
	space := WALSpace{Free: 900 << 20, MaxWALSize: 1 << 30, End: 4 << 30}
	slot := StandbySlot{Name: StandbyName("node2"), IsActive: true, Restart: 1 << 30}
	for _, tt := range []struct {
		node Node
		want bool
	}{
		{Node{Name: "node2", Online: true}, false},
		{Node{Name: "node2", KeepsInstance: true}, false},
		{Node{Name: "node2"}, true},
		{Node{Name: "node3"}, false},
	} {
		if got := space.MustGiveUp(slot, Cluster{Nodes: []Node{tt.node}}); got != tt.want {
			t.Errorf("%+v: got %t", tt.node, got)
		}
	}
}

func TestDefaultWALKeep(t *testing.T) {
	for capacity, want := range map[Size]Size{0: 16, 1300: 256, 2047: 256, 2048: 512, 4096: 1024, 1 << 20: 1024} {
		if got := DefaultWALKeep(capacity.Bytes()); got != want {
			t.Errorf("DefaultWALKeep(%v) = %v, want %v", capacity, got, want)
		}
	}
}
